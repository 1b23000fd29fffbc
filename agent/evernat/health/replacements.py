# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find each node's current instance ID, when a lost node left the cluster, and whether AWS would replace it.

`evernat status` needs this (through collector.py) if Auto Scaling replaces lost instances, because a node then keeps
its name but gets a new instance.
"""

from __future__ import annotations

import contextlib
import json
import os
from xml.etree import ElementTree

from evernat.events.alert import JOINED, LOST
from evernat.pacemaker.saved_cib import INSTANCE_ID_ATTRIBUTE
from evernat.state.managed import AUTOSCALING_UNIT_FILE
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence


JOURNAL_COMMAND = ["journalctl", "--quiet", "--boot", "--output=json", "--output-fields=EVERNAT_EVENT", "--lines=1000"]
JOURNAL_SECONDS = 2.0  # timeout for journalctl
AWS_SECONDS = 2.0  # time limit for the query to Auto Scaling, including the credentials
STABLE_SECONDS = 300.0  # a node that leaves again within this time has not recovered
STANDBY_STATES = ("EnteringStandby", "Standby")  # lifecycle states in which Auto Scaling does not replace an instance


def uses_autoscaling() -> bool:
    """Return whether an Auto Scaling group replaces lost instances."""
    return os.path.exists(AUTOSCALING_UNIT_FILE)


def instances(cib: str) -> dict[str, str]:
    """Return the instance IDs that the nodes have recorded in the CIB, by node name. No I/O."""
    try:
        nodes = ElementTree.fromstring(cib).findall("./configuration/nodes/node")
    except ElementTree.ParseError:
        return {}
    attributes = {node.get("uname", ""): node.find(f".//nvpair[@name='{INSTANCE_ID_ATTRIBUTE}']") for node in nodes}
    return {name: attribute.get("value", "") for name, attribute in attributes.items() if attribute is not None}


def membership_events(name: str) -> list[tuple[float, str]]:
    """Return the Unix time and type of each event in which a node left or joined since this node booted."""
    matches = [f"EVERNAT_EVENT={LOST}", f"EVERNAT_EVENT={JOINED}", f"EVERNAT_HOST={name}"]
    events = []
    for line in run([*JOURNAL_COMMAND, *matches], JOURNAL_SECONDS).stdout.splitlines():
        with contextlib.suppress(ValueError, LookupError, TypeError):
            entry = json.loads(line)
            events.append((float(entry["__REALTIME_TIMESTAMP"]) / 1e6, entry["EVERNAT_EVENT"]))
    return events


def losses(events: Sequence[tuple[float, str]], booted: float) -> list[float]:
    """Return the times at which a lost node has left since it was last a stable member. No I/O.

    The list is empty if the last loss was not logged. A node without events has been gone since this one `booted`.
    """
    if not events:
        return [booted]
    times: list[float] = []
    joined = None
    for at, event in events:
        if event == JOINED:
            joined = at if joined is None else joined
        elif joined is not None:
            times, joined = [*times, at] if at - joined < STABLE_SECONDS else [at], None
        elif not times:
            times = [at]
    return times if joined is None else []


def lifecycle(instance_ids: Mapping[str, str], region: str) -> dict[str, tuple[str, str]]:
    """Return the lifecycle state and the group of each node that Auto Scaling lists. Raises ApiError."""
    from evernat.aws import session
    from evernat.aws.http_client import call_with_timeout

    names = {instance_id: name for name, instance_id in instance_ids.items()}
    query = {f"InstanceIds.member.{place}": each for place, each in enumerate(names, 1)}
    query["Action"] = "DescribeAutoScalingInstances"
    client = session.service_client("autoscaling", region)
    response = call_with_timeout(AWS_SECONDS, "Auto Scaling", lambda: client.ask(query, AWS_SECONDS))
    return {
        name: (member.findtext("{*}LifecycleState", ""), member.findtext("{*}AutoScalingGroupName", ""))
        for member in response.iterfind(".//{*}AutoScalingInstances/{*}member")
        if (name := names.get(member.findtext("{*}InstanceId", "")))
    }


def is_replaced(name: str, states: Mapping[str, tuple[str, str]]) -> bool:
    """Return whether Auto Scaling has given up a node's last known instance, given `lifecycle()`. No I/O."""
    return name not in states or states[name][0].startswith("Terminat")
