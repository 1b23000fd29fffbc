# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the problems that Pacemaker's state shows, which are the same on every node. No I/O."""

from __future__ import annotations

import time

from _evernat_core.drift import CUT_OFF
from _evernat_core.fix_phrases import ALLOW_PEER_TRAFFIC
from evernat.health import detours, failed_actions, fixes, lost_nodes, remedies, reports, unready
from evernat.health.catalog import BYPASS, ELSEWHERE, INFO, UNSERVED, Trouble
from evernat.pacemaker.cluster import BAN_ID_PREFIX
from evernat.pacemaker.names import BARRED, PATH, PATH_FAILED
from evernat.state.findings import NOT_FORWARDING

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Cluster, Host


GUARD_SECONDS = 5.0  # time for the watchers to detect a new active node


def _preference(pair: Cluster, name: str) -> Trouble:
    """Describe the constraint of `crm_resource --move --node`, whose score outweighs a switchover, but not `barred`."""
    what = pair.service.what
    if name == pair.holder:
        effect = f"prevents a switchover of {what}"
    elif name in pair.hosts:  # a node that joins is not barred until its watcher runs
        effect = f"does not move {what} now, but can when {name} restarts"
    else:
        effect = f"has no effect, because {name} is not the standby for {pair.service.whom}"
    return Trouble("by-hand", name, f"{name} is preferred by crm_resource, which {effect}")


def _no_quorum(snapshot: Snapshot) -> Trouble:
    message = "this node booted alone, and waits for the other one, which may be active"
    if not snapshot.is_peer_unknown:
        return Trouble("no-quorum", "", message)
    remedy = f"start the other node if it is stopped; or {fixes.FIX_EC2_ERROR}"
    return Trouble("no-quorum", "", f"{message}: {snapshot.peer_error}", remedy)


def _awaits_fencing(name: str, snapshot: Snapshot) -> Trouble:
    message = f"{name} is waiting to be fenced"
    remedy = f"wait until {name} is stopped; if EC2 refuses that, turn off its stop protection in the EC2 console"
    if snapshot.fencing_error:
        message += f", and its state is unknown, because {snapshot.fencing_error}"
        remedy = fixes.FIX_EC2_ERROR
    if snapshot.is_served_elsewhere:
        remedy = ALLOW_PEER_TRAFFIC.format(**remedies.port_names(snapshot))
    return Trouble("fencing", name, message, remedy, f"{snapshot.service.what} does not move until then")


def find(pair: Cluster, snapshot: Snapshot) -> Iterator[Trouble]:
    what = pair.service.what
    if not pair.holder and not snapshot.is_served_elsewhere and not _is_still_here(pair, snapshot):
        yield Trouble(UNSERVED, "", snapshot.outage_text) if pair.is_quorate else _no_quorum(snapshot)
    if pair.is_maintained:
        message = f"Pacemaker does not manage {what}" if pair.is_unmanaged else "Pacemaker is in maintenance mode"
        yield Trouble(
            "maintenance", "", message, remedies.for_maintenance(pair), harm="the standby would not take over"
        )
    for name, constraint in pair.banned.items():
        if constraint.startswith(BAN_ID_PREFIX):
            yield Trouble("by-hand", name, f"{name} is banned from {what}, by crm_resource")
        else:
            remedy = f"if it is no longer needed, run cibadmin --delete --xpath \"//rsc_location[@id='{constraint}']\""
            yield Trouble("by-hand", name, f"{name} is kept from {what} by the constraint {constraint}", remedy)
    if snapshot.at < pair.preferred_until:
        yield from (_preference(pair, name) for name in pair.preferred)
    for name in pair.idle_fences:
        why = next((host.failed for host in pair.hosts.values() if host.failed.startswith(f"{name} ")), "")
        message = f"the fence device {name} does not run{f', because of {why}' if why else ''}"
        yield Trouble("fencing", "", message, harm="a lost node might not be fenced")
    yield from (_awaits_fencing(name, snapshot) for name in pair.fencing)
    yield from _unguarded(pair, snapshot.at)
    for host in pair.hosts.values():
        yield from _node_troubles(host, pair, snapshot)
        if reason := unready.why_unfit(snapshot, host.name):
            yield unready.unfit(host.name, reports.message(reason), remedies.remedy_in_aws([reason], snapshot.tool))
        elif host.monitor_message and host.online and host.name != snapshot.name:
            yield _reported_by(host, snapshot.tool)


def _reported_by(host: Host, tool: str) -> Trouble:
    """Convert the message of another node's monitor action into a problem."""
    stored, kind, remedy = host.monitor_message, ELSEWHERE, ""
    if f"{NOT_FORWARDING}: " in stored:
        kind = NOT_FORWARDING
    elif reports.cuts_off(stored):
        kind, remedy = CUT_OFF, remedies.remedy_in_aws([stored], tool)
    elif detours.is_bypass(stored):
        kind = BYPASS
    return Trouble(kind, host.name, f"{host.name} reports: {reports.message(stored, kind)}", remedy)


def _unguarded(pair: Cluster, now: float) -> Iterator[Trouble]:
    """Report wrong values of `barred`, the attribute that keeps the standby from taking over during a partition."""
    if not pair.holder or pair.step or (pair.since is not None and now - pair.since < GUARD_SECONDS):
        return
    for host in pair.hosts.values():
        barred = host.attributes.get(BARRED, "missing")
        if not host.online or host.leaves or not host.watches or barred == ("0" if host.name == pair.holder else "1"):
            continue
        harm = (
            f"the cluster may take {pair.service.what} from it"
            if host.name == pair.holder
            else f"in a network partition, it would take {pair.service.what} from {pair.holder}, which is active"
        )
        yield Trouble("unguarded", host.name, f"the node attribute {BARRED} of {host.name} is {barred}: {harm}")


def _is_still_here(pair: Cluster, snapshot: Snapshot) -> bool:
    """Return whether this node still forwards during a stop, or while a failed stop on its peer blocks Pacemaker."""
    is_blocked = any(host.failed_stop for host in pair.hosts.values() if host.name != snapshot.name)
    return snapshot.here and (is_blocked or (pair.step is not None and pair.step.task == "stop"))


def _lost(host: Host, pair: Cluster, snapshot: Snapshot) -> Trouble:
    """Describe a node that is not a cluster member. If it is still active, it must be left running."""
    name = host.name
    if host.joins and not host.leaves:
        trouble = Trouble("host-lost", name, f"{name} is joining the cluster", harm="it could not take over yet")
        trouble.passes = True
    elif host.leaves and host.online:
        trouble = Trouble("host-lost", name, f"{name} is shutting down")
    elif not pair.holder and snapshot.is_served_elsewhere:
        message = f"{name} is active for {pair.service.whom}, but the nodes cannot reach each other"
        allow = ALLOW_PEER_TRAFFIC.format(**remedies.port_names(snapshot))
        trouble = Trouble("host-lost", name, message, f"leave {name} running; {allow}{fixes.OTHER_KEY[snapshot.tool]}")
    else:
        trouble = lost_nodes.describe(name, snapshot)
    if not host.joins and pair.holder not in ("", name):
        trouble.alone = [pair.service]
    return trouble


def _spot_interruption(name: str, at: float) -> Trouble:
    """Describe a Spot Instance that has received an interruption notice."""
    message = f"AWS reclaims {name} at {time.strftime('%H:%M:%S', time.localtime(at))}, because it is a Spot Instance"
    trouble = Trouble("host-lost", name, message, "wait: AWS launches a replacement")
    trouble.level, trouble.passes = INFO, True
    return trouble


def _node_troubles(host: Host, pair: Cluster, snapshot: Snapshot) -> Iterator[Trouble]:
    name = host.name
    if host.leaves or not host.online:
        yield _lost(host, pair, snapshot)
        return
    if host.taken_back is not None:
        yield _spot_interruption(name, host.taken_back)
    if host.standby:
        yield Trouble("host-standby", name, f"{name} is in Pacemaker's standby mode", harm="it would not take over")
    if name in snapshot.unresponsive:
        yield lost_nodes.unresponsive(name, snapshot)
    if failure := failed_actions.worst(host, pair, snapshot.at):
        yield failure
    if not host.watches:
        yield Trouble("watcher", name, f"no watcher runs on {name}", harm="it would not take over")
    if host.lacks_connections and name != pair.holder and may_replicate(pair):
        yield Trouble("replication", name, f"{name} lacks some connections", harm="a failover would lose them")
    yield from _path_troubles(host, pair)


def _path_troubles(host: Host, pair: Cluster) -> Iterator[Trouble]:
    name = host.name
    if host.attributes.get(PATH) == "0":
        yield Trouble("path", name, f"{name} can no longer reach the internet")
    if host.attributes.get(PATH_FAILED) == "1" and pair.holder not in ("", name):
        message = f"traffic through {pair.service.what} failed on {name}, and has not passed there since"
        suspended = "failback is suspended, and " if name == pair.home else ""
        harm = f"{suspended}it takes over only if {pair.holder} goes down or no client can connect"
        yield Trouble("path-failed", name, message, harm=harm)


def may_replicate(pair: Cluster | None) -> bool:
    """Return whether a node could fetch its peer's connections now. If not, its replica is the only copy left."""
    return pair is not None and pair.holder != "" and all(host.online for host in pair.hosts.values())
