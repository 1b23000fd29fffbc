# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Convert discovered VPC resources to the snake_case format of the amazon.aws info modules.

The subnet and route checks on the control node expect that format. No I/O.

PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible.module_utils.common.dict_transformations import camel_dict_to_snake_dict

AwsObjects = list[dict[str, Any]]


def describe(resources: Mapping[str, Any]) -> dict[str, Any]:
    """Convert the VPC resources that discovery.py found, by resource type."""
    return {
        "vpcs": _with_ids(resources["vpcs"], "vpc_id"),
        "subnets": _with_ids(resources["subnets"], "subnet_id"),
        "route_tables": _with_ids(resources["tables"], "route_table_id"),
        "network_acls": _snake_case(resources["network_acls"]),
        "block_public_access_exclusions": _snake_case(resources["exclusions"]),
        "encryption_controls": _snake_case(resources.get("encryption_controls")),
    }


def is_blocked(subnets: Iterable[Mapping[str, Any]]) -> bool:
    """Return whether VPC Block Public Access is on for any of the subnets."""
    states = (subnet.get("BlockPublicAccessStates") or {} for subnet in subnets)
    return any(state.get("InternetGatewayBlockMode") not in (None, "off") for state in states)


def _with_ids(resources: AwsObjects, key: str) -> AwsObjects:
    converted = (
        _snake_case([{name: value for name, value in each.items() if name != "Tags"} for each in resources]) or []
    )
    return [{**each, "id": each[key]} for each in converted]


def _snake_case(resources: AwsObjects | None) -> AwsObjects | None:
    return None if resources is None else [camel_dict_to_snake_dict(each) for each in resources]
