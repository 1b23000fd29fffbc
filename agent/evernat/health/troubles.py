# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with the pair, out of what was seen. Pure: a survey in, troubles out.

Each kind of trouble has a name, which alerts and docs/troubleshooting.md use too.
"""

from __future__ import annotations

import time

from _evernat_core.drift import CUT_OFF, cuts_off, is_yours
from evernat.health import fixes, outage
from evernat.health.catalog import (
    CONTACT,
    CRITICAL,
    ELSEWHERE,
    INFO,
    KINDS,
    UNSERVED,
    Trouble,
)
from evernat.pacemaker.cluster import BANNED
from evernat.pacemaker.names import BARRED, PATH
from evernat.state.findings import NOT_FORWARDING
from evernat.state.managed import SITE, TERRAFORM

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Cluster, Host


# The limits of an instance type, by the names of its network driver's counters.
LIMITS = {
    "bw_in": "inbound bandwidth",
    "bw_out": "outbound bandwidth",
    "pps": "packets a second",
    "conntrack": "tracked connections",
    "linklocal": "packets a second to AWS's name server, clock and metadata",
}
TYPES = ("t3.micro", "t3.small", "c6a.large", "c6in.large", "c5n.xlarge")  # of docs/planning.md, the smallest first
ARM_TYPES = ("t4g.micro", "t4g.small", "c7gn.medium")
LARGER = {**dict(zip(TYPES, TYPES[1:])), **dict(zip(ARM_TYPES, ARM_TYPES[1:]))}
ASKS_TOO_OFTEN = "find the program on that host that asks them so often: larger types have the same limit"

GUARD_SECONDS = 5.0  # for the watchers to see a new active host
JOINING_SECONDS = 30.0  # within which a host that came back has its watcher and all connections
REPLACING_SECONDS = 600.0  # within which AWS has replaced a lost host, or can't
BOOT_SECONDS = 60.0  # within which a host that has booted is in the cluster
SYNC_SECONDS = 2400.0  # without contact with Terraform's bucket, after which this is a problem

RESPAWN = "run systemctl kill --signal KILL --kill-whom main pacemaker: it starts what is missing, and nothing moves"
# Troubles by which it is known why a host could not take over: of that host, and of the pair.
REASONS = {"host-lost", "host-standby", "by-hand", "failed", "watcher", "ec2"}
REASONS_OF_PAIR = {"no-quorum", "maintenance"}


def find(survey: Snapshot) -> list[Trouble]:
    """All troubles, the worst first; one of a kind for each host: what it sees of itself says more than Pacemaker."""
    pair = survey.cluster
    if pair:
        known = list(_of_pair(pair, survey))
    else:  # that it does not answer whoever is not root is no trouble
        known = [Trouble("no-cluster", survey.name, _no_cluster([survey]))] if survey.is_root else []
    found: dict[tuple[str, str], Trouble] = {}
    for trouble in (*_without_daemons(survey), *_of_here(survey), *known, *_of_rollout(survey)):
        found.setdefault((trouble.kind, trouble.host), trouble)
    for trouble in _unready(survey, list(found.values())):
        found[trouble.kind, trouble.host] = trouble
    if pair and (UNSERVED, "") in found:
        others = [trouble for trouble in found.values() if trouble.kind != UNSERVED]
        for trouble in others:
            _find_remedy(trouble, survey)
        outage.explain(found[UNSERVED, ""], pair, [name for name in pair.hosts if is_ready(survey, name)], others)
    for trouble in found.values():
        _find_remedy(trouble, survey)
    return sorted(found.values(), key=lambda trouble: trouble.level != CRITICAL)


def find_all(surveys: Sequence[Snapshot]) -> list[Trouble]:
    """Those of all services; what is wrong with a host is told once."""
    found: dict[tuple[str, str, str], Trouble] = {}
    for survey in surveys:
        for trouble in find(survey):
            if trouble.kind == "no-cluster" and not survey.missing_daemons:
                trouble.message = _no_cluster(surveys)
            key = trouble.kind, trouble.host, trouble.message
            trouble.service = "" if key in found else survey.service.name
            trouble.alone = [*(found[key].alone if key in found else ()), *trouble.alone]
            found[key] = trouble
    return sorted(found.values(), key=lambda trouble: trouble.level != CRITICAL)


def is_joining(survey: Snapshot, name: str) -> bool:
    """Whether a host has just come back, and gets what it lacks by itself."""
    host = survey.cluster.hosts.get(name) if survey.cluster else None
    if host is None or host.leaves:
        return False
    return host.joins or (host.online and host.joined is not None and 0 <= survey.at - host.joined < JOINING_SECONDS)


def _usual_remedy(kind: str, tool: str) -> str:
    return fixes.BY_KIND[tool].get(kind, KINDS[kind][1])


def _ports(survey: Snapshot) -> dict[str, str]:
    """Return the placeholders for the replication ports. With three or more nodes, each node has its own port."""
    return {"port": "ports" if "-" in survey.sync_ports else "port", "ports": survey.sync_ports}


def _find_remedy(trouble: Trouble, survey: Snapshot) -> None:
    """That of its kind, fitted to what this host knows: it may be to wait, or the usual command would not help."""
    names = {**vars(survey.service), **_ports(survey), "host": trouble.host or "HOST"}
    trouble.remedy = trouble.remedy or _usual_remedy(trouble.kind, survey.tool).format(**names)
    if trouble.kind in ("no-cluster", "no-quorum") and survey.uptime < BOOT_SECONDS:
        trouble.passes = True
        trouble.remedy = f"wait: this host has just booted; it should be in the cluster within {BOOT_SECONDS:.0f} s"
    elif trouble.passes and is_joining(survey, trouble.host):
        trouble.remedy = f"wait: {trouble.host} is joining, which takes up to {JOINING_SECONDS:.0f} s"
    elif trouble.kind == "replication" and survey.blocked_by and not survey.no_replication:
        chains = " and ".join(f"'{chain}'" for chain in survey.blocked_by)
        ports = "{port} {ports}".format(**names)
        trouble.remedy = f"let UDP {ports} (router_sync_port) of the other host pass {chains} of this host's firewall"
    elif trouble.kind == "broken" and survey.cluster and survey.cluster.is_maintained:
        trouble.remedy = f"{KINDS['maintenance'][1]}: Pacemaker repairs nothing before"


def is_ready(survey: Snapshot, name: str) -> bool:
    """Whether a host serves the interface, or would if the other one were lost now.

    Pacemaker's own scheduler judges that. A host without a watcher would stay barred, and that EC2 would refuse it is
    known of this host alone.
    """
    pair = survey.cluster
    if pair is None or name not in pair.hosts:
        return False
    if name == pair.holder:
        return True
    host = pair.hosts[name]
    is_refused = name == survey.name and bool(survey.ec2 or survey.waits_for_ec2 or survey.is_holding_off)
    return pair.takers.get(name, False) and host.watches and not host.leaves and not is_refused


def _unready(survey: Snapshot, known: Sequence[Trouble]) -> Iterator[Trouble]:
    """Hosts that could not take over for a reason that nothing else tells."""
    pair = survey.cluster
    if pair is None or not pair.holder or any(trouble.kind in REASONS_OF_PAIR for trouble in known):
        return
    explained = {trouble.host for trouble in known if trouble.kind in REASONS}
    for name in pair.hosts:
        if name in explained or is_ready(survey, name):
            continue
        why = f"would not start {pair.service.what} there" if name in pair.takers else "did not answer in time"
        yield Trouble("unready", name, f"{name} could not take over: Pacemaker {why}")


def _no_cluster(surveys: Sequence[Snapshot]) -> str:
    harm = (
        f"It serves {seen.service.what}, but nothing monitors that."
        if seen.here
        else f"It could not take {seen.service.what}."
        for seen in surveys
    )
    return f"Pacemaker does not answer on this host: {surveys[0].no_cluster}. {' '.join(harm)}"


def _without_daemons(survey: Snapshot) -> Iterator[Trouble]:
    """Pacemaker may answer now and then, and look sound."""
    if survey.missing_daemons:
        names = ", ".join(survey.missing_daemons)
        said = f"Pacemaker's {names} does not run on this host"
        trouble = Trouble("no-cluster", survey.name, said, RESPAWN, "a takeover may fail")
        trouble.passes = True
        yield trouble


def _of_pair(pair: Cluster, survey: Snapshot) -> Iterator[Trouble]:
    what = pair.service.what
    if not pair.holder and not survey.is_served_elsewhere and not _is_still_here(pair, survey):
        if pair.is_quorate:
            yield Trouble(UNSERVED, "", f"nobody serves {what}")
        else:
            yield Trouble("no-quorum", "", "this host began alone, and waits for the other one, which may serve")
    if pair.is_maintained:
        yield Trouble("maintenance", "", "Pacemaker is in maintenance mode", harm="the standby would not take over")
    for name, constraint in pair.banned.items():
        if constraint.startswith(BANNED):
            yield Trouble("by-hand", name, f"{name} is banned from {what}, by crm_resource")
        else:
            remedy = f"if nobody needs it, run cibadmin --delete --xpath \"//rsc_location[@id='{constraint}']\""
            yield Trouble("by-hand", name, f"{name} is kept from {what} by the constraint {constraint}", remedy)
    for name in pair.preferred:
        yield Trouble("by-hand", name, f"{name} is preferred by crm_resource, so {what} goes back to it")
    for name in pair.idle_fences:
        why = next((host.failed for host in pair.hosts.values() if host.failed.startswith(f"{name} ")), "")
        said = f"the fence device {name} does not run{f', because of {why}' if why else ''}"
        yield Trouble("fencing", "", said, harm="a lost host may not be fenced")
    for name in pair.fencing:
        ends = f"wait until {name} is stopped; if EC2 refuses that, turn its stop protection off in EC2's console"
        remedy = CONTACT.format(**_ports(survey)) if survey.is_served_elsewhere else ends
        yield Trouble("fencing", name, f"{name} is to be fenced", remedy, f"{what} does not move before")
    yield from _unguarded(pair, survey.at)
    for host in pair.hosts.values():
        yield from _of_host(host, pair, survey)
        if host.monitor_message and host.online and host.name != survey.name:
            yield _told_by(host, survey.tool)


def _told_by(host: Host, tool: str) -> Trouble:
    """What the other host's monitor said."""
    for kind, is_told in (
        (NOT_FORWARDING, f"{NOT_FORWARDING}: " in host.monitor_message),
        (CUT_OFF, cuts_off(host.monitor_message)),
    ):
        if is_told:
            said = strip_kind(kind, host.monitor_message)
            return Trouble(
                kind, host.name, f"{host.name} says: {said}", remedy_in_aws([said], tool) if kind == CUT_OFF else ""
            )
    return Trouble(ELSEWHERE, host.name, f"{host.name} says: {host.monitor_message}")


def _unguarded(pair: Cluster, now: float) -> Iterator[Trouble]:
    """A cut ring leaves the interface where it is because the attribute `barred` keeps the other host off."""
    if not pair.holder or pair.step or (pair.since is not None and now - pair.since < GUARD_SECONDS):
        return
    for host in pair.hosts.values():
        barred = host.attributes.get(BARRED, "missing")
        if not host.online or host.leaves or not host.watches or barred == ("0" if host.name == pair.holder else "1"):
            continue
        harm = (
            f"the cluster may take {pair.service.what} from it"
            if host.name == pair.holder
            else f"if the hosts lost contact, it would take {pair.service.what} from {pair.holder}, which serves"
        )
        yield Trouble("unguarded", host.name, f"the node attribute {BARRED} of {host.name} is {barred}: {harm}")


def _is_still_here(pair: Cluster, survey: Snapshot) -> bool:
    """A stop serves until the interface leaves."""
    return survey.here and pair.step is not None and pair.step.task == "stop"


def _lost(host: Host, pair: Cluster, survey: Snapshot) -> Trouble:
    """A host that is no member. One that serves is to be left running, whatever the cluster thinks of it."""
    name = host.name
    if host.joins and not host.leaves:
        trouble = Trouble("host-lost", name, f"{name} is joining the cluster", harm="it could not take over yet")
        trouble.passes = True
    elif host.leaves and host.online:
        trouble = Trouble("host-lost", name, f"{name} is shutting down")
    elif not pair.holder and survey.is_served_elsewhere:
        said = f"{name} serves {pair.service.whom}, but the hosts do not hear each other"
        trouble = Trouble("host-lost", name, said, f"leave {name} running; {CONTACT.format(**_ports(survey))}")
    elif name in survey.gone:
        trouble = _replaced(name, survey.gone[name], survey.at, _group_of(name, survey))
    else:
        trouble = Trouble("host-lost", name, f"{name} is not in the cluster")
    if not host.joins and pair.holder not in ("", name):
        trouble.alone = [pair.service]
    return trouble


def _group_of(name: str, survey: Snapshot) -> str:
    """Return the name of a node's Auto Scaling group, or a placeholder. Only `site` names the group after the node."""
    return name if survey.tool == SITE else survey.terraform.groups.get(name, "GROUP")


def _replaced(name: str, gone: float, now: float, group: str) -> Trouble:
    """A host that AWS is to replace. It needs help only if that fails."""
    since = f"{name} has been gone since {time.strftime('%Y-%m-%d %H:%M:%S', time.localtime(gone))}"
    if now - gone >= REPLACING_SECONDS:
        why = f"aws autoscaling describe-scaling-activities --auto-scaling-group-name {group}"
        remedy = f"start {name} if a person has stopped it; otherwise run {why}, which says why"
        return Trouble("host-lost", name, f"{since}, and AWS has not replaced it", remedy)
    trouble = Trouble("host-lost", name, f"{since}. AWS is replacing it, unless a person has stopped it")
    trouble.remedy = f"wait: a new instance takes some minutes. After {REPLACING_SECONDS / 60:.0f} this needs your help"
    trouble.level, trouble.passes = INFO, True
    return trouble


def _taken_back(name: str, at: float) -> Trouble:
    """A spot instance that has had its notice."""
    said = f"AWS takes {name} back at {time.strftime('%H:%M:%S', time.localtime(at))}, because it is a spot instance"
    trouble = Trouble("host-lost", name, said, "wait: AWS starts another instance in its place")
    trouble.level, trouble.passes = INFO, True
    return trouble


def _of_host(host: Host, pair: Cluster, survey: Snapshot) -> Iterator[Trouble]:
    name = host.name
    if host.leaves or not host.online:
        yield _lost(host, pair, survey)
        return
    if host.taken_back is not None:
        yield _taken_back(name, host.taken_back)
    if host.standby:
        yield Trouble("host-standby", name, f"{name} is in Pacemaker's standby mode", harm="it would not take over")
    if (host.failed and not host.failed.startswith(tuple(f"{name} " for name in pair.idle_fences))) or host.is_given_up:
        given_up = f"; for now, Pacemaker does not start {pair.service.what} there" if host.is_given_up else ""
        what = f"an operation failed on {name}: {host.failed}" if host.failed else f"{name} failed too often"
        yield Trouble("failed", name, f"{what}{given_up}")
    if not host.watches:
        yield Trouble("watcher", name, f"no watcher runs on {name}", harm="it would not take over")
    if host.lacks_connections and name != pair.holder and _may_replicate(pair):
        yield Trouble("replication", name, f"{name} lacks some connections", harm="a failover would lose them")
    if host.attributes.get(PATH) == "0":
        yield Trouble("path", name, f"the internet no longer answers {name}")


def _may_replicate(pair: Cluster | None) -> bool:
    """Whether a host could get the other one's connections now. If not, those that it has are all that is left."""
    return pair is not None and pair.holder != "" and all(host.online for host in pair.hosts.values())


def _throttled(survey: Snapshot) -> Iterator[Trouble]:
    """AWS's limit for an instance, which no move cures."""
    if not survey.limits:
        return
    mine = survey.instance_type
    reached = " and ".join(LIMITS.get(name, name) for name in survey.limits)
    text = (
        f"{survey.name or 'this host'}: AWS is delaying or dropping packets, because {mine or 'the instance'} has hit"
    )
    remedy = ASKS_TOO_OFTEN if survey.limits == ["linklocal"] else ""
    if not remedy and mine in LARGER:
        remedy = fixes.LARGER_TYPE[survey.tool].format(LARGER[mine])
    if survey.tool == TERRAFORM and "conntrack" in survey.limits:
        remedy = f"{fixes.UNTRACKED_FLOWS}, {remedy or _usual_remedy('throttled', TERRAFORM)}"
    yield Trouble("throttled", survey.name, f"{text} its limit of {reached}", remedy)


def _of_rollout(survey: Snapshot) -> Iterator[Trouble]:
    """Yield what keeps a change by Terraform from reaching the instances."""
    state = survey.terraform
    if state.failed:
        revision = f" (revision {state.failed_revision})" if state.failed_revision else ""
        where, reason = state.failed_host or "an instance", state.failed_reason or "no reason was recorded"
        said = f"the last terraform apply{revision} could not be applied on {where}: {reason.rstrip('.')}"
        yield Trouble("change-failed", "", f"{said}. The instances keep the last working configuration")
    if state.checked is not None and min(survey.at - state.checked, survey.uptime) > SYNC_SECONDS:
        since = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(state.checked))
        said = f"{survey.name or 'this host'} has had no contact with the cluster's S3 bucket since {since}"
        yield Trouble("not-syncing", survey.name, said, harm="terraform apply cannot change its configuration")


def strip_kind(kind: str, reasons: str) -> str:
    """What was written down with its kind before it, for a line that names the kind already."""
    return reasons.replace(f"{kind}: ", "")


def remedy_in_aws(cuts: Sequence[str], tool: str) -> str:
    """What ends these cuts. The playbook leaves alone what is not the pair's, such as a network ACL."""
    return fixes.NOT_MANAGED[tool] if all(map(is_yours, cuts)) else _usual_remedy(CUT_OFF, tool)


def _of_here(survey: Snapshot) -> Iterator[Trouble]:
    """What only this host can see of itself."""
    name = survey.name
    if survey.not_forwarding and survey.here:
        text, *remedy = survey.not_forwarding
        yield Trouble(NOT_FORWARDING, name, f"{name or 'this host'}: {strip_kind(NOT_FORWARDING, text)}", *remedy[:1])
    for kind, texts in (
        ("broken" if survey.here else "unprepared", survey.faults),
        ("unprepared", [survey.check_error] if survey.check_error else []),
        ("watcher", [survey.watcher] if survey.watcher else []),
        (
            "cut",
            [f"a link of Corosync's to {' and '.join(survey.cut_from)} is lost, and another one is left"]
            if survey.cut_from
            else [],
        ),
        (
            "replication",
            [f"connections are not replicated: {survey.no_replication}"]
            if survey.no_replication and _may_replicate(survey.cluster)
            else [],
        ),
        ("crowded", survey.crowding),
        (CUT_OFF, [strip_kind(CUT_OFF, text) for text in survey.drift if cuts_off(text)]),
        ("drift", [text for text in survey.drift if not cuts_off(text)]),
        (
            "ec2",
            [*survey.ec2, *([f"this host may not take over: {survey.waits_for_ec2}"] if survey.waits_for_ec2 else [])],
        ),
        ("clock", survey.clock),
        ("rights", survey.rights),
        ("reboot", survey.outdated),
        ("fast-path", [survey.fast_path] if survey.fast_path else []),
        ("repairs", survey.repeated),
        (
            "updates",
            [
                f"{what}: {', '.join(names)}"
                for what, names in (
                    ("upgrades wait for a planned move", survey.updates),
                    ("upgraded packages wait for a restart", survey.restarts),
                )
                if names
            ],
        ),
    ):
        if texts:
            in_aws = remedy_in_aws(texts, survey.tool) if kind == CUT_OFF else ""
            yield Trouble(kind, name, f"{name or 'this host'}: {'; '.join(texts)}", in_aws)
    yield from _throttled(survey)
