# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the agents' list of pending egress IPs and routes current. cutover.py describes a cutover."""

from __future__ import annotations

from evernat.pacemaker import maintenance
from evernat.pacemaker.names import Service
from evernat.state import cutover as marker
from rollout import clients, cutover
from rollout.cloud import Cloud
from rollout.model import Target
from rollout.node import StoredIds
from rollout.waits import WaitConditions


class CutoverTracker:
    """Distinguishes an address that has yet to arrive from one that the cluster has lost, which is drift."""

    def __init__(self, cloud: Cloud, waits: WaitConditions) -> None:
        self._cloud, self._waits = cloud, waits
        self._arrived = StoredIds("arrived")  # the egress IPs that the cluster has had since the last rollout
        self.awaited: list[str] = []  # the egress IPs that need a cutover

    def update(self, target: Target, vpc: clients.Vpc, is_settled: bool) -> bool:
        """Mark the pending addresses and routes. Return whether a cutover is needed and allowed.

        Another NAT loses its address only while `apply` waits. The same holds for any cutover in maintenance mode.
        """
        holders = self._read_holders(target, is_settled)
        if pending := cutover.pending_ids(target, holders, vpc):
            marker.begin(pending)
        else:
            marker.end()
        self.awaited, wait = cutover.awaited_addresses(target, holders), self._waits.instances
        if not self.awaited or (wait is not None and wait.is_open):
            return bool(self.awaited)
        nodes = target.config.variables["cluster_nodes"]
        names = (node["name"] for node in nodes if node.get("allocation_id") in self.awaited)
        return not (target.config.take_over or any(maintenance.is_on(Service(name).resource) for name in names))

    def _read_holders(self, target: Target, is_settled: bool) -> dict[str, str]:
        """Return the holders of those egress IPs that may be elsewhere on purpose."""
        waits, wait = self._waits, self._waits.instances
        is_rolling_out = wait.is_open if wait else not (is_settled or waits.has_receipt or waits.routes)
        if is_rolling_out or target.config.hand_over:
            arrived = set()
        elif (wait and wait.has_failed) or marker.pending():
            arrived = self._arrived.ids
        else:
            return {}
        addresses = [each for each in cutover.tables_by_address(target) if each not in arrived]
        holders = self._cloud.holders(addresses) if addresses else {}
        self._arrived.save(arrived | (holders.keys() - cutover.misplaced_addresses(target, holders)))
        return holders
