# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults by sending signals to a host's daemons."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from scene import Scene

from injectors.registry import injector
from lab.lab import LabError

DAEMONS = (
    "corosync", "pacemakerd", "pacemaker-attrd", "pacemaker-based", "pacemaker-controld", "pacemaker-execd",
    "pacemaker-fenced", "pacemaker-schedulerd", "conntrackd", "watcher",
)  # fmt: skip

MEMORY_PLAY = 2 << 20  # bytes: connections and operations come and go
FILES_PLAY = 8  # a look at EC2 has a socket or two open

Daemon = Literal[DAEMONS]  # type: ignore[valid-type]


@injector
def kill(scene: Scene, instance: str, *, daemon: Daemon, by: Literal["KILL", "SEGV"] = "KILL") -> Iterator[None]:
    """A signal that ends a daemon; whoever started it has to start it again."""
    os.kill(_pid(scene, instance, daemon), signal.Signals[f"SIG{by}"])
    yield


@injector
def stop_process(scene: Scene, instance: str, *, daemon: Daemon) -> Iterator[None]:
    """SIGSTOP, and SIGCONT at the end if it is still there."""
    pid = _pid(scene, instance, daemon)
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        if pid in scene.lab.hosts[instance].pids():
            os.kill(pid, signal.SIGCONT)


@injector
def left_alone(scene: Scene) -> Iterator[None]:
    """Nobody does anything. LabError at the end if a daemon has another process, more memory or more open files."""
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
    """What a process has: bytes of memory, and open files."""

    pid: int
    memory: int
    files: int


def usage(pid: int) -> Usage:
    """Read it from the kernel. Raises OSError if there is no such process."""
    pages = int(Path(f"/proc/{pid}/statm").read_text().split()[1])
    return Usage(pid, pages * os.sysconf("SC_PAGE_SIZE"), len(os.listdir(f"/proc/{pid}/fd")))


def growth(before: Usage, after: Usage) -> Iterator[str]:
    """Pure: in what a daemon has grown beyond what comes and goes."""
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
