# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out from the cluster's state whether a node may be patched, and whether a patched node is ready. No I/O."""

from __future__ import annotations

from typing import TYPE_CHECKING

from _evernat_core import problems
from evernat.health import snapshot, takeover, troubles

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from evernat.health.catalog import Trouble
    from evernat.health.snapshot import Snapshot

OPERATOR_KINDS = ("host-standby", "by-hand")  # somebody is working on the node


def of_cluster(snapshots: Sequence[Snapshot], is_deploying: bool, to_repair: str = "") -> str:
    """Return why no node may begin: a rollout, a migration, a bypass, maintenance mode or lost redundancy.

    to_repair: the standby that goes next, and whose faults are no obstacle.
    """
    if is_deploying or snapshots[0].terraform.is_busy:
        return "a deployment is in progress"

    def counts(trouble: Trouble) -> bool:
        return not to_repair or trouble.host != to_repair or trouble.kind in OPERATOR_KINDS

    others = [name for name in snapshot.hosts_of(snapshots) if name != to_repair]
    return next(_problems(snapshots, others, counts), "")


def of_this_node(snapshots: Sequence[Snapshot]) -> str:
    """Return why this node could not carry traffic now."""
    name = snapshots[0].name

    def counts(trouble: Trouble) -> bool:
        return trouble.host == name and trouble.kind != "path-failed"  # a switchover is the test that ends it

    return next(_problems(snapshots, [name], counts), "")


def active_nodes(snapshots: Sequence[Snapshot]) -> set[str]:
    here = {seen.name for seen in snapshots if seen.here}
    return here | {seen.cluster.holder for seen in snapshots if seen.cluster and seen.cluster.holder}


def _problems(snapshots: Sequence[Snapshot], names: Sequence[str], counts: Callable[[Trouble], bool]) -> Iterator[str]:
    if any(seen.cluster is None for seen in snapshots):
        yield "Pacemaker does not respond"
    for trouble in troubles.find_all(snapshots):
        if trouble.blocks(problems.WINDOW) and counts(trouble):
            yield trouble.text
    for seen in snapshots:
        for name in names:
            if seen.cluster and name in seen.cluster.hosts and not takeover.would_take_over(seen, name):
                yield f"{name} could not take over {seen.service.whom}"
