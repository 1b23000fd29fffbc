# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Virtual clocks that advance only during sleeps, for single-threaded and multi-threaded tests."""

from __future__ import annotations

import heapq
import itertools
import threading
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any


class VirtualClock:
    """A substitute for a clock, and for the module `time`."""

    def __init__(self) -> None:
        self.seconds = 1000.0

    def now(self) -> float:
        return self.seconds

    monotonic = now

    def time(self) -> float:
        return self.seconds + 1_700_000_000

    def sleep(self, seconds: float) -> None:
        assert seconds >= 0
        self.seconds += seconds


class Over(BaseException):
    """Raised in a thread when the simulated time has run out."""


class SharedClock(VirtualClock):
    """A virtual clock for several threads. One runs until it sleeps, and then the earliest sleeper resumes."""

    def __init__(self) -> None:
        super().__init__()
        self._waiting: list[tuple[float, int, threading.Semaphore]] = []
        self._order = itertools.count()
        self._over = threading.Semaphore(0)
        self._is_over = False
        self._failures: list[BaseException] = []

    def thread(self, target: Callable[..., None], args: tuple[Any, ...] = (), daemon: bool = True) -> Any:
        """Return a substitute for a threading.Thread."""
        alive = [True]

        def run() -> None:
            try:
                self._wait(mine)
                target(*args)
            except Over:
                pass
            except BaseException as error:
                self._failures.append(error)
            alive[0] = False
            self._go_on()

        mine = threading.Semaphore(0)

        def start() -> None:
            threading.Thread(target=run, daemon=True).start()
            self._queue(0, mine)

        return SimpleNamespace(start=start, is_alive=lambda: alive[0])

    def sleep(self, seconds: float) -> None:
        mine = threading.Semaphore(0)
        self._queue(seconds, mine)
        self._go_on()
        self._wait(mine)

    def run(self, seconds: float | None = None) -> None:
        """Run all threads until they finish, or stop them after `seconds`. Re-raise any exception of a thread."""
        if seconds is not None:
            self._queue(seconds, self._over)
        self._go_on()
        self._over.acquire()
        self._is_over = True
        for _at, _order, other in self._waiting:
            other.release()
        if self._failures:
            raise self._failures[0]

    def _queue(self, seconds: float, who: threading.Semaphore) -> None:
        heapq.heappush(self._waiting, (self.seconds + max(seconds, 0.0), next(self._order), who))

    def _go_on(self) -> None:
        if self._is_over:
            return
        if not self._waiting:
            self._over.release()
            return
        at, _order, who = heapq.heappop(self._waiting)
        self.seconds = max(self.seconds, at)
        who.release()

    def _wait(self, mine: threading.Semaphore) -> None:
        mine.acquire()
        if self._is_over:
            raise Over
