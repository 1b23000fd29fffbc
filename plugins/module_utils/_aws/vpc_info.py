# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A VPC in the form of amazon.aws's modules. No I/O. This module util is PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, Optional

from ansible.module_utils.common.dict_transformations import camel_dict_to_snake_dict

Found = list[dict[str, Any]]


def describe(found: Mapping[str, Any]) -> dict[str, Any]:
    """EC2's answers by kind, in the form of amazon.aws's modules."""
    return {
        "vpcs": _listed(found["vpcs"], "vpc_id"),
        "subnets": _listed(found["subnets"], "subnet_id"),
        "route_tables": _listed(found["tables"], "route_table_id"),
        "network_acls": _plain(found["network_acls"]),
        "block_public_access_exclusions": _plain(found["exclusions"]),
        "encryption_controls": _plain(found.get("encryption_controls")),
    }


def is_blocked(subnets: Iterable[Mapping[str, Any]]) -> bool:
    """Whether VPC Block Public Access is on."""
    states = (subnet.get("BlockPublicAccessStates") or {} for subnet in subnets)
    return any(state.get("InternetGatewayBlockMode") not in (None, "off") for state in states)


def _listed(found: Found, key: str) -> Found:
    plain = _plain([{name: value for name, value in each.items() if name != "Tags"} for each in found]) or []
    return [{**each, "id": each[key]} for each in plain]


def _plain(found: Optional[Found]) -> Optional[Found]:
    return None if found is None else [camel_dict_to_snake_dict(each) for each in found]
