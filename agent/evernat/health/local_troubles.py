# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the problems that only this node can detect about itself. No I/O."""

from __future__ import annotations

import itertools
import time

from _evernat_core.drift import CUT_OFF
from evernat.health import cluster_troubles, detours, fixes, remedies, reports
from evernat.health.catalog import EVENTS, SESSION_MANAGER, Trouble
from evernat.state.findings import NOT_FORWARDING
from evernat.state.managed import TERRAFORM

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from evernat.health.snapshot import Snapshot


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
    **dict(itertools.pairwise(X86_INSTANCE_TYPES)),
    **dict(itertools.pairwise(ARM_INSTANCE_TYPES)),
}
LINK_LOCAL_FIX = "find the program on that node that sends these requests: larger types have the same limit"
SYNC_SECONDS = 2400.0  # time without contact with Terraform's bucket that counts as a problem

RESPAWN_FIX = (
    "run systemctl kill --signal KILL --kill-whom main pacemaker: it restarts missing daemons; no traffic moves"
)


def missing_daemons(snapshot: Snapshot) -> Iterator[Trouble]:
    """Report missing Pacemaker daemons, since Pacemaker may still respond at times and appear healthy."""
    if snapshot.missing_daemons:
        names = ", ".join(snapshot.missing_daemons)
        message = f"Pacemaker's {names} is not running on this node"
        trouble = Trouble("no-cluster", snapshot.name, message, RESPAWN_FIX, "a failover may fail")
        trouble.passes = True
        yield trouble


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
        remedy = f"{fixes.UNTRACKED_FLOWS}, {remedy or remedies.default('throttled', TERRAFORM)}"
    yield Trouble("throttled", snapshot.name, f"{text} its limit of {reached}", remedy)


def _undelivered(snapshot: Snapshot) -> Iterator[Trouble]:
    """Report why events may not arrive, with the fix for the first cause, which often explains the others."""
    if snapshot.undelivered:
        causes, texts = zip(*snapshot.undelivered)
        message = f"events from {snapshot.name or 'this node'} may not arrive: {'; '.join(texts)}"
        yield Trouble(EVENTS, snapshot.name, message, fixes.for_events(causes[0], snapshot.tool))


def of_rollout(snapshot: Snapshot) -> Iterator[Trouble]:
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


def find(snapshot: Snapshot) -> Iterator[Trouble]:
    """Yield the problems that only this node can detect about itself."""
    name = snapshot.name
    if snapshot.not_forwarding and snapshot.here:
        text, *remedy = snapshot.not_forwarding
        yield Trouble(
            NOT_FORWARDING, name, f"{name or 'this node'}: {reports.message(text, NOT_FORWARDING)}", *remedy[:1]
        )
    cuts = [text for text in snapshot.drift if reports.cuts_off(text)]
    lesser = [text for text in snapshot.drift if text not in cuts and not detours.is_bypass(text)]
    fix_by_kind = {
        CUT_OFF: remedies.remedy_in_aws(cuts, snapshot.tool),
        "ec2": fixes.FIX_EC2_ERROR if snapshot.is_peer_unknown else "",
        "drift": remedies.for_drift(lesser, snapshot.tool),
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
            if snapshot.no_replication and cluster_troubles.may_replicate(snapshot.cluster)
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
            yield Trouble(kind, name, f"{name or 'this node'}: {'; '.join(texts)}", fix_by_kind.get(kind, ""))
    yield from _overload(snapshot)
    yield from _throttled(snapshot)
    yield from _undelivered(snapshot)
