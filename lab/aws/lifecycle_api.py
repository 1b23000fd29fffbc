# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Auto Scaling calls for lifecycle hooks and lifecycle actions."""

from __future__ import annotations

import time
from typing import Any

from lab.aws import lifecycle
from lab.aws.autoscaling import ANSWERS, Call
from lab.aws.errors import invalid


def put_hook(call: Call) -> dict[str, Any]:
    """Create or update a hook. Instances that are already waiting or in service are not affected."""
    lifecycle.put(call.group().hooks, call.asked)
    return {}


def describe_hooks(call: Call) -> dict[str, Any]:
    group, names = call.group(include_deleting=True), call.asked.get("LifecycleHookNames")
    return {
        "LifecycleHooks": [
            {
                "LifecycleHookName": hook.name,
                "AutoScalingGroupName": group.name,
                "LifecycleTransition": lifecycle.LAUNCHING,
                "NotificationMetadata": hook.metadata,
                "HeartbeatTimeout": hook.heartbeat_timeout,
                "GlobalTimeout": hook.global_timeout,
                "DefaultResult": hook.default_result,
            }
            for hook in group.hooks.values()
            if not names or hook.name in names
        ]
    }


def delete_hook(call: Call) -> dict[str, Any]:
    """Delete a hook. Its outstanding actions are abandoned, whatever its default result (API reference)."""
    group, name = call.group(include_deleting=True), call.asked["LifecycleHookName"]
    if group.hooks.pop(name, None) is None:
        raise invalid(f"No Lifecycle Hook found with name {name} for group {group.name}")
    for member in group.members:
        if name in member.open_actions():
            member.actions[name].complete(lifecycle.ABANDON)
    return {}


def complete_action(call: Call) -> dict[str, Any]:
    lifecycle.check_result("LifecycleActionResult", call.asked["LifecycleActionResult"])
    _open_action(call).complete(call.asked["LifecycleActionResult"])
    return {}


def record_heartbeat(call: Call) -> dict[str, Any]:
    _open_action(call).heartbeat = time.monotonic()
    return {}


def _open_action(call: Call) -> lifecycle.Action:
    """Return the action that the call names. An instance that is still Pending has none yet."""
    group, name = call.group(include_deleting=True), call.asked["LifecycleHookName"]
    if call.asked.get("LifecycleActionToken"):  # only a notification would carry a valid token
        raise invalid(f"No active Lifecycle Action found with token {call.asked['LifecycleActionToken']}")
    instance_id = call.asked.get("InstanceId")
    if not instance_id:
        raise invalid("Either LifecycleActionToken or InstanceId must be specified")
    actions = next((member.open_actions() for member in group.members if member.instance.id == instance_id), {})
    if name not in actions:
        detail = f" and HookName {name}" if actions else ""
        raise invalid(f"No active Lifecycle Action found with instance ID {instance_id}{detail}")
    return actions[name]


def apply() -> None:
    """Add these calls to the Auto Scaling API."""
    ANSWERS.update(
        PutLifecycleHook=put_hook,
        DescribeLifecycleHooks=describe_hooks,
        DeleteLifecycleHook=delete_hook,
        CompleteLifecycleAction=complete_action,
        RecordLifecycleActionHeartbeat=record_heartbeat,
    )
