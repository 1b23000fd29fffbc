# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the IAM policies that users attach evaluate as intended and allow no privilege escalation.

tests/emulator/ansible/test_operator_policy.py runs the playbooks with them.
"""

from __future__ import annotations

import json
from fnmatch import fnmatchcase
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import iam_policy

from lab import ROOT
from lab.aws.policy import is_allowed
from tests.support.docs.authorization_reference import KEYS, REFERENCE

OPERATOR, BOUNDARY, DEMAND = (
    json.loads((ROOT / "playbooks" / f"{name}.json").read_text())
    for name in ("operator-policy", "hosts-boundary", "demand-boundary")
)
LONGEST = 6144  # characters of a managed policy, without white space
ACCOUNT = "123456789012"
EC2 = f"arn:aws:ec2:eu-west-1:{ACCOUNT}:"
ROLE = f"arn:aws:iam::{ACCOUNT}:role/"
PAIRS = {"aws:resourcetag/evernat:pair": ["nat"]}
PASSED = {"iam:passedtoservice": ["ec2.amazonaws.com"]}


def statements(*documents: dict[str, Any]) -> list[Any]:
    return [pytest.param(each, id=each["Sid"]) for document in documents for each in document["Statement"]]


def known_actions(statement: dict[str, Any]) -> list[str]:
    return [action for action in REFERENCE if any(fnmatchcase(action, named) for named in statement["Action"])]


@pytest.mark.parametrize("document", [OPERATOR, BOUNDARY, DEMAND], ids=["operator", "boundary", "demand"])
def test_a_managed_policy_has_room_for_it(document: dict[str, Any]) -> None:
    assert len(json.dumps(document, separators=(",", ":"))) <= LONGEST


@pytest.mark.parametrize("statement", statements(OPERATOR, BOUNDARY, DEMAND))
def test_aws_knows_the_conditions_for_these_actions(statement: dict[str, Any]) -> None:
    """A key that an action doesn't know is absent: the right would be none, or the denial total."""
    keys = {key for keys in statement.get("Condition", {}).values() for key in keys}
    named = {known for known in KEYS if any(key == known or key.startswith(f"{known}/") for key in keys)}
    for action in known_actions(statement):
        of_some = {key for keys in REFERENCE[action].values() for key in keys}
        assert named <= of_some, action


@pytest.mark.parametrize("statement", statements(OPERATOR, BOUNDARY))
def test_aws_knows_the_resources_for_these_actions(statement: dict[str, Any]) -> None:
    resources = statement["Resource"] if isinstance(statement["Resource"], list) else [statement["Resource"]]
    kinds = {resource.split(":", 5)[5].partition("/")[0] for resource in resources if resource != "*"}
    for action in known_actions(statement):
        assert not kinds or kinds & set(REFERENCE[action]), action


@pytest.mark.parametrize(
    ("action", "resource"),
    [
        ("ec2:TerminateInstances", f"{EC2}instance/i-1"),
        ("ec2:StopInstances", f"{EC2}instance/i-1"),
        ("ec2:DeleteVpc", f"{EC2}vpc/vpc-1"),
        ("ec2:ReleaseAddress", f"{EC2}elastic-ip/eipalloc-1"),
        ("ec2:AuthorizeSecurityGroupIngress", f"{EC2}security-group/sg-1"),
        ("ec2:CreateTags", f"{EC2}instance/i-1"),
        ("ec2:DeleteTags", f"{EC2}instance/i-1"),
        ("ec2:ModifyNetworkInterfaceAttribute", f"{EC2}network-interface/eni-1"),
    ],
)
def test_an_operator_changes_no_object_of_others(action: str, resource: str) -> None:
    assert is_allowed([OPERATOR], action, resource, PAIRS)
    assert not is_allowed([OPERATOR], action, resource, {"aws:resourcetag/Name": ["database"]})


@pytest.mark.parametrize(
    "name", ["OrganizationAccountAccessRole", "cdk-hnb659fds-cfn-exec-role-123456789012-eu-west-1", "admin/nathan"]
)
def test_an_operator_changes_and_passes_no_role_of_others(name: str) -> None:
    for action in ("iam:PutRolePolicy", "iam:AttachRolePolicy", "iam:UpdateAssumeRolePolicy", "iam:TagRole"):
        assert not is_allowed([OPERATOR], action, ROLE + name, PAIRS)
    assert not is_allowed([OPERATOR], "iam:PassRole", ROLE + name, PASSED)


@pytest.mark.parametrize("name", ["nat-eu-west-1", "network/nat-eu-west-1"])
def test_an_operator_passes_the_hosts_role_to_ec2_alone(name: str) -> None:
    assert is_allowed([OPERATOR], "iam:PassRole", ROLE + name, PASSED)
    assert not is_allowed([OPERATOR], "iam:PassRole", ROLE + name, {"iam:passedtoservice": ["lambda.amazonaws.com"]})


def test_rights_are_given_only_within_the_boundary() -> None:
    both = [OPERATOR, DEMAND]
    for action in ("iam:CreateRole", "iam:PutRolePolicy", "iam:AttachRolePolicy", "iam:PutRolePermissionsBoundary"):
        for boundary, allowed in (("evernat-hosts", True), ("AdministratorAccess", False), ("", False)):
            context = {"iam:permissionsboundary": [f"arn:aws:iam::{ACCOUNT}:policy/{boundary}"]} if boundary else {}
            assert is_allowed(both, action, f"{ROLE}nat-eu-west-1", context) == allowed, (action, boundary)


def test_the_boundary_gives_no_way_to_more_rights() -> None:
    for action in ("iam:PutRolePolicy", "iam:PassRole", "sts:AssumeRole", "ec2:RunInstances", "s3:GetObject"):
        assert not is_allowed([BOUNDARY], action, "*", PAIRS)
    assert not is_allowed([BOUNDARY], "ec2:StopInstances", f"{EC2}instance/i-1", {})


OBJECTS = iam_policy.Resources(["eni-1"], ["eipalloc-1"], ["rtb-1"], ["nat-a"]).as_arns(EC2)
WANTED = {
    "name": "nat",
    "repair_drift": ["elastic_ip", "route", "source_dest_check", "delete_on_termination"],
    "drift_check": True,
    "fencing": "aws",
    "topic_arn": f"arn:aws:sns:eu-west-1:{ACCOUNT}:nat",
    "cloudwatch_namespace": "nat",
}


@pytest.mark.parametrize("write", [iam_policy.shared_eni_policy, iam_policy.per_zone_policy])
def test_hosts_do_all_their_work_within_the_boundary(write: Any) -> None:
    """Whatever is switched on. The user's Elastic IPs and route tables have no tag of the pair's."""
    for statement in write(WANTED, OBJECTS)["Statement"]:
        actions, resources = (
            each if isinstance(each, list) else [each] for each in (statement["Action"], statement["Resource"])
        )
        for action in actions:
            for named in resources:
                resource = f"{EC2}instance/i-1" if "instance" in REFERENCE.get(action, {}) and named == "*" else named
                is_users = any(kind in resource for kind in (":elastic-ip/", ":route-table/"))
                context = {**({} if is_users else PAIRS), "aws:tagkeys": ["evernat:serves"]}
                assert is_allowed([BOUNDARY], action, resource, context), (action, resource)


@pytest.mark.parametrize(
    ("document", "action", "resource"),
    [
        (OPERATOR, "ec2:TerminateInstances", "instance/i-1"),
        (OPERATOR, "ec2:ReleaseAddress", "elastic-ip/eipalloc-1"),
        (OPERATOR, "ec2:AssociateAddress", "elastic-ip/eipalloc-1"),
        (OPERATOR, "ec2:DeleteNetworkInterface", "network-interface/eni-1"),
        (OPERATOR, "ec2:DisassociateAddress", "network-interface/eni-1"),
        (BOUNDARY, "ec2:StopInstances", "instance/i-1"),
        (BOUNDARY, "ec2:AssociateAddress", "elastic-ip/eipalloc-1"),
        (iam_policy.shared_eni_policy(WANTED, OBJECTS), "ec2:StopInstances", "instance/i-1"),
        (iam_policy.shared_eni_policy(WANTED, OBJECTS), "ec2:AssociateAddress", "elastic-ip/eipalloc-1"),
        (iam_policy.per_zone_policy(WANTED, OBJECTS), "ec2:AttachNetworkInterface", "instance/i-1"),
        (iam_policy.per_zone_policy(WANTED, OBJECTS), "ec2:AssociateAddress", "elastic-ip/eipalloc-1"),
    ],
)
def test_no_policy_matches_a_terraform_cluster(document: dict[str, Any], action: str, resource: str) -> None:
    tags = {**PAIRS, "aws:resourcetag/evernat:host": ["nat"]}
    assert is_allowed([document], action, EC2 + resource, tags)
    assert not is_allowed([document], action, EC2 + resource, {**tags, "aws:resourcetag/evernat:owner": ["nat-1"]})
