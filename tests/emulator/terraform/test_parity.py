# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module's security groups and IAM policy, compared with those that the playbook `site` creates."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import iam_policy, security_groups

from tests.support.terraform.deployment import SECONDARY_CIDR, VPC_CIDR, Deployment, deployment

pytestmark = pytest.mark.usefixtures("installed")
TOPIC = "arn:aws:sns:eu-west-1:123456789012:alerts"
ADMINS = ["192.0.2.0/24"]
SETTINGS = {
    "router_sync_port": "4000",
    "monitoring_topic_arn": TOPIC,
    "monitoring_cloudwatch_namespace": "Company/NAT",
    "cluster_session_manager": True,
    "cluster_repair_drift": ["source_dest_check", "elastic_ip", "route"],
}


class Case(NamedTuple):
    zones: str
    settings: dict[str, Any]
    untracked_flows: bool = True
    alarm_topic_arns: Sequence[str] = []


CASES = {
    "floating": Case("a", {}),
    "two": Case("ab", {"cluster_repair_drift": ["delete_on_termination"]}, untracked_flows=False),
    "three": Case("abc", SETTINGS, alarm_topic_arns=[TOPIC]),
    "eight": Case("abcdefgh", {}),
    "floating_with_settings": Case("a", SETTINGS),
}
# The module's instances roll out changes themselves, which the control node does for `site`.
ONLY_MODULE = {
    ("autoscaling:CompleteLifecycleAction", "autoScalingGroup"),
    ("autoscaling:RecordLifecycleActionHeartbeat", "autoScalingGroup"),
    ("autoscaling:TerminateInstanceInAutoScalingGroup", "autoScalingGroup"),
    ("autoscaling:DescribeAutoScalingGroups", "*"),
    ("autoscaling:DescribeScalingActivities", "*"),
    ("cloudformation:DeleteStack", "stack"),
    ("cloudformation:DescribeStackResources", "stack"),
    ("s3:ListBucket", "bucket"),
    ("s3:GetObject", "bucket"),
    ("s3:GetObjectVersion", "bucket"),
    ("s3:PutObject", "bucket"),
}
# The module has one statement for ENIs and Elastic IPs, and one list of Describe actions for both topologies.
HARMLESS = {
    ("ec2:AttachNetworkInterface", "elastic-ip"),
    ("ec2:DetachNetworkInterface", "elastic-ip"),
    ("ec2:ModifyNetworkInterfaceAttribute", "elastic-ip"),
    ("ec2:DescribeAddresses", "*"),
}
# A failover must not bring back a route that Terraform has deleted.
ONLY_SITE = {("ec2:CreateRoute", "route-table")}


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Deployment]:
    """Create only the security groups, the policy and what they refer to."""
    with deployment(tmp_path_factory.mktemp("parity")) as root:
        net = root.create_network(public=8, private=8)
        common = {"ssh_cidrs": ADMINS}
        root.write(**{
            label: {**common, **case._asdict(), "zones": net.zones(case.zones)} for label, case in CASES.items()
        })  # fmt: skip
        resources = (
            "aws_iam_role_policy.hosts",
            *(f"aws_vpc_security_group_ingress_rule.{n}" for n in ("hosts", "ssh")),
        )
        root.apply(*(f"-target=module.{label}.{resource}" for label in CASES for resource in resources))
        yield root


def wanted_by_site(case: Case) -> dict[str, Any]:
    return {
        "name": "nat", "hosts": range(max(2, len(case.zones))), "ssh_port": 22, "monitoring_cidrs": [],
        "open_ports": [], "rules_per_group": 60, "untracked_flows": case.untracked_flows,
        "fencing": "none", "drift_check": True, "repair_drift": case.settings.get("cluster_repair_drift", []),
        "topic_arn": case.settings.get("monitoring_topic_arn"),
        "alarm_topic_arn": next(iter(case.alarm_topic_arns), ""),
        "session_manager": case.settings.get("cluster_session_manager"),
        "cloudwatch_namespace": case.settings.get("monitoring_cloudwatch_namespace"),
    }  # fmt: skip


@pytest.mark.parametrize("label", CASES)
def test_security_groups_have_the_rules_of_site(root: Deployment, label: str, monkeypatch: pytest.MonkeyPatch) -> None:
    case, state = CASES[label], root.state(label)
    hosts, nat = (state[f"aws_security_group.{name}"]["id"] for name in ("hosts", "nat"))
    # `site` always opens the default port.
    monkeypatch.setattr(
        security_groups, "SYNC_PORT", int(case.settings.get("router_sync_port", security_groups.SYNC_PORT))
    )
    wanted = wanted_by_site(case)
    expected = {
        hosts: [
            *security_groups.host_rules(wanted, ADMINS),
            *([security_groups.TUNNEL_RULE] if len(case.zones) > 1 else []),
        ],
        nat: security_groups.interface_rules(wanted, hosts, [VPC_CIDR, SECONDARY_CIDR], []),
    }
    for group_id, rules in expected.items():
        found = {
            (rule.protocol, *((None, None) if rule.protocol == "-1" else (rule.from_port, rule.to_port)), source)
            for rule in root.aws.snapshot().security_groups[group_id].ingress
            for source in (*rule.cidrs, *rule.group_ids)
        }
        assert found == {(r.protocol, r.first, r.last, source or group_id) for r in rules for source in r.sources}


def permissions(document: dict[str, Any]) -> set[tuple[str, str]]:
    """Return each action with the type of its resource. A topic and a namespace are returned as they are."""

    def listed(value: Any) -> list[str]:
        return [value] if isinstance(value, str) else value

    def kind(arn: str) -> str:
        if arn.startswith("arn:aws:s3:"):
            return "bucket"
        return arn if arn in ("*", TOPIC) else arn.split(":")[5].partition("/")[0]

    return {
        (action, statement.get("Condition", {}).get("StringEquals", {}).get("cloudwatch:namespace") or kind(arn))
        for statement in document["Statement"]
        for action in listed(statement["Action"])
        for arn in listed(statement["Resource"])
    }


@pytest.mark.parametrize("label", CASES)
def test_policy_allows_the_actions_of_site(root: Deployment, label: str) -> None:
    case = CASES[label]
    objects = iam_policy.Resources(["eni-1"], ["eipalloc-1"], ["rtb-1"], ["nat-a"]).as_arns("arn:aws:ec2:eu-west-1:1:")
    create = iam_policy.per_zone_policy if len(case.zones) > 1 else iam_policy.shared_eni_policy
    of_site = permissions(create(wanted_by_site(case), objects))
    of_module = permissions(json.loads(root.state(label)["aws_iam_role_policy.hosts"]["policy"]))
    assert of_module - HARMLESS == (of_site - ONLY_SITE - HARMLESS) | ONLY_MODULE
    assert of_site & HARMLESS <= of_module


def test_policy_of_eight_instances_fits_the_limit_for_inline_policies(root: Deployment) -> None:
    assert len(root.state("eight")["aws_iam_role_policy.hosts"]["policy"]) < 10240
