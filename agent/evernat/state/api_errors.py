# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""How often EC2 answered this host with an error, by its code, since it booted."""

from __future__ import annotations

import contextlib
import fcntl
import os

from evernat.util import parsers

FILE = "/run/evernat-api-errors"  # lines of CODE NUMBER; begins anew at a boot
CODES_KEPT = 50
OTHER_CODE = "other"


def read() -> dict[str, int]:
    """EC2's error codes, and how often each came since this host booted."""
    with contextlib.suppress(OSError, ValueError), open(FILE) as file:
        return _counts(file.read())
    return {}


def count(code: str) -> None:
    """Count an error of EC2's. Never waits: one that comes while another process counts is lost."""
    with contextlib.suppress(OSError, ValueError):
        file = os.open(FILE, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o644)
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            counts = _counts(os.pread(file, 65536, 0).decode())
            name = code if code.replace(".", "").isalnum() and len(code) <= 100 else OTHER_CODE
            if name not in counts and len(counts) >= CODES_KEPT:
                name = OTHER_CODE
            counts[name] = counts.get(name, 0) + 1
            text = "".join(f"{each} {count}\n" for each, count in counts.items())
            os.pwrite(file, text.encode(), 0)  # never shorter than what was there
        finally:
            os.close(file)


def _counts(text: str) -> dict[str, int]:
    words = (line.split() for line in text.splitlines())
    return {pair[0]: count for pair in words if len(pair) == 2 and (count := parsers.number(pair[1])) is not None}
