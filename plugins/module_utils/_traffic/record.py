# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Parse the event log ("record") of the failover test's client, and compute outages and which connections survived.

The client (client.py) sends numbered UDP packets ("probes") through the NAT, opens short TCP connections, and keeps
long connections ("flows") open. The trial_traffic module and the test lab (lab/) read its log.
Times are seconds on the client's monotonic clock.

Each line is a JSON object with "t" (when it was logged) and one of these values of "kind":
    start, end   the client started or exited; end has "cpu" (seconds used)
    udp          probe number "n" was answered; "sent" is its send time, "seen" its source IP and port after NAT
    lost         probe number "n" got no answer within 2 s; "sent" is its send time
    tcp          a short connection ended; it began at "start", and has "seen" if "ok" is true, otherwise "error"
    flow         the state of the flow named "flow"; "last" is when data last arrived, and "event" is one of:
                   opening, open
                   alive    logged at most once a second (ten times for a bulk download, with its "bytes" so far)
                   gap      no data had arrived since the time "from"
                   closed   "error" gives the reason
    icmp         a packet was sent to a closed port; "came" is whether an ICMP error came back
    stall        the client itself paused for "seconds" until "t"; it sent nothing, so nothing was lost
    mark         a "label" added by a test
"""

from __future__ import annotations

import json
import math
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

MIN_OUTAGE_SECONDS = 0.03  # a shorter gap counts as packet loss, not as an outage
FLOW_TIMEOUT_SECONDS = 1.5  # seconds without data after which a long flow counts as dead
MIN_FLOW_OUTAGE_SECONDS = 0.25  # a shorter outage fits between two messages of a long flow


@dataclass(frozen=True)
class Probe:
    """One UDP packet. `sent` and `answered` are times; `answered` is None if the packet was lost."""

    number: int
    sent: float
    answered: float | None
    seen: str | None = None  # the source address and port at the server


@dataclass(frozen=True)
class Connect:
    """One short TCP connection, with a request and a response."""

    start: float
    end: float
    ok: bool
    seen: str | None = None
    error: str | None = None


@dataclass(frozen=True)
class Outage:
    """The time from sending the first lost probe to the next reply. `end` is None if no reply followed."""

    start: float
    end: float | None
    lost: int

    @property
    def milliseconds(self) -> float | None:
        return None if self.end is None else (self.end - self.start) * 1000

    @property
    def is_felt(self) -> bool:
        """True if the outage is too long to fit between two messages of a long flow."""
        return self.end is None or self.end - self.start >= MIN_FLOW_OUTAGE_SECONDS


@dataclass(frozen=True)
class Flow:
    """A long TCP connection, or the stream of UDP probes, which is named "udp".

    gaps: (start, end) of each period of at least 0.25 s without data.
    alive: for the UDP flow, this also requires the same source address and port at the server throughout.
    error: why the flow ended.
    arrivals: (time, bytes so far) for a bulk download.
    """

    name: str
    opened: float | None
    last_data: float | None
    gaps: tuple[tuple[float, float], ...]
    alive: bool
    error: str | None
    arrivals: tuple[tuple[float, int], ...] = ()

    @property
    def largest_gap(self) -> float:
        return max((end - start for start, end in self.gaps), default=0.0)

    def had_data_after(self, moment: float) -> bool:
        return self.last_data is not None and self.last_data > moment

    def summary(self) -> dict[str, Any]:
        figures = {**asdict(self), "largest_gap": self.largest_gap}
        arrivals = figures.pop("arrivals")
        return {**figures, "bytes": arrivals[-1][1]} if arrivals else figures


@dataclass(frozen=True)
class Record:
    """The results of one client run."""

    probes: tuple[Probe, ...]
    connects: tuple[Connect, ...]
    flows: tuple[Flow, ...]
    outages: tuple[Outage, ...]
    egress: tuple[tuple[float, str], ...]  # (first seen, address), a new entry at each change
    marks: tuple[tuple[float, str], ...]
    stalls: tuple[tuple[float, float], ...]  # (from, to)
    cpu_seconds: float | None = None
    icmp_errors: bool | None = None  # whether ICMP errors reach the client; None if not tested

    @property
    def sent(self) -> int:
        return len(self.probes)

    @property
    def lost(self) -> int:
        return sum(1 for probe in self.probes if probe.answered is None)

    @property
    def connects_ok(self) -> int:
        return sum(1 for connect in self.connects if connect.ok)

    @property
    def connects_failed(self) -> int:
        return len(self.connects) - self.connects_ok

    def mark(self, label: str) -> float:
        """Return the time of the last mark with this label. Raise KeyError if there is none."""
        return {name: moment for moment, name in self.marks}[label]

    def since(self, moment: float) -> list[Outage]:
        """Return the outages that had not ended before `moment`."""
        return [outage for outage in self.outages if outage.end is None or outage.end >= moment]

    def survived(self, since: float | None = None) -> tuple[int, int]:
        """Return the number of live flows that received data after `since`, and the total number of flows.

        `since` defaults to the end of the last outage that was long enough to affect a flow.
        """
        if since is None:
            ends = [math.inf if outage.end is None else outage.end for outage in self.outages if outage.is_felt]
            since = max(ends, default=-math.inf)
        return sum(1 for flow in self.flows if flow.alive and flow.had_data_after(since)), len(self.flows)

    def died(self) -> list[str]:
        """Return the name and cause of failure of each dead flow."""
        return [f"{flow.name}: {flow.error or 'no data'}" for flow in self.flows if not flow.alive]

    @property
    def longest_pause(self) -> float:
        """The longest gap in any live flow, in seconds."""
        return max((flow.largest_gap for flow in self.flows if flow.alive), default=0.0)

    def egress_addresses(self) -> list[str]:
        """Return the distinct source addresses that the servers reported, in order of first appearance."""
        return list(dict.fromkeys(address for _moment, address in self.egress))

    def summary(self) -> dict[str, Any]:
        """Return JSON-serializable statistics, without individual packets."""
        return {
            "sent": self.sent,
            "lost": self.lost,
            "outages": [{**asdict(outage), "ms": outage.milliseconds} for outage in self.outages],
            "egress": [{"t": moment, "address": address} for moment, address in self.egress],
            "connects_ok": self.connects_ok,
            "connects_failed": self.connects_failed,
            "flows": [flow.summary() for flow in self.flows],
            "survived": self.survived()[0],
            "marks": [{"t": moment, "label": label} for moment, label in self.marks],
            "stalls": [{"from": start, "to": end} for start, end in self.stalls],
            "cpu_seconds": self.cpu_seconds,
        }


def read(path: Path, minimum_gap: float = MIN_OUTAGE_SECONDS) -> Record:
    """Read and summarize a record file."""
    return summarise(parse(path.read_text()), minimum_gap)


def parse(text: str) -> list[dict[str, Any]]:
    """Return a record's events. Skip a last line that is still being written or was truncated by a kill."""
    return [json.loads(line) for line in text.splitlines(keepends=True) if line.endswith("\n")]


def from_moment(events: Iterable[dict[str, Any]], moment: float) -> list[dict[str, Any]]:
    """Return the events from `moment` on, keeping only the long flows that were open at that time."""
    events = list(events)
    before = {event["flow"]: event["event"] for event in _events_of_kind(events, "flow") if event["t"] < moment}
    open_then = {name for name, event in before.items() if event not in ("opening", "closed")}
    return [
        event
        for event in events
        if (event.get("sent", event.get("start", event["t"])) >= moment and event.get("flow", "") in {"", *open_then})
        or (event.get("event") == "open" and event["flow"] in open_then)
    ]


def summarise(events: Iterable[dict[str, Any]], minimum_gap: float = MIN_OUTAGE_SECONDS) -> Record:
    """Build a Record. A gap shorter than `minimum_gap` seconds is not an outage, but its packets count as lost."""
    events = list(events)
    probes = sorted(map(_probe, _events_of_kind(events, "udp", "lost")), key=lambda probe: probe.number)
    connects = sorted(map(_connect, _events_of_kind(events, "tcp")), key=lambda connect: connect.start)
    ends = _events_of_kind(events, "end")
    last = max((event["t"] for event in events if event["kind"] != "mark"), default=0.0)
    pauses = outages(probes, minimum_gap)
    names = dict.fromkeys(event["flow"] for event in _events_of_kind(events, "flow"))
    flows = [
        _flow(name, [event for event in _events_of_kind(events, "flow") if event["flow"] == name], last)
        for name in names
    ]
    return Record(
        probes=tuple(probes),
        connects=tuple(connects),
        flows=(*flows, *_udp_flow(probes, pauses, last)),
        outages=tuple(pauses),
        egress=tuple(_egress(probes, connects)),
        marks=tuple((event["t"], event["label"]) for event in _events_of_kind(events, "mark")),
        stalls=tuple((event["t"] - event["seconds"], event["t"]) for event in _events_of_kind(events, "stall")),
        cpu_seconds=ends[-1]["cpu"] if ends else None,
        icmp_errors=next((event["came"] for event in reversed(_events_of_kind(events, "icmp"))), None),
    )


def outages(probes: Iterable[Probe], minimum_gap: float = MIN_OUTAGE_SECONDS) -> list[Outage]:
    """Return the runs of lost probes that lasted at least `minimum_gap` seconds. `probes` must be in send order."""
    found: list[Outage] = []
    start, lost = 0.0, 0
    for probe in probes:
        if probe.answered is None:
            start, lost = (start, lost + 1) if lost else (probe.sent, 1)
        elif lost:
            if probe.answered - start >= minimum_gap:
                found.append(Outage(start, probe.answered, lost))
            lost = 0
    if lost:
        found.append(Outage(start, None, lost))
    return _merge_overlapping(found)


def _merge_overlapping(found: Iterable[Outage]) -> list[Outage]:
    """Merge outages that overlap, so that their durations can be added up.

    The reply that ends one run of lost probes may arrive after the next run has begun.
    """
    merged: list[Outage] = []
    for outage in found:
        previous = merged[-1] if merged else None
        if previous and previous.end is not None and outage.start < previous.end:
            end = None if outage.end is None else max(previous.end, outage.end)
            merged[-1] = Outage(previous.start, end, previous.lost + outage.lost)
        else:
            merged.append(outage)
    return merged


def _events_of_kind(events: Iterable[dict[str, Any]], *kinds: str) -> list[dict[str, Any]]:
    return [event for event in events if event["kind"] in kinds]


def _probe(event: dict[str, Any]) -> Probe:
    answered = event["t"] if event["kind"] == "udp" else None
    return Probe(event["n"], event["sent"], answered, event.get("seen"))


def _connect(event: dict[str, Any]) -> Connect:
    return Connect(event["start"], event["t"], event["ok"], event.get("seen"), event.get("error"))


def _flow(name: str, events: list[dict[str, Any]], last: float) -> Flow:
    opened = next((event["t"] for event in events if event["event"] == "open"), None)
    closed = next((event for event in events if event["event"] == "closed"), None)
    data = [event["last"] for event in events if event.get("last") is not None]
    last_data = max(data, default=opened)
    gaps = tuple((event["from"], event["t"]) for event in events if event["event"] == "gap")
    alive = opened is not None and closed is None and last_data is not None and last - last_data < FLOW_TIMEOUT_SECONDS
    arrivals = tuple((event["t"], event["bytes"]) for event in events if "bytes" in event)
    return Flow(name, opened, last_data, gaps, alive, closed["error"] if closed else None, arrivals)


def _udp_flow(probes: list[Probe], pauses: list[Outage], last: float) -> list[Flow]:
    """Represent the UDP probes as a flow. They share a socket, so a NAT that keeps its state keeps their port."""
    if not probes:
        return []
    answers = [(probe.answered, probe.seen) for probe in probes if probe.answered is not None]
    seen = list(dict.fromkeys(source for _moment, source in answers))
    last_data = max((moment for moment, _source in answers), default=None)
    gaps = tuple((pause.start, pause.end) for pause in pauses if pause.end is not None and pause.is_felt)
    alive = len(seen) == 1 and last_data is not None and last - last_data < FLOW_TIMEOUT_SECONDS
    error = f"seen as {', then as '.join(map(str, seen))}" if len(seen) > 1 else None
    return [Flow("udp", probes[0].sent, last_data, gaps, alive, error)]


def _egress(probes: Iterable[Probe], connects: Iterable[Connect]) -> list[tuple[float, str]]:
    observations = [(probe.answered, probe.seen) for probe in probes if probe.answered is not None and probe.seen]
    observations += [(connect.end, connect.seen) for connect in connects if connect.seen]
    changes: list[tuple[float, str]] = []
    for moment, seen in sorted(observations):
        address = seen.rpartition(":")[0]
        if not changes or changes[-1][1] != address:
            changes.append((moment, address))
    return changes
