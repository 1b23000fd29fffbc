# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a chosen step of a resource start fail a given number of times on one host, and then succeed."""

from __future__ import annotations

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager

from lab.aws.faults import Fault
from lab.aws.hooks import Hooks
from lab.aws.snapshot import InterfaceRecord
from lab.lab import Lab, LabError

DENIED = "UnauthorizedOperation"
CONNTRACKD = "/usr/sbin/conntrackd"
# In conntrackd's place: refuses so many commits, as a conntrackd does that is busy with one.
REFUSING = f"""#!/bin/sh
left=$(cat /run/refusals)
if [ "$1" = -c ] && [ "$left" -gt 0 ]; then
    echo $((left - 1)) >/run/refusals
    exit 1
fi
exec {CONNTRACKD}.real "$@"
"""

Begin = Callable[[Lab, str, int], contextlib.AbstractContextManager[None]]


def refused(action: str) -> Begin:
    """EC2 refuses the host so many calls."""

    @contextmanager
    def begin(lab: Lab, instance_id: str, times: int) -> Iterator[None]:
        number = lab.aws.faults.add(Fault("error", action=action, host=instance_id, count=times, code=DENIED))
        try:
            yield
            left = [fault["left"] for fault in lab.aws.faults.listed() if fault["id"] == number]
            if left != [0]:
                raise LabError(f"{action} was to be refused {times} times, and {left} are left")
        finally:
            lab.aws.faults.remove(number)

    return begin


class _Plugs(Hooks):
    """Has `key` among the `marks` for the floating interface's first attachments to the host, and for no other."""

    def __init__(self, lab: Lab, instance_id: str, times: int, marks: set[str], key: str) -> None:
        self._left = times
        self._lab = lab
        self._instance_id = instance_id
        self._marks = marks
        self._key = key

    def interface_plug(self, interface: InterfaceRecord, instance_id: str, device_index: int) -> None:
        if interface.id != self._lab.interface().id:
            return
        if instance_id == self._instance_id and self._left > 0:
            self._left -= 1
            self._marks.add(self._key)
        else:
            self._marks.discard(self._key)


@contextmanager
def _marked(lab: Lab, instance_id: str, times: int, marks: set[str], key: str) -> Iterator[None]:
    plugs = _Plugs(lab, instance_id, times, marks, key)
    lab.taps.append(plugs)
    try:
        yield
    finally:
        lab.taps.remove(plugs)
        marks.discard(key)


def linkless(lab: Lab, instance_id: str, times: int) -> contextlib.AbstractContextManager[None]:
    """What is attached never appears in the host."""
    return _marked(lab, instance_id, times, lab.linkless, instance_id)


def without_carrier(lab: Lab, instance_id: str, times: int) -> contextlib.AbstractContextManager[None]:
    """The link comes, and cannot be brought up for as long as it stays."""
    return _marked(lab, instance_id, times, lab.fabric.carrierless, lab.interface().id)


@contextmanager
def killed(lab: Lab, instance_id: str, times: int) -> Iterator[None]:
    """The agent is killed when EC2 has attached the interface; once that is so, in its next starts at once."""
    ends = threading.Event()
    struck: set[int] = set()

    def kill() -> None:
        host = lab.hosts[instance_id]
        while len(struck) < times and not ends.wait(0.05):
            if lab.is_attached_to(instance_id):
                for pid, command in host.resource_actions().items():
                    if command[-2:] == ["eni", "start"] and pid not in struck and len(struck) < times:
                        with contextlib.suppress(ProcessLookupError):
                            os.kill(pid, signal.SIGKILL)
                            struck.add(pid)

    thread = threading.Thread(target=kill, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ends.set()
        thread.join()


@contextmanager
def commit_refused(lab: Lab, instance_id: str, times: int) -> Iterator[None]:
    """conntrackd refuses to put the other host's connections into the kernel."""
    host = lab.hosts[instance_id]
    script = (
        f'echo {times} >/run/refusals; mv {CONNTRACKD} {CONNTRACKD}.real; printf %s "$1" >{CONNTRACKD}.new;'
        f" chmod 755 {CONNTRACKD}.new; mv {CONNTRACKD}.new {CONNTRACKD}"
    )
    host.run(["sh", "-c", script, "sh", REFUSING], check=True)
    try:
        yield
        left = host.run(["cat", "/run/refusals"], check=True).stdout.strip()
        if left != "0":
            raise LabError(f"{times} commits were to be refused, and {left} are left")
    finally:
        host.run(["mv", f"{CONNTRACKD}.real", CONNTRACKD], check=True)


STEPS: Mapping[str, Begin] = {
    "describe": refused("DescribeNetworkInterfaces"),
    "detach": refused("DetachNetworkInterface"),
    "attach": refused("AttachNetworkInterface"),
    "link": linkless,
    "connections": commit_refused,
    "configure": without_carrier,
    "killed": killed,
}
