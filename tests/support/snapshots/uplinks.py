# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the subnets of an emulated VPC other uplinks than the internet gateway, and obstruct new NAT gateways."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from moto.ec2.models import ec2_backends

from lab.account import make_subnet
from lab.aws import Fault
from lab.aws.settings import ACCOUNT_ID
from tests.support.snapshots.gateways import Gateways
from tests.support.snapshots.migration import DEFAULT

ADDED = 3  # the number of the first subnet that a test adds


def table(account: Gateways, number: int) -> str:
    return account.aws.snapshot().subnets[account.subnets[number]].route_table_id


def internet(account: Gateways) -> dict[str, str]:
    return {"GatewayId": account.ec2.describe_internet_gateways()["InternetGateways"][0]["InternetGatewayId"]}


def transit(account: Gateways) -> dict[str, str]:
    return {"TransitGatewayId": account.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]}


def vpn(account: Gateways) -> dict[str, str]:
    gateway = account.ec2.create_vpn_gateway(Type="ipsec.1")["VpnGateway"]["VpnGatewayId"]
    account.ec2.attach_vpn_gateway(VpcId=account.vpc.vpc_id, VpnGatewayId=gateway)
    return {"GatewayId": gateway}


def firewall(account: Gateways) -> dict[str, str]:
    place = {"VpcId": account.vpc.vpc_id, "SubnetIds": [account.subnets[1]]}
    created = account.ec2.create_vpc_endpoint(VpcEndpointType="GatewayLoadBalancer", ServiceName="firewall", **place)
    return {"VpcEndpointId": created["VpcEndpoint"]["VpcEndpointId"]}


def reroute(account: Gateways, number: int, target: dict[str, str], *destinations: str) -> None:
    """Replace a public subnet's default route with routes to these destinations."""
    table_id = table(account, number)
    account.ec2.delete_route(RouteTableId=table_id, **DEFAULT)
    for each in destinations:
        key = "DestinationIpv6CidrBlock" if ":" in each else "DestinationCidrBlock"
        account.ec2.create_route(RouteTableId=table_id, **{key: each}, **target)


def add_subnet(account: Gateways, target: dict[str, str], zone: str = "a", destination: str = "0.0.0.0/0") -> int:
    number = len(account.subnets)
    subnet, table_id = make_subnet(account.ec2, account.vpc.vpc_id, f"10.0.{77 + number}.0/24", f"eu-west-1{zone}")
    account.ec2.create_route(RouteTableId=table_id, DestinationCidrBlock=destination, **target)
    account.subnets = [*account.subnets, subnet]
    return number


def fill_quota(account: Gateways) -> None:
    account.aws.settings.elastic_ip_quota = len(account.elastic_ips())


def deny(action: str) -> Callable[[Gateways], object]:
    return lambda account: account.aws.faults.add(Fault("error", action, code="UnauthorizedOperation"))


def set_connectivity(region: str, by_subnet: Mapping[str, str]) -> None:
    """Give the subnets the field that EC2 returns in a VPC with the Automated Internet Firewall."""
    for subnet_id, kind in by_subnet.items():
        ec2_backends[ACCOUNT_ID][region].get_subnet(subnet_id).network_firewall_connectivity_type = kind
