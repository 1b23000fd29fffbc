# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict from a snapshot whether a node would take over. No I/O."""

from __future__ import annotations

from evernat.health import egress, nat64, unready

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.health.snapshot import Snapshot

JOINING_SECONDS = 30.0  # time for a rejoining node to start its watcher and receive all connections


def is_joining(snapshot: Snapshot, name: str) -> bool:
    """Return whether a node has just rejoined and is still catching up."""
    host = snapshot.cluster.hosts.get(name) if snapshot.cluster else None
    if host is None or host.leaves:
        return False
    return host.joins or (host.online and host.joined is not None and 0 <= snapshot.at - host.joined < JOINING_SECONDS)


def would_take_over(snapshot: Snapshot, name: str) -> bool:
    """Return whether a node is active, or would become so and has the filter, translator and ENI to forward.

    Such a node need not be ready. After a path failure, for example, only a switchover to it shows whether it works.
    """
    is_active = snapshot.cluster is not None and name == snapshot.cluster.holder
    drops_traffic = (
        egress.is_stalled(snapshot, name) or unready.why_unfit(snapshot, name) or nat64.would_be_lost(snapshot, name)
    )
    return would_start(snapshot, name) and (is_active or not drops_traffic)


def would_start(snapshot: Snapshot, name: str) -> bool:
    """Return whether a node is active, or would take over if the active node were lost now.

    Pacemaker's scheduler decides that, with two additions: a node without a watcher would stay barred, and EC2 may
    refuse the failover. The latter is known only for this node.
    """
    pair = snapshot.cluster
    if pair is None or name not in pair.hosts:
        return False
    if name == pair.holder:
        return True
    host = pair.hosts[name]
    is_refused = name == snapshot.name and bool(snapshot.ec2 or snapshot.waits_for_ec2 or snapshot.is_holding_off)
    return pair.takers.get(name, False) and host.watches and not host.leaves and not is_refused
