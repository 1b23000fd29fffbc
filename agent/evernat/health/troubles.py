# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the cluster's problems ("troubles") and their fixes from snapshots of its state. No I/O.

`evernat status`, the metrics and the notifications all use this module. _evernat_core/problems.py has the table of
their kinds.
"""

from __future__ import annotations

from _evernat_core.problems import KINDS
from evernat.health import (
    alarms,
    cluster_troubles,
    detours,
    egress,
    local_troubles,
    nat64,
    outage,
    patch_runs,
    remedies,
    stale_settings,
    takeover,
    unready,
    user_data,
)
from evernat.health.catalog import CRITICAL, UNSERVED, Trouble

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from evernat.health.snapshot import Snapshot

# Problem kinds that already explain why a node cannot take over.
NODE_CAUSES = {"host-lost", "host-standby", "by-hand", "failed", "watcher", "ec2", "unready"}
CLUSTER_CAUSES = {"no-quorum", "maintenance"}


def find(snapshot: Snapshot) -> list[Trouble]:
    """Return one service's problems, critical ones first.

    Each kind appears once per node. Local findings take precedence, as they are more detailed than Pacemaker's.
    """
    pair = snapshot.cluster
    if pair:
        known = list(cluster_troubles.find(pair, snapshot))
    else:  # Pacemaker responds only to root, which is not a problem
        known = [Trouble("no-cluster", snapshot.name, _no_cluster([snapshot]))] if snapshot.is_root else []
    found: dict[tuple[str, str], Trouble] = {}
    known += stale_settings.find(snapshot)
    known += detours.find(snapshot)
    known += egress.find(snapshot)
    known += nat64.find(snapshot)
    known += patch_runs.find(snapshot)
    known += alarms.find(snapshot)
    for trouble in (
        *local_troubles.missing_daemons(snapshot),
        *local_troubles.find(snapshot),
        *known,
        *local_troubles.of_rollout(snapshot),
    ):
        found.setdefault((trouble.kind, trouble.host), trouble)
    for trouble in (*_unready(snapshot, list(found.values())), *user_data.find(snapshot)):
        found[trouble.kind, trouble.host] = trouble
    if pair and (UNSERVED, "") in found:
        others = [trouble for trouble in found.values() if trouble.kind != UNSERVED]
        for trouble in others:
            remedies.choose(trouble, snapshot)
        candidates = [name for name in pair.hosts if takeover.would_start(snapshot, name)]
        outage.explain(found[UNSERVED, ""], pair, candidates, others)
    for trouble in found.values():
        remedies.choose(trouble, snapshot)
        patch_runs.mark_if_expected(trouble, snapshot)
    return sorted(found.values(), key=lambda trouble: trouble.level != CRITICAL)


def find_all(snapshots: Sequence[Snapshot]) -> list[Trouble]:
    """Return the problems of all services. A problem that several services share is listed once."""
    found: dict[tuple[str, str, str], Trouble] = {}
    for snapshot in snapshots:
        for trouble in find(snapshot):
            if trouble.kind == "no-cluster" and not snapshot.missing_daemons:
                trouble.message = _no_cluster(snapshots)
            key = trouble.kind, trouble.host, trouble.message
            trouble.service = "" if key in found else snapshot.service.name
            trouble.alone = [*(found[key].alone if key in found else ()), *trouble.alone]
            found[key] = trouble
    return sorted(found.values(), key=lambda trouble: trouble.level != CRITICAL)


def is_ready(snapshot: Snapshot, name: str) -> bool:
    """Return whether a node is active, or is a standby that the clients can rely on."""
    if snapshot.cluster and name == snapshot.cluster.holder:
        return True
    has_problem = any(each.concerns(name) and not KINDS[each.kind].is_ready for each in find(snapshot))
    return takeover.would_take_over(snapshot, name) and not has_problem


def _unready(snapshot: Snapshot, known: Sequence[Trouble]) -> Iterator[Trouble]:
    """Yield a problem for each node that cannot take over for a reason that no other problem explains."""
    pair = snapshot.cluster
    if pair is None or not pair.holder or any(trouble.kind in CLUSTER_CAUSES for trouble in known):
        return
    explained = {trouble.host for trouble in known if trouble.kind in NODE_CAUSES}
    for name in pair.hosts:
        if name not in explained and not takeover.would_start(snapshot, name):
            yield unready.unscheduled(name, pair, snapshot)


def _no_cluster(snapshots: Sequence[Snapshot]) -> str:
    harm = (
        f"It is active for {seen.service.what}, but nothing monitors that."
        if seen.here
        else f"It could not take over {seen.service.what}."
        for seen in snapshots
    )
    return f"Pacemaker does not respond on this node: {snapshots[0].no_cluster}. {' '.join(harm)}"
