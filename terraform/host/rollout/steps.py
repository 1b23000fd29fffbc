# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the steps of a Terraform rollout on a NAT instance, such as joining the cluster or applying a change.

decisions.py defines the steps and chooses the next one. Each step receives a `Target`, the configuration to apply.
A step that fails raises CommandError, OSError or ValueError.
"""

from __future__ import annotations

import time
from collections.abc import Collection

from evernat.state import change_marker
from rollout import cutover, layout, readiness
from rollout.cloud import Cloud
from rollout.commands import CommandError
from rollout.decisions import Step
from rollout.errors import ServiceError, with_retries
from rollout.model import CHECKED, PREPARED, Json, Report, Target
from rollout.node import Node
from rollout.packages import Packages
from rollout.store import Store

RECOVERY_TIMEOUT_SECONDS = 180.0  # time limit after a change for the instance to be ready for a failover again
SETTLE_SECONDS = 3.0  # pause after a change or a switchover, and between status checks


class Steps:
    """The implementation of each `Step`. A step records its result in `report`, which the peers read from S3."""

    def __init__(self, host: str, report: Report, node: Node, store: Store, cloud: Cloud, packages: Packages) -> None:
        self._host, self._report = host, report
        self._node, self._store, self._cloud, self._packages = node, store, cloud, packages

    def run(self, step: Step, target: Target) -> None:
        {
            Step.JOIN: self._join,
            Step.PREPARE_TO_JOIN: self._prepare_to_join,
            Step.ADOPT: self._record,  # the new configuration changes nothing on this instance
            Step.APPLY_IN_TURN: self._apply_in_turn,  # one instance at a time
            Step.APPLY: self._apply,
            Step.FAIL_BACK: lambda _target: self._node.fail_back(),
            Step.CHECK: self._check,
            Step.PREPARE: self._prepare,  # change this instance's routing
            Step.STOP: self._stop,  # stop the cluster to renumber its nodes
            Step.LEAVE: self._leave,
            Step.CUT_OVER: self._cut_over,
            Step.REPLACE: self._replace,
            Step.DISCARD: lambda _target: self._cloud.terminate(),
        }[step](target)

    def _join(self, target: Target) -> None:
        self._install(target)
        try:
            with_retries(lambda: self._free_misplaced_addresses(target))
        except (CommandError, ServiceError) as error:  # a working instance matters more
            print(f"An Elastic IP of a removed zone may remain on this instance: {error}", flush=True)
        self._apply(target)
        self._packages.end_fallback()
        self._node.allow_serving_alone()

    def _prepare_to_join(self, target: Target) -> None:
        self._install(target)
        self._node.configure(target, "--tags", "router")
        self._complete(PREPARED, target)

    def _install(self, target: Target) -> None:
        self._packages.install_ansible()
        self._node.attach_interface(target)

    def _apply_in_turn(self, target: Target) -> None:
        """Apply a change, and count it as applied only if the instance could take over afterwards."""
        self._configure(target)
        deadline = time.monotonic() + RECOVERY_TIMEOUT_SECONDS
        while True:
            time.sleep(SETTLE_SECONDS)
            status = self._node.status()
            # A cluster that hands over has given up the permissions for a failover.
            if readiness.could_take_over(status, self._host) or target.config.hand_over:
                break
            if time.monotonic() > deadline:
                problems = " ".join(readiness.problems(status))
                raise CommandError("evernat", f"With this change, the instance could not take over. {problems}")
        self._record(target)

    def _apply(self, target: Target) -> None:
        """Apply a configuration. If a call after the playbook fails, the next attempt resumes with that call."""
        if self._node.load_checkpoint() != target.digest:
            self._configure(target)
            self._node.save_checkpoint(target.digest)
        before = self._report.layout
        if before not in ([], target.layout):
            readdressed = layout.readdressed(before, target.layout)
            in_use = [node["allocation_id"] for node in before if node["name"] in readdressed]  # until the cutover
            self._free_misplaced_addresses(target, in_use)
        self._record(target)

    def _configure(self, target: Target) -> None:
        # Until the cluster knows a newly routed table, a failover would not move it. So that change is kept short.
        is_same_revision = bool(self._report.digest) and self._report.applied == target.config.revision
        only_tables = is_same_revision and self._node.differs_only_in_route_tables(target)
        options = ["--tags", "cluster"] if only_tables else ["--skip-tags", "verify"]
        if not self._report.layout:
            options += ["--extra-vars", "__cluster_is_replacement=true"]
        self._begin_change()
        self._node.configure(target, *options)

    def _check(self, target: Target) -> None:
        self._node.configure(target, "--tags", "check")
        self._complete(CHECKED, target)

    def _prepare(self, target: Target) -> None:
        self._begin_change()
        remaining = layout.homes(target.layout)
        self._node.stop_services([home for home in layout.homes(self._report.layout) if home not in remaining])
        if self._report.collection != target.config.collection_version:
            # The monitor of an earlier release stops a service whose NAT rules have another egress IP.
            self._node.suspend_services(layout.readdressed(self._report.layout, target.layout))
        self._node.configure(target, "--tags", "router")
        self._complete(PREPARED, target)

    def _stop(self, target: Target) -> None:
        self._begin_change()
        self._node.stop_cluster()
        self._complete(PREPARED, target)

    def _leave(self, target: Target) -> None:
        self._begin_change()
        self._node.leave_cluster()
        self._complete(PREPARED, target)

    def _replace(self, _target: Target) -> None:
        """Switch over and terminate this instance. Its replacement releases the cluster-wide lock."""
        change_marker.begin()  # no failback until the shutdown
        try:
            self._node.hand_over()
            time.sleep(SETTLE_SECONDS)
            self._node.require_drained()  # a peer may have failed since the decision
            self._cloud.terminate()
        except Exception:
            change_marker.end()
            raise

    def _cut_over(self, target: Target) -> None:
        holders, vpc = self._cloud.holders(cutover.tables_by_address(target)), self._cloud.vpc(target.config.vpc_id)
        self._cloud.cut_over(cutover.plan(target, holders, vpc, self._node.status()))
        time.sleep(SETTLE_SECONDS)

    def _free_misplaced_addresses(self, target: Target, keep: Collection[str] = ()) -> None:
        """Disassociate egress IPs that do not belong where they are on this instance's ENI, as after a zone's removal.

        Such an address blocks a private address and its own release, and the agents would not take it.
        """
        interface_id = self._own(target.variables["cluster_nodes"]).get("interface_id")
        wanted = layout.associations(target.layout, self._host)
        for address in self._cloud.addresses_on(interface_id) if interface_id else ():
            allocation_id = address["AllocationId"]
            if (allocation_id, address["PrivateIpAddress"]) not in wanted and allocation_id not in keep:
                try:
                    self._cloud.disassociate(address["AssociationId"])
                except ServiceError as error:
                    if error.is_transient:
                        raise
                    fix = f"aws ec2 disassociate-address --association-id {address['AssociationId']}"
                    problem = f"The Elastic IP {address['PublicIp']} of a removed zone is still in use ({error.code})"
                    raise CommandError("ec2", f"{problem}. Run `{fix}`, and apply again.") from error

    def _own(self, nodes: list[Json]) -> Json:
        return next(node for node in nodes if node["name"] == self._host)

    def _begin_change(self) -> None:
        """Record that the instance matches no target, in case the change is interrupted, and suspend failback."""
        change_marker.begin()
        self._node.save_checkpoint("")
        self._report.digest = ""
        self._node.save_report(self._report)

    def _complete(self, stage: int, target: Target) -> None:
        self._report.stage, self._report.stage_of = stage, target.config.revision

    def _record(self, target: Target) -> None:
        report = self._report
        report.applied, report.digest, report.layout = target.config.revision, target.digest, target.layout
        report.stage, report.stage_of, report.collection = 0, "", target.config.collection_version
        self._node.record_applied(target.variables)
        self._node.save_checkpoint("")
        change_marker.end()
