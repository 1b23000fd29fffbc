# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the routes and clients that depend on a NAT: a cluster, a NAT gateway or another NAT instance.

Every command that moves clients uses these functions, and so does terraform/check_plan.py. `tables` are all route
tables of the VPC in EC2's format, whether or not the user's settings list them.

Standard library only. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from . import routes
from .routes import AwsObject, Cidr, uncovered

# Clients can reach a NAT gateway through a transit gateway or Cloud WAN, but not through a VPN gateway or a peering.
REMOTE_TARGET_KEYS = ("TransitGatewayId", "CoreNetworkArn")


class Route(NamedTuple):
    """A static route. `target` is empty if the route is missing, and a `DeletedTarget` for a blackhole."""

    table_id: str
    destination: str
    target: str

    @property
    def key(self) -> tuple[str, str]:
        return self.table_id, self.destination


def all_routes(tables: Iterable[AwsObject]) -> list[Route]:
    """Return the routes that can be changed, which excludes those that a VPN gateway has propagated."""
    return [
        Route(table["RouteTableId"], routes.destination(route), _target(route))
        for table in tables
        for route in table["Routes"]
        if route.get("Origin") != routes.PROPAGATED_ORIGIN
    ]


def routes_to(target_ids: Collection[str], tables: Iterable[AwsObject]) -> list[Route]:
    """Return every route to these NAT gateways, ENIs or instances, whatever its destination."""
    return [
        Route(table["RouteTableId"], routes.destination(route), _target(route))
        for table in tables
        for route in table["Routes"]
        if routes.target(route) in target_ids or route.get("InstanceId") in target_ids
    ]


def in_use(tables: Iterable[AwsObject]) -> list[AwsObject]:
    """Return the tables that have a subnet or a gateway, and the main table."""
    return [table for table in tables if table.get("Associations")]


def possible_nat_tables(tables: Iterable[AwsObject]) -> list[AwsObject]:
    """Return the tables that the subnet of a working NAT could have."""
    return [table for table in in_use(tables) if not routes.internet_route_problem(table["Routes"])]


def table_of_gateway(gateway: AwsObject, tables: Iterable[AwsObject]) -> AwsObject:
    """Return the table that routes a NAT gateway's packets. A regional gateway has its own, and no subnet."""
    if gateway.get("SubnetId"):
        return routes.table_of(gateway["SubnetId"], tables)
    return next((table for table in tables if table["RouteTableId"] == gateway.get("RouteTableId")), {})


def vpc_cidrs(tables: Iterable[AwsObject]) -> set[str]:
    """Return the IPv4 CIDRs of a VPC, which are the destinations of its tables' local routes."""
    local = (route for table in tables for route in table.get("Routes", ()) if route.get("GatewayId") == "local")
    return {route["DestinationCidrBlock"] for route in local if route.get("DestinationCidrBlock")}


def remote_clients(
    nat_tables: Iterable[AwsObject], admitted: Sequence[str] = (routes.DEFAULT_ROUTE_CIDR,)
) -> list[str]:
    """Return the networks outside the VPC that can use a NAT, as CIDRs or prefix list IDs.

    Their routes to the NAT may be in another account, so they are recognized by the NAT's route back to them.

    nat_tables: the route tables of the NAT's subnets.
    admitted: the networks that the NAT accepts. A NAT gateway accepts all.
    """
    found: list[str] = []
    for table in nat_tables:
        outside = [each for each in admitted if uncovered(Cidr(each), map(Cidr, vpc_cidrs([table])))]
        for destination in _remote_destinations(table):
            if not _is_prefix_list(destination):
                found += [_narrower(destination, each) for each in outside if Cidr(each).overlaps(Cidr(destination))]
            else:
                found += [destination if each == routes.DEFAULT_ROUTE_CIDR else each for each in outside]
    return [*dict.fromkeys(found)]


def not_admitted(clients: Iterable[str], admitted: Collection[str], local_cidrs: Collection[str]) -> list[str]:
    """Return the remote clients that `admitted` does not cover. Both may have prefix list IDs.

    A route to a transit gateway often includes the VPC's own CIDRs, which do not arrive through it.
    """
    covering = [Cidr(each) for each in (*admitted, *local_cidrs) if not _is_prefix_list(each)]
    return [
        each for each in clients if each not in admitted and (_is_prefix_list(each) or uncovered(Cidr(each), covering))
    ]


def without_return_route(clients: Iterable[str], table: AwsObject) -> list[str]:
    """Return the remote clients that would get no replies from a NAT whose subnet has this route table."""
    destinations = _remote_destinations(table)
    if any(map(_is_prefix_list, destinations)):
        return []  # the list's contents are unknown, so it may match
    return not_admitted(clients, destinations, vpc_cidrs([table]))


def _target(route: AwsObject) -> str:
    target = routes.target(route)
    return routes.DeletedTarget(target) if route.get("State") == "blackhole" else target


def _remote_destinations(table: AwsObject) -> list[str]:
    """Return the IPv4 CIDRs and prefix lists that a table sends to a transit gateway or Cloud WAN."""
    return [
        routes.destination(route)
        for route in table.get("Routes", ())
        if any(map(route.get, REMOTE_TARGET_KEYS)) and route.get("State") != "blackhole"
        if not route.get("DestinationIpv6CidrBlock") and routes.destination(route) != routes.DEFAULT_ROUTE_CIDR
    ]


def _is_prefix_list(destination: str) -> bool:
    return destination.startswith("pl-")


def _narrower(first: str, second: str) -> str:
    return max(first, second, key=lambda each: Cidr(each).prefixlen)
