# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the preflight errors and provisioning steps of a cluster. tests/emulator executes the steps."""

from __future__ import annotations

import copy

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused, preview
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.checks.preflight import problems
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.factory import build_plan
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.account import ControlNode

from tests.support.plugins.sample_account import account
from tests.support.plugins.sample_pair import (
    ACCOUNT,
    FOUND,
    PLACE,
    WANTED,
    address,
    tags,
)

FIRST_RUN = [
    "allocate an Elastic IP for nat",
    "create the security group nat-hosts",
    "create the IAM role nat-eu-west-1",
    "create the security group nat-nat",
    "create the instance profile nat-eu-west-1",
    "create the floating ENI with 10.0.1.100",
    "create the placement group evernat-nat",
    "start the instance nat-a",
    "start the instance nat-b",
    "associate the Elastic IP nat with the floating ENI",
    "disable the source/dest check",
    "grant the IAM permissions for failover",
]


def test_a_valid_cluster_is_planned() -> None:
    found = account()
    assert problems(found) == ([], [])
    plan = build_plan(found)
    assert preview(plan.steps()) == FIRST_RUN
    assert preview(plan.routes({})) == ["point 0.0.0.0/0 of rtb-clients to the floating ENI"]


def test_the_newest_image_for_the_type_is_taken() -> None:
    assert account().image["ImageId"] == "ami-2026-11-01"


def test_a_used_up_quota_ends_the_plan_at_its_first_step() -> None:
    steps = build_plan(account()).steps()
    assert [step.text for step in next(steps)] == FIRST_RUN[:1]
    with pytest.raises(Refused, match="the cluster lacks 1 of 1"):
        steps.send([{"code": "AddressLimitExceeded", "refused": "Too many addresses allocated"}])


HOSTS_ADDRESSES = ["allocate an Elastic IP for nat-a host", "allocate an Elastic IP for nat-b host"]


@pytest.mark.parametrize(("quota", "expected"), [(None, HOSTS_ADDRESSES), (3, HOSTS_ADDRESSES), (2, [])])
def test_hosts_that_are_replaced_get_addresses_if_there_are_enough(quota: int | None, expected: list[str]) -> None:
    found = account(place={"elastic_ip_quota": quota}, replace_hosts=True)
    assert problems(found) == ([], [])
    assert preview(build_plan(found).steps())[1:3] == (expected or FIRST_RUN[1:3])


def test_a_node_keeps_its_address_when_replacement_is_turned_off() -> None:
    own = address("nat-a host", "198.51.100.8", NetworkInterfaceId="eni-a")
    addresses = [*FOUND["addresses"], own]
    hosts = copy.deepcopy(FOUND["instances"])
    hosts[0]["NetworkInterfaces"][0]["Association"] = {"PublicIp": own["PublicIp"], "IpOwnerId": ACCOUNT}
    pair = build_cluster(WANTED, {**FOUND, "instances": hosts, "addresses": addresses})
    assert pair.addresses.names_for_hosts == ["nat-a host"]
    assert pair.addresses.spare == []


def test_a_lost_host_that_has_a_group_keeps_its_address() -> None:
    own = address("nat-b host", "198.51.100.8", NetworkInterfaceId="eni-b")
    kept = {"NetworkInterfaceId": "eni-b", "TagSet": tags("nat-b host")}
    lost = {
        **FOUND,
        "instances": FOUND["instances"][:1],
        "addresses": [*FOUND["addresses"], own],
        "host_interfaces": [kept],
    }
    wanted = {**WANTED, "replace_hosts": True}
    assert build_cluster(wanted, {**lost, "scaling_groups": [{"AutoScalingGroupName": "nat-b"}]}).addresses.spare == []
    assert build_cluster(wanted, lost).addresses.spare == [own]


def test_all_problems_are_reported_together() -> None:
    few = {**PLACE["types"][0], "NetworkInfo": {**PLACE["types"][0]["NetworkInfo"], "MaximumNetworkInterfaces": 1}}
    place = {"types": [few], "keys": [], "subnets": PLACE["subnets"][1:]}
    refused, _warned = problems(account(place=place, vpc_id="vpc-7"))
    for sentence in (
        "There is no VPC vpc-7 (provision_vpc_id) in eu-west-1.",
        "There is no subnet subnet-public (provision_subnet_id) in eu-west-1.",
        "t3.small (provision_instance_type) supports 1 network interfaces; a NAT host needs 2.",
        "There is no key pair me (provision_key_name) in eu-west-1.",
    ):
        assert sentence in " ".join(refused)


@pytest.mark.parametrize(
    ("controller", "cidrs", "problem"),
    [
        (ControlNode("192.0.2.50"), [], ""),
        (
            ControlNode("", "https://example.com"),
            [],
            "https://example.com (verify_egress_url) did not return the control node's public IP",
        ),
        (ControlNode("192.0.2.50", has_bastion=True), [], "your SSH settings may reach the hosts through a proxy"),
        (ControlNode("192.0.2.51"), ["192.0.2.50/32"], "Add 192.0.2.51/32 to it."),
    ],
)
def test_a_login_method_is_required(controller: ControlNode, cidrs: list[str], problem: str) -> None:
    refused, _warned = problems(account(controller, admin_cidrs=cidrs))
    assert [each for each in refused if problem in each] == refused
    assert bool(refused) is bool(problem)


def test_more_clients_than_a_group_can_hold_are_reported() -> None:
    clients = ["10.0.2.0/24", *(f"10.0.{number}.0/24" for number in range(21, 200, 2))]
    refused, _warned = problems(account(client_cidrs=clients, untracked_flows=True))
    assert [each for each in refused if "There are 91 client networks after merging adjacent ones" in each]
