# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find each node's current instance ID, and the time at which a lost node left the cluster.

`evernat status` needs both (through snapshot.py) if Auto Scaling replaces lost instances, because a node then keeps its
name but gets a new instance.
"""

from __future__ import annotations

import json
import os
from xml.etree import ElementTree

from evernat.events.alert import AUTOSCALING_UNIT_FILE, JOINED, LOST
from evernat.pacemaker.saved_cib import INSTANCE_ID_ATTRIBUTE
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable


LAST_JOURNAL_ENTRY_COMMAND = ["journalctl", "--quiet", "--boot", "--output=json", "--lines=1"]
JOURNAL_SECONDS = 2.0  # timeout for journalctl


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


def gone_since(names: Iterable[str], now: float, booted: float) -> dict[str, float]:
    """Return the Unix time at which each node left the cluster. `booted` is this node's boot time."""
    return {name: _lost_at(name, now, booted) for name in names}


def _lost_at(name: str, now: float, booted: float) -> float:
    """Return when the node left, from the journal. Pacemaker's alert agent logs the event with a slight delay."""
    events = [f"EVERNAT_EVENT={event}" for event in (LOST, JOINED)]
    output = run([*LAST_JOURNAL_ENTRY_COMMAND, *events, f"EVERNAT_HOST={name}"], JOURNAL_SECONDS).stdout
    try:
        last = json.loads(output)
        return float(last["__REALTIME_TIMESTAMP"]) / 1e6 if last["EVERNAT_EVENT"] == LOST else now
    except (ValueError, LookupError, TypeError):
        return booted  # the node has not been a member since this one booted
