# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the clients' routes for 64:ff9b::/96 along with their default routes, for mover.py.

Such a route may belong to a NAT gateway, so it is read first, and replaced only if it points to this cluster. All of
this runs in threads that the IPv4 failover never waits for. The watcher completes whatever fails here.
"""

from __future__ import annotations

import threading
import time
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.resources.eip.association import NAT64_PREFIX
from evernat.resources.eip.client import CALL_SECONDS, ROUTE_SECONDS
from evernat.state import nat64
from evernat.util.prefetch import Prefetch

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.resources.eip.client import Client
    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.eip.settings import Settings

READ_VALID_SECONDS = 10.0  # an older read is repeated, because a route may have changed hands
HEAD_START_SECONDS = 0.1  # for the default routes, which share EC2's rate limit with these
FINISH_SECONDS = 2.0  # the longest wait at the end of a start, which keeps the watcher from completing the move
POLL_SECONDS = 0.01


def owned_tables(client: Client, tables: Sequence[str], timeout: float = CALL_SECONDS) -> list[str]:
    """Return the tables whose NAT64 route points to any node, including this one: the read may be stale."""
    routes = client.routes_to(nat64.interfaces(), tables, timeout)
    return [table for table, destination in routes if destination == NAT64_PREFIX]


class Nat64Routes:
    """The NAT64 routes of one move. Construction starts the read, which overlaps with the Elastic IP's calls."""

    def __init__(self, settings: Settings, deps: Dependencies, log: Callable[..., None]) -> None:
        self._settings = settings
        self._deps = deps
        self._log = log
        self._default_routes: Sequence[threading.Thread] = ()
        self._held_at, self._errors_before = 0.0, 0
        self._thread = threading.Thread(target=self._put_all, daemon=True)
        self._owned = Prefetch(self._read, valid_seconds=READ_VALID_SECONDS)

    def begin(self, default_routes: Sequence[threading.Thread], held_at: float) -> None:
        """Start the writes, behind the threads in `default_routes`. EC2 confirmed the Elastic IP at `held_at`."""
        self._default_routes, self._held_at, self._errors_before = default_routes, held_at, self._deps.api_health.errors
        self._thread.start()

    def finish(self) -> None:
        """Wait briefly for the writes."""
        self._thread.join(FINISH_SECONDS)

    def _read(self) -> tuple[Client, list[str]]:
        client = self._deps.connect_separately()
        return client, owned_tables(client, self._settings.route_tables or ())

    def _put_all(self) -> None:
        try:
            client, tables = self._owned()
        except ApiError as error:
            self._log("warning", destination=NAT64_PREFIX, reason=f"the NAT64 routes could not be read: {error}")
            return
        threads = [threading.Thread(target=self._put, args=(client, table), daemon=True) for table in tables]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(CALL_SECONDS)

    def _put(self, client: Client, table: str) -> None:
        interface_id, fields = self._settings.interface_id, {"table": table, "destination": NAT64_PREFIX}

        def put(timeout: float) -> None:
            self._wait_for_turn()
            client.put_nat64_route(table, interface_id, timeout)

        self._log("notice", step="route", **fields, interface=interface_id)
        try:
            client.call_with_retries(put, self._deps.api_health.overdue_after(ROUTE_SECONDS))
        except ApiError as error:
            self._log("warning", **fields, reason=f"its NAT64 route could not be pointed at this node: {error}")

    def _wait_for_turn(self) -> None:
        """Let the default routes go first: by a head start, or to their end if EC2 throttles them. Raise ApiError."""
        while (elapsed := self._deps.clock.now() - self._held_at) <= ROUTE_SECONDS:
            must_yield = elapsed < HEAD_START_SECONDS or self._deps.api_health.errors > self._errors_before
            if not (must_yield and any(thread.is_alive() for thread in self._default_routes)):
                return
            time.sleep(POLL_SECONDS)
        raise ApiError("Expired", "the Elastic IP may have moved away again")
