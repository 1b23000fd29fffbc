# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what a round of the rollout loop does besides choosing a step, which decisions.py does. No I/O."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace

from rollout import clients, decisions, layout, nat64, readiness
from rollout.bans import Ban
from rollout.decisions import MAX_ATTEMPTS, ClusterView, Decision, Step
from rollout.model import APPLIED, IN_SERVICE, PENDING_WAIT, Config, Failure, LastGood, Report, Target, WaitCondition


@dataclass
class Attempt:
    """What has happened on this instance during one attempt to apply a revision."""

    key: str = ""
    errors: int = 0  # steps that have failed in a row
    last_error: str = ""
    has_failed_back: bool = False

    @property
    def has_failed(self) -> bool:
        return self.errors >= MAX_ATTEMPTS


def current_attempt(last: Attempt, desired: Config, wait: WaitCondition | None) -> Attempt:
    """Return a new attempt for a new revision or another `terraform apply`, and otherwise the last one."""
    key = f"{desired.revision} {wait.stack_id if wait else ''}"
    return last if key == last.key else Attempt(key)


def build_target(config: Config, last_good: LastGood, vpc: clients.Vpc, earlier: Config | None = None) -> Target:
    """Complete Terraform's configuration with the running cluster's node order and the VPC's client networks.

    earlier: the last working configuration, if it is another one.
    """
    nodes = layout.arrange(config.variables["cluster_nodes"], last_good.layout)
    given, former = {**config.variables, "cluster_nodes": nodes}, earlier.variables["cluster_nodes"] if earlier else ()
    resolved = clients.resolve(given, vpc, last_good.route_table_ids, config.shared_client_cidrs, former)
    return Target(config, nat64.with_clients(resolved, given, vpc, former), layout.describe(nodes))


def fallback_config(earlier: Config, desired: Config) -> Config:
    """Return the last working configuration. It hands over if the desired one does, so that no refusal stops that."""
    return replace(earlier, hand_over=True, take_over=False) if desired.hand_over else earlier


def live_reports(published: Mapping[str, Report], now: float) -> dict[str, Report]:
    return {name: report for name, report in published.items() if report.expires > now}


def choose_step(view: ClusterView, desired: Config, is_rejected: bool) -> Decision:
    """Return the next step. A rejected change is not repeated, even if there is no earlier one to return to."""
    decision = decisions.next_step(view)
    if is_rejected and view.target.config is desired and decision.step is Step.APPLY_IN_TURN:
        return Decision(Step.WAIT, "the last change has failed")
    if decision.step not in (Step.IDLE, Step.WAIT) and readiness.is_patching(view.own.status):
        return Decision(Step.WAIT, "waiting for the maintenance window to finish an instance")
    return decision


def only_waits_for_peers(view: ClusterView) -> bool:
    """Return whether this instance is in service while a peer is busy or gone."""
    is_peer_busy = any(name not in view.reports or view.reports[name].is_busy() for name in view.peers)
    return is_peer_busy and view.own.lifecycle == IN_SERVICE


def failure_to_signal(host: str, attempt: Attempt, rejection: Failure | None, blocking_bans: list[Ban]) -> str:
    """Return the reason with which a waiting `terraform apply` fails, or an empty string.

    Only the banned instance reports a ban, because its peers may not know yet that it is about to be replaced.
    """
    if rejection:
        return f"{rejection.host}: {rejection.reason}"
    if attempt.has_failed:
        return f"{host}: {attempt.last_error}"
    return " ".join(ban.explain() for ban in blocking_bans if ban.host == host)


def new_last_good(view: ClusterView, desired: Config) -> LastGood | None:
    """Return the desired configuration as the last working one, once all instances have applied it."""
    target = view.target
    if target.config is not desired or view.behind(APPLIED, layout.names(target.layout)):
        return None
    if any(report.digest != target.digest for report in view.reports.values()):
        return None
    return LastGood(target.config.version, target.layout, clients.route_table_ids(target.variables))


def has_work_left(decision: Decision, own: Report, are_waits_over: bool) -> bool:
    """Return whether an instance that takes no step now expects to take one, or to signal a wait."""
    return decision.step is Step.WAIT or not are_waits_over or own.lifecycle != IN_SERVICE


def is_launching(own: Report) -> bool:
    """Return whether the launch lifecycle hook may be waiting. The first two states remain if later reads fail."""
    return own.lifecycle in ("", "Pending", PENDING_WAIT)


def counts_as_failure(step: Step) -> bool:
    """Return False for a switchover: a refused one has changed nothing, and is tried again until the wait is over."""
    return step not in (Step.FAIL_BACK, Step.REPLACE)


def rejects_revision(attempt: Attempt, own: Report, target: Target, desired: Config) -> bool:
    """Return whether this instance has failed to change to the desired revision."""
    return attempt.has_failed and target.config is desired and own.applied != desired.revision
