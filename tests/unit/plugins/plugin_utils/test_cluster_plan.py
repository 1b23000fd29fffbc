# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the derived Pacemaker resources. tests/snapshots contains the rendered configuration."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils import _cluster_plan
from ansible_collections.evernat.aws.plugins.plugin_utils._cluster_plan import order, plan
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars, role_input

from tests.support.plugins.sample_pair import in_a_ring, look

DEFAULTS = Path(_cluster_plan.__file__).parents[2] / "roles" / "cluster" / "defaults" / "main.yml"


def settings(change: Callable[..., Any] = lambda wanted, found: None, **more: Any) -> dict[str, Any]:
    """Those of the first host of a pair."""
    told = host_vars.variables(role_input.document(look(change)), "nat-a")
    known = {**yaml.safe_load(DEFAULTS.read_text(encoding="utf-8")), "cluster_replication": True, **told}
    return {**{name.removeprefix("cluster_"): value for name, value in known.items()}, **more}


def test_hosts_that_share_an_interface_have_one_resource() -> None:
    (kept,) = plan(settings(), "nat-a")["kept"]
    assert (kept["resource"], kept["watcher"], kept["strangers"]) == ("eni", "watch", [])
    assert kept["parameters"]["replication"] == "true"
    assert kept["watcher_parameters"]["hosts"] == "10.0.1.10,10.0.1.11"


def test_the_watcher_answers_before_a_host_is_declared_lost() -> None:
    def patience(**more: int) -> str:
        return plan(settings(**more), "nat-a")["kept"][0]["watcher_parameters"]["patience_ms"]

    assert patience(token=1000, consensus=500) == "1200"
    assert patience(token=1000, consensus=0) == "1900"  # Corosync takes 1.2 times the token
    assert patience(token=100, consensus=50) == "0"


def test_node_ids_default_to_the_positions() -> None:
    ring = settings(in_a_ring)
    assert plan(ring, "nat-a")["node_ids"] == [1, 2, 3]
    nodes = [{**node, "node_id": node_id} for node, node_id in zip(ring["nodes"], (4, 2, 7))]
    found = plan({**ring, "nodes": nodes}, "nat-a")
    assert found["node_ids"] == [4, 2, 7]
    assert found["second_addresses"] == ["169.254.70.4", "169.254.70.2", "169.254.70.7"]


def test_only_the_opt_out_of_path_failover_changes_the_watcher() -> None:
    assert "path_failover" not in plan(settings(), "nat-a")["kept"][0]["watcher_parameters"]
    assert plan(settings(path_failover=False), "nat-a")["kept"][0]["watcher_parameters"]["path_failover"] == "false"


def test_an_unused_setting_is_not_passed_on() -> None:
    of_watcher = plan(settings(path_targets=[]), "nat-a")["kept"][0]["watcher_parameters"]
    assert (of_watcher["path_targets"], of_watcher["path_holddown"]) == ("", "")


def test_each_service_is_a_matter_of_two_hosts() -> None:
    found = plan(settings(in_a_ring), "nat-a")
    assert {each["resource"]: each["strangers"] for each in found["kept"]} == {
        "eip-nat-a": ["nat-c"],
        "eip-nat-b": ["nat-a"],
        "eip-nat-c": ["nat-b"],
    }
    assert [each["instance"] for each in found["rehearsals"]] == [
        "eip-nat-a",
        "watch-nat-a",
        "eip-nat-c",
        "watch-nat-c",
    ]


def test_an_egress_ip_is_banned_from_all_other_nodes() -> None:
    given = settings(in_a_ring)
    given["nodes"].append({"name": "nat-d", "address": "10.0.1.13"})
    assert plan(given, "nat-a")["kept"][0]["strangers"] == ["nat-c", "nat-d"]


def test_a_service_returns_to_its_home_only() -> None:
    first = plan(settings(in_a_ring), "nat-a")["kept"][0]
    assert {host: own["home_after"] for host, own in first["watcher_by_host"].items()} == {"nat-a": "300", "nat-b": "0"}


def test_the_agents_get_an_egress_ips_preferred_node_nodes_and_links() -> None:
    given = settings(in_a_ring)
    first, second = given["services"][:2]
    first["home"], second["home"] = "nat-b", ""
    first["hosts"]["nat-a"]["link"], first["hosts"]["nat-b"]["link"] = 1, 2
    kept = plan(given, "nat-a")["kept"]
    assert [each["home"] for each in kept[:2]] == ["nat-b", "nat-b"]
    assert kept[0]["watcher_parameters"]["hosts"] == "10.0.1.10,10.0.1.11"
    assert {host: own.get("link") for host, own in kept[0]["by_host"].items()} == {"nat-a": None, "nat-b": "2"}


def test_the_agents_know_whether_hosts_are_fenced() -> None:
    told = [plan(settings(fencing=kind), "nat-a")["kept"][0]["parameters"]["fencing"] for kind in ("aws", "none")]
    assert told == ["true", ""]


def test_a_second_link_is_the_users_or_leads_by_a_third_host() -> None:
    def told(*given: str) -> list[str]:
        nodes = [{"name": f"nat-{at}", "address": "", "second_address": each} for at, each in enumerate(given)]
        return plan(settings(nodes=nodes), "nat-0")["second_addresses"]

    assert told("10.0.9.4", "10.0.9.5") == ["10.0.9.4", "10.0.9.5"]
    assert told("", "") == []
    assert told("", "", "") == ["169.254.70.1", "169.254.70.2", "169.254.70.3"]


def test_nodes_that_are_each_others_standby_are_not_upgraded_together() -> None:
    assert {host: each["turn"] for host, each in order("ab").items()} == {"a": "holders", "b": "standbys"}
    for hosts in ("abc", "abcd", "abcde"):
        found = order(hosts)
        neighbours = zip(hosts, hosts[1:] + hosts[0])
        assert [pair for pair in neighbours if len({found[host]["turn"] for host in pair}) == 1] == []
        assert [host for host in hosts if found[host]["turn"] == "remaining"] == ["a"] * (len(hosts) % 2)


def test_the_next_host_in_the_list_takes_over() -> None:
    assert order("abc")["b"]["next"] == ["c", "a"]


def test_each_nat_eni_is_listed_once() -> None:
    floating, ring = settings(), settings(in_a_ring)
    assert plan(floating, "nat-a")["interface_ids"] == [floating["eni_id"]]
    for service in ring["services"]:
        for name, eni in service["hosts"].items():
            eni["interface_id"] = f"eni-{name}"
    assert plan(ring, "nat-a")["interface_ids"] == ["eni-nat-a", "eni-nat-b", "eni-nat-c"]
