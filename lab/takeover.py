# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the phases of a failover from the journals of the old and the new active node. No I/O.

Corosync logs when the failed node left the membership, Pacemaker when it ran an action, and the agent when it made each
EC2 call. Timestamps are monotonic seconds: the hosts and the client share one machine's clock.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable
from dataclasses import dataclass

from lab.journal import entries
from plugins.module_utils._traffic.timeline import Phase

PHASES = ("describe", "detach", "attach", "link", "connections", "configure")
FIELD = re.compile(r"(\w+)=(\"[^\"]*\"|\S*)")
MEMBERSHIP = re.compile(r"\[QUORUM\] Members\[\d+\]")
REQUESTED = re.compile(r"Requesting local execution of (start|stop) operation for eni ")
SERVICE_PHASES = ("describe", "disassociate", "associate", "routes")  # of the agent eip, one after the other
SERVICE_REQUESTED = re.compile(r"Requesting local execution of start operation for eip-")
RESULT = re.compile(r"Result of start operation for eni on [^:]+: (?P<result>.+)")


@dataclass(frozen=True)
class StartRecord:
    """One successful start of the agent: when it began and ended (monotonic seconds), and its phases in seconds.

    membership: the last change of Corosync's membership before it. requested: when Pacemaker had the agent started.
    moving: when the agent turned to EC2. None where the journal does not tell.
    """

    began: float
    ended: float
    phases: dict[str, float]
    forced: bool
    membership: float | None = None
    requested: float | None = None
    moving: float | None = None

    @property
    def attaching(self) -> float:
        """When EC2 was asked to attach."""
        return self.ended - sum(self.phases.get(name, 0.0) for name in PHASES[PHASES.index("attach") :])

    @property
    def detaching(self) -> float:
        """When EC2 was asked to detach, or the detach by another was first seen; `attaching` if there was none."""
        return self.attaching - self.phases.get("detach", 0.0)


def fields_of(line: str) -> dict[str, str]:
    """The key=value pairs of a log line."""
    return {key: value.strip('"') for key, value in FIELD.findall(line)}


def started_with(journal: Iterable[str], since: float) -> dict[str, str]:
    """The fields of the agent's first successful start after a monotonic moment; empty if there is none."""
    for entry in entries(journal):
        facts = fields_of(entry.text)
        if entry.moment > since and facts.get("action") == "start" and facts.get("rc") == "0" and "seconds" in facts:
            return facts
    return {}


def failed_starts_in(journal: Iterable[str], since: float) -> list[str]:
    """How the starts ended that failed after a monotonic moment, in `journalctl --output=json` lines.

    Pacemaker tells it: an agent that was killed writes nothing.
    """
    results = [RESULT.search(entry.text) for entry in entries(journal) if entry.moment > since]
    return [found["result"] for found in results if found and not found["result"].lower().startswith("ok")]


def starts_in(journal: Iterable[str]) -> list[StartRecord]:
    """The agent's successful starts in `journalctl --output=json` lines."""
    records = []
    membership = requested = moving = None
    for entry in entries(journal):
        moment, message = entry.moment, entry.text
        facts = fields_of(message)
        if MEMBERSHIP.search(message):
            membership = moment
        elif REQUESTED.search(message):
            requested, moving = moment, None
        elif facts.get("action") == "start" and facts.get("event") == "decision" and "at" in facts and moving is None:
            moving = moment - float(facts["at"])
        elif facts.get("action") == "start" and facts.get("rc") == "0" and "seconds" in facts:
            spans = {name: float(facts[name]) for name in PHASES if name in facts}
            began, forced = moment - float(facts["seconds"]), facts.get("forced") == "true"
            records.append(StartRecord(began, moment, spans, forced, membership, requested, moving))
            requested = moving = None
    return records


def service_phases(journal: Iterable[str], fault: float) -> dict[str, float]:
    """How long each phase of a takeover of an Elastic IP and its routes took, by the journal of the host that took it.

    detection: until the lost host was out of the membership. transition: until Pacemaker had the agent started. agent:
    its process, until it began to work. Empty if nothing was taken after the fault.
    """
    membership = requested = fault
    for entry in entries(journal):
        if entry.moment <= fault:
            continue
        facts = fields_of(entry.text)
        if membership == fault and MEMBERSHIP.search(entry.text):
            membership = entry.moment
        elif SERVICE_REQUESTED.search(entry.text):
            requested = entry.moment
        elif facts.get("action") == "start" and facts.get("rc") == "0" and "associate" in facts:
            began = entry.moment - float(facts["seconds"])
            own = {"detection": membership - fault, "transition": requested - membership, "agent": began - requested}
            return {**own, **{name: float(facts[name]) for name in SERVICE_PHASES}}
    return {}


def service_timeline(journal: Iterable[str], fault: float, first_answer: float) -> list[Phase]:
    """Return the same phases in seconds after the fault, followed by the wait for the first answered packet."""
    seconds = service_phases(journal, fault)
    ends = list(zip(seconds, itertools.accumulate(seconds.values())))
    return _phases(0.0, [*ends, ("first packet", first_answer - fault)]) if ends else []


def phases_after(fault: float, start: StartRecord, first_answer: float) -> list[Phase]:
    """A takeover from the fault to the first packet answered, in seconds after the fault.

    detection: until the lost host is out of the membership. transition: until Pacemaker has the agent started. agent:
    its processes, until it turns to EC2. guard: what the question to the silent holder took beyond the describe.
    """
    membership = start.membership if start.membership is not None and start.membership > fault else None
    moving = start.moving if start.moving is not None else start.began
    requested = start.requested or start.began
    marks = [("detection", membership or requested), ("transition", requested), ("agent", moving)]
    marks += [("describe", moving + start.phases.get("describe", 0.0)), ("guard", start.detaching)]
    return _phases(fault, [*marks, ("detach", start.attaching), *_arrival(start), ("first packet", first_answer)])


def _arrival(start: StartRecord) -> list[tuple[str, float]]:
    """The ends of the phases from attach on."""
    ends, moment = [], start.attaching
    for name in PHASES[PHASES.index("attach") :]:
        if name in start.phases:
            moment += start.phases[name]
            ends.append((name, moment))
    return ends


def _phases(zero: float, ends: list[tuple[str, float]]) -> list[Phase]:
    """Phases that follow each other, each from the end of the one before; one that ended before that took no time."""
    phases, moment = [], 0.0
    for name, end in ends:
        phases.append(Phase(name, moment, max(end - zero, moment)))
        moment = phases[-1].end
    return phases
