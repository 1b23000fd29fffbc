# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test inventory validation for a cluster on existing AWS resources, before any node is contacted."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action.nat_pair_parts import ActionModule
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import existing
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import ROLES_DIR

from tests.support.plugins.fake_host import action
from tests.support.plugins.role_variables import Judged, context, loaded

SHARED, ZONES = "existing.yml", "existing-zones.yml"


def variables(example: str, changes: dict[str, Any]) -> dict[str, Any]:
    given = loaded(ROLES_DIR.parent / "playbooks" / "inventory" / example)["evernat_hosts"]["vars"]
    magic = {"inventory_hostname": "nat-a", "groups": {"evernat_hosts": ["nat-a", "nat-b"]}}
    return {**given, **magic, **changes}


def judged(example: str, changes: dict[str, Any]) -> Judged:
    """What the first task of `configure` finds in an example with these changes."""
    derived, problems, warnings = existing.read(context(), variables(example, changes))
    return Judged(derived, texts(problems), warnings)


def test_the_task_fails_with_a_mistake_and_warns_with_and_without_one() -> None:
    sound, wrong = (
        action(ActionModule, []).run(task_vars=variables(SHARED, {"cluster_size": 3, "router_mark": mark}))
        for mark in (69, 999)
    )
    warnings = ["cluster_size is not a variable of evernat.aws, and has no effect on the cluster."]
    derived = {**judged(SHARED, {}).settings, "cluster_managed_by": "configure"}
    assert sound == {"changed": False, "variables": derived, "warnings": warnings}
    assert sound["variables"]["router_sync_peer"]
    assert wrong == {"failed": True, "msg": "router_mark is 999: it must be from 1 to 255.", "warnings": warnings}


@pytest.mark.parametrize("example", [SHARED, ZONES])
def test_the_examples_have_no_problem(example: str) -> None:
    assert judged(example, {}).problems == []


def test_cluster_nat64_also_configures_the_router() -> None:
    def with_clients(*cidrs: str) -> Judged:
        first, *others = variables(ZONES, {})["cluster_nodes"]
        nodes = [{**first, "client_cidrs": [], "client_ipv6_cidrs": [*cidrs]}, *others]
        return judged(ZONES, {"cluster_nat64": "yes", "cluster_nodes": nodes})

    cidrs = ["2001:db8:0:1::/64", "2001:db8:0:2::/64"]
    derived, problems, warnings = with_clients(*cidrs)
    assert (derived["router_nat64"], derived["router_client_ipv6_cidrs"], problems, warnings) == (True, cidrs, [], [])
    assert [each["client_ipv6_cidrs"] for each in derived["router_services"]] == [cidrs, []]
    assert "10.0.9.0/24" in " ".join(with_clients("10.0.9.0/24").problems)
    floating = judged(SHARED, {"cluster_nat64": True, "router_client_ipv6_cidrs": cidrs})
    assert (floating.settings["router_nat64"], floating.problems) == (True, [])
    assert "router_client_ipv6_cidrs" not in floating.settings


def test_mistakes_of_all_kinds_are_named_at_once() -> None:
    changes = {
        "cluster_name": "O'Brien NAT",
        "cluster_region": "eu-wset-1",
        "cluster_eni_id": "interface",
        "cluster_eni_mac": "06:00",
        "cluster_tokn": 5,
        "router_client_cidrs": ["10.0.2.0/33"],
        "router_mark": 999,
        "monitoring_interval": "often",
        "monitoring_webhook": "hooks.example/SECRET",
    }
    problems = action(ActionModule, []).run(task_vars=variables(SHARED, changes))["msg"]
    assert [name for name in changes if name not in problems] == []
    assert "SECRET" not in problems


def test_a_mistake_of_each_host_is_named_at_once() -> None:
    nodes = loaded(ROLES_DIR.parent / "playbooks" / "inventory" / ZONES)["evernat_hosts"]["vars"]["cluster_nodes"]
    wrong = [{**nodes[0], "mac_address": None}, {**nodes[1], "subnet_cidr": "10.0.3.0"}]
    said = judged(ZONES, {"cluster_nodes": wrong}).problems
    assert len(said) == 2
    assert said[0].startswith("cluster_nodes: nat-a has no mac_address.")
    assert said[1].startswith("cluster_nodes: nat-b: 10.0.3.0 is not a CIDR")
