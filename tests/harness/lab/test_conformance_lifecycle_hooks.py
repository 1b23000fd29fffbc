# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Launch lifecycle hooks. "Guide" and "reference" are those of Amazon EC2 Auto Scaling."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.emulator.conformance import Account, refused, until
from tests.support.emulator.scaling_group import LAUNCHING, NAME, Group, restored_settings

HOOK = {"LifecycleHookName": "ready", "LifecycleTransition": LAUNCHING}
NO_ACTION = "No active Lifecycle Action found with instance ID"
HEARTBEAT_SECONDS = 6.0  # the emulated timeout, longer than the pauses of a busy machine


@pytest.fixture
def group(aws: Account) -> Iterator[Group]:
    with restored_settings(aws):
        aws.aws.settings.instances_report_ready = False
        yield Group(aws)


def waiting(group: Group, **hook: Any) -> str:
    """Create the group with a hook, and return the instance that waits for it."""
    group.create(LifecycleHookSpecificationList=[{**HOOK, **hook}])
    return group.wait_for("Pending:Wait")


def complete(group: Group, instance: str, result: str = "CONTINUE", hook: str = "ready") -> None:
    group.call("complete_lifecycle_action", LifecycleHookName=hook, InstanceId=instance, LifecycleActionResult=result)


def test_put_creates_and_updates(group: Group) -> None:
    """Source: reference, PutLifecycleHook and LifecycleHook."""
    group.create(DesiredCapacity=0, LifecycleHookSpecificationList=[HOOK])
    expected = {**HOOK, "AutoScalingGroupName": NAME, "DefaultResult": "ABANDON"}
    assert group.call("describe_lifecycle_hooks")["LifecycleHooks"] == [
        {**expected, "HeartbeatTimeout": 3600, "GlobalTimeout": 172800}
    ]
    group.call("put_lifecycle_hook", LifecycleHookName="ready", HeartbeatTimeout=30)
    assert group.call("describe_lifecycle_hooks")["LifecycleHooks"] == [
        {**expected, "HeartbeatTimeout": 30, "GlobalTimeout": 3000}
    ]
    group.call("delete_lifecycle_hook", LifecycleHookName="ready")
    assert group.call("describe_lifecycle_hooks")["LifecycleHooks"] == []
    with refused("ValidationError", "No Lifecycle Hook found"):
        group.call("delete_lifecycle_hook", LifecycleHookName="ready")


@pytest.mark.parametrize(
    "wrong",
    [
        {"HeartbeatTimeout": 29}, {"HeartbeatTimeout": 7201}, {"DefaultResult": "RETRY"},
        {"LifecycleHookName": "a b"}, {"LifecycleTransition": "launch"},
    ],
)  # fmt: skip
def test_an_invalid_hook_is_rejected(group: Group, wrong: dict[str, Any]) -> None:
    """Source: reference, LifecycleHookSpecification. The messages are unconfirmed."""
    with refused("ValidationError"):
        group.create(LifecycleHookSpecificationList=[{**HOOK, **wrong}])
    assert not group.aws.aws.groups()


def test_continue_puts_the_instance_in_service(group: Group) -> None:
    """Source: guide, "How lifecycle hooks work". The message is the one that other projects match on."""
    instance = waiting(group)
    assert [each["StatusCode"] for each in group.activities()] == ["MidLifecycleAction"]
    with refused("ValidationError", f"{NO_ACTION} {instance} and HookName other"):
        complete(group, instance, hook="other")
    with refused("ValidationError", "is not in InService"):
        group.call("enter_standby", InstanceIds=[instance], ShouldDecrementDesiredCapacity=True)
    complete(group, instance)
    assert group.wait_for("InService") == instance
    assert [each["StatusCode"] for each in group.activities()] == ["Successful"]
    with refused("ValidationError", NO_ACTION):
        complete(group, instance)


def test_a_pending_instance_has_no_action(group: Group) -> None:
    """Source: guide, "Instance lifecycle": Pending comes before Pending:Wait."""
    group.aws.aws.settings.pending_delay = 1.0
    group.create(LifecycleHookSpecificationList=[HOOK])
    with refused("ValidationError", NO_ACTION):
        complete(group, group.wait_for("Pending"))
    group.wait_for("Pending:Wait")


def test_abandon_replaces_the_instance(group: Group) -> None:
    """Source: guide, "Tutorial: Configure a lifecycle hook that invokes a Lambda function"."""
    first = waiting(group)
    complete(group, first, "ABANDON")
    group.wait_for("Pending:Wait", other_than=first)
    assert group.aws.state(first) == "terminated"
    launch = group.activities()[0]
    assert launch["StatusCode"] == "Cancelled"
    assert launch["StatusMessage"].endswith("was abandoned: Lifecycle Action Completed with ABANDON Result")


@pytest.mark.parametrize("result", ["CONTINUE", "ABANDON"])
def test_heartbeats_postpone_the_default_result(group: Group, result: str) -> None:
    """Source: reference, RecordLifecycleActionHeartbeat."""
    group.aws.aws.settings.timeout_scale = HEARTBEAT_SECONDS / 30
    instance = waiting(group, HeartbeatTimeout=30, DefaultResult=result)
    end = time.monotonic() + HEARTBEAT_SECONDS + 1
    while time.monotonic() < end:
        group.call("record_lifecycle_action_heartbeat", LifecycleHookName="ready", InstanceId=instance)
        time.sleep(0.2)
    assert group.members() == {instance: "Pending:Wait"}
    expected = "InService" if result == "CONTINUE" else None
    until(lambda: group.members().get(instance) == expected, "the default result")


def test_deleting_the_hook_abandons_its_actions(group: Group) -> None:
    """Source: reference, DeleteLifecycleHook."""
    first = waiting(group, DefaultResult="CONTINUE")
    group.call("delete_lifecycle_hook", LifecycleHookName="ready")
    group.wait_for("InService", other_than=first)
    assert group.aws.state(first) == "terminated"


def test_a_later_hook_applies_only_after_standby(group: Group) -> None:
    """Source: guide, "Instance lifecycle": an instance that leaves Standby becomes Pending."""
    group.create()
    instance = group.wait_for("InService")
    group.call("put_lifecycle_hook", **HOOK)
    time.sleep(0.3)
    assert group.members() == {instance: "InService"}
    group.call("enter_standby", InstanceIds=[instance], ShouldDecrementDesiredCapacity=True)
    group.call("exit_standby", InstanceIds=[instance])
    complete(group, group.wait_for("Pending:Wait"))
    assert group.wait_for("InService") == instance


def test_an_attached_instance_waits(group: Group) -> None:
    """Source: guide, "Instance lifecycle": an attached instance becomes Pending."""
    group.create(DesiredCapacity=0, LifecycleHookSpecificationList=[HOOK])
    (instance,) = group.aws.launch()
    group.call("attach_instances", InstanceIds=[instance])
    complete(group, group.wait_for("Pending:Wait"))
    assert group.wait_for("InService") == instance


def test_the_emulator_reports_for_instances_without_hosts(group: Group) -> None:
    """The setting `instances_report_ready`."""
    instance = waiting(group)
    group.aws.aws.settings.instances_report_ready = True
    assert group.wait_for("InService") == instance


@pytest.mark.parametrize("prefix", ["aws", "autoscaling"])
def test_a_role_is_authorized_on_the_group(group: Group, prefix: str) -> None:
    """Source: Service Authorization Reference, Amazon EC2 Auto Scaling. Describe actions have no resource type."""
    instance = waiting(group)
    writes = ["CompleteLifecycleAction", "RecordLifecycleActionHeartbeat", "TerminateInstanceInAutoScalingGroup"]
    on_group = {
        "Effect": "Allow",
        "Action": [f"autoscaling:{action}" for action in (*writes, "Describe*")],
        "Resource": f"arn:aws:autoscaling:*:*:autoScalingGroup:*:autoScalingGroupName/{NAME}",
        "Condition": {"StringEquals": {f"{prefix}:ResourceTag/cluster": "nat"}},
    }
    group.aws.allow(on_group)
    role = group.aws.client("autoscaling", group.aws.aws.credentials(instance))
    action = {"AutoScalingGroupName": NAME, "LifecycleHookName": "ready", "InstanceId": instance}
    calls = [
        lambda: role.record_lifecycle_action_heartbeat(**action),
        lambda: role.complete_lifecycle_action(**action, LifecycleActionResult="CONTINUE"),
        lambda: role.terminate_instance_in_auto_scaling_group(
            InstanceId=instance, ShouldDecrementDesiredCapacity=False
        ),
    ]
    for call in calls:
        with refused("AccessDenied"):
            call()
    tag = {"ResourceId": NAME, "ResourceType": "auto-scaling-group", "Key": "cluster", "Value": "nat"}
    group.client.create_or_update_tags(Tags=[{**tag, "PropagateAtLaunch": False}])
    for call in calls:
        call()
    reads = (role.describe_auto_scaling_groups, role.describe_auto_scaling_instances, role.describe_scaling_activities)
    for read in reads:
        with refused("AccessDenied"):
            read()
    group.aws.allow({"Effect": "Allow", "Action": "autoscaling:Describe*", "Resource": "*"})
    for read in reads:
        read()
