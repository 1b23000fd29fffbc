# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the module trial_traffic does: waits for what a client's record is to show. PRIVATE to the collection."""

from __future__ import annotations

from typing import Any, Callable, Optional

from .._evernat_core.api import Clock
from .._traffic.record import Record, from_moment, parse, summarise
from .._traffic.timeline import runs
from .._traffic.waiting import is_established, is_over

INTERVAL = 1.0  # seconds between two looks at the record


def run(read: Callable[[], str], since: Optional[float], timeout: float, clock: Clock) -> dict[str, Any]:
    """Without `since` wait until all is established; else until what came after that moment is over.

    `read` returns the record's text, or an empty one as long as there is none. What has not come in time is told too.
    """
    deadline = clock.now() + timeout
    while True:
        events = parse(read())
        now = max((event["t"] for event in events), default=0.0)
        record = summarise(events if since is None else from_moment(events, since))
        done = is_established(record, now) if since is None else is_over(record, now)
        if done or clock.now() >= deadline:
            return {"settled": done, "moment": now, **figures(record, since or now)}
        clock.sleep(INTERVAL)


def figures(record: Record, since: float) -> dict[str, Any]:
    """What the client saw, without the single packets. An outage that has no end yet has no length."""
    alive, connections = record.survived()
    open_end = any(outage.end is None for outage in record.outages)
    packets = [(probe.sent - since, probe.answered is not None) for probe in record.probes]
    return {
        "outage_ms": None if open_end else round(sum(outage.milliseconds or 0.0 for outage in record.outages)),
        "probes": record.sent,
        "probes_lost": record.lost,
        "connections": connections,
        "connections_alive": alive,
        "died": record.died(),
        "longest_pause_ms": round(record.longest_pause * 1000),
        "icmp_errors": record.icmp_errors,
        "addresses": record.egress_addresses(),
        "answers": [[round(start, 3), round(end, 3), good] for start, end, good in runs(packets)],
    }
