# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which configuration a NAT instance follows during a Terraform rollout, and its next step. No I/O.

A rollout brings a new revision of the configuration to all instances after `terraform apply`. Each instance decides for
itself, from the status reports that all instances publish in S3. steps.py runs the chosen step.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable
from dataclasses import dataclass
from typing import NamedTuple

from rollout import layout, readiness
from rollout.model import ACTIVE, APPLIED, CHECKED, PREPARED, Config, Failure, Layout, Report, Target, WaitCondition

MAX_ATTEMPTS = 2  # attempts before a step counts as failed; a locked package database or a busy cluster is transient


class Step(enum.Enum):
    """An action of an instance. The value appears as the activity in the instance's report."""

    IDLE = "up to date"
    WAIT = "waiting"
    JOIN = "joining the cluster"
    PREPARE_TO_JOIN = "preparing to join the cluster"
    ADOPT = "recording a revision that changes nothing here"
    APPLY_IN_TURN = "applying a change"  # one instance at a time, under the cluster-wide lock
    APPLY = "applying the configuration"
    FAIL_BACK = "taking its own egress IP back"
    CHECK = "checking a change"
    PREPARE = "changing its routing"
    STOP = "stopping the cluster to renumber the nodes"
    LEAVE = "leaving the cluster"
    CUT_OVER = "moving the egress IPs and routes to the cluster"
    REPLACE = "handing over, to be replaced"
    DISCARD = "terminating, because it is outdated and not in use"


class Decision(NamedTuple):
    """The next step of an instance."""

    step: Step
    reason: str = ""  # with Step.WAIT: what the instance is waiting for


@dataclass(frozen=True)
class ClusterView:
    """One instance's view of the cluster. `reports` has the report of each live instance, including this one."""

    host: str  # this instance's node name
    reports: dict[str, Report]  # by node name
    target: Target  # the configuration to reach
    known_members: list[str]  # node names in the last working configuration
    unconverted: list[str]  # peers that have yet to run this version of the program
    needs_cutover: bool = False  # an egress IP is elsewhere, and may be taken now

    @property
    def own(self) -> Report:
        return self.reports[self.host]

    @property
    def peers(self) -> list[str]:
        return [name for name in layout.names(self.target.layout) if name != self.host]

    @property
    def is_removed(self) -> bool:
        return self.host not in layout.names(self.target.layout)

    def behind(self, stage: int, names: Iterable[str]) -> list[str]:
        """Return those of the named instances that have not completed a stage, or are gone."""
        return [name for name in names if name not in self.reports or self.reports[name].progress(self.target) < stage]

    def in_order(self) -> list[str]:
        """Return all instances, the active ones last."""
        active = {name for name, report in self.reports.items() if report.role == ACTIVE}
        return sorted(layout.names(self.target.layout), key=lambda name: name in active)

    def next_to_replace(self) -> str:
        """Return the first outdated instance, or an empty string."""
        return next((name for name in self.in_order() if name in self.reports and self.reports[name].outdated), "")


def is_rejected(desired: Config, failure: Failure, wait: WaitCondition | None) -> bool:
    """Return whether the desired revision has failed. Another `terraform apply` is another attempt."""
    is_new_attempt = wait is not None and wait.is_open and wait.stack_id != failure.attempt
    return failure.revision == desired.revision and not is_new_attempt


def follows_last_good(
    host: str, reports: dict[str, Report], desired: Target, last_good: Target, rejected: bool, errors: int
) -> bool:
    """Return whether to follow the last working configuration instead of the desired one.

    errors: how often in a row this instance has failed.
    """
    others = [report for name, report in reports.items() if name != host]
    # Once an instance has other members, going back would be as risky as going on.
    if desired.layout != last_good.layout and any(report.layout == desired.layout for report in reports.values()):
        return False
    if rejected:
        return True
    if reports[host].layout or host not in layout.names(last_good.layout):
        return False
    if any(report.progress(desired) >= PREPARED for report in others):
        return False
    # The old configuration may refer to something that is gone, so a new instance tries both in turns.
    return errors // MAX_ATTEMPTS % 2 == 0


def next_step(view: ClusterView) -> Decision:
    """Return the step that brings this instance closer to the target configuration."""
    own, target = view.own, view.target
    if own.outdated and not own.layout and own.role != ACTIVE:
        return Decision(Step.DISCARD)
    if view.is_removed:
        return _leave(view)
    if not own.layout:
        return _join(view)
    if own.layout != target.layout:
        return _change_together(view)
    if own.applied != target.config.revision:
        return Decision(Step.ADOPT) if own.digest == target.digest else _change_in_turn(view)
    if own.digest != target.digest:
        return Decision(Step.APPLY)
    if own.outdated:
        return _replace(view)
    return _cut_over(view) if view.needs_cutover else Decision(Step.IDLE)


def _join(view: ClusterView) -> Decision:
    """Start only when the others know this instance. Otherwise it would be a cluster of its own, and take addresses."""
    differing = [name for name, report in view.reports.items() if report.layout not in ([], view.target.layout)]
    remaining = [name for name in view.known_members if name in view.peers]
    unaware = view.behind(APPLIED, remaining) if view.host not in view.known_members else []
    awaited = sorted({*differing, *unaware, *view.unconverted})
    if not awaited:
        return Decision(Step.JOIN)
    if view.own.progress(view.target) < PREPARED:
        return Decision(Step.PREPARE_TO_JOIN)
    return _wait_for(awaited, "to apply the new list of members")


def _leave(view: ClusterView) -> Decision:
    """Leave before the others drop this node. Otherwise it would be a cluster of its own, and take addresses.

    Terraform terminates a removed instance first, unless a caller has passed create_before_destroy on to the module.
    """
    if view.own.progress(view.target) < PREPARED and not view.behind(PREPARED, view.peers):
        return Decision(Step.LEAVE)
    return Decision(Step.WAIT, "the configuration does not include this instance")


def _change_together(view: ClusterView) -> Decision:
    progress = view.own.progress(view.target)
    if progress < CHECKED:
        # The standby of an egress IP may change, so it must not hold that address.
        return Decision(Step.FAIL_BACK if readiness.is_failed_over(view.own.status, view.host) else Step.CHECK)
    behind = view.behind(progress, view.peers)
    if behind:
        return _wait_for(behind, "to get ready for the change of members or addresses")
    if progress < PREPARED:
        layouts: list[Layout] = [report.layout for report in view.reports.values()]
        must_stop = any(layout.needs_restart(each, view.target.layout) for each in layouts)
        return Decision(Step.STOP if must_stop else Step.PREPARE)
    removed = [name for name in readiness.online(view.own.status) if name not in layout.names(view.target.layout)]
    return _wait_for(removed, "to leave the cluster") if removed else Decision(Step.APPLY)


def _unchecked(view: ClusterView) -> list[str]:
    """Return the active instance of a floating ENI, until it has checked that a new release would forward there."""
    config = view.target.config
    if config.hand_over or layout.homes(view.target.layout):
        return []
    active = [name for name, report in view.reports.items() if report.role == ACTIVE]
    return view.behind(CHECKED, [name for name in active if view.reports[name].collection != config.collection_version])


def _change_in_turn(view: ClusterView) -> Decision:
    if unchecked := _unchecked(view):
        return Decision(Step.CHECK) if view.host in unchecked else _wait_for(unchecked, "to check the new release")
    order = view.in_order()
    behind = view.behind(APPLIED, order[: order.index(view.host)])
    return _wait_for(behind, "to apply the change first") if behind else Decision(Step.APPLY_IN_TURN)


def _replace(view: ClusterView) -> Decision:
    behind = view.behind(APPLIED, view.peers)
    if behind:
        return _wait_for(behind, "to apply the change")
    first = view.next_to_replace()
    if first != view.host:
        return _wait_for([first], "to be replaced first")
    unready = [name for name in view.peers if not readiness.is_in_service(name, view.reports[name], view.own.status)]
    return _wait_for(unready, "to be able to take over") if unready else Decision(Step.REPLACE)


def _cut_over(view: ClusterView) -> Decision:
    unready = readiness.unready_instances(view.target, view.reports, view.own.status)
    if unready:
        return _wait_for(unready, "to be ready for the cutover")
    first = layout.names(view.target.layout)[0]
    return Decision(Step.CUT_OVER) if view.host == first else _wait_for([first], "to make the cutover")


def _wait_for(names: Iterable[str], what: str) -> Decision:
    return Decision(Step.WAIT, f"waiting for {' and '.join(names)} {what}")
