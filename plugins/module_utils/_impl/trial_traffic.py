# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Wait for test traffic to stabilize and summarize it, for the trial_traffic module.

The `trial` playbook calls the module before and after each fault that it injects. The input is the event log ("record")
that _traffic/client.py writes.

PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .._evernat_core.api import Clock
from .._traffic.record import Record, from_moment, parse, summarise
from .._traffic.timeline import runs
from .._traffic.waiting import has_recovered, is_established

POLL_INTERVAL_SECONDS = 1.0  # seconds between reads of the record


def run(read: Callable[[], str], since: float | None, timeout: float, clock: Clock) -> dict[str, Any]:
    """Wait until the test traffic is stable, and return its statistics.

    `since` is the time of the fault from which traffic must recover. If it is None, wait for traffic to start.
    `read` returns the record or an excerpt of it, which is empty until the client has started. After a timeout, the
    statistics are still returned, with `settled` false.
    """
    deadline = clock.now() + timeout
    while True:
        events = parse(read())
        now = max((event["t"] for event in events), default=0.0)
        record = summarise(events if since is None else from_moment(events, since))
        done = is_established(record, now) if since is None else has_recovered(record, now)
        if done or clock.now() >= deadline:
            return {"settled": done, "moment": now, **traffic_statistics(record, since or now)}
        clock.sleep(POLL_INTERVAL_SECONDS)


def traffic_statistics(record: Record, since: float) -> dict[str, Any]:
    """Return downtime and connection statistics. `outage_ms` is None while an outage is still in progress."""
    alive, connections = record.survived()
    is_still_down = any(outage.end is None for outage in record.outages)
    packets = [(probe.sent - since, probe.answered is not None) for probe in record.probes]
    return {
        "outage_ms": None if is_still_down else round(sum(outage.milliseconds or 0.0 for outage in record.outages)),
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
