# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep this instance's report current, and publish it in the bucket."""

from __future__ import annotations

import dataclasses
import json
import time

from rollout import readiness
from rollout.decisions import Decision
from rollout.node import Node
from rollout.store import Store

PUBLISH_SECONDS = 50.0  # between two reports that do not differ
STATUS_CACHE_SECONDS = 10.0  # `evernat status` takes about a second of CPU time, so its output is cached
WAITING_STATUS_CACHE_SECONDS = 40.0  # the cache's lifetime while a peer is busy or gone
REPORT_TTL_SECONDS = 240.0  # an instance that publishes no report for this long counts as gone
STEP_REPORT_TTL_SECONDS = 1500.0  # the same limit for an instance that is running a step


class Reporter:
    """The owner of `report`, which the other parts of the loop read and complete."""

    def __init__(self, host: str, node: Node, store: Store) -> None:
        self._host, self._node, self._store = host, node, store
        self.report = node.load_report()
        self.is_waiting = False  # for a peer, so that an older status suffices
        self._status_at = self._published_at = float("-inf")
        self._published = ""

    def expire_status(self) -> None:
        self._status_at = float("-inf")

    def observe(self) -> None:
        """Update the fields that come from `evernat status`."""
        report = self.report
        # A status from the middle of a failover would report an outage long after its end.
        may_be_old = self.is_waiting and not readiness.is_critical(report.status)
        max_age = WAITING_STATUS_CACHE_SECONDS if may_be_old else STATUS_CACHE_SECONDS
        if time.monotonic() - self._status_at > max_age:
            report.status, self._status_at = self._node.status(), time.monotonic()
        report.role, report.problems = readiness.role(report.status, self._host), readiness.problems(report.status)
        report.could_take_over = (
            bool(report.layout)
            and readiness.could_take_over(report.status, self._host)
            and self._node.has_all_connections(report.status, report.layout)
        )

    def publish(self, decision: Decision, in_step: bool = False) -> None:
        """Write the report if a peer could care about the change, and otherwise about once a minute."""
        report = self.report
        activity = decision.reason or decision.step.value
        if activity != report.activity:
            print(f"{activity[:1].upper()}{activity[1:]}.", flush=True)
        report.activity, report.in_step = activity, in_step
        lifetime = STEP_REPORT_TTL_SECONDS if in_step else REPORT_TTL_SECONDS
        fingerprint = json.dumps(vars(dataclasses.replace(report, updated="", expires=0.0, status={})))
        if fingerprint != self._published or time.monotonic() - self._published_at > PUBLISH_SECONDS:
            report.updated, report.expires = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), time.time() + lifetime
            self._node.save_report(report)
            self._store.publish(report)
            self._published, self._published_at = fingerprint, time.monotonic()
