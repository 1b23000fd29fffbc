# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The provision role's variables, and what follows from them alone. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    escape_filter,
)

Settings = Mapping[str, Any]


def replaces_hosts(wanted: Settings) -> bool:
    """Return whether Auto Scaling should replace lost hosts. AWS fencing rules that out: a fenced host seems lost."""
    return bool(wanted["replace_hosts"]) and wanted["fencing"] != "aws"


def is_absent(host: Settings) -> bool:
    """Return whether an entry of provision_hosts is absent: it has no instance, but its clients are still served."""
    return host.get("state") == "absent"


def discovery_filters(wanted: Settings) -> dict[str, Any]:
    """Return the EC2 filters, by resource type, with which discovery finds the resources that the variables name."""
    vpcs = [{"vpc-id": wanted["vpc_id"]}] if wanted["vpc_id"] else []
    if wanted["network"]:
        vpcs.append({"tag:Name": wanted["name"], "cidr": wanted["network"]["cidr"]})
    subnets = [wanted["subnet_id"], *(host.get("subnet_id") for host in wanted["hosts"])]
    owner = wanted["image_owner"]
    owner_filter = "owner-id" if owner.isdigit() or owner == "self" else "owner-alias"
    image = {owner_filter: owner, "name": wanted["image_name"], "state": "available"}
    return {
        "Vpcs": [*vpcs, *_by_tags(wanted["vpc_tags"])],
        "Subnets": [{"subnet-id": each} for each in dict.fromkeys(subnets) if each] + _by_tags(wanted["subnet_tags"]),
        "InstanceTypes": [{"instance-type": wanted["instance_type"]}],
        "Images": [{"image-id": wanted["image_id"]} if wanted["image_id"] else image],
        "KeyPairs": [{"key-name": escape_filter(wanted["key_name"] or wanted["name"])}] if wanted["use_key"] else [],
        "private_ips": consecutive_addresses(wanted.get("eni_ip") or "", wanted["eni_ip_count"]),
        "volumes": bool(wanted["tags"]),
    }


def _by_tags(tags: Mapping[str, Any]) -> list[dict[str, str]]:
    return [pair_info.tag_filters(tags)] if tags else []


def consecutive_addresses(first: str, count: int) -> list[str]:
    """Return `count` consecutive IP addresses starting at `first`, or an empty list if `first` is empty."""
    start, _dot, last = first.rpartition(".")
    return [f"{start}.{int(last) + more}" for more in range(count)] if first else []
