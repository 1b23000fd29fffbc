# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a cutover: the moment at which a ready cluster gets a new egress IP, or that of another NAT. No I/O.

The instances first apply the configuration with the new address, while the old address or the old NAT still carries the
traffic. Meanwhile the address is "pending", so the agents neither take it nor report it as missing
(evernat/state/cutover.py). One instance then makes all AWS calls, and no rule or resource has to change.

`holders` maps the allocation ID of each egress IP to the private address that has it, or to "" if it is free.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from rollout import clients, layout
from rollout.model import Json, Target


class Move(NamedTuple):
    """The changes that bring one egress IP and its clients to the active node."""

    allocation_id: str  # empty if the address is in place
    interface_id: str
    private_ip: str
    routes: list[clients.Route]


def tables_by_address(target: Target) -> dict[str, list[str]]:
    """Return the route tables that Terraform lists for each egress IP, by allocation ID."""
    variables = target.config.variables
    if "cluster_eni_id" in variables:
        return {variables["cluster_eip_allocation_id"]: variables["cluster_route_table_ids"]}
    nodes = variables["cluster_nodes"]
    return {node["allocation_id"]: node["route_table_ids"] for node in nodes if "allocation_id" in node}


def awaited_addresses(target: Target, holders: Mapping[str, str]) -> list[str]:
    """Return the egress IPs that the cluster lacks and may take."""
    config, misplaced = target.config, misplaced_addresses(target, holders)
    if config.take_over:
        return misplaced
    if config.hand_over or "cluster_eni_id" in target.variables:  # Terraform associates a floating ENI's address
        return []
    own = {each for node in target.layout for each in node["addresses"].values()}  # an address can change zones
    return [address for address in misplaced if holders[address] in {"", *own}]


def pending_ids(target: Target, holders: Mapping[str, str], vpc: clients.Vpc) -> list[str]:
    """Return the egress IPs and route tables that are intentionally elsewhere: not yet taken, or handed over."""
    if target.config.hand_over:
        return misplaced_addresses(target, holders) + _foreign_tables(target, vpc)
    awaited = awaited_addresses(target, holders)
    return awaited + (_foreign_tables(target, vpc) if awaited and target.config.take_over else [])


def plan(target: Target, holders: Mapping[str, str], vpc: clients.Vpc, status: Json) -> list[Move]:
    """Return the moves of the cutover. Empty if none is needed, or while an egress IP has no active node.

    The routes of all zones move, because the old NAT serves none of its clients once it has lost its address.
    """
    pending, destinations = pending_ids(target, holders, vpc), _destinations(target, status)
    tables = tables_by_address(target)
    if not awaited_addresses(target, holders) or destinations.keys() != tables.keys():
        return []
    foreign = [route for route in _foreign_routes(target, vpc) if route.table_id in pending]
    routes = {address: [route for route in foreign if route.table_id in tables[address]] for address in tables}
    moves = [
        Move(address if address in pending else "", *destination, routes[address])
        for address, destination in destinations.items()
    ]
    return [move for move in moves if move.allocation_id or move.routes]


def misplaced_addresses(target: Target, holders: Mapping[str, str]) -> list[str]:
    """Return the egress IPs that are on none of the private addresses that the cluster has for them."""
    variables = target.variables
    if "cluster_eni_id" in variables:
        places = {(variables["cluster_eip_allocation_id"], variables["cluster_eni_ip"])}
    else:
        places = {each for name in layout.names(target.layout) for each in layout.associations(target.layout, name)}
    return [address for address, holder in holders.items() if (address, holder) not in places]


def _foreign_tables(target: Target, vpc: clients.Vpc) -> list[str]:
    return [*dict.fromkeys(route.table_id for route in _foreign_routes(target, vpc))]


def _foreign_routes(target: Target, vpc: clients.Vpc) -> list[clients.Route]:
    """Return the client routes that lead elsewhere. A missing route is Terraform's to create."""
    return [route for route, next_hop in clients.unrouted(target.config.variables, vpc).items() if next_hop]


def _destinations(target: Target, status: Json) -> dict[str, tuple[str, str]]:
    """Return the ENI and the private address at which each egress IP is active."""
    variables = target.variables
    if "cluster_eni_id" in variables:
        floating = {variables["cluster_eip_allocation_id"]: (variables["cluster_eni_id"], variables["cluster_eni_ip"])}
        return floating if status.get("served") else {}
    interfaces = {node["name"]: node["interface_id"] for node in variables["cluster_nodes"]}
    nodes = {node["name"]: node for node in target.layout}
    active = {service["name"]: service["holder"] for service in status.get("services") or ()}
    return {
        nodes[home]["allocation_id"]: (interfaces[name], private_ip)
        for name, node in nodes.items()
        for home, private_ip in node["addresses"].items()
        if active.get(home) == name
    }
