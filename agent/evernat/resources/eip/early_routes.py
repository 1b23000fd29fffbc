# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Point the peer's default routes at this node while the Elastic IP is on its way, and back if it does not arrive.

That saves a failover the time of one write. Each route gets one attempt, and route_mover.py writes whatever is left.
"""

from __future__ import annotations

import contextlib
import math
import threading
from functools import partial
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.resources.eip.client import ROUTE_SECONDS, WRITE_SECONDS
from evernat.util import parallel

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.resources.eip.dependencies import Dependencies
    from evernat.resources.eip.routes import Route
    from evernat.resources.eip.settings import Settings
    from evernat.util.deadline import Deadline


class EarlyRoutes:
    """The route writes that accompany the first reassociation of a start."""

    def __init__(self, settings: Settings, deps: Dependencies, log: Callable[..., None]) -> None:
        self._settings = settings
        self._deps = deps
        self._log = log
        self._peer_id = ""
        self._began_at = -math.inf
        self._starter: threading.Thread | None = None
        self._writers: dict[Route, threading.Thread] = {}
        self._written: set[Route] = set()

    def begin(self, find: Callable[[], list[Route]], peer_id: str) -> None:
        """Write the routes that `find` returns, in the background. Do nothing the second time."""

        def start_writers() -> None:
            for route in find():
                self._writers[route] = threading.Thread(target=self._write, args=(route,), daemon=True)
                self._writers[route].start()

        if self._starter is None:
            self._peer_id = peer_id
            self._began_at = self._deps.clock.now()
            self._starter = threading.Thread(target=start_writers, daemon=True)
            self._starter.start()

    def wait_until_sent(self) -> None:
        if self._starter is not None:
            self._starter.join(ROUTE_SECONDS)

    def has_written(self, route: Route, timeout: float) -> bool:
        """Wait for a route's write. An old one does not count, because the peer may have undone it."""
        if route not in self._writers or self._is_old():
            return False
        self._writers[route].join(timeout)
        return route in self._written

    def undo(self, until: Deadline) -> None:
        """Return the routes to the peer if it still has the Elastic IP. After an error, its watcher does that."""
        self.wait_until_sent()
        if not self._writers:
            return
        for writer in self._writers.values():
            writer.join(until.left())
        client = self._deps.elastic_ip
        try:
            # A stale read still shows the peer. Any other target is an operator's.
            targets = client.read_routes(self._settings.route_tables or [], until.left())
            cluster = self._settings.interface_id, self._peer_id
            ours = [route for route in self._writers if route in targets and targets[route].interface_id in cluster]
            if client.call_with_retries(client.describe, until.left()).interface_id == self._peer_id:
                parallel.for_each(partial(self._return, until.part(ROUTE_SECONDS)), ours)
        except ApiError as error:
            self._log("warning", reason=f"the routes could not be returned to the peer: {error}")

    def _is_old(self) -> bool:
        return self._deps.clock.now() - self._began_at > self._deps.api_health.overdue_after(ROUTE_SECONDS)

    def _write(self, route: Route) -> None:
        interface_id = self._settings.interface_id
        if self._is_old():  # this node was paused
            return
        self._log("notice", step="route", **route.log_fields, interface=interface_id)
        with contextlib.suppress(ApiError):
            self._deps.elastic_ip.put_route(route, interface_id, self._deps.api_health.overdue_after(WRITE_SECONDS))
            self._written.add(route)

    def _return(self, until: Deadline, route: Route) -> None:
        client = self._deps.elastic_ip
        if until.left() > 0:
            self._log("notice", step="route", **route.log_fields, interface=self._peer_id)
            client.call_with_retries(partial(client.put_route, route, self._peer_id), until.left())
