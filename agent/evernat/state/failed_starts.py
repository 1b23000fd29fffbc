# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count consecutive failed OCF start actions on this node, so that the resource agents can back off.

Each action is counted as failed when it begins, and the count is cleared on success, so a killed action counts too.
There is one count per `service_id`, the ID of the floating ENI or Elastic IP.
"""

from __future__ import annotations

import contextlib
import os
import time

from _evernat_core import parsers

COUNT_FILE = "/run/evernat-{}.starts"  # one line: the count, and the time of the last start or stop (monotonic seconds)
START_SECONDS = 600.0  # a stop ignores a count that is older than this; no start takes this long
RESET_SECONDS = 30.0  # a start after a longer gap resets the count
IMMEDIATE_RETRIES = 3  # up to this many failed starts are retried without a pause
MAX_PAUSE_SECONDS = 10.0  # the longest pause before a retry


def record_start(service_id: str) -> int:
    """Record a start and return the number of consecutive failed starts before it."""
    failed = _read(service_id, RESET_SECONDS)
    _write(service_id, failed + 1)
    return failed


def record_stop(service_id: str | None) -> int:
    """Record a stop and return the number of failed starts since this node was last active."""
    failed = _read(service_id, START_SECONDS)
    if failed:
        _write(service_id, failed)
    return failed


def forget(service_id: str) -> None:
    """Clear the count after a successful start."""
    with contextlib.suppress(OSError):
        os.unlink(COUNT_FILE.format(service_id))


def pause(failed: int) -> float:
    """Return the seconds to wait before a start calls EC2, so that a permanent failure does not flood the API."""
    return 0.0 if failed <= IMMEDIATE_RETRIES else min(MAX_PAUSE_SECONDS, 2.0 ** (failed - IMMEDIATE_RETRIES - 1))


def step_timeout(seconds: float, failed: int) -> float:
    """Return the timeout for a step of unknown duration: `seconds` for two starts, then doubled for each retry."""
    return seconds * 2.0 ** min(max(0, failed - 1), 10)


def _read(service_id: str | None, age: float) -> int:
    """Return the stored count, or 0 if it is unreadable or older than `age` seconds."""
    try:
        with open(COUNT_FILE.format(service_id)) as file:
            failed, at = (parsers.number(word) for word in file.read().split())
    except (OSError, ValueError):
        return 0
    return failed if failed and at is not None and 0 <= time.monotonic() - at <= age else 0


def _write(service_id: str | None, failed: int) -> None:
    """Store the count. It is lost if /run is full."""
    with contextlib.suppress(OSError), open(COUNT_FILE.format(service_id), "w") as file:
        file.write(f"{failed} {int(time.monotonic())}\n")
