# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pair whose objects exist already, as the user describes it to the playbook `configure`. No I/O. PRIVATE to the
collection.

`settings` are the variables of the role cluster as they are meant, without the role's name. With a host per zone, the
entries of `nodes` say all. Otherwise the hosts share an interface, which has variables of its own.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks.variables import MAX_HOSTS
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import host_vars
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.host_vars import (
    CLIENT_KEYS,
    EGRESS_IP_KEYS,
    INTERFACE_KEYS,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings_checks import MAC, check_required
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem, cidr_problem

Raw = Mapping[str, Any]

OF_SHARED_INTERFACE = ("eni_id", "eni_mac", "eni_ip", "subnet_cidr")
ALSO_OF_SHARED_INTERFACE = ("egress_ip", "eip_allocation_id", "route_table_ids")
# What only one host can have. Of those in one group each is another one.
OWN = (
    ("name",), ("address", "private_ips"), ("interface_id",), ("mac_address",), ("public_ip",), ("allocation_id",),
    ("route_table_ids",), ("client_cidrs",),
)  # fmt: skip
FORMS = {
    **dict.fromkeys(("mac_address", "eni_mac"), (MAC, '"06:00:00:00:00:01", in quotes')),
    **{
        key: (re.compile(rf"{kind}-[0-9a-f]{{8,17}}\Z"), f"{kind}-0123456789abcdef0")
        for kind, keys in {
            "eni": ("interface_id", "eni_id"),
            "eipalloc": ("allocation_id", "eip_allocation_id"),
            "rtb": ("route_table_ids",),
            "sg": ("security_group_ids",),
        }.items()
        for key in keys
    },
}


def normalize(settings: Raw) -> dict[str, Any]:
    """With ids and MAC addresses as AWS writes them, but for the capitals of a shared interface's MAC address."""
    return {
        key: [normalize(node) for node in value] if key == "nodes" else _cleaned(key, value)
        for key, value in settings.items()
    }


def _cleaned(key: str, value: Any) -> Any:
    if key not in FORMS:
        return value
    if key == "eni_mac":  # in capitals it may be a parameter of a pair that runs: another text restarts the interface
        return value.replace("-", ":")
    if isinstance(value, list):
        return [each.lower() for each in value]
    return value.lower().replace("-", ":") if FORMS[key][0] is MAC else value.lower()


def problems(settings: Raw, host: str, inventory: Sequence[str]) -> list[str]:
    """A sentence for each thing that keeps the hosts from being a pair. inventory: all hosts that it has for pairs."""
    has_zones = host_vars.has_zones(settings)
    needed = ("name", "region", *(() if has_zones else OF_SHARED_INTERFACE))
    found = [*_misnamed(settings, host, inventory), *check_required("cluster", settings, needed)]
    found += [f"cluster_{each}" for each in _misread(settings)]
    return [*found, *(f"cluster_nodes: {each}" for each in (_of_zones(settings) if has_zones else ()))]


def _misnamed(settings: Raw, host: str, inventory: Sequence[str]) -> Iterator[str]:
    names = [node.get("name", "") for node in settings.get("nodes", [])]
    if host not in names or not {*names} <= {*inventory}:
        yield (
            f"cluster_nodes names {' and '.join(filter(None, names)) or 'no host'}, and the inventory's group"
            f" evernat_hosts has {' and '.join(inventory)}. Name the same hosts in both."
        )


def _misread(told: Raw) -> Iterator[str]:
    for key, (form, example) in FORMS.items():
        odd = [each for each in _listed(told, key) if not form.match(each)]
        yield from (f"{key} is {each}, and must be like {example}." for each in odd)


def _of_zones(settings: Raw) -> list[str]:
    """What can be judged only if nothing is missing comes last."""
    nodes = settings["nodes"]
    found = [*_others(settings), *_lacking(nodes)]
    found += [text for node in nodes if not [*_lacking([node])] for text in _misread_of(node)]
    found += _twice(nodes)
    return found or [*_unfit(nodes)]


def _others(settings: Raw) -> Iterator[str]:
    names = (*OF_SHARED_INTERFACE, *ALSO_OF_SHARED_INTERFACE)
    others = [f"cluster_{name}" for name in names if settings.get(name)]
    if others:
        yield (
            f"the hosts have interfaces of their own, and {' and '.join(others)} {'is' if len(others) == 1 else 'are'}"
            " for one that they share. Leave that out."
        )


def _lacking(nodes: Sequence[Raw]) -> Iterator[str]:
    for node in nodes:
        has_clients = any(node.get(key) for key in CLIENT_KEYS)
        needed = ("address", *INTERFACE_KEYS, *(EGRESS_IP_KEYS if has_clients else ()))
        missing = [key for key in needed if not node.get(key)]
        if missing:
            yield f"{node['name']} has no {' and no '.join(missing)}. Add what EC2 shows."


def _misread_of(node: Raw) -> Iterator[str]:
    yield from (f"{node['name']}'s {each}" for each in _misread(node))
    subnet = cidr_problem(node["subnet_cidr"])
    told = [subnet, *map(address_problem, (node["address"], *_listed(node, "public_ip")))]
    told += map(cidr_problem, _listed(node, "client_cidrs"))
    told += [address_problem(each, "" if subnet else node["subnet_cidr"]) for each in node["private_ips"]]
    yield from (f"{node['name']}: {each}" for each in told if each)


def _twice(nodes: Sequence[Raw]) -> Iterator[str]:
    for keys in OWN:
        owners: dict[str, list[str]] = {}
        for node in nodes:
            for each in (value for key in keys for value in _listed(node, key)):
                owners.setdefault(each, []).append(node["name"])
        for each, names in owners.items():
            if len(names) > 1:
                whose = " and ".join(dict.fromkeys(names))
                yield f"{each} is there twice, as the {' or '.join(keys)} of {whose}. Each needs its own."


def _unfit(nodes: Sequence[Raw]) -> Iterator[str]:
    if not 2 <= len(nodes) <= MAX_HOSTS:
        yield f"there must be from two to {MAX_HOSTS} hosts, not {len(nodes)}."
        return
    ring = host_vars.ring_of(nodes)
    for node in nodes:
        homes = ring.homes_served_by(node["name"])
        if not homes:
            yield (
                f"{node['name']} would serve nobody. Give {' and '.join(EGRESS_IP_KEYS)} to it, or to the host"
                " before it in the list."
            )
        elif len(node["private_ips"]) < len(homes):
            yield (
                f"{node['name']} has the private_ips {', '.join(node['private_ips'])}, and needs {len(homes)}: one for"
                f" the clients of each of {' and '.join(homes)}."
            )


def _listed(node: Raw, key: str) -> list[str]:
    value = node.get(key) or []
    return value if isinstance(value, list) else [value]


def variables(settings: Raw, host: str) -> dict[str, Any]:
    """What follows for the roles on this host. Where nothing does, their own variables and defaults hold."""
    told = host_vars.variables(settings, host)
    if not host_vars.has_zones(settings):
        del told["router_hosts"]  # in another order than the default's, it would restart conntrackd on pairs that run
    # Required by the role router, and empty while no egress IP has clients.
    kept = {"router_client_cidrs"} if host_vars.has_zones(settings) else set()
    return {name: value for name, value in told.items() if name in kept or value not in ("", [], False)}
