# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track the packets that AWS has throttled since boot because the instance exceeded a network limit ("allowance").

The monitoring daemon reads the ENA driver's counters once a minute; `evernat status` and the metrics show the result.
A short burst above a limit is harmless, and this module alone decides when throttling deserves a warning.
"""

from __future__ import annotations

import contextlib
import json
import os

from evernat.kernel.ena_counters import ALLOWANCES, TOTAL_PACKETS_KEY

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any


STATE_FILE = "/run/evernat-throttled"  # a State as JSON; cleared by a reboot
INTERVAL_SECONDS = 60.0  # seconds between two readings
# A limit counts as reached if, between two readings, AWS throttled at least 0.1 % of all packets and at least one
# packet per second. At 0.1 %, TCP begins to slow down.
MIN_FRACTION, MIN_PACKETS = 0.001, 60
WARN_READINGS, WINDOW_READINGS = 3, 10  # warn if 3 of the last 10 readings reached the same limit
# MIN_FRACTION applies only to the bandwidth and packet rate limits. The others affect few packets, but vital ones.
BULK_LIMITS = ("bw_in", "bw_out", "pps")


class State:
    """The throttling history of this node. All times are monotonic seconds.

    at: time of the last reading.
    links: the ENA counters at that reading, by network interface index.
    totals: for each limit, the number of packets throttled since boot.
    reached: for each limit, the times of the recent readings at which it was reached.
    """

    def __init__(
        self,
        at: float,
        links: Mapping[str, Mapping[str, int]],
        totals: Mapping[str, int],
        reached: Mapping[str, list[float]],
    ) -> None:
        self.at = at
        self.links = links
        self.totals = totals
        self.reached = reached

    def recent_limits(self, now: float) -> list[str]:
        """Return the limits that were reached often enough in the recent readings to warn about."""
        since = now - WINDOW_READINGS * INTERVAL_SECONDS
        return [name for name in self.reached if sum(since < at <= now for at in self.reached[name]) >= WARN_READINGS]


def advance(before: State | None, read: Mapping[int, Mapping[str, int]], now: float) -> State | None:
    """Return the state after a new reading, or None if no link has had allowance counters.

    A new link counts from its first reading, because the floating ENI may bring its counters from the peer. A counter
    that has decreased was reset, for example by a driver reset, and counts from zero.
    """
    links = {str(index): dict(counters) for index, counters in read.items()}
    if before is None:
        names = [name for name in ALLOWANCES if any(name in counters for counters in links.values())]
        totals = {name: sum(counters.get(name, 0) for counters in links.values()) for name in names}
        return State(now, links, totals, {}) if links else None
    grown = dict.fromkeys((*before.totals, TOTAL_PACKETS_KEY), 0)
    for index, counters in links.items():
        old = before.links.get(index, counters)
        for name, value in counters.items():
            grown[name] = grown.get(name, 0) + (value - old.get(name, 0) if value >= old.get(name, 0) else value)
    per_reading = INTERVAL_SECONDS / max(INTERVAL_SECONDS, now - before.at)  # scale a longer gap down to one interval
    since = now - WINDOW_READINGS * INTERVAL_SECONDS
    reached = {name: [at for at in before.reached.get(name, []) if at > since] for name in ALLOWANCES}
    packets = grown.pop(TOTAL_PACKETS_KEY)
    for name, throttled_packets in grown.items():
        threshold = max(MIN_PACKETS, MIN_FRACTION * packets * per_reading) if name in BULK_LIMITS else MIN_PACKETS
        if throttled_packets * per_reading >= threshold:
            reached[name].append(now)
    totals = {name: before.totals.get(name, 0) + throttled_packets for name, throttled_packets in grown.items()}
    return State(now, links, totals, {name: moments for name, moments in reached.items() if moments})


def load() -> State | None:
    """Return the stored state, or None if there is no reading yet or no link has allowance counters."""
    try:
        with open(STATE_FILE, encoding="utf-8") as file:
            known: dict[str, Any] = json.load(file)
        return State(*(known[name] for name in ("at", "links", "totals", "reached")))
    except (OSError, ValueError, KeyError, TypeError):
        return None


def save(state: State) -> None:
    """Store the state atomically. If /run is full, the next reading tries again."""
    new = f"{STATE_FILE}.{os.getpid()}"
    with contextlib.suppress(OSError):
        with open(new, "w", encoding="utf-8") as file:
            json.dump(vars(state), file)
        os.replace(new, STATE_FILE)
