# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the disposable VPC of an acceptance run, and look up addresses in it."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from tools.acceptance.account import VISIBLE_SECONDS, Account, Failure, Json, filters, tags_of

VPC_CIDR, PUBLIC_CIDR, PRIVATE_CIDR, DEFAULT_ROUTE = "10.0.0.0/16", "10.0.1.0/24", "10.0.2.0/24", "0.0.0.0/0"
SMALLEST_TYPE = "t3.micro"
SECOND_TYPE = "t3.small"  # for the questions about several instance types
DEBIAN_OWNER = "136693071363"


@dataclass(frozen=True)
class Network:
    """The IDs of a VPC with a public and a private subnet, and the AMI for the run's own instances."""

    zone: str
    vpc: str
    public_subnet: str
    private_subnet: str
    private_table: str
    image: str


def create(account: Account, name: str, node_types: Collection[str] = ()) -> Network:
    ec2, retry = account.ec2, account.once_visible
    zone = choose_zone(account, node_types)
    image = newest_debian(account)
    vpc = ec2.create_vpc(CidrBlock=VPC_CIDR, **account.tagged(name, "vpc"))["Vpc"]["VpcId"]
    created = ec2.create_internet_gateway(**account.tagged(name, "internet-gateway"))
    gateway = created["InternetGateway"]["InternetGatewayId"]
    retry(ec2.attach_internet_gateway, InternetGatewayId=gateway, VpcId=vpc)

    def subnet_and_table(cidr: str) -> tuple[str, str]:
        subnet = retry(
            ec2.create_subnet, VpcId=vpc, CidrBlock=cidr, AvailabilityZone=zone, **account.tagged(name, "subnet")
        )
        table = retry(ec2.create_route_table, VpcId=vpc, **account.tagged(name, "route-table"))
        subnet_id, table_id = subnet["Subnet"]["SubnetId"], table["RouteTable"]["RouteTableId"]
        retry(ec2.associate_route_table, SubnetId=subnet_id, RouteTableId=table_id)
        return subnet_id, table_id

    public_subnet, public_table = subnet_and_table(PUBLIC_CIDR)
    retry(ec2.create_route, RouteTableId=public_table, DestinationCidrBlock=DEFAULT_ROUTE, GatewayId=gateway)
    network = Network(zone, vpc, public_subnet, *subnet_and_table(PRIVATE_CIDR), image)
    account.wait(lambda: _is_visible(account, network), "EC2 to show the new VPC", VISIBLE_SECONDS)
    return network


def _is_visible(account: Account, network: Network) -> bool:
    """Return whether reads show all that the deployment looks up. Both tools refuse a VPC that lacks a part."""
    ec2, in_vpc = account.ec2, filters(vpc_id=network.vpc)
    vpcs = ec2.describe_vpcs(Filters=in_vpc)["Vpcs"]
    subnets = ec2.describe_subnets(Filters=in_vpc)["Subnets"]
    gateways = ec2.describe_internet_gateways(Filters=[{"Name": "attachment.vpc-id", "Values": [network.vpc]}])
    tables = ec2.describe_route_tables(Filters=in_vpc)["RouteTables"]
    routed = {each.get("SubnetId") for table in tables for each in table["Associations"]}
    has_default = any(each.get("DestinationCidrBlock") == DEFAULT_ROUTE for table in tables for each in table["Routes"])
    has_subnets = len(subnets) == 2 and {network.public_subnet, network.private_subnet} <= routed
    return bool(vpcs and gateways["InternetGateways"]) and has_subnets and has_default


def egress_address(account: Account, network: Network) -> str:
    """Return the public address of the ENI or NAT gateway to which the private subnet's default route leads."""
    [table] = account.ec2.describe_route_tables(RouteTableIds=[network.private_table])["RouteTables"]
    route: Json = next((each for each in table["Routes"] if each.get("DestinationCidrBlock") == DEFAULT_ROUTE), {})
    if "NatGatewayId" in route:
        [gateway] = account.ec2.describe_nat_gateways(NatGatewayIds=[route["NatGatewayId"]])["NatGateways"]
        return str(gateway["NatGatewayAddresses"][0]["PublicIp"])
    if "NetworkInterfaceId" in route:
        on_eni = filters(network_interface_id=route["NetworkInterfaceId"])
        for address in account.ec2.describe_addresses(Filters=on_eni)["Addresses"]:
            return str(address["PublicIp"])
    return ""


def node_addresses(account: Account, network: Network) -> dict[str, str]:
    """Return the SSH address of each running NAT instance, by name."""
    nodes = account.instances(vpc_id=network.vpc, instance_state_name="running", tag_key="evernat:pair")
    return {
        tags_of(node)["Name"]: eni["Association"]["PublicIp"]
        for node in nodes
        for eni in node["NetworkInterfaces"]
        if eni["Attachment"]["DeviceIndex"] == 0 and "Association" in eni
    }


def choose_zone(account: Account, node_types: Collection[str]) -> str:
    """Return the first AZ that offers the nodes' instance types and the run's own. Some old AZs offer none of them."""
    wanted = {*node_types, SMALLEST_TYPE, SECOND_TYPE}
    offers = account.items(
        "ec2", "describe_instance_type_offerings", "InstanceTypeOfferings",
        LocationType="availability-zone", Filters=filters(instance_type=sorted(wanted)),
    )  # fmt: skip
    zones = account.ec2.describe_availability_zones()["AvailabilityZones"]
    missing = {
        name: wanted - {offer["InstanceType"] for offer in offers if offer["Location"] == name}
        for name in sorted(zone["ZoneName"] for zone in zones if zone["ZoneType"] == "availability-zone")
    }
    best = min(missing, key=lambda name: len(missing[name]))
    if missing[best]:
        raise Failure(
            f"No AZ in {account.region} offers all instance types: {best} lacks {', '.join(sorted(missing[best]))}."
            " Choose another Region with --region, or another type for the nodes with --set."
        )
    return str(best)


def newest_debian(account: Account) -> str:
    wanted = filters(name="debian-13-amd64-2*", state="available")
    images = account.ec2.describe_images(Owners=[DEBIAN_OWNER], Filters=wanted)["Images"]
    if not images:
        raise Failure(
            f"{account.region} shows no AMI of Debian 13. Add its owner, {DEBIAN_OWNER}, to the Allowed AMIs."
        )
    return str(max(images, key=lambda image: image["CreationDate"])["ImageId"])
