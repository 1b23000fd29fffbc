# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which default routes `site` keeps in the public route table of a VPC from provision_network."""

from __future__ import annotations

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


def test_a_route_to_a_transit_gateway_is_replaced(account: Gateways, table: PublicTable) -> None:
    table.route_to(TransitGatewayId=table.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"])
    account.site()
    assert table.default_route() == (table.gateway, "active")
