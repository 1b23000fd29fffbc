# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the switchovers of `evernat move`, and find what would block them. No I/O."""

from __future__ import annotations

from typing import TYPE_CHECKING

from _evernat_core import problems
from evernat.health import fixes, snapshot, takeover, troubles

if TYPE_CHECKING:
    from collections.abc import Sequence
    from typing import Any

    from evernat.health.snapshot import Snapshot

DEFAULT_TIMEOUT = 240  # seconds: the resource's start action may take 180, and the preceding stop 60


class Refused(Exception):
    """The switchover was refused before anything changed."""


class Options:
    """The parsed command-line options."""

    def __init__(self) -> None:
        self.to = self.old = self.service = ""
        self.checks = self.as_json = False
        self.seconds = DEFAULT_TIMEOUT


class Move:
    """One service's switchover from node `old` to node `new`, and its result.

    holder: the currently active node.
    failed: why the switchover failed.
    is_incomplete: the new node is active although the traffic or a route did not arrive, because the rollback failed.
    remark: what the switchover left unchanged or could not verify.
    is_lost: the new node has left the cluster.
    without_nat: downtime in seconds; None if this node is neither of the two and cannot measure it.
    """

    def __init__(self, seen: Snapshot, old: str, new: str) -> None:
        self.seen = seen
        self.old = self.holder = old
        self.new = new
        self.failed = self.remark = ""
        self.is_lost = self.is_incomplete = False
        self.without_nat: float | None = 0.0
        self.phases: dict[str, float] = {}

    def as_data(self) -> dict[str, Any]:
        return {
            "service": self.seen.service.name or None,
            "from": self.old,
            "to": self.new,
            "holder": self.holder,
            "failed": self.failed,
            "remark": self.remark,
            "without_nat": self.without_nat and round(self.without_nat, 1),
            "phases": self.phases,
        }


def plan(snapshots: Sequence[Snapshot], options: Options) -> list[Move]:
    """Return the switchovers that the options ask for, without I/O. Raises Refused if they cannot be planned."""
    first = snapshots[0].cluster
    if first is None:
        raise Refused(f"Pacemaker does not respond on this node: {snapshots[0].no_cluster}. Try another node.")
    hosts = list(snapshot.hosts_of(snapshots))
    for name in filter(None, (options.to, options.old)):
        if name not in hosts:
            raise Refused(f"{name} is not one of the nodes {' and '.join(hosts)}.")
    if options.service not in ("", *(seen.service.name for seen in snapshots)):
        served = " and ".join(seen.service.whom for seen in snapshots)
        raise Refused(f"there is no service {options.service}: this cluster handles {served}.")
    planned = []
    for seen in snapshots:
        holder, home = (seen.cluster.holder, seen.cluster.home) if seen.cluster else ("", "")
        name = seen.service.name
        own = list(seen.cluster.hosts) if seen.cluster else []  # two per service, even in larger clusters
        if not holder:
            worst = next((f"{each.text}. Fix: {each.remedy}" for each in troubles.find(seen)), "")
            raise Refused(f"{worst or f'no node is active for {seen.service.whom}'}.")
        other = next((name for name in own if name != holder), "")
        goes_home = home in own and not (options.old or options.service)
        to = options.to or (home if goes_home else other)
        if options.service and options.service == name and to not in own:
            raise Refused(
                f"{to} is not the standby for {name}: only {' and '.join(own)} can be active for {seen.service.whom}."
            )
        if to in own and to != holder and options.old in ("", holder) and options.service in ("", name):
            planned.append(Move(seen, holder, to))
    return planned


def find_blockers(move: Move, is_drain: bool = False) -> list[str]:
    """Return the problems that would block or revert a switchover, each with its fix. No I/O."""
    seen, new = move.seen, move.new
    takes_over = takeover.would_take_over(seen, new)
    operations = [problems.DRAIN if is_drain else problems.MOVE]
    if not seen.service.overlaps:
        operations.append(problems.ENI_MOVE)
    if not takes_over:  # any problem of an unhealthy node may be the reason
        operations += problems.NEED_HEALTH
    found = []
    for trouble in troubles.find(seen):
        would_revert = trouble.kind == "by-hand" and trouble.host == move.old  # a constraint that prefers that node
        if (trouble.concerns(new) or would_revert) and any(map(trouble.blocks, operations)):
            found.append(f"{trouble.text}. Fix: {trouble.remedy}")
    if seen.cluster and not seen.cluster.accepts_move_requests:
        found.append(f"Pacemaker's rules are from an earlier release. Fix: {fixes.RECONFIGURE[seen.tool]}")
    if found or takes_over:
        return found
    return [f"{new} could not take over {seen.service.whom}: see evernat status there"]


def suggest_drain(snapshots: Sequence[Snapshot], options: Options) -> str:
    """Return an active node to name in --from, preferably this one, or "" if the user has named a node. No I/O."""
    if options.to or options.old or options.service:
        return ""
    active = [seen.cluster.holder for seen in snapshots if seen.cluster]
    return snapshots[0].name if snapshots[0].name in active else active[0]
