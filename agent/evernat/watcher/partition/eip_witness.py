# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watcher's EC2 calls about an Elastic IP: write and read its lease ("claim"), and reconcile it and its routes.

EC2 reads are eventually consistent and can be seconds out of date. A claim is therefore read after a marker tag has
appeared, and ownership is confirmed by a write. In maintenance mode, nothing but the tags is written.
"""

from __future__ import annotations

import contextlib
import math
import threading
import time
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from evernat.aws.hedging import HEDGE_SECONDS, ApiHealth
from evernat.aws.imds import Metadata, find_instance_id
from evernat.pacemaker import maintenance
from evernat.resources.eip import late_writes, routes
from evernat.resources.eip.association import FOREIGN, HERE, UNASSOCIATED, WITH_PEER
from evernat.resources.eip.claim_tags import UNMARKED_SECONDS
from evernat.resources.eip.client import CALL_SECONDS, ROUTE_SECONDS, retry_delay
from evernat.resources.eip.confirmation import Confirmation
from evernat.resources.eip.dependencies import connect
from evernat.resources.eip.last_known import LastKnown
from evernat.resources.eip.routes import DEFAULT_ROUTE_CIDR, NAT64_PREFIX, Route
from evernat.state import cutover, nat64, peer_errors
from evernat.util import parallel

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.resources.eip.association import Association
    from evernat.resources.eip.client import Client
    from evernat.util.log import Log
    from evernat.watcher.settings import Settings


METADATA_SECONDS = 3.0  # timeout for reading the instance ID
# An unanswered claim is repeated sooner than other calls: before the peer reads it, and before the last one expires.
CLAIM_HEDGE_SECONDS = (0.5, 4.0)
PEEK_HEDGE_SECONDS = (5.0, 5.0)  # a plain read of the claim is not urgent
UNHEDGED_SECONDS = (CALL_SECONDS, CALL_SECONDS)  # a late copy of a withdrawal could erase a newer claim
ROUTES_VALID_SECONDS = 60.0  # without contact, the standby reads the routes at most this often
CONCURRENT_ROUTES = 32  # EC2 accepts a burst of 50 calls


class ClaimReading(NamedTuple):
    """The seconds left on the peer's claim when the query began, and whether any call had to be repeated."""

    seconds_left: float
    had_errors: bool


class Witness:
    """EC2 as the tiebreaker between the nodes. Each method opens a new connection and may raise ApiError."""

    def __init__(self, settings: Settings, log: Log) -> None:
        self._settings = settings
        self._log = log
        self._interface_id, self._peer_ip = str(settings.interface_id), str(settings.peer_ip)
        self._health = ApiHealth()
        self._confirmation = Confirmation(self._interface_id, settings.private_ip)
        self._last_known = LastKnown(str(settings.elastic_ip))
        self._routes_read_at = -math.inf

    def record_disturbance(self) -> None:
        """Require a write for the next confirmation of the Elastic IP. Never blocks."""
        self._confirmation.invalidate()

    def claim(self, seconds: float, is_wanted: Callable[[], bool] = lambda: True) -> None:
        """Claim the Elastic IP for `seconds`, to show the peer that this node is active. 0 withdraws the claim.

        An unanswered claim is repeated only while `is_wanted` returns True.
        """
        delays = CLAIM_HEDGE_SECONDS if seconds else UNHEDGED_SECONDS
        self._connect(delays, is_wanted=is_wanted).claim(_instance_id(), seconds)

    def read_claim(self) -> ClaimReading:
        """Read the peer's claim, and store an error for the status."""
        began, errors = time.monotonic(), self._health.errors
        if began - self._routes_read_at >= ROUTES_VALID_SECONDS:
            self._routes_read_at = began
            threading.Thread(target=self._refresh_routes, daemon=True).start()
        try:
            client = self._connect()
            instance_id = _instance_id()
            seen = _describe_consistent(client, instance_id)
        except ApiError as error:
            peer_errors.record(self._settings.service_id, f"the peer's lease could not be read from EC2: {error}")
            raise
        peer_errors.record(self._settings.service_id, "")
        then = client.now() - (time.monotonic() - began)
        return ClaimReading(seen.claimed_for(instance_id, self._peer_ip, then), self._health.errors > errors)

    def _refresh_routes(self) -> None:
        """Update the routes' last known state, for a failover whose own read is late."""
        with contextlib.suppress(ApiError):
            self._connect(PEEK_HEDGE_SECONDS, ApiHealth()).read_routes(self._settings.route_tables or [])

    def peek(self) -> Association:
        """Return a read of unknown age. Its errors do not count against `read_claim`."""
        return self._connect(PEEK_HEDGE_SECONDS, ApiHealth()).describe(CALL_SECONDS)

    def reconcile_address(self, unconfirmed: bool, may_reclaim: bool) -> str:
        """Return the location of the Elastic IP (see association.py), after taking it back if `may_reclaim` is set.

        A stale read must neither stop a service nor confirm its ownership, so `Confirmation` decides.
        """
        client, private_ip = self._connect(), self._settings.private_ip
        seen = client.call_with_retries(client.describe)
        location = seen.location(private_ip, self._peer_ip)
        if location == FOREIGN or (location == HERE and not unconfirmed):
            return location
        if location == UNASSOCIATED and (not may_reclaim or client.is_replaced(self._interface_id, private_ip)):
            return location
        if self._confirmation.needs_write(seen) and self._is_in_maintenance():
            return location
        if not self._confirmation.is_here(client, seen):
            return WITH_PEER
        if location == UNASSOCIATED:
            self._log("notice", action="reconcile", step="associate", interface=self._interface_id, address=private_ip)
        return HERE

    def return_address(self, is_standby: Callable[[], bool]) -> bool:
        """Return the Elastic IP to the peer if a fresh read shows it on this node. Report whether it did."""
        client, peer_id = self._connect(health=ApiHealth()), self._settings.peer_interface_id
        addresses = self._settings.private_ip, self._peer_ip
        if not peer_id or client.describe(CALL_SECONDS).location(*addresses) == WITH_PEER:
            return False
        is_operators = cutover.pending() or self._last_known.is_bypassed() or self._is_in_maintenance()
        if is_operators or client.is_replaced(peer_id, self._peer_ip):
            late_writes.forget(client.allocation_id)
            return False
        location = _describe_consistent(client, _instance_id()).location(*addresses)
        if location in (FOREIGN, UNASSOCIATED):  # the peer has lost it to an operator, and not to this node
            late_writes.forget(client.allocation_id)
        if location != HERE or not is_standby():
            return False
        client.reassociate(peer_id, self._peer_ip, CALL_SECONDS)
        self._log("warning", action="reconcile", step="associate", interface=peer_id, address=self._peer_ip)
        return True

    def reconcile_routes(self) -> bool:
        """Repoint the routes that lead to the peer, and those without a target that the latest move has left.

        If the routes cannot be read, as with the CIB or IAM role of an earlier release, repeat the move's failed
        writes. Return False if this node may not write.
        """
        client, tables, peer_id = self._connect(), self._settings.route_tables or [], self._settings.peer_interface_id
        failed = [] if self._last_known.is_bypassed() else self._last_known.unrouted()  # a bypass supersedes them
        unrouted = [route for route in failed if route.table in tables]
        if not peer_id:
            return self._repoint_all(client, unrouted)
        try:
            targets = client.read_routes(tables)
        except ApiError as error:
            is_done = self._repoint_all(client, unrouted)
            if error.code != UNAUTHORIZED_CODE or self._settings.checks_drift:  # that check needs the same read
                raise
            return is_done
        destinations = (DEFAULT_ROUTE_CIDR, NAT64_PREFIX) if nat64.is_on() else (DEFAULT_ROUTE_CIDR,)
        to_peer = [route for each in destinations for route in routes.leading_to(targets, tables, each, [peer_id])]
        skipped = [route for route in self._last_known.skipped() if route.table in tables]
        broken = routes.without_target(targets, [*unrouted, *skipped])
        is_done = self._repoint_all(client, [*dict.fromkeys([*to_peer, *broken])])
        if is_done:
            self._last_known.set_skipped([])  # a target that is deleted from now on is drift
        return is_done

    def _repoint_all(self, client: Client, wanted: Sequence[Route]) -> bool:
        if wanted and self._is_in_maintenance():
            return False
        left, errors, confirmed_at = [*wanted], [], None
        for batch in parallel.batches(wanted, CONCURRENT_ROUTES):
            if confirmed_at is None or time.monotonic() - confirmed_at > ROUTE_SECONDS:
                if self.reconcile_address(unconfirmed=True, may_reclaim=False) != HERE:
                    return False
                confirmed_at = time.monotonic()
            try:
                parallel.for_each(partial(self._repoint, client, left), batch)
            except ApiError as error:  # one table must not block the others
                errors.append(error)
        self._last_known.set_unrouted(left)
        if errors:
            raise errors[0]
        return True

    def _repoint(self, client: Client, left: list[Route], route: Route) -> None:
        """Write a route, and remove it from `left`. The more are left, the less often each is retried."""
        try:
            client.call_with_retries(
                partial(client.put_route, route, self._interface_id),
                self._health.overdue_after(ROUTE_SECONDS),
                lambda times, rng: retry_delay(times, rng) * max(1.0, len(left) / 2),
            )
        except ApiError as error:
            if not routes.is_gone(error):
                raise
        else:
            self._log("notice", action="reconcile", step="route", **route.log_fields, interface=self._interface_id)
        left.remove(route)

    def _is_in_maintenance(self) -> bool:
        return maintenance.is_on(self._settings.service.resource)

    def _connect(
        self,
        delays: tuple[float, float] = HEDGE_SECONDS,
        health: ApiHealth | None = None,
        is_wanted: Callable[[], bool] = lambda: True,
    ) -> Client:
        settings, health = self._settings, health or self._health
        return connect(settings.region, settings.endpoint, str(settings.elastic_ip), health, delays, is_wanted)


def _instance_id() -> str:
    return find_instance_id(Metadata(), METADATA_SECONDS)


def _describe_consistent(client: Client, instance_id: str) -> Association:
    for _unused in range(2):  # a single refusal must not cost UNMARKED_SECONDS
        try:
            return client.describe_consistent(instance_id, 3 * CALL_SECONDS)
        except ApiError as error:
            if error.code != UNAUTHORIZED_CODE:
                raise
    time.sleep(UNMARKED_SECONDS)
    return client.call_with_retries(client.describe)
