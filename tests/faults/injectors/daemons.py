# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults by sending signals to a host's daemons."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from lab.lab import LabError
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

DAEMONS = (
    "corosync", "pacemakerd", "pacemaker-attrd", "pacemaker-based", "pacemaker-controld", "pacemaker-execd",
    "pacemaker-fenced", "pacemaker-schedulerd", "conntrackd", "watcher",
)  # fmt: skip

MEMORY_PLAY = 2 << 20  # the normal fluctuation from connections and operations, in bytes
FILES_PLAY = 8  # an EC2 check opens one or two sockets
WARM_UP_SECONDS = 30.0  # a new watcher loads its EC2 client and the CA certificates in its first drift check

Daemon = Literal[DAEMONS]  # type: ignore[valid-type]


@injector
def kill(scene: Scene, instance: str, *, daemon: Daemon, by: Literal["KILL", "SEGV"] = "KILL") -> Iterator[None]:
    """Kill a daemon with a signal. Its supervisor must restart it."""
    os.kill(_pid(scene, instance, daemon), signal.Signals[f"SIG{by}"])
    yield


@injector
def stop_process(scene: Scene, instance: str, *, daemon: Daemon) -> Iterator[None]:
    """Send SIGSTOP, and SIGCONT at the end if the process still exists."""
    pid = _pid(scene, instance, daemon)
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        if pid in scene.lab.hosts[instance].pids():
            os.kill(pid, signal.SIGCONT)


@injector
def left_alone(scene: Scene) -> Iterator[None]:
    """Inject nothing. Raise LabError at the end if a daemon has restarted, or leaked memory or file descriptors."""
    youngest = min(age(pid) for (_host, daemon), pid in _daemons(scene) if daemon == "watcher")
    time.sleep(max(0.0, WARM_UP_SECONDS - youngest))
    before = {key: usage(pid) for key, pid in _daemons(scene)}
    yield
    after = {key: usage(pid) for key, pid in _daemons(scene)}
    grown = [
        f"{daemon} on {host}: {what}"
        for (host, daemon), old in before.items()
        for what in growth(old, after[host, daemon])
    ]
    if grown:
        raise LabError(f"left alone, daemons did not stay as they were: {'; '.join(grown)}")


@dataclass(frozen=True)
class Usage:
    """A process's memory in bytes, and its number of open files."""

    pid: int
    memory: int
    files: int


def usage(pid: int) -> Usage:
    """Read a process's usage from the kernel. Raise OSError if it does not exist."""
    pages = int(Path(f"/proc/{pid}/statm").read_text().split()[1])
    return Usage(pid, pages * os.sysconf("SC_PAGE_SIZE"), len(os.listdir(f"/proc/{pid}/fd")))


def age(pid: int) -> float:
    """Return the seconds since a process started."""
    ticks = int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[19])
    return time.clock_gettime(time.CLOCK_BOOTTIME) - ticks / os.sysconf("SC_CLK_TCK")


def growth(before: Usage, after: Usage) -> Iterator[str]:
    """Describe any growth of a daemon beyond the normal fluctuation."""
    if before.pid != after.pid:
        yield f"it is process {after.pid}, and was {before.pid}"
        return
    if after.memory > before.memory + MEMORY_PLAY:
        yield f"it has {after.memory} bytes of memory, and had {before.memory}"
    if after.files > before.files + FILES_PLAY:
        yield f"it has {after.files} open files, and had {before.files}"


def _daemons(scene: Scene) -> Iterator[tuple[tuple[str, str], int]]:
    for instance in scene.everyone:
        for daemon in DAEMONS:
            yield (instance, daemon), _pid(scene, instance, daemon)


def _pid(scene: Scene, instance: str, daemon: str) -> int:
    return scene.lab.hosts[instance].daemon_pid("evernat-watch" if daemon == "watcher" else daemon)
