# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for unrelated resources in an account: load balancers and deprecated AMIs."""

from __future__ import annotations

from lab.aws import DEBIAN_OWNER_ID
from lab.aws.images import DEPRECATED_AMI
from tests.support.emulator.conformance import Account, refused


def test_addresses_of_load_balancers_are_listed_and_use_up_no_quota(aws: Account) -> None:
    """DescribeAddresses shows them since the end of 2025. Sources: jantman/awslimitchecker#594, botocore's `Address`.

    AWS's page "Application Load Balancers" says that they don't count towards the quota.
    """
    subnets = [aws.subnet, aws.new_subnet("10.0.7.0/24", "eu-west-1b")]
    aws.client("elbv2").create_load_balancer(Name="shop", Subnets=subnets, Scheme="internet-facing")
    aws.client("elbv2").create_load_balancer(Name="inside", Subnets=subnets, Scheme="internal")
    shown = aws.ec2.describe_addresses()["Addresses"]
    assert [each["ServiceManaged"] for each in shown] == ["alb", "alb"]
    for _unused in range(aws.aws.settings.elastic_ip_quota):
        aws.ec2.allocate_address(Domain="vpc")
    with refused("AddressLimitExceeded"):
        aws.ec2.allocate_address(Domain="vpc")
    with refused("AuthFailure"):
        aws.ec2.release_address(AllocationId=shown[0]["AllocationId"])


def test_a_deprecated_image_is_found_by_its_id_alone(aws: Account) -> None:
    """DescribeImages: not by a filter. Sources: EC2 user guide, ami-deprecate; hashicorp/packer-plugin-amazon#261."""
    by_id = [{"Name": "image-id", "Values": [DEPRECATED_AMI]}]
    assert aws.ec2.describe_images(Filters=by_id)["Images"] == []
    assert len(aws.ec2.describe_images(Filters=by_id, IncludeDeprecated=True)["Images"]) == 1
    (shown,) = aws.ec2.describe_images(ImageIds=[DEPRECATED_AMI])["Images"]
    assert shown["DeprecationTime"].startswith("2025-07-10")
    assert aws.launch(ImageId=DEPRECATED_AMI)


def test_an_owner_is_a_number_for_its_filter(aws: Account) -> None:
    """`owner-id: self` finds nothing, `Owners: [self]` does. Source: inspec/inspec-aws#268."""
    own = aws.ec2.create_image(InstanceId=aws.launch()[0], Name="own")["ImageId"]
    assert aws.ec2.describe_images(Filters=[{"Name": "owner-id", "Values": ["self"]}])["Images"] == []
    assert [each["ImageId"] for each in aws.ec2.describe_images(Owners=["self"])["Images"]] == [own]
    assert aws.ec2.describe_images(Filters=[{"Name": "owner-id", "Values": [DEBIAN_OWNER_ID]}])["Images"]
