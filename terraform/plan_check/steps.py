# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what a plan does to NATs: which ones it retires, and between which ones it moves clients."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from _evernat_core import dependents
from _evernat_core.routes import DEFAULT_ROUTE_CIDR
from plan_check import state_tables
from plan_check.clusters import Cluster, clusters, is_of_cluster
from plan_check.plan import Address, Change, Plan, Rerouting, allocation_ids, instance_of

EVERYONE = (DEFAULT_ROUTE_CIDR,)
ADDRESS_TYPES = ("aws_eip_association", "aws_eip")


class Nat(NamedTuple):
    """A NAT gateway, a cluster or another NAT instance."""

    name: str
    target_ids: frozenset[str]  # by which routes lead to it
    subnet_ids: tuple[str, ...]  # an empty string stands for a subnet that the plan does not show
    admitted: tuple[str, ...] | None = EVERYONE  # None if the plan does not show its clients
    table_id: str = ""  # of a regional gateway, which has no subnet


class Retirement(NamedTuple):
    """A NAT that stops working. `fate` completes a sentence that begins with its name."""

    nat: Nat
    fate: str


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
    return [*dict.fromkeys(nats)]


def retirements(plan: Plan) -> list[Retirement]:
    found = [Retirement(_gateway(each), "would be deleted") for each in plan.deleted("aws_nat_gateway")]
    for takeover in takeovers(plan):
        found.append(Retirement(_holder(plan, takeover.address), f"would lose {takeover.address.public_ip}"))
    for cluster in clusters_losing_to_gateways(plan):
        found.append(Retirement(_current(cluster), "would lose its egress IP to a NAT gateway"))
    found += _retired_by_unknown_addresses(plan)
    found += _deleted_instances(plan)
    found += _disconnected_interfaces(plan)
    return [*{each.nat: each for each in found}.values()]


def handovers(plan: Plan) -> list[Handover]:
    found = [
        Handover(_nat_with(plan, rerouting.source), successor)
        for rerouting in plan.reroutings()
        for successor in _successors(plan, rerouting)
    ]
    return [each for each in dict.fromkeys(found) if each.source.name != each.successor.name]


def takeovers(plan: Plan) -> list[Takeover]:
    addresses = plan.addresses()
    return [
        Takeover(cluster, addresses[each])
        for cluster in clusters(plan)
        if not cluster.hands_over
        for each in sorted(cluster.planned_allocation_ids() & addresses.keys())
        if addresses[each].interface_id not in ("", *cluster.interface_ids(), *gateway_interface_ids(plan))
    ]


def clusters_losing_to_gateways(plan: Plan) -> list[Cluster]:
    """Return the clusters with an egress IP that a new NAT gateway gets, even if it is already disassociated."""
    wanted = {each for gateway in plan.new_gateways() for each in allocation_ids(gateway.after)}
    return [each for each in clusters(plan) if each.current_allocation_ids() & wanted]


def occupied_addresses(plan: Plan) -> list[Address]:
    """Return the Elastic IPs that a new NAT gateway needs, and that something else has."""
    addresses = plan.addresses()
    wanted = [
        each
        for gateway in plan.new_gateways()
        for each in allocation_ids(gateway.after)
        if each in addresses and not _is_freed_by_replacement(gateway, addresses[each])
    ]
    return [addresses[each] for each in dict.fromkeys(wanted) if addresses[each].association_id]


def gateway_interface_ids(plan: Plan) -> set[str]:
    return {each.get("network_interface_id") or "" for each in plan.existing("aws_nat_gateway")} - {""}


def cluster_with(plan: Plan, interface_id: str) -> Cluster | None:
    return next((each for each in clusters(plan) if interface_id in each.interface_ids()), None)


def unchanged(plan: Plan, routes: Iterable[dependents.Route]) -> list[dependents.Route]:
    """Return the routes that the plan neither repoints nor deletes."""
    changed = {each.key for each in plan.reroutings()} | plan.deleted_routes()
    deleted_tables = plan.deleted_tables()
    return [each for each in routes if each.key not in changed and each.table_id not in deleted_tables]


def _is_freed_by_replacement(gateway: Change, address: Address) -> bool:
    return (
        gateway.actions == ["delete", "create"] and gateway.before.get("network_interface_id") == address.interface_id
    )


def _retired_by_unknown_addresses(plan: Plan) -> Iterator[Retirement]:
    """Assume that an address that is not in the state belongs to the NAT instance whose routes its cluster gets."""
    for cluster in clusters(plan):
        if cluster.planned_allocation_ids() - cluster.current_allocation_ids() - plan.addresses().keys():
            sources = {each.source for each in plan.reroutings() if each.module == cluster.module}
            for source in sorted(sources - cluster.interface_ids()):
                if source.startswith("eni-"):
                    yield Retirement(_nat_with(plan, source), f"would lose its address to {cluster.module}")


def _deleted_instances(plan: Plan) -> Iterator[Retirement]:
    """Yield the deleted instances and ENIs that can forward. Only AWS knows all routes that lead to them."""
    tables = state_tables.current(plan)
    attachments = (each for eni in _forwarding_enis(plan) for each in eni.before.get("attachment") or ())
    attached_to = {each.get("instance") for each in attachments}
    for change in plan.deleted("aws_instance", "aws_spot_instance_request", "aws_network_interface"):
        keys = ("id", "spot_instance_id", "primary_network_interface_id")
        target_ids = frozenset(change.before[key] for key in keys if change.before.get(key))
        can_forward = change.before.get("source_dest_check") is False or target_ids & attached_to
        if can_forward or dependents.routes_to(target_ids, tables):
            yield Retirement(Nat(change.address, target_ids, (change.before.get("subnet_id", ""),)), "would be deleted")


def _disconnected_interfaces(plan: Plan) -> Iterator[Retirement]:
    """Yield the ENIs outside the clusters that lose their instance or their Elastic IP for good."""
    for change in plan.deleted("aws_autoscaling_group", "aws_network_interface_attachment", *ADDRESS_TYPES):
        if change.remains or is_of_cluster(plan, change):
            continue
        interface_ids = [change.before.get("network_interface_id") or change.before.get("network_interface")]
        if change.type == "aws_autoscaling_group" and change.module:  # the root module may have unrelated groups
            interface_ids = [eni.before["id"] for eni in _forwarding_enis(plan) if eni.module == change.module]
        for each in interface_ids:
            if each and not cluster_with(plan, each) and each not in gateway_interface_ids(plan):
                nat = _server_with(plan, each)
                if change.type in ADDRESS_TYPES:
                    nat = _whole_instance(plan, nat, each, instance_of(change.before))
                yield Retirement(nat, f"would lose {change.address}")


def _server_with(plan: Plan, interface_id: str) -> Nat:
    """Return a possible NAT instance. A primary ENI is rarely in the state, so its instance supplies the subnet."""
    nat = _nat_with(plan, interface_id)
    for instance in plan.existing("aws_instance", "aws_spot_instance_request"):
        if instance.get("primary_network_interface_id") == interface_id and instance.get("subnet_id"):
            return nat._replace(subnet_ids=(instance["subnet_id"],))
    return nat


def _forwarding_enis(plan: Plan) -> list[Change]:
    return [each for each in plan.of_type("aws_network_interface") if each.before.get("source_dest_check") is False]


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
    for gateway in plan.of_type("aws_nat_gateway"):
        if gateway.before.get("id") == target_id:
            return _gateway(gateway)
    subnet_id = plan.find(target_id, "aws_nat_gateway", "aws_network_interface").get("subnet_id") or ""
    return Nat(target_id, frozenset({target_id}), (subnet_id,))


def _holder(plan: Plan, address: Address) -> Nat:
    """Return the NAT that has an address."""
    nat = _nat_with(plan, address.interface_id)
    if cluster_with(plan, address.interface_id):
        return nat
    return _whole_instance(plan, nat, address.interface_id, address.instance_id)


def _whole_instance(plan: Plan, nat: Nat, interface_id: str, instance_id: str) -> Nat:
    """Extend the ENI that has an address to its instance, which may get its clients on another ENI.

    EC2 names the instance in each route to one of its ENIs. An inline route in the state names only the ENI.
    """
    attachments = plan.attachments()
    instance_id = instance_id or attachments.get(interface_id, "")
    if not instance_id:
        return nat
    interface_ids = {each for each in attachments if attachments[each] == instance_id}
    return nat._replace(name=instance_id, target_ids=nat.target_ids | {instance_id, *interface_ids})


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
