# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which routes and route table associations `site` keeps in a VPC from provision_network."""

from __future__ import annotations

import re
from typing import Any

import pytest

from lab.account import make_subnet
from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.migration import DEFAULT
from tests.support.snapshots.pairs import OF_SITE, own
from tests.support.snapshots.single_az import NETWORK

__all__ = ["account", "aws"]


class PublicTable:
    """The public route table of a new cluster."""

    def __init__(self, account: Gateways) -> None:
        account.set(nat64=False, network=NETWORK)
        account.site()
        self.ec2 = account.ec2
        self.vpc_id = own(account, "describe_vpcs", "Vpcs", "nat")["VpcId"]
        self.id = own(account, "describe_route_tables", "RouteTables", "nat-public")["RouteTableId"]
        self.gateway, _state = self.default_route()

    def default_route(self) -> tuple[str, str]:
        [table] = self.ec2.describe_route_tables(RouteTableIds=[self.id])["RouteTables"]
        [route] = [each for each in table["Routes"] if DEFAULT.items() <= each.items()]
        return route.get("GatewayId") or route.get("VpcEndpointId") or route["TransitGatewayId"], route["State"]

    def route_to(self, **target: str) -> None:
        self.ec2.delete_route(RouteTableId=self.id, **DEFAULT)
        if target:
            self.ec2.create_route(RouteTableId=self.id, **DEFAULT, **target)

    def insert_firewall(self) -> str:
        subnet_id, table_id = make_subnet(self.ec2, self.vpc_id, "10.0.9.0/24", "eu-west-1a")
        self.ec2.create_route(RouteTableId=table_id, GatewayId=self.gateway, **DEFAULT)
        created = self.ec2.create_vpc_endpoint(
            VpcEndpointType="GatewayLoadBalancer", ServiceName="firewall", VpcId=self.vpc_id, SubnetIds=[subnet_id]
        )
        endpoint = created["VpcEndpoint"]["VpcEndpointId"]
        self.route_to(VpcEndpointId=endpoint)
        return endpoint

    def add_ipv6(self) -> None:
        self.ec2.associate_vpc_cidr_block(VpcId=self.vpc_id, AmazonProvidedIpv6CidrBlock=True)
        self.ec2.create_route(RouteTableId=self.id, DestinationIpv6CidrBlock="::/0", GatewayId=self.gateway)


@pytest.fixture(params=["IPv4", "dual-stack"])
def table(account: Gateways, request: pytest.FixtureRequest) -> PublicTable:
    created = PublicTable(account)
    if request.param == "dual-stack":
        created.add_ipv6()
        account.site()
    return created


def test_a_route_to_a_firewall_stays(account: Gateways, table: PublicTable) -> None:
    endpoint = table.insert_firewall()
    preview = account.run("nat_pair", True, **OF_SITE)
    assert (preview["changed"], preview["steps"]) == (False, [])
    account.site()
    assert table.default_route() == (endpoint, "active")


def test_a_route_to_a_deleted_firewall_is_restored(account: Gateways, table: PublicTable) -> None:
    endpoint = table.insert_firewall()
    table.ec2.delete_vpc_endpoints(VpcEndpointIds=[endpoint])
    assert table.default_route() == (endpoint, "blackhole")
    account.site()
    assert table.default_route() == (table.gateway, "active")


def test_a_missing_route_is_restored(account: Gateways, table: PublicTable) -> None:
    table.route_to()
    account.site()
    assert table.default_route() == (table.gateway, "active")


def test_a_route_to_a_transit_gateway_stays(account: Gateways, table: PublicTable) -> None:
    transit = table.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]
    table.route_to(TransitGatewayId=transit)
    account.set(replace_default_routes=True)  # concerns only the clients' routes
    for is_check in (True, False):
        result = account.site(is_check)
        assert result["steps"] == []
        assert f"{table.id} sends 0.0.0.0/0 to {transit}" in " ".join(result["warnings"])
    assert table.default_route() == (transit, "active")


class Network:
    """A running cluster in its own VPC. `kind` is "public" or "private"."""

    def __init__(self, account: Gateways, failover: str) -> None:
        account.set(nat64=False, network=NETWORK, failover=failover)
        account.topology = failover
        account.site()
        account.start_nodes()
        account.switch(**account.homes)
        self.account = account
        self.ec2 = account.ec2
        self.vpc_id = own(account, "describe_vpcs", "Vpcs", "nat")["VpcId"]
        self.gateway = own(account, "describe_internet_gateways", "InternetGateways", "nat")["InternetGatewayId"]
        self.eni = account.eni("nat" if failover == "floating_eni" else "nat-a")
        account.tables = [self.table("private")]

    def table(self, kind: str) -> str:
        return own(self.account, "describe_route_tables", "RouteTables", f"nat-{kind}")["RouteTableId"]

    def subnet(self, kind: str) -> str:
        return own(self.account, "describe_subnets", "Subnets", f"nat-{kind}")["SubnetId"]

    def association(self, kind: str) -> dict[str, Any]:
        tables = self.ec2.describe_route_tables()["RouteTables"]
        subnet_id = self.subnet(kind)
        return next(each for table in tables for each in table["Associations"] if each.get("SubnetId") == subnet_id)

    def associate(self, kind: str, table_id: str) -> None:
        association_id = self.association(kind)["RouteTableAssociationId"]
        self.ec2.replace_route_table_association(AssociationId=association_id, RouteTableId=table_id)

    def new_table(self, **target: str) -> str:
        table_id = self.ec2.create_route_table(VpcId=self.vpc_id)["RouteTable"]["RouteTableId"]
        if target:
            self.ec2.create_route(RouteTableId=table_id, **DEFAULT, **target)
        return table_id

    def route(self, kind: str, **target: str) -> None:
        self.ec2.delete_route(RouteTableId=self.table(kind), **DEFAULT)
        if target:
            self.ec2.create_route(RouteTableId=self.table(kind), **DEFAULT, **target)

    def add_narrow_route(self) -> None:
        self.ec2.create_route(
            RouteTableId=self.table("public"), DestinationCidrBlock="203.0.113.0/24", GatewayId=self.gateway
        )

    def targets(self, kind: str) -> list[str]:
        """Return each target that EC2 lists for a table's default route."""
        [table] = self.ec2.describe_route_tables(RouteTableIds=[self.table(kind)])["RouteTables"]
        keys = ("NetworkInterfaceId", "GatewayId", "VpcEndpointId", "NatGatewayId", "TransitGatewayId")
        defaults = [each for each in table["Routes"] if DEFAULT.items() <= each.items()]
        return [route[key] for route in defaults for key in keys if key in route]

    def insert_firewall(self, kind: str = "private") -> str:
        """Put a firewall in front of the cluster, and return its endpoint."""
        subnet_id, self.firewall_table = make_subnet(self.ec2, self.vpc_id, "10.0.9.0/24", "eu-west-1a")
        self.ec2.create_route(RouteTableId=self.firewall_table, NetworkInterfaceId=self.eni, **DEFAULT)
        created = self.ec2.create_vpc_endpoint(
            VpcEndpointType="GatewayLoadBalancer", ServiceName="firewall", VpcId=self.vpc_id, SubnetIds=[subnet_id]
        )
        endpoint = created["VpcEndpoint"]["VpcEndpointId"]
        self.route(kind, VpcEndpointId=endpoint)
        return endpoint

    def site(self) -> dict[str, Any]:
        result = self.account.site()
        routed = self.account.switch(**self.account.homes)
        assert not routed.get("failed"), routed["msg"]
        return {key: [*result[key], *routed[key]] for key in ("steps", "warnings")}


@pytest.fixture(params=["elastic_ip", pytest.param("floating_eni", marks=pytest.mark.slow)])
def network(account: Gateways, request: pytest.FixtureRequest) -> Network:
    return Network(account, request.param)


def test_a_firewall_in_the_private_table_can_be_kept(account: Gateways, network: Network) -> None:
    endpoint = network.insert_firewall()
    refusal = account.refusal()
    assert f"{network.table('private')} sends 0.0.0.0/0 to {endpoint}" in refusal
    assert account.run("nat_pair", True, **OF_SITE)["msg"] == refusal
    [(subnet_id, table_id)] = re.findall(r"provision_subnet_id: (\S+) and provision_route_table_ids: \[(.*)]", refusal)
    assert table_id == network.firewall_table
    account.set(network={}, subnet_id=subnet_id, route_table_ids=[table_id])
    network.site()
    assert (network.targets("private"), account.target(table_id)) == ([endpoint], network.eni)
    assert account.problems() == ""


def test_a_firewall_in_the_private_table_can_be_replaced(account: Gateways, network: Network) -> None:
    network.insert_firewall()
    assert "provision_replace_default_routes=true" in account.refusal()
    account.set(replace_default_routes=True)
    network.site()
    assert network.targets("private") == [network.eni]


def test_each_other_target_in_the_private_table_is_refused(account: Gateways, network: Network) -> None:
    account.subnets = [network.subnet("public")]
    transit = network.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]
    targets = {"GatewayId": network.gateway, "TransitGatewayId": transit, "NatGatewayId": account.gateway()}
    for key, target in targets.items():
        network.route("private", **{key: target})
        refusal = account.refusal()
        assert f"sends 0.0.0.0/0 to {target}" in refusal
        assert "provision_route_table_ids: [the tables that should lead to the cluster]" in refusal


def test_the_emergency_commands_work_behind_a_firewall(account: Gateways, network: Network) -> None:
    endpoint = network.insert_firewall()
    account.tables = [network.firewall_table]
    account.moved("bypass")
    assert account.targets() == [*account.gateways()]
    account.moved("to_nat_gateways")
    assert account.targets()[0] in account.gateways()
    assert network.targets("private") == [endpoint]


def test_teardown_works_with_another_target_in_the_private_table(account: Gateways, network: Network) -> None:
    network.route("private", GatewayId=network.gateway)
    result = account.run("nat_pair_removal", name="nat", elastic_ips=[])
    assert not result.get("failed"), result["msg"]
    assert network.vpc_id not in [each["VpcId"] for each in network.ec2.describe_vpcs()["Vpcs"]]


def test_a_bypass_and_its_end_work(account: Gateways, network: Network) -> None:
    account.moved("bypass")
    network.site()
    assert network.targets("private") == [*account.gateways()]
    account.end_bypass()
    account.moved("finish_bypass")
    assert (network.targets("private"), account.gateways()) == ([network.eni], {})


def test_a_missing_or_dead_private_route_is_restored(network: Network) -> None:
    network.route("private")
    network.site()
    assert network.targets("private") == [network.eni]
    network.ec2.delete_vpc_endpoints(VpcEndpointIds=[network.insert_firewall()])
    network.site()
    assert network.targets("private") == [network.eni]


@pytest.mark.parametrize("kind", ["public", "private"])
def test_a_subnet_keeps_another_table(account: Gateways, network: Network, kind: str) -> None:
    other = network.new_table(**({"GatewayId": network.gateway} if kind == "public" else {}))
    network.associate(kind, other)
    account.set(replace_default_routes=True)
    result = network.site()
    assert network.association(kind)["RouteTableId"] == other
    assert f"{network.subnet(kind)} uses the route table {other}" in " ".join(result["warnings"])
    assert network.site()["steps"] == []
    assert account.problems() == ""


def test_missing_associations_are_restored(network: Network) -> None:
    for kind in ("public", "private"):
        network.ec2.disassociate_route_table(AssociationId=network.association(kind)["RouteTableAssociationId"])
    assert network.site()["warnings"] == []
    for kind in ("public", "private"):
        assert network.association(kind)["RouteTableId"] == network.table(kind)


def test_a_public_subnet_in_a_table_that_leads_to_the_cluster_is_moved_back(network: Network) -> None:
    network.route("private")  # the same run points it to the cluster
    for table_id in (network.table("private"), network.new_table(NetworkInterfaceId=network.eni)):
        network.associate("public", table_id)
        network.site()
        assert network.association("public")["RouteTableId"] == network.table("public")


def test_a_public_route_to_the_cluster_is_repaired(account: Gateways, network: Network) -> None:
    network.add_narrow_route()
    for interface_id in (network.eni, account.eni("nat-b host")):
        network.route("public", NetworkInterfaceId=interface_id)
        network.site()
        assert network.targets("public") == [network.gateway]


def test_a_public_table_with_only_narrow_routes_stays(network: Network) -> None:
    network.add_narrow_route()
    network.route("public")
    assert network.site()["steps"] == []
    assert network.targets("public") == []


def test_a_dead_public_route_is_restored_beside_narrow_routes(network: Network) -> None:
    network.add_narrow_route()
    network.ec2.delete_vpc_endpoints(VpcEndpointIds=[network.insert_firewall("public")])
    network.site()
    assert network.targets("public") == [network.gateway]


def test_new_tags_do_not_replace_the_tables(account: Gateways, network: Network) -> None:
    before = [network.association(kind) for kind in ("public", "private")]
    account.set(tags={"team": "network"})
    network.site()
    assert [network.association(kind) for kind in ("public", "private")] == before
