# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults into the process of an agent action at its most critical point.

That point is an EC2 call that has taken effect, and whose response the agent has not read yet: see CRITICAL_CALLS.
A monitor has no such point and is hit as soon as it appears.
"""

from __future__ import annotations

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from typing import Literal

from lab.aws.calls import Call
from lab.aws.hooks import Hooks
from lab.hosts.wait import wait_until
from lab.lab import LabError
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

MONITOR_SECONDS = 60.0  # a monitor runs every few seconds
LOOK_SECONDS = 0.002  # a monitor takes about 20 ms

READ_ENI = "DescribeNetworkInterfaces"  # counts only if it reports the ENI as available
CRITICAL_CALLS = {
    ("eni", "start"): READ_ENI,
    ("eni", "stop"): "DetachNetworkInterface",
    ("eip", "start"): "AssociateAddress",
    ("eip", "migrate_from"): "AssociateAddress",
}

Move = Literal["start", "stop", "migrate_from"]


@injector
def agent_halted(scene: Scene, instance: str, *, task: Move, seconds: float) -> Iterator[None]:
    """Suspend the agent's next start or stop at its critical call, for this many seconds."""
    timers: list[threading.Timer] = []

    def halt(pid: int) -> None:
        os.kill(pid, signal.SIGSTOP)
        timers.append(threading.Timer(seconds, _go_on, [pid]))
        timers[0].start()

    try:
        with _struck(scene, instance, task, halt):
            yield
    finally:
        for timer in timers:
            timer.join()


@injector
def agent_overtaken(scene: Scene, instance: str) -> Iterator[None]:
    """Suspend the agent's next start at its critical call, and attach the ENI elsewhere meanwhile."""
    (elsewhere,) = set(scene.both) - {instance}

    def overtake(pid: int) -> None:
        os.kill(pid, signal.SIGSTOP)
        try:
            scene.assign(elsewhere)
        finally:
            _go_on(pid)

    with _struck(scene, instance, "start", overtake):
        yield


@injector
def agent_killed(scene: Scene, instance: str, *, task: Literal[Move, "monitor"]) -> Iterator[None]:
    """Kill the agent's next action of this kind, as the OOM killer would."""

    def kill(pid: int) -> None:
        os.kill(pid, signal.SIGKILL)

    if task != "monitor":
        with _struck(scene, instance, task, kill):
            yield
        return
    found = f"a monitor of the agent on {instance} is killed"
    wait_until(found, lambda: _strike(scene, instance, task, kill), MONITOR_SECONDS, lambda: "none ran", LOOK_SECONDS)
    yield


@injector
def power_cut_at_call(scene: Scene, instance: str, *, action: str) -> Iterator[None]:
    """Cut the node's power when EC2 has carried out its next call of this kind. The node boots at the end."""

    def cut() -> bool:
        scene.lab.power_cut(instance)
        return True

    try:
        with _at_call(scene, instance, action, cut, f"the {action} of {instance}"):
            yield
    finally:
        scene.lab.power_on(instance)


def actions(commands: Mapping[int, list[str]], task: str) -> list[int]:
    """Return the PIDs of the agent's processes for this action."""
    return [pid for pid, command in commands.items() if command[-2:] in (["eni", task], ["eip", task])]


class _Moment(Hooks):
    """A hook that injects its fault once, at the action's critical call."""

    def __init__(self, scene: Scene, instance: str, action: str, strike: Callable[[], bool]) -> None:
        self.struck = False
        self.failure: Exception | None = None
        self._scene = scene
        self._instance = instance
        self._action = action
        self._strike = strike
        self._lock = threading.Lock()

    def call_ended(self, call: Call) -> None:
        if (call.host, call.action) != (self._instance, self._action):
            return
        if call.mutates or (call.action == READ_ENI and self._scene.lab.interface().attachment is None):
            self._come()

    def _come(self) -> None:
        with self._lock:
            try:
                self.struck = self.struck or self._strike()
            except Exception as error:  # raised at the end of the block, because the emulator only logs it
                self.failure = error
            if self.struck:
                self._scene.struck.set()


def _struck(scene: Scene, instance: str, task: str, blow: Callable[[int], None]) -> AbstractContextManager[None]:
    """Return a context in which the next action of this kind is struck at its critical call."""
    action, what = CRITICAL_CALLS[scene.agent, task], f"the {task} of the agent on {instance}"
    return _at_call(scene, instance, action, lambda: _strike(scene, instance, task, blow), what)


@contextmanager
def _at_call(scene: Scene, instance: str, action: str, strike: Callable[[], bool], what: str) -> Iterator[None]:
    """Run `strike` at each such call until it returns True. Raise LabError at the end if it never did."""
    moment = _Moment(scene, instance, action, strike)
    scene.lab.taps.append(moment)
    try:
        yield
    finally:
        scene.lab.taps.remove(moment)
    if moment.failure or not moment.struck:
        why = moment.failure or "none came to its moment"
        raise LabError(f"{what} could not be struck: {why}")


def _strike(scene: Scene, instance: str, task: str, blow: Callable[[int], None]) -> bool:
    """Inject the fault into the running action, if there is one."""
    for pid in actions(scene.lab.hosts[instance].resource_actions(), task):
        with contextlib.suppress(ProcessLookupError):  # it has just ended
            blow(pid)
            return True
    return False


def _go_on(pid: int) -> None:
    with contextlib.suppress(ProcessLookupError):  # Pacemaker killed it at its timeout
        os.kill(pid, signal.SIGCONT)
