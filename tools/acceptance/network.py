# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the disposable VPC of an acceptance run, and look up addresses in it."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass

from tools.acceptance.account import Account, Failure, Json, filters, tagged, tags_of

VPC_CIDR, PUBLIC_CIDR, PRIVATE_CIDR, DEFAULT_ROUTE = "10.0.0.0/16", "10.0.1.0/24", "10.0.2.0/24", "0.0.0.0/0"
SMALLEST_TYPE = "t3.micro"
INSTANCE_TYPES = [SMALLEST_TYPE, "t3.small", "t4g.small"]  # with the defaults of both tools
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


def create(account: Account, name: str) -> Network:
    ec2, retry = account.ec2, account.once_visible
    zone, image = _choose_zone(account), _newest_debian(account)
    vpc = ec2.create_vpc(CidrBlock=VPC_CIDR, **tagged(name, "vpc"))["Vpc"]["VpcId"]
    created = ec2.create_internet_gateway(**tagged(name, "internet-gateway"))
    gateway = created["InternetGateway"]["InternetGatewayId"]
    retry(ec2.attach_internet_gateway, InternetGatewayId=gateway, VpcId=vpc)

    def subnet_and_table(cidr: str) -> tuple[str, str]:
        subnet = retry(ec2.create_subnet, VpcId=vpc, CidrBlock=cidr, AvailabilityZone=zone, **tagged(name, "subnet"))
        table = retry(ec2.create_route_table, VpcId=vpc, **tagged(name, "route-table"))
        subnet_id, table_id = subnet["Subnet"]["SubnetId"], table["RouteTable"]["RouteTableId"]
        retry(ec2.associate_route_table, SubnetId=subnet_id, RouteTableId=table_id)
        return subnet_id, table_id

    public_subnet, public_table = subnet_and_table(PUBLIC_CIDR)
    retry(ec2.create_route, RouteTableId=public_table, DestinationCidrBlock=DEFAULT_ROUTE, GatewayId=gateway)
    return Network(zone, vpc, public_subnet, *subnet_and_table(PRIVATE_CIDR), image)


def free_elastic_ips(account: Account) -> int:
    [quota] = account.ec2.describe_account_attributes(AttributeNames=["vpc-max-elastic-ips"])["AccountAttributes"]
    addresses = account.ec2.describe_addresses()["Addresses"]
    counted = [each for each in addresses if each.get("PublicIpv4Pool", "amazon") == "amazon"]  # not BYOIP
    return int(quota["AttributeValues"][0]["AttributeValue"]) - len(counted)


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


def _choose_zone(account: Account) -> str:
    """Return the first AZ that offers the most of the instance types. Some old AZs offer none of them."""
    offers = account.items(
        "ec2", "describe_instance_type_offerings", "InstanceTypeOfferings",
        LocationType="availability-zone", Filters=filters(instance_type=INSTANCE_TYPES),
    )  # fmt: skip
    counts = Counter(offer["Location"] for offer in offers)
    zones = account.ec2.describe_availability_zones()["AvailabilityZones"]
    names = sorted(zone["ZoneName"] for zone in zones if zone["ZoneType"] == "availability-zone")
    return str(max(names, key=lambda name: counts[name]))


def _newest_debian(account: Account) -> str:
    wanted = filters(name="debian-13-amd64-2*", state="available")
    images = account.ec2.describe_images(Owners=[DEBIAN_OWNER], Filters=wanted)["Images"]
    if not images:
        raise Failure(f"{account.region} shows no AMI of Debian 13. Check the account's setting for allowed AMIs.")
    return str(max(images, key=lambda image: image["CreationDate"])["ImageId"])
