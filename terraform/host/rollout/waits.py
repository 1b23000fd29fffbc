# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report success or failure from a NAT instance to a waiting `terraform apply`.

For each attempt to apply a revision, waits.tf creates two CloudFormation stacks with a wait condition, which this
module signals. The first waits until the instances are ready, and the second until the client routes work.
"""

from __future__ import annotations

import time
from collections.abc import Callable

from rollout.cloud import Cloud
from rollout.errors import RoundErrors, ServiceError
from rollout.model import Config, WaitCondition
from rollout.node import StoredIds
from rollout.store import Store

INSTANCES_STACK_SUFFIX = "instances"
ROUTES_STACK_SUFFIX = "routes"
TIMEOUT_MARGIN_SECONDS = 75.0  # signal a failure this long before CloudFormation's timeout, which gives no reason
# How long to wait for the routes. The instances are ready by then, so a problem that lasts longer is not transient.
ROUTES_TIMEOUT_SECONDS = 600.0
RETRY_SECONDS = 15.0  # pause after a failed read, because the whole account shares CloudFormation's rate limit


class WaitConditions:
    """The two wait conditions of the current attempt. Each is None before its stack exists, and after the receipt."""

    def __init__(self, cloud: Cloud, store: Store, errors: RoundErrors, bucket: str, host: str) -> None:
        self._cloud, self._store, self._errors, self._bucket, self._host = cloud, store, errors, bucket, host
        self._signaled: set[str] = set()  # IDs of the stacks that this run has signaled
        self._seen = StoredIds("stacks")  # since the last receipt
        self.instances: WaitCondition | None = None
        self.routes: WaitCondition | None = None
        self.has_receipt = False
        self._timeout, self._revision, self._retry_at = 0.0, "", float("-inf")

    def refresh(self, config: Config) -> None:
        """Read both conditions. After a ServiceError, they keep their last known state."""
        if config.revision != self._revision:
            self._timeout, self._revision, self.instances, self.routes = config.timeout, config.revision, None, None
            self.has_receipt = False
        if not config.timeout:
            return
        prefix, in_state = f"{self._bucket}-{config.revision}", []  # an earlier release announces no attempt
        attempt = self._store.attempt()
        if attempt.stack_prefix.startswith(prefix):
            prefix = attempt.stack_prefix
            with self._errors.tolerated():
                in_state = self._store.receipt(attempt).stack_ids
        self.has_receipt = bool(in_state)
        if self.has_receipt:
            self.instances = self.routes = None
            self._delete_abandoned(in_state)
        elif time.monotonic() >= self._retry_at:
            self._read_stacks(prefix)

    def _read_stacks(self, prefix: str) -> None:
        try:
            self.instances = first = self._cloud.wait_condition(f"{prefix}-{INSTANCES_STACK_SUFFIX}")
            # If an earlier attempt has passed the first wait, this one has only the second.
            is_blocked = first is not None and (first.is_open or first.has_failed)
            self.routes = None if is_blocked else self._cloud.wait_condition(f"{prefix}-{ROUTES_STACK_SUFFIX}")
        except ServiceError:
            self._retry_at = time.monotonic() + RETRY_SECONDS
            raise
        self._seen.save(self._seen.ids | {wait.stack_id for wait in (self.instances, self.routes) if wait})

    def _delete_abandoned(self, in_state: list[str]) -> None:
        """Delete the stacks of killed attempts. CloudFormation accepts the call for one that is already deleted."""
        for stack_id in sorted(self._seen.ids.difference(in_state)):
            try:
                self._cloud.delete_stack(stack_id)
            except ServiceError as error:
                if error.is_transient:
                    raise
                fix = f"aws cloudformation delete-stack --stack-name {stack_id}"
                print(f"The stack of an interrupted apply may be left, because {error}. Run `{fix}`.")
        self._seen.save(set())

    @property
    def is_open(self) -> bool:
        """Whether `terraform apply` is waiting."""
        return any(each and each.is_open for each in (self.instances, self.routes))

    @property
    def is_over(self) -> bool:
        """Whether nothing is left to signal: waiting is disabled, the first wait has failed, or both have ended."""
        if not self._timeout or self.has_receipt or (self.instances and self.instances.has_failed):
            return True
        return self.routes is not None and not self.routes.is_open

    def explain_errors(self) -> None:
        """Give this round's AWS errors as the reason if a wait is about to time out."""
        for wait in (self.instances, self.routes):
            if wait and self.needs_answer(wait):
                with self._errors.tolerated():
                    self.answer(wait, self._errors.current)

    def needs_answer(self, wait: WaitCondition | None) -> bool:
        return wait is not None and wait.is_open and wait.stack_id not in self._signaled

    def fail(self, reason: str) -> None:
        for wait in (self.instances, self.routes):
            if wait and wait.is_open and f"{wait.stack_id} failed" not in self._signaled:
                self._cloud.signal(wait, f"{self._host}-error", reason)  # a second signal with one ID is ignored
                self._signaled |= {wait.stack_id, f"{wait.stack_id} failed"}

    def answer(self, wait: WaitCondition, missing: list[str], explain: Callable[[], list[str]] = list) -> None:
        """Signal success if nothing is missing, or a failure if time is running out."""
        limit = self._timeout - TIMEOUT_MARGIN_SECONDS
        if wait is self.routes:
            limit = min(limit, ROUTES_TIMEOUT_SECONDS)
        if not missing:
            self._cloud.signal(wait, self._host)
            self._signaled.add(wait.stack_id)
        elif time.time() - wait.since > limit:
            self.fail(f"Not ready after {limit / 60:.0f} minutes: {'; '.join([*explain(), *missing])}")
