# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test migration to and from a cluster with existing resources: a NAT gateway, Terraform resources, an Elastic IP.

The tests share one VPC and run in order. All but the first follow docs/migration.md.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

import pytest

from lab.account import PRIVATE_CIDR
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from plugins.module_utils._traffic.record import Record
from tests.support.e2e import existing_objects
from tests.support.e2e.connections import ALL, wait_until_recovered, wait_until_replicated
from tests.support.e2e.existing_objects import OFTEN
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.two_clients import ALL_OF_FEW, watched

pytestmark = pytest.mark.usefixtures("gateway")

OTHER_CIDR, OTHER_ADDRESS = "10.0.3.0/24", "10.0.3.10"


class Vpc(PairUnderTest):
    """A VPC with two clients, each in a subnet with a route table of its own. The first one moves first."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.first_table = lab.account.private_route_table_id
        self.second_table = self._make_subnet()
        self.tables = [self.first_table, self.second_table]

    def _make_subnet(self) -> str:
        ec2, vpc = self.lab.ec2, self.lab.account.vpc_id
        subnet = ec2.create_subnet(VpcId=vpc, CidrBlock=OTHER_CIDR, AvailabilityZone=self.lab.aws.settings.zone)
        subnet_id = subnet["Subnet"]["SubnetId"]
        table = ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]
        ec2.associate_route_table(SubnetId=subnet_id, RouteTableId=table)
        self.lab.fabric.add_client(subnet_id, OTHER_ADDRESS, "other")
        return str(table)

    def addresses(self) -> dict[str, dict[str, str]]:
        """The account's Elastic IPs, as EC2 tells of them."""
        return {each["PublicIp"]: each for each in self.lab.ec2.describe_addresses()["Addresses"]}

    def is_free(self, address: str) -> bool:
        """Whether the account has this Elastic IP, and nothing uses it."""
        return "AssociationId" not in self.addresses()[address]

    def make_gateway(self, address: str) -> str:
        """A NAT gateway with this Elastic IP; returns its id when it works."""
        allocation = self.addresses()[address]["AllocationId"]
        made = self.lab.ec2.create_nat_gateway(SubnetId=self.lab.account.public_subnet_id, AllocationId=allocation)
        gateway = str(made["NatGateway"]["NatGatewayId"])
        self.lab.ec2.get_waiter("nat_gateway_available").wait(NatGatewayIds=[gateway], WaiterConfig=OFTEN)
        return gateway

    def delete_gateway(self, gateway: str) -> None:
        self.lab.ec2.delete_nat_gateway(NatGatewayId=gateway)
        self.lab.ec2.get_waiter("nat_gateway_deleted").wait(NatGatewayIds=[gateway], WaiterConfig=OFTEN)

    def lead(self, tables: list[str], **target: str) -> None:
        """Put the default routes of these tables on a target: NatGatewayId or NetworkInterfaceId."""
        for table in tables:
            self.lab.ec2.replace_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", **target)

    def watched(self, act: Callable[[], object]) -> list[Record]:
        """What both clients see: the first one, and the other."""
        return watched(self.lab, ("client", "other"), act)


@pytest.fixture(scope="module")
def vpc() -> Iterator[Vpc]:
    with Lab(LabSettings(name=lab_name("migration"), delays=QUICK_DELAYS)) as lab:
        made = Vpc(lab)
        made.install()
        yield made


@pytest.fixture(scope="module")
def gateways_address(vpc: Vpc) -> str:
    """The Elastic IP of the NAT gateway that the clients use at first."""
    return str(vpc.lab.ec2.allocate_address(Domain="vpc")["PublicIp"])


@pytest.fixture(scope="module")
def users_address(vpc: Vpc) -> str:
    """An Elastic IP that the user has already."""
    return str(vpc.lab.ec2.allocate_address(Domain="vpc")["PublicIp"])


@pytest.fixture(scope="module")
def gateway(vpc: Vpc, gateways_address: str) -> str:
    made = vpc.make_gateway(gateways_address)
    for table in vpc.tables:
        vpc.lab.ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NatGatewayId=made)
    return made


def cut_power(pair: PairUnderTest) -> Record:
    """What the first client sees when the active host fails."""
    with pair.traffic() as traffic:
        wait_until_replicated(pair, traffic)
        fault = pair.lab.power_cut(pair.holder)
        wait_until_recovered(traffic, fault)
        return traffic.stop()


def assert_undisturbed(record: Record, address: str) -> None:
    """All went on by the same address, without a pause that a connection would feel."""
    assert record.egress_addresses() == [address]
    assert record.survived() == ALL_OF_FEW, record.died()
    assert not [outage for outage in record.outages if outage.is_felt]


def test_hosts_and_an_interface_that_terraform_made_become_a_pair(vpc: Vpc, gateway: str) -> None:
    lab = vpc.lab
    existing = existing_objects.make(lab)
    vpc.lead([vpc.first_table], NetworkInterfaceId=existing.interface["NetworkInterfaceId"])
    inventory = lab.state / "existing.yml"
    inventory.write_text(existing.inventory(lab))
    lab.operator.playbook("evernat.aws.configure", "-i", str(inventory))
    record = cut_power(vpc)
    assert record.egress_addresses() == [existing.elastic_ip["PublicIp"]]
    assert record.survived() == ALL, record.died()
    vpc.lead([vpc.first_table], NatGatewayId=gateway)
    existing_objects.remove(lab, existing)


def test_one_subnet_moves_to_the_pair_and_the_other_notices_nothing(vpc: Vpc, gateways_address: str) -> None:
    vpc.set_variables({"provision_replace_default_routes": True})
    first, other = vpc.watched(lambda: vpc.playbook("site"))
    assert first.egress_addresses() == [gateways_address, vpc.lab.elastic_ip()]
    assert first.survived() == (0, ALL_OF_FEW[1])
    assert_undisturbed(other, gateways_address)


def test_the_other_follows_and_the_pair_gets_an_address_of_the_users(
    vpc: Vpc, gateways_address: str, users_address: str
) -> None:
    made = vpc.lab.elastic_ip()
    clients = [PRIVATE_CIDR, OTHER_CIDR]
    vpc.set_variables({"provision_route_table_ids": vpc.tables, "provision_client_cidrs": clients})
    vpc.set_variables({"provision_elastic_ips": [users_address]})
    first, other = vpc.watched(lambda: vpc.playbook("site"))
    assert first.egress_addresses() == [made, users_address]
    assert other.egress_addresses() == [gateways_address, users_address]
    assert [record.survived() for record in (first, other)] == [(0, ALL_OF_FEW[1])] * 2
    assert made not in vpc.addresses()
    assert {gateways_address, users_address} <= vpc.addresses().keys()


def test_the_gateway_goes_and_the_users_address_stays_in_a_failover(
    vpc: Vpc, gateway: str, gateways_address: str, users_address: str
) -> None:
    vpc.delete_gateway(gateway)
    assert vpc.is_free(gateways_address)
    record = cut_power(vpc)
    assert record.egress_addresses() == [users_address]
    assert record.survived() == ALL, record.died()


def test_the_way_back_keeps_the_users_address(vpc: Vpc, gateways_address: str, users_address: str) -> None:
    gateway = vpc.make_gateway(gateways_address)
    for record in vpc.watched(lambda: vpc.lead(vpc.tables, NatGatewayId=gateway)):
        assert record.egress_addresses() == [users_address, gateways_address]
        assert record.survived() == (0, ALL_OF_FEW[1])

    for record in vpc.watched(lambda: vpc.playbook("teardown", "-e", "teardown_wait=0")):
        assert_undisturbed(record, gateways_address)
    assert vpc.lab.pair() == []
    assert vpc.is_free(users_address)
