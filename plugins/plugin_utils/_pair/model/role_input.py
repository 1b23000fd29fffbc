# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build the input of the roles that configure a cluster's hosts. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import host_access, host_vars
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Pair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.settings import (
    HostEntry,
    is_absent,
)


def document(pair: Pair) -> dict[str, Any]:
    """Return the cluster document that host_vars.py describes. The cluster must be complete."""
    return {
        "name": pair.name,
        "region": pair.found["region"],
        "hosts_replaced": all(map(pair.replacement.is_replaced, pair.host_names)),
        "client_cidrs": pair.client_cidrs_for_nodes,
        "auto_client_tables": pair.auto_client_tables,
        "security_group_ids": [
            group["GroupId"]
            for group in pair.found["groups"]
            if group["GroupName"] == f"{pair.name}-nat" and pair_info.pair_of(group) == pair.name
        ],
        # In a shared VPC, the hosts must not wait for routes that only the owner can create.
        "route_table_ids": [t for t in pair.route_table_ids if not pair.owner or t in pair.routed_table_ids],
        "nodes": [{**_node(pair, host), **pair.zone_of(host)} for host in pair.wanted["hosts"]],
        **pair.shared_interface(),
        **({"nat64": True, "client_ipv6_cidrs": pair.client_ipv6_cidrs} if pair.has_nat64 else {}),
    }


def _node(pair: Pair, host: HostEntry) -> dict[str, Any]:
    name = pair.full_name(host)
    if is_absent(host):
        return {"name": name, "state": "absent"}
    instance = pair.instances[name]
    return {
        "name": name,
        "address": instance["PrivateIpAddress"],
        "second_address": host.get("second_address") or "",
        "instance_id": instance["InstanceId"],
        "zone": instance["Placement"]["AvailabilityZone"],
    }


def hosts(pair: Pair) -> list[dict[str, Any]]:
    """Return an inventory entry for each host that has an address, or none if the cluster is incomplete."""
    if not pair.is_complete():
        return []
    whole = document(pair)
    return [
        {
            "name": name,
            "ansible_host": address,
            "variables": {**host_vars.variables(whole, name), **_boot_variables(pair, name)},
        }
        for name in pair.host_names
        if (address := host_access.address_of(pair, name))
    ]


def _boot_variables(pair: Pair, host: str) -> dict[str, str]:
    if not pair.wanted["user_data"]:
        return {}
    return {host_vars.USER_DATA_BEGAN: str(pair.instances[host]["LaunchTime"])}
