# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run cases on a ring of two or three nodes, one per AZ. The holder role rotates among the nodes."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

from case import Case
from history import History
from observer import Observer
from scene import Scene
from stage import (
    BOOT_SECONDS,
    CHECKS_OFTEN,
    START_SECONDS,
    TRAFFIC_SECONDS,
    Stage,
    StageError,
    Timing,
    as_arguments,
    files,
    timing_of,
)

from lab.cluster import crm_mon, parse, wait_for
from lab.lab import Delays, Lab, LabSettings
from lab.pair import Pair
from lab.services import SETTLED_LIMIT, Services
from lab.vpc.traffic import Traffic, TrafficSettings
from plugins.module_utils._traffic.record import Record
from services.observer import ServicesObserver, active_on
from services.scene import PREFIX, Service, ServicesScene, services_of

DELAYS = Delays(api=0.05, association=1.0, route=1.0)
CALLS = 4  # of a takeover, one after the other
LIGHT = {"udp_interval": 0.02, "tcp_interval": 0.25, "echo_flows": 5, "download_flows": 5}  # there are several clients
STAYS_AWAY = "cluster_home_after=0"  # a service goes home where the case says so
FINDINGS = "/run/evernat-eipalloc-*.drift"


class Clients:
    """The traffic of all zones' clients, as one."""

    def __init__(self, traffics: Mapping[str, Traffic]) -> None:
        self._traffics = traffics

    def wait_until_flowing(self, deadline: float, since: float) -> float:
        return max(traffic.wait_until_flowing(deadline, since) for traffic in self._traffics.values())

    def wait_for_flows(self, deadline: float, since: float) -> None:
        for traffic in self._traffics.values():
            traffic.wait_for_flows(deadline, since)

    def stop(self, minimum_gap: float) -> dict[str, Record]:
        """The one with the servers is the last."""
        return {name: self._traffics[name].stop(minimum_gap) for name in reversed(list(self._traffics))}


class ServicesStage(Stage):
    forget_failures = ("crm_resource", "--refresh")  # for a cleanup, Pacemaker restarts what has just moved by plan

    def __init__(self, pair: Pair, extra_vars: Sequence[str] = ()) -> None:
        self.services = Services(pair)
        self._instances = {pair.name(host): host for host in pair.lab.pair()}
        self._turn = 0
        super().__init__(pair, "off", extra_vars)

    def read_timing(self) -> Timing:
        totem, cib = files(self.pair, self.pair.lab.pair()[0])
        self._kept = services_of(cib, self._instances, [zone.client for zone in self.pair.lab.account.zones])
        spans, timeouts = timing_of(totem, cib, f"{PREFIX}{self._kept[0].name}")
        delays = self.pair.lab.settings.delays
        effect = max(delays.association or delays.reassign, delays.route or delays.reassign)
        return Timing({**spans, "move": CALLS * delays.api + effect, "boot": BOOT_SECONDS}, timeouts)

    def set(self) -> Scene:
        """Each service at home, and nothing failed. The next host is the holder than the last time."""
        is_ready = self._turn > 0  # by the end of the case before
        if any(self._where(service) != service.home for service in self._kept):
            self.services.start_pacemaker()
            self.services.bring_home()
            is_ready = False
        wait_for("the pair is sound", lambda: self.is_sound() and not self._failures(), SETTLED_LIMIT, self._told)
        if not is_ready:
            self.services.wait_settled()
        hosts = self.pair.lab.pair()
        holder = hosts[self._turn % len(hosts)]
        self._turn += 1
        return ServicesScene.about(holder, self.pair, self._kept, variables(self.extra_vars))

    def observer(self, scene: Scene, history: History) -> Observer:
        return ServicesObserver(scene, history)

    @contextmanager
    def traffic(self, case: Case) -> Iterator[Any]:
        lab = self.pair.lab
        with contextlib.ExitStack() as stack:
            traffics: dict[str, Traffic] = {}
            for zone in lab.account.zones:
                ends = TRAFFIC_SECONDS + case.seconds
                settings = TrafficSettings(**LIGHT, bulk=False, maximum=ends, serve=not traffics)
                record = lab.state / f"faults-{zone.client}.jsonl"
                traffics[zone.client] = stack.enter_context(Traffic(lab.fabric, record, zone.client, settings))
                traffics[zone.client].start(time.monotonic() + START_SECONDS)
            with ThreadPoolExecutor() as threads:
                limit = time.monotonic() + START_SECONDS
                list(threads.map(lambda traffic: traffic.wait_until_established(limit), traffics.values()))
            yield Clients(traffics)

    def is_sound(self) -> bool:
        """All hosts are members, and each service leads to the host where it is active.

        Whether each could take over is asked at the end: three answers take 4 s of a processor.
        """
        for host in self.pair.lab.pair_hosts():
            report = crm_mon(host)
            if len(parse(report).online) != len(self._instances):
                return False
            for service in self._kept:
                if [self._instances[name] for name in active_on(report, service.name)] != [self._where(service)]:
                    return False
        return True

    def has_findings(self) -> bool:
        """A look may have seen a route that was moved for some seconds. The next one clears that."""
        return any(self.pair.run(host, "sh", "-c", f"cat {FINDINGS}", check=False) for host in self.pair.lab.pair())

    def _where(self, service: Service) -> str | None:
        """The host that its Elastic IP leads to."""
        return service.led_to(self.pair.lab.aws.snapshot())

    def restore(self) -> None:
        self._forget_repairs()
        self.pair.lab.heal()
        self.services.start_pacemaker()
        self.pair.run(self.pair.lab.pair()[0], *self.forget_failures, check=False)
        self.services.wait_settled()

    def _told(self) -> str:
        return f"{self.services.told()}; {'; '.join(self._failures())}"


@contextmanager
def build(name: str, variant: str, release: str, extra_vars: Sequence[str] = (), hosts: int = 2) -> Iterator[Stage]:
    """A lab with as many availability zones as hosts, and the ring on it. Everything is removed at the end."""
    if variant != "off":
        raise StageError("the cases with services are played without fencing")
    with Lab(LabSettings(name=name, release=release, delays=DELAYS, zones=hosts)) as lab:
        pair = Pair(lab)
        pair.install()
        pair.playbook("site", *variables(extra_vars))
        yield ServicesStage(pair, extra_vars)


def variables(extra_vars: Sequence[str]) -> tuple[str, ...]:
    """Arguments of the collection's playbooks for such a pair."""
    return as_arguments(CHECKS_OFTEN, STAYS_AWAY, *extra_vars)
