# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record why events did not reach a target, for `evernat status`.

The records are in memory (tmpfs), so they can be written while the disk is full or read-only.
"""

from __future__ import annotations

import contextlib
import os

RECORD_FILE = "/run/evernat-events/{target}.{kind}"  # contains the reason; its mtime is the time of the failure
RETRYING = "retrying"  # the last attempt failed, and the event is still queued
FAILED = "failed"  # the last attempt failed, and is not repeated
DROPPED = "dropped"  # an event is lost; a later success does not clear this record


def record(target: str, reason: str, *kinds: str) -> None:
    """Replace the target's records of these kinds. Both root and hacluster write them."""
    clear(target, *kinds)
    for kind in kinds:
        path = RECORD_FILE.format(target=target, kind=kind)
        with contextlib.suppress(OSError), open(path, "x", encoding="utf-8", errors="replace") as file:
            file.write(reason)


def clear(target: str, *kinds: str) -> None:
    for kind in kinds:
        with contextlib.suppress(OSError):
            os.unlink(RECORD_FILE.format(target=target, kind=kind))


def read(target: str, kind: str, since: float) -> str:
    """Return the reason for a failure, or "" if there has been none since the Unix time `since`."""
    try:
        with open(RECORD_FILE.format(target=target, kind=kind), encoding="utf-8", errors="replace") as file:
            return (file.read() or "no reason was recorded") if os.fstat(file.fileno()).st_mtime >= since else ""
    except OSError:
        return ""
