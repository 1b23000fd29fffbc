# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the cluster messages in a host's journal into history events. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from lab.journal import Entry
from tests.faults.history import Event

BEGINNING = "evernat-faults"  # the syslog tag with which the observer marks the start of a history
ASKED = re.compile(r"Requesting local execution of ([\w-]+) operation for ([\w-]+) on ")
ANSWERED = re.compile(r"Result of ([\w-]+) operation for ([\w-]+) on \S+: (.*)$")
MEMBERS = re.compile(r"\[QUORUM\] Members\[\d+\]: ([\d ]+)$")
AGENT = re.compile(r"^action=([\w-]+) rc=(\d+) ")
OURS = ("eni", "eip", "watch", "evernat")  # the agents, and the events
SUPPRESSED = re.compile(r"^Suppressed \d+ messages from ")

# The prefixes of Pacemaker's result texts, and their OCF exit codes. Any other text is a generic error (1), or means
# that the agent returned no code.
CODES = {
    "ok": 0,
    "invalid parameter": 2,
    "unimplemented": 3,
    "insufficient privileges": 4,
    "not installed": 5,
    "not configured": 6,
    "not running": 7,
    "degraded": 190,
    "service is active but might fail soon": 190,  # Pacemaker 3.0
}
UNANSWERED = ("timed out", "cancelled", "pending", "not connected", "no executor connection", "interrupted")


def events(host: str, journal: Sequence[Entry], wanted: Iterable[str] = ()) -> Iterator[Event]:
    """Extract operations, memberships, agent results, evernat's log lines, and the lines that match `wanted`."""
    patterns = [re.compile(pattern) for pattern in wanted]
    asked: dict[tuple[str, str], float] = {}
    for entry in journal:
        moment, text = entry.moment, entry.text
        if found := ASKED.search(text):
            asked[found[2], found[1]] = moment
        elif found := ANSWERED.search(text):
            task, resource, result = found.groups()
            began = asked.pop((resource, task), None)
            yield {"t": moment, "kind": "operation", "host": host, "resource": resource, "task": task, "began": began,
                   "rc": code(result), "result": result}  # fmt: skip
        elif found := MEMBERS.search(text):
            yield {"t": moment, "kind": "membership", "host": host, "members": found[1].split()}
        elif found := AGENT.match(text):
            resource = entry.source.partition("(")[0]
            yield {"t": moment, "kind": "agent", "host": host, "resource": resource, "task": found[1],
                   "rc": int(found[2]), "text": text}  # fmt: skip
        elif SUPPRESSED.match(text):
            yield {"t": moment, "kind": "blind", "host": host, "what": f"its journal: {text}"}
        if entry.source.partition("(")[0] in OURS or any(pattern.search(text) for pattern in patterns):
            yield {"t": moment, "kind": "log", "host": host, "source": entry.source, "text": text}
    for (resource, task), began in asked.items():
        yield {"t": began, "kind": "unanswered", "host": host, "resource": resource, "task": task}
    begins = any(entry.source == BEGINNING for entry in journal)
    last = journal[-1].moment if journal else 0.0
    yield {"t": last, "kind": "journal", "host": host, "lines": len(journal), "begins": begins}


def code(result: str) -> int | None:
    """Return the exit code for Pacemaker's result text, or None if there was none, as after a timeout."""
    words = result.strip().lower()
    if words.startswith(UNANSWERED):
        return None
    return next((number for name, number in CODES.items() if words.startswith(name)), 1)
