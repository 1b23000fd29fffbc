# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a lab with two AZs: EC2 calls affect packets, and an AZ outage takes down its hosts."""

from __future__ import annotations

import os
import time
from collections.abc import Iterator
from contextlib import suppress

import pytest
from botocore.exceptions import ClientError

from lab.account import VPC_CIDR, Zone
from lab.aws.settings import DEBIAN_13_AMI
from lab.hosts.host import Host
from lab.hosts.wait import wait_until
from lab.lab import Lab, LabSettings
from lab.vpc.fabric import SERVER_ADDRESSES
from tests.support.lab.vpc_helpers import Echo, ask

pytestmark = pytest.mark.root

SERVER = SERVER_ADDRESSES[0]
SECONDS = 60.0
STEP = 1.0
DEFAULT = {"DestinationCidrBlock": "0.0.0.0/0"}


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with Lab(LabSettings(name=f"zones{os.getpid()}", zones=2)) as made, Echo(made.fabric.internet_netns, SERVER):
        yield made


class Gateway:
    """A NAT gateway in a zone."""

    def __init__(self, lab: Lab, zone: Zone) -> None:
        made = lab.ec2.allocate_address(Domain="vpc")
        self.public_ip, allocation = made["PublicIp"], made["AllocationId"]
        created = lab.ec2.create_nat_gateway(SubnetId=zone.public_subnet_id, AllocationId=allocation)
        self.id = created["NatGateway"]["NatGatewayId"]
        lab.ec2.get_waiter("nat_gateway_available").wait(NatGatewayIds=[self.id], WaiterConfig={"Delay": 1})


def seen(lab: Lab, zone: Zone) -> str | None:
    """The address by which the internet knows a zone's client."""
    return ask(lab.fabric.namespace(zone.client), SERVER, seconds=0.1)


def test_each_zone_has_its_way_out_and_takes_the_others(lab: Lab) -> None:
    first, second = lab.account.zones
    assert (first.name, second.name) == ("eu-west-1a", "eu-west-1b")
    ways = {zone: Gateway(lab, zone) for zone in (first, second)}
    for zone, way in ways.items():
        lab.ec2.create_route(RouteTableId=zone.private_route_table_id, NatGatewayId=way.id, **DEFAULT)
    lab.aws.settle()
    assert [seen(lab, zone) for zone in (first, second)] == [ways[first].public_ip, ways[second].public_ip]

    lab.lose_zone(second.name)
    assert seen(lab, second) is None
    assert seen(lab, first) == ways[first].public_ip
    lab.restore_zone(second.name)
    assert seen(lab, second) == ways[second].public_ip

    lab.aws.settings.route_delay = STEP
    began = time.monotonic()
    lab.ec2.replace_route(RouteTableId=second.private_route_table_id, NatGatewayId=ways[first].id, **DEFAULT)
    assert seen(lab, second) == ways[second].public_ip
    wait_until("it leaves by the first", lambda: seen(lab, second) == ways[first].public_ip, 5, lambda: "", 0.01)
    assert STEP <= time.monotonic() - began < 2 * STEP
    lab.aws.settings.route_delay = None


def launch(lab: Lab, zone: Zone) -> Host:
    """A host in a zone's public subnet, which answers to pings."""
    made = lab.ec2.run_instances(
        ImageId=DEBIAN_13_AMI,
        InstanceType="t3.small",
        MinCount=1,
        MaxCount=1,
        SubnetId=zone.public_subnet_id,
        KeyName=lab.account.key_name,
    )["Instances"][0]
    group, instance = made["SecurityGroups"][0]["GroupId"], made["InstanceId"]
    with suppress(ClientError):  # the first host's has the rule already
        lab.ec2.authorize_security_group_ingress(GroupId=group, IpProtocol="-1", CidrIp=VPC_CIDR)
    wait_until("it runs", lambda: lab.instance_state(instance) == "running", SECONDS, lambda: "")
    lab.hosts[instance].wait_running(SECONDS)
    return lab.hosts[instance]


def test_hosts_lose_power_with_their_zone(lab: Lab) -> None:
    first, second = (launch(lab, zone) for zone in lab.account.zones)
    there = ["ping", "-c1", "-W1", str(lab.aws.snapshot().instances[second.key].private_ip)]
    assert first.run(there).returncode == 0
    lab.lose_zone(lab.account.zones[1].name)
    assert (first.is_on(), second.is_on()) == (True, False)
    assert first.run(there).returncode == 1
    assert lab.instance_state(second.key) == "running"  # so EC2 says
    lab.restore_zone(lab.account.zones[1].name)
    second.wait_running(SECONDS)
    assert first.run(there).returncode == 0
