# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the agents accept every parameter that the role cluster derives from validated settings."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils import _cluster_plan

from evernat.resources.eip.agent import AGENT as EIP
from evernat.resources.eni.agent import AGENT as ENI
from evernat.watcher.agent import AGENT as WATCH
from tests.support.plugins.role_variables import inside, read

AGENTS = {"eip": EIP, "eni": ENI, "watch": WATCH}
FLOATING = {
    "cluster_name": "nat",
    "cluster_nodes": [{"name": "nat-a", "address": "10.0.1.11"}, {"name": "nat-b", "address": "10.0.1.12"}],
    "cluster_region": "eu-west-1",
    "cluster_eni_id": "eni-00000001",
    "cluster_eni_mac": "06:00:00:00:00:01",
    "cluster_eni_ip": "10.0.1.100",
    "cluster_subnet_cidr": "10.0.1.0/24",
    "cluster_eip_allocation_id": "eipalloc-00000001",
    "cluster_security_group_ids": ["sg-00000001", "sg-00000002"],
    "cluster_route_table_ids": ["rtb-00000001", "rtb-00000002"],
    "cluster_endpoint": "https://ec2.example.com",
    "cluster_data_path": "/usr/local/sbin/other",
    "cluster_path_targets": ["example.com:443", "192.0.2.1:53"],
    "cluster_repair_drift": ["route", "elastic_ip"],
}
SERVICE = {
    "name": "nat-a",
    "home": "nat-a",
    "public_ip": "192.0.2.7",
    "allocation_id": "eipalloc-00000002",
    "route_table_ids": ["rtb-00000003", "rtb-00000004"],
    "mark": 70,
    "hosts": {
        name: {
            "interface_id": f"eni-0000000{own}",
            "mac_address": f"06:00:00:00:00:0{own}",
            "private_ip": f"10.0.1.10{own}",
            "peer_ip": f"10.0.1.10{peer}",
            "subnet": "10.0.1.0/24",
            "link": own,
        }
        for name, own, peer in (("nat-a", 1, 2), ("nat-b", 2, 1))
    },
}
ELASTIC_IP = {"cluster_services": [SERVICE]}


def leaves(value: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[tuple[Any, ...], Any]]:
    """Yield the path and the value of each text and number in nested variables."""
    if isinstance(value, (dict, list)):
        for key, each in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(each, (*path, key))
    else:
        yield path, value


def replaced(variables: dict[str, Any], path: tuple[Any, ...], value: Any) -> dict[str, Any]:
    changed = parent = copy.deepcopy(variables)
    for key in path[:-1]:
        parent = parent[key]
    parent[path[-1]] = value
    return changed


def refusals(given: dict[str, Any]) -> list[str]:
    """Return the control node's messages. Without any, parse the parameters as the agents do, which may raise."""
    variables = inside("cluster", given, "nat-a")
    validated = read(variables, "cluster")
    if validated.problems:
        return validated.problems
    for host in ("nat-a", "nat-b"):
        for call in _cluster_plan.plan(validated.settings, host)["rehearsals"]:
            environment = {f"OCF_RESKEY_{name}": str(value) for name, value in call["parameters"].items()}
            AGENTS[call["agent"]].settings_of(environment)
    return []


@pytest.mark.parametrize("more", [{}, ELASTIC_IP], ids=["eni", "elastic_ip"])
def test_valid_settings_pass(more: dict[str, Any]) -> None:
    assert refusals({**FLOATING, **more}) == []


@pytest.mark.parametrize(("path", "valid"), [*leaves(FLOATING), *leaves(ELASTIC_IP)], ids=str)
def test_a_slip_is_refused_by_name_unless_the_agents_accept_it(path: tuple[Any, ...], valid: Any) -> None:
    given = {**FLOATING, **ELASTIC_IP} if path[0] in ELASTIC_IP else FLOATING
    for slip in ("", f"{valid}.", str(valid).upper(), 300):
        problems = refusals(replaced(given, path, slip))
        # The checks of a node's addresses name only the value.
        assert all(path[0] in each or str(slip) in each for each in problems), problems
