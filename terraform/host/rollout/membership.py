# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow this instance's state in its Auto Scaling group, and answer the launch lifecycle hook."""

from __future__ import annotations

import time
from pathlib import Path

from rollout import launch, rounds
from rollout.cloud import Cloud
from rollout.errors import RoundErrors
from rollout.model import ACTIVE, IN_SERVICE, Config, Report
from rollout.node import Node, write_atomically

READ_FILE = Path("/run/evernat-apply/lifecycle-read")  # Unix time of the last read since the boot
CACHE_SECONDS = 720.0  # leaves three minutes until the launch lifecycle hook times out
HEARTBEAT_SECONDS = 50.0


class Membership:
    """The owner of the report's fields `lifecycle` and `outdated`."""

    def __init__(self, group: str, report: Report, node: Node, cloud: Cloud, errors: RoundErrors) -> None:
        self._group, self._report, self._node, self._cloud, self._errors = group, report, node, cloud, errors
        self._heartbeat_at = float("-inf")

    def observe(self, is_idle: bool) -> None:
        report = self._report
        if is_idle and not _is_read_due() and report.lifecycle == IN_SERVICE == self._node.target_lifecycle_state():
            return
        with self._errors.tolerated():
            self._group, report.lifecycle = self._cloud.membership()
            if report.lifecycle == IN_SERVICE:
                write_atomically(READ_FILE, str(time.time()).encode())

    def check_launch_values(self, desired: Config) -> None:
        instance = self._node.instance
        changed = launch.changed_inputs(instance, self._node.launched_with(), desired)
        is_current = not changed or launch.would_launch_the_same(instance, self._cloud.group(self._group))
        self._report.outdated = [] if is_current else changed

    def answer_hook(self, hook: str, has_failed: bool) -> bool:
        """Return whether this ends the launch. An instance that keeps failing sends no heartbeat, and is replaced."""
        report = self._report
        if not rounds.is_launching(report):
            return False
        is_working = report.could_take_over or report.role == ACTIVE  # one that carries traffic is never abandoned
        if (is_working or not has_failed) and time.monotonic() - self._heartbeat_at > HEARTBEAT_SECONDS:
            with self._errors.tolerated():
                self._cloud.extend_launch(self._group, hook)
                self._heartbeat_at = time.monotonic()
        if is_working:
            with self._errors.tolerated():
                self._cloud.complete_launch(self._group, hook)
        return is_working


def _is_read_due() -> bool:
    """Return whether to ask Auto Scaling for the lifecycle state, even if the instance metadata reports InService.

    The launch lifecycle hook runs again when an instance leaves the Standby state, for example after a stop and start.
    The metadata does not show that, and an instance that does not answer the hook is terminated.
    """
    read_at = float(READ_FILE.read_text()) if READ_FILE.exists() else 0.0
    return not 0 <= time.time() - read_at < CACHE_SECONDS
