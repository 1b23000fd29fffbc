# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the errors and warnings about VPC settings that block internet access for the NAT or its clients."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.reachability import (
    problems as network_problems,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.security_groups import merged_cidrs

CLIENTS = ["10.0.2.0/24"]


def route(cidr: str, state: str = "active", **leads: str) -> dict[str, Any]:
    return {"destination_cidr_block": cidr, "state": state, **leads}


def table(name: str, *routes: dict[str, Any], subnets: tuple[str, ...] = ()) -> dict[str, Any]:
    local = route("10.0.0.0/16", gateway_id="local")
    return {"id": f"rtb-{name}", "associations": [{"subnet_id": each} for each in subnets], "routes": [local, *routes]}


def entry(number: int, action: str, cidr: str = "0.0.0.0/0", protocol: str = "-1") -> list[dict[str, Any]]:
    """For both directions."""
    rule = {"rule_number": number, "rule_action": action, "cidr_block": cidr, "protocol": protocol}
    return [{**rule, "egress": True}, {**rule, "egress": False}]


def network(*back: dict[str, Any], mode: str = "off", private: Any = None, **more: Any) -> dict[str, Any]:
    """A VPC with a public subnet, a private one and one for databases. back: further routes of the public one."""
    state = {"block_public_access_states": {"internet_gateway_block_mode": mode}}
    subnets = {"subnet-public": "10.0.1.0/24", "subnet-private": "10.0.2.0/24", "subnet-data": "10.0.3.0/24"}
    return {
        "vpcs": [{"vpc_id": "vpc-1", "cidr_block_association_set": [{"cidr_block": "10.0.0.0/16"}]}],
        "subnets": [{"subnet_id": k, "vpc_id": "vpc-1", "cidr_block": v, **state} for k, v in subnets.items()],
        "route_tables": [
            table("public", route("0.0.0.0/0", gateway_id="igw-1"), *back, subnets=("subnet-public",)),
            table("private", *([private] if private else []), subnets=("subnet-private", "subnet-data")),
        ],
        "network_acls": [],
        "block_public_access_exclusions": [],
        **more,
    }


def judged(found: dict[str, Any], clients: list[str] | None = None, **more: Any) -> dict[str, list[str]]:
    return network_problems(found, ["subnet-public"], ["rtb-private"], clients or [*CLIENTS, "10.0.3.0/24"], **more)


def test_a_healthy_network_has_no_problem() -> None:
    assert judged(network()) == {"refused": [], "warned": []}


@pytest.mark.parametrize(
    ("back", "said"),
    [
        ([], "rtb-public, the route table of subnet-public, has no route back to them: they would get no replies"),
        ([route("10.8.0.0/16", transit_gateway_id="tgw-1")], ""),
        ([route("10.0.0.0/8", gateway_id="vgw-1")], ""),
        ([route("10.8.4.0/24", transit_gateway_id="tgw-1")], ""),  # to a part of them
        (
            [route("10.8.0.0/16", state="blackhole", transit_gateway_id="tgw-1")],
            "has no route back to them, because tgw-1",
        ),
        (
            [route("10.8.0.0/16", vpc_peering_connection_id="pcx-1")],
            "through pcx-1: AWS does not support NAT for a peered VPC.",
        ),
        ([{"destination_prefix_list_id": "pl-1", "transit_gateway_id": "tgw-1"}], ""),  # may have them
        ([{"destination_prefix_list_id": "pl-1", "gateway_id": "vpce-1"}], "has no route back"),  # of S3
    ],
)
def test_clients_outside_of_the_vpc_need_a_way_back(back: list[dict[str, Any]], said: str) -> None:
    clients = [*CLIENTS, "10.0.3.0/24", "10.8.0.0/16"]
    refused = judged(network(*back), clients)["refused"]
    assert [said in each for each in refused] == [True] * bool(said)
    served = judged(network(*back), clients, served_cidrs=clients)
    assert (served["refused"], served["warned"]) == ([], refused)


def test_clients_that_are_more_than_the_vpc_are_not_outside() -> None:
    assert judged(network(), ["10.0.0.0/8"])["refused"] == []


def test_clients_in_a_further_cidr_of_the_vpc_are_not_outside() -> None:
    found = network()
    found["vpcs"][0]["cidr_block_association_set"].append({"cidr_block": "10.8.0.0/16"})
    assert judged(found, [*CLIENTS, "10.0.3.0/24", "10.8.1.0/24"])["refused"] == []


EXCLUSION = {"internet_gateway_exclusion_mode": "allow-bidirectional", "state": "create-complete"}


@pytest.mark.parametrize(
    ("exclusions", "refused", "warned"),
    [
        ([], 1, 0),
        ([{**EXCLUSION, "resource_arn": "arn:aws:ec2:eu-west-1:1:subnet/subnet-public"}], 0, 0),
        ([{**EXCLUSION, "resource_arn": "arn:aws:ec2:eu-west-1:1:vpc/vpc-1"}], 0, 0),
        ([{**EXCLUSION, "resource_arn": "arn:aws:ec2:eu-west-1:1:subnet/subnet-private"}], 1, 0),
        (
            [
                {
                    "resource_arn": "arn:aws:ec2:eu-west-1:1:vpc/vpc-1",
                    "internet_gateway_exclusion_mode": "allow-egress",
                }
            ],
            1,
            0,
        ),
        (None, 0, 1),  # the caller may not read them
    ],
)
def test_vpc_block_public_access(exclusions: Any, refused: int, warned: int) -> None:
    found = judged(network(mode="block-ingress", block_public_access_exclusions=exclusions))
    assert (len(found["refused"]), len(found["warned"])) == (refused, warned)


@pytest.mark.parametrize(
    ("entries", "is_open"),
    [
        ([*entry(100, "allow"), *entry(32767, "deny")], True),
        (entry(32767, "deny"), False),
        ([], False),
        ([*entry(100, "allow", "10.0.0.0/8"), *entry(32767, "deny")], False),
        ([*entry(90, "deny"), *entry(100, "allow")], False),
        ([*entry(90, "deny", "192.0.2.0/24"), *entry(100, "allow")], True),
        ([*entry(90, "deny", protocol="6"), *entry(100, "allow")], False),  # UDP alone
        (entry(100, "allow", protocol="1"), False),  # ICMP alone
        (entry(100, "allow")[:1], False),  # no way in
    ],
)
def test_a_network_acl_that_surely_keeps_the_internet_away(entries: list[dict[str, Any]], is_open: bool) -> None:
    def acl(subnet_id: str) -> dict[str, Any]:
        return {"network_acl_id": "acl-1", "associations": [{"subnet_id": subnet_id}], "entries": entries}

    of_pair = judged(network(network_acls=[acl("subnet-public")]))
    assert (len(of_pair["refused"]), of_pair["warned"]) == (int(not is_open), [])
    of_clients = judged(network(network_acls=[acl("subnet-private")]))
    assert (of_clients["refused"], len(of_clients["warned"])) == ([], int(not is_open))


def test_the_hosts_own_subnet_needs_less_than_the_interfaces() -> None:
    """Linux sends from 32768 on, and the pair from 1024 on."""
    answers = [
        {**entry(90 + number, "allow", protocol=protocol)[1], "port_range": {"from": 32768, "to": 65535}}
        for number, protocol in enumerate(("6", "17"))
    ]
    clients = entry(80, "allow", "10.0.0.0/16")
    acls = [
        {"network_acl_id": f"acl-{name}", "associations": [{"subnet_id": f"subnet-{name}"}], "entries": entries}
        for name, entries in (
            ("public", entry(100, "allow")),
            ("hosts", [entry(100, "allow")[0], *clients, *answers]),
        )
    ]
    found = network(network_acls=acls)
    found["subnets"].append({**found["subnets"][0], "subnet_id": "subnet-hosts", "cidr_block": "10.0.4.0/24"})
    found["route_tables"][0]["associations"].append({"subnet_id": "subnet-hosts"})
    assert judged(found, host_subnet_ids=["subnet-hosts"])["refused"] == []
    acls[0]["entries"] = acls[1]["entries"]
    (told,) = judged(found)["refused"]
    assert "to the ports 1024-32767" in told


@pytest.mark.parametrize(
    ("clients", "private", "is_refused"),
    [
        (CLIENTS, None, False),  # the databases never had the internet
        (CLIENTS, route("0.0.0.0/0", nat_gateway_id="nat-1"), True),  # and would lose it
        (CLIENTS, route("0.0.0.0/0", state="blackhole", nat_gateway_id="nat-1"), False),
        (CLIENTS, route("0.0.0.0/0", network_interface_id="eni-1"), False),  # the pair's own
        (["10.0.22.0/24"], None, True),  # a slip: the NAT would have no clients
    ],
)
def test_a_subnet_beside_the_clients(clients: list[str], private: Any, is_refused: bool) -> None:
    found = judged(network(private=private), clients, interface_ids=["eni-1"])
    told = found["refused" if is_refused else "warned"]
    assert "subnet-data (10.0.3.0/24) gets its default route from rtb-private" in " ".join(told)
    assert found["warned" if is_refused else "refused"] == []


def test_a_part_of_a_subnet_that_is_no_client_is_to_be_known() -> None:
    found = judged(network(private=route("0.0.0.0/0", nat_gateway_id="nat-1")), ["10.0.2.0/25", "10.0.3.0/24"])
    assert found["refused"] == []
    (told,) = found["warned"]
    assert "subnet-private (10.0.2.0/24)" in told
    assert "leaves out 10.0.2.128/25" in told


def test_the_route_tables_of_another_account_are_not_all_seen() -> None:
    found = network()
    found["route_tables"] = []
    assert judged(found, ["10.8.0.0/16"]) == {"refused": [], "warned": []}


def test_neighbours_are_merged_only_if_there_are_too_many() -> None:
    cidrs = ["10.0.3.0/24", "10.0.2.0/24", "10.9.0.0/16"]
    assert merged_cidrs(cidrs, 3) == cidrs
    assert merged_cidrs(cidrs, 2) == ["10.0.2.0/23", "10.9.0.0/16"]
    assert merged_cidrs([*cidrs, "10.0.2.7/32"], "1") == ["10.0.2.0/23", "10.9.0.0/16"]
