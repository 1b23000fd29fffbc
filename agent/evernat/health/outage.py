# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explain why no node of the NAT cluster is active. No I/O.

troubles.py reports such an outage as a problem (`Trouble`) of the kind `unserved`. This module finds its cause among
the other problems and copies that problem's message and fix, so that the person on call does not have to search.
"""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection, Sequence

    from evernat.health.catalog import Trouble
    from evernat.pacemaker.cluster import Cluster


ENABLE_FIX = "run crm_resource --resource {resource} --meta --delete-parameter target-role"
WAIT_FIX = "wait: a failover takes a few seconds; after a minute, crm_mon -1rf shows what Pacemaker waits for"
RETRY_FIX = "fix this reason; Pacemaker retries within a minute"
# Kinds of problems that keep all nodes, or one node, from becoming active. Those that one command fixes come first.
CLUSTER_CAUSES = ("maintenance", "fencing")
# by-hand: a manual location constraint. ec2: EC2 refuses calls or is unreachable. failed: a resource action failed.
# watcher: the daemon that probes the peer is not working. unready: any other cause.
NODE_CAUSES = ("host-standby", "by-hand", "ec2", "failed", "watcher", "unready", "host-lost")


def explain(trouble: Trouble, pair: Cluster, ready: Sequence[str], known: Collection[Trouble]) -> None:
    """Complete the message and set the fix of `trouble`, the problem that reports the outage.

    pair: the cluster's state. Its `service` is the ENI or Elastic IP that has no active node.
    ready: the nodes that could take over.
    known: all other problems.
    """
    summary = trouble.message
    starting = pair.step.host if pair.step and pair.step.task == "start" else ""
    blocking = [each for each in known if each.host in pair.hosts and pair.hosts[each.host].failed_stop]
    cause = _first(CLUSTER_CAUSES, known, pair) or _first(("failed",), blocking, pair)
    if pair.is_disabled:
        trouble.message = f"{summary}: the resource {pair.service.resource} is disabled"
        trouble.remedy = ENABLE_FIX.format(**vars(pair.service))
    elif cause is None and (starting or ready):
        trouble.message = (
            f"{summary} yet: {f'{starting} is taking over' if starting else f'{_either(ready)} will take over'}"
        )
        trouble.remedy = WAIT_FIX
        _add_last_try(trouble, pair, [starting] if starting else ready)
    else:
        cause = cause or _first(NODE_CAUSES, known, pair)
        trouble.message = f"{summary}, because {_as_clause(cause)}" if cause else f"{summary}: no node may take over"
        trouble.remedy = cause.remedy if cause else ""
    trouble.passes = trouble.remedy in (WAIT_FIX, "")  # whether the outage may end by itself


def _as_clause(reason: Trouble) -> str:
    """Return a problem's message for use inside a sentence. A node's own problems have its name as a label."""
    label, _unused, text = reason.message.partition(": ")
    return f"{label} reports: {text}" if label == reason.host else reason.message


def _add_last_try(trouble: Trouble, pair: Cluster, candidates: Sequence[str]) -> None:
    """Append the last failed start, which may repeat for as long as its cause persists."""
    for name in candidates:
        for why in list(pair.hosts[name].failed_starts.values())[-1:]:
            trouble.message += f". The last attempt on {name} failed: {why}"
            trouble.remedy = RETRY_FIX


def _first(kinds: Sequence[str], known: Collection[Trouble], pair: Cluster) -> Trouble | None:
    found = [trouble for trouble in known if trouble.kind in kinds and _blocks_start(trouble, pair)]
    return min(found, key=lambda trouble: kinds.index(trouble.kind), default=None)


def _blocks_start(trouble: Trouble, pair: Cluster) -> bool:
    """Return whether a problem can block a start. A mere node preference or an idle fence device cannot."""
    hosts = {"by-hand": pair.banned, "fencing": pair.fencing}.get(trouble.kind)
    return hosts is None or trouble.host in hosts


def _either(names: Sequence[str]) -> str:
    return " or ".join(names)
