# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that this node can be restarted, rebooted or terminated without downtime.

The playbook `upgrade`, the maintenance window and Terraform's rollout call `wait` immediately before they do so,
because a peer can fail at any time after the switchover that drained the node.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from evernat.health import collector, saved_config
from evernat.pacemaker.names import BARRED
from evernat.watcher import decision, heartbeat

if TYPE_CHECKING:
    from collections.abc import Sequence

    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Host

POLL_SECONDS = 1.0
# The verdicts of a standby's watcher whose probes of the active node are unanswered.
SILENT_PEER_CODES = (
    decision.HOLDER,
    decision.RELEASED,
    decision.PEER_DOWN,
    decision.CLAIMED,
    decision.UNKNOWN,
    decision.NO_EC2,
)


def wait(seconds: float) -> str:
    """Return an empty string as soon as this node is drained, or else why it is still needed. Requires root.

    An update may have restarted this node's Pacemaker, which then takes up to a minute to rejoin. The wait ends early
    if this node has taken over.
    """
    end = time.monotonic() + seconds
    while True:
        snapshots = collector.take(is_root=True, pings_members=True)
        reason = why_needed(snapshots)
        if not reason or any(map(_has_taken_over, snapshots)) or time.monotonic() >= end:
            return reason
        time.sleep(POLL_SECONDS)


def why_needed(snapshots: Sequence[Snapshot]) -> str:
    """Return why clients depend on this node or soon may, or an empty string if others carry all traffic. No I/O."""
    for seen in snapshots:
        if seen.here or (seen.cluster and seen.cluster.holder == seen.name):
            return f"it is active for {seen.service.whom}"
    return next(filter(None, map(_why_in_doubt, snapshots)), "")


def is_peer_silent() -> bool:
    """Return whether a watcher on this node gets no reply from the active node. Works without Pacemaker."""
    files = [heartbeat.HEARTBEAT_FILE.format(BARRED + service.suffix) for service in saved_config.saved_services()]
    beats = filter(None, map(heartbeat.read_beat, files))
    return any(beat.code in SILENT_PEER_CODES and abs(beat.age()) < heartbeat.MAX_AGE_SECONDS for beat in beats)


def _has_taken_over(seen: Snapshot) -> bool:
    return seen.here and seen.cluster is not None and seen.cluster.holder == seen.name


def _why_in_doubt(seen: Snapshot) -> str:
    """Return why another node cannot be relied on for a service. Pacemaker lists a failed node for some seconds."""
    pair = seen.cluster
    whom = seen.service.whom
    if pair is None:
        return "its Pacemaker does not respond"
    if not pair.holder:
        return f"no node is active for {whom}"
    if seen.unresponsive:
        return f"{seen.unresponsive[0]} does not respond"
    if seen.barred_code in SILENT_PEER_CODES:
        return f"{pair.holder} does not reply to the probes for {whom}"
    if pair.step or pair.is_shared or _is_giving_up(pair.hosts[pair.holder]):
        return f"{pair.holder} may not stay active for {whom}"
    return ""


def _is_giving_up(host: Host) -> bool:
    return host.leaves or host.standby or host.taken_back is not None or host.attributes.get(BARRED) == "1"
