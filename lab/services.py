# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A per-zone cluster on a lab: find the active node for each AZ, and observe each AZ's client traffic."""

from __future__ import annotations

import contextlib
import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from lab.account import Zone
from lab.cluster import wait_for
from lab.hosts.errors import HostError
from lab.pair import Pair
from lab.vpc.traffic import Traffic, TrafficError, TrafficSettings
from plugins.module_utils._traffic.protocol import recovery_timeout

SETTLED_LIMIT = 120.0  # seconds; a host may have to boot
MOVE_LIMIT = 60.0
START_LIMIT = 60.0
SERVED_LIMIT = 60.0
REPLICATED_SECONDS = 2.0  # until a connection that has just been made is known to the other host
RESPAWN = ("systemctl", "kill", "--signal", "KILL", "--kill-whom", "main", "pacemaker")


@dataclass(frozen=True)
class Seen:
    """What one zone's client saw of a fault."""

    outage_ms: int
    flows_survived: int
    flows: int
    addresses: tuple[str, ...]
    connects_failed: int

    def has_all_connections(self) -> bool:
        return self.flows_survived == self.flows > 0 and len(self.addresses) == 1

    def is_unharmed(self, most_ms: int = 0) -> bool:
        return self.outage_ms <= most_ms and self.has_all_connections()


def harmed(seen: Mapping[str, Seen], most_ms: int = 0) -> dict[str, Seen]:
    """The clients that have lost a connection, or had no NAT for longer than this."""
    return {client: each for client, each in seen.items() if not each.is_unharmed(most_ms)}


class Services:
    """The services of a pair, by the names of the hosts that are their homes."""

    def __init__(self, pair: Pair) -> None:
        self.pair = pair
        self.lab = pair.lab

    def said(self, instance_id: str) -> dict[str, Any]:
        """What `evernat status` says on a host; empty where it does not answer."""
        with contextlib.suppress(HostError, ValueError):
            answer: dict[str, Any] = json.loads(self.pair.run(instance_id, "evernat", "status", "--json", check=False))
            return answer
        return {}

    def holders(self) -> dict[str, str]:
        """Which host serves each, as the first host says."""
        return {each["name"]: each["holder"] for each in self.said(self.lab.pair()[0]).get("services") or []}

    def node_writes_since(self, mark: int) -> set[str]:
        """Return the nodes' writes to AWS, except the call with which a watcher confirms its own association.

        That call cannot move an Elastic IP: it does not allow reassociation, so a disassociation would precede it.
        """
        calls = [call for call in self.lab.aws.calls.mutating(mark) if call.host != "operator"]
        return {call.action for call in calls if call.params.get("AllowReassociation") != "false"}

    def wait_settled(self) -> None:
        """End every fault, and wait until all hosts say that all is served, and that each could take over."""
        self.lab.heal()
        wait_for("all hosts serve, or could", self.is_settled, SETTLED_LIMIT, self.told)

    def is_settled(self) -> bool:
        """Whether all hosts say that all is served, and that each could take over what it stands in for."""
        hosts = self.lab.pair()
        answers = (self.said(instance_id) for instance_id in hosts)  # one by one: each takes a second of a processor
        return all(
            answer.get("served")
            and len(answer["hosts"]) == len(hosts)
            and all(map(takes_over, answer["hosts"]))
            and not _lacks_pacemaker(answer)
            for answer in answers
        )

    def start_pacemaker(self) -> None:
        """As the manual says it, where Pacemaker has given up one of its daemons."""
        for instance_id in self.lab.pair():
            if _lacks_pacemaker(self.said(instance_id)):
                self.pair.run(instance_id, *RESPAWN, check=False)

    def told(self) -> str:
        """The troubles that the hosts name."""
        answers = [self.said(instance_id) for instance_id in self.lab.pair()]
        return "; ".join(each["text"] for answer in answers for each in answer.get("troubles", []))

    def move(self, service: str, host: str, limit: float = MOVE_LIMIT) -> None:
        """By plan, as an operator does. Raises HostError, also if it is not done within the limit."""
        move = ("evernat", "move", host, f"--service={service}", f"--timeout={limit:.0f}")
        self.pair.run(self.lab.pair()[0], *move, timeout=limit + 60)

    def bring_home(self) -> None:
        """Once all is settled."""
        self.wait_settled()
        for service in self.said(self.lab.pair()[0])["services"]:
            if service["holder"] != service["home"]:
                self.move(service["name"], service["home"])

    def play(self, fault: Callable[[], object], zones: Sequence[Zone] = ()) -> Mapping[str, Seen]:
        """Run the default traffic of these AZs' clients, or of all, through a fault. See `observe`."""
        names = [client for zone in zones or self.lab.account.zones for client in zone.clients]
        return self.observe(fault, dict.fromkeys(names, TrafficSettings()))

    def observe(self, fault: Callable[[], object], loads: Mapping[str, TrafficSettings]) -> Mapping[str, Seen]:
        """Run each client's traffic through a fault, until all have NAT again. Raises TrafficError."""
        names = list(loads)
        with contextlib.ExitStack() as stack:
            traffics = {}
            for name, load in loads.items():
                record = self.lab.state / f"{name}-{time.monotonic_ns()}.jsonl"
                settings = replace(load, serve=load.serve and name == names[0])
                traffics[name] = stack.enter_context(Traffic(self.lab.fabric, record, name, settings))
            for traffic in traffics.values():
                traffic.start(time.monotonic() + START_LIMIT)
            for traffic in traffics.values():
                traffic.wait_until_established(time.monotonic() + START_LIMIT)
            time.sleep(REPLICATED_SECONDS)
            began = time.monotonic()
            fault()
            ended = time.monotonic()
            flowing = max(each.wait_until_flowing(ended + SERVED_LIMIT, since=began) for each in traffics.values())
            resumed = max(flowing, ended)  # a switchover without an outage must not count the data from before it
            for traffic in traffics.values():
                with contextlib.suppress(TrafficError):  # the record tells which did not go on
                    traffic.wait_for_flows(time.monotonic() + recovery_timeout(flowing - began), since=resumed)
            records = {
                name: traffics[name].stop(minimum_gap=0.0) for name in reversed(names)
            }  # the first has the servers
        return {name: _seen(record, began, resumed) for name, record in records.items()}


def takes_over(host: Mapping[str, Any]) -> bool:
    """Return whether a failover would go to a host of `evernat status --json`. Earlier releases have only `ready`."""
    return bool(host.get("takes_over", host["ready"]))


def _lacks_pacemaker(answer: Mapping[str, Any]) -> bool:
    return any(trouble["kind"] == "no-cluster" for trouble in answer.get("troubles", []))


def _seen(record: Any, began: float, resumed: float) -> Seen:
    survived, flows = record.survived(since=resumed)
    outage = sum(found.milliseconds or 0.0 for found in record.since(began))
    return Seen(round(outage), survived, flows, tuple(record.egress_addresses()), record.connects_failed)
