# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a cluster in a Local Zone, where NAT gateways are usually unavailable."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.account import make_account
from lab.aws import Aws, AwsSettings
from tests.support.emulator.emulated_site import Site

pytestmark = pytest.mark.slow

GROUP = "us-west-2-lax-1"
OF_BYPASS = [{"Name": "tag-key", "Values": ["evernat:gateway-for"]}]


@pytest.fixture(scope="module")
def local(installed: Path) -> Iterator[Site]:
    with Aws(AwsSettings(region="us-west-2", zone="us-west-2a", iam_delay=3.0)) as aws:
        site = Site(aws, installed, (installed / "key.pub").read_text())
        site.ec2.modify_availability_zone_group(GroupName=GROUP, OptInStatus="opted-in")
        site.account = make_account(site.ec2, f"{GROUP}a", site.public_key)
        yield site


def test_its_elastic_ip_comes_from_there_and_is_given_back(local: Site) -> None:
    run = local.provision("--check", check=False)
    assert f"{GROUP}a has no t3.small (provision_instance_type)." in " ".join(run.output.split())
    local.provision(provision_instance_type="t3.medium")
    (address,) = local.elastic_ips()
    assert (address["NetworkBorderGroup"], address["NetworkInterfaceId"]) == (GROUP, local.eni()["NetworkInterfaceId"])
    mark = local.aws.calls.mark()
    local.provision(provision_instance_type="t3.medium")
    assert local.writes(mark) == []
    local.play("evernat.aws.teardown", teardown_wait=0)
    assert local.left_of_pair() == []


def test_a_bypass_allocates_its_elastic_ip_there_and_releases_it(local: Site) -> None:
    local.provision(provision_instance_type="t3.medium")
    local.play("evernat.aws.bypass")
    (added,) = local.ec2.describe_addresses(Filters=OF_BYPASS)["Addresses"]
    assert added["NetworkBorderGroup"] == GROUP
    route = {"RouteTableId": local.account.private_route_table_id, "DestinationCidrBlock": "0.0.0.0/0"}
    eni = {"NetworkInterfaceId": local.eni()["NetworkInterfaceId"]}
    local.ec2.attach_network_interface(**eni, InstanceId=local.hosts()[0]["InstanceId"], DeviceIndex=1)
    local.ec2.replace_route(**route, **eni)
    local.play("evernat.aws.finish_bypass")
    assert local.ec2.describe_addresses(Filters=OF_BYPASS)["Addresses"] == []
