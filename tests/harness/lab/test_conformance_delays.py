# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for delays and throttling that AWS shows only at times.

The cases without a lag also run on a real account, where a failure shows that the delay has occurred.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from botocore.exceptions import ClientError

from lab.aws import Fault
from tests.support.emulator.conformance import Account, refused, unique_name


@pytest.fixture
def bucket(aws: Account) -> Iterator[str]:
    s3, name = aws.tracked_client("s3"), unique_name()
    s3.create_bucket(Bucket=name, CreateBucketConfiguration={"LocationConstraint": "eu-west-1"})
    yield name
    for each in s3.list_object_versions(Bucket=name).get("Versions", []):
        s3.delete_object(Bucket=name, Key=each["Key"], VersionId=each["VersionId"])
    s3.delete_bucket(Bucket=name)


@pytest.mark.parametrize("lags", [False, True])
def test_releasing_the_address_of_a_deleted_eni(aws: Account, monkeypatch: pytest.MonkeyPatch, lags: bool) -> None:
    """Source: https://github.com/hashicorp/terraform-provider-aws/issues/49299."""
    eni, address = aws.new_interface(), aws.ec2.allocate_address(Domain="vpc")["AllocationId"]
    aws.ec2.associate_address(AllocationId=address, NetworkInterfaceId=eni)
    aws.ec2.delete_network_interface(NetworkInterfaceId=eni)
    if lags:
        monkeypatch.setattr(aws.aws.settings, "release_lag", 3600)
        with refused("InvalidNetworkInterfaceID.NotFound", eni):
            aws.ec2.release_address(AllocationId=address)
        monkeypatch.undo()
    aws.ec2.release_address(AllocationId=address)


@pytest.mark.parametrize("lags", [False, True])
def test_reading_after_versioning_is_enabled(aws: Account, bucket: str, monkeypatch, lags: bool) -> None:
    """Source: S3's API reference, PutBucketVersioning: intermittent NoSuchKey errors for up to 15 minutes."""
    if lags:
        monkeypatch.setattr(aws.aws.settings, "versioning_lag", 900)
    s3, outcomes = aws.tracked_client("s3"), set()
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    s3.put_object(Bucket=bucket, Key="key", Body=b"found")
    for _read in range(20):
        try:
            outcomes.add(s3.get_object(Bucket=bucket, Key="key")["Body"].read().decode())
        except ClientError as error:
            outcomes.add(error.response["Error"]["Code"])
    assert outcomes == ({"found", "NoSuchKey"} if lags else {"found"})


@pytest.mark.parametrize(
    ("service", "operation", "code"),
    [
        ("cloudformation", "describe_stacks", "Throttling"),
        ("autoscaling", "describe_auto_scaling_groups", "Throttling"),
        ("s3", "list_buckets", "SlowDown"),
    ],
)
def test_each_service_throttles_with_its_own_code(aws: Account, service: str, operation: str, code: str) -> None:
    """Source: botocore's retry rules; for CloudFormation, https://github.com/aws-amplify/amplify-cli/issues/14282."""
    aws.aws.faults.add(Fault("throttle", count=1))
    with refused(code):
        getattr(aws.client(service), operation)()
