# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Launch lifecycle hooks, and the lifecycle actions that keep an instance in Pending:Wait.

Termination hooks and notification targets are not emulated.
"""

from __future__ import annotations

import re
import time
import uuid
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from lab.aws.errors import invalid, refusal
from lab.aws.world import world

LAUNCHING, TERMINATING = "autoscaling:EC2_INSTANCE_LAUNCHING", "autoscaling:EC2_INSTANCE_TERMINATING"
CONTINUE, ABANDON = "CONTINUE", "ABANDON"
MIN_HEARTBEAT, MAX_HEARTBEAT, MAX_WAIT = 30, 7200, 172800  # seconds
MAX_HOOKS = 50  # per group


@dataclass(frozen=True)
class Hook:
    """A launch lifecycle hook, with the defaults of PutLifecycleHook."""

    name: str
    heartbeat_timeout: int = 3600
    default_result: str = ABANDON
    metadata: str | None = None

    @property
    def global_timeout(self) -> int:
        """The longest time that heartbeats can keep an instance waiting."""
        return min(MAX_WAIT, 100 * self.heartbeat_timeout)


@dataclass
class Action:
    """The wait of one instance for one hook. It keeps the settings that the hook had at its start (unconfirmed)."""

    hook: Hook
    token: str = field(default_factory=lambda: str(uuid.uuid4()))
    started: float = field(default_factory=time.monotonic)
    heartbeat: float = field(default_factory=time.monotonic)
    result: str | None = None
    reason: str = ""

    def complete(self, result: str) -> None:
        self.result, self.reason = result, f"Lifecycle Action Completed with {result} Result"

    def advance(self, now: float) -> None:
        """Apply the default result after a timeout, or complete the action for an instance that has no host."""
        if self.result:
            return
        settings = world().settings
        if settings.instances_report_ready:
            self.complete(CONTINUE)
        elif now - self.heartbeat >= self.hook.heartbeat_timeout * settings.timeout_scale:
            self.result, self.reason = self.hook.default_result, "Heartbeat Timeout"
        elif now - self.started >= self.hook.global_timeout * settings.timeout_scale:
            self.result, self.reason = self.hook.default_result, "Global Timeout"

    @property
    def failure(self) -> str:
        """The status message of the scaling activity if the action was abandoned."""
        return (
            "Instance failed to complete user's Lifecycle Action: "
            f"Lifecycle Action with token {self.token} was abandoned: {self.reason}"
        )


def put(hooks: dict[str, Hook], request: Mapping[str, Any]) -> None:
    """Create or update a hook. An update keeps the values that the request omits."""
    name, transition = request["LifecycleHookName"], request.get("LifecycleTransition")
    if transition == TERMINATING or request.get("NotificationTargetARN") or request.get("RoleARN"):
        raise NotImplementedError("termination lifecycle hooks and notification targets")
    if not re.fullmatch(r"[A-Za-z0-9\-_/]{1,255}", name):
        raise invalid(f"Value '{name}' at 'lifecycleHookName' failed to satisfy constraint: [A-Za-z0-9\\-_\\/]+")
    if transition != LAUNCHING and (transition or name not in hooks):
        raise invalid(f"'LifecycleTransition' must be one of: {LAUNCHING}, {TERMINATING}")
    old = hooks.get(name, Hook(name))
    hook = Hook(
        name,
        int(old.heartbeat_timeout if request.get("HeartbeatTimeout") is None else request["HeartbeatTimeout"]),
        request.get("DefaultResult") or old.default_result,
        request.get("NotificationMetadata") or old.metadata,
    )
    if not MIN_HEARTBEAT <= hook.heartbeat_timeout <= MAX_HEARTBEAT:
        raise invalid(f"'HeartbeatTimeout' must be between {MIN_HEARTBEAT} and {MAX_HEARTBEAT} seconds")
    check_result("DefaultResult", hook.default_result)
    if name not in hooks and len(hooks) >= MAX_HOOKS:
        raise refusal("LimitExceeded", f"An Auto Scaling group can have at most {MAX_HOOKS} lifecycle hooks")
    hooks[name] = hook


def check_result(parameter: str, result: str) -> None:
    if result not in (CONTINUE, ABANDON):
        raise invalid(f"'{parameter}' must be one of: {CONTINUE}, {ABANDON}")
