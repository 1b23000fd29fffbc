# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find in the state which ENIs form a server, what has each address, and which servers can be a NAT."""

from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Collection

from plan_check import state_tables
from plan_check.clusters import clusters
from plan_check.plan import INSTANCE_TYPES, Json, Plan, allocation_ids, holder_of, instance_id_of


@functools.cache
def holders(plan: Plan) -> dict[str, str]:
    """Return the gateway, ENI or instance that has each Elastic IP, by allocation ID and by public IP.

    A cluster's egress IP that is not associated counts as being on one of its ENIs.
    """
    found = {}
    for cluster in clusters(plan):
        found.update(dict.fromkeys(cluster.current_allocation_ids(), min(cluster.interface_ids(), default="")))
    for each in plan.existing("aws_eip_association", "aws_nat_gateway_eip_association"):
        if holder := each.get("nat_gateway_id") or holder_of(each):
            found.update({each[key]: holder for key in ("allocation_id", "public_ip") if each.get(key)})
    for address in plan.addresses.values():
        holder = address.interface_id or address.instance_id or found.get(address.id, "")
        found[address.id] = found[address.public_ip] = holder
    gateways = gateways_by_interface(plan)
    found = {address: gateways.get(holder, holder) for address, holder in found.items()}
    for gateway in plan.existing("aws_nat_gateway"):
        for allocation_id in allocation_ids(gateway):
            found[allocation_id] = found.get(allocation_id) or gateway["id"]
    return found


@functools.cache
def gateways_by_interface(plan: Plan) -> dict[str, str]:
    gateways = plan.existing("aws_nat_gateway")
    return {each["network_interface_id"]: each["id"] for each in gateways if each.get("network_interface_id")}


def instance_with(plan: Plan, target_id: str) -> str:
    """Return the instance that has this ID or ENI, or an empty string."""
    return plan.attachments.get(target_id, "") if target_id.startswith("eni-") else target_id


def ids_of(plan: Plan, target_id: str) -> frozenset[str]:
    """Return the IDs of a whole server, given that of its instance or of one of its ENIs."""
    instance_id = instance_with(plan, target_id)
    return frozenset({target_id, instance_id, *_interfaces(plan).get(instance_id, ())} - {""})


def subnet_of(plan: Plan, target_id: str) -> str:
    """Return the subnet of an instance or ENI, or an empty string. A primary ENI is rarely in the state itself."""
    instance = _instances(plan).get(instance_with(plan, target_id), {})
    is_primary = target_id in (instance_id_of(instance), instance.get("primary_network_interface_id"))
    if is_primary and instance.get("subnet_id"):
        return str(instance["subnet_id"])
    return plan.find(target_id, "aws_network_interface").get("subnet_id") or ""


def is_same(plan: Plan, holder: str, receiver: str) -> bool:
    """Return whether an address stays where it is. An instance as the receiver stands for its primary ENI."""
    primary = _instances(plan).get(receiver, {}).get("primary_network_interface_id")
    return holder in (receiver, primary)


def has_address(plan: Plan, interface_id: str) -> bool:
    """Return whether an ENI has an Elastic IP, or is a primary one, which can have an auto-assigned address."""
    instance = _instances(plan).get(instance_with(plan, interface_id), {})
    return interface_id in _holder_ids(plan) or interface_id == instance.get("primary_network_interface_id")


def with_elastic_ip(plan: Plan) -> set[str]:
    """Return all IDs of the servers and clusters whose Elastic IP the state shows."""
    found = {each for holder in _holder_ids(plan) for each in ids_of(plan, holder)}
    return found.union(*(each.interface_ids() for each in clusters(plan)))


def forwards(plan: Plan, ids: Collection[str]) -> bool:
    """Return whether the state shows that one of these instances or ENIs can forward, or that a route leads to it."""
    checks = _source_dest_checks(plan)
    return any(checks.get(each) is False for each in ids) or bool(state_tables.index(plan).routes_to(ids))


def is_ordinary(plan: Plan, ids: Collection[str]) -> bool:
    """Return whether the state shows that a server does not forward."""
    return not forwards(plan, ids) and any(_source_dest_checks(plan).get(each) for each in ids)


@functools.cache
def _holder_ids(plan: Plan) -> set[str]:
    associated = map(holder_of, plan.existing("aws_eip_association"))
    return {*holders(plan).values(), *associated} - {""}


@functools.cache
def _instances(plan: Plan) -> dict[str, Json]:
    return {instance_id_of(each): each for each in plan.existing(*INSTANCE_TYPES) if instance_id_of(each)}


@functools.cache
def _interfaces(plan: Plan) -> dict[str, list[str]]:
    found = defaultdict(list)
    for interface_id, instance_id in plan.attachments.items():
        found[instance_id].append(interface_id)
    return found


@functools.cache
def _source_dest_checks(plan: Plan) -> dict[str, bool]:
    resources = plan.existing("aws_network_interface", *INSTANCE_TYPES)
    known = (each for each in resources if each.get("source_dest_check") is not None)
    return {instance_id_of(each): each["source_dest_check"] for each in known}
