# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The event history of one run, as JSON Lines, with timestamps in seconds on the machine's monotonic clock.

The first line describes the run. The last line counts the preceding lines, so truncation is detectable. With Elastic IP
failover, "run" has "services", and attachment, path, outage and client events have a "service"; an attachment then
means that the Elastic IP is associated with the instance. If "run" has "nat64", the outage, client and route events
also exist for IPv6, with "ipv6": true. Each line has "t", "kind", and:

    run          "case", "title", "row", "fencing" (off, on), "traffic", "forget" (the operator cleans up failed
                 actions), "holder", "standby" (instances), "spans" (seconds for each outage keyword), "timeouts"
                 (seconds of each operation: {"eni start": 180}), "expect" (of the case), "definition" (of the case)
                 and "settings" (of the runner), which --resume compares
    phase        "name": steady, fault, healed, sound (both members, one holder, replicas synced), clean (no failed
                 action either), over
    inject       "number", "do", "at", "hosts" (instances), "options"; heal: "number", when it is over
    awaited      "until" a condition, for "seconds"; whether it "held" in the end
    attachment   "instance" that the ENI is attached to according to EC2, or null if detached
    power        "instance" that EC2 has stopped, or is about to boot: "on". A lab power failure is an inject event
    path         "host": "link", "address", "forwarding" of the floating interface in its kernel. The change happened
                 between "after" and "t"
    blind        "host": events of type "what" were lost before "t"
    call         as in lab.aws.calls: "host", "service", "action", "params", "outcome", "duration", "mutates"
    called       "count": how many calls there are in this history
    operation    "host", "resource", "task", "began" (null: not logged), "rc" (null: no answer), "result"
    unanswered   "host", "resource", "task": requested at "t", with no result
    agent        "host", "resource", "task", "rc", "text": an agent's own log message
    membership   "host" saw these "members"
    log          "host", "source", "text": an evernat log line, or one that the case expects
    journal      "host", "lines" that were read, and whether it "begins" with the observer's marker
    outage       of the client's UDP probes: "began", "ended" (null: never), "lost"
    client       "began", "ended", "sent", "lost", "flows", "survived", "died" (how each of the others ended),
                 "last_data" (when each of these last carried data), "stalls" (pauses of the client itself),
                 "egress" (addresses that servers saw), "elastic_ip"
    secret       "what" was found, and "where"
    route        of a service: the default route of this "table" leads to the "target" from now on
    doubled      the probe "number" of a service's client reached the internet a second time
    arrived      of a service: "count" of its client's probes that reached the internet
    searched     for secrets: how many "lines" of journals, "commands" and "files", and how many "secrets" are known
    state        at the end: "host", "online", "eni_on", "watchers", "failures", "whole" (its replica), or "error"
                 Elastic IP failover adds "served" (the active hosts of each service) and "troubles" (reported problems)
    end          "events": how many lines there are before this one
"""

from __future__ import annotations

import json
import threading
from collections.abc import Iterable
from pathlib import Path
from typing import Any

Event = dict[str, Any]


class HistoryError(Exception):
    """A history is malformed or incomplete."""


class History:
    """A thread-safe event collector. It sorts by time, because some events are added late."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._events: list[Event] = []

    def add(self, kind: str, t: float, **fields: Any) -> None:
        with self._lock:
            self._events.append({"t": t, "kind": kind, **fields})

    def events(self) -> list[Event]:
        """Return the events in chronological order, with "run" first."""
        with self._lock:
            return sorted(self._events, key=lambda event: (event["kind"] != "run", event["t"]))

    def write(self, path: Path) -> None:
        """Close the history with its "end", and write it."""
        write(path, closed(self.events()))


def closed(events: list[Event]) -> list[Event]:
    """Return the events followed by the "end" event."""
    last = max((event["t"] for event in events), default=0.0)
    return [*events, {"t": last, "kind": "end", "events": len(events)}]


def write(path: Path, events: Iterable[Event]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join(json.dumps(event) + "\n" for event in events))


def read(path: Path) -> list[Event]:
    """Read a history. Raise HistoryError for invalid JSON; the checker tests for completeness."""
    events = []
    for number, line in enumerate(path.read_text().splitlines(), 1):
        try:
            events.append(json.loads(line))
        except json.JSONDecodeError as error:
            raise HistoryError(f"{path}: line {number} is not JSON: {error}") from error
    return events
