# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count EC2 API errors by error code since boot. The EC2 client writes the counts; the metrics export them."""

from __future__ import annotations

import contextlib
import fcntl
import os

from _evernat_core import parsers

COUNTS_FILE = "/run/evernat-api-errors"  # lines of "CODE COUNT"; cleared by a reboot
MAX_CODES = 50  # further distinct codes are counted as OTHER_CODE
OTHER_CODE = "other"


def read() -> dict[str, int]:
    """Return the count of each EC2 error code since boot."""
    with contextlib.suppress(OSError, ValueError), open(COUNTS_FILE) as file:
        return _counts(file.read())
    return {}


def count(code: str) -> None:
    """Count one error without blocking. The error is not counted if another process holds the file lock."""
    with contextlib.suppress(OSError, ValueError):
        file = os.open(COUNTS_FILE, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o644)
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            counts = _counts(os.pread(file, 65536, 0).decode())
            name = code if code.replace(".", "").isalnum() and len(code) <= 100 else OTHER_CODE
            if name not in counts and len(counts) >= MAX_CODES:
                name = OTHER_CODE
            counts[name] = counts.get(name, 0) + 1
            text = "".join(f"{each} {count}\n" for each, count in counts.items())
            os.pwrite(file, text.encode(), 0)  # counts only grow, so the file needs no truncation
        finally:
            os.close(file)


def _counts(text: str) -> dict[str, int]:
    words = (line.split() for line in text.splitlines())
    return {pair[0]: count for pair in words if len(pair) == 2 and (count := parsers.number(pair[1])) is not None}
