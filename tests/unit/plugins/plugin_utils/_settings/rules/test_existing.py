# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the validation of the `configure` playbook's variables, and the role variables derived from them."""

from __future__ import annotations

import copy
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import role_input
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import existing

from tests.support.plugins.sample_pair import (
    FOUND,
    WANTED,
    in_a_ring,
    in_two_zones,
)

PLAYBOOKS = Path(__file__).parents[6] / "playbooks"
Change = Callable[[dict[str, Any], list[dict[str, Any]]], Any]


def problems(settings: dict[str, Any], host: str, inventory: list[str]) -> list[str]:
    return texts(existing.problems(settings, host, inventory))


def described(example: str, change: Change = lambda settings, nodes: None) -> dict[str, Any]:
    """The variables of the role cluster, by an example."""
    group = yaml.safe_load((PLAYBOOKS / "inventory" / example).read_text())["evernat_hosts"]["vars"]
    settings = {key.removeprefix("cluster_"): value for key, value in group.items() if key.startswith("cluster_")}
    change(settings, settings["nodes"])
    return settings


SHARED, ZONES = "existing.yml", "existing-zones.yml"
NAMES = ["nat-a", "nat-b"]


@pytest.mark.parametrize("example", [SHARED, ZONES])
def test_the_examples_describe_pairs(example: str) -> None:
    assert problems(described(example), "nat-a", NAMES) == []


def test_a_floating_eni_matches_its_variables() -> None:
    settings = described(SHARED)
    told = existing.variables(settings, "nat-b")
    said = {f"cluster_{key}": value for key, value in settings.items() if key != "nodes"}
    assert said == {name: told[name] for name in said}
    assert (told["router_eni_ip"], told["router_eni_mac"]) == (settings["eni_ip"], settings["eni_mac"])
    assert (told["router_sync_address"], told["router_sync_peer"]) == ("10.0.1.12", "10.0.1.11")


def test_values_missing_from_a_document_come_from_the_role_variables() -> None:
    """A user may have set them: the clients, or the last of several addresses."""
    told = existing.variables(described(SHARED), "nat-a")
    assert told.keys().isdisjoint({"router_client_cidrs", "router_eni_last_ip", "router_hosts", "cluster_services"})
    assert "cluster_hosts_replaced" not in told


@pytest.mark.parametrize("change", [in_two_zones, in_a_ring])
def test_the_nodes_get_the_same_variables_as_from_site(change: Callable[..., None]) -> None:
    """One document describes the pair, whoever has written it."""
    wanted, found = copy.deepcopy(WANTED), copy.deepcopy(FOUND)
    change(wanted, found)
    pair = build_cluster(wanted, found)
    document = {key: value for key, value in role_input.document(pair).items() if key != "client_cidrs"}
    for host in role_input.hosts(pair):
        told = existing.variables(document, host["name"])
        assert told == {name: host["variables"][name] for name in told}
        assert len(told) > 10
        assert "router_hosts" in told


def without_clients(node: dict[str, Any]) -> None:
    for key in existing.CLIENT_KEYS:
        del node[key]


def test_a_standby_has_no_clients() -> None:
    settings = described(ZONES, lambda settings, nodes: without_clients(nodes[1]))
    assert problems(settings, "nat-b", NAMES) == []
    told = existing.variables(settings, "nat-b")
    assert [(each["name"], [*each["hosts"]]) for each in told["cluster_services"]] == [("nat-a", NAMES)]
    assert told["cluster_egress_ip"] == "203.0.113.6"


def shouted(told: dict[str, Any]) -> None:
    """As some tools write ids and MAC addresses."""
    for key in existing.VALUE_FORMATS.keys() & told.keys():
        value = told[key]
        told[key] = [each.upper() for each in value] if isinstance(value, list) else value.upper().replace(":", "-")


@pytest.mark.parametrize("example", [SHARED, ZONES])
def test_ids_and_addresses_may_be_in_capitals(example: str) -> None:
    loud = described(example, lambda settings, nodes: [shouted(each) for each in (settings, *nodes)])
    assert loud != described(example)
    assert existing.normalize(loud) == described(example)


def test_a_pair_that_runs_keeps_its_parameter_though_it_is_in_capitals() -> None:
    """The earlier releases took it as it was, and a changed parameter restarts the interface."""
    assert existing.normalize({"eni_mac": "06:0A:00:00:00:0B"}) == {"eni_mac": "06:0A:00:00:00:0B"}
    assert existing.normalize({"eni_mac": "06-0A-00-00-00-0B"}) == {"eni_mac": "06:0A:00:00:00:0B"}


@pytest.mark.parametrize("example", [SHARED, ZONES])
@pytest.mark.parametrize(
    ("host", "inventory"), [("nat-c", [*NAMES, "nat-c"]), ("nat-a", ["nat-a"]), ("nat_b", ["nat-a", "nat_b"])]
)
def test_the_inventory_and_the_pair_have_the_same_hosts(example: str, host: str, inventory: list[str]) -> None:
    assert problems(described(example), host, inventory) == [
        f"cluster_nodes names nat-a and nat-b, and the inventory's group evernat_hosts has {' and '.join(inventory)}."
        " Name the same hosts in both."
    ]


REFUSED: dict[str, tuple[str, Change, list[str]]] = {
    "no MAC address": (SHARED, lambda settings, nodes: settings.pop("eni_mac"), ["cluster_eni_mac is missing."]),
    "no region": (ZONES, lambda settings, nodes: settings.pop("region"), ["cluster_region is missing."]),
    "another id": (
        SHARED,
        lambda settings, nodes: settings.update(eni_id="subnet-0123456789abcdef0"),
        ["cluster_eni_id is subnet-0123456789abcdef0, and must be like eni-0123456789abcdef0."],
    ),
    "two kinds at once": (
        ZONES,
        lambda settings, nodes: settings.update(eni_id="eni-0123456789abcdef0", eip_allocation_id=""),
        [
            "cluster_nodes: the hosts have interfaces of their own, and cluster_eni_id is only for a floating ENI."
            " Remove one or the other."
        ],
    ),
    "two things of the other kind": (
        ZONES,
        lambda settings, nodes: settings.update(eni_ip="10.0.1.100", egress_ip="203.0.113.6"),
        [
            "cluster_nodes: the hosts have interfaces of their own, and cluster_eni_ip and cluster_egress_ip are"
            " only for a floating ENI. Remove one or the other."
        ],
    ),
    "names in place of ids": (
        ZONES,
        lambda settings, nodes: nodes[0].update(route_table_ids=["a", "b"]),
        [f"cluster_nodes: nat-a's route_table_ids is {it}, and must be like rtb-0123456789abcdef0." for it in "ab"],
    ),
    "hosts that lack something": (
        ZONES,
        lambda settings, nodes: (nodes[0].pop("mac_address"), nodes[1].update(allocation_id="", client_cidrs=[])),
        [
            "cluster_nodes: nat-a has no mac_address. Add the values from EC2.",
            "cluster_nodes: nat-b has no allocation_id. Add the values from EC2.",
        ],
    ),
    "a MAC address that YAML took for a number": (
        ZONES,
        lambda settings, nodes: nodes[0].update(mac_address="9331200001"),
        ['cluster_nodes: nat-a\'s mac_address is 9331200001, and must be like "06:00:00:00:00:01", in quotes.'],
    ),
    "addresses that are none": (
        ZONES,
        lambda settings, nodes: nodes[0].update(public_ip="203.0.113", client_cidrs=["10.0.2.0"]),
        [
            "cluster_nodes: nat-a: 203.0.113 is not an IPv4 address.",
            "cluster_nodes: nat-a: 10.0.2.0 is not a CIDR: it has no prefix length, as in 10.0.2.0/24.",
        ],
    ),
    "a host's name as its address": (
        ZONES,
        lambda settings, nodes: nodes[0].update(address="nat-a"),
        ["cluster_nodes: nat-a: nat-a is not an IPv4 address."],
    ),
    "a second route table that another host has": (
        ZONES,
        lambda settings, nodes: [node["route_table_ids"].append("rtb-01234567") for node in nodes],
        ["cluster_nodes: rtb-01234567 appears twice, as the route_table_ids of nat-a and nat-b. Each needs its own."],
    ),
    "an address of another subnet": (
        ZONES,
        lambda settings, nodes: nodes[1].update(private_ips=["10.0.3.100", "10.0.1.102"]),
        ["cluster_nodes: nat-b: 10.0.1.102 is outside the subnet 10.0.3.0/24."],
    ),
    "two services with one Elastic IP": (
        ZONES,
        lambda settings, nodes: nodes[1].update(public_ip="203.0.113.6"),
        ["cluster_nodes: 203.0.113.6 appears twice, as the public_ip of nat-a and nat-b. Each needs its own."],
    ),
    "the first interface's address for the second one": (
        ZONES,
        lambda settings, nodes: nodes[0].update(private_ips=["10.0.1.11", "10.0.1.100"]),
        ["cluster_nodes: 10.0.1.11 appears twice, as the address or private_ips of nat-a. Each needs its own."],
    ),
    "too few addresses": (
        ZONES,
        lambda settings, nodes: nodes[1].update(private_ips=["10.0.3.100"]),
        [
            "cluster_nodes: nat-b has the private_ips 10.0.3.100, and needs 2: one for the clients of each of nat-a and"
            " nat-b."
        ],
    ),
    "one host": (
        ZONES,
        lambda settings, nodes: nodes.pop(),
        ["cluster_nodes: there must be from two to 8 hosts, not 1."],
    ),
    "nobody has clients": (
        ZONES,
        lambda settings, nodes: [without_clients(node) for node in nodes],
        [
            f"cluster_nodes: {name} would have no clients. Give public_ip and allocation_id to it, or to the host"
            " before it in the list."
            for name in NAMES
        ],
    ),
}


@pytest.mark.parametrize("name", REFUSED)
def test_an_invalid_cluster_is_reported(name: str) -> None:
    example, change, said = REFUSED[name]
    assert problems(described(example, change), "nat-a", NAMES) == said


@pytest.mark.parametrize("key", ["name", "region", "eni_id", "eni_mac", "eni_ip", "subnet_cidr"])
def test_a_shared_interface_needs_each_of_these(key: str) -> None:
    (said,) = problems(described(SHARED, lambda settings, nodes: settings.pop(key)), "nat-a", NAMES)
    assert f"cluster_{key} " in said


@pytest.mark.parametrize("key", ["eni_ip", "subnet_cidr", "egress_ip", "eip_allocation_id", "route_table_ids"])
def test_a_host_per_zone_takes_none_of_these(key: str) -> None:
    (said,) = problems({**described(ZONES), key: described(SHARED)[key]}, "nat-a", NAMES)
    assert f"cluster_{key} is only for a floating ENI" in said


@pytest.mark.parametrize(
    "key",
    ["name", "address", "interface_id", "mac_address", "public_ip", "allocation_id", "route_table_ids"],
)
def test_two_hosts_cannot_both_have_this(key: str) -> None:
    settings = described(ZONES, lambda settings, nodes: nodes[1].update({key: nodes[0][key]}))
    (said,) = problems(settings, "nat-a", NAMES)
    assert f"appears twice, as the {key} " in said


@pytest.mark.parametrize(
    "key", ["address", "interface_id", "mac_address", "private_ips", "subnet_cidr", "allocation_id"]
)
def test_a_host_per_zone_needs_each_of_these(key: str) -> None:
    said = problems(described(ZONES, lambda settings, nodes: nodes[1].pop(key)), "nat-a", NAMES)
    assert said == [f"cluster_nodes: nat-b has no {key}. Add the values from EC2."]


@pytest.mark.parametrize("emptied", [["route_table_ids"], ["client_cidrs"], ["route_table_ids", "client_cidrs"]])
@pytest.mark.parametrize("is_omitted", [False, True])
def test_an_egress_ip_may_have_no_clients_yet(emptied: list[str], is_omitted: bool) -> None:
    settings = described(ZONES)
    for node in settings["nodes"]:
        for key in emptied:
            node[key] = []
            if is_omitted:
                del node[key]
    assert problems(settings, "nat-a", NAMES) == []
    told = existing.variables(settings, "nat-a")
    assert [service[key] for service in told["cluster_services"] for key in emptied] == [[]] * 2 * len(emptied)
    assert (told["router_client_cidrs"] == []) == ("client_cidrs" in emptied)


def test_zones_may_share_a_client_network() -> None:
    settings = described(ZONES, lambda settings, nodes: nodes[1].update(client_cidrs=nodes[0]["client_cidrs"]))
    assert problems(settings, "nat-a", NAMES) == []
