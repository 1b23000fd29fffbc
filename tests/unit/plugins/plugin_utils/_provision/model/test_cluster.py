# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the cluster model: the problems that it reports and the role variables that it derives."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import health, host_access, role_input
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster

from tests.support.plugins.sample_pair import (
    FOUND,
    OTHER,
    WANTED,
    Change,
    address,
    in_a_ring,
    in_two_zones,
    instance,
    look,
    tags,
)


def told(pair: Cluster) -> list[dict[str, Any]]:
    """The hosts of the inventory, each with its variables."""
    return [{**host, **host["variables"]} for host in role_input.hosts(pair)]


def test_a_healthy_cluster_has_no_problem() -> None:
    assert health.check(look()) == ([], [])


CHANGES: dict[str, tuple[Change, list[str]]] = {
    "two at once": (
        lambda wanted, found: (found["instances"].pop(), found["tables"].pop()),
        ["nat-b is missing: no standby could take over", "the route table rtb-clients no longer exists"],
    ),
    "an Elastic IP of the user's": (
        lambda wanted, found: (
            wanted.update(elastic_ips=["eipalloc-9"]), found["addresses"].append(address("own", "198.51.100.9")),
        ),
        ["the Elastic IP of 10.0.1.100 is 198.51.100.7, and should be 198.51.100.9"],
    ),
    "tags that no route table has": (
        lambda wanted, found: wanted.update(route_table_ids=[], route_table_tags={"for": "nat"}),
        ["no route table has the tags for=nat (provision_route_table_tags)"],
    ),
    "clients without a way back": (
        lambda wanted, found: wanted.update(client_cidrs=["10.8.0.0/16"]),
        [
            "the security group sg-nat blocks inbound traffic from the clients 10.8.0.0/16",
            "The clients 10.8.0.0/16 are outside of vpc-1",
        ],
    ),
}  # fmt: skip


@pytest.mark.parametrize("name", CHANGES)
def test_every_trouble_is_named(name: str) -> None:
    change, texts = CHANGES[name]
    troubles, _warned = health.check(look(change))
    assert [text for text in texts if not any(each.startswith(text) for each in troubles)] == [], troubles


@pytest.mark.parametrize(
    "change",
    [
        lambda wanted, found: wanted.update(client_cidrs=["10.0.2.0/25", "10.0.2.128/25"]),  # one rule for both
        lambda wanted, found: wanted.update(client_cidrs=[]),  # whoever uses the route tables
        lambda wanted, found: (
            wanted.update(route_table_ids=[], route_table_tags={"for": 7}),
            found["tables"][1].update(Tags=tags("any", **{"for": "7"})),
        ),
        lambda wanted, found: (  # the network was made with the pair
            wanted.update(route_table_ids=[]), found["tables"][1].update(Tags=tags("nat-private")),
        ),
        lambda wanted, found: wanted.update(eni_ip=""),
    ],
)  # fmt: skip
def test_equivalent_descriptions_are_the_same(change: Change) -> None:
    pair = look(change)
    assert health.check(pair) == ([], [])
    assert told(pair)[0]["cluster_route_table_ids"] == ["rtb-clients"]
    assert told(pair)[0]["router_eni_ip"] == "10.0.1.100"


def test_each_node_gets_its_own_variables() -> None:
    first, second = told(look())
    assert (first["name"], first["ansible_host"], first["router_sync_peer"]) == ("nat-a", "203.0.113.10", "10.0.1.11")
    assert (second["name"], second["ansible_host"], second["router_sync_peer"]) == (
        "nat-b",
        "203.0.113.11",
        "10.0.1.10",
    )
    assert first["cluster_nodes"][1] == {
        "name": "nat-b", "address": "10.0.1.11", "second_address": "10.0.1.21", "instance_id": "i-b",
        "zone": "eu-west-1a",
    }  # fmt: skip
    assert {key: second[key] for key in ("cluster_eni_id", "cluster_eip_allocation_id", "cluster_subnet_cidr")} == {
        "cluster_eni_id": "eni-nat", "cluster_eip_allocation_id": "eipalloc-7", "cluster_subnet_cidr": "10.0.1.0/24",
    }  # fmt: skip
    assert second["cluster_security_group_ids"] == ["sg-nat"]


def test_hosts_without_public_addresses_are_reached_by_their_private_ones() -> None:
    hosts = told(look(lambda wanted, found: wanted.update(public_addresses=False)))
    assert [host["ansible_host"] for host in hosts] == ["10.0.1.10", "10.0.1.11"]


def test_several_addresses_are_passed_as_the_first_and_the_last() -> None:
    def more(wanted: dict[str, Any], found: dict[str, Any]) -> None:
        wanted.update(eni_ip_count=2)
        found["addresses"].append(address("nat-10.0.1.101", "198.51.100.8"))

    pair = look(more)
    assert [told(pair)[0][key] for key in ("router_eni_ip", "router_eni_last_ip")] == ["10.0.1.100", "10.0.1.101"]


def test_no_node_gets_the_variables_of_an_incomplete_cluster() -> None:
    assert role_input.hosts(look(lambda wanted, found: found["instances"].pop())) == []


def test_of_two_addresses_of_a_name_the_one_that_serves_counts() -> None:
    pair = look(lambda wanted, found: found["addresses"].insert(0, address("nat", "198.51.100.8")))
    assert told(pair)[0]["evernat_public_ip"] == "198.51.100.7"


def test_route_tables_of_another_account_are_checked_once_their_owner_has_had_time() -> None:
    def shared(wanted: dict[str, Any], found: dict[str, Any]) -> None:
        found["vpcs"][0].update(OwnerId=OTHER)
        found["tables"][1]["Routes"] = []

    assert [text for text in health.check(look(shared))[0] if "rtb-clients" in text]
    asked = look(shared, asked=["rtb-clients"])
    assert health.check(asked)[0] == []
    assert told(asked)[0]["cluster_route_table_ids"] == []  # the hosts don't wait for it


def test_in_two_azs_each_node_gets_both_egress_ips() -> None:
    pair = look(in_two_zones)
    assert health.check(pair) == ([], [])
    first, second = told(pair)
    assert first["cluster_services"] == second["cluster_services"]
    assert [(each["name"], each["mark"], each["client_cidrs"]) for each in first["cluster_services"]] == [
        ("nat-a", 70, ["10.0.2.0/24"]),
        ("nat-b", 71, ["10.0.4.0/24"]),
    ]
    assert first["cluster_services"][1]["hosts"]["nat-b"] == {
        "interface_id": "eni-nat-b", "mac_address": "02:nat-b", "subnet": "10.0.3.0/24", "private_ip": "10.0.3.6",
        "peer_ip": "10.0.1.6", "link": 1, "port_offset": 0,
    }  # fmt: skip
    assert [each["address"] for each in second["router_services"]] == ["10.0.3.5", "10.0.3.6"]
    assert (second["evernat_public_ip"], second["router_eni_ip"]) == ("198.51.100.2", "10.0.3.6")


def test_in_two_zones_a_missing_elastic_ip_is_named() -> None:
    def without(wanted: dict[str, Any], found: dict[str, Any]) -> None:
        in_two_zones(wanted, found)
        found["addresses"].pop()

    pair = look(without)
    assert health.check(pair)[0] == ["nat-b has no Elastic IP: run the playbook site"]
    assert told(pair) == []


def test_in_a_ring_each_service_is_a_matter_of_two_hosts() -> None:
    hosts = {host["name"]: host for host in told(look(in_a_ring))}
    services = {each["name"]: each["hosts"] for each in hosts["nat-a"]["cluster_services"]}
    assert {name: [*of_hosts] for name, of_hosts in services.items()} == {
        "nat-a": ["nat-a", "nat-b"],
        "nat-b": ["nat-b", "nat-c"],
        "nat-c": ["nat-a", "nat-c"],
    }
    # A host's addresses are for its services in the list's order, so those of a pair stay when a host is added.
    assert services["nat-a"]["nat-a"]["private_ip"] == "10.0.1.5"
    assert services["nat-c"]["nat-a"]["private_ip"] == services["nat-c"]["nat-c"]["peer_ip"] == "10.0.1.6"
    assert services["nat-b"]["nat-c"]["private_ip"] == "10.0.5.5"
    assert services["nat-c"]["nat-c"]["private_ip"] == "10.0.5.6"


def test_in_a_ring_the_two_ends_of_a_replication_have_one_port() -> None:
    ends = [
        (frozenset((host["router_sync_address"], each["peer"])), each["port_offset"])
        for host in told(look(in_a_ring))
        for each in host["router_services"]
    ]
    assert len(ends) == 6
    assert len({*ends}) == len({port for _hosts, port in ends}) == 3
    assert all(sorted(each["link"] for each in host["router_services"]) == [1, 2] for host in told(look(in_a_ring)))


def without_the_third(wanted: dict[str, Any], found: dict[str, Any]) -> None:
    """It is gone. The first host serves its clients, at the address that it had for them."""
    in_a_ring(wanted, found)
    wanted["hosts"][2]["state"] = "absent"
    del found["instances"][2], found["interfaces"][2]
    for of_host, last in zip(found["interfaces"], ("10.0.1.7", "10.0.3.7"), strict=True):
        of_host["PrivateIpAddresses"].insert(0, {"PrivateIpAddress": last})
    found["addresses"][2].update(NetworkInterfaceId="eni-nat-a", PrivateIpAddress="10.0.1.6")


def test_the_clients_of_an_absent_host_are_a_matter_of_the_next_two() -> None:
    hosts = told(look(without_the_third))
    assert [host["name"] for host in hosts] == ["nat-a", "nat-b"]
    services = {each["name"]: each for each in hosts[0]["cluster_services"]}
    assert {name: each["home"] for name, each in services.items()} == {
        "nat-a": "nat-a",
        "nat-b": "nat-b",
        "nat-c": "nat-a",
    }
    assert {name: each["hosts"]["nat-a"]["private_ip"] for name, each in services.items()} == {
        "nat-a": "10.0.1.5",
        "nat-b": "10.0.1.7",
        "nat-c": "10.0.1.6",
    }
    assert {each["private_ip"] for name in services for each in [services[name]["hosts"]["nat-b"]]} == {
        "10.0.3.5",
        "10.0.3.6",
        "10.0.3.7",
    }
    assert {(each["link"], each["port_offset"]) for host in hosts for each in host["router_services"]} == {(1, 0)}


def test_no_egress_ip_gets_anothers_address_in_whatever_order_ec2_lists_them() -> None:
    def in_order(wanted: dict[str, Any], found: dict[str, Any]) -> None:
        without_the_third(wanted, found)
        found["interfaces"][0]["PrivateIpAddresses"].reverse()

    assert told(look(in_order)) == told(look(without_the_third))


def test_a_host_that_lacks_an_address_for_new_clients_makes_no_whole_pair() -> None:
    def grown(wanted: dict[str, Any], found: dict[str, Any]) -> None:
        in_a_ring(wanted, found)
        found["interfaces"][0]["PrivateIpAddresses"].pop(0)

    assert told(look(grown)) == []


def test_a_host_is_reached_by_the_elastic_ip_that_it_was_given() -> None:
    """EC2's instances may be shown with the address that they had before, which somebody else has by now."""

    def just_made(wanted: dict[str, Any], found: dict[str, Any]) -> None:
        in_two_zones(wanted, found)
        found["addresses"] += [
            address("nat-a host", "198.51.100.8", NetworkInterfaceId="eni-a"),
            address("nat-b host", "198.51.100.9", NetworkInterfaceId="eni-b"),
        ]

    assert host_access.is_settled(look(just_made))
    assert host_access.is_settled(look(just_made), ["198.51.100.8"])
    assert not host_access.is_settled(look(just_made), ["198.51.100.7"])  # EC2 has given it, and does not list it yet
    assert [host["ansible_host"] for host in told(look(just_made))] == ["198.51.100.8", "198.51.100.9"]


def test_hosts_are_asked_for_until_ec2_shows_the_addresses_that_they_keep() -> None:
    def not_shown_yet(wanted: dict[str, Any], found: dict[str, Any]) -> None:
        in_two_zones(wanted, found)
        found["addresses"] += [address("nat-a host", "198.51.100.8"), address("nat-b host", "198.51.100.9")]

    assert look(not_shown_yet).is_complete()
    assert not host_access.is_settled(look(not_shown_yet))
    assert host_access.is_settled(look())
    assert not host_access.is_settled(
        look(lambda _wanted, found: found["instances"][0]["NetworkInterfaces"][0].pop("Association"))
    )


def test_the_report_of_a_lost_node_allows_a_login_to_the_other_one() -> None:
    def lost(wanted: dict[str, Any], found: dict[str, Any]) -> None:
        found["instances"].pop()

    assert host_access.next_steps(look(lost)) == (
        "The playbook site brings nat-b back. To log in: ssh admin@203.0.113.10. sudo evernat status shows the"
        " active node."
    )
    assert host_access.next_steps(look(lambda wanted, found: found["instances"].clear())) == (
        "The playbook site brings nat-a and nat-b back."
    )


def test_the_addresses_that_a_failed_first_run_has_got_are_used() -> None:
    """Later, one without a host is that of a lost one."""
    got = address("nat-a host", "198.51.100.8")
    wanted, begun = {**WANTED, "replace_hosts": True}, {**FOUND, "instances": [], "interfaces": [], "addresses": [got]}
    assert build_cluster(wanted, begun).addresses.spare == []
    assert build_cluster(wanted, {**begun, "interfaces": FOUND["interfaces"]}).addresses.spare == [got]
    assert build_cluster(wanted, {**begun, "instances": [instance("b", 11)]}).addresses.spare == [got]
