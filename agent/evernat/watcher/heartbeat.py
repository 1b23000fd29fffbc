# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file in /run by which the watcher's daemon shows that it works.

The daemon holds a lock on it and writes a heartbeat into it. So the kernel tells whether it lives and which process it
is, and the heartbeat whether it still works.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import struct
import time

from evernat.pacemaker.ocf import Failure
from evernat.util.deadline import Deadline

FILE = "/run/evernat-{}.watch"
BEAT_MAX_AGE = 3.0
POLL = 0.05
WHY_MAX = 80
_FLOCK = "hhqqi4x"  # struct flock: type, whence, start, length, pid


class Beat:
    """The heartbeat: when (monotonic seconds), and the attributes' values; None for one that is not settled.

    why: of the first value, which bars this host or does not.
    """

    def __init__(self, at: float, value: int | None, replica: int | None, path: int | None, why: str = "") -> None:
        self.at = at
        self.value = value
        self.replica = replica
        self.path = path
        self.why = why

    def age(self) -> float:
        return time.monotonic() - self.at


def lock_holder(path: str) -> int | None:
    """The process that holds the daemon's lock, by the kernel; None if nobody does. Raises Failure."""
    query = struct.pack(_FLOCK, fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0)
    try:
        file = os.open(path, os.O_RDWR | os.O_CLOEXEC)
    except FileNotFoundError:
        return None
    except OSError as error:
        raise Failure(f"{path} cannot be read: {error}") from error
    try:
        kind, _unused, _unused, _unused, pid = struct.unpack(_FLOCK, fcntl.fcntl(file, fcntl.F_GETLK, query))
    except OSError as error:
        raise Failure(f"the lock of {path} cannot be read: {error}") from error
    finally:
        os.close(file)
    return None if kind == fcntl.F_UNLCK else pid


def is_outdated(path: str) -> bool:
    """Whether the daemon runs the code of another release than this process. Raises Failure."""
    pid = lock_holder(path)
    theirs = _library_of(pid) if pid else ""
    return theirs not in ("", _library_of("self"))


def _library_of(process: int | str) -> str:
    """The folder whose code a process runs: the first path that its starter gave to Python. Empty if it has ended."""
    try:
        with open(f"/proc/{process}/cmdline") as file:
            return next((each for each in file.read().split("\0")[1:] if each.startswith("/")), "")
    except OSError:
        return ""


def read_beat(path: str) -> Beat | None:
    """The last heartbeat; None if there is none yet."""
    try:
        with open(path) as file:
            beat, _unused, why = file.read().partition("\n")
        at, *values = beat.split()
        value, replica, way = (int(text) if text.isdigit() else None for text in [*values, "-", "-"][:3])
        return Beat(float(at), value, replica, way, why.strip())
    except (OSError, ValueError):
        return None


def write_beat(file: int, value: int | None, replica: int | None, path: int | None = None, why: str = "") -> None:
    values = " ".join("-" if each is None else str(each) for each in (value, replica, path))
    # Of one length, so that nothing of a longer one before it is left.
    os.pwrite(file, f"{time.monotonic():020.3f} {values}\n{why[:WHY_MAX]:{WHY_MAX}}\n".encode(), 0)


def forget_beat(path: str) -> None:
    """The last heartbeat tells a monitor that a daemon which is gone has died, and was not stopped."""
    with contextlib.suppress(OSError):
        os.truncate(path, 0)


def fresh_beat(path: str, deadline: Deadline) -> Beat | None:
    while True:
        beat = read_beat(path)
        if beat is not None and abs(beat.age()) < BEAT_MAX_AGE:  # a time to come is no heartbeat either
            return beat
        if deadline.left() <= 0:
            return None
        time.sleep(POLL)
