# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record the writes that EC2 has not answered. They may still take the Elastic IP from the peer, long after a move.

The standby's watcher then returns the address (watcher/partition/late_write_guard.py).
"""

from __future__ import annotations

import time

from evernat.resources.eip.association import HERE, UNASSOCIATED
from evernat.state.flags import LATE_ASSOCIATION, LATE_DISASSOCIATION, Flag
from evernat.util.parsers import number

LATE_SECONDS = 900.0  # EC2 rejects an older request with RequestExpired
FLAGS = {HERE: LATE_ASSOCIATION, UNASSOCIATED: LATE_DISASSOCIATION}


def record(allocation_id: str, location: str) -> None:
    """Record a write that would leave the Elastic IP HERE or UNASSOCIATED."""
    Flag(allocation_id, FLAGS[location]).set(f"{time.monotonic() + LATE_SECONDS:.0f}")


def expected_locations(allocation_id: str) -> list[str]:
    """Return where this node's unanswered writes could still leave the Elastic IP."""
    ends = {location: number(Flag(allocation_id, name).read()) for location, name in FLAGS.items()}
    return [location for location, end in ends.items() if end is not None and time.monotonic() < end]
