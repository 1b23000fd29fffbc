# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a history against the global invariants and the expectations of its case. No I/O.

A history that lacks the data for an invariant is itself a violation (I0), because missing data proves nothing.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from tests.faults.history import Event

SLACK = 10.0  # seconds added to a downtime limit, which only tests that recovery happens, also on a busy machine
UNSEEN = 1.0  # the tolerated delay of kernel events, in seconds
STANDSTILL = 2.0  # the tolerated stall of the client itself, in seconds
FLIGHT = 0.05  # seconds; a packet sent this shortly before the fault may still be in flight
MINIMUM_GAP = 0.03  # seconds; a shorter gap is a lost packet, not an outage
BREATH = 2.0  # seconds that separate two outages; a recovered node may forward for 1 s until EC2's change applies
CLEAN_SECONDS = 60.0  # the limit for recovery after the faults, plus the failure timeout if the case expects a retry
FORGET_SLACK = 15.0  # seconds after the failure timeout, for Pacemaker's recheck
CALLS_A_SECOND = 20  # per node: EC2's token refill rate for reads
BUDGET_SECONDS = 30.0  # the part of a history that a case's call limit covers
ROUTINE_CALLS = 0.6  # per additional second: the drift checks of both nodes make six reads every 10 s
PHASES = ("steady", "fault", "healed", "sound", "clean", "over")
HARD = range(2, 7)
WITHOUT_EC2 = ("api", "isolate")  # faults that block Debian's fence agent indefinitely
DEBIANS_FENCE = "fence"
STILL = ("freeze", "pause", "starve", "stop_process", "agent_halted")  # faults that stop the clock of an operation
FENCE = "StopInstances"
SHUTDOWN = 20.0  # the limit for a fenced node's shutdown, in seconds: 10 for Pacemaker, and a margin for load
SERVING = ("link", "address", "forwarding")
# Faults after which an operation's result is never logged.
DEADLY = ("power_cut", "power_cut_at_call", "zone_lost", "reboot", "kill")
SLOW_CALLS = 8  # sequential EC2 calls that a failover may wait for
DETACH = "DetachNetworkInterface"
GRACE = 4.5  # seconds: the agents' grace period for a detach (5), minus the call log's inaccuracy
FRESH = 8.3  # seconds: the agents' hold-down (10), minus EC2's rounding to seconds and the duration of an attach


@dataclass(frozen=True)
class Violation:
    invariant: str
    text: str

    def __str__(self) -> str:
        return f"{self.invariant}: {self.text}"


@dataclass(frozen=True)
class Span:
    start: float
    end: float

    @property
    def seconds(self) -> float:
        return self.end - self.start

    def common(self, other: Span) -> Span:
        return Span(max(self.start, other.start), min(self.end, other.end))


class Facts:
    """The queries that the invariants run on a complete history."""

    def __init__(self, events: Sequence[Event]) -> None:
        self.events = events
        self.run = events[0]
        self.hosts: tuple[str, ...] = (self.run["holder"], self.run["standby"])
        self.expect: dict[str, Any] = self.run["expect"]
        self.phases = {event["name"]: event["t"] for event in self.of("phase")}
        self.injections = self.of("inject")
        self.zero: float = min(event["t"] for event in self.injections)
        self.end: float = self.phases["over"]
        # The values of the field "ipv6" that events must have, and the prefix for their violations.
        self.families = {None: "", True: "IPv6: "} if self.run.get("nat64") else {None: ""}

    def of(self, kind: str, **fields: Any) -> list[Event]:
        return [
            event
            for event in self.events
            if event["kind"] == kind and all(event.get(name) == value for name, value in fields.items())
        ]

    def at(self, moment: float) -> str:
        """Format a time as seconds since the first fault."""
        return f"{moment - self.zero:+.2f} s"

    def lasting(self, *kinds: str, host: str | None = None) -> list[Span]:
        """Return the periods of these kinds of faults, optionally on one node."""
        heals = {event["number"]: event["t"] for event in self.of("heal")}
        return [
            Span(event["t"], heals.get(event["number"], self.end))
            for event in self.injections
            if event["do"] in kinds and host in (None, *event["hosts"])
        ]

    def live(self, host: str, surely: bool, parts: Sequence[str] = SERVING) -> list[Span]:
        """Return the periods in which a node certainly (`surely`) or possibly had link, address and forwarding."""
        return live_spans(self.of("path", host=host), self.end, surely, parts)

    def is_live(self, host: str, span: Span, surely: bool, parts: Sequence[str] = SERVING) -> bool:
        """Return whether a node had all `parts` throughout a period."""
        return any(live.start <= span.start and span.end <= live.end for live in self.live(host, surely, parts))

    def gaps(self, outages: Sequence[Event]) -> list[Event]:
        """Return the outages of a client that the emulator's profile explains. A floating ENI has none."""
        return []

    def host_calls(self) -> list[Event]:
        """Return the nodes' EC2 calls."""
        return [event for event in self.of("call", service="ec2") if event["host"] != "operator"]

    def most_calls(self) -> int:
        """Return the call limit. It grows with time, because drift checks continue during a slow boot."""
        longer = max(0.0, self.end - self.phases["steady"] - BUDGET_SECONDS)
        return int(self.expect["calls"] + longer * ROUTINE_CALLS)

    def changes(self) -> list[Event]:
        """Return the nodes' EC2 writes."""
        return [event for event in self.host_calls() if event["mutates"]]

    def moves(self) -> list[Event]:
        """Return the nodes' attach calls, without the operator's."""
        return [event for event in self.changes() if event["action"] == "AttachNetworkInterface"]

    def attached_elsewhere(self, host: str, moment: float) -> float | None:
        """Return when the peer that has the ENI at `moment` got it, or None if it lacks the ENI or always had it."""
        later = [event for event in self.of("attachment") if event["t"] <= moment][1:]
        if not later or later[-1]["instance"] in (None, host):
            return None
        return float(later[-1]["t"])

    def stops(self) -> list[Event]:
        """Return the nodes' StopInstances calls."""
        return [event for event in self.changes() if event["action"] == FENCE]

    def stopped(self, host: str) -> list[Span]:
        """Return the periods in which EC2 had stopped a node."""
        spans, since = [], None
        for event in self.of("power", instance=host):
            if not event["on"]:
                since = event["t"] if since is None else since
            elif since is not None:
                spans.append(Span(since, event["t"]))
                since = None
        return spans if since is None else [*spans, Span(since, self.end)]


def live_spans(paths: Iterable[Event], end: float, surely: bool, parts: Sequence[str] = SERVING) -> list[Span]:
    """Return the periods in which, by its `path` events, a kernel certainly (`surely`) or possibly had all parts."""
    spans, since = [], None
    for event in paths:
        is_live = all(event[part] for part in parts)
        if is_live and since is None:
            since = event["t"] if surely else event["after"]
        elif not is_live and since is not None:
            spans.append(Span(since, event["after"] if surely else event["t"]))
            since = None
    if since is not None:
        spans.append(Span(since, end))
    return [span for span in spans if span.seconds > 0]


def check(events: Sequence[Event]) -> list[Violation]:
    """Return all violations. For an incomplete history, which proves nothing, return only what is missing."""
    return check_by(events, Facts, INVARIANTS)


def check_by(
    events: Sequence[Event], kind: type[Facts], invariants: Mapping[str, Callable[[Any], Iterator[str]]]
) -> list[Violation]:
    """Check the given invariants, starting with I0."""
    missing = list(_shape(events)) or list(invariants["I0"](kind(events)))
    if missing:
        return [Violation("I0", text) for text in missing]
    facts = kind(events)
    return [Violation(name, text) for name, invariant in invariants.items() for text in invariant(facts)]


def _shape(events: Sequence[Event]) -> Iterator[str]:
    """Check the structure that every history must have."""
    if not events:
        yield "the history is empty"
        return
    if events[0]["kind"] != "run":
        yield f"the history begins with {events[0]['kind']!r}, not with what was run"
    if events[-1]["kind"] != "end":
        yield f"the history has no end: its last line is {events[-1]['kind']!r}, so it was cut off"
    elif events[-1]["events"] != len(events) - 1:
        yield f"the history had {events[-1]['events']} lines when it was closed, and has {len(events) - 1}"
    names = [event["name"] for event in events if event["kind"] == "phase"]
    if names != [name for name in PHASES if name in names] or not {"steady", "fault", "healed", "over"} <= set(names):
        yield f"the phases are {', '.join(names) or 'none'}, not {', '.join(PHASES)} in this order"
    injected = [event["number"] for event in events if event["kind"] == "inject"]
    healed = [event["number"] for event in events if event["kind"] == "heal"]
    if not injected:
        yield "nothing was injected"
    if sorted(injected) != sorted(healed):
        yield f"the faults {injected} were injected, and {healed} were healed"


def whole(facts: Facts) -> Iterator[str]:
    """I0: the history has all the data that the other invariants need."""
    fault = facts.phases["fault"]
    first = next(iter(facts.of("attachment")), None)
    if first is None or first["instance"] != facts.hosts[0]:
        yield f"the history does not begin with the interface attached to the holder {facts.hosts[0]}"
    for host in facts.hosts:
        if not [event for event in facts.of("path", host=host) if event["t"] <= fault]:
            yield f"nothing is known of the kernel of {host} before the fault"
    if not facts.is_live(facts.hosts[0], Span(facts.phases["steady"], fault), surely=False):
        yield f"the holder {facts.hosts[0]} did not serve before the fault"
    yield from sources(facts)
    if facts.run["traffic"]:
        yield from clients_are_whole(facts)


def sources(facts: Facts) -> Iterator[str]:
    """Report missing journals, calls, final states and secret scans."""
    for host in facts.hosts:
        if not facts.of("state", host=host):
            yield f"{host} was not asked for its state at the end"
        journals = facts.of("journal", host=host)
        if not journals or not journals[0]["begins"]:
            yield f"the journal of {host} was not read from the beginning on"
    for event in facts.of("blind"):
        yield f"events of {event['host']} were lost before {facts.at(event['t'])}: {event['what']}"
    called = facts.of("called")
    if not called or called[0]["count"] != len(facts.of("call")):
        yield "the log of EC2's calls is not whole"
    searched = facts.of("searched")
    if not searched or not all(searched[0][what] > 0 for what in ("lines", "commands", "files", "secrets")):
        yield "no secret was looked for in journals, command lines and files"


def clients_are_whole(facts: Facts, **of: str) -> Iterator[str]:
    """Report gaps in the records of the clients whose events have the fields `of`."""
    for ipv6, prefix in facts.families.items():
        client = next(iter(facts.of("client", ipv6=ipv6, **of)), None)
        yield from (prefix + text for text in _client_is_whole(facts, client))


def _client_is_whole(facts: Facts, client: Event | None) -> Iterator[str]:
    if client is None or not client["sent"]:
        yield "the client sent nothing, so nothing is known of outages"
        return
    if client["began"] > facts.phases["steady"] or client["ended"] < facts.end - STANDSTILL:
        yield f"the client sent from {facts.at(client['began'])} to {facts.at(client['ended'])}, not throughout"
    for start, end in client["stalls"]:
        if end - start > STANDSTILL:
            yield f"the client itself stood still from {facts.at(start)} to {facts.at(end)}: nothing is known of that"


def one_host(facts: Facts) -> Iterator[str]:
    """I1: one node is active at the end, and two nodes never have link, address and forwarding together."""
    for one in facts.live(facts.hosts[0], surely=True):
        for other in facts.live(facts.hosts[1], surely=True):
            both = one.common(other)
            if both.seconds > 0:
                yield (
                    f"both hosts had link, address and forwarding from {facts.at(both.start)} to {facts.at(both.end)}"
                )
    for one in facts.live(facts.hosts[0], surely=False):
        for other in facts.live(facts.hosts[1], surely=False):
            both = one.common(other)
            if both.seconds > UNSEEN:
                yield (
                    f"from {facts.at(both.start)} to {facts.at(both.end)} it cannot be excluded that both hosts had "
                    "link, address and forwarding: their kernels' events came too late"
                )
    holder = None
    for event in facts.of("attachment"):
        if event["instance"] and holder and holder != event["instance"]:
            yield f"EC2 attached the interface to {event['instance']} at {facts.at(event['t'])}, while {holder} had it"
        holder = event["instance"]
    if holder is None:
        yield "at the end no instance has the interface"
        return
    served = facts.live(holder, surely=True)
    if not served or served[-1].end < facts.end:
        yield f"at the end {holder} has the interface, but not link, address and forwarding"
    for event in facts.of("state"):
        if "error" not in event and len(event["eni_on"]) != 1:
            yield f"at the end {event['host']} says that the interface is active on {event['eni_on'] or 'no host'}"


def outage_bound(facts: Facts, of: str = "outage") -> float:
    """Return the limit for the total downtime, in seconds. `of` is the expectation that lists its terms."""
    fault = Span(facts.zero, max(event["t"] for event in facts.of("heal")))
    faults = [event["options"] for event in facts.of("inject", do="api")]
    latency = max((each["seconds"] for each in faults if each.get("what") == "latency"), default=0.0)
    spans = {**facts.run["spans"], "fault": fault.seconds, "slow_calls": SLOW_CALLS * latency}
    parts = facts.expect[of]
    return sum(spans[part] if isinstance(part, str) else part for part in parts) + (SLACK if parts else 0.0)


def outages(facts: Facts) -> Iterator[str]:
    """I2: the downtime is within the case's limit, and the connections survive."""
    if facts.run["traffic"]:
        owed = owes_connections(facts.expect["flows"], bool(facts.moves()))
        yield from client_outages(facts, outage_bound(facts), owed)


def owes_connections(flows: str, is_moved: bool) -> bool:
    """Return whether connections must survive, given the case's `flows` and whether there was a failover."""
    return flows == "all" or (flows == "moved" and is_moved)


def client_outages(facts: Facts, bound: float, owed: bool, **of: str) -> Iterator[str]:
    """Apply the same limits to the IPv4 and the IPv6 client whose events have the fields `of`."""
    for ipv6, prefix in facts.families.items():
        (client,) = facts.of("client", ipv6=ipv6, **of)
        yield from (prefix + text for text in _losses(facts, client, facts.of("outage", ipv6=ipv6, **of), bound, owed))


def _losses(facts: Facts, client: Event, outages: Sequence[Event], bound: float, owed: bool) -> Iterator[str]:
    """Report a client's excess downtime, lost packets, broken connections (if `owed`) and changes of egress IP."""
    gaps = facts.gaps(outages)
    outages, lost = [each for each in outages if each not in gaps], client["lost"] - sum(each["lost"] for each in gaps)
    found = [
        Span(event["began"], event["ended"] if event["ended"] is not None else client["ended"]) for event in outages
    ]
    for span in found:
        if span.start < facts.zero - FLIGHT:
            yield f"packets were lost from {facts.at(span.start)} on, before the fault"
    felt = [span for span in found if span.seconds >= MINIMUM_GAP]
    took = sum(span.seconds for span in felt)
    if bound and took > bound:
        yield f"the client's outages took {took:.2f} s, of at most {bound:.2f} s: {_spans(facts, felt)}"
    allowed = facts.expect.get("outages")
    if allowed is not None and len(apart(felt)) > allowed:
        yield f"the client lost the internet {len(apart(felt))} times, not {allowed}: {_spans(facts, felt)}"
    if not bound and lost > facts.expect["lost"]:
        yield (
            f"{lost} of {client['sent']} packets were lost, of at most {facts.expect['lost']}: {_spans(facts, found)}"
        )
    open_end = [event for event in outages if event["ended"] is None]
    if open_end:
        yield f"packets were lost from {facts.at(open_end[0]['began'])} to the end"
    if owed and client["survived"] < client["flows"]:
        dead = client["flows"] - client["survived"]
        yield f"{dead} of {client['flows']} connections died: {', '.join(client['died'])}"
    bypasses = len([each for each in facts.of("inject", do="route_moved_away") if each["options"]["to"] == "gateway"])
    if client["elastic_ip"] not in client["egress"] or len(client["egress"]) > 1 + bypasses:
        yield f"servers saw the client as {client['egress']}, not as {client['elastic_ip']} alone"


def apart(spans: Sequence[Span]) -> list[Span]:
    """Merge the periods that are less than BREATH seconds apart."""
    found: list[Span] = []
    for span in spans:
        if found and span.start - found[-1].end < BREATH:
            found[-1] = Span(found[-1].start, span.end)
        else:
            found.append(span)
    return found


def _spans(facts: Facts, spans: Iterable[Span]) -> str:
    return ", ".join(f"{facts.at(span.start)} to {facts.at(span.end)}" for span in spans) or "single ones"


def moves(facts: Facts) -> Iterator[str]:
    """I3: the failovers, the final active node, the conditions and the log lines are as expected."""
    yield from wishes(facts)
    made = facts.moves()
    least, most = facts.expect["least_moves"], facts.expect["most_moves"]
    if not least <= len(made) <= most:
        allowed = f"{least}" if least == most else f"{least} to {most}"
        told = ", ".join(f"to {event['params'].get('InstanceId')} at {facts.at(event['t'])}" for event in made)
        yield f"the interface was attached {len(made)} times, not {allowed}: {told or 'never'}"
    wanted = {"same": facts.hosts[0], "peer": facts.hosts[1]}.get(facts.expect["holder"])
    last = facts.of("attachment")[-1]
    if wanted and last["instance"] != wanted:
        holder = last["instance"] or "no instance"
        yield f"at the end {holder} has the interface (since {facts.at(last['t'])}), not {wanted}"


def wishes(facts: Facts) -> Iterator[str]:
    """Report conditions that timed out, and expected log lines that are missing."""
    for event in facts.of("awaited", held=False):
        yield f"until {facts.at(event['t'])} it was not {event['until']!r}, after {event['seconds']:.1f} s of waiting"
    for pattern in facts.expect["log"]:
        if not any(_matches(pattern, event["text"]) for event in facts.of("log")):
            yield f"no host's journal has a line like {pattern!r}"


def _matches(pattern: str, text: str) -> bool:
    return re.search(pattern, text) is not None


def truthful_stops(facts: Facts) -> Iterator[str]:
    """I4: after a successful stop, a node does not forward until the next start."""
    for kind in ("operation", "agent"):
        for stop in facts.of(kind, resource="eni", task="stop", rc=0):
            starts = [event["t"] for event in _starts(facts, stop["host"]) if event["t"] > stop["t"]]
            down = Span(stop["t"], min(starts, default=facts.end))
            for live in facts.live(stop["host"], surely=True):
                both = live.common(down)
                if both.seconds > 0:
                    yield (
                        f"the stop on {stop['host']} said 0 at {facts.at(stop['t'])}, and the host had link, address "
                        f"and forwarding from {facts.at(both.start)} to {facts.at(both.end)}"
                    )


def _starts(facts: Facts, host: str) -> list[Event]:
    """Return the agent's starts on a node, each with its earliest possible time."""
    answered = [
        {**event, "t": event["began"] if event["began"] is not None else event["t"]}
        for event in facts.of("operation", host=host, resource="eni", task="start")
    ]
    return answered + facts.of("unanswered", host=host, resource="eni", task="start")


def codes(facts: Facts) -> Iterator[str]:
    """I5: no hard or fatal code (2-6), and no "not running" from a start, from a stop, or while the link is up."""
    for event in [*facts.of("operation"), *facts.of("agent")]:
        said = f"{event['task']} of {event['resource']} on {event['host']} said {event['rc']} at {facts.at(event['t'])}"
        if event["rc"] in HARD and event["rc"] not in facts.expect["codes"]:
            yield f"the {said}, which is a hard or fatal error: {event.get('result') or event.get('text')}"
        if event["rc"] != 7 or event["resource"] != "eni":
            continue
        if event["task"] in ("start", "stop"):
            yield f"the {said}, which no {event['task']} may"
        elif facts.is_live(event["host"], Span(event["t"] - 0.5, event["t"]), surely=True, parts=["link"]):
            yield f"the {said} (not running), while the host had its link up"


def steady(facts: Facts) -> Iterator[str]:
    """I6: no EC2 write happens before the fault, after the recovery, or in a case without a failover."""
    quiet = [Span(facts.phases["steady"], facts.zero)]
    if "clean" in facts.phases:
        quiet.append(Span(facts.phases["clean"], facts.end))
    still = facts.expect["most_moves"] == 0
    for event in facts.changes():
        told = f"{event['host']} called {event['action']} at {facts.at(event['t'])}"
        if any(span.start <= event["t"] < span.end for span in quiet):
            yield f"{told}, in steady state"
        elif still and event["action"] not in (*facts.expect["writes"], FENCE):  # I11 checks fencing
            yield f"{told}, though nothing was to move"


def budget(facts: Facts) -> Iterator[str]:
    """I7: the nodes' calls stay within the case's limit and EC2's rate limit."""
    calls = facts.host_calls()
    if len(calls) > facts.most_calls():
        yield f"the hosts made {len(calls)} calls of EC2, of at most {facts.most_calls()}"
    for host in facts.hosts:
        moments = [event["t"] for event in calls if event["host"] == host]
        for first, last in zip(moments, moments[CALLS_A_SECOND:]):
            if last - first < 1.0:
                yield f"{host} made more than {CALLS_A_SECOND} calls in the second from {facts.at(first)} on"
                break


def secrets(facts: Facts) -> Iterator[str]:
    """I8: no secret is readable by other users."""
    for event in facts.of("secret"):
        yield f"{event['where']} shows {event['what']}"


def clean(facts: Facts) -> Iterator[str]:
    """I9: after the faults, the nodes rejoin and the failed actions expire in time."""
    healed, spans = facts.phases["healed"], facts.run["spans"]
    late = spans["retry"] if "retry" in facts.expect["outage"] else 0.0
    if facts.stops():
        late += spans["fence"] + spans["boot"]  # the operator starts the fenced instance
    if "sound" not in facts.phases:
        yield f"the pair was not sound until {facts.end - healed:.1f} s after the healing"
    elif facts.phases["sound"] - healed > CLEAN_SECONDS + late:
        yield f"the pair was sound only {facts.phases['sound'] - healed:.1f} s after the healing"
    patience = max(CLEAN_SECONDS, spans["retry"] + FORGET_SLACK) + late
    if "sound" in facts.phases and "clean" not in facts.phases:
        yield f"failed actions were still told of {facts.end - healed:.1f} s after the healing"
    elif facts.phases.get("clean", healed) - healed > patience:
        yield f"failed actions were told of until {facts.phases['clean'] - healed:.1f} s after the healing"
    for event in facts.of("state"):
        host = event["host"]
        if "error" in event:
            yield f"at the end {host} does not answer: {event['error']}"
            continue
        if len(event["online"]) != len(facts.hosts) or event["watchers"] != 2:
            yield f"at the end {host} sees the members {event['online']} and {event['watchers']} watchers"
        if event["failures"]:
            yield f"at the end {host} tells of failed actions: {'; '.join(event['failures'])}"
        if not event["whole"]:
            troubles = "; ".join(event.get("troubles", [])) or "it does not have all connections of the other host"
            yield f"at the end {host} is not ready, or knows of a host that is not: {troubles}"


def monitored(facts: Facts) -> Iterator[str]:
    """I15: once the cluster has settled, every started resource has a running monitor."""
    for event in facts.of("state"):
        if "error" not in event and event["unmonitored"]:
            yield f"at the end {event['host']} shows no running monitor for {', '.join(event['unmonitored'])}"


def deadlines(facts: Facts) -> Iterator[str]:
    """I10: no operation exceeds its timeout, not counting the time in which its node was frozen."""
    for event in facts.of("operation"):
        timeout = _limit(facts, event)
        name = f"the {event['task']} of {event['resource']} on {event['host']}"
        began = event["began"]
        still = facts.lasting(*STILL, host=event["host"])
        if event["resource"] == DEBIANS_FENCE:
            still = [*still, *facts.lasting(*WITHOUT_EC2, host=event["host"])]
        if event["rc"] is None and str(event["result"]).lower().startswith("timed out"):
            span = Span(event["t"] - (timeout or 0.0), event["t"])
            if not any(span.common(each).seconds > 0 for each in still):
                yield f"{name} timed out at {facts.at(event['t'])}"
        elif began is not None and timeout is not None:
            span = Span(began, event["t"])
            took = span.seconds - sum(max(0.0, span.common(each).seconds) for each in still)
            if took > timeout:
                yield f"{name} took {took:.1f} s from {facts.at(began)} on, of at most {timeout:g} s"
    for event in facts.of("unanswered"):
        timeout = _limit(facts, event)
        deaths = [*facts.lasting(*DEADLY, host=event["host"]), *facts.stopped(event["host"])]
        died = [span for span in deaths if span.end > event["t"]]
        if timeout is not None and facts.end - event["t"] > timeout and not died:
            yield (
                f"the {event['task']} of {event['resource']} on {event['host']} was begun at {facts.at(event['t'])} "
                f"and had not ended {facts.end - event['t']:.1f} s later, of at most {timeout:g} s"
            )


def _limit(facts: Facts, event: Event) -> float | None:
    """Return the smaller of an operation's timeout and the case's limit, or None if neither is set."""
    limits = (facts.run["timeouts"].get(f"{event['resource']} {event['task']}"), facts.expect["longest"])
    return min((limit for limit in limits if limit is not None), default=None)


def fencing(facts: Facts) -> Iterator[str]:
    """I11: only the expected node is fenced, and promptly. No node stops itself, and both are never off together."""
    holder, standby = facts.hosts
    expected = facts.expect["fenced"]
    allowed = {"nobody": (), "holder": (holder,), "standby": (standby,), "one": facts.hosts}[expected]
    targets = set()
    for event in facts.stops():
        target = event["params"].get("InstanceId.1")
        targets.add(target)
        told = f"{event['host']} had EC2 stop {target} at {facts.at(event['t'])}"
        if target == event["host"]:
            yield f"{told}: itself"
        elif target not in allowed:
            yield f"{told}, and fenced should be {expected}"
        off = min((span.start for span in facts.stopped(str(target)) if span.end > event["t"]), default=None)
        if off is None:
            yield f"{told}, and it kept its power"
        elif off - event["t"] > SHUTDOWN and not facts.lasting(*STILL, host=str(target)):
            yield f"{told}, and it lived on for {off - event['t']:.1f} s"
    if expected in ("holder", "standby") and not targets:
        yield f"nobody was fenced, and the {expected} should be"
    if len(targets) > 1:
        yield f"both hosts were fenced: {' and '.join(sorted(map(str, targets)))}"
    for one in facts.stopped(holder):
        for other in facts.stopped(standby):
            both = one.common(other)
            if both.seconds > 0:
                yield f"EC2 had stopped both hosts from {facts.at(both.start)} to {facts.at(both.end)}"


def fair_detaches(facts: Facts) -> Iterator[str]:
    """I12: a forced detach happens once, after a normal one and its grace period, and the hold-down is respected."""
    if facts.run["fencing"] == "on":  # the previous active node is then known to be dead
        return
    asked = [event for event in facts.of("call", action=DETACH) if not event.get("dry_run")]
    for event in asked:
        host, moment = event["host"], event["t"]
        if host == "operator":
            continue
        told = f"{host} called {DETACH} at {facts.at(moment)}"
        if _is_forced(event):
            same = [each for each in asked if each["mutates"] and _attachment(each) == _attachment(event)]
            polite = [each["t"] for each in same if not _is_forced(each) and each["t"] <= moment - GRACE]
            if not polite:
                yield f"{told} with Force, and no polite one had had its grace"
            if any(_is_forced(each) and each["host"] == host and 0 < moment - each["t"] < GRACE for each in same):
                yield f"{told} with Force, again"
        since = facts.attached_elsewhere(host, moment)
        if since is not None and moment - since < FRESH:
            yield f"{told}, {moment - since:.1f} s after the other host had got the interface"


def _attachment(event: Event) -> Any:
    return event["params"].get("AttachmentId")


def _is_forced(event: Event) -> bool:
    return str(event["params"].get("Force")).lower() == "true"


INVARIANTS: dict[str, Callable[[Facts], Iterator[str]]] = {
    "I0": whole,
    "I1": one_host,
    "I2": outages,
    "I3": moves,
    "I4": truthful_stops,
    "I5": codes,
    "I6": steady,
    "I7": budget,
    "I8": secrets,
    "I9": clean,
    "I10": deadlines,
    "I11": fencing,
    "I12": fair_detaches,
    "I15": monitored,
}
