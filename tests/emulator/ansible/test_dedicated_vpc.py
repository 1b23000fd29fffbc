# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a dedicated VPC that is created and deleted with the cluster."""

from __future__ import annotations

import json
from typing import Any

import pytest

from lab.aws import Fault
from tests.support.emulator.emulated_site import TAG, Site, groups_of, rules

pytestmark = pytest.mark.slow

OWN_NETWORK: dict[str, Any] = {
    "provision_vpc_id": None,
    "provision_subnet_id": None,
    "provision_route_table_ids": None,
    "provision_client_cidrs": None,
    "provision_eni_ip": "10.7.1.100",
    # Texts, as -e name=value gives them.
    "provision_untracked_flows": "false",
    "provision_network": json.dumps(
        {
            "zone": "eu-west-1a",
            "cidr": "10.7.0.0/16",
            "public_cidr": "10.7.1.0/24",
            "private_cidrs": "10.7.2.0/24,10.7.3.0/24",
        }
    ),
}


def test_a_network_of_its_own_is_made_once_also_after_a_failure_and_removed(site: Site) -> None:
    key = {"provision_key_name": None, "provision_public_key": site.public_key.strip()}
    mark = site.aws.calls.mark()
    site.provision("--check", "--diff", **OWN_NETWORK, **key)
    assert site.writes(mark) == []

    site.aws.faults.add(Fault("error", action="AttachInternetGateway", code="UnauthorizedOperation"))
    try:
        assert site.provision(check=False, **OWN_NETWORK, **key).rc != 0
    finally:
        site.aws.faults.clear()
    half = site.left_of_pair()
    assert [item.partition("-")[0] for item in half] == ["eipalloc", "eipalloc", "eipalloc", "igw", "vpc"]

    assert site.provision(**OWN_NETWORK, **key).changed > 0
    assert set(half) <= set(site.left_of_pair()), "what the failed run has made is used"
    (vpc,) = site.ec2.describe_vpcs(Filters=[{"Name": f"tag:{TAG}", "Values": ["nat"]}])["Vpcs"]
    tables = site.ec2.describe_route_tables(Filters=[{"Name": "vpc-id", "Values": [vpc["VpcId"]]}])["RouteTables"]
    through_eni = [
        len(table["Associations"])
        for table in tables
        for route in table["Routes"]
        if route.get("NetworkInterfaceId") == site.eni()["NetworkInterfaceId"]
    ]
    assert through_eni == [2]
    groups = groups_of(site)
    clients = {("-1", None, None, "10.7.0.0/16")}  # the whole VPC, so that later subnets have NAT
    assert rules(groups["nat-nat"]) == clients | {("icmp", 8, -1, groups["nat-hosts"]["GroupId"])}

    again = site.provision(**OWN_NETWORK, **key)
    assert again.changed == 0, again.changed_tasks()
    site.play("evernat.aws.teardown", **OWN_NETWORK, **key)
    assert site.left_of_pair() == []


def test_a_gateway_that_was_never_attached_is_removed(site: Site) -> None:
    """By hand, as a run that was ended leaves it; no second run has to come first."""
    gateway = site.ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
    site.ec2.create_tags(Resources=[gateway], Tags=[{"Key": TAG, "Value": "nat"}])
    site.play("evernat.aws.teardown", **OWN_NETWORK)
    assert site.left_of_pair() == []


def test_the_guides_policy_has_every_right_that_it_took(site: Site) -> None:
    assert site.rights_that_no_guide_names() == []
    assert "ec2:RunInstances" in site.rights
