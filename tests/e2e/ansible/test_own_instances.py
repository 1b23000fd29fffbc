# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow docs/own-instances.md, from the article's resources to their removal. The tests run in order."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from typing import Any

import pytest

from lab import ROOT
from lab.account import FLOATING_ADDRESS, PRIVATE_CIDR
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.vpc.fabric import OPERATOR_ADDRESS
from tests.support.docs import examples, tutorial
from tests.support.e2e import article, existing_objects
from tests.support.e2e.connections import ALL, wait_until_recovered, wait_until_replicated
from tests.support.e2e.existing_objects import OFTEN, Existing, allow, right
from tests.support.e2e.migration_manual import Manual
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest

pytestmark = pytest.mark.slow

PAGE = "docs/own-instances.md"
TEXT = (ROOT / PAGE).read_text()


class Reader(PairUnderTest):
    """A user who has the article's resources, an Elastic IP, and security groups without inbound rules."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        ec2, account = lab.ec2, lab.account
        existing_objects.make_role(lab)
        allow(lab, right("*", *article.PERMISSIONS))
        self.groups = {
            owner: ec2.create_security_group(GroupName=owner, Description=owner, VpcId=account.vpc_id)["GroupId"]
            for owner in ("The instances", "The ENI")
        }
        subnets = dict.fromkeys(("nat-a", "nat-b"), account.public_subnet_id)
        hosts = existing_objects.make_hosts(lab, subnets, self.groups["The instances"], AssociatePublicIpAddress=True)
        existing_objects.forward(ec2, [host["NetworkInterfaces"][0] for host in hosts.values()])
        interface = ec2.create_network_interface(
            SubnetId=account.public_subnet_id, PrivateIpAddress=FLOATING_ADDRESS, Groups=[self.groups["The ENI"]]
        )["NetworkInterface"]
        self.existing = Existing(hosts, interface, ec2.allocate_address(Domain="vpc"), account.private_route_table_id)
        self.instance_ids = existing_objects.ids(hosts)
        self.manual = Manual(lab)
        self.manual.values |= {
            "eni-0123456789abcdef0": interface["NetworkInterfaceId"],
            "eipalloc-0123456789abcdef0": self.existing.elastic_ip["AllocationId"],
            "i-0123456789abcdef0": self.instance_ids[0],
            "i-0123456789abcdef1": self.instance_ids[1],
        }

    def open_ports(self) -> None:
        sources = {
            "Your control node": {"IpRanges": [{"CidrIp": f"{OPERATOR_ADDRESS}/32"}]},
            "The instances' group": {"UserIdGroupPairs": [{"GroupId": self.groups["The instances"]}]},
            "The clients' networks": {"IpRanges": [{"CidrIp": PRIVATE_CIDR}]},
            "Anywhere": existing_objects.ANYWHERE,
        }
        for owner, protocol, ports, source in re.findall(r"^\| (The \w+) \| (\w+) \|(.*)\| (.+) \|$", TEXT, re.M):
            rules = [{**ports_of_rule(protocol, each.strip()), **sources[source]} for each in ports.split(",")]
            self.lab.ec2.authorize_security_group_ingress(GroupId=self.groups[owner], IpPermissions=rules)


def ports_of_rule(protocol: str, ports: str) -> dict[str, Any]:
    if protocol == "All":
        return {"IpProtocol": "-1"}
    if protocol == "ICMP":
        return {"IpProtocol": "icmp", "FromPort": int(ports), "ToPort": -1}
    first, _dash, last = ports.partition("-")
    return {"IpProtocol": protocol.lower(), "FromPort": int(first), "ToPort": int(last or first)}


@pytest.fixture(scope="module")
def reader() -> Iterator[Reader]:
    with Lab(LabSettings(name=lab_name("own"), delays=QUICK_DELAYS)) as lab:
        made = Reader(lab)
        made.install()
        yield made


def test_the_steps_give_the_clients_nat_without_a_warning(reader: Reader) -> None:
    lab, manual = reader.lab, reader.manual
    allow(lab, *examples.policy_statements(PAGE, manual.values))
    reader.open_ports()
    manual.follow("own-eni")
    (lab.state / "existing.yml").write_text(reader.existing.inventory(lab))
    manual.follow("own-configure")
    manual.follow("own-route")

    [shown] = re.findall(r'^ *"msg": .*$', TEXT, re.M)
    assert tutorial.matches(shown.replace("nat-a", reader.name(reader.holder)), manual.output)
    assert "[WARNING]" not in manual.output
    with reader.traffic() as traffic:
        assert traffic.stop().egress_addresses() == [reader.existing.elastic_ip["PublicIp"]]


def test_connections_survive_a_crash(reader: Reader) -> None:
    reader.prepare()
    standby = reader.standby
    with reader.traffic() as traffic:
        wait_until_replicated(reader, traffic)
        wait_until_recovered(traffic, reader.lab.power_cut(reader.holder))
        record = traffic.stop()
    assert (reader.holder, record.survived()) == (standby, ALL)
    reader.restore()


def test_the_policy_lets_the_standby_start_alone_after_both_instances_were_stopped(reader: Reader) -> None:
    ec2, standby = reader.lab.ec2, reader.standby
    for instance_id in (standby, reader.holder):
        ec2.stop_instances(InstanceIds=[instance_id])
        ec2.get_waiter("instance_stopped").wait(InstanceIds=[instance_id], WaiterConfig=OFTEN)
    ec2.start_instances(InstanceIds=[standby])
    ec2.get_waiter("instance_running").wait(InstanceIds=[standby], WaiterConfig=OFTEN)
    reader.wait_serving(standby, 120)
    with reader.traffic() as traffic:
        wait_until_recovered(traffic, time.monotonic())
        assert traffic.stop().egress_addresses() == [reader.existing.elastic_ip["PublicIp"]]


def test_the_removal_keeps_the_eni_and_its_elastic_ip(reader: Reader) -> None:
    ec2, existing = reader.lab.ec2, reader.existing
    reader.manual.follow("own-remove")
    ec2.get_waiter("instance_terminated").wait(InstanceIds=reader.instance_ids, WaiterConfig=OFTEN)
    [interface] = ec2.describe_network_interfaces(NetworkInterfaceIds=[existing.interface["NetworkInterfaceId"]])[
        "NetworkInterfaces"
    ]
    assert (interface["Status"], interface["Association"]["PublicIp"]) == ("available", existing.elastic_ip["PublicIp"])
