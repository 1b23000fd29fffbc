# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""One start, stop or repair of the interface at a time on a host."""

from __future__ import annotations

import contextlib
import fcntl
import os
import time

from evernat.util.deadline import Deadline

FILE = "/run/evernat-eni-{}.lock"


class Lock:
    """Held for as long as one of them works, a human's by hand included. The kernel frees it if its process dies.

    deed: what it is held for, if that is to be known afterwards (last_action).
    """

    def __init__(self, service_id: str | None, deadline: Deadline, deed: str = "") -> None:
        self._path = FILE.format(service_id)
        self._deadline = deadline
        self._deed = deed
        self._file: int | None = None

    def __enter__(self) -> bool:
        """True if the lock was got, False if somebody held it until the deadline, or no file could be made."""
        try:
            self._file = os.open(self._path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        except OSError:
            return False
        while True:
            try:
                fcntl.flock(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                self._note()
                return True
            except OSError:
                if self._deadline.left() <= 0:
                    return False
            time.sleep(0.05)

    def __exit__(self, *exc: object) -> None:
        if self._file is not None:
            os.close(self._file)

    def _note(self) -> None:
        if self._deed and self._file is not None:
            with contextlib.suppress(OSError):  # where /run is full
                os.ftruncate(self._file, 0)
                os.write(self._file, self._deed.encode())


def is_locked(service_id: str) -> bool:
    """Whether one of them is under way."""
    try:
        file = os.open(FILE.format(service_id), os.O_RDONLY | os.O_CLOEXEC)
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
    """What the lock was held for last, or is held for; empty if that is not known."""
    try:
        with open(FILE.format(service_id)) as file:
            return file.read()
    except (OSError, ValueError):
        return ""
