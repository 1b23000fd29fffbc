# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe a node that has left the cluster, and decide whether waiting for its replacement is enough. No I/O."""

from __future__ import annotations

import time

from _evernat_core.fix_phrases import ALLOW_PEER_TRAFFIC
from evernat.health import fixes
from evernat.health.catalog import INFO, Trouble
from evernat.state.managed import SITE

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.health.snapshot import Snapshot


REPLACING_SECONDS = 600.0  # time for AWS to replace a lost instance
CLUSTER_LOGS = "journalctl -u corosync -u pacemaker"


def describe(name: str, snapshot: Snapshot) -> Trouble:
    """Return the problem of a lost node. It is a warning unless a replacement can still be expected."""
    if name in snapshot.without_pacemaker:
        message = f"{name} is running, but its Pacemaker is not in the cluster"
        remedy = f"run systemctl start pacemaker on {name}; if it fails, see {CLUSTER_LOGS}"
    elif name in snapshot.partitioned:
        message = f"{name} is running, but Corosync cannot reach it (a network partition, or its Corosync is down)"
        remedy = _partition_fix(name, snapshot) + fixes.OTHER_KEY[snapshot.tool]
    elif name in snapshot.in_standby:
        replace = fixes.REPLACE_FROM_STANDBY[snapshot.tool].format(group=snapshot.in_standby[name])
        message = f"{name} is not in the cluster, and AWS will not replace it while it is in Auto Scaling Standby"
        remedy = f"start {name}; if it is terminated, {replace}"
    elif name in snapshot.gone:
        return _awaiting_replacement(name, snapshot)
    else:
        return Trouble("host-lost", name, f"{name} is not in the cluster")
    return _transient(name, message, remedy)


def unresponsive(name: str, snapshot: Snapshot) -> Trouble:
    """Return the problem of a node that is listed as a member although no message gets through."""
    message = f"{name} is listed as a member, but does not respond (a network partition, or a hung cluster daemon)"
    return Trouble("cut", name, message, _partition_fix(name, snapshot), "this status may be out of date")


def _partition_fix(name: str, snapshot: Snapshot) -> str:
    return f"see {CLUSTER_LOGS} on {name}; {ALLOW_PEER_TRAFFIC.format(ports=snapshot.sync_ports)}"


def _awaiting_replacement(name: str, snapshot: Snapshot) -> Trouble:
    # Only the playbook `site` names the groups after the nodes.
    group = name if snapshot.tool == SITE else snapshot.terraform.groups.get(name, "GROUP")
    activities = f"run aws autoscaling describe-scaling-activities --auto-scaling-group-name {group}"
    since = f"{name} has been gone since {_timestamp(snapshot.gone[name])}"
    if snapshot.at - snapshot.gone[name] >= REPLACING_SECONDS:
        message = f"{since}, and AWS has not replaced it with an instance that joins"
        if snapshot.scaling_error:
            message += f". Its state is unknown, because {snapshot.scaling_error}"
        remedy = f"start {name} if it was stopped manually; if it is running, see {CLUSTER_LOGS} there;"
        remedy += f" otherwise {activities}, which shows the cause{fixes.OTHER_KEY[snapshot.tool]}"
        return Trouble("host-lost", name, message, remedy)
    if snapshot.at - snapshot.flapping.get(name, snapshot.at) >= REPLACING_SECONDS:
        message = f"{name} has left the cluster repeatedly since {_timestamp(snapshot.flapping[name])}"
        return _transient(name, message, f"see {CLUSTER_LOGS} on {name}; if AWS keeps replacing it, {activities}")
    remedy = f"wait: a replacement takes a few minutes. Investigate after {REPLACING_SECONDS / 60:.0f} minutes"
    if snapshot.scaling_error:
        message = f"{since}. It is unknown whether AWS replaces it, because {snapshot.scaling_error}"
    else:
        message = f"{since}. AWS is replacing it, unless it was stopped manually or a network partition hides it"
    trouble = _transient(name, message, remedy)
    trouble.level = INFO
    return trouble


def _transient(name: str, message: str, remedy: str) -> Trouble:
    """Return a problem that a verification waits for, because the node may be booting."""
    trouble = Trouble("host-lost", name, message, remedy)
    trouble.passes = True
    return trouble


def _timestamp(at: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(at))
