# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Resolve the targets of VPC routes, and check a NAT subnet's routes to the internet and back to its clients.

Runs on the NAT instances and on the Ansible control node. No I/O. Input may have boto3's keys (DestinationCidrBlock) or
those of amazon.aws (destination_cidr_block).

PRIVATE to the collection.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Collection, Iterable, Mapping
from typing import Any, TypeVar

AwsObject = Mapping[str, Any]
Cidr = ipaddress.IPv4Network
Network = TypeVar("Network", ipaddress.IPv4Network, ipaddress.IPv6Network)

DEFAULT_ROUTE_CIDR = "0.0.0.0/0"
NAT64_PREFIX = "64:ff9b::/96"
PROPAGATED_ORIGIN = "EnableVgwRoutePropagation"  # the Origin of routes propagated by a VPN gateway
# ID prefixes of NAT devices. A subnet whose default route points to one is private.
NAT_ID_PREFIXES = ("nat-", "eni-", "i-")
FIREWALL_ID_PREFIX = "vpce-"  # of a Network Firewall or Gateway Load Balancer endpoint
NARROW_ROUTES = "narrow routes"  # the routes to the internet gateway cover only some networks
TARGET_KEY_PATTERN = re.compile(r"(?!destination|.*owner).*(id|arn)")  # keys that name a route's target, in lowercase


class DeletedTarget(str):
    """The ID of a route target that no longer exists. The route is a blackhole: EC2 drops its packets."""


def field(raw: AwsObject, name: str) -> Any:
    """Return the value under the CamelCase key `name` or its snake_case form, or None if both are absent."""
    return raw[name] if name in raw else raw.get(re.sub(r"(?<=.)([A-Z])", r"_\1", name).lower())


def default_route(routes: Iterable[AwsObject]) -> AwsObject:
    """Return the effective route for 0.0.0.0/0, or an empty dictionary.

    A static route overrides a propagated route to the same destination. EC2 lists both, in any order.
    """
    candidates = (each for each in routes if field(each, "DestinationCidrBlock") == DEFAULT_ROUTE_CIDR)
    return min(candidates, key=lambda each: field(each, "Origin") == PROPAGATED_ORIGIN, default={})


def target(route: AwsObject) -> str:
    """Return the ID of a route's target, or an empty string. For an instance, return the ENI, which EC2 also lists."""
    interface = field(route, "NetworkInterfaceId")
    named = (
        value for key, value in route.items() if value and TARGET_KEY_PATTERN.fullmatch(key.replace("_", "").lower())
    )
    return str(interface or next(named, ""))


def default_route_target(routes: Iterable[AwsObject]) -> str:
    """Return the default route's target: empty if there is no such route, a `DeletedTarget` for a blackhole."""
    route = default_route(routes)
    if not route:
        return ""
    name = target(route) or "another target"
    return DeletedTarget(name) if field(route, "State") == "blackhole" else name


def leads_nowhere(next_hop: str) -> bool:
    return not next_hop or isinstance(next_hop, DeletedTarget)


def table_of(subnet_id: str, tables: Iterable[AwsObject]) -> AwsObject:
    """Return a subnet's own route table, else the VPC's main table, or an empty dictionary if `tables` has neither."""
    main: AwsObject = {}
    for table in tables:
        for association in field(table, "Associations") or ():
            if field(association, "SubnetId") == subnet_id:
                return table
            if field(association, "Main") in (True, "true"):
                main = table
    return main


def internet_destinations(routes: Iterable[AwsObject]) -> list[str]:
    """Return the IPv4 CIDRs and the prefix lists that have a working route to an internet gateway."""
    return [
        destination(each)
        for each in routes
        if target(each).startswith("igw-") and field(each, "State") != "blackhole"
        if not field(each, "DestinationIpv6CidrBlock")
    ]


def internet_route_problem(routes: Collection[AwsObject]) -> str:
    """Return why these routes keep a NAT instance off the internet, as the end of a sentence, or an empty string."""
    next_hop = default_route_target(routes)
    if not next_hop and internet_destinations(routes):
        return ""  # several narrower routes may cover the internet together
    if next_hop and not isinstance(next_hop, DeletedTarget) and not next_hop.startswith(NAT_ID_PREFIXES):
        return ""
    if not next_hop:
        return f"has no route for {DEFAULT_ROUTE_CIDR}"
    gone = " (a blackhole)" if isinstance(next_hop, DeletedTarget) else ""
    return f"sends {DEFAULT_ROUTE_CIDR} to {next_hop}{gone}, and not to an internet gateway"


def unverified_uplink(routes: Collection[AwsObject]) -> str:
    """Return the uplink of a subnet that counts as public but may not reach the internet, or an empty string.

    That is NARROW_ROUTES, or a next hop such as a transit gateway or VPN. A firewall endpoint counts as verified.
    """
    if next_hop := middlebox(routes):
        return "" if next_hop.startswith(FIREWALL_ID_PREFIX) else next_hop
    destinations = internet_destinations(routes)
    cidrs = [Cidr(each) for each in destinations if "/" in each]
    return NARROW_ROUTES if destinations and uncovered(Cidr(DEFAULT_ROUTE_CIDR), cidrs) else ""


def middlebox(routes: Iterable[AwsObject]) -> str:
    """Return the firewall endpoint, transit gateway or the like through which a NAT's subnet sends, or ""."""
    next_hop = default_route_target(routes)
    return "" if next_hop.startswith(("igw-", *NAT_ID_PREFIXES)) else next_hop


def non_default_routes(routes: Iterable[AwsObject], interface_ids: Collection[str]) -> list[tuple[str, str]]:
    """Return (destination, ENI ID) for each non-default route to one of these ENIs."""
    targets = ((destination(each), field(each, "NetworkInterfaceId")) for each in routes)
    return [
        (cidr, interface)
        for cidr, interface in targets
        if cidr != DEFAULT_ROUTE_CIDR and interface and interface in interface_ids
    ]


def destination(route: AwsObject) -> str:
    """Return a route's CIDR or prefix list."""
    names = ("DestinationCidrBlock", "DestinationIpv6CidrBlock", "DestinationPrefixListId")
    return str(next((value for value in (field(route, name) for name in names) if value), ""))


def return_route_problem(client: Cidr, vpc_id: str, table_id: str, subnet_id: str, routes: Iterable[AwsObject]) -> str:
    """Return why replies from this subnet cannot reach clients outside the VPC, or an empty string if they can."""
    candidates = _candidate_routes(client, routes)
    if any(_leads_back(route) for route in candidates):
        return ""
    start = f"the clients {client} are outside of {vpc_id}, and"
    next_hop = target(candidates[0]) if candidates else ""
    if next_hop.startswith("pcx-"):
        return f"{start} {table_id} routes to them through {next_hop}: AWS does not support NAT for a peered VPC"
    gone = f", because {next_hop} is a blackhole" if candidates and field(candidates[0], "State") == "blackhole" else ""
    return (
        f"{start} {table_id}, the route table of {subnet_id}, has no route back to them{gone}: they would get no"
        " replies. Add the route, or remove them from the clients"
    )


def _candidate_routes(client: Cidr, routes: Iterable[AwsObject]) -> list[AwsObject]:
    """Return the routes that packets to these clients may take, longest prefix first."""
    found: list[tuple[int, AwsObject]] = []
    prefix_list_routes = []
    for route in routes:
        cidr = field(route, "DestinationCidrBlock")
        if field(route, "DestinationPrefixListId"):
            prefix_list_routes.append(route)  # the list's contents are unknown, so it may match
        elif cidr and Cidr(cidr).overlaps(client):
            found.append((Cidr(cidr).prefixlen, route))
    found.sort(key=lambda match: -match[0])
    parts = [route for length, route in found if length > client.prefixlen]
    whole = [route for length, route in found if length <= client.prefixlen][:1]
    return [*parts, *whole, *(route for route in prefix_list_routes if not target(route).startswith("vpce-"))]


def _leads_back(route: AwsObject) -> bool:
    return field(route, "State") != "blackhole" and not target(route).startswith(("igw-", "eigw-", "nat-", "pcx-"))


def uncovered(network: Cidr, cidrs: Iterable[Cidr]) -> list[Cidr]:
    """Return the parts of a network that none of the CIDRs cover, in ascending order."""
    return sorted(subtract([network], cidrs))


def subtract(networks: list[Network], holes: Iterable[Network]) -> list[Network]:
    """Return the parts of the networks that are in none of the holes."""
    for hole in holes:
        networks = [part for network in networks for part in _without(network, hole)]
    return networks


def _without(network: Network, hole: Network) -> Iterable[Network]:
    if network.subnet_of(hole):
        return []
    return network.address_exclude(hole) if hole.subnet_of(network) else [network]
