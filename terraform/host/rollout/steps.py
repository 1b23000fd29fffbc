# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the steps of a Terraform rollout on a NAT instance, such as joining the cluster or applying a change.

decisions.py defines the steps and chooses the next one. Each step receives a `Target`, the configuration to apply.
A step that fails raises CommandError, ApiError, OSError or ValueError.
"""

from __future__ import annotations

import contextlib
import time

from _evernat_core.api import ApiError
from evernat.state import change_marker
from rollout import layout, readiness
from rollout.cloud import Cloud
from rollout.commands import CommandError
from rollout.decisions import Step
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
            Step.REPLACE: self._replace,
            Step.DISCARD: lambda _target: self._cloud.terminate(),
        }[step](target)

    def _join(self, target: Target) -> None:
        self._install(target)
        with contextlib.suppress(CommandError):  # a working instance matters more
            self._free_misplaced_addresses(target)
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
        try:
            self._configure(target)
            deadline = time.monotonic() + RECOVERY_TIMEOUT_SECONDS
            while True:
                time.sleep(SETTLE_SECONDS)
                status = self._node.status()
                if readiness.could_take_over(status, self._host):
                    break
                if time.monotonic() > deadline:
                    problems = " ".join(readiness.problems(status))
                    raise CommandError("evernat", f"With this change, the instance could not take over. {problems}")
            self._record(target)
        finally:
            self._store.end_turn()

    def _apply(self, target: Target) -> None:
        self._configure(target)
        if self._report.layout not in ([], target.layout):
            self._node.forget_connections_of_former_addresses(target)
            self._free_misplaced_addresses(target)
        self._record(target)

    def _configure(self, target: Target) -> None:
        # Until the cluster knows a newly routed table, a failover would not move it. So that change is kept short.
        is_same_revision = bool(self._report.digest) and self._report.applied == target.config.revision
        only_tables = is_same_revision and self._node.differs_only_in_route_tables(target)
        self._begin_change()
        self._node.configure(target, *(("--tags", "cluster") if only_tables else ("--skip-tags", "verify")))

    def _check(self, target: Target) -> None:
        self._node.configure(target, "--tags", "check")
        self._complete(CHECKED, target)

    def _prepare(self, target: Target) -> None:
        self._begin_change()
        remaining = layout.homes(target.layout)
        self._node.stop_services([home for home in layout.homes(self._report.layout) if home not in remaining])
        # With the new NAT rules, a monitor that still expects the old egress IP would fail and stop the service.
        self._node.suspend_services(layout.readdressed(self._report.layout, target.layout))
        self._swap_own_address(target)
        self._node.configure(target, "--tags", "router")
        self._node.forget_connections_of_former_addresses(target)
        self._complete(PREPARED, target)

    def _stop(self, target: Target) -> None:
        self._begin_change()
        self._node.stop_cluster()
        self._swap_own_address(target)
        self._complete(PREPARED, target)

    def _replace(self, _target: Target) -> None:
        """Switch over and terminate this instance. Its replacement releases the cluster-wide lock."""
        try:
            self._node.hand_over()
            time.sleep(SETTLE_SECONDS)
            self._cloud.terminate()
        except BaseException:
            self._store.end_turn()
            raise

    def _swap_own_address(self, target: Target) -> None:
        """Put a new egress IP in place of the old one in a single call, so that clients have NAT throughout."""
        if self._host in layout.readdressed(self._report.layout, target.layout):
            new = self._own(target.layout)
            interface_id = self._own(target.variables["cluster_nodes"])["interface_id"]
            self._cloud.associate(new["allocation_id"], interface_id, new["addresses"][self._host])

    def _free_misplaced_addresses(self, target: Target) -> None:
        """Disassociate egress IPs that do not belong where they are on this instance's ENI, as after a zone's removal.

        Such an address blocks a private address and its own release, and the agents would not take it.
        """
        interface_id = self._own(target.variables["cluster_nodes"]).get("interface_id")
        wanted = layout.associations(target.layout, self._host)
        for address in self._cloud.addresses_on(interface_id) if interface_id else ():
            if (address["AllocationId"], address["PrivateIpAddress"]) not in wanted:
                try:
                    self._cloud.disassociate(address["AssociationId"])
                except ApiError as error:
                    fix = f"aws ec2 disassociate-address --association-id {address['AssociationId']}"
                    problem = f"The Elastic IP {address['PublicIp']} of a removed zone is still in use ({error.code})"
                    raise CommandError("ec2", f"{problem}. Run `{fix}`, and apply again.") from error

    def _own(self, nodes: list[Json]) -> Json:
        return next(node for node in nodes if node["name"] == self._host)

    def _begin_change(self) -> None:
        """Record that the instance matches no target, in case the change is interrupted, and suspend failback."""
        change_marker.begin()
        self._report.digest = ""
        self._node.save_report(self._report)

    def _complete(self, stage: int, target: Target) -> None:
        self._report.stage, self._report.stage_of = stage, target.config.revision

    def _record(self, target: Target) -> None:
        report = self._report
        report.applied, report.digest, report.layout = target.config.revision, target.digest, target.layout
        report.stage, report.stage_of = 0, ""
        self._node.record_applied(target.variables)
        change_marker.end()
