# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A versioned bucket and its policy. "Guide" and "reference" are those of Amazon S3."""

from __future__ import annotations

import json
import urllib.request
from pathlib import Path
from typing import Any

import pytest

from tests.support.emulator.conformance import Account, refused
from tests.support.emulator.scaling_group import restored_settings

NAME = "cluster"
ARN = f"arn:aws:s3:::{NAME}"
OBJECT = {"Bucket": NAME, "Key": "key"}


class Bucket:
    """A versioned bucket, with a client for the operator and one for an instance role."""

    def __init__(self, aws: Account) -> None:
        self.aws = aws
        self.operator = aws.client("s3")
        self.operator.create_bucket(Bucket=NAME, CreateBucketConfiguration={"LocationConstraint": "eu-west-1"})
        self.operator.put_bucket_versioning(Bucket=NAME, VersioningConfiguration={"Status": "Enabled"})
        (instance,) = aws.launch(IamInstanceProfile={"Name": aws.new_profile()})
        self.role = aws.client("s3", aws.aws.credentials(instance))
        self.allow("*")

    def allow(self, *actions: str) -> None:
        self.aws.allow({"Effect": "Allow", "Action": [f"s3:{each}" for each in actions], "Resource": [ARN, f"{ARN}/*"]})

    def deny(self, action: str, condition: dict[str, Any]) -> None:
        statement = {
            "Effect": "Deny",
            "Principal": "*",
            "Action": action,
            "Resource": f"{ARN}/*",
            "Condition": condition,
        }
        self.operator.put_bucket_policy(
            Bucket=NAME, Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        )


@pytest.fixture
def bucket(aws: Account) -> Bucket:
    return Bucket(aws)


def test_secure_transport(bucket: Bucket) -> None:
    """Source: IAM user guide, aws:SecureTransport. No policy applies to the lab's operator."""
    bucket.deny("s3:*", {"Bool": {"aws:SecureTransport": "false"}})
    bucket.role.put_object(**OBJECT)
    with restored_settings(bucket.aws):
        bucket.aws.aws.settings.loopback_is_secure = False
        bucket.operator.get_object(**OBJECT)
        with refused("AccessDenied"):
            bucket.role.get_object(**OBJECT)


def test_a_policy_enforces_conditional_writes(bucket: Bucket) -> None:
    """Source: guide, "Enforce conditional writes on Amazon S3 buckets"."""
    bucket.deny("s3:PutObject", {"Null": {"s3:if-none-match": "true"}})
    with refused("AccessDenied"):
        bucket.role.put_object(**OBJECT)
    etag = bucket.role.put_object(**OBJECT, IfNoneMatch="*")["ETag"]
    with refused("PreconditionFailed"):
        bucket.role.put_object(**OBJECT, IfNoneMatch="*")
    with refused("AccessDenied"):
        bucket.role.put_object(**OBJECT, IfMatch=etag)
    with refused("NotImplemented"):
        bucket.role.put_object(**OBJECT, IfNoneMatch='"other"')


def test_conditional_writes_compare_the_current_version(bucket: Bucket) -> None:
    """Source: guide, "How to prevent object overwrites with conditional writes"."""
    first = bucket.role.put_object(**OBJECT, Body=b"1", IfNoneMatch="*")["ETag"]
    second = bucket.role.put_object(**OBJECT, Body=b"2", IfMatch=first)["ETag"]
    with refused("PreconditionFailed"):
        bucket.role.put_object(**OBJECT, IfMatch=first)
    bucket.role.delete_object(**OBJECT)
    with refused("NoSuchKey"):
        bucket.role.put_object(**OBJECT, IfMatch=second)
    bucket.allow("PutObject")
    third = bucket.role.put_object(**OBJECT, Body=b"3", IfNoneMatch="*")["ETag"]
    with refused("AccessDenied", "s3:GetObject"):
        bucket.role.put_object(**OBJECT, IfMatch=third)


def test_a_version_needs_its_own_permission(bucket: Bucket) -> None:
    """Source: reference, GetObject, "Permissions"."""
    old, new = (bucket.operator.put_object(**OBJECT, Body=body)["VersionId"] for body in (b"old", b"new"))
    bucket.allow("GetObject")
    assert bucket.role.get_object(**OBJECT)["VersionId"] == new
    with refused("AccessDenied", "s3:GetObjectVersion"):
        bucket.role.get_object(**OBJECT, VersionId=old)
    bucket.allow("GetObjectVersion", "ListBucket")
    found = bucket.role.get_object(**OBJECT, VersionId=old)
    assert (found["VersionId"], found["Body"].read()) == (old, b"old")
    bucket.operator.delete_object(**OBJECT, VersionId=old)
    with refused("NoSuchVersion"):
        bucket.role.get_object(**OBJECT, VersionId=old)


def test_an_object_has_at_most_ten_tags(bucket: Bucket) -> None:
    """Source: https://github.com/hashicorp/terraform-provider-aws/issues/19895."""
    tags = [f"k{number}=v" for number in range(11)]
    with refused("BadRequest", "Object tags cannot be greater than 10"):
        bucket.operator.put_object(**OBJECT, Tagging="&".join(tags))
    with refused("NoSuchKey"):
        bucket.operator.get_object(**OBJECT)
    bucket.operator.put_object(**OBJECT, Tagging="&".join(tags[:10]))
    with refused("BadRequest"):
        bucket.operator.put_object_tagging(**OBJECT, Tagging={"TagSet": [{"Key": tag, "Value": ""} for tag in tags]})


@pytest.mark.parametrize("selection", [{}, {"Prefix": ""}, {"Prefix": "hosts/"}])
def test_the_lifecycle_configuration_is_returned_unchanged(bucket: Bucket, selection: dict[str, str]) -> None:
    """Source: reference, GetBucketLifecycleConfiguration."""
    expiration = {"NoncurrentDays": 3, "NewerNoncurrentVersions": 2}
    rules = [{"ID": "old", "Status": "Enabled", "Filter": selection, "NoncurrentVersionExpiration": expiration}]
    bucket.operator.put_bucket_lifecycle_configuration(Bucket=NAME, LifecycleConfiguration={"Rules": rules})
    found = bucket.operator.get_bucket_lifecycle_configuration(Bucket=NAME)
    assert (found["Rules"], found["TransitionDefaultMinimumObjectSize"]) == (rules, "all_storage_classes_128K")
    bucket.operator.delete_bucket_lifecycle(Bucket=NAME)
    with refused("NoSuchLifecycleConfiguration"):
        bucket.operator.get_bucket_lifecycle_configuration(Bucket=NAME)


def test_a_request_and_a_policy_can_require_the_buckets_owner(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> None:
    """Source: reference, GetObject (ExpectedBucketOwner); the Service Authorization Reference (s3:ResourceAccount)."""
    own = bucket.aws.aws.settings.bucket_owner
    condition = {"StringEquals": {"s3:ResourceAccount": own}}
    bucket.aws.allow({"Effect": "Allow", "Action": "s3:*", "Resource": "*", "Condition": condition})
    bucket.role.put_object(**OBJECT, Body=b"", ExpectedBucketOwner=own)
    monkeypatch.setattr(bucket.aws.aws.settings, "bucket_owner", "210987654321")
    bucket.operator.get_object(**OBJECT)
    with refused("AccessDenied"):
        bucket.operator.get_object(**OBJECT, ExpectedBucketOwner=own)
    with refused("AccessDenied"):
        bucket.role.get_object(**OBJECT)


def test_each_listing_marks_the_current_version(bucket: Bucket) -> None:
    """Source: reference, ListObjectVersions."""

    def listed():
        return [(each["Size"], each["IsLatest"]) for each in bucket.role.list_object_versions(Bucket=NAME)["Versions"]]

    bucket.role.put_object(**OBJECT, Body=b"1")
    assert listed() == [(1, True)]
    second = bucket.role.put_object(**OBJECT, Body=b"22")
    assert listed() == [(2, True), (1, False)]
    bucket.role.delete_object(**OBJECT, VersionId=second["VersionId"])
    assert listed() == [(1, True)]
    assert bucket.role.get_object(**OBJECT)["Body"].read() == b"1"


def test_a_public_object_arrives_unchanged(aws: Account, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    package = tmp_path / "agent.deb"
    package.write_bytes(b"!<arch>\n<a><b/></a>\x00\xff")
    monkeypatch.setattr(aws.aws.settings, "public_objects", {"/bucket/agent.deb": str(package)})
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with without_proxy.open(f"{aws.ec2.meta.endpoint_url}/bucket/agent.deb", timeout=30) as response:
        assert response.read() == package.read_bytes()
        assert response.headers["Content-Length"] == str(package.stat().st_size)
