# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What AWS held back of this host's packets since it booted, and whether it does so lately: read once a minute.

Some packets more than the instance type allows, in a burst, harm nobody. What is worth a warning is decided here alone.
"""

from __future__ import annotations

import contextlib
import json
import os

from evernat.kernel.ena_counters import PACKETS, REASONS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any


FILE = "/run/evernat-throttled"  # JSON of a State; begins anew at a boot
INTERVAL = 60.0  # seconds between two readings
# A limit is reached lately if AWS held back that many packets in so many of the last readings: 0.1 % of all of them,
# from which on TCP gets slower, and one a second at least.
SHARE, LEAST = 0.001, 60
LASTING, READINGS = 3, 10
OF_ALL_PACKETS = ("bw_in", "bw_out", "pps")  # the other limits are those of few packets, of which each counts


class State:
    """links: the counters of each link as they were read last. at, reached: monotonic seconds.

    totals: packets since the boot, by reason. reached: the recent readings in which a limit was reached.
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
        """The limits that are reached again and again."""
        since = now - READINGS * INTERVAL
        return [name for name in self.reached if sum(since < at <= now for at in self.reached[name]) >= LASTING]


def advance(before: State | None, read: Mapping[int, Mapping[str, int]], now: float) -> State | None:
    """The next state; None where no link has such counters.

    A link that comes later counts from then on: the interface may bring its counters from the other host. One that
    begins anew, as when its driver does, has fewer than before.
    """
    links = {str(index): dict(counters) for index, counters in read.items()}
    if before is None:
        names = [name for name in REASONS if any(name in counters for counters in links.values())]
        totals = {name: sum(counters.get(name, 0) for counters in links.values()) for name in names}
        return State(now, links, totals, {}) if links else None
    grown = dict.fromkeys((*before.totals, PACKETS), 0)
    for index, counters in links.items():
        old = before.links.get(index, counters)
        for name, value in counters.items():
            grown[name] = grown.get(name, 0) + (value - old.get(name, 0) if value >= old.get(name, 0) else value)
    per_reading = INTERVAL / max(INTERVAL, now - before.at)  # where the last reading is long ago
    since = now - READINGS * INTERVAL
    reached = {name: [at for at in before.reached.get(name, []) if at > since] for name in REASONS}
    packets = grown.pop(PACKETS)
    for name, throttled_packets in grown.items():
        enough = max(LEAST, SHARE * packets * per_reading) if name in OF_ALL_PACKETS else LEAST
        if throttled_packets * per_reading >= enough:
            reached[name].append(now)
    totals = {name: before.totals.get(name, 0) + throttled_packets for name, throttled_packets in grown.items()}
    return State(now, links, totals, {name: moments for name, moments in reached.items() if moments})


def load() -> State | None:
    """None where nothing was read yet, or no link has such counters."""
    try:
        with open(FILE, encoding="utf-8") as file:
            known: dict[str, Any] = json.load(file)
        return State(*(known[name] for name in ("at", "links", "totals", "reached")))
    except (OSError, ValueError, KeyError, TypeError):
        return None


def save(state: State) -> None:
    """Where /run is full, the next reading tries it again."""
    new = f"{FILE}.{os.getpid()}"
    with contextlib.suppress(OSError):
        with open(new, "w", encoding="utf-8") as file:
            json.dump(vars(state), file)
        os.replace(new, FILE)
