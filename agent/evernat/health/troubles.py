# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the cluster's problems ("troubles") and their fixes from snapshots of its state. No I/O.

`evernat status`, the metrics and the notifications all use this module. _evernat_core/problems.py has the table of
their kinds.
"""

from __future__ import annotations

import time

from _evernat_core.drift import CUT_OFF
from _evernat_core.fix_phrases import ALLOW_PEER_TRAFFIC
from _evernat_core.problems import KINDS
from evernat.health import (
    alarms,
    detours,
    egress,
    fixes,
    lost_nodes,
    nat64,
    outage,
    patch_runs,
    reports,
    stale_settings,
    unready,
    user_data,
)
from evernat.health.catalog import (
    BYPASS,
    CRITICAL,
    ELSEWHERE,
    EVENTS,
    INFO,
    SESSION_MANAGER,
    UNSERVED,
    Trouble,
)
from evernat.pacemaker.cluster import BAN_ID_PREFIX
from evernat.pacemaker.names import BARRED, PATH, PATH_FAILED
from evernat.state.findings import NOT_FORWARDING
from evernat.state.managed import TERRAFORM

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Cluster, Host


# Descriptions of an instance type's network limits, by the name of the ENA driver's counter.
LIMIT_DESCRIPTIONS = {
    "bw_in": "inbound bandwidth",
    "bw_out": "outbound bandwidth",
    "pps": "packets per second",
    "conntrack": "tracked connections",
    "linklocal": "packets per second to AWS's name server, clock and metadata",
}
X86_INSTANCE_TYPES = (
    "t3.micro",
    "t3.small",
    "c6a.large",
    "c6in.large",
    "c5n.xlarge",
)  # from docs/planning.md, smallest first
ARM_INSTANCE_TYPES = ("t4g.micro", "t4g.small", "c7gn.medium")
NEXT_LARGER_TYPE = {
    **dict(zip(X86_INSTANCE_TYPES, X86_INSTANCE_TYPES[1:])),
    **dict(zip(ARM_INSTANCE_TYPES, ARM_INSTANCE_TYPES[1:])),
}
LINK_LOCAL_FIX = "find the program on that node that sends these requests: larger types have the same limit"

GUARD_SECONDS = 5.0  # time for the watchers to detect a new active node
JOINING_SECONDS = 30.0  # time for a rejoining node to start its watcher and receive all connections
BOOT_SECONDS = 60.0  # time for a node to join the cluster after a boot
SYNC_SECONDS = 2400.0  # time without contact with Terraform's bucket that counts as a problem

RESPAWN_FIX = (
    "run systemctl kill --signal KILL --kill-whom main pacemaker: it restarts missing daemons; no traffic moves"
)
# Problem kinds that already explain why a node cannot take over.
NODE_CAUSES = {"host-lost", "host-standby", "by-hand", "failed", "watcher", "ec2", "unready"}
CLUSTER_CAUSES = {"no-quorum", "maintenance"}


def find(snapshot: Snapshot) -> list[Trouble]:
    """Return one service's problems, critical ones first.

    Each kind appears once per node. Local findings take precedence, as they are more detailed than Pacemaker's.
    """
    pair = snapshot.cluster
    if pair:
        known = list(_cluster_troubles(pair, snapshot))
    else:  # Pacemaker responds only to root, which is not a problem
        known = [Trouble("no-cluster", snapshot.name, _no_cluster([snapshot]))] if snapshot.is_root else []
    found: dict[tuple[str, str], Trouble] = {}
    known += stale_settings.find(snapshot)
    known += detours.find(snapshot)
    known += egress.find(snapshot)
    known += nat64.find(snapshot)
    known += patch_runs.find(snapshot)
    known += alarms.find(snapshot)
    for trouble in (*_missing_daemons(snapshot), *_local_troubles(snapshot), *known, *_rollout_troubles(snapshot)):
        found.setdefault((trouble.kind, trouble.host), trouble)
    for trouble in (*_unready(snapshot, list(found.values())), *user_data.find(snapshot)):
        found[trouble.kind, trouble.host] = trouble
    if pair and (UNSERVED, "") in found:
        others = [trouble for trouble in found.values() if trouble.kind != UNSERVED]
        for trouble in others:
            _find_remedy(trouble, snapshot)
        outage.explain(found[UNSERVED, ""], pair, [name for name in pair.hosts if _would_start(snapshot, name)], others)
    for trouble in found.values():
        _find_remedy(trouble, snapshot)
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


def is_joining(snapshot: Snapshot, name: str) -> bool:
    """Return whether a node has just rejoined and is still catching up."""
    host = snapshot.cluster.hosts.get(name) if snapshot.cluster else None
    if host is None or host.leaves:
        return False
    return host.joins or (host.online and host.joined is not None and 0 <= snapshot.at - host.joined < JOINING_SECONDS)


def _default_remedy(kind: str, tool: str) -> str:
    return fixes.BY_KIND[tool].get(kind, KINDS[kind].fix)


def _ports(snapshot: Snapshot) -> dict[str, str]:
    """Return the placeholders for the replication ports. With three or more nodes, each node has its own port."""
    return {"port": "ports" if "-" in snapshot.sync_ports else "port", "ports": snapshot.sync_ports}


def _find_remedy(trouble: Trouble, snapshot: Snapshot) -> None:
    """Set the default fix for a problem's kind, or a better one if waiting suffices or the default would not help."""
    names = {**vars(snapshot.service), **_ports(snapshot), "host": trouble.host or "HOST"}
    names["key"] = fixes.OTHER_KEY[snapshot.tool]
    trouble.remedy = trouble.remedy or _default_remedy(trouble.kind, snapshot.tool).format(**names)
    if trouble.kind in ("no-cluster", "no-quorum") and snapshot.uptime < BOOT_SECONDS:
        trouble.passes = True
        trouble.remedy = f"wait: this node has just booted; it should be in the cluster within {BOOT_SECONDS:.0f} s"
    elif trouble.passes and is_joining(snapshot, trouble.host):
        trouble.remedy = f"wait: {trouble.host} is joining, which takes up to {JOINING_SECONDS:.0f} s"
    elif trouble.kind == "replication" and snapshot.blocked_by and not snapshot.no_replication:
        chains = " and ".join(f"'{chain}'" for chain in snapshot.blocked_by)
        ports = "{port} {ports}".format(**names)
        trouble.remedy = f"allow UDP {ports} (router_sync_port) from the other node in {chains} of the local firewall"
    elif trouble.kind == "broken" and snapshot.cluster and snapshot.cluster.is_maintained:
        trouble.remedy = f"{_maintenance_remedy(snapshot.cluster)}: Pacemaker repairs nothing until then"


def _maintenance_remedy(pair: Cluster) -> str:
    if not pair.is_unmanaged:
        return KINDS["maintenance"].fix
    command = f"crm_resource --resource {pair.service.resource} --meta --delete-parameter is-managed"
    return f"once the work is done, run {command}"


def is_ready(snapshot: Snapshot, name: str) -> bool:
    """Return whether a node is active, or is a standby that the clients can rely on."""
    if snapshot.cluster and name == snapshot.cluster.holder:
        return True
    has_problem = any(each.concerns(name) and not KINDS[each.kind].is_ready for each in find(snapshot))
    return would_take_over(snapshot, name) and not has_problem


def would_take_over(snapshot: Snapshot, name: str) -> bool:
    """Return whether a node is active, or would become so and has the filter, translator and ENI to forward.

    Such a node need not be ready. After a path failure, for example, only a switchover to it shows whether it works.
    """
    is_active = snapshot.cluster is not None and name == snapshot.cluster.holder
    drops_traffic = (
        egress.is_stalled(snapshot, name) or unready.why_unfit(snapshot, name) or nat64.would_be_lost(snapshot, name)
    )
    return _would_start(snapshot, name) and (is_active or not drops_traffic)


def _would_start(snapshot: Snapshot, name: str) -> bool:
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


def _unready(snapshot: Snapshot, known: Sequence[Trouble]) -> Iterator[Trouble]:
    """Yield a problem for each node that cannot take over for a reason that no other problem explains."""
    pair = snapshot.cluster
    if pair is None or not pair.holder or any(trouble.kind in CLUSTER_CAUSES for trouble in known):
        return
    explained = {trouble.host for trouble in known if trouble.kind in NODE_CAUSES}
    for name in pair.hosts:
        if name not in explained and not _would_start(snapshot, name):
            yield unready.unscheduled(name, pair, snapshot)


def _no_cluster(snapshots: Sequence[Snapshot]) -> str:
    harm = (
        f"It is active for {seen.service.what}, but nothing monitors that."
        if seen.here
        else f"It could not take over {seen.service.what}."
        for seen in snapshots
    )
    return f"Pacemaker does not respond on this node: {snapshots[0].no_cluster}. {' '.join(harm)}"


def _missing_daemons(snapshot: Snapshot) -> Iterator[Trouble]:
    """Report missing Pacemaker daemons, since Pacemaker may still respond at times and appear healthy."""
    if snapshot.missing_daemons:
        names = ", ".join(snapshot.missing_daemons)
        message = f"Pacemaker's {names} is not running on this node"
        trouble = Trouble("no-cluster", snapshot.name, message, RESPAWN_FIX, "a failover may fail")
        trouble.passes = True
        yield trouble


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


def _cluster_troubles(pair: Cluster, snapshot: Snapshot) -> Iterator[Trouble]:
    what = pair.service.what
    if not pair.holder and not snapshot.is_served_elsewhere and not _is_still_here(pair, snapshot):
        if pair.is_quorate:
            yield Trouble(UNSERVED, "", f"no node is active for {what}")
        else:
            yield Trouble("no-quorum", "", "this node booted alone, and waits for the other one, which may be active")
    if pair.is_maintained:
        message = f"Pacemaker does not manage {what}" if pair.is_unmanaged else "Pacemaker is in maintenance mode"
        yield Trouble("maintenance", "", message, _maintenance_remedy(pair), harm="the standby would not take over")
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
    for name in pair.fencing:
        ends = f"wait until {name} is stopped; if EC2 refuses that, turn off its stop protection in the EC2 console"
        remedy = ALLOW_PEER_TRAFFIC.format(**_ports(snapshot)) if snapshot.is_served_elsewhere else ends
        yield Trouble("fencing", name, f"{name} is waiting to be fenced", remedy, f"{what} does not move until then")
    yield from _unguarded(pair, snapshot.at)
    for host in pair.hosts.values():
        yield from _node_troubles(host, pair, snapshot)
        if reason := unready.why_unfit(snapshot, host.name):
            yield unready.unfit(host.name, reports.message(reason), remedy_in_aws([reason], snapshot.tool))
        elif host.monitor_message and host.online and host.name != snapshot.name:
            yield _reported_by(host, snapshot.tool)


def _reported_by(host: Host, tool: str) -> Trouble:
    """Convert the message of another node's monitor action into a problem."""
    stored, kind, remedy = host.monitor_message, ELSEWHERE, ""
    if f"{NOT_FORWARDING}: " in stored:
        kind = NOT_FORWARDING
    elif reports.cuts_off(stored):
        kind, remedy = CUT_OFF, remedy_in_aws([stored], tool)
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
        allow = ALLOW_PEER_TRAFFIC.format(**_ports(snapshot))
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
    if host.failed_stop:
        message = f"Pacemaker could not stop {pair.service.what} on {name}: {host.failed_stop}"
        yield Trouble("failed", name, message, harm="there is no failover until the failure is cleared")
    elif (
        host.failed and not host.failed.startswith(tuple(f"{name} " for name in pair.idle_fences))
    ) or host.is_given_up:
        given_up = f"; for now, Pacemaker does not start {pair.service.what} there" if host.is_given_up else ""
        what = f"an operation failed on {name}: {host.failed}" if host.failed else f"{name} failed too often"
        yield Trouble("failed", name, f"{what}{given_up}")
    if not host.watches:
        yield Trouble("watcher", name, f"no watcher runs on {name}", harm="it would not take over")
    if host.lacks_connections and name != pair.holder and _may_replicate(pair):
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


def _may_replicate(pair: Cluster | None) -> bool:
    """Return whether a node could fetch its peer's connections now. If not, its replica is the only copy left."""
    return pair is not None and pair.holder != "" and all(host.online for host in pair.hosts.values())


def _overload(snapshot: Snapshot) -> Iterator[Trouble]:
    if snapshot.loses_events:
        text = f"{snapshot.name or 'this node'}: conntrackd has lost events, because connections change too quickly"
        yield Trouble("crowded", snapshot.name, text, fixes.LOWER_RATE, harm="a failover could lose connections")
    if snapshot.lacks_ports:
        text = "new connections were dropped, because the source ports for their destination are exhausted"
        yield Trouble("crowded", snapshot.name, f"{snapshot.name or 'this node'}: {text}", fixes.FEWER_CONNECTIONS)


def _throttled(snapshot: Snapshot) -> Iterator[Trouble]:
    """Report that the instance has reached an AWS network limit, which no failover fixes."""
    if not snapshot.limits:
        return
    instance_type = snapshot.instance_type
    reached = " and ".join(LIMIT_DESCRIPTIONS.get(name, name) for name in snapshot.limits)
    text = (
        f"{snapshot.name or 'this node'}: AWS is delaying or dropping packets,"
        f" because {instance_type or 'the instance'} has hit"
    )
    remedy = LINK_LOCAL_FIX if snapshot.limits == ["linklocal"] else ""
    if not remedy and instance_type in NEXT_LARGER_TYPE:
        remedy = fixes.LARGER_TYPE[snapshot.tool].format(NEXT_LARGER_TYPE[instance_type])
    if snapshot.tool == TERRAFORM and "conntrack" in snapshot.limits:
        remedy = f"{fixes.UNTRACKED_FLOWS}, {remedy or _default_remedy('throttled', TERRAFORM)}"
    yield Trouble("throttled", snapshot.name, f"{text} its limit of {reached}", remedy)


def _undelivered(snapshot: Snapshot) -> Iterator[Trouble]:
    """Report why events may not arrive, with the fix for the first cause, which often explains the others."""
    if snapshot.undelivered:
        causes, texts = zip(*snapshot.undelivered)
        message = f"events from {snapshot.name or 'this node'} may not arrive: {'; '.join(texts)}"
        yield Trouble(EVENTS, snapshot.name, message, fixes.for_events(causes[0], snapshot.tool))


def _rollout_troubles(snapshot: Snapshot) -> Iterator[Trouble]:
    """Yield what keeps a change by Terraform from reaching the instances."""
    state = snapshot.terraform
    if state.failed:
        revision = f" (revision {state.failed_revision})" if state.failed_revision else ""
        where, reason = state.failed_host or "an instance", state.failed_reason or "no reason was recorded"
        message = f"the last terraform apply{revision} could not be applied on {where}: {reason.rstrip('.')}"
        yield Trouble("change-failed", "", f"{message}. The instances keep the last working configuration")
    if state.checked is not None and min(snapshot.at - state.checked, snapshot.uptime) > SYNC_SECONDS:
        since = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(state.checked))
        message = f"{snapshot.name or 'this node'} has had no contact with the cluster's S3 bucket since {since}"
        yield Trouble("not-syncing", snapshot.name, message, harm="terraform apply cannot change its configuration")


def remedy_in_aws(cuts: Sequence[str], tool: str) -> str:
    """Return the fix for `cut-off` findings. Redeploying does not repair unmanaged resources such as network ACLs."""
    return fixes.NOT_MANAGED[tool] if all(map(reports.needs_manual_fix, cuts)) else _default_remedy(CUT_OFF, tool)


def _lost_address(snapshot: Snapshot) -> list[str]:
    """Report that the active node lacks an Elastic IP's NAT address while Pacemaker runs no monitor to notice that.

    Without the address, the node counts as stopped, so none of its other checks applies.
    """
    pair = snapshot.cluster
    is_unmonitored = pair is not None and pair.is_maintained and pair.holder == snapshot.name
    was_read = snapshot.is_root and snapshot.settings is not None and not snapshot.faults
    if is_unmonitored and was_read and snapshot.service.overlaps and not snapshot.here:
        return [f"the NAT address for {snapshot.service.whom} is missing, although Pacemaker lists this node as active"]
    return []


def _local_troubles(snapshot: Snapshot) -> Iterator[Trouble]:
    """Yield the problems that only this node can detect about itself."""
    name = snapshot.name
    if snapshot.not_forwarding and snapshot.here:
        text, *remedy = snapshot.not_forwarding
        yield Trouble(
            NOT_FORWARDING, name, f"{name or 'this node'}: {reports.message(text, NOT_FORWARDING)}", *remedy[:1]
        )
    cuts = [text for text in snapshot.drift if reports.cuts_off(text)]
    lesser = [text for text in snapshot.drift if text not in cuts and not detours.is_bypass(text)]
    remedies = {
        CUT_OFF: remedy_in_aws(cuts, snapshot.tool),
        "drift": fixes.ALLOW_IN_AWS if all(map(reports.needs_manual_fix, lesser)) else "",
    }
    for kind, texts in (
        ("broken" if snapshot.here else "unprepared", snapshot.faults),
        ("broken", _lost_address(snapshot)),
        ("unprepared", [snapshot.check_error] if snapshot.check_error else []),
        ("watcher", [snapshot.watcher] if snapshot.watcher else []),
        (
            "cut",
            [f"a Corosync link to {' and '.join(snapshot.cut_from)} is down, but another path remains"]
            if snapshot.cut_from
            else [],
        ),
        (
            "replication",
            [f"connections are not replicated: {snapshot.no_replication}"]
            if snapshot.no_replication and _may_replicate(snapshot.cluster)
            else [],
        ),
        ("crowded", snapshot.crowding),
        (CUT_OFF, [reports.message(text) for text in cuts]),
        ("drift", [reports.message(text) for text in lesser]),
        (
            "ec2",
            [
                *snapshot.ec2,
                *([f"this node may not take over: {snapshot.waits_for_ec2}"] if snapshot.waits_for_ec2 else []),
            ],
        ),
        ("metadata", snapshot.metadata),
        ("clock", snapshot.clock),
        ("rights", snapshot.rights),
        ("reboot", snapshot.outdated),
        ("fast-path", [snapshot.fast_path] if snapshot.fast_path else []),
        ("repairs", snapshot.repeated),
        (SESSION_MANAGER, ["the SSM Agent could not be installed"] if snapshot.lacks_ssm_agent else []),
        (
            "updates",
            [
                f"{what}: {', '.join(names)}"
                for what, names in (
                    ("upgrades wait for a switchover", snapshot.updates),
                    ("upgraded packages wait for a restart", snapshot.restarts),
                )
                if names
            ],
        ),
    ):
        if texts:
            yield Trouble(kind, name, f"{name or 'this node'}: {'; '.join(texts)}", remedies.get(kind, ""))
    yield from _overload(snapshot)
    yield from _throttled(snapshot)
    yield from _undelivered(snapshot)
