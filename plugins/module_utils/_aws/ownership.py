# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Distinguish the AWS resources created by the Terraform module from those created by the Ansible role `provision`.

Both tools tag their resources with the cluster's name, so every lookup by that tag must separate its results with
`split`. Terraform's resources are recognized by the tag evernat:owner. The module's first version did not set that tag,
so its resources are recognized by their descriptions and generated names.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    HOST_TAG,
    LIVE_STATES,
    OWNER_TAG,
    PAIR_TAG,
    primary_interface,
    tags_of,
)

AwsObject = Mapping[str, Any]
Resources = dict[str, list[Any]]

LEGACY_OWNER = "terraform"  # used in place of the owner tag for resources from the module's first version
NAME_SUFFIX_PATTERN = "[0-9a-f]{26}"  # the suffix that Terraform appends to a name_prefix


def owner_of(resource: AwsObject) -> str:
    """Return the resource's owner tag, LEGACY_OWNER if only its name or description indicates Terraform, or ''."""
    tags = tags_of(resource)
    if OWNER_TAG in tags:
        return tags[OWNER_TAG] or LEGACY_OWNER
    name = re.escape(tags.get(PAIR_TAG) or tags.get(HOST_TAG, ""))
    profile = (resource.get("IamInstanceProfile") or {}).get("Arn", "").rpartition("/")[2]
    resource_name = resource.get("AutoScalingGroupName") or resource.get("LaunchTemplateName") or profile
    is_generated = re.fullmatch(f"{name}(-[a-h])?-{NAME_SUFFIX_PATTERN}", resource_name)
    descriptions = f"Hosts of {name}|Clients of {name}(-[a-h])?|Host {name}-[a-h]"
    is_described = re.fullmatch(descriptions, resource.get("Description") or "")
    return LEGACY_OWNER if name and (is_generated or is_described) else ""


def owners_by_interface(resources: Iterable[AwsObject]) -> dict[str, str]:
    """Return the owner of each Terraform ENI among the resources, by ID."""
    interfaces = (each for each in resources if "NetworkInterfaceId" in each and "AllocationId" not in each)
    return {each["NetworkInterfaceId"]: owner for each in interfaces if (owner := owner_of(each))}


def resolve_owner(resource: AwsObject, interface_owners: Mapping[str, str]) -> str:
    """Return the Terraform owner of a resource, or an empty string.

    An instance belongs to the owner of its primary ENI: it lacks the tag if it is older than an upgrade of the module.
    An Elastic IP belongs to the owner of the ENI that uses it, regardless of which tool allocated it.
    """
    interface = primary_interface(resource) or resource
    return interface_owners.get(interface.get("NetworkInterfaceId", "")) or owner_of(resource)


def split(found: Mapping[str, Sequence[AwsObject]]) -> tuple[Resources, Resources]:
    """Return the resources that are not Terraform's, and those that are. Both have the keys of `found`."""
    owners = owners_by_interface(each for resources in found.values() for each in resources)
    own: Resources = {kind: [] for kind in found}
    terraform: Resources = {kind: [] for kind in found}
    for kind, resources in found.items():
        for each in resources:
            (terraform if resolve_owner(each, owners) else own)[kind].append(each)
    return own, terraform


def cluster_owners(terraform: Mapping[str, Sequence[AwsObject]], name: str) -> list[str]:
    """Return the owners of the Terraform clusters with this name. EC2 lists terminated instances for another hour."""
    resources = [each for some in terraform.values() for each in some]
    owners = owners_by_interface(resources)
    named = [each for each in resources if name in (tags_of(each).get(PAIR_TAG), tags_of(each).get(HOST_TAG))]
    live = [each for each in named if not _is_instance(each) or each["State"]["Name"] in LIVE_STATES]
    # A cluster of another name may use an Elastic IP that has this name.
    return sorted({owner_of(each) if "AllocationId" in each else resolve_owner(each, owners) for each in live} - {""})


def describe_clusters(name: str, owners: Sequence[str]) -> str:
    """Return the start of a sentence that reports Terraform clusters with this name."""
    tagged = [f"{OWNER_TAG}={each}" for each in owners if each != LEGACY_OWNER]
    return f"A Terraform cluster named {name} exists in this region" + (f" ({', '.join(tagged)})" if tagged else "")


def _is_instance(resource: AwsObject) -> bool:
    return "InstanceId" in resource and isinstance(resource.get("State"), Mapping)
