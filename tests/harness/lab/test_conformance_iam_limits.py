# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""IAM's policy size limits and tag keys. Source: IAM user guide, quotas and tagging."""

from __future__ import annotations

from typing import Any

from tests.support.emulator.conformance import TRUST, Account, policy, refused

READ = {"Action": "s3:GetObject", "Resource": "*"}
ASSUME = {"Action": "sts:AssumeRole", "Principal": {"Service": "ec2.amazonaws.com"}}


def sized(size: int, statement: dict[str, Any] = READ) -> str:
    """Return a policy of this many characters, plus white space."""
    base = {"Effect": "Allow", "Sid": "", **statement}
    return policy({**base, "Sid": "x" * (size - len(policy(base).replace(" ", "")))})


def test_the_inline_policies_of_a_role_share_a_limit(aws: Account) -> None:
    role = aws.new_profile()
    for name, size in (("a", 10240), ("a", 10000), ("b", 240)):
        aws.iam.put_role_policy(RoleName=role, PolicyName=name, PolicyDocument=sized(size))
    with refused("LimitExceeded", "10240"):
        aws.iam.put_role_policy(RoleName=role, PolicyName="b", PolicyDocument=sized(241))


def test_the_size_of_a_managed_policy(aws: Account) -> None:
    with refused("LimitExceeded", "6144"):
        aws.iam.create_policy(PolicyName="a", PolicyDocument=sized(6145))
    arn = aws.iam.create_policy(PolicyName="a", PolicyDocument=sized(6144))["Policy"]["Arn"]
    with refused("LimitExceeded", "6144"):
        aws.iam.create_policy_version(PolicyArn=arn, PolicyDocument=sized(6145))


def test_the_size_of_a_trust_policy(aws: Account) -> None:
    with refused("LimitExceeded", "2048"):
        aws.iam.create_role(RoleName="a", AssumeRolePolicyDocument=sized(2049, ASSUME))
    aws.iam.create_role(RoleName="a", AssumeRolePolicyDocument=sized(2048, ASSUME))
    with refused("LimitExceeded", "2048"):
        aws.iam.update_assume_role_policy(RoleName="a", PolicyDocument=sized(2049, ASSUME))


def test_the_tag_keys_of_a_role_ignore_case(aws: Account) -> None:
    tags = [{"Key": "Environment", "Value": "one"}, {"Key": "environment", "Value": "two"}]
    with refused("InvalidInput", "Duplicate tag keys"):
        aws.iam.create_role(RoleName="a", AssumeRolePolicyDocument=TRUST, Tags=tags)
    aws.iam.create_role(RoleName="a", AssumeRolePolicyDocument=TRUST, Tags=tags[:1])
    with refused("InvalidInput", "Duplicate tag keys"):
        aws.iam.tag_role(RoleName="a", Tags=tags)
    aws.iam.tag_role(RoleName="a", Tags=tags[1:])
    assert aws.iam.list_role_tags(RoleName="a")["Tags"] == [{"Key": "Environment", "Value": "two"}]
