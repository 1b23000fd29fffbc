# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for IPv6: blocks, DNS64, ENI addresses, routes, security groups and network ACLs."""

from __future__ import annotations

from ipaddress import IPv6Address, IPv6Network
from typing import Any

import pytest

from tests.support.emulator.conformance import Account, refused

PREFIX = "64:ff9b::/96"
NO_BLOCK = "Subnet does not contain any IPv6 CIDR block ranges"


def enable_ipv6(aws: Account) -> list[IPv6Network]:
    """Associate a block with the VPC and its first /64 with the subnet. Return all /64 blocks."""
    aws.ec2.associate_vpc_cidr_block(VpcId=aws.vpc, AmazonProvidedIpv6CidrBlock=True)
    associated = [{"Name": "ipv6-cidr-block-association.state", "Values": ["associated"]}]
    (vpc,) = aws.wait(lambda: aws.ec2.describe_vpcs(VpcIds=[aws.vpc], Filters=associated)["Vpcs"], "an IPv6 block")
    blocks = list(IPv6Network(vpc["Ipv6CidrBlockAssociationSet"][0]["Ipv6CidrBlock"]).subnets(new_prefix=64))
    aws.ec2.associate_subnet_cidr_block(SubnetId=aws.subnet, Ipv6CidrBlock=str(blocks[0]))
    return blocks


def subnet(aws: Account, subnet_id: str) -> dict[str, Any]:
    return aws.ec2.describe_subnets(SubnetIds=[subnet_id])["Subnets"][0]


def addresses(aws: Account, eni: str) -> list[str]:
    return [each["Ipv6Address"] for each in aws.interface(eni)["Ipv6Addresses"]]


def test_subnet_blocks(aws: Account) -> None:
    """A subnet has one block, which stays while it is in use. Source: reference; the codes are unconfirmed."""
    blocks, other = enable_ipv6(aws), aws.new_subnet("10.0.2.0/24")
    for subnet_id, block, code in (
        (other, "2001:db8:ffff::/64", "InvalidSubnet.Range"),
        (other, f"{blocks[1][0]}/80", "InvalidSubnet.Range"),
        (other, blocks[0], "InvalidSubnet.Conflict"),
        (aws.subnet, blocks[1], "CidrLimitExceeded"),
    ):
        with refused(code):
            aws.ec2.associate_subnet_cidr_block(SubnetId=subnet_id, Ipv6CidrBlock=str(block))
    (own,) = subnet(aws, aws.subnet)["Ipv6CidrBlockAssociationSet"]
    assert (own["Ipv6CidrBlock"], own["Ipv6CidrBlockState"]) == (str(blocks[0]), {"State": "associated"})
    (parent,) = aws.ec2.describe_vpcs(VpcIds=[aws.vpc])["Vpcs"][0]["Ipv6CidrBlockAssociationSet"]
    eni = aws.new_interface(Ipv6AddressCount=1)
    with refused("InvalidCidr.InUse"):
        aws.ec2.disassociate_vpc_cidr_block(AssociationId=parent["AssociationId"])
    with refused("InvalidCidr.InUse"):
        aws.ec2.disassociate_subnet_cidr_block(AssociationId=own["AssociationId"])
    aws.ec2.delete_network_interface(NetworkInterfaceId=eni)
    aws.ec2.disassociate_subnet_cidr_block(AssociationId=own["AssociationId"])
    with refused("InvalidParameterValue", NO_BLOCK):
        aws.new_interface(Ipv6AddressCount=1)


def test_an_ipv6_only_subnet_has_no_ipv4(aws: Account) -> None:
    """Source: reference."""
    block = enable_ipv6(aws)[1]
    made = aws.ec2.create_subnet(VpcId=aws.vpc, Ipv6CidrBlock=str(block), Ipv6Native=True)["Subnet"]
    assert (made["Ipv6Native"], made.get("CidrBlock"), made["AvailableIpAddressCount"]) == (True, None, 0)
    eni = aws.new_interface(SubnetId=made["SubnetId"])
    assert "PrivateIpAddress" not in aws.interface(eni)
    assert [IPv6Address(each) in block for each in addresses(aws, eni)] == [True]
    aws.new_subnet("10.0.2.0/24")
    found = aws.ec2.describe_subnets(Filters=[{"Name": "ipv6-native", "Values": ["true"]}])["Subnets"]
    assert [each["SubnetId"] for each in found if each["VpcId"] == aws.vpc] == [made["SubnetId"]]


@pytest.mark.parametrize("attribute", ["EnableDns64", "AssignIpv6AddressOnCreation"])
def test_attributes_that_need_a_block(aws: Account, attribute: str) -> None:
    """Source: terraform-aws-modules/terraform-aws-vpc#930 and #735."""
    change = {"SubnetId": aws.subnet, attribute: {"Value": True}}
    with refused("InvalidParameterValue", "has an IPv6 CIDR block associated with it"):
        aws.ec2.modify_subnet_attribute(**change)
    enable_ipv6(aws)
    assert subnet(aws, aws.subnet)[attribute] is False
    aws.ec2.modify_subnet_attribute(**change)
    assert subnet(aws, aws.subnet)[attribute] is True
    assert len(addresses(aws, aws.new_interface())) == (attribute == "AssignIpv6AddressOnCreation")


def test_addresses_need_a_block(aws: Account) -> None:
    """Source: EC2's message, as quoted in public Terraform configurations."""
    with refused("InvalidParameterValue", NO_BLOCK):
        aws.ec2.assign_ipv6_addresses(NetworkInterfaceId=aws.new_interface(), Ipv6AddressCount=1)
    with refused("InvalidParameterValue", NO_BLOCK):
        aws.launch(Ipv6AddressCount=1)


def test_assigning_addresses(aws: Account) -> None:
    """The response lists only new addresses, and a t3.micro has two. Source: reference; the codes are unconfirmed."""
    blocks = enable_ipv6(aws)
    (instance,) = aws.launch(NetworkInterfaces=[{"DeviceIndex": 0, "SubnetId": aws.subnet, "Ipv6AddressCount": 1}])
    eni, other = aws.primary(instance), aws.new_interface()
    (first,) = addresses(aws, eni)
    (second,) = aws.ec2.assign_ipv6_addresses(NetworkInterfaceId=eni, Ipv6AddressCount=1)["AssignedIpv6Addresses"]
    with refused("PrivateIpAddressLimitExceeded"):
        aws.ec2.assign_ipv6_addresses(NetworkInterfaceId=eni, Ipv6AddressCount=1)
    with refused("InvalidIPAddress.InUse"):
        aws.ec2.assign_ipv6_addresses(NetworkInterfaceId=other, Ipv6Addresses=[first])
    for unusable in (blocks[0][3], blocks[0][-1], blocks[1][9]):
        with refused("InvalidParameterValue"):
            aws.ec2.assign_ipv6_addresses(NetworkInterfaceId=other, Ipv6Addresses=[str(unusable)])
    aws.ec2.unassign_ipv6_addresses(NetworkInterfaceId=eni, Ipv6Addresses=[first])
    assert addresses(aws, eni) == [second]
    with refused("InvalidParameterValue"):
        aws.ec2.unassign_ipv6_addresses(NetworkInterfaceId=eni, Ipv6Addresses=[first])


def test_ipv6_routes_have_the_errors_of_ipv4_routes(aws: Account) -> None:
    """Source: reference."""
    enable_ipv6(aws)
    table = aws.ec2.create_route_table(VpcId=aws.vpc)["RouteTable"]["RouteTableId"]
    route = {"RouteTableId": table, "DestinationIpv6CidrBlock": PREFIX}
    first, second = aws.new_interface(), aws.new_interface()
    with refused("InvalidParameterValue", "There is no route defined"):
        aws.ec2.replace_route(**route, NetworkInterfaceId=first)
    with refused("InvalidParameterValue", "destinationCidrBlock"):
        aws.ec2.create_route(RouteTableId=table, DestinationCidrBlock=PREFIX, NetworkInterfaceId=first)
    aws.ec2.create_route(**route, NetworkInterfaceId=first)
    with refused("RouteAlreadyExists"):
        aws.ec2.create_route(**route, NetworkInterfaceId=second)
    aws.ec2.replace_route(**route, NetworkInterfaceId=second)
    routes = aws.ec2.describe_route_tables(RouteTableIds=[table])["RouteTables"][0]["Routes"]
    (found,) = (each for each in routes if each.get("DestinationIpv6CidrBlock") == PREFIX)
    assert (found["NetworkInterfaceId"], found["State"], found.get("DestinationCidrBlock")) == (
        second,
        "blackhole",
        None,
    )
    aws.ec2.delete_route(**route)
    with refused("InvalidRoute.NotFound"):
        aws.ec2.delete_route(**route)


def test_a_nat_gateway_takes_only_the_nat64_prefix(aws: Account) -> None:
    """Source: EC2's message, as quoted in a public Terraform configuration."""
    enable_ipv6(aws)
    table = aws.ec2.create_route_table(VpcId=aws.vpc)["RouteTable"]["RouteTableId"]
    allocation = aws.ec2.allocate_address()["AllocationId"]
    gateway = aws.ec2.create_nat_gateway(SubnetId=aws.subnet, AllocationId=allocation)["NatGateway"]["NatGatewayId"]
    aws.wait(
        lambda: aws.ec2.describe_nat_gateways(NatGatewayIds=[gateway])["NatGateways"][0]["State"] == "available",
        "the NAT gateway",
    )
    aws.ec2.create_route(RouteTableId=table, DestinationIpv6CidrBlock=PREFIX, NatGatewayId=gateway)
    with refused("InvalidParameterValue", "cannot be the next hop"):
        aws.ec2.create_route(RouteTableId=table, DestinationIpv6CidrBlock="::/0", NatGatewayId=gateway)


def test_only_unmodified_groups_get_outbound_ipv6(aws: Account) -> None:
    """Source: the VPC user guide, on adding IPv6 support to a VPC."""

    def create(name: str) -> str:
        return aws.ec2.create_security_group(GroupName=name, Description=name, VpcId=aws.vpc)["GroupId"]

    def outbound(group: str) -> list[str]:
        rules = aws.ec2.describe_security_groups(GroupIds=[group])["SecurityGroups"][0]["IpPermissionsEgress"]
        return [each["CidrIpv6"] for rule in rules for each in rule["Ipv6Ranges"]]

    def rule(cidr: str) -> list[dict[str, Any]]:
        return [{"IpProtocol": "-1", "IpRanges": [{"CidrIp": cidr}]}]

    original, modified = create("original"), create("modified")
    aws.ec2.authorize_security_group_egress(GroupId=modified, IpPermissions=rule("10.0.0.0/8"))
    enable_ipv6(aws)
    assert [outbound(group) for group in (original, modified, create("new"))] == [["::/0"], [], ["::/0"]]
    with refused("InvalidParameterValue"):
        aws.ec2.authorize_security_group_ingress(GroupId=original, IpPermissions=rule("::/0"))


def test_only_the_unmodified_direction_of_the_default_acl_allows_ipv6(aws: Account) -> None:
    """Source: the VPC user guide, on the default network ACL."""

    def acl() -> dict[str, Any]:
        return aws.ec2.describe_network_acls(Filters=[{"Name": "vpc-id", "Values": [aws.vpc]}])["NetworkAcls"][0]

    aws.ec2.delete_network_acl_entry(NetworkAclId=acl()["NetworkAclId"], RuleNumber=100, Egress=False)
    enable_ipv6(aws)
    rules = {(each["Egress"], each["RuleAction"]) for each in acl()["Entries"] if "Ipv6CidrBlock" in each}
    assert rules == {(True, "allow"), (True, "deny"), (False, "deny")}
