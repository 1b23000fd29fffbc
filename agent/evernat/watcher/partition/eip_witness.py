# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watcher's EC2 calls about an Elastic IP: write and read its lease ("claim"), and reconcile it and its routes.

EC2 reads are eventually consistent and can be seconds out of date. A claim is therefore read after a marker tag has
appeared, and ownership is confirmed by a write.
"""

from __future__ import annotations

import time
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from evernat.aws.hedging import HEDGE_SECONDS, ApiHealth
from evernat.aws.imds import Metadata, find_instance_id
from evernat.resources.eip.association import DEFAULT_ROUTE_CIDR, FOREIGN, HERE, NAT64_PREFIX, UNASSOCIATED, WITH_PEER
from evernat.resources.eip.claim_tags import UNMARKED_SECONDS
from evernat.resources.eip.client import CALL_SECONDS, ROUTE_SECONDS
from evernat.resources.eip.dependencies import connect
from evernat.state import nat64

if TYPE_CHECKING:
    from evernat.resources.eip.association import Association
    from evernat.resources.eip.client import Client
    from evernat.util.log import Log
    from evernat.watcher.settings import Settings


METADATA_SECONDS = 3.0  # timeout for reading the instance ID
# An unanswered claim is repeated sooner than other calls: before the peer reads it, and before the last one expires.
CLAIM_HEDGE_SECONDS = (0.5, 4.0)
UNHEDGED_SECONDS = (CALL_SECONDS, CALL_SECONDS)  # a late copy of a withdrawal could erase a newer claim
TABLE_GONE_CODE = "InvalidRouteTableID.NotFound"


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

    def claim(self, seconds: float) -> None:
        """Claim the Elastic IP for `seconds`, to show the peer that this node is active. 0 withdraws the claim."""
        self._connect(CLAIM_HEDGE_SECONDS if seconds else UNHEDGED_SECONDS).claim(_instance_id(), seconds)

    def read_claim(self) -> ClaimReading:
        began, errors = time.monotonic(), self._health.errors
        client, instance_id = self._connect(), _instance_id()
        seen = _describe_consistent(client, instance_id)
        then = client.now() - (time.monotonic() - began)
        return ClaimReading(seen.claimed_for(instance_id, self._peer_ip, then), self._health.errors > errors)

    def reconcile_address(self, unconfirmed: bool, may_reclaim: bool) -> str:
        """Return the location of the Elastic IP (see association.py), after taking it back if `may_reclaim` is set.

        A stale read must neither stop a service nor confirm its ownership, so `Client.keep` decides.
        """
        client, private_ip = self._connect(), self._settings.private_ip
        seen = client.call_with_retries(client.describe)
        location = seen.location(private_ip, self._peer_ip)
        if location == FOREIGN or (location == HERE and not unconfirmed):
            return location
        if location == UNASSOCIATED and (not may_reclaim or client.is_replaced(self._interface_id, private_ip)):
            return location
        if not client.keep(self._interface_id, private_ip):
            return WITH_PEER
        if location == UNASSOCIATED:
            self._log("notice", action="reconcile", step="associate", interface=self._interface_id, address=private_ip)
        return HERE

    def reconcile_routes(self, is_first_pass: bool) -> bool:
        """Point the routes that lead to the peer at this node. Return False if the Elastic IP has moved away.

        is_first_pass: no pass has completed since this node became active.
        """
        client, errors, confirmed_at = self._connect(), [], None
        for table, destination in self._routes_to_repoint(client, is_first_pass):
            if confirmed_at is None or time.monotonic() - confirmed_at > ROUTE_SECONDS:
                if not client.keep(self._interface_id, self._settings.private_ip):
                    return False
                confirmed_at = time.monotonic()
            try:
                self._repoint(client, table, destination)
            except ApiError as error:  # one table must not block the others
                if error.code != TABLE_GONE_CODE:
                    errors.append(error)
        if errors:
            raise errors[0]
        return True

    def _repoint(self, client: Client, table: str, destination: str) -> None:
        is_nat64 = destination == NAT64_PREFIX
        put = partial(client.put_nat64_route if is_nat64 else client.put_route, table, self._interface_id)
        client.call_with_retries(put, self._health.overdue_after(ROUTE_SECONDS))
        fields = {"destination": destination} if is_nat64 else {}
        self._log("notice", action="reconcile", step="route", table=table, **fields, interface=self._interface_id)

    def _routes_to_repoint(self, client: Client, is_first_pass: bool) -> list[tuple[str, str]]:
        """Return the table and destination of each client route that leads to the peer, the default routes first.

        The CIB and IAM role of an earlier release may not allow finding them. Then repeat the start's IPv4 writes once.
        """
        tables, peer_interface_id = self._settings.route_tables or [], self._settings.peer_interface_id
        destinations = (DEFAULT_ROUTE_CIDR, NAT64_PREFIX) if nat64.is_on() else (DEFAULT_ROUTE_CIDR,)
        if tables and peer_interface_id:
            try:
                found = client.routes_to([peer_interface_id], tables)
                return [(table, each) for each in destinations for table in tables if (table, each) in found]
            except ApiError as error:
                if error.code != UNAUTHORIZED_CODE or self._settings.checks_drift:  # that check needs the same read
                    raise
        return [(table, DEFAULT_ROUTE_CIDR) for table in tables if is_first_pass]

    def _connect(self, delays: tuple[float, float] = HEDGE_SECONDS) -> Client:
        settings = self._settings
        return connect(settings.region, settings.endpoint, str(settings.elastic_ip), self._health, delays)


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
