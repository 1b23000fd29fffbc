# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate data plane propagation: the API reports a changed association or route before it affects packets."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace

from lab.aws.snapshot import Associations, RouteRecord, RouteTableRecord, Snapshot
from lab.aws.world import World

EARLY = 0.002  # seconds by which a timer may be early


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
        if not self._history or self._history[-1][1] != state:
            self._history.append((now, state))
            for delay in {delay for delay in delays if delay > 0}:
                self._world.follow(delay, lambda: None)
        associations, tables = self._associations(now - delays[0]), self._route_tables(now - delays[1])
        while len(self._history) > 1 and self._history[1][0] <= now - max(delays):
            self._history.pop(0)
        return as_packets_see(told, associations, tables) if any(delays) else told

    def _associations(self, moment: float) -> Associations:
        past = [state for since, state in self._history if since <= moment + EARLY]
        return (past[-1] if past else self._history[0][1]).associations

    def _route_tables(self, moment: float) -> Mapping[str, RouteTableRecord]:
        """Each route table as it was then, or as it began if it is newer."""
        tables: dict[str, RouteTableRecord] = {}
        for since, state in reversed(self._history):
            tables.update(state.route_tables)
            if since <= moment + EARLY:
                break
        return tables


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
