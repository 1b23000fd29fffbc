# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""If AWS replaces lost hosts: since when one is gone, and which instance each host is."""

from __future__ import annotations

import json
import os
from xml.etree import ElementTree

from evernat.events.alert import GROUP_UNIT, JOINED, LOST
from evernat.pacemaker.saved_cib import NOTE
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable


LAST = ["journalctl", "--quiet", "--boot", "--output=json", "--lines=1"]
JOURNAL_SECONDS = 2.0


def are_replaced() -> bool:
    return os.path.exists(GROUP_UNIT)


def instances(cib: str) -> dict[str, str]:
    """The instance ids that the hosts have written into Pacemaker's settings, by the hosts' names. Pure."""
    try:
        nodes = ElementTree.fromstring(cib).findall("./configuration/nodes/node")
    except ElementTree.ParseError:
        return {}
    found = {node.get("uname", ""): node.find(f".//nvpair[@name='{NOTE}']") for node in nodes}
    return {name: note.get("value", "") for name, note in found.items() if note is not None}


def gone_since(names: Iterable[str], now: float, booted: float) -> dict[str, float]:
    """When these hosts left the cluster, in seconds of the epoch. booted: when this host did."""
    return {name: _lost_at(name, now, booted) for name in names}


def _lost_at(name: str, now: float, booted: float) -> float:
    """By what `alert` has told this host's journal, which hears of it a moment later than the cluster."""
    events = [f"EVERNAT_EVENT={event}" for event in (LOST, JOINED)]
    said = run([*LAST, *events, f"EVERNAT_HOST={name}"], JOURNAL_SECONDS).stdout
    try:
        last = json.loads(said)
        return float(last["__REALTIME_TIMESTAMP"]) / 1e6 if last["EVERNAT_EVENT"] == LOST else now
    except (ValueError, LookupError, TypeError):
        return booted  # it has not been there since
