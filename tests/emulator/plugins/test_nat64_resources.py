# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the AWS resources of NAT64 in each topology, by running the actions of `site` against the emulator."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from lab.account import PRIVATE_CIDR, add_ipv6
from lab.aws import Aws, AwsSettings
from tests.support.snapshots.migration import Migration
from tests.support.snapshots.pairs import instance, lead_to_home
from tests.support.snapshots.single_az import NETWORK

PREFIX = "64:ff9b::/96"
VPC_BLOCK, FIRST_CLIENTS = "2001:db8:1::/56", "2001:db8:1:3::/64"


class Nat64Account(Migration):
    def add_subnet(self, number: int, table: str, ipv4: str = "") -> str:
        """Create an IPv6-only or dual-stack subnet without DNS64, and return its ID."""
        blocks = {"Ipv6CidrBlock": f"2001:db8:1:{number}::/64", **({"CidrBlock": ipv4} if ipv4 else {})}
        subnet = self.ec2.create_subnet(VpcId=self.vpc.vpc_id, Ipv6Native=not ipv4, **blocks)["Subnet"]["SubnetId"]
        self.ec2.associate_route_table(SubnetId=subnet, RouteTableId=table)
        return subnet

    def start(self, topology: str) -> list[str]:
        """Deploy the cluster and return its route tables. In multi-AZ, the second has only an IPv6-only subnet."""
        if topology != "multi_az":
            self.deploy(topology)
            return [self.table]
        second = self.ec2.create_route_table(VpcId=self.vpc.vpc_id)["RouteTable"]["RouteTableId"]
        self.ec2.modify_subnet_attribute(SubnetId=self.add_subnet(20, second), EnableDns64={"Value": True})
        self.assign([self.table], [second])
        self.site()
        for name in ("nat-a", "nat-b"):
            lead_to_home(self, name)
        self.switch()
        return [self.table, second]

    def routes(self, cidr: str = PREFIX) -> dict[str, str]:
        tables = self.aws.snapshot().route_tables.values()
        return {table.id: route.target_id for table in tables for route in table.routes if route.cidr == cidr}

    def state(self) -> Any:
        """Return everything that NAT64 could change."""
        found, enis = self.aws.snapshot(), self.ec2.describe_network_interfaces()["NetworkInterfaces"]
        return found.route_tables, found.security_groups, enis, self.policy(), instance(self, "nat-a")


@pytest.fixture(scope="module")
def aws() -> Iterator[Aws]:
    with Aws(AwsSettings(unseen=(), elastic_ip_quota=10)) as emulator:
        yield emulator


@pytest.fixture
def ipv4_account(aws: Aws, monkeypatch: pytest.MonkeyPatch) -> Nat64Account:
    created = Nat64Account(aws, monkeypatch)
    created.begin()
    created.set(put_routes=False)
    return created


@pytest.fixture
def account(ipv4_account: Nat64Account) -> Nat64Account:
    ipv4_account.vpc = add_ipv6(ipv4_account.ec2, ipv4_account.vpc)
    return ipv4_account


@pytest.mark.parametrize(
    ("topology", "clients"),
    [("elastic_ip", [VPC_BLOCK]), ("floating_eni", [VPC_BLOCK]), ("multi_az", [FIRST_CLIENTS, "2001:db8:1:20::/64"])],
)
def test_enabling_and_disabling_restores_a_cluster(account: Nat64Account, topology: str, clients: list[str]) -> None:
    tables, before = account.start(topology), account.state()
    assert account.routes("::/0")[account.table].startswith("eigw-")
    account.set(nat64=True)
    problems = account.problems()
    assert all(text in problems for text in ("no IPv6 address", f"not route {PREFIX}", "security group"))
    planned = account.site(is_check=True)["steps"] + account.run("nat_pair", True, routes="only")["steps"]
    assert account.state() == before
    result = account.site()
    assert (account.routes(), result["warnings"]) == ({}, [])
    variables = result["hosts"][1]["variables"]
    assert variables["router_nat64"] is variables["cluster_nat64"] is True
    assert variables["router_client_ipv6_cidrs"] == clients
    by_service = [each["client_ipv6_cidrs"] for each in variables["router_services"]]
    assert by_service == [[each] for each in clients if topology != "floating_eni"]
    assert result["steps"] + account.switch()["steps"] == planned
    assert account.routes() == {table: account.target(table) for table in tables}
    assert account.problems() == ""
    account.assert_converged()
    account.set(nat64=False)
    assert "router_nat64" not in account.site()["hosts"][0]["variables"]
    assert account.state() == before


def test_an_interrupted_run_can_be_repeated_or_undone(account: Nat64Account) -> None:
    account.start("elastic_ip")
    before = account.state()
    for enabled, operations in (
        (True, ["assign_ipv6_addresses"]),
        (False, [""]),
        (True, ["create_tags", "assign_ipv6_addresses", "create_route", ""]),
        (False, ["delete_route", "unassign_ipv6_addresses", "delete_tags", ""]),
    ):
        account.set(nat64=enabled, admin_cidrs=["192.0.2.50/32"])
        for operation in operations:
            account.fails = operation
            assert account.run("nat_pair", routes="with").get("failed", False) == bool(operation)
        assert enabled or account.state() == before


def test_addresses_and_routes_of_the_user_are_kept(account: Nat64Account) -> None:
    subnet = account.vpc.public_subnet_id
    account.ec2.modify_subnet_attribute(SubnetId=subnet, AssignIpv6AddressOnCreation={"Value": True})
    account.set(nat64=True)
    account.start("floating_eni")
    account.set(nat64=False)
    account.site()
    eni = account.eni("nat")
    assert len(account.aws.snapshot().interfaces[eni].ipv6_addresses) == 1
    account.ec2.create_route(RouteTableId=account.table, DestinationIpv6CidrBlock=PREFIX, NetworkInterfaceId=eni)
    account.assert_converged()


def test_a_gateways_route_needs_consent_and_teardown_leaves_no_route(account: Nat64Account) -> None:
    address, default_routes = account.ec2.allocate_address()["AllocationId"], account.routes("::/0")
    created = account.ec2.create_nat_gateway(SubnetId=account.vpc.public_subnet_id, AllocationId=address)
    gateway = created["NatGateway"]["NatGatewayId"]
    for destination in ({"DestinationIpv6CidrBlock": PREFIX}, {"DestinationCidrBlock": "0.0.0.0/0"}):
        account.ec2.create_route(RouteTableId=account.table, NatGatewayId=gateway, **destination)
    account.set(nat64=True, failover="elastic_ip")
    assert f"sends {PREFIX} to {gateway}. Set provision_replace_default_routes=true" in account.refusal()
    account.set(replace_default_routes=True)
    assert account.site()["warnings"] == []
    assert account.routes() == {account.table: gateway}
    account.switch(a="b")
    assert account.routes() == {account.table: account.eni("nat-b")}
    assert f"NAT64 route of {account.table}" in account.run("nat_pair_removal", name="nat")["goes"]
    assert (account.routes(), account.routes("::/0")) == ({}, default_routes)


def test_later_subnets_follow_the_client_list(account: Nat64Account) -> None:
    account.set(nat64=True, client_cidrs=[PRIVATE_CIDR, "10.0.30.0/24", "10.0.40.0/25"])
    account.start("elastic_ip")
    listed, partly_listed = (account.add_subnet(number, account.table, f"10.0.{number}.0/24") for number in (30, 40))
    account.ec2.modify_subnet_attribute(SubnetId=partly_listed, EnableDns64={"Value": True})
    assert "from the NAT64 clients 2001:db8:1:30::/64: run the playbook site" in account.problems()
    result = account.site()
    assert result["hosts"][0]["variables"]["router_client_ipv6_cidrs"] == [FIRST_CLIENTS, "2001:db8:1:30::/64"]
    assert f"{partly_listed} has DNS64 but gets no NAT64" in " ".join(result["warnings"])
    assert listed not in " ".join(result["warnings"]), "a dual-stack subnet needs no DNS64"
    assert "There are 2 IPv6 client networks" in account.refusal(rules_per_group=4)


def test_an_ipv6_only_subnet_needs_dns64(account: Nat64Account) -> None:
    account.set(nat64=True)
    subnet = account.add_subnet(20, account.table)
    account.start("elastic_ip")
    assert f"--subnet-id {subnet} --enable-dns64" in " ".join(account.site()["warnings"])


def test_ipv6_traffic_that_the_egress_filter_does_not_cover_gets_warnings(account: Nat64Account) -> None:
    def warnings(mode: str, *clients: str) -> str:
        egress = {"mode": mode, "groups": {"ci": {"clients": [*clients]}}}
        result = account.run("nat_pair", True, routes="only", egress=egress, is_filtered=mode == "enforce")
        return " ".join(result.get("warnings", ()))

    account.set(nat64=True)
    account.start("elastic_ip")
    subnet = account.add_subnet(30, account.table, "10.0.30.0/24")
    assert "group" not in warnings("enforce", "10.0.30.7")
    account.ec2.modify_subnet_attribute(SubnetId=subnet, EnableDns64={"Value": True})
    assert "add 2001:db8:1:30::/64 to the group's clients" in warnings("enforce", "10.0.30.7")
    assert "group" not in warnings("enforce", "10.0.30.7", "2001:db8:1:30::7")
    assert f"{account.table} sends ::/0 to eigw-" in warnings("monitor")
    assert "::/0" not in warnings("off")
    account.ec2.delete_route(RouteTableId=account.table, DestinationIpv6CidrBlock="::/0")
    assert "::/0" not in warnings("enforce")


def test_a_cluster_may_have_only_ipv6_clients(account: Nat64Account) -> None:
    table = account.ec2.create_route_table(VpcId=account.vpc.vpc_id)["RouteTable"]["RouteTableId"]
    account.add_subnet(20, table)
    account.set(route_table_ids=[table])
    assert "would have no clients" in account.refusal()
    account.set(nat64=True)
    account.start("elastic_ip")
    assert (account.routes(), account.problems()) == ({table: account.eni("nat-a")}, "")


def test_a_vpc_without_ipv6_is_refused(ipv4_account: Nat64Account) -> None:
    vpc = ipv4_account.vpc
    ipv4_account.set(nat64=True)
    message = ipv4_account.refusal()
    assert f"{vpc.public_subnet_id} has no IPv6 CIDR block" in message
    assert f"Add one to {vpc.vpc_id}" in message
    assert "creates an IPv4-only VPC" in ipv4_account.refusal(subnet_id="", route_table_ids=[], network=NETWORK)
