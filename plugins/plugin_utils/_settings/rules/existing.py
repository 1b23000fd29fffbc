# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Validate the variables of the `configure` playbook, which sets up a cluster on existing AWS resources.

`settings` holds the converted variables of the role `cluster`, without the prefix. No I/O. PRIVATE to the collection.

With Elastic IP failover, each entry of `settings["nodes"]` describes that node's AWS resources. Otherwise,
the nodes share one floating ENI, which has variables of its own (the *_SHARED_ENI_KEYS below).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.host_vars import (
    CLIENT_KEYS,
    EGRESS_IP_KEYS,
    INTERFACE_KEYS,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Problem,
    contradictory,
    malformed,
    missing,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import agents
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.topology import MAX_HOSTS
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem, cidr_problem

Settings = Mapping[str, Any]

REQUIRED_SHARED_ENI_KEYS = ("eni_id", "eni_mac", "eni_ip", "subnet_cidr")
OPTIONAL_SHARED_ENI_KEYS = ("egress_ip", "eip_allocation_id", "route_table_ids")
# Node keys whose values must be unique in the cluster. Keys in the same tuple must not share a value either.
UNIQUE_KEYS = (
    ("name",), ("address", "private_ips"), ("interface_id",), ("mac_address",), ("public_ip",), ("allocation_id",),
    ("route_table_ids",),
)  # fmt: skip
MAC_FORMAT = ("mac_address", '"06:00:00:00:00:01", in quotes')
# For each key, the agents' parameter that gets its values, and an example for the error message.
VALUE_FORMATS = {
    **dict.fromkeys(("mac_address", "eni_mac"), MAC_FORMAT),
    **dict.fromkeys(("interface_id", "eni_id"), ("interface_id", "eni-0123456789abcdef0")),
    **dict.fromkeys(("allocation_id", "eip_allocation_id"), ("allocation_id", "eipalloc-0123456789abcdef0")),
    "route_table_ids": ("route_tables", "rtb-0123456789abcdef0"),
    "security_group_ids": ("security_groups", "sg-0123456789abcdef0"),
}


def normalize(settings: Settings) -> dict[str, Any]:
    """Return the settings with IDs and MAC addresses in AWS's notation, except that eni_mac keeps its case."""
    return {
        key: [normalize(node) for node in value] if key == "nodes" else _normalize_value(key, value)
        for key, value in settings.items()
    }


def _normalize_value(key: str, value: Any) -> Any:
    if key not in VALUE_FORMATS:
        return value
    if key == "eni_mac":  # keep the case: changing this parameter of a running cluster restarts the ENI resource
        return value.replace("-", ":")
    if isinstance(value, list):
        return [each.lower() for each in value]
    return value.lower().replace("-", ":") if VALUE_FORMATS[key] is MAC_FORMAT else value.lower()


def problems(settings: Settings, host: str, inventory: Sequence[str]) -> Iterator[Problem]:
    """Yield all problems in the settings. `inventory` lists the hosts of the evernat_hosts group."""
    has_zones = host_vars.has_zones(settings)
    needed = ("name", "region", *(() if has_zones else REQUIRED_SHARED_ENI_KEYS))
    yield from (contradictory(["cluster_nodes"], text) for text in _inventory_problems(settings, host, inventory))
    yield from (missing(f"cluster_{name}") for name in needed if name not in settings)
    yield from (malformed(f"cluster_{key}", f"cluster_{text}") for key, text in _format_problems(settings))
    if has_zones:
        yield from (malformed("cluster_nodes", f"cluster_nodes: {text}") for text in _per_zone_problems(settings))


def _inventory_problems(settings: Settings, host: str, inventory: Sequence[str]) -> Iterator[str]:
    names = [node.get("name", "") for node in settings.get("nodes", [])]
    if host not in names or not {*names} <= {*inventory}:
        yield (
            f"cluster_nodes names {' and '.join(filter(None, names)) or 'no host'}, and the inventory's group"
            f" evernat_hosts has {' and '.join(inventory)}. Name the same hosts in both."
        )
    elif len({*names}) < 2 and not host_vars.has_zones(settings):  # _per_zone_problems counts the others
        yield f"cluster_nodes names only {host}. A floating ENI needs two nodes."


def _format_problems(values: Settings) -> Iterator[tuple[str, str]]:
    """Yield the key and the message for each invalid ID or MAC address."""
    for key, (parameter, example) in VALUE_FORMATS.items():
        invalid = [each for each in _as_list(values, key) if agents.refusal(parameter, each)]
        yield from ((key, f"{key} is {each}, and must be like {example}.") for each in invalid)


def _per_zone_problems(settings: Settings) -> list[str]:
    """Return the errors in a per-zone cluster. The ring is checked only if everything else is valid."""
    nodes = settings["nodes"]
    found = [*_shared_eni_conflicts(settings), *_missing_keys(nodes)]
    found += [text for node in nodes if not [*_missing_keys([node])] for text in _node_problems(node)]
    found += _duplicates(nodes)
    return found or [*_ring_problems(nodes)]


def _shared_eni_conflicts(settings: Settings) -> Iterator[str]:
    names = (*REQUIRED_SHARED_ENI_KEYS, *OPTIONAL_SHARED_ENI_KEYS)
    others = [f"cluster_{name}" for name in names if settings.get(name)]
    if others:
        yield (
            f"the hosts have interfaces of their own, and {' and '.join(others)} {'is' if len(others) == 1 else 'are'}"
            " only for a floating ENI. Remove one or the other."
        )


def _missing_keys(nodes: Sequence[Settings]) -> Iterator[str]:
    for node in nodes:
        has_clients = any(node.get(key) for key in CLIENT_KEYS)
        needed = ("address", *INTERFACE_KEYS, *(EGRESS_IP_KEYS if has_clients else ()))
        absent = [key for key in needed if not node.get(key)]
        if absent:
            yield f"{node['name']} has no {' and no '.join(absent)}. Add the values from EC2."


def _node_problems(node: Settings) -> Iterator[str]:
    yield from (f"{node['name']}'s {text}" for _key, text in _format_problems(node))
    subnet = cidr_problem(node["subnet_cidr"])
    messages = [subnet, *map(address_problem, (node["address"], *_as_list(node, "public_ip")))]
    messages += map(cidr_problem, _as_list(node, "client_cidrs"))
    messages += [address_problem(each, "" if subnet else node["subnet_cidr"]) for each in node["private_ips"]]
    yield from (f"{node['name']}: {each}" for each in messages if each)


def _duplicates(nodes: Sequence[Settings]) -> Iterator[str]:
    for keys in UNIQUE_KEYS:
        owners: dict[str, list[str]] = {}
        for node in nodes:
            for each in (value for key in keys for value in _as_list(node, key)):
                owners.setdefault(each, []).append(node["name"])
        for each, names in owners.items():
            if len(names) > 1:
                whose = " and ".join(dict.fromkeys(names))
                yield f"{each} appears twice, as the {' or '.join(keys)} of {whose}. Each needs its own."


def _ring_problems(nodes: Sequence[Settings]) -> Iterator[str]:
    if not 2 <= len(nodes) <= MAX_HOSTS:
        yield f"there must be from two to {MAX_HOSTS} hosts, not {len(nodes)}."
        return
    ring = host_vars.ring_of(nodes)
    for node in nodes:
        homes = ring.homes_served_by(node["name"])
        if not homes:
            yield (
                f"{node['name']} would have no clients. Give {' and '.join(EGRESS_IP_KEYS)} to it, or to the host"
                " before it in the list."
            )
        elif len(node["private_ips"]) < len(homes):
            yield (
                f"{node['name']} has the private_ips {', '.join(node['private_ips'])}, and needs {len(homes)}: one for"
                f" the clients of each of {' and '.join(homes)}."
            )


def _as_list(node: Settings, key: str) -> list[str]:
    value = node.get(key) or []
    return value if isinstance(value, list) else [value]


def variables(settings: Settings, host: str) -> dict[str, Any]:
    """Return the role variables derived for a host. Empty values are omitted, so the roles' own values apply."""
    derived = host_vars.variables(settings, host)
    if not host_vars.has_zones(settings):
        del derived["router_hosts"]  # an order other than the default's would restart conntrackd on running clusters
    # Required by the `router` role, and empty while no egress IP has clients.
    kept = {"router_client_cidrs"} if host_vars.has_zones(settings) else set()
    return {name: value for name, value in derived.items() if name in kept or value not in ("", [], False)}
