# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Model the clients' routes, and decide which of them follow the Elastic IP. No I/O.

A route to a live target outside the cluster, such as a NAT gateway, is an operator's decision, and no move changes it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Mapping, Sequence
    from xml.etree.ElementTree import Element

    from _evernat_core.api import ApiError

# As in _evernat_core.routes and _evernat_core.bypass, which a failover has no time to import.
DEFAULT_ROUTE_CIDR, NAT64_PREFIX = "0.0.0.0/0", "64:ff9b::/96"
PROPAGATED_ORIGIN = "EnableVgwRoutePropagation"
BYPASS_TAG = "evernat:bypass"
TABLE_GONE_CODE = "InvalidRouteTableID.NotFound"
NO_ROUTE_MESSAGE = "no route defined"  # part of EC2's error message for replacing a missing route
# The states of a target. EC2 reports the first two.
ACTIVE, BLACKHOLE, NO_TABLE = "active", "blackhole", "no-table"


class Route(NamedTuple):
    table: str
    destination: str = DEFAULT_ROUTE_CIDR

    @property
    def is_nat64(self) -> bool:
        return self.destination == NAT64_PREFIX

    @property
    def log_fields(self) -> dict[str, str]:
        return {"table": self.table, **({"destination": self.destination} if self.is_nat64 else {})}

    def __str__(self) -> str:
        return f"{self.destination} of {self.table}"


class Target(NamedTuple):
    """Where a route leads. `interface_id` is empty unless that is an ENI."""

    state: str
    interface_id: str = ""


def parse(response: Element, tables: Iterable[str]) -> dict[Route, Target]:
    """Return the default and NAT64 routes in the DescribeRouteTables response for `tables`."""
    found = {each.findtext("{*}routeTableId", ""): each for each in response.findall("./{*}routeTableSet/{*}item")}
    targets = {Route(table): Target(NO_TABLE) for table in tables if table not in found}
    for table, element in found.items():
        items = element.findall("./{*}routeSet/{*}item")
        for item in sorted(items, key=lambda each: each.findtext("{*}origin") != PROPAGATED_ORIGIN):  # static ones win
            destination = item.findtext("{*}destinationCidrBlock") or item.findtext("{*}destinationIpv6CidrBlock", "")
            if destination in (DEFAULT_ROUTE_CIDR, NAT64_PREFIX):
                state, interface_id = item.findtext("{*}state") or ACTIVE, item.findtext("{*}networkInterfaceId", "")
                targets[Route(table, destination)] = Target(state, interface_id)
    return targets


def existing_tables(targets: Mapping[Route, Target], tables: Iterable[str]) -> list[str]:
    return [table for table in tables if targets.get(Route(table)) != Target(NO_TABLE)]


def foreign_tables(targets: Mapping[Route, Target], tables: Iterable[str], own_id: str, peer_id: str) -> list[str]:
    """Return the tables whose default route has a live target other than these two ENIs.

    If `peer_id` is unknown, any ENI may be the peer's.
    """

    def is_foreign(target: Target) -> bool:
        is_ours = target.interface_id in (own_id, peer_id) if peer_id else bool(target.interface_id)
        return target.state == ACTIVE and not is_ours

    return [table for table in tables if Route(table) in targets and is_foreign(targets[Route(table)])]


def without_target(targets: Mapping[Route, Target], wanted: Iterable[Route]) -> list[Route]:
    """Return those of the default routes that are missing, or whose target no longer exists."""
    defaults = (route for route in wanted if not route.is_nat64)
    return [route for route in defaults if route not in targets or targets[route].state == BLACKHOLE]


def leading_to(
    targets: Mapping[Route, Target], tables: Sequence[str], destination: str, interface_ids: Collection[str]
) -> list[Route]:
    """Return the routes for this destination that point to one of these ENIs."""
    wanted = (Route(table, destination) for table in tables)
    return [route for route in wanted if route in targets and targets[route].interface_id in interface_ids]


def write(route: Route, interface_id: str, action: str = "ReplaceRoute") -> Mapping[str, str]:
    """Build the ReplaceRoute or CreateRoute call that points a route at an ENI."""
    key = "DestinationIpv6CidrBlock" if route.is_nat64 else "DestinationCidrBlock"
    return {"Action": action, "RouteTableId": route.table, key: route.destination, "NetworkInterfaceId": interface_id}


def is_missing(error: ApiError) -> bool:
    """Return whether a write failed because the table has no such route."""
    return NO_ROUTE_MESSAGE in error.message.lower()


def is_gone(error: ApiError) -> bool:
    """Return whether a write failed because the route or its table was deleted. That is drift, and fails no move."""
    return error.code == TABLE_GONE_CODE or is_missing(error)
