# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""CloudFormation stacks that consist of a wait condition: their states, events and signals."""

from __future__ import annotations

import secrets
import time
import uuid
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import Any
from urllib.parse import quote, urlencode

from lab.aws import scaling
from lab.aws.stack_template import CONDITION, HANDLE, Template
from lab.aws.world import world

STACK = "AWS::CloudFormation::Stack"
STEP = 0.1  # seconds between two steps of an operation
URL_LIFETIME = 43199  # seconds


def signal_host(region: str) -> str:
    """Return the host name of the presigned URLs."""
    return f"cloudformation-waitcondition-{region}.s3.{region}.amazonaws.com"


@dataclass(frozen=True)
class Signal:
    status: str  # SUCCESS or FAILURE
    reason: str


@dataclass
class Stack:
    """A stack. The status of the stack and of each resource is that of its latest event."""

    ec2: Any
    name: str
    template: Template
    tags: dict[str, str]
    token: str | None  # the ClientRequestToken of the current operation
    capabilities: list[str] = field(default_factory=list)
    uid: str = field(default_factory=lambda: str(uuid.uuid4()))
    signature: str = field(default_factory=lambda: secrets.token_hex(32))
    started: float = field(default_factory=time.monotonic)
    created: datetime = field(default_factory=lambda: world().settings.now())
    updated: datetime | None = None
    deleted: datetime | None = None
    events: list[dict[str, Any]] = field(default_factory=list)  # the newest first
    signals: dict[str, Signal] = field(default_factory=dict)  # by UniqueId

    @property
    def id(self) -> str:
        return f"arn:aws:cloudformation:{self.ec2.region_name}:{self.ec2.account_id}:stack/{self.name}/{self.uid}"

    @property
    def status(self) -> str:
        return str(self.latest(STACK)["ResourceStatus"])

    @property
    def signal_key(self) -> str:
        """The S3 key that the presigned URL writes to."""
        return f"{self.id}/{self.template.handle}"

    @property
    def signal_query(self) -> dict[str, str]:
        return {
            "X-Amz-Algorithm": "AWS4-HMAC-SHA256",
            "X-Amz-Date": f"{self.created:%Y%m%dT%H%M%SZ}",
            "X-Amz-SignedHeaders": "host",
            "X-Amz-Expires": str(URL_LIFETIME),
            "X-Amz-Credential": f"AKIACLOUDFORMATION00/{self.created:%Y%m%d}/{self.ec2.region_name}/s3/aws4_request",
            "X-Amz-Signature": self.signature,
        }

    @property
    def signal_url(self) -> str:
        return f"https://{signal_host(self.ec2.region_name)}/{quote(self.signal_key)}?{urlencode(self.signal_query)}"

    def latest(self, resource_type: str) -> dict[str, Any]:
        """Return the latest event of a resource, which is empty until its creation starts."""
        return next((event for event in self.events if event["ResourceType"] == resource_type), {})

    def record(self, resource_type: str, status: str, reason: str | None = None) -> None:
        logical, physical = {
            STACK: (self.name, self.id),
            HANDLE: (self.template.handle, self.signal_url),
            CONDITION: (self.template.condition, self.signal_key),
        }[resource_type]
        event = {
            "EventId": str(uuid.uuid4()), "StackId": self.id, "StackName": self.name, "LogicalResourceId": logical,
            "PhysicalResourceId": physical, "ResourceType": resource_type, "Timestamp": world().settings.now(),
            "ResourceStatus": status, "ResourceStatusReason": reason, "ClientRequestToken": self.token,
        }  # fmt: skip
        self.events.insert(0, event)

    def signal(self, unique_id: str, signal: Signal) -> None:
        """Store a signal. A repeated UniqueId is a retransmission and is ignored, even with another status."""
        if self.status == "CREATE_IN_PROGRESS":
            self.signals.setdefault(unique_id, signal)
            _evaluate(self)


def stacks_of(ec2: Any) -> list[Stack]:
    """Return the stacks of a region, including deleted ones. They are stored and reset with moto's state."""
    return ec2.__dict__.setdefault("wait_condition_stacks", [])


def find(ec2: Any, name_or_id: str) -> Stack | None:
    """Return a stack. A deleted stack is found only by its ID."""
    for stack in stacks_of(ec2):
        if name_or_id == stack.id or (name_or_id == stack.name and stack.status != "DELETE_COMPLETE"):
            return stack
    return None


def create(stack: Stack) -> None:
    """Start the creation. As on AWS, the stack exists before its resources do."""
    stacks_of(stack.ec2).append(stack)
    stack.record(STACK, "CREATE_IN_PROGRESS", "User Initiated")
    world().after_call(STEP, partial(_run_creation, stack))


def _run_creation(stack: Stack) -> None:
    here = world()
    while True:
        here.wait(STEP)
        with here.lock:
            if stack.status != "CREATE_IN_PROGRESS" or find(stack.ec2, stack.id) is not stack:
                return
            if not stack.latest(HANDLE):
                stack.record(HANDLE, "CREATE_IN_PROGRESS")
                stack.record(HANDLE, "CREATE_COMPLETE")
                stack.record(CONDITION, "CREATE_IN_PROGRESS")
            _evaluate(stack)


def _evaluate(stack: Stack) -> None:
    """Complete or fail the wait condition if its signals or its timeout decide it."""
    if not stack.latest(CONDITION):
        return
    settings, template = world().settings, stack.template
    for unique_id, signal in stack.signals.items():
        if signal.status == "FAILURE":
            _fail(stack, f"WaitCondition received failed message: '{signal.reason}' for uniqueId: {unique_id}")
            return
    received = len(stack.signals)
    if received >= template.count or (settings.instances_report_ready and _groups_are_ready(stack.ec2)):
        stack.record(CONDITION, "CREATE_COMPLETE")
        stack.record(STACK, "CREATE_COMPLETE")
    elif time.monotonic() - stack.started >= template.timeout * settings.timeout_scale:
        _fail(stack, f"WaitCondition timed out. Received {received} conditions when expecting {template.count}")


def _groups_are_ready(ec2: Any) -> bool:
    """Return whether every group has its desired InService instances. Without a group, nothing could signal."""
    groups = scaling.groups_of(ec2).values()
    return bool(groups) and all(
        sum(member.state == "InService" for member in group.members) >= group.asked["DesiredCapacity"]
        for group in groups
    )


def _fail(stack: Stack, reason: str) -> None:
    stack.record(CONDITION, "CREATE_FAILED", reason)
    stack.record(STACK, "CREATE_FAILED", f"The following resource(s) failed to create: [{stack.template.condition}]. ")


def update(stack: Stack, template: Template, tags: dict[str, str]) -> None:
    """Start an update. A change to the wait condition is rolled back: that resource type supports no updates."""

    def finish() -> None:
        if template.resources == stack.template.resources:
            stack.template, stack.tags = template, tags
            stack.record(STACK, "UPDATE_COMPLETE")
            return
        stack.record(CONDITION, "UPDATE_FAILED", f"Update to resource type {CONDITION} is not supported.")
        reason = f"The following resource(s) failed to update: [{stack.template.condition}]. "
        stack.record(STACK, "UPDATE_ROLLBACK_IN_PROGRESS", reason)
        stack.record(CONDITION, "UPDATE_COMPLETE")
        stack.record(STACK, "UPDATE_ROLLBACK_COMPLETE")

    stack.updated = world().settings.now()
    stack.record(STACK, "UPDATE_IN_PROGRESS", "User Initiated")
    world().follow(STEP, finish)


def delete(stack: Stack) -> None:
    """Start the deletion, which cancels a creation that is in progress."""

    def finish() -> None:
        for resource_type in (CONDITION, HANDLE):
            if stack.latest(resource_type):
                stack.record(resource_type, "DELETE_IN_PROGRESS")
                stack.record(resource_type, "DELETE_COMPLETE")
        stack.record(STACK, "DELETE_COMPLETE")

    stack.deleted = world().settings.now()
    stack.record(STACK, "DELETE_IN_PROGRESS", "User Initiated")
    world().follow(STEP, finish)
