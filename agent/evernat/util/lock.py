# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A file lock that allows only one start, stop or repair of a floating ENI or Elastic IP at a time on a node.

The resource agents take the lock. The node's monitoring daemon reads it to find out whether an action is in progress.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import time

from evernat.util.deadline import Deadline

LOCK_FILE = "/run/evernat-eni-{}.lock"  # {} is `service_id`, the ID of the floating ENI or Elastic IP


class Lock:
    """An exclusive flock, held during an agent's action, whether Pacemaker or an operator started it.

    The kernel releases the lock if the process dies.

    action: an optional name to store in the lock file, for `last_action` to read later.
    """

    def __init__(self, service_id: str | None, deadline: Deadline, action: str = "") -> None:
        self._path = LOCK_FILE.format(service_id)
        self._deadline = deadline
        self._action = action
        self._file: int | None = None

    def __enter__(self) -> bool:
        """Acquire the lock. Return False if it is still held at the deadline or the file cannot be opened."""
        try:
            self._file = os.open(self._path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        except OSError:
            return False
        while True:
            try:
                fcntl.flock(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                self._record_action()
                return True
            except OSError:
                if self._deadline.left() <= 0:
                    return False
            time.sleep(0.05)

    def __exit__(self, *exc: object) -> None:
        if self._file is not None:
            os.close(self._file)

    def _record_action(self) -> None:
        if self._action and self._file is not None:
            with contextlib.suppress(OSError):  # /run may be full
                os.ftruncate(self._file, 0)
                os.write(self._file, self._action.encode())


class MonitorLock(Lock):
    """The lock of a monitor's repair. It excludes all other actions, but `is_locked` ignores it.

    A monitor may hang for minutes, during which the watcher must still be able to fail over.
    """

    def __init__(self, service_id: str | None) -> None:
        super().__init__(service_id, Deadline(0.0))

    def __enter__(self) -> bool:
        locked = super().__enter__()
        if locked and self._file is not None:
            fcntl.flock(self._file, fcntl.LOCK_SH)
        return locked


def is_locked(service_id: str) -> bool:
    """Return True if a start or stop is in progress."""
    try:
        file = os.open(LOCK_FILE.format(service_id), os.O_RDONLY | os.O_CLOEXEC)
    except OSError:
        return False
    try:
        fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError:
        return True
    finally:
        os.close(file)
    return False


def last_action(service_id: str) -> str:
    """Return the name of the action that holds or last held the lock, or an empty string if unknown."""
    try:
        with open(LOCK_FILE.format(service_id)) as file:
            return file.read()
    except (OSError, ValueError):
        return ""
