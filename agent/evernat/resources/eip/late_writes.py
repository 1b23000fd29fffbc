# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record a reassociation that EC2 has not answered. It may still take the Elastic IP from the peer, long after a move.

The standby's watcher then returns the address (watcher/partition/late_write_guard.py).
"""

from __future__ import annotations

import time

from _evernat_core.parsers import number
from evernat.state.flags import LATE_ASSOCIATION, Flag

LATE_SECONDS = 900.0  # EC2 rejects an older request with RequestExpired


def record(allocation_id: str) -> None:
    Flag(allocation_id, LATE_ASSOCIATION).set(f"{time.monotonic() + LATE_SECONDS:.0f}")


def forget(allocation_id: str) -> None:
    Flag(allocation_id, LATE_ASSOCIATION).clear()


def is_expected(allocation_id: str) -> bool:
    """Return whether an unanswered write could still bring the Elastic IP to this node."""
    end = number(Flag(allocation_id, LATE_ASSOCIATION).read())
    return end is not None and time.monotonic() < end
