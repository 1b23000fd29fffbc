# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive from the VPC which client networks and route tables the NAT cluster serves. No I/O.

This runs on the NAT instances, because Terraform does not know a route table's subnets at plan time, and more may be
added later.

The argument `variables` holds the Ansible role variables that Terraform has written. With Elastic IP failover, a node
is called a "home" if it has its own Elastic IP and client networks.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from ipaddress import IPv4Network, IPv6Network
from typing import NamedTuple

from _evernat_core import nat64_vpc, routes
from rollout.model import Json


class Route(NamedTuple):
    """The default route or the NAT64 route of a table."""

    table_id: str
    destination: str = routes.DEFAULT_ROUTE_CIDR

    def __str__(self) -> str:
        return f"the {'NAT64' if self.destination == routes.NAT64_PREFIX else 'default'} route of {self.table_id}"


class Vpc(NamedTuple):
    """Route tables and subnets, as EC2 describes them."""

    tables: Sequence[Json]
    subnets: Sequence[Json]

    def cidrs(self) -> list[str]:
        """Return the VPC's IPv4 CIDR blocks. Each has a local route."""
        return _outermost(self._local_destinations("DestinationCidrBlock"))

    def ipv6_cidrs(self) -> list[str]:
        """Return the VPC's IPv6 CIDR blocks."""
        local = sorted(map(IPv6Network, self._local_destinations("DestinationIpv6CidrBlock")))
        return [str(cidr) for index, cidr in enumerate(local) if not any(map(cidr.subnet_of, local[:index]))]

    def _local_destinations(self, key: str) -> list[str]:
        found = [route for table in self.tables for route in table.get("Routes") or ()]
        return [*{route[key] for route in found if route.get("GatewayId") == "local" and route.get(key)}]

    def subnets_of(self, table_ids: Collection[str]) -> list[str]:
        """Return the CIDR blocks of the subnets that are explicitly or implicitly associated with these tables."""
        cidrs = [
            subnet["CidrBlock"]
            for subnet in self.subnets
            if subnet.get("CidrBlock")
            and routes.table_of(subnet["SubnetId"], self.tables).get("RouteTableId") in table_ids
        ]
        return sorted(cidrs, key=IPv4Network)

    def default_targets(self) -> dict[str, str]:
        """Return the target of each table's default route, even if it is a blackhole."""
        return {
            table["RouteTableId"]: str(routes.default_route_target(table.get("Routes") or ())) for table in self.tables
        }

    def targets(self, destination: str) -> dict[str, str]:
        """Return the targets of the tables' routes for one of destinations()."""
        if destination == routes.DEFAULT_ROUTE_CIDR:
            return self.default_targets()
        return {table: routes.target(route) for table, route in nat64_vpc.prefix_routes(self.tables).items()}


def has_nat64(variables: Json) -> bool:
    return bool(variables.get("cluster_nat64"))


def destinations(variables: Json) -> list[str]:
    """Return the destinations that each client route table sends to the cluster."""
    return [routes.DEFAULT_ROUTE_CIDR, *([routes.NAT64_PREFIX] if has_nat64(variables) else [])]


def interface_ids(variables: Json) -> set[str]:
    """Return the cluster's ENIs for client traffic."""
    found = {variables.get("cluster_eni_id"), *(node.get("interface_id") for node in variables["cluster_nodes"])}
    return {each for each in found if each}


def route_table_ids(variables: Json) -> list[str]:
    """Return the client route tables in either topology."""
    node_tables = (table for node in variables["cluster_nodes"] for table in node.get("route_table_ids", ()))
    return [*variables.get("cluster_route_table_ids", ()), *node_tables]


def without_route_tables(variables: Json) -> Json:
    """Return a copy of the variables with empty lists of route tables."""
    nodes = [{**node, "route_table_ids": []} for node in variables["cluster_nodes"]]
    return {**variables, "cluster_nodes": nodes, "cluster_route_table_ids": []}


def depends_on_subnets(variables: Json) -> bool:
    """Return whether the clients are the routed subnets, rather than the VPC's CIDR blocks or a fixed list."""
    homes = [node for node in variables["cluster_nodes"] if "route_table_ids" in node]
    return len(homes) > 1 or any(node["client_cidrs"] for node in homes)


def resolve(
    variables: Json, vpc: Vpc, once_routed: Collection[str], shared: Sequence[str] = (), former: Sequence[Json] = ()
) -> Json:
    """Return the variables with all client networks, and without the route tables that Terraform has yet to route.

    The instances serve a table's subnets at once, so that its route can be switched. They move and check the route only
    after Terraform has pointed it at the cluster: until then it may be missing, or lead to a NAT gateway.

    shared: client networks of every zone.
    former: the nodes of the previous configuration, while some instances still run it.
    """
    cluster_eni_ids = interface_ids(variables)
    routed = [table for table, target in vpc.default_targets().items() if target in cluster_eni_ids] + list(once_routed)
    if "cluster_eni_id" in variables:
        return {
            **variables,
            "router_client_cidrs": _extended(variables["router_client_cidrs"] or vpc.cidrs(), shared),
            "cluster_route_table_ids": [table for table in variables["cluster_route_table_ids"] if table in routed],
        }
    nodes = variables["cluster_nodes"]
    homes = [node for node in nodes if "route_table_ids" in node]
    if not depends_on_subnets(variables):
        cidrs = {homes[0]["name"]: _without(vpc.cidrs(), [node["subnet_cidr"] for node in nodes])}
    else:
        tables = served_tables(nodes, former, vpc)
        cidrs = _assign_client_cidrs([{**node, "route_table_ids": tables[node["name"]]} for node in homes], vpc)
    resolved = {
        node["name"]: {
            **node,
            "client_cidrs": _extended(cidrs[node["name"]], shared),
            "route_table_ids": [table for table in node["route_table_ids"] if table in routed],
        }
        for node in homes
    }
    return {**variables, "cluster_nodes": [resolved.get(node["name"], node) for node in nodes]}


def served_tables(nodes: Sequence[Json], former: Sequence[Json], vpc: Vpc) -> dict[str, set[str]]:
    """Return the route tables whose subnets each home serves. Clients leave only when their route does.

    A table that no zone lists belongs to the node that its route leads to. One that changes zones is served by both for
    now, because two nodes that each assign it to the other would drop its packets.
    """
    served = {node["name"]: {*node["route_table_ids"]} for node in nodes if "route_table_ids" in node}
    listed = {table for tables in served.values() for table in tables}
    for node in former:
        if node["name"] in served:
            served[node["name"]] |= listed.intersection(node.get("route_table_ids", ()))
    for node in nodes:
        home = node["name"] if node["name"] in served else next(iter(served))  # a pure standby has only one peer
        served[home] |= {table for table, eni in vpc.default_targets().items() if eni == node["interface_id"]} - listed
    return served


def _assign_client_cidrs(homes: Sequence[Json], vpc: Vpc) -> dict[str, list[str]]:
    """Return each zone's listed networks, followed by the subnets of its route tables that no list covers.

    A zone without route tables gives up listed networks in which another zone has subnets. That happens with one route
    table for all AZs and a list of all private subnets.
    """
    subnets = {node["name"]: vpc.subnets_of(node["route_table_ids"]) for node in homes}
    all_subnets = [IPv4Network(cidr) for cidrs in subnets.values() for cidr in cidrs]
    listed = {
        node["name"]: [
            cidr
            for cidr in node["client_cidrs"]
            if node["route_table_ids"] or not any(IPv4Network(cidr).overlaps(subnet) for subnet in all_subnets)
        ]
        for node in homes
    }
    all_listed = [cidr for cidrs in listed.values() for cidr in cidrs]
    return {name: listed[name] + [cidr for cidr in subnets[name] if not _covers(all_listed, cidr)] for name in listed}


def route_targets(variables: Json, table_ids: Sequence[str], vpc: Vpc) -> dict[Route, str]:
    """Return the current target of each route that these tables need, or "" for a missing route."""
    targets = {each: vpc.targets(each) for each in destinations(variables)}
    return {Route(table, each): targets[each].get(table, "") for each in targets for table in table_ids}


def unrouted(variables: Json, vpc: Vpc) -> dict[Route, str]:
    """Return the client routes that do not lead to the cluster, with their targets."""
    targets, own = route_targets(variables, route_table_ids(variables), vpc), interface_ids(variables)
    return {route: target for route, target in targets.items() if target not in own}


def misrouted(node: Json, interface_id: str, variables: Json, vpc: Vpc) -> list[Route]:
    """Return a zone's routes that lead to another ENI of the cluster than the one that has the zone's address."""
    peers = interface_ids(variables) - {interface_id}
    targets = route_targets(variables, node["route_table_ids"], vpc)
    return [route for route, target in targets.items() if target in peers]


def _extended(cidrs: Sequence[str], more: Sequence[str]) -> list[str]:
    return [*dict.fromkeys([*cidrs, *more])]


def _without(blocks: Sequence[str], subnets: Sequence[str]) -> list[str]:
    """Return the parts of a VPC's CIDR blocks that are outside of some of its subnets."""
    parts = [IPv4Network(block) for block in blocks]
    for subnet in map(IPv4Network, subnets):
        parts = [
            rest for part in parts for rest in (part.address_exclude(subnet) if subnet.subnet_of(part) else [part])
        ]
    return [str(part) for part in sorted(parts)]


def _covers(networks: Sequence[str], cidr: str) -> bool:
    return any(IPv4Network(cidr).subnet_of(IPv4Network(network)) for network in networks)


def _outermost(cidrs: Sequence[str]) -> list[str]:
    """Drop more specific local routes."""
    return sorted(
        (cidr for cidr in cidrs if not _covers([each for each in cidrs if each != cidr], cidr)), key=IPv4Network
    )
