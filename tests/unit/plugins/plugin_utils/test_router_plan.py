# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the derived routing configuration. tests/snapshots contains the rendered files."""

from __future__ import annotations

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars, role_input
from ansible_collections.evernat.aws.plugins.plugin_utils._router_plan import plan
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import router

from tests.support.plugins.router_variables import SHARED, in_ring
from tests.support.plugins.sample_pair import in_a_ring, look


def test_a_shared_interface_needs_no_tunnel() -> None:
    found = plan(SHARED)
    assert (found["firewall"], found["tunnel"], found["detours"]) == ("iptables", {}, [])
    assert found["macs"] == ["06:00:00:00:00:01"]
    assert found["routing_rules"] == [(100, "from 10.0.1.100", 100), (101, "fwmark 0x45/0xff", 100)]
    (neighbour,) = found["neighbours"]
    assert (neighbour["address"], neighbour["daemon"], neighbour["port"]) == ("10.0.1.11", "conntrackd", 3780)


def test_a_rules_priority_is_not_its_table() -> None:
    rules = plan({**in_ring("nat-a"), "rule_priority": 500})["routing_rules"]
    assert {(priority, table) for priority, _selects, table in rules} == {
        (500, 100), (501, 100), (502, 101), (502, 102), (500, 103),
    }  # fmt: skip


def test_of_three_hosts_each_replicates_with_both_others() -> None:
    found = plan(in_ring("nat-a"))
    assert found["firewall"] == "nftables"
    assert [(each["address"], each["daemon"], each["table"]) for each in found["neighbours"]] == [
        ("10.0.1.11", "conntrackd", 101),
        ("10.0.1.12", "conntrackd-2", 102),
    ]
    # Of the clients that it serves with one of them, the other one is not told.
    assert [each["strangers"] for each in found["neighbours"]] == [["10.0.6.0/24"], ["10.0.2.0/24"]]


@pytest.mark.parametrize("host", ["nat-a", "nat-b", "nat-c"])
def test_a_way_round_a_host_leads_over_the_third_one(host: str) -> None:
    found = plan(in_ring(host))
    own = {to: gateway for table, to, gateway in found["detours"] if table == 103}
    direct = {to: gateway for table, to, gateway in found["detours"] if table == "main"}
    assert own.keys() == direct.keys()
    assert {*own.values()} == {*direct.values()}
    assert all(own[to] != direct[to] for to in own)
    assert found["routing_rules"][-1] == (100, f"from 169.254.70.{found['node_id']}", 103)


def test_no_two_hosts_have_the_same_end_of_the_tunnel() -> None:
    macs = {plan(in_ring(host))["tunnel"]["mac"] for host in ("nat-a", "nat-b", "nat-c")}
    assert macs == {"02:45:00:00:00:01", "02:45:00:00:00:02", "02:45:00:00:00:03"}


def test_both_ends_of_a_link_of_the_replication_have_one_port() -> None:
    ports = {}
    for settings in map(in_ring, ("nat-a", "nat-b", "nat-c")):
        ports.update(
            {(settings["sync_address"], each["address"]): each["port"] for each in plan(settings)["neighbours"]}
        )
    assert ports == {(other, own): port for (own, other), port in ports.items()}
    assert len({*ports.values()}) == 3


def test_clients_that_a_neighbour_serves_are_led_through_the_tunnel() -> None:
    found = plan(in_ring("nat-a"))
    assert found["tunnel"]["mac"] in found["macs"]
    led = {(selects, table) for priority, selects, table in found["routing_rules"] if priority == 102}
    assert led == {
        (f"fwmark {service['mark']:#x}/0xff", each["table"])
        for each in found["neighbours"]
        for service in each["services"]
    }


def test_marks_and_tunnel_addresses_follow_the_node_ids() -> None:
    document = role_input.document(look(in_a_ring))
    nodes = [{**node, "node_id": node_id} for node, node_id in zip(document["nodes"], (4, 2, 7))]
    variables = host_vars.variables({**document, "nodes": nodes}, "nat-a")
    found = plan({**SHARED, **{name.removeprefix("router_"): value for name, value in variables.items()}})
    assert [service["mark"] for service in variables["cluster_services"]] == [73, 71, 76]
    assert (found["node_id"], found["tunnel"]["mac"]) == (4, "02:45:00:00:00:04")
    assert [neighbour["gateway"] for neighbour in found["neighbours"]] == ["169.254.69.2", "169.254.69.7"]
    assert (103, "169.254.70.2", "169.254.69.7") in found["detours"]


def test_validation_refuses_exactly_the_numbers_that_collide_in_the_plan() -> None:
    changes = [{"table": each} for each in range(248, 258)] + [{"rule_priority": each} for each in range(32762, 32767)]
    for change in changes:
        settings = {**in_ring("nat-a"), **change}
        rules = plan(settings)["routing_rules"]
        collides = any(priority >= 32766 or 253 <= table <= 255 for priority, _selector, table in rules)
        assert len(texts(router.problems(settings))) == collides, change


def test_validation_refuses_the_mark_of_an_egress_ip() -> None:
    settings = in_ring("nat-a")
    (problem,) = texts(router.problems({**settings, "mark": settings["services"][1]["mark"]}))
    assert "already marks the clients of an egress IP" in problem
