# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What Pacemaker keeps running, by the settings of the role cluster. No I/O. PRIVATE to the collection.

The role's templates print it. The agents say what each parameter means (roles/cluster/files, `settings.py`).
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._router_plan import DETOUR_NET

Settings = Mapping[str, Any]

# Parameters of the agents that are variables of the role, with the same name.
OF_ALL = ("region", "endpoint")
OF_DATA_PATH = ("data_path", "repair", "replication")
OF_ENI = ("device_index", "detach_grace", "holddown")
OF_ROUTING = ("route_table", "rule_priority")
AHEAD = 300  # ms by which the watcher's answer is there before Corosync declares a host lost


def plan(settings: Settings, host: str) -> dict[str, Any]:
    """kept: the interface that the hosts share, or each of their services, as a resource and its watcher

    suffix      of the watcher's node attributes
    home        the host that has it where both could
    strangers   hosts that can't have it
    by_host     parameters that differ

    rehearsals: what a verification has this host's agents try

    node_ids: Corosync's ID of each node

    second_addresses: of the hosts, for a second link of Corosync's. The user's own; or, of three hosts or more, those
    at which two hosts reach each other by way of a third one
    """
    kept = [_service(service, settings) for service in settings.get("services", [])] or [_interface(settings)]
    return {
        "kept": kept,
        "rehearsals": _rehearsals(kept, host),
        "node_ids": _node_ids(settings["nodes"]),
        "second_addresses": _second_addresses(settings["nodes"]),
    }


def order(hosts: Sequence[str]) -> dict[str, dict[str, Any]]:
    """For each host: the others in the order in which they are asked to take over, and when it is upgraded.

    Where all hosts serve, no two that stand in for each other are upgraded together. An odd number takes three turns.
    """
    found = {}
    for place, host in enumerate(hosts):
        is_late = (len(hosts) - 1 - place) % 2 == 1
        is_last = place == 0 and len(hosts) % 2 == 1
        turn = "remaining" if is_last else "holders" if is_late else "standbys"
        found[host] = {"next": [*hosts[place + 1 :], *hosts[:place]], "turn": turn}
    return found


def _node_ids(nodes: Sequence[Settings]) -> list[int]:
    return [node.get("node_id") or position for position, node in enumerate(nodes, 1)]


def _second_addresses(nodes: Sequence[Settings]) -> list[str]:
    given = [node["second_address"] for node in nodes if node.get("second_address")]
    return given or [f"{DETOUR_NET}{node_id}" for node_id in _node_ids(nodes) if len(nodes) > 2]


def _rehearsals(kept: list[dict[str, Any]], host: str) -> list[dict[str, Any]]:
    """DryRun of attach and detach, by the agent's own client: the same credentials, endpoint and rights as in a
    takeover. And the slow check's reads, with a DryRun of what it may put right.
    """
    return [
        {"what": what, "agent": agent, "instance": instance, "parameters": {**parameters, **by_host.get(host, {})}}
        for each in kept
        if host not in each["strangers"]
        for what, agent, instance, parameters, by_host in (
            ("move", each["agent"], each["resource"], each["parameters"], each["by_host"]),
            ("check", "watch", each["watcher"], each["watcher_parameters"], each["watcher_by_host"]),
        )
    ]


def _interface(settings: Settings) -> dict[str, Any]:
    return {
        "resource": "eni",
        "watcher": "watch",
        "suffix": "",
        "agent": "eni",
        "home": "",
        "strangers": [],
        "parameters": {
            "interface_id": settings["eni_id"],
            "mac_address": settings["eni_mac"],
            "private_ip": settings["eni_ip"],
            "subnet": settings["subnet_cidr"],
            **_same(settings, *OF_ALL, *OF_ENI, *OF_ROUTING, *OF_DATA_PATH),
            "fencing": _fences(settings),
        },
        "by_host": {},
        "watcher_parameters": {
            **_same(settings, "data_path", "repair"),
            "interface_id": settings["eni_id"],
            **_same(settings, "check_interval"),
            "elastic_ip": settings["eip_allocation_id"],
            "security_groups": _text(settings["security_group_ids"]),
            "route_tables": _text(settings["route_table_ids"]),
            **_of_watcher(settings, [*_addresses(settings).values()]),
            "mac_address": settings["eni_mac"],
            "private_ip": settings["eni_ip"],
            **_same(settings, *OF_ALL),
        },
        "watcher_by_host": {},
    }


def _service(service: Settings, settings: Settings) -> dict[str, Any]:
    suffix, home = f"-{service['name']}", service.get("home") or service["name"]
    addresses = _addresses(settings)
    of_service = {
        "public_ip": service["public_ip"],
        "route_tables": _text(service["route_table_ids"]),
        "mark": _text(service["mark"]),
    }
    return {
        "resource": f"eip{suffix}",
        "watcher": f"watch{suffix}",
        "suffix": suffix,
        "agent": "eip",
        "home": home,
        "strangers": [name for name in addresses if name not in service["hosts"]],
        "parameters": {
            **_same(settings, *OF_ALL, *OF_ROUTING, *OF_DATA_PATH),
            "fencing": _fences(settings),
            "allocation_id": service["allocation_id"],
            **of_service,
        },
        "by_host": {
            host: {**_own(own), "subnet": own["subnet"], **_link(own)} for host, own in service["hosts"].items()
        },
        "watcher_parameters": {
            **_same(settings, "data_path", "repair", "check_interval"),
            "security_groups": _text(settings["security_group_ids"]),
            **_of_watcher(settings, [addresses[name] for name in addresses if name in service["hosts"]]),
            **_same(settings, *OF_ALL),
            "attribute": f"barred{suffix}",
            "elastic_ip": service["allocation_id"],
            **of_service,
        },
        "watcher_by_host": {
            host: {**_own(own), "home_after": _text(settings["home_after"] if host == home else 0), **_link(own)}
            for host, own in service["hosts"].items()
        },
    }


def _addresses(settings: Settings) -> dict[str, str]:
    return {node["name"]: node["address"] for node in settings["nodes"]}


def _of_watcher(settings: Settings, hosts: list[str]) -> dict[str, str]:
    """hosts: the addresses of those that may have the service."""
    targets = settings["path_targets"]
    lost_after = settings["token"] + (settings["consensus"] or int(settings["token"] * 1.2))
    return {
        **_same(settings, "repair_drift", "path_targets"),
        "path_holddown": _text(settings["path_holddown"]) if targets else "",
        "hosts": _text(hosts),
        "patience_ms": _text(max(lost_after - AHEAD, 0)),
        **_same(settings, "replication"),
    }


def _own(own: Settings) -> dict[str, str]:
    """A host's interface for the clients."""
    return {key: own[key] for key in ("interface_id", "mac_address", "private_ip", "peer_ip")}


def _link(own: Settings) -> dict[str, str]:
    """The first one is the agents' default."""
    link = own.get("link", 1)
    return {"link": _text(link)} if link > 1 else {}


def _fences(settings: Settings) -> str:
    return "true" if settings["fencing"] == "aws" else ""


def _same(settings: Settings, *names: str) -> dict[str, str]:
    return {name: _text(settings[name]) for name in names}


def _text(value: Any) -> str:
    """As the agents read it."""
    if isinstance(value, bool):
        return str(value).lower()
    return ",".join(value) if isinstance(value, list) else str(value)
