# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find route tables, network ACLs and security groups that block client traffic.

This is part of the drift check (drift_scan.py), which periodically compares the AWS resources with the settings. It
applies the same rules as the `verify` playbook. If an IAM role from an earlier release lacks a permission, the
permission is reported and the remaining checks still run.
"""

from __future__ import annotations

import functools

from _evernat_core import drift, firewalls, nat64_vpc
from _evernat_core.drift import Finding
from evernat.aws.vpc import Reader, public_access_findings, return_route_findings, vpc_cidrs
from evernat.state import change_marker, cutover, managed, nat64, subnets
from evernat.watcher.checks import nat64_drift, silent_clients
from evernat.watcher.checks.routed_subnets import SELF_UPDATE_SECONDS, RoutedSubnets
from evernat.watcher.checks.silent_clients import ActiveClients
from evernat.watcher.checks.subnet_baseline import SubnetBaseline, tables_by_subnet

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    from _evernat_core.drift import Expected, Observed
    from _evernat_core.routes import AwsObject

# While no client tries to connect, the causes of silence are checked in the first scans, and then about once an hour.
FIRST_IDLE_SCANS = 2
IDLE_SCANS_PER_CHECK = 50


class PrimaryInterface:
    """The security groups of this node's primary interface, and the addresses of the other nodes."""

    def __init__(self, groups: Iterable[str] = (), others: Iterable[str] = ()) -> None:
        self.groups = frozenset(groups)
        self.others = tuple(others)


class VpcPath:
    """Check of the clients' path through the VPC. It runs every minute and keeps client baselines between scans."""

    def __init__(
        self,
        clients: Callable[[], Sequence[str] | None] = lambda: None,
        host: Callable[[], PrimaryInterface] = PrimaryInterface,
        active_clients: ActiveClients | None = None,
        ipv6_clients: Callable[[], Sequence[str] | None] = lambda: None,
    ) -> None:
        """Set up the check. `clients` returns the client CIDRs, or None if unknown. `host` reads instance metadata."""
        self.clients = clients
        self.ipv6_clients = ipv6_clients
        self.host = host
        self.active_clients = active_clients or ActiveClients(lambda: None, tuple)
        self.lacking = ""  # warning about the IAM permissions that the last scan lacked
        self.unserved: list[subnets.Unserved] = []  # the routed subnets without NAT that the last scan found
        self._baseline, self._routed, self._accepted_at = SubnetBaseline(), RoutedSubnets(), 0
        self._routed_ipv6 = nat64_drift.RoutedIpv6Subnets()
        self._idle_scans = 0  # consecutive scans without client traffic and without a cause for that

    def evaluate(self, reader: Reader, expected: Expected, seen: Observed, now: float) -> list[Finding]:
        """Read the VPC's configuration and return the findings. Raises ApiError."""
        accepted_at = subnets.accepted_at()
        if accepted_at != self._accepted_at:
            self._baseline, self._routed, self._accepted_at = SubnetBaseline(), RoutedSubnets(), accepted_at
            self._routed_ipv6 = nat64_drift.RoutedIpv6Subnets()
        host = self.host()
        self.active_clients.poll()
        acls = reader.read("DescribeNetworkAcls", {"vpc-id": [seen.vpc_id]})
        groups = reader.read("DescribeSecurityGroups", {"group-id": sorted(seen.groups | host.groups)})
        clients, ipv6_clients = self._check_clients(reader, expected, seen, acls, now)
        own_groups = [group for group in groups if group["GroupId"] in seen.groups]
        found = [
            *_group_findings(own_groups, clients),
            *_gap_findings(drift.NETWORK_ACL, firewalls.acl_of_cluster(seen.subnet_id, acls, clients)),
            *drift.egress_route_findings(seen.subnet_id, seen.tables, is_of_site=False),
            *return_route_findings(seen, clients),
            *_route_findings(reader, expected, seen),
            *self._baseline.evaluate(seen.tables, acls, expected.tables, now, self._routed.without_addresses()),
        ]
        if ipv6_clients and not change_marker.is_set():
            found += nat64_drift.firewall_findings(seen.subnet_id, acls, own_groups, ipv6_clients)
        host_groups = [group for group in groups if group["GroupId"] in host.groups]
        if host_groups and host.others:
            found += _gap_findings(drift.SECURITY_GROUPS, firewalls.groups_of_hosts(host_groups, host.others))
        found += self._explain_silence(reader, seen)
        denied = " and ".join(dict.fromkeys(reader.denied))
        self.lacking = (
            f"this instance's IAM role may not call {denied}: blocked traffic may go undetected" if denied else ""
        )
        return found

    def _explain_silence(self, reader: Reader, seen: Observed) -> list[Finding]:
        """Return the reasons for which clients send nothing or get no replies."""
        clients, scans, found = self.active_clients, self._idle_scans, []
        if not clients.is_idle or scans < FIRST_IDLE_SCANS or scans % IDLE_SCANS_PER_CHECK == 0:
            found = _silent_client_findings(reader, seen.vpc_id, clients.missed)
            if not clients.are_answered:  # any reply rules out VPC Block Public Access
                found += public_access_findings(reader, seen)
        self._idle_scans = scans + 1 if clients.is_idle and not found else 0
        return found

    def _check_clients(
        self, reader: Reader, expected: Expected, seen: Observed, acls: Sequence[AwsObject], now: float
    ) -> tuple[list[str], list[str]]:
        """Update `unserved`, and return the IPv4 and the IPv6 client networks that are in use."""
        clients, auto_tables = self.clients(), subnets.auto_tables()
        if clients is None:
            return [], []
        tables = tables_by_subnet(seen.tables, acls)
        describe = functools.cache(lambda: reader.read("DescribeSubnets", {"vpc-id": [seen.vpc_id]}))
        self._routed.update(tables, describe, now)
        grace = SELF_UPDATE_SECONDS if managed.read_tool() == managed.TERRAFORM else 0.0
        self.unserved = [*self._routed.unserved(expected, clients, auto_tables, now, grace)]
        ipv6_in_use = []
        if nat64.is_on() and (ipv6_clients := self.ipv6_clients()) is not None:
            self._routed_ipv6.update(tables, describe, now)
            reported = {each.subnet_id for each in self.unserved}
            unserved = self._routed_ipv6.unserved(expected, ipv6_clients, auto_tables, now, grace)
            self.unserved += [each for each in unserved if each.subnet_id not in reported]
            ipv6_in_use = self._routed_ipv6.served(expected.interface_id, ipv6_clients)
        return self._routed.clients_in_use(expected, clients, auto_tables, vpc_cidrs(seen)), ipv6_in_use


def _route_findings(reader: Reader, expected: Expected, seen: Observed) -> list[Finding]:
    """Return the findings for the clients' routes other than the default route."""
    tables, found = seen.tables, []
    if interfaces := nat64.interfaces():
        is_changing = change_marker.is_set() or nat64.is_new()
        routed = expected.without([*cutover.pending(), *seen.bypassed_tables])
        found = [*nat64_drift.route_findings(routed, tables, interfaces, is_changing)]
        tables = nat64_vpc.without_prefix_routes(tables)
    return [*found, *drift.extra_route_findings(tables, expected.tables, _pair_interfaces(reader, expected, seen))]


def _pair_interfaces(reader: Reader, expected: Expected, seen: Observed) -> list[str]:
    """Return the IDs of this ENI and of the cluster's other ENIs that the client route tables point to."""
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


def _gap_findings(kind: str, gaps: Iterable[firewalls.BlockedTraffic]) -> list[Finding]:
    return [Finding(kind, gap.text, cuts_off=gap.cuts_off) for gap in gaps]


def _group_findings(groups: Sequence[AwsObject], clients: Sequence[str]) -> list[Finding]:
    """Return the findings for the ENI's security groups."""
    if not groups:
        return []
    tracked = firewalls.tracking_problem(groups)
    found = _gap_findings(drift.SECURITY_GROUPS, firewalls.groups_of_interface(groups, clients))
    return [*found, Finding(drift.SECURITY_GROUPS, tracked)] if tracked else found


def _silent_client_findings(reader: Reader, vpc_id: str, missed: Sequence[str]) -> list[Finding]:
    """Check the security groups of the clients that have stopped sending, whose addresses are in `missed`."""
    if not missed:
        return []
    wanted = {"vpc-id": [vpc_id], "addresses.private-ip-address": missed}
    interfaces = reader.read("DescribeNetworkInterfaces", wanted)
    ids = sorted({group["GroupId"] for each in interfaces for group in each.get("Groups") or ()})
    groups = reader.read("DescribeSecurityGroups", {"group-id": ids})
    return silent_clients.evaluate(interfaces, {each["GroupId"]: each for each in groups})
