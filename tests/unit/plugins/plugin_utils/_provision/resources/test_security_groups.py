# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that updating a security group never cuts off a client."""

from __future__ import annotations

from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import walk
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.security_groups import (
    OWN_GROUP,
    QUOTA_ERROR,
    Group,
    Rule,
    plan,
)

RULES = [Rule("clients", "-1", None, None, ["10.0.2.0/24", "10.0.3.0/24"]), Rule("echo", "icmp", 8, -1, OWN_GROUP)]
KNOWN, GONE = ({"CidrIp": f"10.0.{number}.0/24", "Description": "clients"} for number in (2, 9))
ECHO = {
    "IpProtocol": "icmp",
    "FromPort": 8,
    "ToPort": -1,
    "UserIdGroupPairs": [{"GroupId": "sg-1", "UserId": "1", "Description": "by hand"}],
}
FOUND = {
    "GroupId": "sg-1",
    "Tags": [{"Key": "Name", "Value": "nat"}],
    "IpPermissions": [{"IpProtocol": "-1", "IpRanges": [KNOWN, GONE]}, ECHO],
}


def changes(**answers: dict[str, str]) -> tuple[list[str], list[tuple[str, Any]]]:
    """What is told, and the calls with their sources. answers: by the call's name, the first time."""
    calls = []

    def take(steps: Any) -> list[Any]:
        for step in steps:
            told = [
                permission.get("IpRanges") or permission["UserIdGroupPairs"]
                for permission in step.parameters["IpPermissions"]
            ]
            calls.append((step.operation.removesuffix("_ingress"), [source for (source,) in told]))
        return [answers.pop(step.operation, {}) for step in steps]

    steps, group_id = walk(plan(FOUND, Group("nat", "", "vpc-1", RULES), {}), take)
    assert group_id == "sg-1"
    return steps, calls


NEW = ("authorize_security_group", [{"CidrIp": "10.0.3.0/24", "Description": "clients"}])
OLD = ("revoke_security_group", [GONE])
RENAMED = ("update_security_group_rule_descriptions", [{"GroupId": "sg-1", "Description": "echo"}])


def test_new_rules_come_first_and_wanted_ones_stay() -> None:
    steps, calls = changes()
    assert steps == ["change the security group nat, which no longer allows all from 10.0.9.0/24"]
    assert calls == [NEW, OLD, RENAMED]


def test_a_full_group_loses_old_rules_before_it_gets_new_ones() -> None:
    assert changes(authorize_security_group_ingress={"code": QUOTA_ERROR})[1] == [NEW, OLD, NEW, RENAMED]
