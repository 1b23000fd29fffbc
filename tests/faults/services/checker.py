# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a history against the invariants of Elastic IP failover. The main checker has the common ones. No I/O."""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from tests.faults import checker
from tests.faults.checker import Span, Violation, outage_bound
from tests.faults.history import Event

__all__ = ["INVARIANTS", "Facts", "check", "outage_bound"]

ASSOCIATE = "AssociateAddress"
FREE = "DisassociateAddress"
ROUTES = ("ReplaceRoute", "CreateRoute")
CLAIM = "CreateTags"  # a lease, which does not affect traffic
PLANNED = ("planned_move", "standby_mode", "goes_home")  # faults during which both nodes forward on purpose
# Faults during which a node does not forward, although its kernel state says so.
DEAD = ("power_cut", "power_cut_at_call", "zone_lost", "reboot", "pause")
OBSERVED = 0.1  # the observer's delay after a call, in seconds
APPLIED = 0.5  # seconds that a busy lab may take to apply a change to the data plane
SURE = 1.0  # seconds that a node must have forwarded to count as active
HELD = 3.0  # seconds; a node checks its association again if the last read is older than 2 s
EARLY = 1.0  # seconds by which a route may precede the reassociation that it accompanies
COPIES = 20  # mirrored packets that may be in flight when the Elastic IP moves
BOTH = 30.0  # seconds after the faults in which a node may still detect that it is no longer active
CHECK_INTERVAL = 10.0  # the cluster_check_interval of the tested cluster, in seconds
STANDBY_READS_SINGLE_AZ, STANDBY_READS_MULTI_AZ = 2, 5  # for each check (aws/own_interface.py)
LONG_SECONDS = 120.0  # a case's own call limit must cover its faults for this long
# Calls per second while the nodes are out of contact: the active node renews its lease every 5 s, and reconciles with
# two reads every 12 s. The standby writes a marker and reads the lease when it would expire, after at least 7 s.
PARTITION_CALLS = 1 / 5 + 2 / 12 + 2 / 7
RETRY_CALLS = 1.0  # per second while EC2 fails: a reconciler that has not settled retries for 6 s in every 18 s
SUSTAINED_CALLS = {"cut_ring": PARTITION_CALLS, "partition": PARTITION_CALLS, "api": RETRY_CALLS}  # by fault


class Facts(checker.Facts):
    def __init__(self, events: Sequence[Event]) -> None:
        super().__init__(events)
        self.services: list[dict[str, Any]] = self.run["services"]
        homes = [service["home"] for service in self.services]
        self.hosts = (*self.hosts, *(home for home in homes if home not in self.hosts))

    def most_calls(self) -> int:
        """Allow each service the common budget, its standby's checks of its own ENI, and the cost of long faults."""
        checks = int((self.end - self.phases["steady"]) / CHECK_INTERVAL)
        reads = STANDBY_READS_MULTI_AZ if len(self.services) > 1 else STANDBY_READS_SINGLE_AZ
        return (super().most_calls() + checks * reads + self._sustained_calls()) * len(self.services)

    def _sustained_calls(self) -> int:
        """Return the calls that faults cause after the first LONG_SECONDS of the history.

        A repeated fault counts as one, because the lease and the reconciler's passes continue through its gaps.
        """
        late, calls = Span(self.phases["steady"] + LONG_SECONDS, self.end), 0.0
        for fault, rate in SUSTAINED_CALLS.items():
            if spans := self.lasting(fault):
                calls += rate * max(0.0, Span(spans[0].start, spans[-1].end).common(late).seconds)
        return int(calls)

    def serving(self, service: str, host: str, surely: bool = True) -> list[Span]:
        """Return the periods in which a node's kernel forwarded for an egress IP."""
        return checker.live_spans(self.of("path", host=host, service=service), self.end, surely)

    def host_calls(self) -> list[Event]:
        """Exclude dry runs, which this cluster makes every ten seconds instead of every five minutes."""
        return [event for event in super().host_calls() if not event.get("dry_run")]

    def changes(self) -> list[Event]:
        """Return the writes, except leases and calls that only confirm an existing association or route."""
        asks = [event for event in super().changes() if event["action"] == ASSOCIATE and self._had(event)]
        asks += [event for event in super().changes() if event["action"] in ROUTES and self._was_routed(event)]
        return [event for event in super().changes() if event["action"] != CLAIM and event not in asks]

    def moves(self) -> list[Event]:
        """Return the nodes' calls that changed an association."""
        return [event for event in self.changes() if event["action"] == ASSOCIATE]

    def gaps(self, outages: Sequence[Event]) -> list[Event]:
        """Return at most one outage for each move: it starts during the propagation, and is no longer than the gap."""
        spans, found = self.run["spans"], list[Event]()
        settings = [event["options"] for event in self.of("inject", do="setting")]
        later = sum(each["value"] for each in settings if each["name"] == "association_delay")
        for move in self.moves() if spans.get("gap") else ():
            latest = move["t"] + move["duration"] + spans["propagation"] + later + APPLIED
            found += [
                each
                for each in outages
                if each not in found
                and each["service"] == self.service_of(move)
                and move["t"] <= each["began"] <= latest
                and (each["ended"] or math.inf) - each["began"] <= spans["gap"] + APPLIED
            ][:1]
        return found

    def about(self, event: Event) -> dict[str, Any]:
        """Return the service whose Elastic IP a call refers to."""
        allocation = event["params"].get("AllocationId")
        return next(each for each in self.services if each["allocation"] == allocation)

    def service_of(self, event: Event) -> str:
        """Return the name of the service that a call refers to."""
        return str(self.about(event)["name"])

    def word_of(self, service: dict[str, Any]) -> str:
        """Return the expectation that limits the downtime of a service's clients."""
        return {self.hosts[0]: "outage", self.hosts[1]: "others"}.get(service["home"], "third")

    def taken_at(self, event: Event) -> float:
        """Return when a failover began. A node may resume after its peer has disassociated the Elastic IP."""
        (*_earlier, place) = (
            each for each in self.of("attachment", service=self.service_of(event)) if each["t"] < event["t"]
        )
        freed = (each for each in self.changes() if each["action"] == FREE and each["host"] == event["host"])
        by_host = [each["t"] for each in freed if 0 <= place["t"] - each["t"] <= each["duration"] + OBSERVED]
        return float(by_host[0] if place["instance"] is None and by_host else event["t"])

    def _had(self, event: Event) -> bool:
        """Return whether the call's target already had the Elastic IP, or an earlier call was just associating it."""
        target = self._target(event)
        same = {"host": event["host"], "action": ASSOCIATE}
        coming = [
            each
            for each in super().changes()
            if same.items() <= each.items()
            and each["params"]["AllocationId"] == event["params"]["AllocationId"]
            and self._target(each) == target
            and 0 < event["t"] - each["t"] <= each["duration"] + OBSERVED
        ]
        led = self.led(self.service_of(event), target)
        return bool(coming) or any(span.start < event["t"] <= span.end for span in led)

    def _target(self, event: Event) -> str:
        """Return the node that an association is for: the caller, unless it rolls a switchover back."""
        return self.target_of(event, self.about(event))

    def target_of(self, event: Event, service: dict[str, Any]) -> str:
        """Return the node whose ENI a call names, or else the caller."""
        nodes = {place["interface"]: host for host, place in service["places"].items()}
        return str(nodes.get(event["params"].get("NetworkInterfaceId"), event["host"]))

    def reassociations(self, service: dict[str, Any], host: str) -> list[Span]:
        """Return the durations of a node's calls that take the Elastic IP from its peer, even if they fail."""
        wanted = {"AllocationId": service["allocation"], "AllowReassociation": "true"}
        calls = (event for event in self.host_calls() if event["host"] == host)
        return [
            Span(each["t"], each["t"] + each["duration"]) for each in calls if wanted.items() <= each["params"].items()
        ]

    def _was_routed(self, event: Event) -> bool:
        """Return whether the route had the call's target before the call and throughout it."""
        ipv6 = "DestinationIpv6CidrBlock" in event["params"] or None
        targets = self.of("route", table=event["params"].get("RouteTableId"), ipv6=ipv6)
        last = [each for each in targets if each["t"] <= event["t"] + event["duration"] + OBSERVED][-1:]
        wanted = event["params"].get("NetworkInterfaceId")
        return any(each["t"] < event["t"] and each["target"] == wanted for each in last)

    def cut_off(self, host: str) -> list[Span]:
        """Return the periods in which a node was isolated from everything, including its clients."""
        heals = {event["number"]: event["t"] for event in self.of("heal")}
        alone = [event for event in self.of("inject", do="isolate") if not event["options"] and host in event["hosts"]]
        return [Span(event["t"], heals[event["number"]]) for event in alone]

    def planned(self) -> list[Span]:
        """Return the periods of switchovers: PLANNED faults, and each migration until its target has finished."""
        done = [event["t"] for event in self.of("agent", task="migrate_from")]
        begun = [event["t"] for event in self.of("agent", task="migrate_to")]
        migrations = [Span(start, next((end for end in done if end >= start), self.end)) for start in begun]
        return [*self.lasting(*PLANNED), *migrations]

    def shared(self) -> list[Span]:
        """Return the periods in which both nodes may get client packets: switchovers, and after a pause."""
        woken = [Span(span.end, span.end + BOTH) for span in self.lasting("pause")]
        return [*self.planned(), *woken]

    def led(self, service: str, host: str) -> list[Span]:
        """Return the periods in which EC2 reported the Elastic IP as associated with a node."""
        places = self.of("attachment", service=service)
        ends = [*(event["t"] for event in places[1:]), self.end]
        return [Span(event["t"], end) for event, end in zip(places, ends) if event["instance"] == host]


def check(events: Sequence[Event]) -> list[Violation]:
    """Return all violations. For an incomplete history, return only what is missing."""
    return checker.check_by(events, Facts, INVARIANTS)


def whole(facts: Facts) -> Iterator[str]:
    """I0: the history has all the data that the other invariants need."""
    before = Span(facts.phases["steady"], facts.phases["fault"])
    for service in facts.services:
        name, home = service["name"], service["home"]
        if not any(span.start <= before.start and before.end <= span.end for span in facts.led(name, home)):
            yield f"{name} did not lead to its home {home} before the fault"
        if not any(
            span.start <= before.start and before.end <= span.end for span in facts.serving(name, home, surely=False)
        ):
            yield f"{name} was not served at its home {home} before the fault"
        for host in service["places"]:
            if not facts.of("path", host=host, service=name):
                yield f"nothing is known of {name} in the kernel of {host}"
        if facts.run["traffic"]:
            yield from checker.clients_are_whole(facts, service=name)
            if not any(event["count"] for event in facts.of("arrived", service=name)):
                yield f"no packet of {name} was seen on the internet"
    yield from checker.sources(facts)


def one_host(facts: Facts) -> Iterator[str]:
    """I1: no packet reaches the internet twice, and each egress IP ends on one active node, with its routes."""
    shared = facts.shared()
    doubled = facts.of("doubled")
    moving = [event for event in doubled if any(span.start <= event["t"] <= span.end for span in shared)]
    wrong = doubled if len(moving) > COPIES else [event for event in doubled if event not in moving]
    for event in wrong[:5]:
        yield f"packet {event['number']} of {event['service']} reached the internet twice, at {facts.at(event['t'])}"
    late = Span(facts.phases["healed"] + BOTH, facts.end)
    for service in facts.services:
        name, places = service["name"], service["places"]
        spans = (facts.serving(name, host) for host in places)
        for both in (one.common(other).common(late) for one, other in itertools.product(*spans)):
            if both.seconds > 0:
                yield f"both hosts served {name} from {facts.at(both.start)} to {facts.at(both.end)}"
        holder = facts.of("attachment", service=name)[-1]["instance"]
        if holder is None:
            yield f"at the end {name} leads to no host"
            continue
        for host in places:
            served = facts.serving(name, host)
            serves = bool(served) and served[-1].end >= facts.end
            if serves != (host == holder):
                yield f"at the end {name} leads to {holder}, and {host} {'serves' if serves else 'does not serve'} it"
        for table, (ipv6, prefix) in itertools.product(service["tables"], facts.families.items()):
            target = facts.of("route", table=table, ipv6=ipv6)[-1]["target"]
            if target != places[holder]["interface"]:
                yield f"{prefix}at the end {name} leads to {holder}, and the route of {table} to {target or 'nowhere'}"
        for event in facts.of("state"):
            if "error" not in event and len(event["served"][name]) != 1:
                yield f"at the end {event['host']} says that {name} is active on {event['served'][name] or 'no host'}"


def outages(facts: Facts) -> Iterator[str]:
    """I2: each client's downtime is within the case's limit, and its connections survive."""
    for service in facts.services if facts.run["traffic"] else ():
        bound = outage_bound(facts, facts.word_of(service))
        for text in checker.client_outages(facts, bound, owes_connections(facts, service), service=service["name"]):
            yield f"{service['name']}: {text}"


def owes_connections(facts: Facts, service: dict[str, Any]) -> bool:
    """Return whether a service's connections must survive. They always must if no downtime is allowed."""
    word = facts.word_of(service)
    if not facts.expect[word]:
        return True
    flows = facts.expect["flows" if word == "outage" else "flows_of_others"]
    return checker.owes_connections(flows, any(facts.about(event) == service for event in facts.moves()))


def moves(facts: Facts) -> Iterator[str]:
    """I3: the failovers are as expected, the targeted egress IP ends on the expected node, and the others stay."""
    yield from checker.wishes(facts)
    made = facts.moves()
    least, most = facts.expect["least_moves"], facts.expect["most_moves"]
    if not least <= len(made) <= most:
        allowed = f"{least}" if least == most else f"{least} to {most}"
        told = ", ".join(f"by {event['host']} at {facts.at(event['t'])}" for event in made)
        yield f"Elastic IPs were associated {len(made)} times, not {allowed}: {told or 'never'}"
    wanted = {"same": facts.hosts[0], "peer": facts.hosts[1]}.get(facts.expect["holder"])
    for service in facts.services if wanted else ():
        place = wanted if service["home"] == facts.hosts[0] else service["home"]
        last = facts.of("attachment", service=service["name"])[-1]
        if last["instance"] != place:
            yield f"at the end {service['name']} leads to {last['instance']} (since {facts.at(last['t'])}), not {place}"


def fair(facts: Facts) -> Iterator[str]:
    """I13: no node takes an Elastic IP from one that forwards, except in a switchover."""
    if facts.expect["taken"]:
        return
    planned = facts.planned()
    for event in facts.moves():
        service, places = facts.service_of(event), facts.about(event)["places"]
        moment = facts.taken_at(event)
        if event["host"] not in places:
            yield f"{event['host']} took {service} at {facts.at(moment)}, and is neither its home nor its stand-in"
            continue
        if any(span.start <= moment <= span.end + SURE for span in planned):
            continue
        (other,) = set(places) - {event["host"]}
        away = [*facts.lasting(*DEAD, host=other), *facts.cut_off(other)]
        dead = any(span.start <= moment <= span.end + SURE for span in away)
        held = any(span.start <= moment and span.end >= moment - SURE for span in facts.led(service, other))
        served = any(span.start <= moment - SURE and moment <= span.end for span in facts.serving(service, other))
        if held and served and not dead:
            yield f"{event['host']} took {service} at {facts.at(moment)}, while {other} served it"


def routes(facts: Facts) -> Iterator[str]:
    """I14: a route is pointed only at the node that has the Elastic IP, or that is just taking it in one call."""
    for event in facts.changes():
        if event["action"] not in ROUTES:
            continue
        table, moment = event["params"].get("RouteTableId"), event["t"]
        service = next((each for each in facts.services if table in each["tables"]), None)
        told = f"{event['host']} changed the route of {table} at {facts.at(moment)}"
        if service is None:
            yield f"{told}, which is no service's"
            continue
        target = facts.target_of(event, service)
        taking = [Span(span.start - EARLY, span.end) for span in facts.reassociations(service, target)]
        spans = [*facts.led(service["name"], target), *taking]
        if not any(span.start <= moment + event["duration"] and span.end >= moment - HELD for span in spans):
            yield f"{told}, and {service['name']} did not lead there"


INVARIANTS: dict[str, Callable[[Any], Iterator[str]]] = {
    "I0": whole,
    "I1": one_host,
    "I2": outages,
    "I3": moves,
    "I5": checker.codes,
    "I6": checker.steady,
    "I7": checker.budget,
    "I8": checker.secrets,
    "I9": checker.clean,
    "I10": checker.deadlines,
    "I13": fair,
    "I14": routes,
    "I15": checker.monitored,
}
