# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what a plan does to NATs: which ones it retires, and between which ones it moves clients."""

from __future__ import annotations

import functools
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from _evernat_core import dependents
from _evernat_core.routes import DEFAULT_ROUTE_CIDR
from plan_check import doubts, servers
from plan_check.clusters import Cluster, clusters, is_of_cluster
from plan_check.disruptions import Disruption, Loss, disruptions
from plan_check.plan import Address, Change, Plan, Rerouting, RouteKey, allocation_ids

EVERYONE = (DEFAULT_ROUTE_CIDR,)


class Nat(NamedTuple):
    """A NAT gateway, a cluster or another NAT instance."""

    name: str
    target_ids: frozenset[str]  # by which routes lead to it
    subnet_ids: tuple[str, ...]  # an empty string stands for a subnet that the plan does not show
    admitted: tuple[str, ...] | None = EVERYONE  # None if the plan does not show its clients
    table_id: str = ""  # of a regional gateway, which has no subnet
    spans_vpcs: bool = False  # whether it may have ENIs in several VPCs
    is_ordinary: bool = False  # whether it is a server that does not forward, according to the state


ANY_NAT = Nat("a NAT that the plan could affect", frozenset(), (), spans_vpcs=True)


class Retirement(NamedTuple):
    """A NAT that can stop working. `fate` completes a sentence that begins with its name."""

    nat: Nat
    fate: str
    cause: str = ""  # the resource that can be left unchanged instead


class Handover(NamedTuple):
    """Clients that move from one NAT to another."""

    source: Nat
    successor: Nat


class Takeover(NamedTuple):
    """An Elastic IP that a cluster takes from another cluster, or from a NAT instance."""

    cluster: Cluster
    address: Address


def affected_nats(plan: Plan) -> list[Nat]:
    """Return the NATs that lose clients. Without any, the plan needs no route tables."""
    nats = [each.nat for each in retirements(plan)] + [each.source for each in handovers(plan)]
    if doubts.doubts(plan):
        nats.append(ANY_NAT)
    return [*dict.fromkeys(nats)]


@functools.cache
def retirements(plan: Plan) -> list[Retirement]:
    """Return each NAT once, with the last of its reasons, which is the most specific."""
    found = [*_disrupted(plan)]
    found += [Retirement(_gateway(each), "would be deleted") for each in plan.deleted("aws_nat_gateway")]
    for takeover in takeovers(plan):
        found.append(Retirement(_holder(plan, takeover.address), f"would lose {takeover.address.public_ip}"))
    for cluster in clusters_losing_to_gateways(plan):
        found.append(Retirement(_current(cluster), "would lose its egress IP to a NAT gateway"))
    found += _retired_by_unknown_addresses(plan)
    return [*{each.nat: each for each in found}.values()]


def victim(plan: Plan, disruption: Disruption) -> Nat:
    """Return the NAT, or the possible NAT, that a change disrupts."""
    change, target_id, loss, _fate = disruption
    if is_of_cluster(plan, change):  # the cluster's other ENIs keep working
        nat = Nat(target_id, frozenset({target_id}), (servers.subnet_of(plan, target_id),))
    elif target_id.startswith("nat-") or cluster_with(plan, target_id):
        nat = _nat_with(plan, target_id)
    elif loss in (Loss.ITSELF, Loss.INSTANCE) and _is_inner_interface(plan, target_id):
        is_ordinary = servers.is_ordinary(plan, servers.ids_of(plan, target_id))
        nat = _nat_with(plan, target_id)._replace(is_ordinary=is_ordinary)
    else:
        nat = _server(plan, target_id)
    return nat._replace(name=change.address) if loss is Loss.ITSELF else nat


@functools.cache
def handovers(plan: Plan) -> list[Handover]:
    distinct = dict.fromkeys(each._replace(key=("", "")) for each in plan.reroutings())
    found = [
        Handover(_nat_with(plan, rerouting.source), successor)
        for rerouting in distinct
        for successor in _successors(plan, rerouting)
    ]
    return [each for each in dict.fromkeys(found) if each.source.name != each.successor.name]


def takeovers(plan: Plan) -> list[Takeover]:
    addresses = plan.addresses
    return [
        Takeover(cluster, addresses[each])
        for cluster in clusters(plan)
        if not cluster.hands_over
        for each in sorted(cluster.planned_allocation_ids() & addresses.keys())
        if addresses[each].interface_id not in ("", *cluster.interface_ids(), *servers.gateways_by_interface(plan))
    ]


def clusters_losing_to_gateways(plan: Plan) -> list[Cluster]:
    """Return the clusters with an egress IP that a new NAT gateway gets, even if it is already disassociated."""
    wanted = {each for gateway in plan.new_gateways() for each in allocation_ids(gateway.after)}
    return [each for each in clusters(plan) if each.current_allocation_ids() & wanted]


def occupied_addresses(plan: Plan) -> list[Address]:
    """Return the Elastic IPs that a new NAT gateway needs, and that something else has."""
    addresses = plan.addresses
    wanted = [
        each
        for gateway in plan.new_gateways()
        for each in allocation_ids(gateway.after)
        if each in addresses and not _is_freed_by_replacement(gateway, addresses[each])
    ]
    return [addresses[each] for each in dict.fromkeys(wanted) if addresses[each].association_id]


def cluster_with(plan: Plan, interface_id: str) -> Cluster | None:
    return _clusters_by_interface(plan).get(interface_id)


def unchanged(plan: Plan, routes: Iterable[dependents.Route]) -> list[dependents.Route]:
    """Return the routes that the plan neither repoints nor deletes."""
    changed, deleted_tables = _route_changes(plan)
    return [each for each in routes if each.key not in changed and each.table_id not in deleted_tables]


@functools.cache
def _route_changes(plan: Plan) -> tuple[set[RouteKey], set[str]]:
    return {each.key for each in plan.reroutings()} | plan.deleted_routes(), plan.deleted_tables()


@functools.cache
def _clusters_by_interface(plan: Plan) -> dict[str, Cluster]:
    return {interface_id: each for each in clusters(plan) for interface_id in each.interface_ids()}


def _is_freed_by_replacement(gateway: Change, address: Address) -> bool:
    return (
        gateway.actions == ["delete", "create"] and gateway.before.get("network_interface_id") == address.interface_id
    )


def _retired_by_unknown_addresses(plan: Plan) -> Iterator[Retirement]:
    """Assume that an address that is not in the state belongs to the NAT instance whose routes its cluster gets."""
    for cluster in clusters(plan):
        foreign = cluster.planned_allocation_ids() - cluster.current_allocation_ids() - plan.addresses.keys()
        if foreign or (cluster.has_unknown_address and doubts.is_relayed(plan, doubts.ADDRESS)):
            sources = {each.source for each in plan.reroutings() if each.module == cluster.module}
            for source in sorted(sources - cluster.interface_ids()):
                if source.startswith("eni-"):
                    yield Retirement(_nat_with(plan, source), f"would lose its address to {cluster.module}")


def _disrupted(plan: Plan) -> Iterator[Retirement]:
    """Yield the possible NATs that a change disrupts. Only AWS knows all routes that lead to them."""
    for each in disruptions(plan):
        nat = victim(plan, each)
        is_server = each.loss is Loss.ITSELF and each.change.type != "aws_nat_gateway"
        if not is_server or servers.forwards(plan, nat.target_ids):
            yield Retirement(nat, each.fate, each.change.address)


def _is_inner_interface(plan: Plan, target_id: str) -> bool:
    """Return whether this is an ENI without an address, whose loss does not affect its instance's other ENIs."""
    return target_id.startswith("eni-") and not servers.has_address(plan, target_id)


def _successors(plan: Plan, rerouting: Rerouting) -> list[Nat]:
    """Return the NATs to which a route may lead after `apply`."""
    if rerouting.is_to_gateway and rerouting.target:
        return [_nat_with(plan, rerouting.target)]
    # A cluster's own route can have an unknown gateway too, because of a possible bypass.
    for cluster in clusters(plan):
        if rerouting.module == cluster.module or rerouting.target in cluster.interface_ids():
            return [_planned(cluster)]
    if rerouting.is_to_gateway:
        return [Nat(each.address, frozenset(), (each.after.get("subnet_id") or "",)) for each in plan.new_gateways()]
    return []


def _nat_with(plan: Plan, target_id: str) -> Nat:
    """Return the existing NAT that has this ID or ENI."""
    if cluster := cluster_with(plan, target_id):
        return _current(cluster)
    if gateway := _gateways_by_id(plan).get(target_id):
        return _gateway(gateway)
    subnet_id = plan.find(target_id, "aws_nat_gateway", "aws_network_interface").get("subnet_id") or ""
    return Nat(target_id, frozenset({target_id}), (subnet_id,))


def _holder(plan: Plan, address: Address) -> Nat:
    """Return the NAT that has an address."""
    if cluster := cluster_with(plan, address.interface_id):
        return _current(cluster)
    return _server(plan, address.interface_id)


def _server(plan: Plan, target_id: str) -> Nat:
    """Return the whole server of an instance or ENI, because it may get its clients on another ENI.

    EC2 names the instance in each route to one of its ENIs. An inline route in the state names only the ENI.
    """
    ids = servers.ids_of(plan, target_id)
    instance_id = servers.instance_with(plan, target_id)
    has_several_enis = len(ids - {instance_id}) > 1
    return Nat(
        name=instance_id or target_id,
        target_ids=ids,
        subnet_ids=(servers.subnet_of(plan, target_id),),
        spans_vpcs=bool(instance_id) and (has_several_enis or servers.forwards(plan, ids)),
        is_ordinary=servers.is_ordinary(plan, ids),
    )


@functools.cache
def _gateways_by_id(plan: Plan) -> dict[str, Change]:
    return {each.before["id"]: each for each in plan.of_type("aws_nat_gateway") if each.before}


def _gateway(change: Change) -> Nat:
    subnet_id = change.before.get("subnet_id") or ""
    table_id = change.before.get("route_table_id") or ""
    return Nat(change.address, frozenset({change.before["id"]}), (subnet_id,), table_id=table_id)


def _current(cluster: Cluster) -> Nat:
    admitted = tuple(cluster.current_clients() or EVERYONE)
    return Nat(cluster.module, frozenset(cluster.interface_ids()), tuple(cluster.current_subnet_ids()), admitted)


def _planned(cluster: Cluster) -> Nat:
    clients = cluster.planned_clients()
    admitted = None if clients is None else tuple(clients)
    return Nat(cluster.module, frozenset(cluster.interface_ids()), tuple(cluster.planned_subnet_ids()), admitted)
