# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who in the VPC keeps back the clients' packets? What stands round the interface, read and judged as `verify` does.

A right that the role of an earlier release lacks is named, and all else is judged.
"""

from __future__ import annotations

import ipaddress

from _evernat_core import drift, firewalls
from _evernat_core import routes as core_routes
from _evernat_core.api import DENIED, ApiError
from _evernat_core.drift import Finding
from evernat.aws.boto_format import from_xml
from evernat.watcher.checks import silent_clients
from evernat.watcher.checks.silent_clients import ActiveClients
from evernat.watcher.checks.subnet_baseline import SubnetBaseline

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
    from typing import Any

    from _evernat_core.drift import Expected, Seen
    from _evernat_core.routes import Raw
    from evernat.aws.ec2 import Ec2


LISTS = {
    "DescribeNetworkAcls": "networkAclSet",
    "DescribeNetworkInterfaces": "networkInterfaceSet",
    "DescribeRouteTables": "routeTableSet",
    "DescribeSecurityGroups": "securityGroupInfo",
    "DescribeSubnets": "subnetSet",
    "DescribeVpcBlockPublicAccessExclusions": "vpcBlockPublicAccessExclusionSet",
}


class Reader:
    """EC2's lists. denied: what this host's role may not call. Raises ApiError for all else."""

    def __init__(self, client: Ec2, left: Callable[[], float]) -> None:
        """left: the seconds that the next call may take."""
        self._client = client
        self._left = left
        self.denied: list[str] = []

    def read(self, action: str, filters: Mapping[str, Sequence[str]]) -> list[Any]:
        """All that has one of the values of each filter. Without any value nothing is asked."""
        if not all(any(values) for values in filters.values()):
            return []
        call = {"Action": action}
        for place, (name, values) in enumerate(filters.items(), 1):
            call[f"Filter.{place}.Name"] = name
            call.update({f"Filter.{place}.Value.{number}": value for number, value in enumerate(values, 1)})
        try:
            root = self._client.ask(call, self._left())
        except ApiError as error:
            if error.code != DENIED:
                raise
            self.denied.append(f"ec2:{action}")
            return []
        return [from_xml(item) for item in root.findall(f"./{{*}}{LISTS[action]}/{{*}}item")]


class PrimaryInterface:
    """The security groups of this host's own interface, and the addresses of the other hosts."""

    def __init__(self, groups: Iterable[str] = (), others: Iterable[str] = ()) -> None:
        self.groups = frozenset(groups)
        self.others = tuple(others)


class VpcPath:
    """Looked at each minute, with what earlier looks showed of the clients."""

    def __init__(
        self,
        clients: Callable[[], Sequence[str]] = tuple,
        host: Callable[[], PrimaryInterface] = PrimaryInterface,
        active_clients: ActiveClients | None = None,
    ) -> None:
        """clients: their CIDRs. host: what the metadata service tells of this host, without a call to EC2."""
        self.clients = clients
        self.host = host
        self.active_clients = active_clients or ActiveClients(lambda: None, tuple)
        self.lacking = ""  # rights, by the last look
        self._before = SubnetBaseline()

    def evaluate(self, reader: Reader, expected: Expected, seen: Seen, now: float) -> list[Finding]:
        """Raises ApiError."""
        host, clients = self.host(), self.clients()
        self.active_clients.poll()
        acls = reader.read("DescribeNetworkAcls", {"vpc-id": [seen.vpc_id]})
        groups = reader.read("DescribeSecurityGroups", {"group-id": sorted(seen.groups | host.groups)})
        found = [
            *_groups([group for group in groups if group["GroupId"] in seen.groups], clients),
            *_of_gaps(drift.NETWORK_ACL, firewalls.acl_of_pair(seen.subnet_id, acls, clients)),
            *drift.way_out(seen.subnet_id, seen.tables, is_of_site=False),
            *_ways_back(seen, clients),
            *drift.further_routes(seen.tables, expected.tables, _of_pair(reader, expected, seen)),
            *self._before.evaluate(seen.tables, acls, expected.tables, now),
        ]
        of_host = [group for group in groups if group["GroupId"] in host.groups]
        if of_host and host.others:
            found += _of_gaps(drift.SECURITY_GROUPS, firewalls.groups_of_hosts(of_host, host.others))
        found += _silenced(reader, seen.vpc_id, self.active_clients.missed)
        if not self.active_clients.are_answered:  # it would leave nobody an answer
            found += _block_public_access(reader, seen)
        what = " and ".join(dict.fromkeys(reader.denied))
        self.lacking = f"this host's role may not call {what}: a cut there would not be noticed" if what else ""
        return found


def _of_pair(reader: Reader, expected: Expected, seen: Seen) -> list[str]:
    """The interface, and those of the pair's other hosts to which the clients' tables lead."""
    own = expected.interface_id
    tables = (table for table in seen.tables if table["RouteTableId"] in expected.tables)
    led_to = {route.get("NetworkInterfaceId") or own for table in tables for route in table.get("Routes") or ()}
    if led_to <= {own}:
        return [own]
    shown = reader.read("DescribeNetworkInterfaces", {"vpc-id": [seen.vpc_id], "network-interface-id": [*led_to, own]})
    pairs = {
        each["NetworkInterfaceId"]: tag["Value"]
        for each in shown
        for tag in each.get("Tags") or ()
        if tag["Key"] == firewalls.PAIR_TAG
    }
    return [own, *(each for each in led_to - {own} if each in pairs and pairs[each] == pairs.get(own))]


def _of_gaps(kind: str, gaps: Iterable[firewalls.Gap]) -> list[Finding]:
    return [Finding(kind, gap.text, cuts_off=gap.cuts_off) for gap in gaps]


def _groups(groups: Sequence[Raw], clients: Sequence[str]) -> list[Finding]:
    """Of the interface."""
    if not groups:
        return []
    tracked = firewalls.tracking_problem(groups)
    found = _of_gaps(drift.SECURITY_GROUPS, firewalls.groups_of_interface(groups, clients))
    return [*found, Finding(drift.SECURITY_GROUPS, tracked)] if tracked else found


def _ways_back(seen: Seen, clients: Sequence[str]) -> Iterator[Finding]:
    """Clients outside of the VPC, as in an office, need a route back to them. The VPC's own CIDRs are local routes."""
    table = core_routes.table_of(seen.subnet_id, seen.tables)
    routes = table.get("Routes") or ()
    own = [
        ipaddress.IPv4Network(route["DestinationCidrBlock"])
        for route in routes
        if route.get("GatewayId") == "local" and route.get("DestinationCidrBlock")
    ]
    for client in map(ipaddress.IPv4Network, clients if own else ()):
        if not any(client.overlaps(cidr) for cidr in own):
            problem = core_routes.no_way_back(client, seen.vpc_id, table["RouteTableId"], seen.subnet_id, routes)
            if problem:
                yield Finding(drift.WAY_OUT, problem, cuts_off=True)


def _block_public_access(reader: Reader, seen: Seen) -> Iterator[Finding]:
    """The region's exclusions matter only where it is on. If they can't be read, nothing is sure."""
    routes = core_routes.table_of(seen.subnet_id, seen.tables).get("Routes") or ()
    leads_to = core_routes.target(core_routes.default_route(routes))
    for subnet in reader.read("DescribeSubnets", {"subnet-id": [seen.subnet_id]}):
        if firewalls.block_public_access(subnet, leads_to, ()):
            before = len(reader.denied)
            exclusions = reader.read("DescribeVpcBlockPublicAccessExclusions", {})
            problem = firewalls.block_public_access(subnet, leads_to, exclusions)
            if problem and len(reader.denied) == before:
                yield Finding(drift.WAY_OUT, problem, cuts_off=True)


def _silenced(reader: Reader, vpc_id: str, missed: Sequence[str]) -> list[Finding]:
    """missed: the addresses of clients that talked, and are silent."""
    if not missed:
        return []
    wanted = {"vpc-id": [vpc_id], "addresses.private-ip-address": missed}
    interfaces = reader.read("DescribeNetworkInterfaces", wanted)
    ids = sorted({group["GroupId"] for each in interfaces for group in each.get("Groups") or ()})
    groups = reader.read("DescribeSecurityGroups", {"group-id": ids})
    return silent_clients.evaluate(interfaces, {each["GroupId"]: each for each in groups})
