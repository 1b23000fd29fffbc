# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the clients' routes for 64:ff9b::/96, and the IPv6 subnets that use them. Used by vpc_path.py; no I/O."""

from __future__ import annotations

import math
from ipaddress import IPv6Network

from _evernat_core import firewalls, nat64_vpc, routes
from _evernat_core.drift import NETWORK_ACL, ROUTE, SECURITY_GROUPS, Finding
from _evernat_core.routes import NAT64_PREFIX
from evernat.resources.eip.routes import Route, write
from evernat.watcher.checks.routed_subnets import RoutedSubnets

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
    from typing import Any

    from _evernat_core.drift import Expected
    from _evernat_core.routes import AwsObject

SUBNETS_VALID_SECONDS = 900.0  # an existing subnet can gain or lose its IPv6 CIDR


def route_findings(
    expected: Expected, tables: Sequence[AwsObject], interfaces: Collection[str], is_changing: bool
) -> Iterator[Finding]:
    """Yield the NAT64 routes that do not point to this ENI. Only one that points to the cluster has a repair.

    interfaces: the cluster's ENIs.
    is_changing: a deployment may have yet to create the routes, or may have deleted them.
    """
    for table in tables:
        name, target = table["RouteTableId"], _target(table)
        is_ours = target in interfaces
        if name in expected.tables and target != expected.interface_id and (is_ours or not is_changing):
            state = f"points to {target}" if target else "is missing"
            text = f"the NAT64 route {NAT64_PREFIX} of {name} {state}, and should point to {expected.interface_id}"
            yield Finding(ROUTE, text, write(Route(name, NAT64_PREFIX), expected.interface_id) if is_ours else None)


def firewall_findings(
    subnet_id: str, acls: Sequence[AwsObject], groups: Sequence[AwsObject], clients: Sequence[str]
) -> list[Finding]:
    """Return warnings if the ENI's network ACL or security groups block these IPv6 clients."""

    def gaps(cidrs: Sequence[str]) -> list[tuple[str, str]]:
        found = [(NETWORK_ACL, gap.text) for gap in firewalls.acl_of_cluster(subnet_id, acls, cidrs)]
        return found + [(SECURITY_GROUPS, gap.text) for gap in firewalls.groups_of_interface(groups, cidrs) if groups]

    of_internet = gaps(())  # the IPv4 check reports those
    return [Finding(*gap) for gap in gaps(clients) if gap not in of_internet]


def _target(table: AwsObject) -> str:
    return routes.target(nat64_vpc.prefix_routes([table]).get(table["RouteTableId"], {}))


class RoutedIpv6Subnets(RoutedSubnets):
    """The VPC's subnets by their IPv6 CIDRs and NAT64 routes."""

    network: Any = IPv6Network
    _valid_until = -math.inf

    def update(self, tables: Mapping[str, AwsObject], describe: Callable[[], Sequence[AwsObject]], now: float) -> None:
        if now >= self._valid_until:
            self._cidrs, self._valid_until = {}, now + SUBNETS_VALID_SECONDS
        super().update(tables, describe, now)

    def served(self, interface_id: str, clients: Sequence[str]) -> list[str]:
        """Return the CIDRs of the client subnets whose NAT64 route points to this ENI."""
        networks = [self.network(client) for client in clients]
        routed = (cidr for _subnet, cidr, _table, target in self._subnets() if target == interface_id)
        return [str(cidr) for cidr in routed if any(map(cidr.subnet_of, networks))]

    def _cidr_of(self, subnet: AwsObject) -> str | None:
        return next(iter(nat64_vpc.ipv6_cidrs([subnet])), None)

    def _target_of(self, table: AwsObject) -> str:
        return _target(table)
