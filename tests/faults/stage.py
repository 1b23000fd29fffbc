# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run cases sequentially on a deployed cluster. Each case starts and ends with a healthy cluster."""

from __future__ import annotations

import contextlib
import re
import shutil
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

from lab import journal
from lab.account import FLOATING_ADDRESS
from lab.cluster import Stays, wait_for
from lab.hosts.errors import HostError, HostTimeout
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.pair import SOUND_FOR, Pair
from lab.profiles import Profile
from lab.vpc.traffic import Traffic, TrafficError, TrafficSettings
from plugins.module_utils._traffic.protocol import RESUME_MARGIN_SECONDS, recovery_timeout
from plugins.module_utils._traffic.record import Record
from tests.faults.case import ENI, Case, Step
from tests.faults.conditions import CONDITIONS, Wait
from tests.faults.history import Event, History, closed, write
from tests.faults.observer import Observer
from tests.faults.scene import Scene

START_SECONDS = 30.0
TRAFFIC_SECONDS = 3600.0  # the client's maximum run time, long enough for playbooks
STEADY_SECONDS = 2.0  # the quiet period before the fault and at the end
CONNECTIONS = TrafficSettings.echo_flows + TrafficSettings.download_flows  # long-lived, per client
SOUND_SECONDS = 150.0  # longer than the checker's limit, to distinguish late recovery from none
FORGET_SECONDS = 60.0  # the same, after the failure timeout
BOOT_SECONDS = 60.0
CONFIGURATION = "/etc/corosync/corosync.conf"
SCHEDULER_INPUTS = "var/lib/pacemaker/pengine"
FENCE_SECONDS = 45.0  # in addition to the fencing delays: boto3, the calls, and a shutdown timeout of 30 s
REPAIRS = "/run/evernat-e*-*.path"  # the agents' records of recent repairs
LATE_WRITES = "/run/evernat-*.late-association"
PATH_FAILURES = "/var/lib/evernat/path-failure-* /run/evernat-*.path-failure"
FORGET_RETRIES = (
    "for name in $(timeout 5 cibadmin --query | grep -o ' name=.retried-[^ ]*[^ \"]' | cut -c8-);"
    " do timeout 5 attrd_updater --name $name --delete; done"
)
# Variables of the collection. The short drift check interval makes changes in EC2 visible within a case.
FENCING_ON = "cluster_fencing=aws"
CHECKS_OFTEN = "cluster_check_interval=10"
NAT64_ON = "provision_nat64=true"  # the lab then has an IPv6-only client beside each IPv4 client


class StageError(Exception):
    """The cluster's configuration does not suit the cases."""


@dataclass(frozen=True)
class Timing:
    """The cluster's timing in seconds: the terms of downtime limits, and the operations' timeouts."""

    spans: dict[str, float]
    timeouts: dict[str, float]


class Clients:
    """The traffic of all clients, by their names."""

    def __init__(self) -> None:
        self.traffics: dict[str, Traffic] = {}

    def wait_until_flowing(self, deadline: float, since: float) -> float:
        return max(traffic.wait_until_flowing(deadline, since) for traffic in self.traffics.values())

    def wait_for_flows(self, deadline: float, since: float) -> None:
        for traffic in self.traffics.values():
            traffic.wait_for_flows(deadline, since)

    def stop(self, minimum_gap: float) -> dict[str, Record]:
        """Stop the first client last, because it runs the servers."""
        return {name: self.traffics[name].stop(minimum_gap) for name in reversed(self.traffics)}


class Stage:
    """A case runner for one cluster, which was deployed with `fencing` (on or off) and `extra_vars`."""

    topology = ENI
    forget_failures = ("crm_resource", "--cleanup")

    def __init__(self, pair: Pair, fencing: str, extra_vars: Sequence[str] = ()) -> None:
        self.pair = pair
        self.fencing = fencing
        self.extra_vars = extra_vars
        self.connections = CONNECTIONS
        self.settings: dict[str, object] = {}  # the runner's, for the history
        self.timing = self.read_timing()

    def answer_late(self, seconds: float) -> None:
        """Make EC2's reads stale by this many seconds. A failover may wait for that twice."""
        self.pair.lab.aws.settings.stale_reads = seconds
        self.timing.spans["move"] += 2 * seconds

    def play(self, case: Case, path: Path, forget: bool = False, sound_within: float = SOUND_SECONDS) -> list[Event]:
        """Run a case, write its history to `path`, and return it. With `forget`, clean up failed actions.

        `sound_within` is the timeout for recovery, in seconds. Raises HostError, LabError or TrafficError if the case
        could not run.
        """
        self._forget_repairs()
        scene, history = self.set(case), History()
        expect = case.expect[self.fencing]
        history.add(
            "run", time.monotonic(), case=case.id, title=case.title, row=case.row, fencing=self.fencing,
            traffic=case.traffic, forget=forget, holder=scene.holder, standby=scene.standby,
            spans=self.timing.spans, timeouts=self.timing.timeouts, expect=asdict(expect), **scene.told(),
            definition=repr(case), settings=self.settings, nat64=NAT64_ON in self.extra_vars,
        )  # fmt: skip
        try:
            flowing = self.traffic(case) if case.traffic else contextlib.nullcontext()
            with flowing as traffic, self.observer(scene, history) as observer:
                observer.phase("steady")
                time.sleep(STEADY_SECONDS)
                began = observer.phase("fault")
                self._inject(case.steps, observer, traffic)
                observer.phase("healed")
                self._recover(observer, traffic, began, forget, sound_within)
                time.sleep(STEADY_SECONDS)
                observer.phase("over")
                record = traffic.stop(minimum_gap=0.0) if traffic is not None else None
                observer.finish(record, expect.log)
        except BaseException:
            write(path, history.events())  # without an "end" event, so it counts as incomplete
            raise
        events = closed(history.events())
        write(path, events)
        return events

    def save_diagnostics(self, folder: Path, began: float) -> None:
        """Save each node's journal and Pacemaker scheduler inputs since the monotonic time `began`."""
        for instance in self.pair.lab.pair():
            host, kept = self.pair.lab.hosts[instance], folder / instance
            kept.mkdir(parents=True, exist_ok=True)
            (kept / "journal.txt").write_text(host.journal("--output=short-monotonic", journal.since(began)))
            for file in (host.disk / SCHEDULER_INPUTS).glob("pe-*.bz2"):
                if time.time() - file.stat().st_mtime < time.monotonic() - began:
                    shutil.copy2(file, kept)

    # --- overridden for Elastic IP failover ---------------------------------------------------------------------------

    def read_timing(self) -> Timing:
        return timing(self.pair)

    def set(self, case: Case) -> Scene:
        """Wait for a healthy cluster, and assign the roles."""
        self.pair.wait_sound()
        self.pair.wait_replicated()
        return Scene.of(self.pair, variables(self.fencing, self.extra_vars))

    def observer(self, scene: Scene, history: History) -> Observer:
        return Observer(scene, history)

    @contextmanager
    def traffic(self, case: Case) -> Iterator[Any]:
        """Start the traffic, and wait until its connections are old enough to be replicated."""
        talking, listening = self.connections // 2, self.connections - self.connections // 2
        settings = TrafficSettings(
            echo_flows=talking, download_flows=listening, bulk=False, maximum=TRAFFIC_SECONDS + case.seconds
        )
        with self.clients(settings) as clients:
            for traffic in clients.traffics.values():
                traffic.wait_until_established(time.monotonic() + START_SECONDS)
            yield clients

    @contextmanager
    def clients(self, settings: TrafficSettings) -> Iterator[Clients]:
        """Start the traffic of every client in the lab."""
        lab, clients = self.pair.lab, Clients()
        with contextlib.ExitStack() as stack:
            for name in (client for zone in lab.account.zones for client in zone.clients):
                record, own = lab.state / f"faults-{name}.jsonl", replace(settings, serve=not clients.traffics)
                clients.traffics[name] = stack.enter_context(Traffic(lab.fabric, record, name, own))
                clients.traffics[name].start(time.monotonic() + START_SECONDS)
            yield clients

    def is_sound(self) -> bool:
        """Return whether the cluster is healthy and replicated, ignoring failed actions."""
        return self.pair.is_sound(with_failures=True) and all(map(self._has_replica, self.pair.lab.pair()))

    def has_findings(self) -> bool:
        """Return whether the drift check has findings that a monitor will still report."""
        return False

    # --- a case, step by step -----------------------------------------------------------------------------------------

    def restore(self) -> None:
        """Restore a healthy cluster after a failed case."""
        self._forget_repairs()
        self.pair.restore()

    def _forget_repairs(self) -> None:
        """Reset the repair counts between cases, because the agents report a third repair within 15 minutes.

        Also clear the records of path failures, which would block the next case's failback or failover, and those of
        unanswered writes, after which the standby polls EC2 for 15 minutes. After a retry, Pacemaker avoids the node.
        """
        for instance in self.pair.lab.pair():
            with contextlib.suppress(HostError):  # the node is off, and its boot clears them
                self.pair.run(instance, "sh", "-c", f"rm -f {REPAIRS} {PATH_FAILURES} {LATE_WRITES}; {FORGET_RETRIES}")

    def _inject(self, steps: Sequence[Step], observer: Observer, traffic: Traffic | None) -> None:
        """Inject the steps' faults, each after or during the previous one."""
        if not steps:
            return
        step, *rest = steps
        time.sleep(step.after)
        with observer.injected(step) as since:
            time.sleep(step.seconds)
            if step.until is not None:
                self._wait(step.until, Wait(observer.scene, traffic, since, step.within), observer)
            if step.and_next:
                self._inject(rest, observer, traffic)
        if not step.and_next:
            self._inject(rest, observer, traffic)

    def _wait(self, until: str, wait: Wait, observer: Observer) -> None:
        """Wait for a condition. Record a timeout for the checker, and continue."""
        began, held = time.monotonic(), True
        try:
            CONDITIONS[until](wait)
        except (HostTimeout, TrafficError):
            held = False
        moment = time.monotonic()
        observer.history.add("awaited", moment, until=until, seconds=moment - began, held=held)

    def _recover(
        self, observer: Observer, traffic: Traffic | None, began: float, forget: bool, sound_within: float
    ) -> None:
        """Wait for the cluster to recover. A phase that is not reached in time is missing from the history."""
        sound = None
        with contextlib.suppress(HostError):  # the checker reports it
            self._wait_sound(sound_within)
            sound = observer.phase("sound")

            def is_clean() -> bool:
                """Return whether no failure is left. Nodes that have just rejoined may report one again."""
                failures = self._failures()
                if failures and forget:
                    self.pair.run(observer.scene.holder, *self.forget_failures, check=False)
                    self._wait_sound(sound_within)  # Pacemaker probes each node again
                return not failures and not self.has_findings()

            limit = self.timing.spans["retry"] + FORGET_SECONDS
            wait_for("no failed action is left", Stays(is_clean, SOUND_FOR), limit, lambda: "some")
            observer.phase("clean")
        if traffic is not None and sound is not None:
            with contextlib.suppress(TrafficError):  # the record shows connections that do not resume
                now = time.monotonic()
                flowing = traffic.wait_until_flowing(now + RESUME_MARGIN_SECONDS, since=began)
                until = max(now + RESUME_MARGIN_SECONDS, flowing + recovery_timeout(flowing - began))
                traffic.wait_for_flows(until, since=sound)

    def _wait_sound(self, seconds: float) -> None:
        is_sound = Stays(self._is_sound, SOUND_FOR)
        wait_for("the pair is sound again", is_sound, seconds, lambda: "not so")

    def _is_sound(self) -> bool:
        """Start any fenced instance, and return whether the cluster is healthy."""
        if self.fencing == "on":
            self.pair.lab.start_stopped()
        return self.is_sound()

    def _has_replica(self, instance: str) -> bool:
        return self.pair.run(instance, "cat", "/run/evernat-replica", check=False).strip() == "1"

    def _failures(self) -> list[str]:
        return [failure for instance in self.pair.lab.pair() for failure in self.pair.state(instance).failures]


@contextmanager
def build(name: str, fencing: str, release: str, extra_vars: Sequence[str], profile: Profile) -> Iterator[Stage]:
    """Deploy a cluster with a floating ENI in a new lab, and remove everything at the end."""
    with Lab(LabSettings(name=name, release=release, delays=QUICK_DELAYS, ipv6=NAT64_ON in extra_vars)) as lab:
        lab.aws.settings.adopt(profile)
        pair = Pair(lab)
        pair.install()
        pair.set_variables({"provision_eni_ip": FLOATING_ADDRESS})  # cases use it in rules and packets
        pair.playbook("site", *variables(fencing, extra_vars))
        answer = pair.run(pair.holder, "crm_attribute", "--query", "--quiet", "--name", "stonith-enabled")
        if (answer.strip() == "true") != (fencing == "on"):
            raise StageError(f"fencing was to be {fencing}, and the cluster says stonith-enabled={answer.strip()}")
        yield Stage(pair, fencing, extra_vars)


def variables(fencing: str, extra_vars: Sequence[str] = ()) -> tuple[str, ...]:
    """Return the playbook arguments for this cluster."""
    return as_arguments(CHECKS_OFTEN, *([FENCING_ON] if fencing == "on" else []), *extra_vars)


def as_arguments(*extra_vars: str) -> tuple[str, ...]:
    return tuple(argument for assignment in extra_vars for argument in ("-e", assignment))


def timing(pair: Pair) -> Timing:
    """Read the timing from Corosync's configuration, the CIB and the lab's delays."""
    spans, timeouts = timing_of(*files(pair, pair.holder))
    writes = 2 * pair.lab.aws.settings.write_delay  # detach and attach
    spans |= {"move": pair.lab.settings.delays.injected_ms / 1000 + writes, "boot": BOOT_SECONDS}
    return Timing(spans, timeouts)


def files(pair: Pair, instance: str) -> tuple[str, ET.Element]:
    """Return a node's corosync.conf and CIB."""
    totem = (pair.lab.hosts[instance].disk / CONFIGURATION.lstrip("/")).read_text()
    return totem, ET.fromstring(pair.run(instance, "cibadmin", "--query"))


def timing_of(totem: str, cib: ET.Element, resource: str = "eni") -> tuple[dict[str, float], dict[str, float]]:
    """Return the downtime terms and the operations' timeouts, in seconds. Raise StageError if one is missing."""
    timers = {name: re.search(rf"^\s*{name}:\s*(\d+)$", totem, re.MULTILINE) for name in ("token", "consensus")}
    missing = [name for name, found in timers.items() if found is None]
    if missing:
        raise StageError(f"{CONFIGURATION} does not tell {' and '.join(missing)}")
    timeouts, intervals = {}, {}
    for primitive in cib.iter("primitive"):
        for operation in primitive.iter("op"):
            name = f"{primitive.get('id')} {operation.get('name')}"
            timeouts[name] = _seconds(operation.get("timeout", ""), f"the timeout of {name}")
            intervals[name] = _seconds(operation.get("interval", ""), f"the interval of {name}")
    retry = [
        _seconds(pair.get("value", ""), "failure-timeout")
        for primitive in cib.iter("primitive")
        for pair in primitive.iter("nvpair")
        if pair.get("name") == "failure-timeout"
    ]
    if f"{resource} monitor" not in intervals or not retry:
        raise StageError("the CIB does not tell the monitor's interval and the failure timeout")
    detection = sum(int(found[1]) for found in timers.values() if found is not None) / 1000
    spans = {
        "detection": detection,
        "monitor": intervals[f"{resource} monitor"],
        "retry": max(retry),
        "fence": _fence(cib),
    }
    return spans, timeouts


def _fence(cib: ET.Element) -> float:
    """Return the longest duration of fencing, including all its delays, or 0 without fencing."""
    values = {pair.get("name", ""): pair.get("value", "") for pair in cib.iter("nvpair")}
    if values.get("stonith-enabled") != "true":
        return 0.0
    by_host = [part.rpartition(":")[2] for part in values.get("pcmk_delay_base", "0s").split(";")]
    return (
        max(_seconds(delay, "pcmk_delay_base") for delay in by_host)
        + _seconds(values.get("priority-fencing-delay", "0s"), "priority-fencing-delay")
        + FENCE_SECONDS
    )


def _seconds(value: str, name: str) -> float:
    found = re.fullmatch(r"(\d+)(ms|s|)", value)
    if found is None:
        raise StageError(f"{name} is {value!r} in the CIB, not a number of s or ms")
    return int(found[1]) / (1000 if found[2] == "ms" else 1)
