# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which existing Elastic IPs, ENIs and instances a new or changed resource begins to use."""

from __future__ import annotations

import re

from plan_check.plan import INSTANCE_TYPES, Change, Json, holder_of, user_data, values_of

LAUNCHING_TYPES = ("aws_launch_template", *INSTANCE_TYPES)
INTERFACE_BLOCKS = ("network_interface", "network_interfaces", "primary_network_interface")
ADDRESS_ARGUMENTS = ("allocation_id", "allocation_ids", "address_allocation_ids", "secondary_allocation_ids")


def addresses(change: Change) -> set[str]:
    """Return the allocation IDs and public IPs that a resource of any type would get."""
    if change.type in ("aws_eip", "aws_eip_domain_name"):  # these only describe their address
        return set()
    if change.type == "aws_eip_association":
        return {*values_of(_new_values(change), "allocation_id", "public_ip")}
    named = {each for each in _newly_named(change) if each.startswith("eipalloc-")}
    return named | ({*values_of(change.after, *ADDRESS_ARGUMENTS)} - {*values_of(change.before, *ADDRESS_ARGUMENTS)})


def interfaces(change: Change) -> set[str]:
    """Return the ENIs that a resource would attach to an instance."""
    if change.type == "aws_network_interface_attachment":
        return {*values_of(_new_values(change), "network_interface_id")}
    return {each for each in _newly_named(change) if each.startswith("eni-")}


def receiver(change: Change) -> str:
    """Return the ENI or instance with which an Elastic IP would be associated, or an empty string."""
    if change.type not in ("aws_eip", "aws_eip_association"):
        return ""
    return holder_of(_new_values(change))


def stops_instance(change: Change) -> bool:
    return change.type == "aws_ec2_instance_state" and change.remains and change.after.get("state") != "running"


def named_ids(launcher: Json) -> set[str]:
    """Return the ENIs and Elastic IPs in an instance or launch template. A NAT's boot script takes those it names."""
    attached = values_of([launcher.get(name) for name in INTERFACE_BLOCKS], "network_interface_id")
    return {*attached, *re.findall(r"\b(?:eni|eipalloc)-\w+", user_data(launcher))}


def _new_values(change: Change) -> Json:
    """Return the attributes that `apply` sets. An update keeps an address's old ENI next to its new instance."""
    if change.is_created:
        return change.after
    return {name: change.after.get(name) for name in change.changed_attributes()}


def _newly_named(change: Change) -> set[str]:
    if change.type not in LAUNCHING_TYPES:
        return set()
    return named_ids(change.after) - named_ids(change.before)
