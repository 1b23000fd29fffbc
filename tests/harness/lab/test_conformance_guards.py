# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for restrictions imposed by an account, an organization or a VPC owner."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator

import pytest

from lab.aws import DEBIAN_13_AMI, DEBIAN_OWNER_ID, access
from tests.support.emulator.conformance import TRUST, Account, refused

TAGS = [{"Key": "CostCenter", "Value": "4711"}]


def test_vpc_block_public_access(aws: Account) -> None:
    """Subnet.BlockPublicAccessStates shows the region's mode, and exclusions have the ARN of what they exempt.

    Source: reference. Whether an excluded subnet shows `off` is unconfirmed.
    """

    def mode() -> str:
        return aws.ec2.describe_subnets()["Subnets"][0]["BlockPublicAccessStates"]["InternetGatewayBlockMode"]

    assert mode() == "off"
    aws.ec2.modify_vpc_block_public_access_options(InternetGatewayBlockMode="block-ingress")
    assert mode() == "block-ingress"
    aws.ec2.create_vpc_block_public_access_exclusion(
        SubnetId=aws.subnet, InternetGatewayExclusionMode="allow-bidirectional"
    )
    (made,) = aws.ec2.describe_vpc_block_public_access_exclusions(MaxResults=5)["VpcBlockPublicAccessExclusions"]
    assert made["ResourceArn"] == aws.arn("subnet", aws.subnet)


def test_allowed_amis(aws: Account) -> None:
    """EnableAllowedImagesSettings: images of others can neither be discovered nor used. Source: reference.

    The code of a launch is unconfirmed.
    """
    by_id = [{"Name": "image-id", "Values": [DEBIAN_13_AMI]}]
    aws.ec2.replace_image_criteria_in_allowed_images_settings(ImageCriteria=[{"ImageProviders": ["amazon"]}])
    assert aws.ec2.describe_images(Filters=by_id)["Images"]
    aws.ec2.enable_allowed_images_settings(AllowedImagesSettingsState="enabled")
    assert aws.ec2.describe_images(Filters=by_id)["Images"] == []
    with refused("InvalidAMIID.NotFound"):
        aws.launch()
    aws.ec2.replace_image_criteria_in_allowed_images_settings(ImageCriteria=[{"ImageProviders": [DEBIAN_OWNER_ID]}])
    aws.launch()


def test_vpc_encryption_controls(aws: Account) -> None:
    """In the mode `enforce` a VPC takes only types that encrypt in transit. Source: VPC guide. Code: unconfirmed."""
    made = aws.ec2.create_vpc_encryption_control(VpcId=aws.vpc)["VpcEncryptionControl"]
    aws.launch()
    aws.ec2.modify_vpc_encryption_control(VpcEncryptionControlId=made["VpcEncryptionControlId"], Mode="enforce")
    with refused("UnsupportedOperation", "t3.micro"):
        aws.launch()
    aws.launch(InstanceType="m6i.large")


@contextlib.contextmanager
def shared_vpc(aws: Account) -> Iterator[None]:
    aws.aws.settings.vpc_owner = "111122223333"
    try:
        yield
    finally:
        aws.aws.settings.vpc_owner = None


def test_a_vpc_of_another_account(aws: Account) -> None:
    """A participant sees the route tables of its subnets, changes none, and has groups of its own. Source: VPC guide,
    "Share your VPC subnets with other accounts"; hashicorp/terraform-provider-aws#45771 (the main table is not seen).
    """
    table = aws.ec2.create_route_table(VpcId=aws.vpc)["RouteTable"]["RouteTableId"]
    aws.ec2.associate_route_table(RouteTableId=table, SubnetId=aws.subnet)
    with shared_vpc(aws):
        (seen,) = aws.ec2.describe_route_tables()["RouteTables"]
        assert (seen["RouteTableId"], seen["OwnerId"]) == (table, "111122223333")
        assert aws.ec2.describe_subnets()["Subnets"][0]["OwnerId"] == "111122223333"
        with refused("UnauthorizedOperation"):
            aws.ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", GatewayId=aws.gateway)
        with refused("UnauthorizedOperation", "default security group"):
            aws.launch()
        group = aws.ec2.create_security_group(GroupName="own", Description="own", VpcId=aws.vpc)["GroupId"]
        aws.launch(SecurityGroupIds=[group])


def test_tags_of_a_launch(aws: Account) -> None:
    """RunInstances TagSpecification of network-interface: on the interface that it makes. Source: reference."""
    (instance,) = aws.launch(TagSpecifications=[{"ResourceType": "network-interface", "Tags": TAGS}])
    assert aws.interface(aws.primary(instance))["TagSet"] == TAGS


@pytest.mark.parametrize("kind", ["instance", "network-interface", "volume"])
def test_tags_that_a_policy_demands(aws: Account, kind: str) -> None:
    """aws:RequestTag of RunInstances: each new object has the tags of its own specification. Source: the service
    authorization reference.
    """
    demand = {"Null": {"aws:RequestTag/CostCenter": "true"}}
    resource = f"arn:aws:ec2:*:*:{kind}/*"
    statements = [
        {"Effect": "Allow", "Action": "*", "Resource": "*"},
        {"Effect": "Deny", "Action": "ec2:RunInstances", "Resource": resource, "Condition": demand},
    ]
    role = aws.iam.create_role(RoleName=f"for-{kind}", AssumeRolePolicyDocument=TRUST)["Role"]
    document = json.dumps({"Version": "2012-10-17", "Statement": statements})
    aws.iam.put_role_policy(RoleName=role["RoleName"], PolicyName="rights", PolicyDocument=document)
    keys = aws.client("sts").assume_role(RoleArn=role["Arn"], RoleSessionName="user")["Credentials"]
    credentials = {name: keys[name] for name in ("AccessKeyId", "SecretAccessKey")} | {"Token": keys["SessionToken"]}
    user = access.client("ec2", f"http://{aws.host}:{aws.port}", aws.aws.settings.region, credentials)

    def launch(*kinds: str) -> None:
        user.run_instances(
            ImageId=DEBIAN_13_AMI, InstanceType="t3.micro", MinCount=1, MaxCount=1, SubnetId=aws.subnet, DryRun=True,
            TagSpecifications=[{"ResourceType": each, "Tags": TAGS} for each in kinds],
        )  # fmt: skip

    kinds = ["instance", "network-interface", "volume"]
    with refused("UnauthorizedOperation", f"{kind}/*"):
        launch(*(other for other in kinds if other != kind))
    with refused("DryRunOperation"):
        launch(*kinds)


def test_exclusions_are_listed_in_pages(aws: Account) -> None:
    """Source: EC2's API reference, DescribeVpcBlockPublicAccessExclusions."""
    aws.aws.settle()  # skips a real account, where exclusions would outlast the test
    for number in range(6):
        subnet = aws.new_subnet(f"10.0.{10 + number}.0/24")
        aws.ec2.create_vpc_block_public_access_exclusion(SubnetId=subnet, InternetGatewayExclusionMode="allow-egress")
    first = aws.ec2.describe_vpc_block_public_access_exclusions(MaxResults=5)
    last = aws.ec2.describe_vpc_block_public_access_exclusions(MaxResults=5, NextToken=first["NextToken"])
    assert [len(each["VpcBlockPublicAccessExclusions"]) for each in (first, last)] == [5, 1]
    assert "NextToken" not in last
