# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive from the VPC which IPv6 networks may use NAT64, by the same rules as the playbook `site`. No I/O.

`variables` holds the Ansible role variables that Terraform has written.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from _evernat_core import nat64_vpc
from rollout import clients
from rollout.model import Json


def depends_on_subnets(variables: Json) -> bool:
    """Return whether NAT64 serves the routed subnets, rather than the VPC's IPv6 CIDR blocks."""
    has_list = bool(variables.get("router_client_cidrs"))
    return clients.has_nat64(variables) and (has_list or clients.depends_on_subnets(variables))


def with_clients(resolved: Json, variables: Json, vpc: clients.Vpc, former: Sequence[Json]) -> Json:
    """Add the IPv6 clients to `resolved`, the result of clients.resolve() for the other arguments."""
    if not clients.has_nat64(variables):
        return resolved
    nodes = resolved["cluster_nodes"]
    ipv4 = resolved.get("router_client_cidrs") or [cidr for node in nodes for cidr in node.get("client_cidrs", ())]

    def cidrs(table_ids: Collection[str]) -> list[str]:
        if not depends_on_subnets(variables):
            return vpc.ipv6_cidrs()
        return nat64_vpc.ipv6_cidrs(nat64_vpc.client_subnets(vpc.subnets, vpc.tables, table_ids, ipv4))

    if "cluster_eni_id" in variables:
        return {**resolved, "router_client_ipv6_cidrs": cidrs(variables["cluster_route_table_ids"])}
    tables = clients.served_tables(variables["cluster_nodes"], former, vpc)
    added = {home: {"client_ipv6_cidrs": cidrs(table_ids)} for home, table_ids in tables.items()}
    return {**resolved, "cluster_nodes": [{**node, **added.get(node["name"], {})} for node in nodes]}
