# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the instances' policies as IAM would, with and without fencing and event notifications."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import iam_policy

from lab.aws.policy import is_allowed

ARN = "arn:aws:ec2:eu-west-1:123456789012:"
HOSTS = ("i-0aaaaaaaaaaaaaaaa", "i-0bbbbbbbbbbbbbbbb")
STRANGER = "i-0cccccccccccccccc"
TOPIC = "arn:aws:sns:eu-west-1:123456789012:nat"  # only in one of the two policies
INTERFACE = "eni-0123456789abcdef0"

May = Callable[[str, str], bool]


def document(fencing: str, groups: Sequence[str] = (), **more: object) -> dict[str, object]:
    topic = TOPIC if fencing == "aws" else ""
    wanted = {
        "name": "nat",
        "drift_check": True,
        "repair_drift": [],
        "fencing": fencing,
        "topic_arn": topic,
        "cloudwatch_namespace": "",
        **more,
    }
    objects = iam_policy.Resources([INTERFACE], ["eipalloc-1"], ["rtb-1"], groups)
    return iam_policy.shared_eni_policy(wanted, objects.as_arns(ARN))


def test_metrics_go_into_one_namespace() -> None:
    for wanted, asked, is_right in (("NAT", "NAT", True), ("NAT", "Other", False), ("", "NAT", False)):
        documents = [document("none", cloudwatch_namespace=wanted)]
        context = {"cloudwatch:namespace": [asked]}
        assert is_allowed(documents, "cloudwatch:PutMetricData", "*", context) is is_right


@pytest.fixture(params=["none", "aws"])
def fencing(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture
def may(fencing: str) -> May:
    """Whether the policy allows an action on a resource."""

    def allowed(action: str, resource: str) -> bool:
        own = {"aws:resourcetag/evernat:pair": ["nat"]} if resource.endswith(HOSTS) else {}
        return is_allowed([document(fencing)], action if ":" in action else f"ec2:{action}", resource, own)

    return allowed


def test_only_with_fencing_a_host_may_stop_the_other_one(may: May, fencing: str) -> None:
    for host in HOSTS:
        assert may("StopInstances", f"{ARN}instance/{host}") is (fencing == "aws")
    assert may("DescribeInstances", "*") is (fencing == "aws")
    assert may("DescribeInstanceAttribute", "*") is (fencing == "aws")


def test_a_node_may_describe_the_resources_around_its_eni(may: May) -> None:
    for action in ("DescribeRouteTables", "DescribeNetworkAcls", "DescribeSecurityGroups", "DescribeInstanceStatus"):
        assert may(action, "*")


def test_no_other_instance_can_be_stopped_and_no_other_instance_action_is_allowed(may: May) -> None:
    assert not may("StopInstances", f"{ARN}instance/{STRANGER}")
    for action in ("TerminateInstances", "StartInstances", "RebootInstances", "ModifyInstanceAttribute", "CreateTags"):
        for host in (*HOSTS, STRANGER):
            assert not may(action, f"{ARN}instance/{host}"), action


def test_the_interface_is_moved_as_ever(may: May) -> None:
    for resource in (f"network-interface/{INTERFACE}", *(f"instance/{host}" for host in HOSTS)):
        assert may("AttachNetworkInterface", ARN + resource)
        assert may("DetachNetworkInterface", ARN + resource)


def test_events_go_to_the_one_topic_that_is_named(may: May, fencing: str) -> None:
    assert may("sns:Publish", TOPIC) is (fencing == "aws")
    assert not may("sns:Publish", f"{TOPIC}-of-others")
    assert not may("sns:Subscribe", TOPIC)


@pytest.mark.parametrize(
    ("repair", "action", "resource"),
    [
        ("source_dest_check", "ec2:ModifyNetworkInterfaceAttribute", f"network-interface/{INTERFACE}"),
        ("elastic_ip", "ec2:AssociateAddress", "elastic-ip/eipalloc-1"),
        ("route", "ec2:ReplaceRoute", "route-table/rtb-1"),
    ],
)
def test_a_host_may_repair_what_it_is_to_repair(repair: str, action: str, resource: str) -> None:
    assert is_allowed([document("none", repair_drift=[repair])], action, ARN + resource, {})
    others = [each for each in ("source_dest_check", "elastic_ip", "route") if each != repair]
    assert not is_allowed([document("none", repair_drift=others)], action, ARN + resource, {})


def test_a_host_that_is_stopped_stays_and_touches_no_other_group() -> None:
    group = "arn:aws:autoscaling:eu-west-1:123456789012:autoScalingGroup:0a1b:autoScalingGroupName/"
    for groups, name, is_right in ((["nat-a"], "nat-a", True), (["nat-a"], "nat-ab", False), ([], "nat-a", False)):
        assert is_allowed([document("none", groups)], "autoscaling:EnterStandby", group + name, {}) is is_right
    assert not is_allowed([document("none", ["nat-a"])], "autoscaling:SetDesiredCapacity", f"{group}nat-a", {})


def test_a_policy_that_iam_gives_back_in_another_order_is_the_same() -> None:
    told = json.loads(json.dumps(document("aws"), sort_keys=True))
    told["Statement"][0]["Action"].reverse()
    assert iam_policy.is_same(document("aws"), told)
    assert not iam_policy.is_same(document("none"), told)


@pytest.mark.parametrize(
    ("repair", "action", "resource"),
    [
        ("source_dest_check", "ModifyNetworkInterfaceAttribute", f"network-interface/{INTERFACE}"),
        ("delete_on_termination", "ModifyNetworkInterfaceAttribute", f"network-interface/{INTERFACE}"),
        ("elastic_ip", "AssociateAddress", f"network-interface/{INTERFACE}"),
        ("elastic_ip", "AssociateAddress", f"instance/{HOSTS[0]}"),
        ("route", "ReplaceRoute", "route-table/rtb-1"),
    ],
)
def test_each_repair_alone_brings_its_rights(repair: str, action: str, resource: str) -> None:
    def may(*repairs: str) -> bool:
        policies = [document("none", repair_drift=repairs)]
        return is_allowed(policies, f"ec2:{action}", f"{ARN}{resource}", {"aws:resourcetag/evernat:pair": ["nat"]})

    assert (may(), may(repair)) == (False, True)
