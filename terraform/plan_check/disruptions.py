# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the changes that can take an address or an ENI from a gateway, a server or a cluster, or that stop it.

A change of such a resource counts unless it is known to be harmless. The routes decide whether the target is a NAT.
"""

from __future__ import annotations

import enum
import functools
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from plan_check import claims, servers
from plan_check.clusters import Cluster, clusters, is_of_cluster
from plan_check.plan import INSTANCE_TYPES, Change, Json, Plan, holder_of, instance_id_of, values_of

HARMLESS = {
    "tag",
    "tags",
    "tags_all",
    "volume_tags",
    "region",  # another Region replaces the resource
    "timeouts",
    # Instances and ENIs
    "credit_specification",
    "description",
    "disable_api_stop",
    "disable_api_termination",
    "ebs_block_device",
    "force_destroy",
    "get_password_data",
    "iam_instance_profile",
    "instance_initiated_shutdown_behavior",
    "ipv6_address_count",
    "ipv6_address_list",
    "ipv6_addresses",
    "maintenance_options",
    "metadata_options",
    "monitoring",
    "root_block_device",
    "security_groups",
    "user_data_replace_on_change",
    "vpc_security_group_ids",
    # NAT gateways. These follow the Elastic IPs.
    "regional_nat_gateway_address",
    "secondary_private_ip_address_count",
    "secondary_private_ip_addresses",
    # Auto Scaling groups
    "default_cooldown",
    "enabled_metrics",
    "force_delete",
    "health_check_grace_period",
    "instance_refresh",
    "wait_for_capacity_timeout",
}
# Lists that can gain items.
EXTENSIBLE = {
    "attachment",
    "availability_zone_address",
    "private_ip_list",
    "private_ips",
    "secondary_allocation_ids",
    "secondary_private_ips",
}
# These affect a group's running instances only through an instance refresh.
GROUP_TEMPLATES = {"launch_configuration", "launch_template", "mixed_instances_policy"}


class Loss(enum.Enum):
    ITSELF = enum.auto()  # the gateway, instance or ENI is deleted or changed
    INSTANCE = enum.auto()  # the instance stops, or the ENI is detached from it
    ADDRESS = enum.auto()
    DISPLACED = enum.auto()  # another address arrives, and displaces any that the target has


class Disruption(NamedTuple):
    """What a change does to a gateway, an ENI or an instance. `fate` completes a sentence about that target."""

    change: Change
    target_id: str
    loss: Loss
    fate: str


@functools.cache
def disruptions(plan: Plan) -> list[Disruption]:
    found: list[Disruption] = []
    for change in plan.pending():
        found += _of_itself(change)
        if not is_of_cluster(plan, change):
            found += _of_former_holder(plan, change)
            found += _of_stop(change)
            found += _of_claims(plan, change)
    for cluster in clusters(plan):
        found += _within(cluster)
    return [each for each in found if each.target_id]


def _of_itself(change: Change) -> Iterator[Disruption]:
    if change.type not in ("aws_nat_gateway", "aws_network_interface", *INSTANCE_TYPES):
        return
    target_id = instance_id_of(change.before)
    if change.is_deleted:
        yield Disruption(change, target_id, Loss.ITSELF, "would be deleted")
    elif names := _risky_updates(change):
        yield Disruption(change, target_id, Loss.ITSELF, f"could be interrupted by the change of {' and '.join(names)}")


def _of_former_holder(plan: Plan, change: Change) -> Iterator[Disruption]:
    """Yield the targets to which a resource gives an address or an instance today."""
    if not change.is_deleted and not _risky_updates(change):
        return
    before = change.before
    fate = f"would lose {change.address}"
    if change.type == "aws_eip":
        yield Disruption(change, servers.holders(plan).get(before.get("id", ""), ""), Loss.ADDRESS, fate)
    elif change.type == "aws_eip_association":
        holder = holder_of(before) or servers.holders(plan).get(before.get("allocation_id", ""), "")
        yield Disruption(change, holder, Loss.ADDRESS, fate)
    elif change.type == "aws_nat_gateway_eip_association":
        yield Disruption(change, before.get("nat_gateway_id", ""), Loss.ADDRESS, fate)
    elif change.type == "aws_network_interface_attachment":
        yield Disruption(change, before.get("network_interface_id", ""), Loss.INSTANCE, fate)
    elif change.type == "aws_autoscaling_group":
        for target_id in sorted({*_forwarding_enis(plan).get(change.module, ()), *_named_by_group(plan, before)}):
            yield Disruption(change, target_id, Loss.INSTANCE, f"could lose its instance in {change.address}")


def _of_stop(change: Change) -> Iterator[Disruption]:
    fate = f"could be stopped by {change.address}"
    if claims.stops_instance(change):
        yield Disruption(change, change.after.get("instance_id", ""), Loss.INSTANCE, fate)
    elif change.is_deleted and change.before.get("stop_instance_before_detaching"):  # an aws_volume_attachment
        yield Disruption(change, change.before.get("instance_id", ""), Loss.INSTANCE, fate)


def _of_claims(plan: Plan, change: Change) -> Iterator[Disruption]:
    """Yield the targets whose address or ENI a resource gets, and the one to which it gives an address."""
    receiver = claims.receiver(change)
    holders = {servers.holders(plan).get(each, "") for each in claims.addresses(change)}
    stays = bool(receiver) and any(servers.is_same(plan, holder, receiver) for holder in holders)
    if stays and not change.after.get("private_ip_address"):
        return
    for holder in sorted(holders):
        yield Disruption(change, holder, Loss.ADDRESS, f"could lose its address to {change.address}")
    yield Disruption(change, receiver, Loss.DISPLACED, f"could get another address from {change.address}")
    for interface_id in sorted(claims.interfaces(change)):
        owner = plan.attachments.get(interface_id)
        if not owner or owner != change.after.get("instance_id"):
            yield Disruption(change, interface_id, Loss.INSTANCE, f"could lose its ENI to {change.address}")
    if change.type == "aws_autoscaling_group":
        for target_id in sorted(_named_by_group(plan, change.after) - _named_by_group(plan, change.before)):
            yield Disruption(change, target_id, Loss.INSTANCE, f"could be displaced by an instance of {change.address}")


def _within(cluster: Cluster) -> Iterator[Disruption]:
    """Yield the ENIs that a cluster leaves without an egress IP or an instance. It can exchange either safely."""
    interfaces = {each.key: each.before.get("id", "") for each in cluster.resources("aws_network_interface", "nat")}
    addresses = [*cluster.resources("aws_eip", "nat"), *cluster.resources("terraform_data", "external_ip")]
    served = {each.key for each in addresses if each.remains}
    for each in addresses:
        if each.is_deleted and each.key not in served:
            yield Disruption(each, interfaces.get(each.key, ""), Loss.ADDRESS, f"would lose {each.address}")
    for each in cluster.resources("aws_eip_association"):
        interface_id = holder_of(each.before)
        is_displaced = each.actions == ["create", "delete"] and holder_of(each.after) == interface_id
        if each.is_deleted and not is_displaced:
            yield Disruption(each, interface_id, Loss.ADDRESS, f"would lose {each.address}")
    groups = [each for each in cluster.resources("aws_autoscaling_group") if each.before]
    if groups and all(each.is_deleted for each in groups):
        for interface_id in interfaces.values():
            yield Disruption(groups[0], interface_id, Loss.INSTANCE, f"would lose all instances of {cluster.module}")


def _risky_updates(change: Change) -> list[str]:
    """Return the attributes that an in-place update changes, except those that are known to be harmless."""
    if change.actions != ["update"]:
        return []
    changed = change.changed_attributes()
    risky = {name for name in changed - HARMLESS if not _is_gain(change, name)}
    if change.type == "aws_autoscaling_group":
        refresh = change.after.get("instance_refresh")
        if not refresh and change.unknown.get("instance_refresh") is not True:
            return sorted(risky - GROUP_TEMPLATES)
        risky |= changed & {*values_of(refresh, "triggers")}
    return sorted(risky)


def _is_gain(change: Change, name: str) -> bool:
    if name == "source_dest_check":
        return change.after.get(name) is False
    return name in EXTENSIBLE and all(each in (change.after.get(name) or ()) for each in change.before.get(name) or ())


def _named_by_group(plan: Plan, group: Json) -> set[str]:
    """Return the ENIs that a group's launch template names, and the holders of the addresses that it names."""
    found = set()
    for template_id in values_of([group.get(name) for name in GROUP_TEMPLATES], "id", "launch_template_id"):
        for each in claims.named_ids(plan.find(template_id, "aws_launch_template")):
            found.add(each if each.startswith("eni-") else servers.holders(plan).get(each, ""))
    return found


@functools.cache
def _forwarding_enis(plan: Plan) -> dict[str, list[str]]:
    """Return the ENIs that forward, by module. The root module is left out, because it may have unrelated groups."""
    found = defaultdict(list)
    for each in plan.of_type("aws_network_interface"):
        if each.module and each.before and servers.forwards(plan, {each.before["id"]}):
            found[each.module].append(each.before["id"])
    return found
