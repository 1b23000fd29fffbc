# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of a benchmarked system: deploy it on a lab, inject a fault, measure the effect and restore it."""

from __future__ import annotations

import contextlib
import statistics
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path
from typing import Any, ClassVar

from lab.benchmark.runs import FREEZE, PARTITION, PATH_FAILURE, POWER_CUT
from lab.hosts.host import Host
from lab.hosts.wait import wait_until
from lab.lab import Lab, LabError
from lab.vpc.traffic import Traffic, TrafficError
from plugins.module_utils._traffic.protocol import recovery_timeout
from plugins.module_utils._traffic.record import Record

START_LIMIT = 30.0  # seconds for traffic to flow
TAKEOVER_LIMIT = 240.0  # seconds until a contender counts as one that does not come back
FREEZE_SECONDS = 20.0  # how long the holder's user space stands still
WATCH_SECONDS = 10.0  # of the client's traffic after a freeze or an isolation, at least
# The faults that cut the holder off, each with what it loses and for how many seconds. EC2's endpoint is public.
ISOLATIONS = {PARTITION: (["ring"], 20.0), PATH_FAILURE: (["internet", "api"], 50.0)}
MEMORY_SAMPLES = 11  # in the window of the steady state, because a monitor comes and goes


class Contender(ABC):
    """One system on a lab of its own. The module's docstring says how it is run, and where that comes from.

    `given`: seconds that belong to every outage and are not measured, by fault, with their source. `two_zones`: its lab
    has subnets in a second availability zone.
    """

    title: ClassVar[str]
    two_zones: ClassVar[bool] = False
    given: ClassVar[dict[str, tuple[float, str]]] = {}

    def __init__(self, lab: Lab, say: Callable[[str], None]) -> None:
        self.lab = lab
        self.say = say

    @abstractmethod
    def build(self) -> None:
        """From an empty account to a pair that serves the client."""

    @abstractmethod
    def switch_over(self) -> float:
        """Move to the other host as an operator would. Returns the moment (monotonic) that it was asked for."""

    @abstractmethod
    def restore(self) -> None:
        """After a fault: bring every host back, wait until a takeover can happen again."""

    def after_power_cut(self, holder: str) -> None:  # noqa: B027 # most need nothing: the other host acts
        """What happens outside of the hosts when one loses power."""

    def holder(self) -> str:
        """The instance that has the floating address. LabError while there is none."""
        return self.lab.holder()

    def settle(self) -> None:  # noqa: B027 # most act at once or not at all
        """After a freeze or an isolation: wait until the hosts have agreed on who has what."""

    def connections_loaded(self, flowing: float) -> float:
        """Wait until the new host has all connections, and return that time. It has forwarded since `flowing`."""
        return flowing

    def failed_starts(self, since: float) -> int:
        """How often the resource was started in vain since a moment (monotonic), where the hosts write that down."""
        return 0

    def standing_by(self) -> list[Host]:
        """The hosts that cost something while nothing happens."""
        return self.lab.pair_hosts()

    def settings(self) -> dict[str, Any]:
        """What of its configuration decides the outage, for the record."""
        return {}


def measure(contender: Contender, fault: str, record: Path) -> dict[str, Any]:
    """Make one fault under the client's eyes. The fields of a Run."""
    lab = contender.lab
    with Traffic(lab.fabric, record) as traffic:
        traffic.start(time.monotonic() + START_LIMIT)
        traffic.wait_until_established(time.monotonic() + START_LIMIT)
        before = contender.holder()
        traffic.mark(fault)
        moment = _make(contender, fault, before)
        flowing = traffic.wait_until_flowing(time.monotonic() + TAKEOVER_LIMIT, since=moment, probes=20)
        loaded = contender.connections_loaded(flowing)
        with contextlib.suppress(TrafficError):  # a flow that never comes back is told as dead by the record
            traffic.wait_for_flows(time.monotonic() + recovery_timeout(loaded - moment), since=flowing)
        after = contender.holder()
        failed = contender.failed_starts(moment)
        return {**seen(traffic.stop(), moment), "moved": after != before, "failed_starts": failed}


def _make(contender: Contender, fault: str, holder: str) -> float:
    """Inject the fault, and wait until what follows from it has happened. Returns its moment."""
    lab = contender.lab
    if fault == POWER_CUT:
        moment = lab.power_cut(holder)
        contender.after_power_cut(holder)
    elif fault == FREEZE:
        moment = time.monotonic()
        lab.freeze(holder)
        _let_pass(moment + FREEZE_SECONDS)
        lab.thaw(holder)
        _let_pass(moment + FREEZE_SECONDS + WATCH_SECONDS)
        contender.settle()
    elif fault in ISOLATIONS:
        partners, seconds = ISOLATIONS[fault]
        moment = time.monotonic()
        isolation = lab.fabric.isolate(holder, partners)
        _let_pass(moment + seconds)
        lab.fabric.heal(isolation)
        _let_pass(moment + seconds + WATCH_SECONDS)
        contender.settle()
    else:
        moment = contender.switch_over()
        wait_until(
            "another host has the floating address",
            lambda: _has_moved(contender, holder),
            TAKEOVER_LIMIT,
            lambda: _who_has_it(contender),
        )
    return moment


def _who_has_it(contender: Contender) -> str:
    try:
        return f"{contender.holder()} has it"
    except LabError as error:
        return str(error)


def _has_moved(contender: Contender, before: str) -> bool:
    with contextlib.suppress(LabError):  # between detach and attach there is no holder
        return contender.holder() != before
    return False


def _let_pass(until: float) -> None:
    """The length of a fault is what is measured: no event ends it sooner."""
    time.sleep(max(0.0, until - time.monotonic()))


def seen(record: Record, fault: float) -> dict[str, Any]:
    """What the client saw after a fault, in milliseconds. LabError if traffic did not come back."""
    outages = record.since(fault)
    if any(outage.end is None for outage in outages):
        raise LabError("traffic did not come back")
    spans = [(round((each.start - fault) * 1000), round(((each.end or 0) - fault) * 1000)) for each in outages]
    survived, flows = record.survived()
    return {
        "outage_ms": sum(end - start for start, end in spans),
        "outages": spans,
        "probes_lost": sum(1 for probe in record.probes if probe.answered is None and probe.sent >= fault),
        "flows_survived": survived,
        "flows": flows,
        "longest_stall_ms": round(record.longest_pause * 1000),
    }


def steady(contender: Contender, seconds: float) -> dict[str, Any]:
    """What a pair costs that does nothing but stand by: its calls, and its hosts' CPU and memory over a window."""
    lab = contender.lab
    hosts = contender.standing_by()
    mark, start = lab.aws.calls.mark(), time.monotonic()
    cpu = sum(host.cpu_seconds() for host in hosts)
    memory = []
    for number in range(1, MEMORY_SAMPLES + 1):
        _let_pass(start + seconds * number / MEMORY_SAMPLES)
        memory.append(sum(host.memory_bytes() for host in hosts))
    used, window = sum(host.cpu_seconds() for host in hosts) - cpu, time.monotonic() - start
    calls = [call for call in lab.aws.calls.since(mark) if call.host != "operator"]

    def hourly(*services: str) -> int:
        return round(sum(1 for call in calls if call.service in services) * 3600 / window)

    return {
        "window_s": round(window, 1),
        "api_calls_per_hour": hourly("ec2", "sts", "iam"),
        "metadata_calls_per_hour": hourly("imds"),
        "cpu_percent_of_one_core": round(100 * used / window, 2),
        "memory_mib": round(statistics.median(memory) / 2**20, 1),
        "hosts": len(hosts),
        "note": "calls per hour are extrapolated from the window",
    }
