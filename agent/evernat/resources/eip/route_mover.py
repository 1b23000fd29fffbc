# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the clients' default and NAT64 routes along with the Elastic IP, for mover.py.

The routes are read before the Elastic IP has moved. If that read is late, their last known state counts. IPv4 never
waits for the NAT64 routes. After a failover, the watcher completes whatever fails here.
"""

from __future__ import annotations

import math
import random
import threading
import time
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError, retry_api_call
from evernat.resources.eip import routes
from evernat.resources.eip.client import CALL_SECONDS, ROUTE_SECONDS, retry_delay
from evernat.resources.eip.early_routes import EarlyRoutes
from evernat.resources.eip.last_known import LastKnown
from evernat.resources.eip.routes import DEFAULT_ROUTE_CIDR, NAT64_PREFIX, Route, Target
from evernat.state import cutover, nat64
from evernat.state.flags import PEER_ENI, REPAIRS_ROUTES, Flag

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.resources.eip.client import Client
    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.eip.settings import Settings
    from evernat.util.deadline import Deadline

REREAD_SECONDS = 3.0  # an older read is repeated, because a route may have changed hands
READ_SECONDS = 0.5  # a read is late this long after that of the Elastic IP has ended, unless EC2 is slow
HEAD_START_SECONDS = 0.1  # for the default routes, which share EC2's rate limit with the NAT64 routes
POLL_SECONDS = 0.01


class RouteMover:
    """The routes of one move.

    foreign: the tables whose default route stays with a target outside the cluster.
    unwritten: the routes that the latest `write` has not changed, each with the reason.
    """

    def __init__(self, settings: Settings, deps: Dependencies, log: Callable[..., None], write_seconds: float) -> None:
        self.foreign: list[str] = []
        self.unwritten: dict[Route, str] = {}
        self.early = EarlyRoutes(settings, deps, log)
        self._settings = settings
        self._deps = deps
        self._log = log
        self._write_seconds = write_seconds
        self._now = deps.clock.now
        self._random = random.Random()
        self._tables = settings.route_tables or []
        self._last_known = LastKnown(settings.allocation_id)
        self._targets: dict[Route, Target] | None = None
        self._reader: threading.Thread | None = None
        self._read_began = self._read_ended = -math.inf
        self._default_writers: list[threading.Thread] = []
        self._nat64_writers: list[threading.Thread] = []
        self._errors_before = 0
        self._written_for = ""  # the ENI of the latest `write`

    def read(self, client: Client, timeout: float) -> None:
        """Read the routes. Raise ApiError."""
        self._read_began = self._now()
        self._targets = client.read_routes(self._tables, timeout)
        self._read_ended = self._now()

    def prefetch(self) -> None:
        """Start a read in the background, unless the latest one is recent."""
        if self._tables and self._now() - self._read_began >= REREAD_SECONDS:
            if self._now() - self._read_ended >= REREAD_SECONDS:
                self._targets = None  # the result may predate a bypass, so it is now only the last known state
            self._read_began = self._now()
            self._reader = threading.Thread(target=self._read_separately, daemon=True)
            self._reader.start()

    def write_early(self, peer_id: str) -> None:
        """Begin to take the default routes that lead to the peer's ENI, unless their read is late."""

        def find() -> list[Route]:
            self._wait_for_read()
            pending = cutover.pending()
            tables = [table for table in self._tables if table not in pending]
            return routes.leading_to(self._targets or {}, tables, DEFAULT_ROUTE_CIDR, [peer_id])

        self.early.begin(find, peer_id)

    def select(self, peer_id: str, takes_foreign: bool = False) -> list[Route]:
        """Return the routes to move, including those that appear to be here already: the read may be stale.

        peer_id: the peer's ENI, if the association shows it.
        """
        self.early.wait_until_sent()
        self._wait_for_read()
        settings, pending, is_bypassed = self._settings, cutover.pending(), self._last_known.is_bypassed()
        if is_bypassed and self._targets is None:
            return []  # the last known state may predate the bypass; the watcher moves what still leads to the peer
        targets = self._last_known.targets() if self._targets is None else self._targets
        tables = [table for table in routes.existing_tables(targets, self._tables) if table not in pending]
        if is_bypassed or not (takes_foreign or Flag(settings.service_id, REPAIRS_ROUTES).is_set()):
            peer_id = peer_id or Flag(settings.service_id, PEER_ENI).read()
            self.foreign = routes.foreign_tables(targets, tables, settings.interface_id, peer_id)
        defaults = [Route(table) for table in tables if table not in self.foreign]
        return defaults + routes.leading_to(targets, self._tables, NAT64_PREFIX, nat64.interfaces())

    def write(self, selected: Sequence[Route], interface_id: str, held_at: float, until: Deadline) -> None:
        """Point the routes at an ENI concurrently, and wait for the default routes. Failures are only logged.

        held_at: when EC2 confirmed that this ENI has the Elastic IP.
        """
        until = until.part(self._deps.api_health.overdue_after(self._write_seconds))
        self.unwritten = dict.fromkeys(selected, "EC2 did not respond")
        self._errors_before, self._written_for = self._deps.api_health.errors, interface_id

        def start(route: Route) -> threading.Thread:
            thread = threading.Thread(target=self._put, args=(route, interface_id, held_at, until), daemon=True)
            thread.start()
            return thread

        self._default_writers = [start(route) for route in selected if not route.is_nat64]
        self._nat64_writers = [start(route) for route in selected if route.is_nat64]
        for thread in self._default_writers:
            thread.join(until.left() + 1.0)

    def finish(self, until: Deadline) -> None:
        """Wait for the NAT64 routes, and record for the watcher what is left to do."""
        for thread in self._nat64_writers:
            thread.join(until.left())
        if self._written_for:
            is_here = self._written_for == self._settings.interface_id  # as opposed to a rollback
            self._last_known.set_unrouted([*self.unwritten] if is_here else [])
            self._last_known.set_skipped(map(Route, self.foreign) if is_here else [])

    def _wait_for_read(self) -> None:
        if self._reader is not None:
            health = self._deps.api_health
            late_at = self._read_began + health.latency + health.overdue_after(READ_SECONDS)
            self._reader.join(max(0.0, min(late_at - self._now(), READ_SECONDS)))

    def _read_separately(self) -> None:
        try:
            self.read(self._deps.connect_separately(), CALL_SECONDS)
        except ApiError as error:
            self._log("warning", reason=f"the routes could not be read, so their last known state counts: {error}")

    def _put(self, route: Route, interface_id: str, held_at: float, until: Deadline) -> None:
        unwritten = self.unwritten
        if self.early.has_written(route, until.left()):
            del unwritten[route]
            return
        client = self._deps.connect_separately() if route.is_nat64 else self._deps.elastic_ip

        def put() -> None:
            while route.is_nat64 and self._must_yield(held_at):
                time.sleep(POLL_SECONDS)
            if self._now() - held_at > ROUTE_SECONDS:
                raise ApiError("Expired", "the Elastic IP may have moved away again")
            client.put_route(route, interface_id, min(CALL_SECONDS, until.left()))

        self._log("notice", step="route", **route.log_fields, interface=interface_id)
        try:
            end = self._now() + until.left()
            retry_api_call(put, self._deps.clock, end, lambda times: retry_delay(times, self._random))
        except ApiError as error:
            kind = "NAT64" if route.is_nat64 else "default"
            node = "this node" if interface_id == self._settings.interface_id else "the peer"
            self._log("warning", **route.log_fields, reason=f"its {kind} route could not be pointed at {node}: {error}")
            if not routes.is_gone(error):
                unwritten[route] = str(error)
                return
        del unwritten[route]

    def _must_yield(self, held_at: float) -> bool:
        """Return whether the default routes go first: by a head start, or to their end if EC2 throttles them."""
        is_early = self._now() - held_at < HEAD_START_SECONDS or self._deps.api_health.errors > self._errors_before
        return is_early and any(thread.is_alive() for thread in self._default_writers)
