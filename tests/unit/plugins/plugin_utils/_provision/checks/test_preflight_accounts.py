# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the preflight checks on realistic accounts: load balancers, old AMIs, Local Zones and unrelated resources."""

from __future__ import annotations

import copy
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Step, preview
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import escape_filter
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.checks.preflight import problems
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import health, role_input
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import discovery_filters
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.factory import build_plan
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.teardown import remove_rest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import managed_policies
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.teardown_scope import TeardownScope

from tests.support.plugins.sample_account import account
from tests.support.plugins.sample_pair import (
    ACCOUNT,
    FOUND,
    PLACE,
    WANTED,
    address,
    instance,
    tags,
)

ZONE, BORDER = "us-west-2-lax-1a", "us-west-2-lax-1"
SSM, OWN = "arn:aws:iam::aws:policy/AmazonSSMManagedInstanceCore", f"arn:aws:iam::{ACCOUNT}:policy/own"


# --- Elastic IPs


@pytest.mark.parametrize(
    ("more", "is_refused"),
    [({"ServiceManaged": "alb"}, False), ({"PublicIpv4Pool": "ipv4pool-ec2-1"}, False), ({}, True)],
    ids=["load balancers", "an own pool", "the account's"],
)
def test_only_the_accounts_own_addresses_use_up_its_quota(more: dict[str, str], is_refused: bool) -> None:
    others = [{"PublicIp": f"203.0.113.{n}", "AllocationId": f"eipalloc-{n}", **more} for n in range(1, 7)]
    refused, _warned = problems(account(place={"elastic_ip_quota": 5, "addresses": others}))
    assert bool(refused) is is_refused


def in_zones(*zones: str, **more: Any) -> dict[str, Any]:
    """A region where the first subnets are in these zones."""
    subnets = [{**each, "AvailabilityZone": zone} for each, zone in zip(PLACE["subnets"], zones, strict=True)]
    known = [
        {"ZoneName": "us-west-2a", "ZoneType": "availability-zone", "NetworkBorderGroup": "us-west-2"},
        {"ZoneName": ZONE, "ZoneType": "local-zone", "NetworkBorderGroup": BORDER},
        {"ZoneName": "us-west-2-wl1-las-wlz-1", "ZoneType": "wavelength-zone", "NetworkBorderGroup": "us-west-2-wl1"},
    ]
    return {
        "region": "us-west-2",
        "subnets": subnets,
        "zones": [{**each, "State": "available"} for each in known],
        **more,
    }


def first_step(place: dict[str, Any], **wanted: Any) -> Step:
    found = account(place=place, **wanted)
    assert problems(found) == ([], [])
    return next(build_plan(found).steps())[0]


def test_in_a_local_zone_elastic_ips_are_of_its_border_group() -> None:
    step = first_step(in_zones(ZONE, ZONE))
    assert (step.operation, step.parameters["NetworkBorderGroup"]) == ("allocate_address", BORDER)
    assert "NetworkBorderGroup" not in first_step(in_zones("us-west-2a", ZONE)).parameters


def test_an_elastic_ip_of_the_region_is_refused_for_a_local_zone() -> None:
    ours = {"PublicIp": "198.51.100.9", "AllocationId": "eipalloc-9", "NetworkBorderGroup": "us-west-2"}
    refused, _warned = problems(account(place=in_zones(ZONE, ZONE, addresses=[ours]), elastic_ips=["eipalloc-9"]))
    assert [each for each in refused if "198.51.100.9 (us-west-2) in us-west-2-lax-1" in each] == refused != []


def test_a_wavelength_zone_is_refused() -> None:
    refused, _warned = problems(account(place=in_zones("us-west-2-wl1-las-wlz-1", "us-west-2a")))
    assert "subnet-public is in the Wavelength Zone us-west-2-wl1-las-wlz-1" in " ".join(refused)


HOST_PER_ZONE = {
    "hosts": [
        {"name": name, "subnet_id": subnet, "route_table_ids": [f"rtb-{name}"], "client_cidrs": ["10.0.2.0/24"]}
        for name, subnet in (("a", "subnet-public"), ("b", "subnet-clients"))
    ],
    **{"route_table_ids": [], "subnet_id": "", "client_cidrs": [], "eni_ip": ""},
}
CLIENTS_TABLES = [{**PLACE["tables"][1], "RouteTableId": f"rtb-{name}", "Associations": []} for name in "ab"]


def test_hosts_that_could_not_hand_over_their_elastic_ips_are_refused() -> None:
    zones = in_zones("us-west-2a", ZONE, tables=[PLACE["tables"][0], *CLIENTS_TABLES])
    refused, _warned = problems(account(place=zones, **HOST_PER_ZONE))
    assert "subnet-public is in us-west-2, subnet-clients is in us-west-2-lax-1" in " ".join(refused)


def test_an_interface_gets_an_address_for_each_service() -> None:
    steps = preview(build_plan(account(**HOST_PER_ZONE)).steps())
    made = steps.index("create the forwarding ENI of nat-b")
    more = steps.index("assign a secondary private IP to the ENI of nat-b")
    assert made < more


def test_an_elastic_ip_of_a_local_zone_is_released_there() -> None:
    """EC2 does not find it by its id alone, and whoever takes that for done goes on paying for it."""
    local = {**address("nat", "198.51.100.7"), "NetworkBorderGroup": BORDER}
    found = TeardownScope("nat", ["evernat:pair"], {"Addresses": [local, address("nat", "198.51.100.8")]})
    assert [step.parameters for step in remove_rest(found, found)] == [
        {"AllocationId": "eipalloc-7", "NetworkBorderGroup": BORDER},
        {"AllocationId": "eipalloc-8"},
    ]


def test_a_zone_without_the_instance_type_is_named() -> None:
    """One of the zones of us-east-1 has no t3 at all, and a Local Zone has few types."""
    zones = in_zones("us-west-2a", ZONE, offerings=[{"InstanceType": "t3.small", "Location": "us-west-2b"}])
    refused, _warned = problems(account(place=zones))
    assert refused == [
        "us-west-2a has no t3.small (provision_instance_type). Choose another type, or a subnet in us-west-2b."
    ]
    there = in_zones("us-west-2a", ZONE, offerings=[{"InstanceType": "t3.small", "Location": "us-west-2a"}])
    assert problems(account(place=there)) == ([], [])


# --- images, tags, waits


@pytest.mark.parametrize(
    ("owner", "filters"),
    [
        ("self", {"owner-id": "self"}),
        ("amazon", {"owner-alias": "amazon"}),
        ("aws-marketplace", {"owner-alias": "aws-marketplace"}),
        ("136693071363", {"owner-id": "136693071363"}),
    ],
)
def test_an_images_owner_is_asked_for_as_ec2_knows_it(owner: str, filters: dict[str, str]) -> None:
    (asked,) = discovery_filters({**WANTED, "image_owner": owner})["Images"]
    assert filters.items() <= asked.items()
    assert {*asked} == {*filters, "name", "state"}


def test_a_tags_value_means_itself() -> None:
    assert discovery_filters({**WANTED, "subnet_tags": {"team": r"R&D\Team *?"}})["Subnets"][-1] == {
        "tag:team": r"R&D\\Team \*\?"
    }
    assert escape_filter(4711) == "4711"


# --- routes of others


def routes(*more: dict[str, str]) -> list[dict[str, Any]]:
    """The clients' table leads to a NAT gateway."""
    tables = copy.deepcopy(PLACE["tables"])
    default = {"DestinationCidrBlock": "0.0.0.0/0", "NatGatewayId": "nat-1"}
    tables[1]["Routes"] = [{**each, "State": "active", "Origin": "CreateRoute"} for each in (default, *more)]
    return tables


@pytest.mark.parametrize(
    ("more", "said"),
    [
        ([], ""),
        ([{"DestinationCidrBlock": "203.0.113.0/24", "NatGatewayId": "nat-1"}], "203.0.113.0/24 (rtb-clients)."),
        (
            [{"DestinationIpv6CidrBlock": "64:ff9b::/96", "NatGatewayId": "nat-1"}],
            "64:ff9b::/96 (rtb-clients). 64:ff9b::/96 is for NAT64: run site with provision_nat64=true",
        ),
        ([{"DestinationCidrBlock": "10.8.0.0/16", "TransitGatewayId": "tgw-1"}], ""),
    ],
    ids=["none", "a network", "NAT64", "elsewhere"],
)
def test_other_routes_to_the_replaced_gateway_are_named(more: list[dict[str, str]], said: str) -> None:
    refused, warned = problems(account(place={"tables": routes(*more)}, replace_default_routes=True))
    assert refused == []
    assert said in " ".join(warned)
    assert bool(warned) is bool(said)


def test_other_subnets_that_use_the_replaced_gateway_are_named() -> None:
    default = {"DestinationCidrBlock": "0.0.0.0/0", "NatGatewayId": "nat-1", "State": "active"}
    other = {"RouteTableId": "rtb-other", "VpcId": "vpc-1", "Associations": [], "Routes": [default]}
    _refused, warned = problems(account(place={"tables": [*routes(), other]}, replace_default_routes=True))
    assert "0.0.0.0/0 (rtb-other)" in " ".join(warned)


def test_clients_routes_to_a_gateway_that_is_gone_are_named() -> None:
    found = copy.deepcopy(FOUND)
    gone = {"DestinationIpv6CidrBlock": "64:ff9b::/96", "NatGatewayId": "nat-1", "State": "blackhole"}
    found["tables"][1]["Routes"].append(gone)
    troubles, warned = health.check(build_cluster(WANTED, found))
    assert troubles == []
    assert "64:ff9b::/96 (rtb-clients) are lost" in " ".join(warned)


def test_the_error_for_a_private_subnet_suggests_public_ones() -> None:
    refused, _warned = problems(account(place={"tables": routes()}, subnet_id="subnet-clients", eni_ip=""))
    told = " ".join(refused)
    assert "subnet-clients is not a public subnet" in told
    assert "Public subnets of vpc-1 are subnet-public (eu-west-1a)." in told
    assert "Remove it from the clients' route tables" not in told


# --- rights


def stranger() -> dict[str, Any]:
    return {**instance("a", 66), "InstanceId": "i-stranger", "IamInstanceProfile": None}


def test_an_instance_without_the_pairs_profile_is_no_host() -> None:
    found = copy.deepcopy(FOUND)
    found["instances"][0] = stranger()
    pair = build_cluster(WANTED, found)
    assert role_input.hosts(pair) == []
    assert "i-stranger has the tags of nat-a, but not the instance profile nat-eu-west-1" in " ".join(
        health.check(pair)[0]
    )
    refused, _warned = problems(account(place={"instances": [stranger()]}))
    assert [each for each in refused if each.startswith("i-stranger has the tags of nat-a")]


def test_an_interface_on_an_instance_of_others_is_not_the_pairs() -> None:
    """Otherwise the clients' routes would lead to whoever had made it."""
    held = {**FOUND["interfaces"][0], "Attachment": {"InstanceId": "i-stranger"}}
    refused, _warned = problems(account(place={"interfaces": [held]}))
    assert "eni-nat has the tags of the cluster's ENI, and is attached to i-stranger" in " ".join(refused)
    ended = {**instance("a", 10), "State": {"Name": "shutting-down"}}
    left = {**FOUND["interfaces"][0], "Attachment": {"InstanceId": "i-a"}}
    assert (
        health.foreign_instance_problems(build_cluster(WANTED, {**FOUND, "interfaces": [left], "instances": [ended]}))
        == []
    )


@pytest.mark.parametrize("shown", [{}, {"CidrBlock": ""}], ids=["left out", "empty"])
def test_subnets_without_ipv4_do_no_harm(shown: dict[str, str]) -> None:
    native = {
        "SubnetId": "subnet-ipv6",
        "VpcId": "vpc-1",
        "Ipv6Native": True,
        "AvailabilityZone": "eu-west-1a",
        **shown,
    }
    subnets = [*PLACE["subnets"], {**native, "AvailableIpAddressCount": 0}]
    assert problems(account(place={"subnets": subnets}, client_cidrs=[])) == ([], [])
    assert health.check(build_cluster(WANTED, {**FOUND, "subnets": [*FOUND["subnets"], native]})) == ([], [])
    refused, _warned = problems(account(place={"subnets": [*PLACE["subnets"], native]}, subnet_id="subnet-ipv6"))
    assert "Subnet subnet-ipv6 is IPv6-only" in " ".join(refused)


def test_a_policy_that_is_no_longer_named_is_detached_and_those_of_others_stay() -> None:
    first = managed_policies.plan([SSM, OWN], {"role": {}})
    assert (first.attached, first.needs_detach) == ([SSM, OWN], False)
    role = {"role": {"Tags": tags("x") + [{"Key": key, "Value": value} for key, value in first.tags.items()]}}
    again = managed_policies.plan([SSM, OWN], {**role, "managed": [SSM, OWN, "arn:others"]})
    assert (again.attached, again.needs_detach, again.tags) == ([SSM, OWN, "arn:others"], False, first.tags)
    less = managed_policies.plan([SSM], {**role, "managed": [SSM, OWN, "arn:others"]})
    assert (less.attached, less.needs_detach) == ([SSM, "arn:others"], True)
    assert managed_policies.plan([], {**role, "managed": [SSM]}) == ([], True, {managed_policies.POLICY_HASHES_TAG: ""})


def test_a_role_of_an_earlier_release_without_further_policies_gets_no_tag() -> None:
    assert managed_policies.plan([], {"role": {"Tags": []}, "managed": [SSM]}) == ([SSM], False, {})


def test_rules_that_go_are_named() -> None:
    zabbix = {"IpProtocol": "tcp", "FromPort": 10050, "ToPort": 10050, "IpRanges": [{"CidrIp": "10.0.9.0/24"}]}
    group = {"GroupId": "sg-hosts", "GroupName": "nat-hosts", "VpcId": "vpc-1", "Tags": tags("nat-hosts")}
    place = {"groups": [{**group, "IpPermissions": [zabbix]}]}
    steps = preview(build_plan(account(place=place)).steps())
    assert "change the security group nat-hosts, which no longer allows tcp 10050 from 10.0.9.0/24" in steps
    opened = [{"port": 10050, "sources": ["10.0.9.0/24"]}]
    assert "change the security group nat-hosts" in preview(build_plan(account(place=place, open_ports=opened)).steps())
