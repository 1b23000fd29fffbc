# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Where the routes of a table lead: the one judge of that, on hosts and controller. PRIVATE to the collection.

No I/O. Routes are read in EC2's own spelling (DestinationCidrBlock) and in that of amazon.aws's modules
(destination_cidr_block).
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Collection, Iterable, Mapping
from typing import Any

Raw = Mapping[str, Any]
Cidr = ipaddress.IPv4Network

EVERYWHERE = "0.0.0.0/0"
PROPAGATED = "EnableVgwRoutePropagation"  # the origin of routes that a VPN gateway has put there
# What a subnet with a NAT of its own leads to: it is a private one.
OTHER_NATS = ("nat-", "eni-", "i-")
TARGET = re.compile(r"(?!destination|.*owner).*(id|arn)")


class Gone(str):
    """The target of a route that is not there any more: EC2 drops what follows the route."""


def field(raw: Raw, name: str) -> Any:
    """What EC2 calls `name`, in either spelling. None if it isn't there."""
    return raw[name] if name in raw else raw.get(re.sub(r"(?<=.)([A-Z])", r"_\1", name).lower())


def default_route(routes: Iterable[Raw]) -> Raw:
    """The route for whatever has no other one, or an empty one.

    Beside a static route, a propagated one to the same destination has no effect. EC2 lists both, in any order.
    """
    found = (each for each in routes if field(each, "DestinationCidrBlock") == EVERYWHERE)
    return min(found, key=lambda each: field(each, "Origin") == PROPAGATED, default={})


def target(route: Raw) -> str:
    """The id that a route leads to, empty if it names none. Of an instance, EC2 also names the interface."""
    interface = field(route, "NetworkInterfaceId")
    named = (value for key, value in route.items() if value and TARGET.fullmatch(key.replace("_", "").lower()))
    return str(interface or next(named, ""))


def led_to(routes: Iterable[Raw]) -> str:
    """Where the default route leads: empty without one, and `Gone` if its target no longer exists."""
    route = default_route(routes)
    if not route:
        return ""
    name = target(route) or "another target"
    return Gone(name) if field(route, "State") == "blackhole" else name


def leads_nowhere(led: str) -> bool:
    return not led or isinstance(led, Gone)


def table_of(subnet_id: str, tables: Iterable[Raw]) -> Raw:
    """A subnet's route table: its own one, or else the VPC's main one. Empty if neither is among `tables`."""
    main: Raw = {}
    for table in tables:
        for association in field(table, "Associations") or ():
            if field(association, "SubnetId") == subnet_id:
                return table
            if field(association, "Main") in (True, "true"):
                main = table
    return main


def internet_route_problem(routes: Collection[Raw]) -> str:
    """Why a NAT behind these routes can't reach the internet, as the end of a sentence. Empty if it can."""
    led = led_to(routes)
    if not led and any(target(each).startswith("igw-") for each in routes):
        return ""  # by several routes that are all together everywhere
    if led and not isinstance(led, Gone) and not led.startswith(OTHER_NATS):
        return ""
    if not led:
        return f"has no route for {EVERYWHERE}"
    gone = ", which is gone" if isinstance(led, Gone) else ""
    return f"sends {EVERYWHERE} to {led}{gone}, and not to an internet gateway"


def non_default_routes(routes: Iterable[Raw], interface_ids: Collection[str]) -> list[tuple[str, str]]:
    """Other routes than the default one that lead to these interfaces: each destination with its interface."""
    led = ((_destination(each), field(each, "NetworkInterfaceId")) for each in routes)
    return [
        (where, interface)
        for where, interface in led
        if where != EVERYWHERE and interface and interface in interface_ids
    ]


def _destination(route: Raw) -> str:
    names = ("DestinationCidrBlock", "DestinationIpv6CidrBlock", "DestinationPrefixListId")
    return str(next((value for value in (field(route, name) for name in names) if value), ""))


def no_way_back(client: Cidr, vpc_id: str, table_id: str, subnet_id: str, routes: Iterable[Raw]) -> str:
    """Why clients outside of the VPC would get no answers from a NAT in this subnet. Empty if they get them."""
    ways = _ways(client, routes)
    if any(_leads_back(route) for route in ways):
        return ""
    start = f"the clients {client} are outside of {vpc_id}, and"
    leads = target(ways[0]) if ways else ""
    if leads.startswith("pcx-"):
        return f"{start} {table_id} leads to them by {leads}: AWS lets no peered VPC use a NAT"
    gone = f", because {leads} is gone" if ways and field(ways[0], "State") == "blackhole" else ""
    return (
        f"{start} {table_id}, the route table of {subnet_id}, has no route back to them{gone}: they would get no"
        " answers. Add the route, or leave them out"
    )


def _ways(client: Cidr, routes: Iterable[Raw]) -> list[Raw]:
    """The routes that packets to these clients may take, the closest match first."""
    found: list[tuple[int, Raw]] = []
    listed = []
    for route in routes:
        where = field(route, "DestinationCidrBlock")
        if field(route, "DestinationPrefixListId"):
            listed.append(route)  # what is in the list is not known here
        elif where and Cidr(where).overlaps(client):
            found.append((Cidr(where).prefixlen, route))
    found.sort(key=lambda way: -way[0])
    parts = [route for length, route in found if length > client.prefixlen]
    whole = [route for length, route in found if length <= client.prefixlen][:1]
    return [*parts, *whole, *(route for route in listed if not target(route).startswith("vpce-"))]


def _leads_back(route: Raw) -> bool:
    return field(route, "State") != "blackhole" and not target(route).startswith(("igw-", "eigw-", "nat-", "pcx-"))
