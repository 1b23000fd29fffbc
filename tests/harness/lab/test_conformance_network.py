# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for routes, Describe filters, and dependency checks on deletion."""

from __future__ import annotations

from typing import Any

import pytest

from lab.aws import access
from tests.support.emulator.conformance import ERRORS, REFERENCE, UNCONFIRMED, Account, default_route, refused, table

# --- routes --------------------------------------------------------------------------------------------------------


def test_a_route_that_is_not_there_is_not_replaced(aws: Account) -> None:
    """ReplaceRoute without such a route: InvalidParameterValue. Source: getmoto/moto#6425."""
    with refused("InvalidParameterValue", "There is no route defined"):
        aws.ec2.replace_route(RouteTableId=table(aws), DestinationCidrBlock="10.9.0.0/16", GatewayId=aws.gateway)


def test_a_route_to_an_interface(aws: Account) -> None:
    """Route.State: blackhole while the interface is detached or gone; it names the holder. Source: reference."""
    eni, instances, table_id = aws.new_interface(), aws.launch(2), table(aws)
    aws.ec2.create_route(RouteTableId=table_id, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=eni)
    assert default_route(aws, table_id)["State"] == "blackhole"
    for instance in instances:
        attachment = aws.attach(eni, instance)
        route = default_route(aws, table_id)
        assert (route["State"], route["NetworkInterfaceId"], route["InstanceId"]) == ("active", eni, instance)
        aws.ec2.detach_network_interface(AttachmentId=attachment)
    aws.ec2.delete_network_interface(NetworkInterfaceId=eni)
    route = default_route(aws, table_id)
    assert (route["State"], route["NetworkInterfaceId"]) == ("blackhole", eni)
    assert "InstanceId" not in route


def test_a_route_is_replaced(aws: Account) -> None:
    """ReplaceRoute from the gateway to an interface. Source: reference."""
    eni, table_id = aws.new_interface(), table(aws)
    aws.ec2.create_route(RouteTableId=table_id, DestinationCidrBlock="0.0.0.0/0", GatewayId=aws.gateway)
    assert default_route(aws, table_id)["State"] == "active"
    aws.ec2.replace_route(RouteTableId=table_id, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=eni)
    route = default_route(aws, table_id)
    assert route["NetworkInterfaceId"] == eni
    assert "GatewayId" not in route


def twice(aws: Account) -> None:
    table_id = table(aws)
    for _ in range(2):
        aws.ec2.create_route(
            RouteTableId=table_id, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=aws.new_interface()
        )


def no_cidr(aws: Account) -> None:
    aws.ec2.create_route(
        RouteTableId=table(aws), DestinationCidrBlock="0.0.0.0/99", NetworkInterfaceId=aws.new_interface()
    )


def unknown_target(aws: Account) -> None:
    aws.ec2.create_route(
        RouteTableId=table(aws), DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId="eni-0123456789abcdef0"
    )


def two_targets(aws: Account) -> None:
    aws.ec2.create_route(
        RouteTableId=table(aws),
        DestinationCidrBlock="0.0.0.0/0",
        NetworkInterfaceId=aws.new_interface(),
        GatewayId=aws.gateway,
    )


def replace_none(aws: Account) -> None:
    aws.ec2.replace_route(RouteTableId=table(aws), DestinationCidrBlock="0.0.0.0/0", GatewayId=aws.gateway)


def second_table(aws: Account) -> None:
    for _ in range(2):
        aws.ec2.associate_route_table(RouteTableId=table(aws), SubnetId=aws.subnet)


def delete_used_subnet(aws: Account) -> None:
    aws.new_interface()
    aws.ec2.delete_subnet(SubnetId=aws.subnet)


def delete_used_group(aws: Account) -> None:
    group = aws.ec2.create_security_group(GroupName="x", Description="x", VpcId=aws.vpc)["GroupId"]
    aws.new_interface(Groups=[group])
    aws.ec2.delete_security_group(GroupId=group)


def delete_referenced_group(aws: Account) -> None:
    first, second = (
        aws.ec2.create_security_group(GroupName=name, Description="x", VpcId=aws.vpc)["GroupId"] for name in "ab"
    )
    aws.ec2.authorize_security_group_ingress(
        GroupId=first, IpPermissions=[{"IpProtocol": "-1", "UserIdGroupPairs": [{"GroupId": second}]}]
    )
    aws.ec2.delete_security_group(GroupId=second)


def delete_default_group(aws: Account) -> None:
    groups = aws.ec2.describe_security_groups(Filters=[{"Name": "vpc-id", "Values": [aws.vpc]}])["SecurityGroups"]
    aws.ec2.delete_security_group(GroupId=groups[0]["GroupId"])


def delete_associated_table(aws: Account) -> None:
    table_id = table(aws)
    aws.ec2.associate_route_table(RouteTableId=table_id, SubnetId=aws.subnet)
    aws.ec2.delete_route_table(RouteTableId=table_id)


def delete_main_table(aws: Account) -> None:
    main = {"Name": "association.main", "Values": ["true"]}
    found = aws.ec2.describe_route_tables(Filters=[main])["RouteTables"][0]
    aws.ec2.delete_route_table(RouteTableId=found["RouteTableId"])


def delete_vpc_with_subnet(aws: Account) -> None:
    aws.ec2.delete_vpc(VpcId=aws.vpc)


def delete_vpc_with_gateway(aws: Account) -> None:
    aws.ec2.delete_subnet(SubnetId=aws.subnet)
    aws.ec2.delete_vpc(VpcId=aws.vpc)


def delete_attached_gateway(aws: Account) -> None:
    aws.ec2.delete_internet_gateway(InternetGatewayId=aws.gateway)


def detach_used_gateway(aws: Account) -> None:
    allocation = aws.ec2.allocate_address(Domain="vpc")["AllocationId"]
    aws.ec2.associate_address(AllocationId=allocation, NetworkInterfaceId=aws.new_interface())
    aws.ec2.detach_internet_gateway(InternetGatewayId=aws.gateway, VpcId=aws.vpc)


def unknown_group(aws: Account) -> None:
    aws.new_interface(Groups=["sg-0123456789abcdef0"])


def small_subnet(aws: Account) -> None:
    aws.new_subnet("10.0.8.0/29")


def small_vpc(aws: Account) -> None:
    aws.ec2.create_vpc(CidrBlock="10.9.0.0/29")


def large_vpc(aws: Account) -> None:
    aws.ec2.create_vpc(CidrBlock="10.0.0.0/15")


def group_like_an_id(aws: Account) -> None:
    aws.ec2.create_security_group(GroupName="sg-x", Description="x", VpcId=aws.vpc)


def group_with_an_umlaut(aws: Account) -> None:
    aws.ec2.create_security_group(GroupName="x", Description="f\u00fcr alle", VpcId=aws.vpc)


def reserved_tag(aws: Account) -> None:
    aws.ec2.create_tags(Resources=[aws.vpc], Tags=[{"Key": "aws:x", "Value": ""}])


def long_tag_key(aws: Account) -> None:
    tags = [{"ResourceType": "network-interface", "Tags": [{"Key": "x" * 129, "Value": ""}]}]
    aws.new_interface(TagSpecifications=tags)


def long_tag_value(aws: Account) -> None:
    aws.ec2.create_tags(Resources=[aws.vpc], Tags=[{"Key": "x", "Value": "x" * 257}])


def interfaces_by_id_in_pages(aws: Account) -> None:
    aws.ec2.describe_network_interfaces(NetworkInterfaceIds=[aws.new_interface()], MaxResults=5)


def instances_by_id_in_pages(aws: Account) -> None:
    aws.ec2.describe_instances(InstanceIds=aws.launch(), MaxResults=5)


def zone_of_another_region(aws: Account) -> None:
    aws.new_subnet("10.0.8.0/24", "us-east-1a")


# what is called, EC2's code, its message, the source
REFUSALS = [
    (twice, "RouteAlreadyExists", "0.0.0.0/0 already exists", ERRORS),
    (no_cidr, "InvalidParameterValue", "0.0.0.0/99", ERRORS),
    (unknown_target, "InvalidNetworkInterfaceID.NotFound", "", ERRORS),
    (two_targets, "InvalidParameterCombination", "", UNCONFIRMED),
    (replace_none, "InvalidParameterValue", "", ERRORS),
    (second_table, "Resource.AlreadyAssociated", "conflicts with an existing association", ERRORS),
    (delete_used_subnet, "DependencyViolation", "has dependencies and cannot be deleted", ERRORS),
    (delete_used_group, "DependencyViolation", "has a dependent object", ERRORS),
    (delete_referenced_group, "DependencyViolation", "has a dependent object", ERRORS),
    (delete_default_group, "CannotDelete", "cannot be deleted by a user", ERRORS),
    (delete_associated_table, "DependencyViolation", "has dependencies and cannot be deleted", ERRORS),
    (delete_main_table, "DependencyViolation", "has dependencies and cannot be deleted", ERRORS),
    (delete_vpc_with_subnet, "DependencyViolation", "has dependencies and cannot be deleted", ERRORS),
    (delete_vpc_with_gateway, "DependencyViolation", "has dependencies and cannot be deleted", ERRORS),
    (delete_attached_gateway, "DependencyViolation", "", ERRORS),
    (detach_used_gateway, "DependencyViolation", "mapped public address", ERRORS),
    (unknown_group, "InvalidGroup.NotFound", "", ERRORS),
    (zone_of_another_region, "InvalidParameterValue", "us-east-1a", ERRORS),
    (small_subnet, "InvalidSubnet.Range", "10.0.8.0/29", "VPC user guide: /28 to /16"),
    (small_vpc, "InvalidVpc.Range", "10.9.0.0/29", "VPC user guide: /28 to /16"),
    (large_vpc, "InvalidVpc.Range", "10.0.0.0/15", "VPC user guide: /28 to /16"),
    (group_like_an_id, "InvalidParameterValue", "may not be in the format sg-*", "pulumi/pulumi-awsx#328"),
    (group_with_an_umlaut, "InvalidParameterValue", "GroupDescription", REFERENCE),
    (reserved_tag, "InvalidParameterValue", "reserved for internal use", "EC2 user guide: tag restrictions"),
    (long_tag_key, "InvalidParameterValue", "128", "EC2 user guide: tag restrictions"),
    (long_tag_value, "InvalidParameterValue", "256", "EC2 user guide: tag restrictions"),
    (interfaces_by_id_in_pages, "InvalidParameterCombination", "maxResults", "cilium/cilium#39120"),
    (instances_by_id_in_pages, "InvalidParameterCombination", "maxResults", REFERENCE),
]


@pytest.mark.parametrize(("call", "code", "message", "source"), REFUSALS, ids=[row[0].__name__ for row in REFUSALS])
def test_refused(aws: Account, call: Any, code: str, message: str, source: str) -> None:
    """The last call of each case is refused with this code and message."""
    assert source
    with refused(code, message):
        call(aws)


def test_everything_goes_in_its_order(aws: Account) -> None:
    """Deleting what nothing depends on leaves an empty account. Source: user guide (delete your VPC)."""
    eni, (instance,), table_id = aws.new_interface(), aws.launch(), table(aws)
    aws.attach(eni, instance)
    aws.ec2.associate_route_table(RouteTableId=table_id, SubnetId=aws.subnet)
    aws.ec2.create_route(RouteTableId=table_id, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=eni)
    aws.ec2.terminate_instances(InstanceIds=[instance])
    aws.ec2.delete_network_interface(NetworkInterfaceId=eni)
    with refused("DryRunOperation"):
        aws.ec2.delete_subnet(SubnetId=aws.subnet, DryRun=True)
    aws.ec2.delete_subnet(SubnetId=aws.subnet)
    aws.ec2.delete_route_table(RouteTableId=table_id)
    aws.ec2.detach_internet_gateway(InternetGatewayId=aws.gateway, VpcId=aws.vpc)
    aws.ec2.delete_internet_gateway(InternetGatewayId=aws.gateway)
    with refused("DryRunOperation"):
        aws.ec2.delete_vpc(VpcId=aws.vpc, DryRun=True)
    aws.ec2.delete_vpc(VpcId=aws.vpc)
    left = aws.aws.snapshot()
    kinds = (left.vpcs, left.subnets, left.route_tables, left.interfaces, left.security_groups)
    assert not any(kinds)


def test_a_subnet_gives_no_public_addresses_by_itself(aws: Account) -> None:
    """CreateSubnet outside a default VPC: MapPublicIpOnLaunch is false. Source: user guide."""
    shown = aws.ec2.describe_subnets(SubnetIds=[aws.subnet])["Subnets"][0]
    assert (shown["MapPublicIpOnLaunch"], shown["DefaultForAz"]) == (False, False)


@pytest.mark.parametrize(("direction", "key"), [("ingress", "IpPermissions"), ("egress", "IpPermissionsEgress")])
def test_a_call_beyond_the_rule_quota_adds_no_rule(aws: Account, direction: str, key: str) -> None:
    """AuthorizeSecurityGroupIngress and Egress either succeed or change nothing. Unconfirmed: no source says so."""
    group = aws.ec2.create_security_group(GroupName="full", Description="full", VpcId=aws.vpc)["GroupId"]
    before = aws.ec2.describe_security_groups(GroupIds=[group])["SecurityGroups"][0][key]
    rules = [{"IpProtocol": "-1", "IpRanges": [{"CidrIp": f"10.1.{number}.0/24"}]} for number in range(61)]
    with refused("RulesPerSecurityGroupLimitExceeded"):
        getattr(aws.ec2, f"authorize_security_group_{direction}")(GroupId=group, IpPermissions=rules)
    assert aws.ec2.describe_security_groups(GroupIds=[group])["SecurityGroups"][0][key] == before


def test_dry_runs_of_route_calls(aws: Account) -> None:
    """CreateRoute and ReplaceRoute with DryRun do nothing, and tell what is in their way. Sources: as below."""
    eni, table_id = aws.new_interface(), table(aws)
    route = {"RouteTableId": table_id, "DestinationCidrBlock": "0.0.0.0/0", "NetworkInterfaceId": eni}
    with refused("DryRunOperation"):
        aws.ec2.create_route(**route, DryRun=True)
    with refused("InvalidParameterValue", "There is no route defined"):
        aws.ec2.replace_route(**route, DryRun=True)
    assert len(aws.ec2.describe_route_tables(RouteTableIds=[table_id])["RouteTables"][0]["Routes"]) == 1
    aws.ec2.create_route(**{**route, "NetworkInterfaceId": aws.new_interface()})
    with refused("RouteAlreadyExists"):
        aws.ec2.create_route(**route, DryRun=True)
    with refused("DryRunOperation"):
        aws.ec2.replace_route(**route, DryRun=True)
    assert default_route(aws, table_id)["NetworkInterfaceId"] != eni


def test_a_dry_run_validates_the_resources(aws: Account) -> None:
    """DryRun: what the call itself would refuse is refused, DryRunOperation comes last, and nothing changes.

    Sources: aws/karpenter-provider-aws#7844 for RunInstances; unconfirmed for the others.
    """
    eni, (instance,), allocation = aws.new_interface(), aws.launch(), aws.ec2.allocate_address()["AllocationId"]
    unknown = "eni-0123456789abcdef0"
    attach = {"InstanceId": instance, "DeviceIndex": 1, "DryRun": True}
    change = {"SourceDestCheck": {"Value": False}, "DryRun": True}
    associate = {"AllocationId": allocation, "DryRun": True}
    for call, arguments in (
        (aws.ec2.attach_network_interface, attach),
        (aws.ec2.modify_network_interface_attribute, change),
        (aws.ec2.associate_address, associate),
    ):
        with refused("DryRunOperation"):
            call(NetworkInterfaceId=eni, **arguments)
        with refused("InvalidNetworkInterfaceID.NotFound"):
            call(NetworkInterfaceId=unknown, **arguments)
    assert aws.status(eni) == ("available", None)
    assert aws.interface(eni)["SourceDestCheck"]
    attachment = aws.attach(eni, instance)
    with refused("InvalidNetworkInterface.InUse"):
        aws.ec2.attach_network_interface(NetworkInterfaceId=eni, **attach)
    with refused("DryRunOperation"):
        aws.ec2.detach_network_interface(AttachmentId=attachment, DryRun=True)
    with refused("InvalidAttachmentID.NotFound"):
        aws.ec2.detach_network_interface(AttachmentId="eni-attach-0123456789abcdef0", DryRun=True)
    aws.ec2.associate_address(AllocationId=allocation, NetworkInterfaceId=eni)
    with refused("Resource.AlreadyAssociated"):
        aws.ec2.associate_address(NetworkInterfaceId=aws.new_interface(), **associate)
    with refused("DryRunOperation"):
        aws.ec2.stop_instances(InstanceIds=[instance], DryRun=True)
    assert (aws.state(instance), aws.status(eni)) == ("running", ("in-use", "attached"))
    aws.ec2.terminate_instances(InstanceIds=[instance])
    with refused("IncorrectInstanceState"):
        aws.ec2.stop_instances(InstanceIds=[instance], DryRun=True)


# --- filters -------------------------------------------------------------------------------------------------------


def test_filters_of_interfaces(aws: Account) -> None:
    """DescribeNetworkInterfaces by what its reference lists: one interface of three has each of these values."""
    (instance,) = aws.launch()
    tags = [{"ResourceType": "network-interface", "Tags": [{"Key": "Name", "Value": "nat-a"}]}]
    eni = aws.new_interface(PrivateIpAddress="10.0.1.100", Description="floating", TagSpecifications=tags)
    aws.new_interface()
    allocation = aws.ec2.allocate_address(Domain="vpc")
    association = aws.ec2.associate_address(AllocationId=allocation["AllocationId"], NetworkInterfaceId=eni)
    attachment = aws.attach(eni, instance)
    mac = aws.interface(eni)["MacAddress"]
    for name, value in {
        "network-interface-id": eni,
        "attachment.attachment-id": attachment,
        "attachment.device-index": "1",
        "attachment.delete-on-termination": "false",
        "association.public-ip": allocation["PublicIp"],
        "association.allocation-id": allocation["AllocationId"],
        "association.association-id": association["AssociationId"],
        "addresses.association.public-ip": allocation["PublicIp"],
        "addresses.private-ip-address": "10.0.1.100",
        "private-ip-address": "10.0.1.100",
        "mac-address": mac,
        "description": "float*",
        "tag:Name": "nat-?",
        "tag-key": "Name",
    }.items():
        found = aws.ec2.describe_network_interfaces(Filters=[{"Name": name, "Values": [value, "none"]}])
        assert [item["NetworkInterfaceId"] for item in found["NetworkInterfaces"]] == [eni], name
    for name, value, count in (
        ("attachment.status", "attached", 2),
        ("attachment.instance-id", instance, 2),
        ("status", "available", 1),
        ("group-name", "default", 3),
        ("subnet-id", aws.subnet, 3),
        ("source-dest-check", "true", 3),
        ("attachment.status", "detaching", 0),
    ):
        found = aws.ec2.describe_network_interfaces(Filters=[{"Name": name, "Values": [value]}])
        assert len(found["NetworkInterfaces"]) == count, name


def test_filters_are_joined_with_and(aws: Account) -> None:
    """Several filters: all must hold. Source: reference."""
    eni = aws.new_interface(PrivateIpAddress="10.0.1.100")

    def found(status: str) -> int:
        filters = [
            {"Name": "network-interface-id", "Values": [eni]},
            {"Name": "status", "Values": [status]},
        ]
        return len(aws.ec2.describe_network_interfaces(Filters=filters)["NetworkInterfaces"])

    assert (found("available"), found("in-use")) == (1, 0)


def test_filters_of_instances(aws: Account) -> None:
    """DescribeInstances by its interfaces, its profile and its token. Source: reference."""
    aws.new_profile("node")
    arn = aws.iam.get_instance_profile(InstanceProfileName="node")["InstanceProfile"]["Arn"]
    (instance,) = aws.launch(ClientToken="mine", IamInstanceProfile={"Name": "node"})
    aws.launch()
    eni = aws.new_interface(PrivateIpAddress="10.0.1.100")
    aws.attach(eni, instance)
    for name, value in {
        "network-interface.network-interface-id": eni,
        "network-interface.addresses.private-ip-address": "10.0.1.100",
        "network-interface.attachment.device-index": "1",
        "client-token": "mine",
        "iam-instance-profile.arn": arn,
        "instance-id": instance,
    }.items():
        found = aws.ec2.describe_instances(Filters=[{"Name": name, "Values": [value]}])["Reservations"]
        assert [item["InstanceId"] for group in found for item in group["Instances"]] == [instance], name


def test_filters_of_route_tables(aws: Account) -> None:
    """DescribeRouteTables by what its routes lead to and by their state. Source: reference."""
    eni, table_id, (instance,) = aws.new_interface(), table(aws), aws.launch()
    aws.ec2.create_route(RouteTableId=table_id, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=eni)

    def found(name: str, value: str) -> list[str]:
        shown = aws.ec2.describe_route_tables(Filters=[{"Name": name, "Values": [value]}])["RouteTables"]
        return [item["RouteTableId"] for item in shown]

    assert found("route.state", "blackhole") == [table_id]
    aws.attach(eni, instance)
    assert found("route.state", "blackhole") == []
    assert found("route.network-interface-id", eni) == [table_id]
    assert found("route.instance-id", instance) == [table_id]
    assert found("route.origin", "CreateRoute") == [table_id]
    assert found("route.destination-cidr-block", "0.0.0.0/0") == [table_id]
    aws.ec2.associate_route_table(RouteTableId=table_id, SubnetId=aws.subnet)
    assert found("association.subnet-id", aws.subnet) == [table_id]


@pytest.mark.parametrize(
    "call",
    ["describe_network_interfaces", "describe_instances", "describe_route_tables", "describe_addresses"],
)
def test_an_unknown_filter(aws: Account, call: str) -> None:
    """A filter that the action does not have, also when there is nothing to filter: InvalidParameterValue."""
    with refused("InvalidParameterValue", "The filter 'colour' is invalid"):
        getattr(aws.ec2, call)(Filters=[{"Name": "colour", "Values": ["green"]}])


def test_pages_of_interfaces(aws: Account) -> None:
    """DescribeNetworkInterfaces MaxResults (5 at least) and NextToken. Source: reference."""
    made = {aws.new_interface() for _ in range(7)}
    pages = list(aws.ec2.get_paginator("describe_network_interfaces").paginate(PaginationConfig={"PageSize": 5}))
    assert [len(page["NetworkInterfaces"]) for page in pages] == [5, 2]
    assert {item["NetworkInterfaceId"] for page in pages for item in page["NetworkInterfaces"]} == made
    with refused("InvalidParameterValue"):
        aws.client("ec2", parameter_validation=False).describe_network_interfaces(MaxResults=1)


def test_pages_of_route_tables(aws: Account) -> None:
    """DescribeRouteTables MaxResults (5 to 100) and NextToken. Source: reference."""
    for _ in range(6):
        aws.ec2.create_route_table(VpcId=aws.vpc)
    listed = aws.ec2.describe_route_tables()["RouteTables"]
    pages = list(aws.ec2.get_paginator("describe_route_tables").paginate(PaginationConfig={"PageSize": 5}))
    assert (len(pages[0]["RouteTables"]), [each for page in pages for each in page["RouteTables"]]) == (5, listed)
    with refused("InvalidParameterValue"):
        aws.ec2.describe_route_tables(MaxResults=101)


def test_an_account_that_needs_a_page_size(aws: Account, monkeypatch: pytest.MonkeyPatch) -> None:
    """needs_page_size: OperationNotPermitted, even with a filter.

    Sources: hashicorp/terraform-provider-aws#31344 (route tables) and #38841 (security groups).
    """
    monkeypatch.setattr(aws.aws.settings, "needs_page_size", True)
    in_vpc = [{"Name": "vpc-id", "Values": [aws.vpc]}]
    for describe, kind, key in (
        (aws.ec2.describe_route_tables, "RouteTables", "RouteTableId"),
        (aws.ec2.describe_security_groups, "SecurityGroups", "GroupId"),
    ):
        with refused("OperationNotPermitted"):
            describe(Filters=in_vpc)
        first = describe(Filters=in_vpc, MaxResults=5)[kind][0]
        assert describe(**{f"{key}s": [first[key]]})[kind] == [first]


def test_interfaces_of_a_large_account(aws: Account) -> None:
    """large_account: DescribeNetworkInterfaces with neither pages, ids nor a filter of a list: OperationNotPermitted.

    Sources: reference (the list); cilium/cilium#40443 (the code); aws/amazon-vpc-resource-controller-k8s#188.
    """
    eni = aws.new_interface(PrivateIpAddress="10.0.1.100")
    by_id = {"Name": "network-interface-id", "Values": [eni]}
    describe = aws.ec2.describe_network_interfaces
    aws.aws.settings.large_account = True
    try:
        for wanted in ([], [by_id], [{"Name": "tag-key", "Values": ["x"]}]):
            with refused("OperationNotPermitted"):
                describe(Filters=wanted)
            describe(Filters=wanted, MaxResults=5)
        by_address = {"Name": "private-ip-address", "Values": ["10.0.1.100"]}
        for found in (describe(NetworkInterfaceIds=[eni]), describe(Filters=[by_id, by_address])):
            assert [item["NetworkInterfaceId"] for item in found["NetworkInterfaces"]] == [eni]
        looks_on = access.client("ec2", f"http://{aws.host}:{aws.port}", aws.aws.settings.region)
        assert len(looks_on.describe_network_interfaces()["NetworkInterfaces"]) == 1
    finally:
        aws.aws.settings.large_account = False
