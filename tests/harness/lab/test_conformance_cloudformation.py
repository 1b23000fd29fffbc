# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for CloudFormation stacks with a wait condition.

"Guide" is "Create wait conditions in a CloudFormation template" in the user guide; "reference" is the API reference.
"""

from __future__ import annotations

import http.client
import json
import time
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlsplit

import pytest

from lab.aws import ACCOUNT_ID, Fault
from lab.lab import api_names
from tests.support.emulator.conformance import Account, refused, until
from tests.support.emulator.scaling_group import LAUNCHING, Group, restored_settings


def template(**properties: Any) -> str:
    condition = {"Handle": {"Ref": "Handle"}, "Timeout": "600", **properties}
    resources = {
        "Handle": {"Type": "AWS::CloudFormation::WaitConditionHandle"},
        "Wait": {"Type": "AWS::CloudFormation::WaitCondition", "Properties": condition},
    }
    return json.dumps({"Description": "Waits for <nodes>", "Resources": resources})


class Stack:
    """The stack `ready`."""

    def __init__(self, aws: Account) -> None:
        self.aws = aws
        self.client = aws.client("cloudformation")
        self.id = self.url = ""

    def create(self, **properties: Any) -> None:
        body = template(**properties)
        self.id = self.client.create_stack(StackName="ready", TemplateBody=body, OnFailure="DO_NOTHING")["StackId"]
        self.url = until(self.resources, "the resources")[0]["PhysicalResourceId"]

    def resources(self) -> Any:
        return self.client.describe_stack_resources(StackName="ready")["StackResources"]

    def describe(self) -> Any:
        return self.client.describe_stacks(StackName=self.id)["Stacks"][0]

    def wait_for(self, status: str) -> None:
        until(lambda: self.describe()["StackStatus"] == status, status)

    def failure(self) -> str:
        self.wait_for("CREATE_FAILED")
        events = self.client.describe_stack_events(StackName=self.id)["StackEvents"]
        return next(str(each["ResourceStatusReason"]) for each in events if each["LogicalResourceId"] == "Wait")

    def signal(self, unique_id: str, status: str = "SUCCESS", url: str = "", content_type: str | None = None) -> int:
        """Send a signal to the emulator's loopback listener and return the HTTP status."""
        parts = urlsplit(url or self.url)
        body = json.dumps({"Status": status, "Reason": "no <route>", "UniqueId": unique_id, "Data": ""})
        headers = {"Host": parts.netloc} | ({} if content_type is None else {"Content-Type": content_type})
        connection = http.client.HTTPConnection(self.aws.host, self.aws.port, timeout=5)
        try:
            connection.request("PUT", f"{parts.path}?{parts.query}", body, headers)
            return connection.getresponse().status
        finally:
            connection.close()


@pytest.fixture
def stack(aws: Account) -> Iterator[Stack]:
    with restored_settings(aws):
        aws.aws.settings.instances_report_ready = False
        yield Stack(aws)


def test_distinct_signals_complete_the_stack(stack: Stack) -> None:
    """A repeated UniqueId is a retransmission. Source: guide."""
    stack.create(Count=2)
    assert stack.url.startswith("https://cloudformation-waitcondition-eu-west-1.s3.eu-west-1.amazonaws.com/arn%3A")
    assert {urlsplit(stack.url).netloc, "cloudformation.eu-west-1.amazonaws.com"} <= set(api_names("eu-west-1"))
    mark = stack.aws.aws.calls.mark()
    assert [stack.signal("a"), stack.signal("a"), stack.signal("a", "FAILURE")] == [200] * 3
    assert [each["ResourceStatus"] for each in stack.resources()] == ["CREATE_COMPLETE", "CREATE_IN_PROGRESS"]
    assert stack.signal("b", content_type="") == 200
    assert stack.signal("c", "FAILURE") == 200  # too late
    stack.wait_for("CREATE_COMPLETE")
    assert all(each["StackId"] == stack.id and each["Timestamp"] for each in stack.resources())
    logged = [(call.action, call.params["UniqueId"]) for call in stack.aws.aws.calls.mutating(mark)]
    assert logged == [("SignalWaitCondition", unique_id) for unique_id in "aaabc"]


def test_requests_that_do_not_signal(stack: Stack) -> None:
    """Source: guide: "the Content-Type header must be an empty string or omitted"; the URL carries its lifetime."""
    stack.create()
    for content_type in ("application/json", "application/x-www-form-urlencoded"):
        assert stack.signal("a", content_type=content_type) == 403
    assert stack.signal("a", url=stack.url[:-1]) == 403
    assert stack.signal("a", url=stack.url.partition("?")[0]) == 403
    assert stack.signal("a", "OK") == 200
    stack.aws.aws.faults.add(Fault("unavailable", action="SignalWaitCondition", count=1))
    assert stack.signal("a") == 503
    stack.aws.aws.settings.clock_skew = 43200
    assert stack.signal("a") == 403
    assert stack.aws.aws.stacks()["ready"].signals == {}


def test_a_failure_signal_fails_the_stack(stack: Stack) -> None:
    """Source: guide. The text is the one that the tests of AWS ParallelCluster expect."""
    stack.create(Count=2)
    stack.signal("i-1", "FAILURE")
    assert stack.failure() == "WaitCondition received failed message: 'no <route>' for uniqueId: i-1"


def test_the_timeout_fails_the_stack(stack: Stack) -> None:
    """Source: guide. The text is the one that the tests of AWS ParallelCluster expect."""
    stack.create(Count=2)
    stack.aws.aws.signal("ready", "a")
    stack.aws.aws.settings.timeout_scale = 0.0001
    assert stack.failure() == "WaitCondition timed out. Received 1 conditions when expecting 2"


@pytest.mark.parametrize("status", [None, "SUCCESS", "FAILURE"])
def test_a_deleted_name_can_be_reused(stack: Stack, status: str | None) -> None:
    """Source: reference, DeleteStack and DescribeStacks: a deleted stack is found only by its ID."""
    stack.create()
    with refused("AlreadyExistsException"):
        stack.create()
    if status:
        stack.signal("a", status)
    old_id, old_url = stack.id, stack.url
    stack.client.delete_stack(StackName="ready")
    stack.wait_for("DELETE_COMPLETE")
    with refused("ValidationError", "Stack with id ready does not exist"):
        stack.resources()
    stack.client.delete_stack(StackName="ready")
    stack.create()
    assert stack.id != old_id
    assert stack.signal("a", url=old_url) == 200
    assert stack.describe()["StackStatus"] == "CREATE_IN_PROGRESS"


def test_only_tags_can_be_updated(stack: Stack) -> None:
    """Source: reference, UpdateStack; user guide, AWS::CloudFormation::WaitCondition. The tag update is unconfirmed."""
    stack.create()
    tags = [{"Key": "team", "Value": "net"}]
    with refused("ValidationError", "is in CREATE_IN_PROGRESS state and can not be updated"):
        stack.client.update_stack(StackName="ready", TemplateBody=template(), Tags=tags)
    stack.signal("a")
    stack.client.update_stack(StackName="ready", TemplateBody=template(), Tags=tags)
    stack.wait_for("UPDATE_COMPLETE")
    assert (stack.describe()["Tags"], stack.describe()["Description"]) == (tags, "Waits for <nodes>")
    with refused("ValidationError", "No updates are to be performed."):
        stack.client.update_stack(StackName="ready", UsePreviousTemplate=True)
    stack.client.update_stack(StackName="ready", TemplateBody=template(Timeout="700"))
    stack.wait_for("UPDATE_ROLLBACK_COMPLETE")
    assert stack.client.get_template(StackName="ready")["TemplateBody"] == json.loads(template())


@pytest.mark.parametrize("wrong", [{"Timeout": "43201"}, {"Timeout": "1.5"}, {"Handle": "Handle"}, {"Delay": 1}])
def test_an_invalid_condition_is_rejected(stack: Stack, wrong: dict[str, Any]) -> None:
    """Source: guide. AWS reports some of these errors later, as a failed stack."""
    with refused("ValidationError"):
        stack.create(**wrong)


def test_other_stacks_are_not_emulated(stack: Stack) -> None:
    body = json.dumps({"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}})
    with refused("LabNotImplemented"):
        stack.client.create_stack(StackName="ready", TemplateBody=body, OnFailure="DO_NOTHING")
    with refused("LabNotImplemented", "OnFailure"):
        stack.client.create_stack(StackName="ready", TemplateBody=template())


def test_a_role_is_authorized_on_the_stack(stack: Stack) -> None:
    """Source: Service Authorization Reference, AWS CloudFormation."""
    aws = stack.aws
    (instance,) = aws.launch(IamInstanceProfile={"Name": aws.new_profile()})
    arn = f"arn:aws:cloudformation:eu-west-1:{ACCOUNT_ID}:stack/ready/*"
    aws.allow({"Effect": "Allow", "Action": "cloudformation:DescribeStackResources", "Resource": arn})
    role = aws.client("cloudformation", aws.aws.credentials(instance))
    with refused("ValidationError", "does not exist"):
        role.describe_stack_resources(StackName="ready")
    with refused("AccessDenied"):
        role.describe_stack_resources(StackName="other")
    stack.create()
    assert role.describe_stack_resources(StackName="ready")["StackResources"] == stack.resources()
    with refused("AccessDenied"):
        role.describe_stacks(StackName="ready")


def test_the_emulator_signals_for_instances_without_hosts(stack: Stack) -> None:
    """The setting `instances_report_ready`."""
    stack.aws.aws.settings.instances_report_ready = True
    stack.create(Count=2)
    time.sleep(0.3)
    assert stack.describe()["StackStatus"] == "CREATE_IN_PROGRESS"  # no group yet
    group = Group(stack.aws)
    group.create(LifecycleHookSpecificationList=[{"LifecycleHookName": "ready", "LifecycleTransition": LAUNCHING}])
    stack.wait_for("CREATE_COMPLETE")
    assert list(group.members().values()) == ["InService"]


def test_a_tag_needs_a_value(aws: Account) -> None:
    """Source: reference, Tag: the minimum length is 1."""
    client, tags = aws.client("cloudformation", parameter_validation=False), [{"Key": "team", "Value": ""}]
    with refused("ValidationError", "team"):
        client.create_stack(StackName="ready", TemplateBody=template(), OnFailure="DO_NOTHING", Tags=tags)
