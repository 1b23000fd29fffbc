# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""How many starts in a row have failed on this host, and what the next one makes of that.

A start counts as failed from its beginning until it serves: so one that is killed counts, too.
"""

from __future__ import annotations

import contextlib
import os
import time

from evernat.util import parsers

FILE = "/run/evernat-{}.starts"  # a line: how many, and when the last of them began or was undone (monotonic seconds)
START_SECONDS = 600.0  # longer than any start takes
ROW_SECONDS = 30.0  # a start that comes later has nothing to do with those before
AT_ONCE = 3  # so many starts that failed are followed by another one without a pause
PAUSE_MAX = 10.0


def begin(service_id: str) -> int:
    """Note a start; returns how many before it have failed."""
    failed = _read(service_id, ROW_SECONDS)
    _write(service_id, failed + 1)
    return failed


def undo(service_id: str | None) -> int:
    """A stop: returns how many starts have failed since the interface was last served here."""
    failed = _read(service_id, START_SECONDS)
    if failed:
        _write(service_id, failed)
    return failed


def forget(service_id: str) -> None:
    """The interface is served here."""
    with contextlib.suppress(OSError):
        os.unlink(FILE.format(service_id))


def pause(failed: int) -> float:
    """Seconds before the next start turns to EC2: what fails for ever must not ask it without end."""
    return 0.0 if failed <= AT_ONCE else min(PAUSE_MAX, 2.0 ** (failed - AT_ONCE - 1))


def step_timeout(seconds: float, failed: int) -> float:
    """Seconds for a step that has no sure limit: as many for the second start, then twice as many for each."""
    return seconds * 2.0 ** min(max(0, failed - 1), 10)


def _read(service_id: str | None, age: float) -> int:
    """The number, if it is no older than that; 0 where it is not known."""
    try:
        with open(FILE.format(service_id)) as file:
            failed, at = (parsers.number(word) for word in file.read().split())
    except (OSError, ValueError):
        return 0
    return failed if failed and at is not None and 0 <= time.monotonic() - at <= age else 0


def _write(service_id: str | None, failed: int) -> None:
    """Where /run is full, none is remembered."""
    with contextlib.suppress(OSError), open(FILE.format(service_id), "w") as file:
        file.write(f"{failed} {int(time.monotonic())}\n")
