# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate data plane propagation: the API reports a changed association or route before it affects packets."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from lab.aws.snapshot import Associations, RouteRecord, RouteTableRecord, Snapshot
from lab.aws.world import World

EARLY = 0.002  # seconds by which a timer may be early
FLOW_GROUPS = 4  # their delays are spread evenly over the setting flow_spread


@dataclass(frozen=True)
class State:
    """What takes time to get to the packets, as the account had it at a moment."""

    associations: Associations
    route_tables: Mapping[str, RouteTableRecord]


class Propagation:
    """Remembers how things were, for as long as packets may still see them so. For one thread."""

    def __init__(self, world: World, take: Callable[[], Snapshot]) -> None:
        self._world = world
        self._take = take
        self._history: list[tuple[float, State]] = []  # the oldest is still valid

    def take(self) -> Snapshot:
        """The account as packets see it now. Once they see more of it, the world is told that something changed."""
        told = self._take()
        now, state = time.monotonic(), State(told.associations, told.route_tables)
        settings = self._world.settings
        delays = settings.association_delay or 0.0, settings.route_delay or 0.0
        lags = [delays[0] + settings.flow_spread * group / (FLOW_GROUPS - 1) for group in range(FLOW_GROUPS)]
        steps = {*delays, *lags, *(lag + settings.move_gap for lag in lags)}
        if not self._history or self._history[-1][1] != state:
            has_moved = bool(self._history) and self._history[-1][1].associations != state.associations
            self._history.append((now, state))
            for delay in (steps if has_moved else set(delays)) - {0.0}:
                self._world.follow(delay, lambda: None)
        associations, tables = self._associations(now - delays[0]), self._route_tables(now - delays[1])
        groups = [self._associations(now - lag, settings.move_gap) for lag in lags]
        while len(self._history) > 1 and self._history[1][0] <= now - max(steps):
            self._history.pop(0)
        seen = as_packets_see(told, associations, tables) if any(delays) else told
        return replace(seen, propagating=propagating(associations, groups))

    def _associations(self, moment: float, age: float = 0.0) -> Associations:
        """The associations at a moment, without those that were younger than `age`."""
        first, last = (sum(since <= end + EARLY for since, _ in self._history[1:]) for end in (moment - age, moment))
        states = [state.associations for _, state in self._history[first : last + 1]]
        return {ip: place for ip, place in states[0].items() if all(each.get(ip) == place for each in states)}

    def _route_tables(self, moment: float) -> Mapping[str, RouteTableRecord]:
        """Each route table as it was then, or as it began if it is newer."""
        tables: dict[str, RouteTableRecord] = {}
        for since, state in reversed(self._history):
            tables.update(state.route_tables)
            if since <= moment + EARLY:
                break
        return tables


def propagating(
    associations: Associations, groups: Sequence[Associations]
) -> dict[str, tuple[tuple[str, str] | None, ...]]:
    """Pure: the Elastic IPs for which a group of flows does not see `associations`, as in `Snapshot.propagating`."""
    return {
        public: tuple(group.get(public) for group in groups)
        for public in sorted(set(associations).union(*groups))
        if any(group.get(public) != associations.get(public) for group in groups)
    }


def as_packets_see(
    told: Snapshot, associations: Associations, route_tables: Mapping[str, RouteTableRecord]
) -> Snapshot:
    """Pure: the account as it is told, but with these associations of Elastic IPs, and these tables' routes."""
    places = {place: public for public, place in associations.items()}
    # A private address that moves together with its Elastic IP takes just as long.
    moves = [(place, told.associations.get(public, place)) for place, public in places.items()]
    moving = {new: old for old, new in moves if old != new and old[1] == new[1]}
    interfaces = {}
    for record in told.interfaces.values():
        public = {
            private: address for private, address in record.public_ips.items() if address not in told.associations
        }
        private_ips = (
            *(private for private in record.private_ips if (record.id, private) not in moving),
            *(private for owner, private in moving.values() if owner == record.id),
        )
        for private in private_ips:
            if (record.id, private) in places:
                public[private] = places[record.id, private]
        interfaces[record.id] = replace(record, private_ips=private_ips, public_ips=public)
    tables = {
        table.id: replace(table, routes=_routes(table, route_tables.get(table.id, table)))
        for table in told.route_tables.values()
    }
    return replace(told, interfaces=interfaces, route_tables=tables)


def _routes(told: RouteTableRecord, seen: RouteTableRecord) -> tuple[RouteRecord, ...]:
    """The routes that are seen. Whether one is a blackhole is not a matter of time where its target is the same."""
    same = {(route.cidr, route.target_kind, route.target_id): route for route in told.routes}
    return tuple(same.get((route.cidr, route.target_kind, route.target_id), route) for route in seen.routes)
