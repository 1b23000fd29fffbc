# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Marker files in /run through which the resource agent and the monitoring daemon share replication state.

The replica is the standby's copy of the active node's conntrack table. The agent's start action (commit.py) records
when it loaded the replica into the kernel. The daemon (follower.py) records whether the replica is complete.

A node that handles several Elastic IPs has markers for each. The argument `service` selects one by its allocation ID.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import time

from evernat.util.deadline import Deadline

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from contextlib import AbstractContextManager

# Holds the monotonic time of the last start action. While this file exists, the kernel may have client connections.
START_TIME_FILE = "/run/evernat-connections"
# Holds "1" if the replica is complete, otherwise "0". The start action logs the value.
REPLICA_COMPLETE_FILE = "/run/evernat-replica"
# Holds the monotonic time at which conntrackd last lost events of client traffic (overruns.py).
OVERRUN_FILE = "/run/evernat-overrun"
# Lock files, by the number of the conntrackd.
LOADER_LOCK = "/run/evernat-loader-{}.lock"  # shared by the processes that may still commit or flush the replica
COMMIT_LOCK = "/run/evernat-commit-{}.lock"  # held during `conntrackd -c`
LOCK_INTERVAL = 0.02  # seconds between attempts to lock
SHARED_SECONDS = 5.0  # the longest wait for a shared lock, which others exclude only for an instant
START_SECONDS = 600.0  # the longest time that Pacemaker's start action can take


def path_for(service: str, path: str) -> str:
    """Return the path of one Elastic IP's marker, or `path` itself if `service` is empty."""
    return f"{path}-{service}" if service else path


def is_replica_complete(service: str = "") -> bool:
    """Return whether the replica is recorded as complete; False if there is no record."""
    try:
        with open(path_for(service, REPLICA_COMPLETE_FILE), "rb") as file:
            return file.read().strip() == b"1"
    except OSError:
        return False


def record_start_time(began: float, service: str = "") -> None:
    """Record the monotonic time at which the start action began.

    If /run is full, leave no marker: keeping live connections matters more than clearing stale ones.
    """
    for path in dict.fromkeys((START_TIME_FILE, path_for(service, START_TIME_FILE))):
        try:
            write(path, str(began))
        except OSError:
            with contextlib.suppress(OSError):
                os.unlink(path)  # an empty marker would make the daemon flush the new conntrack entries


def read_start_time(service: str = "") -> float | None:
    """Return when the service's last start began here (any service's, if none is given); None without a marker.

    Raise ValueError or OSError if the marker is unreadable.
    """
    try:
        with open(path_for(service, START_TIME_FILE)) as file:
            return float(file.read())
    except FileNotFoundError:
        return None


def is_loading(link: int) -> bool:
    """Return whether a failover or switchover is working on the replica of the conntrackd with this number."""
    with exclusive(LOADER_LOCK.format(link), LOCK_INTERVAL) as is_alone:  # another follower may be testing it
        return not is_alone


def shared(path: str) -> AbstractContextManager[bool]:
    """Hold a shared lock on a file."""
    return _lock(path, fcntl.LOCK_SH, Deadline(SHARED_SECONDS))


def exclusive(path: str, seconds: float = 0.0) -> AbstractContextManager[bool]:
    """Hold an exclusive lock on a file. Yield False if another process still has a lock after `seconds`."""
    return _lock(path, fcntl.LOCK_EX, Deadline(seconds))


@contextlib.contextmanager
def _lock(path: str, mode: int, deadline: Deadline) -> Iterator[bool]:
    with contextlib.ExitStack() as stack:
        try:
            is_free = _acquire(stack.enter_context(open(path, "ab", opener=_open_private)).fileno(), mode, deadline)
        except OSError:
            is_free = True  # nobody holds a file that cannot be created
        yield is_free


def _open_private(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)  # any user who can read a file can lock it


def _acquire(file: int, mode: int, deadline: Deadline) -> bool:
    while True:
        with contextlib.suppress(BlockingIOError):
            fcntl.flock(file, mode | fcntl.LOCK_NB)
            return True
        if deadline.left() <= 0:
            return False
        time.sleep(LOCK_INTERVAL)


def write(path: str, text: str) -> None:
    with open(path, "w") as file:
        file.write(text)
