# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explain why a standby could not take over, for the problem kind `unready`. No I/O."""

from __future__ import annotations

from evernat.health.catalog import Trouble
from evernat.state.findings import UNREADY

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Cluster

PREFIX = f"{UNREADY}: "  # of the monitor's message on a node whose ENI is unfit


def why_unfit(snapshot: Snapshot, name: str) -> str:
    """Return why a standby's own ENI could not carry client traffic, or ""."""
    if name == snapshot.name:
        return "; ".join(snapshot.unfit)
    host = snapshot.cluster.hosts.get(name) if snapshot.cluster else None
    return host.monitor_message.partition(PREFIX)[2] if host and host.online else ""


def unfit(name: str, reason: str, remedy: str) -> Trouble:
    return Trouble(UNREADY, name, f"{name} could not carry client traffic: {reason}", remedy)


def unscheduled(name: str, pair: Cluster, snapshot: Snapshot) -> Trouble:
    """Describe a node to which a simulated failover did not move the service."""
    if name not in pair.takers and snapshot.is_run_full:
        message = f"a failover to {name} could not be checked, because /run is full on {snapshot.name}"
        return Trouble(UNREADY, name, message, f"free up space in /run on {snapshot.name}")
    why = f"would not start {pair.service.what} there" if name in pair.takers else "did not respond in time"
    return Trouble(UNREADY, name, f"{name} could not take over: Pacemaker {why}")
