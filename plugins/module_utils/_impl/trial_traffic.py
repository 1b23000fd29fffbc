# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Wait for test traffic to stabilize and summarize it, for the trial_traffic module.

The `trial` playbook calls the module before and after each fault that it injects. The input is the event log ("record")
that _traffic/client.py writes.

PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from http.client import HTTPException
from typing import Any

from .._evernat_core.api import Clock
from .._traffic.record import Record, from_moment, parse, summarise
from .._traffic.timeline import runs
from .._traffic.waiting import has_recovered, is_established

POLL_INTERVAL_SECONDS = 1.0  # seconds between reads of the record
# A running client logs every 10 ms, also while the NAT is down. This time allows for reads that fail or time out.
MAX_SILENCE_SECONDS = 20.0
# A paused client sends nothing, so an outage can hide in the pause. A busy machine causes shorter ones.
MAX_STALL_SECONDS = 1.0

Events = list[dict[str, Any]]


class ClientError(Exception):
    """The test client has not measured the traffic. The message is a predicate, such as "has exited"."""


def run(read: Callable[[], str], since: float | None, timeout: float, clock: Clock) -> dict[str, Any]:
    """Wait until the test traffic is stable, and return its statistics.

    `since` is the time of the fault from which traffic must recover. If it is None, wait for traffic to start.
    `read` returns the record or an excerpt of it, which is empty until the client has started. After a timeout, the
    statistics are still returned, with `settled` false. Raise ClientError unless the client is running.
    """
    deadline = clock.now() + timeout
    boot_deadline = deadline if since is None else clock.now()
    records = _follow(read, boot_deadline, clock)
    while True:
        result = evaluate(next(records), since)
        if result["settled"] or clock.now() >= deadline:
            return result


def _follow(read: Callable[[], str], boot_deadline: float, clock: Clock) -> Iterator[Events]:
    """Yield the record whenever it has grown since an earlier read. Only that shows that the client is running."""
    latest: float | None = None
    deadline = max(boot_deadline, clock.now() + MAX_SILENCE_SECONDS)
    while True:
        try:
            events = parse(read())
            problem = "has stopped recording" if events else "has not recorded anything"
        except (OSError, HTTPException) as error:
            events = []
            problem = f"does not respond ({error})"
        if events and (latest is None or _end_of(events) > latest):
            deadline = clock.now() + MAX_SILENCE_SECONDS
            if latest is not None:
                yield events
            latest = _end_of(events)
        elif clock.now() >= deadline:
            raise ClientError(problem)
        clock.sleep(POLL_INTERVAL_SECONDS)


def _end_of(events: Events) -> float:
    return float(max(event["t"] for event in events))


def evaluate(events: Events, since: float | None) -> dict[str, Any]:
    """Return the statistics of a record that ends at present. Raise ClientError if it has a gap or is complete."""
    if any(event["kind"] == "end" for event in events):
        raise ClientError("has exited")
    now = _end_of(events)
    if since is None:
        record = summarise(events)
        return {"settled": is_established(record, now), "moment": now, **traffic_statistics(record, now)}
    record = summarise(from_moment(events, since))
    stall = max((end - start for start, end in record.stalls), default=0.0)
    if stall > MAX_STALL_SECONDS:
        raise ClientError(f"was paused for {stall:.1f} s during the fault")
    return {"settled": has_recovered(record, now), "moment": now, **traffic_statistics(record, since)}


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
