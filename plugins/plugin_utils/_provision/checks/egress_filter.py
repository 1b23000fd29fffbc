# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find traffic that would escape the egress filter: over IPv6, or because router_egress was forgotten.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import ip_network
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import EGRESS_TAG, tags_of
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import nat64_vpc
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import NAT64_PREFIX, target
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.settings import (
    ACTIVE_MODES,
    UNFILTERED,
    unset_problem,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Cluster

GLOBAL_UNICAST = ip_network("2000::/3")
# No organization has a shorter prefix, so a wider route is for the internet and not for a chosen network.
# terraform/egress_routes.tf has the same rule.
WIDEST_NETWORK_PREFIX = 16


def problems(cluster: Cluster, egress: Mapping[str, Any]) -> list[str]:
    """Return an error for each route around an enforcing filter, unless router_egress accepts such routes."""
    return route_warnings(cluster, egress) if egress.get("mode") == "enforce" else []


def unset_problems(cluster: Cluster, unset_nodes: Sequence[str]) -> list[str]:
    """Return an error if the filter enforces its list, and these nodes have no router_egress.

    The tag also covers nodes that are down or must be replaced, whose policy file the role router cannot read.
    """
    if not unset_nodes or not any(EGRESS_TAG in tags_of(each) for each in cluster.interfaces):
        return []
    return [unset_problem(unset_nodes, f"the tag {EGRESS_TAG} on the ENIs of {cluster.name} shows an enforcing filter")]


def warnings(cluster: Cluster, egress: Mapping[str, Any]) -> list[str]:
    """Return the warnings for a valid value of router_egress."""
    if egress.get("mode") not in ACTIVE_MODES:
        return []
    return [*route_warnings(cluster, egress), *_groups_without_ipv6(cluster, egress.get("groups") or {})]


def route_warnings(cluster: Cluster, egress: Mapping[str, Any]) -> list[str]:
    """Return a message for each route around the filter, in either mode, unless router_egress accepts such routes."""
    if egress.get("mode") not in ACTIVE_MODES or egress.get("ipv6") == UNFILTERED:
        return []
    return [
        f"Route table {table['RouteTableId']} sends {route['DestinationIpv6CidrBlock']} to {target(route)}, so its"
        " clients' IPv6 traffic goes around the egress filter. Delete that route. To accept unfiltered IPv6 instead,"
        f" add ipv6: {UNFILTERED} to router_egress."
        for table in cluster.vpc["tables"]
        if table["RouteTableId"] in cluster.route_table_ids
        for route in table["Routes"]
        if _is_unfiltered(cluster, route)
    ]


def _is_unfiltered(cluster: Cluster, route: Mapping[str, Any]) -> bool:
    """Return whether a route takes IPv6 clients to the internet. The nodes forward IPv6 only through NAT64."""
    cidr = route.get("DestinationIpv6CidrBlock")
    if not cidr or route.get("State") == "blackhole" or target(route) in cluster.interface_ids:
        return False
    if cidr == NAT64_PREFIX:
        return not cluster.has_nat64  # with NAT64, the route is the cluster's own, also before a cutover or in a bypass
    network = ip_network(cidr, strict=False)
    return network.prefixlen < WIDEST_NETWORK_PREFIX and network.overlaps(GLOBAL_UNICAST)


def _groups_without_ipv6(cluster: Cluster, groups: Mapping[str, Any]) -> Iterator[str]:
    """With DNS64, a dual-stack client prefers its IPv6 address, also for IPv4 servers."""
    subnets = cluster.nat64_subnets(cluster.route_table_ids) if cluster.has_nat64 else []
    for subnet in (each for each in subnets if each.get("CidrBlock") and each.get("EnableDns64")):
        ipv6 = nat64_vpc.ipv6_cidrs([subnet])[0]
        for name, group in groups.items():
            clients = [*_networks((group or {}).get("clients") or [])]
            if _overlap(clients, subnet["CidrBlock"]) and not _overlap(clients, ipv6):
                yield (
                    f"{subnet['SubnetId']} has DNS64, so its clients use IPv6, for which the group {name} of"
                    f" router_egress does not apply. Disable DNS64 there, or add {ipv6} to the group's clients."
                )


def _networks(entries: Any) -> Iterator[Any]:
    for entry in [entries] if isinstance(entries, str) else entries:
        for word in str(entry).partition("#")[0].replace(",", " ").split():
            with contextlib.suppress(ValueError):
                yield ip_network(word, strict=False)


def _overlap(networks: list[Any], cidr: str) -> bool:
    other = ip_network(cidr)
    return any(each.version == other.version and each.overlaps(other) for each in networks)
