# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual clock that runs cooperative tasks in a repeatable order. Time passes only while all of them wait."""

from __future__ import annotations

import heapq
import itertools
import queue

from greenlet import getcurrent, greenlet

EPOCH = 1_700_000_000.0


class Process:
    """Tasks that are killed together. They stand still while their node is paused."""

    def __init__(self, node=None):
        self.node = node
        self.is_alive = True


class Task(greenlet):
    process: Process
    scheduler: Scheduler
    ticket = 0  # identifies the only wake-up that is still valid


class Scheduler:
    def __init__(self):
        self.now = 0.0
        self.is_over = False
        self._queue = []
        self._tickets = itertools.count(1)
        self._tasks = []
        self._main = getcurrent()

    def spawn(self, run, process=None, delay=0.0):
        task = Task(run, self._main)
        task.process, task.scheduler = process or Process(), self
        self._tasks.append(task)
        self.wake(task, delay)
        return task

    def wake(self, task, delay=0.0):
        task.ticket = next(self._tickets)
        heapq.heappush(self._queue, (self.now + delay, task.ticket, task))

    def sleep(self, seconds):
        self.wake(getcurrent(), max(seconds, 1e-6))
        self._main.switch()

    def run(self):
        """Run the tasks until `is_over` is set. An exception in any task propagates."""
        try:
            while not self.is_over:
                self.now, ticket, task = heapq.heappop(self._queue)
                if ticket != task.ticket or not task.process.is_alive:
                    continue
                node = task.process.node
                if node is not None and self.now < node.paused_until:
                    self.wake(task, node.paused_until - self.now + node.world.dice.uniform(0.001, 0.02))
                else:
                    task.switch()
        finally:
            for task in self._tasks:
                while not task.dead:
                    task.throw()


def monotonic():
    return getcurrent().scheduler.now


def time():
    return monotonic() + EPOCH


def sleep(seconds):
    getcurrent().scheduler.sleep(seconds)


class SimpleQueue:
    """`queue.SimpleQueue`, for one consumer."""

    def __init__(self):
        self._items, self._consumer = [], None

    def put(self, item):
        self._items.append(item)
        if self._consumer is not None:
            self._consumer.scheduler.wake(self._consumer)

    def get(self, timeout):
        if not self._items:
            self._consumer = getcurrent()
            sleep(timeout)
            self._consumer = None
        if not self._items:
            raise queue.Empty
        return self._items.pop(0)


class Thread:
    """`threading.Thread`."""

    def __init__(self, target, args=(), daemon=True):
        self._target, self._args, self._joiner = target, args, None

    def start(self):
        self._task = getcurrent().scheduler.spawn(self._run, getcurrent().process)

    def is_alive(self):
        return not self._task.dead

    def join(self, timeout=1e6):
        if self.is_alive():
            self._joiner = getcurrent()
            sleep(timeout)
            self._joiner = None

    def _run(self):
        self._target(*self._args)
        if self._joiner is not None:
            self._task.scheduler.wake(self._joiner)
