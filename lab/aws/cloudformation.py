# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CloudFormation API for the stacks in `stacks`. It does not use moto, whose CloudFormation has no signals."""

from __future__ import annotations

import re
import uuid
from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Any
from xml.sax.saxutils import escape

from lab.aws import stack_template, stacks
from lab.aws.errors import invalid, refusal
from lab.aws.stack_template import CONDITION, HANDLE
from lab.aws.stacks import STACK, Stack

Parameters = Mapping[str, str]
NAMESPACE = "http://cloudformation.amazonaws.com/doc/2010-05-15/"
MAX_TAGS = 50
UPDATABLE = ("CREATE_COMPLETE", "UPDATE_COMPLETE", "UPDATE_ROLLBACK_COMPLETE")
EMULATED = {
    "Action", "Version", "StackName", "TemplateBody", "UsePreviousTemplate", "TemplateStage", "OnFailure", "Tags",
    "DisableRollback", "ClientRequestToken", "Capabilities", "LogicalResourceId",
}  # fmt: skip


def create_stack(ec2: Any, request: Parameters) -> dict[str, Any]:
    name, token = request.get("StackName", ""), request.get("ClientRequestToken")
    if not re.fullmatch("[a-zA-Z][-a-zA-Z0-9]{0,127}", name):
        raise invalid(
            f"1 validation error detected: Value '{name}' at 'stackName' failed to satisfy constraint: "
            "Member must satisfy regular expression pattern: [a-zA-Z][-a-zA-Z0-9]* and have at most 128 characters"
        )
    if "OnFailure" in request and "DisableRollback" in request:
        raise invalid("You can specify either DisableRollback or OnFailure, but not both.")
    if request.get("OnFailure") != "DO_NOTHING" and request.get("DisableRollback") != "true":
        raise NotImplementedError("the rollback of a new stack: set OnFailure to DO_NOTHING")
    template = stack_template.parse(request.get("TemplateBody", ""))
    stack = stacks.find(ec2, name)
    if stack is None:
        capabilities = [value for key, value in request.items() if key.startswith("Capabilities.member.")]
        stack = Stack(ec2, name, template, _tags(request), token, capabilities)
        stacks.create(stack)
    elif not token or token != stack.token:  # the same token marks a retry
        raise refusal("AlreadyExistsException", f"Stack [{name}] already exists")
    return {"StackId": stack.id}


def update_stack(ec2: Any, request: Parameters) -> dict[str, Any]:
    """Update a stack. Omitted tags stay, and a new Description alone is not an update (user guide)."""
    stack = _stack(ec2, request, "Stack [{}] does not exist")
    if stack.status not in UPDATABLE:
        raise invalid(f"Stack:{stack.id} is in {stack.status} state and can not be updated.")
    keeps_template = request.get("UsePreviousTemplate") == "true"
    template = stack.template if keeps_template else stack_template.parse(request.get("TemplateBody", ""))
    tags = _tags(request) if any(key.partition(".")[0] == "Tags" for key in request) else stack.tags
    if (template.resources, tags) == (stack.template.resources, stack.tags):
        raise invalid("No updates are to be performed.")
    if (template.handle, template.condition) != (stack.template.handle, stack.template.condition):
        raise NotImplementedError("an update that replaces the resources of a stack")
    stack.token = request.get("ClientRequestToken")
    stacks.update(stack, template, tags)
    return {"StackId": stack.id}


def delete_stack(ec2: Any, request: Parameters) -> None:
    """Delete a stack. The call also succeeds if the stack does not exist."""
    stack = stacks.find(ec2, request.get("StackName", ""))
    if stack is None or stack.deleted:
        return
    if stack.status == "UPDATE_IN_PROGRESS":
        raise invalid(f"Stack [{stack.id}] cannot be deleted while in status {stack.status}")
    stack.token = request.get("ClientRequestToken")
    stacks.delete(stack)


def describe_stacks(ec2: Any, request: Parameters) -> dict[str, Any]:
    live = [stack for stack in stacks.stacks_of(ec2) if stack.status != "DELETE_COMPLETE"]
    return {
        "Stacks": [
            {
                "StackId": stack.id,
                "StackName": stack.name,
                "Description": stack.template.description,
                "CreationTime": stack.created,
                "LastUpdatedTime": stack.updated,
                "DeletionTime": stack.deleted,
                "StackStatus": stack.status,
                "StackStatusReason": stack.latest(STACK)["ResourceStatusReason"],
                "DisableRollback": True,
                "EnableTerminationProtection": False,
                "NotificationARNs": [],
                "Capabilities": stack.capabilities or None,
                "Tags": [{"Key": key, "Value": value} for key, value in stack.tags.items()],
            }
            for stack in ([_stack(ec2, request)] if "StackName" in request else live)
        ]
    }


def describe_events(ec2: Any, request: Parameters) -> dict[str, Any]:
    return {"StackEvents": _stack(ec2, request, "Stack [{}] does not exist").events}


def describe_resources(ec2: Any, request: Parameters) -> dict[str, Any]:
    """List the resources whose creation has started, by logical ID. A new stack has none."""
    stack, wanted = _stack(ec2, request), request.get("LogicalResourceId")
    events = [event for event in (stack.latest(HANDLE), stack.latest(CONDITION)) if event]
    return {
        "StackResources": [
            {**event, "EventId": None, "ClientRequestToken": None}
            for event in sorted(events, key=lambda event: event["LogicalResourceId"])
            if wanted in (None, event["LogicalResourceId"])
        ]
    }


def get_template(ec2: Any, request: Parameters) -> dict[str, Any]:
    return {"TemplateBody": _stack(ec2, request).template.body, "StagesAvailable": ["Original", "Processed"]}


def _stack(ec2: Any, request: Parameters, missing: str = "Stack with id {} does not exist") -> Stack:
    if "StackName" not in request:
        raise invalid("StackName must be specified")
    stack = stacks.find(ec2, request["StackName"])
    if stack is None:
        raise invalid(missing.format(request["StackName"]))
    return stack


def _tags(request: Parameters) -> dict[str, str]:
    tags = {
        key: request.get(name.removesuffix("Key") + "Value", "")
        for name, key in request.items()
        if re.fullmatch(r"Tags\.member\.\d+\.Key", name)
    }
    if len(tags) > MAX_TAGS:
        raise invalid(f"A stack can have at most {MAX_TAGS} tags")
    for key, value in tags.items():
        if key.lower().startswith("aws:"):
            raise invalid("aws: prefixed tag key names are not allowed for external use.")
        if not (1 <= len(key) <= 128 and 1 <= len(value) <= 256):
            raise invalid(f"Tag '{key}' needs a key of 1 to 128 characters and a value of 1 to 256 characters")
    return tags


ACTIONS: dict[str, Callable[[Any, Parameters], dict[str, Any] | None]] = {
    "CreateStack": create_stack,
    "UpdateStack": update_stack,
    "DeleteStack": delete_stack,
    "DescribeStacks": describe_stacks,
    "DescribeStackEvents": describe_events,
    "DescribeStackResources": describe_resources,
    "GetTemplate": get_template,
}


def respond(ec2: Any, action: str, request: Parameters) -> bytes:
    """Run a call and return its XML response. The caller holds the lock."""
    if action not in ACTIONS:
        raise NotImplementedError(f"cloudformation:{action}")
    if extra := {key.partition(".")[0] for key, value in request.items() if value not in ("", "false")} - EMULATED:
        raise NotImplementedError(f"{', '.join(sorted(extra))} of cloudformation:{action}")
    content = {f"{action}Result": ACTIONS[action](ec2, request), "ResponseMetadata": {"RequestId": uuid.uuid4()}}
    return f'<{action}Response xmlns="{NAMESPACE}">{_xml(content)}</{action}Response>'.encode()


def _xml(value: Any) -> str:
    if isinstance(value, dict):
        return "".join(f"<{name}>{_xml(item)}</{name}>" for name, item in value.items() if item is not None)
    if isinstance(value, list):
        return "".join(f"<member>{_xml(item)}</member>" for item in value)
    if isinstance(value, datetime):
        return value.isoformat(timespec="milliseconds").replace("+00:00", "Z")
    return str(value).lower() if isinstance(value, bool) else escape(str(value))
