# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the test clients keep their addresses when the client networks change."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._router_probe import parse, plan

from evernat.kernel.syn_probe import client_address

ENI, A, B = "10.0.1.100", "10.0.1.5", "10.0.1.6"
VPC = "10.0.0.0/16"


def floating(*cidrs: str, ipv6: tuple[str, ...] = ()) -> dict[str, Any]:
    return {"services": [], "eni_ip": ENI, "client_cidrs": [*cidrs], "client_ipv6_cidrs": [*ipv6]}


def zones(of_a: list[str], of_b: list[str], addresses: tuple[str, str] = (A, B)) -> dict[str, Any]:
    entries = zip((70, 71), addresses, (of_a, of_b))
    return {"services": [{"mark": mark, "address": address, "client_cidrs": cidrs} for mark, address, cidrs in entries]}


def output(planned: dict[str, Any]) -> str:
    """Return what a node prints after it has applied a plan."""
    return "\r\n".join([json.dumps(planned["record"]), "", *planned["ipv4"], *planned["ipv6"]])


def after(*steps: dict[str, Any], printed: str = "") -> dict[str, Any]:
    """Apply each step's settings to one node, twice. Return the last plan."""
    for settings in steps:
        planned = plan(settings, [parse(printed, settings["services"])])
        printed = output(planned)
        assert plan(settings, [parse(printed, settings["services"])]) == planned
    return planned


def clients(planned: dict[str, Any], *addresses: str) -> list[str]:
    return [client_address(planned["ipv4"], address) for address in addresses]


def test_a_new_cluster_lists_its_networks_as_they_are_given() -> None:
    assert after(floating("10.0.2.0/24", VPC))["ipv4"] == [f"10.0.2.0/24 {ENI}", f"{VPC} {ENI}"]


@pytest.mark.parametrize(
    "later", [("10.0.0.128/25", VPC), ("10.0.0.128/25", "10.0.2.0/24"), ("10.0.0.0/8",), ("100.64.0.0/16", VPC)]
)
def test_an_added_or_wider_network_does_not_move_the_test_client(later: tuple[str, ...]) -> None:
    planned = after(floating("10.0.2.0/24", VPC), floating(*later))
    assert clients(planned, ENI) == ["10.0.2.1"]
    assert {line.split()[0] for line in planned["ipv4"]} == {"10.0.2.0/24", *later}


def test_an_upgrade_keeps_the_test_client_that_the_node_has() -> None:
    """A subnet was created since the last run of the previous release, which wrote no record."""
    printed = f"\n10.0.2.0/24 {ENI}\n{VPC} {ENI}\n2001:db8:0:2::/64 {ENI}\n"
    planned = after(floating("10.0.0.128/25", VPC, ipv6=("2001:db8::/64", "2001:db8:0:2::/64")), printed=printed)
    assert clients(planned, ENI) == ["10.0.2.1"]
    assert planned["ipv6"] == [f"2001:db8:0:2::/64 {ENI}", f"2001:db8::/64 {ENI}"]


def test_it_moves_when_its_network_is_removed_and_returns_when_that_is_undone() -> None:
    both, without = floating("10.0.2.0/24", "10.0.3.0/24"), floating("10.0.3.0/24")
    assert clients(after(both, without), ENI) == ["10.0.3.1"]
    assert clients(after(both, without, floating("10.0.0.128/25", "10.0.3.0/24")), ENI) == ["10.0.3.1"]
    assert clients(after(both, without, both), ENI) == ["10.0.2.1"]


def test_each_egress_ip_keeps_its_own() -> None:
    shared = "172.16.0.0/16"
    first = zones([shared], ["10.0.4.0/24", shared])
    later = zones(["10.0.0.128/25", shared], ["10.0.3.0/24", "10.0.4.0/24", shared])
    assert clients(after(first, later), A, B) == ["172.16.0.1", "10.0.4.1"]


def test_it_leaves_a_network_that_has_moved_to_another_egress_ip() -> None:
    first = zones(["10.0.2.0/24"], ["10.0.4.0/24"])
    assert clients(after(first, zones([VPC], ["10.0.2.0/24", "10.0.4.0/24"])), A, B) == ["10.0.0.1", "10.0.4.1"]


def test_an_egress_ip_without_clients_lists_nothing() -> None:
    assert after(zones(["10.0.2.0/24"], []), zones([], []))["ipv4"] == []


def test_a_new_instance_takes_the_record_of_a_peer_that_has_other_addresses() -> None:
    later = (["10.0.0.128/25", "10.0.2.0/24"], ["10.0.3.0/24", "10.0.4.0/24"])
    peer = zones(*later, addresses=("10.0.5.5", "10.0.5.6"))
    of_peer = parse("10.0.2.0/24 10.0.5.5\n10.0.4.0/24 10.0.5.6\n", peer["services"])
    assert clients(plan(zones(*later), [{}, of_peer]), A, B) == ["10.0.2.1", "10.0.4.1"]


@pytest.mark.parametrize(
    "record", [None, [], {"eni": "10.0.2.0/24"}, {"eni": ["$(reboot)", "fe80::%$(reboot)/64", 7]}, {"$(a)": [VPC]}]
)
def test_only_networks_are_taken_from_a_record(record: Any) -> None:
    settings = floating("10.0.3.0/24", VPC, ipv6=("::/0",))
    assert plan(settings, [record]) == plan(settings, [])
    assert parse(f"{json.dumps(record)}\n{{damaged\nusage: evernat-router apply\n", []) in ({}, {"eni": []})
