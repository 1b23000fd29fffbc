# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The resources that a user has before deployment: a VPC with a public and a private subnet, and a key pair.

The same subnets can optionally be created in additional Availability Zones.
"""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv6Network
from pathlib import Path
from typing import Any

VPC_CIDR = "10.0.0.0/16"
PUBLIC_CIDR = "10.0.1.0/24"
PRIVATE_CIDR = "10.0.2.0/24"
CLIENT_ADDRESS = "10.0.2.10"
BETWEEN_ZONES = 100  # from a zone's addresses to those of the next one, in their third part
OFFICE_ADDRESS = "10.0.2.20"  # of an operator in the VPC
ENDPOINT_ADDRESS = "10.0.1.200"  # of EC2 in the VPC
FLOATING_ADDRESS = "10.0.1.100"
KEY_NAME = "lab"
# Indexes of /64 blocks in the VPC's IPv6 block, and of the client's address in its subnet.
PUBLIC_BLOCK, IPV6_ONLY_BLOCK, BLOCKS_PER_ZONE, IPV6_CLIENT = 1, 3, 0x10, 0x10
# What a pair whose hosts have clients of their own does without.
OF_ONE_INTERFACE = (
    "provision_vpc_id", "provision_subnet_id", "provision_route_table_ids", "provision_eni_ip",
    "provision_client_cidrs",
)  # fmt: skip


@dataclass(frozen=True)
class Ipv6Subnet:
    """An IPv6-only subnet with DNS64 and a client. It uses the private route table of its Availability Zone."""

    subnet_id: str
    cidr: str
    client_address: str
    client: str  # the name in the fabric


@dataclass(frozen=True)
class Zone:
    """A user's subnets in one availability zone, each with a route table of its own. The private one has a client."""

    name: str
    public_subnet_id: str
    private_subnet_id: str
    private_route_table_id: str
    private_cidr: str
    client_address: str
    client: str  # its name in the fabric
    ipv6: Ipv6Subnet | None = None

    @property
    def clients(self) -> tuple[str, ...]:
        return (self.client, self.ipv6.client) if self.ipv6 else (self.client,)


@dataclass(frozen=True)
class Account:
    """Ids of what `make_account` made. Those of the first zone stand here as well."""

    vpc_id: str
    public_subnet_id: str
    private_subnet_id: str
    private_route_table_id: str
    key_name: str
    zones: tuple[Zone, ...]


def _shifted(address: str, more: int) -> str:
    first, second, third, rest = address.split(".")
    return f"{first}.{second}.{int(third) + more}.{rest}"


def make_key(folder: Path) -> Path:
    """Make an ed25519 key pair for ssh; returns the private key's path."""
    folder.mkdir(mode=0o700, exist_ok=True)
    private = folder / "id_ed25519"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", str(private)], check=True)
    return private


def make_subnet(ec2: Any, vpc: str, cidr: str, zone: str) -> tuple[str, str]:
    """Make a subnet with a route table of its own; returns the ids of both."""
    subnet_id = ec2.create_subnet(VpcId=vpc, CidrBlock=cidr, AvailabilityZone=zone)["Subnet"]["SubnetId"]
    table_id = ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]
    ec2.associate_route_table(SubnetId=subnet_id, RouteTableId=table_id)
    return subnet_id, table_id


def make_account(
    ec2: Any, zone: str, public_key: str, further_zones: Sequence[str] = (), ipv6: bool = False
) -> Account:
    """Fill an empty account through `ec2`, a boto3 client."""
    vpc = ec2.create_vpc(CidrBlock=VPC_CIDR)["Vpc"]["VpcId"]
    ec2.create_tags(Resources=[vpc], Tags=[{"Key": "Name", "Value": "lab"}])
    gateway = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
    ec2.attach_internet_gateway(InternetGatewayId=gateway, VpcId=vpc)

    def subnet(cidr: str, zone: str, name: str) -> tuple[str, str]:
        subnet_id, table_id = make_subnet(ec2, vpc, cidr, zone)
        ec2.create_tags(Resources=[subnet_id, table_id], Tags=[{"Key": "Name", "Value": name}])
        return subnet_id, table_id

    def subnets(zone: str, public_cidr: str, private_cidr: str, address: str, suffix: str = "") -> Zone:
        public, public_table = subnet(public_cidr, zone, f"public{suffix}")
        private, private_table = subnet(private_cidr, zone, f"private{suffix}")
        ec2.create_route(RouteTableId=public_table, DestinationCidrBlock="0.0.0.0/0", GatewayId=gateway)
        return Zone(zone, public, private, private_table, private_cidr, address, f"client{suffix}")

    usual = (PUBLIC_CIDR, PRIVATE_CIDR, CLIENT_ADDRESS)
    zones = [subnets(zone, *usual)]
    for number, further in enumerate(further_zones, 1):
        public, private, client = (_shifted(each, number * BETWEEN_ZONES) for each in usual)
        zones.append(subnets(further, public, private, client, f"-{number + 1}"))
    ec2.import_key_pair(KeyName=KEY_NAME, PublicKeyMaterial=public_key.encode())
    first = zones[0]
    account = Account(
        vpc, first.public_subnet_id, first.private_subnet_id, first.private_route_table_id, KEY_NAME, tuple(zones)
    )
    return add_ipv6(ec2, account) if ipv6 else account


def add_ipv6(ec2: Any, account: Account) -> Account:
    """Make the VPC and its public subnets dual-stack, and add an IPv6-only subnet to each Availability Zone."""
    association = ec2.associate_vpc_cidr_block(VpcId=account.vpc_id, AmazonProvidedIpv6CidrBlock=True)
    blocks = list(IPv6Network(association["Ipv6CidrBlockAssociation"]["Ipv6CidrBlock"]).subnets(new_prefix=64))
    gateway = ec2.create_egress_only_internet_gateway(VpcId=account.vpc_id)["EgressOnlyInternetGateway"]
    zones = []
    for number, zone in enumerate(account.zones):
        public, block = (blocks[number * BLOCKS_PER_ZONE + index] for index in (PUBLIC_BLOCK, IPV6_ONLY_BLOCK))
        ec2.associate_subnet_cidr_block(SubnetId=zone.public_subnet_id, Ipv6CidrBlock=str(public))
        subnet_id = ec2.create_subnet(
            VpcId=account.vpc_id, AvailabilityZone=zone.name, Ipv6CidrBlock=str(block), Ipv6Native=True
        )["Subnet"]["SubnetId"]
        ec2.modify_subnet_attribute(SubnetId=subnet_id, EnableDns64={"Value": True})
        ec2.associate_route_table(SubnetId=subnet_id, RouteTableId=zone.private_route_table_id)
        ec2.create_route(
            RouteTableId=zone.private_route_table_id,
            DestinationIpv6CidrBlock="::/0",
            EgressOnlyInternetGatewayId=gateway["EgressOnlyInternetGatewayId"],
        )
        client = zone.client.replace("client", "client6")
        zones.append(replace(zone, ipv6=Ipv6Subnet(subnet_id, str(block), str(block[IPV6_CLIENT]), client)))
    return replace(account, zones=tuple(zones))
