# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run cases on a cluster with Elastic IP failover: two nodes in one AZ, or one node in each of two or three AZs."""

from __future__ import annotations

import math
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from lab.cluster import crm_mon, parse, wait_for
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.pair import Pair
from lab.profiles import Profile
from lab.services import SETTLED_LIMIT, Services
from lab.vpc.traffic import TrafficSettings
from plugins.module_utils._traffic.waiting import ESTABLISHED_SECONDS
from tests.faults.case import ELASTIC_IP, MULTI_AZ, Case
from tests.faults.history import History
from tests.faults.observer import Observer
from tests.faults.scene import Scene
from tests.faults.services.observer import ServicesObserver, active_on
from tests.faults.services.scene import PREFIX, Service, ServicesScene, services_of
from tests.faults.stage import (
    BOOT_SECONDS,
    CHECKS_OFTEN,
    NAT64_ON,
    START_SECONDS,
    STEADY_SECONDS,
    TRAFFIC_SECONDS,
    Stage,
    StageError,
    Timing,
    as_arguments,
    files,
    timing_of,
)

DELAYS = replace(QUICK_DELAYS, api=0.05, association=1.0, route=1.0)
CALLS = 4  # sequential EC2 calls in a failover
WRITES = 4  # the marker tag, the disassociation, the association and the route
LIGHT = {"udp_interval": 0.02, "tcp_interval": 0.25, "echo_flows": 5, "download_flows": 5}  # there are several clients
OVERHEAD_SECONDS = 120.0  # of a case, in addition to its steps: starting the traffic, and the recovery
NEED_HOME = ("goes_home", "upgraded", "pushed")  # a failback, and playbooks, whose duration is unknown
FINDINGS = "/run/evernat-eipalloc-*.drift"


class ServicesStage(Stage):
    forget_failures = ("crm_resource", "--refresh")  # a cleanup would restart a resource that has just migrated

    def __init__(self, pair: Pair, extra_vars: Sequence[str] = ()) -> None:
        self.services = Services(pair)
        self._instances = {pair.name(host): host for host in pair.lab.pair()}
        self._turn = 0
        self._home_at = time.monotonic()  # when a case last started on the preferred node
        self.topology = MULTI_AZ if pair.lab.settings.zones > 1 else ELASTIC_IP
        super().__init__(pair, "off", extra_vars)

    def read_timing(self) -> Timing:
        totem, cib = files(self.pair, self.pair.lab.pair()[0])
        clients = {zone.client: zone.ipv6.client if zone.ipv6 else "" for zone in self.pair.lab.account.zones}
        services = services_of(cib, self._instances, list(clients))
        self._kept = tuple(replace(each, ipv6_client=clients[each.client]) for each in services)
        spans, timeouts = timing_of(totem, cib, f"{PREFIX}{self._kept[0].name}")
        delays = self.pair.lab.settings.delays
        effect = max(delays.association or delays.reassign, delays.route or delays.reassign)
        aws = self.pair.lab.aws.settings
        spans |= {"propagation": effect + aws.flow_spread, "gap": aws.move_gap, "boot": BOOT_SECONDS}
        spans["move"] = CALLS * delays.api + WRITES * aws.write_delay + spans["propagation"] + spans["gap"]
        self._home_after = max(float(each.get("value", "")) for each in cib.iterfind(".//nvpair[@name='home_after']"))
        return Timing(spans, timeouts)

    def set(self, case: Case) -> Scene:
        """Wait for a healthy cluster, and assign the roles.

        In multi-AZ, each egress IP returns to its preferred node, and the nodes take turns as the holder. In single-AZ,
        the active node is the holder, unless a failback that an earlier case has caused could fall into this one.
        """
        failback_in = self._home_at + (self._home_after or math.inf) - time.monotonic()
        starts_at_home = self.topology == MULTI_AZ or needs_home(case, failback_in)
        is_ready = self._turn > 0  # checked at the end of the previous case
        if starts_at_home and any(self._where(service) != service.home for service in self._kept):
            self.services.start_pacemaker()
            self.services.bring_home()
            is_ready = False
        wait_for("the pair is sound", lambda: self.is_sound() and not self._failures(), SETTLED_LIMIT, self._told)
        if not is_ready:
            self.services.wait_settled()
        services = tuple(replace(service, home=self._where(service)) for service in self._kept)
        if services == self._kept:
            self._home_at = time.monotonic()
        holder = services[self._turn % len(services)].home
        self._turn += 1
        return ServicesScene.about(holder, self.pair, services, variables(self.extra_vars))

    def observer(self, scene: Scene, history: History) -> Observer:
        return ServicesObserver(scene, history)

    @contextmanager
    def traffic(self, case: Case) -> Iterator[Any]:
        settings = TrafficSettings(**LIGHT, bulk=False, maximum=TRAFFIC_SECONDS + case.seconds)
        with self.clients(settings) as clients:
            for traffic in clients.traffics.values():
                traffic.wait_until_open(time.monotonic() + START_SECONDS)
                traffic.wait_until_flowing(time.monotonic() + START_SECONDS, since=0.0)
            time.sleep(ESTABLISHED_SECONDS - STEADY_SECONDS)  # the flows also age during the steady phase
            yield clients

    def is_sound(self) -> bool:
        """Return whether all nodes are members, and each Elastic IP is associated with its active node.

        Readiness is checked only at the end, because three status commands take 4 CPU seconds.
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
        """Return whether a drift finding is left, such as a briefly moved route. The next check clears it."""
        return any(self.pair.run(host, "sh", "-c", f"cat {FINDINGS}", check=False) for host in self.pair.lab.pair())

    def _where(self, service: Service) -> str | None:
        """Return the node that the Elastic IP is associated with."""
        return service.led_to(self.pair.lab.aws.snapshot())

    def restore(self) -> None:
        self._forget_repairs()
        self.pair.lab.heal()
        self.services.start_pacemaker()
        self.pair.run(self.pair.lab.pair()[0], *self.forget_failures, check=False)
        wait_for("each egress IP has an active node", self._repair_aws, SETTLED_LIMIT, self._told)
        self.services.wait_settled()

    def _repair_aws(self) -> bool:
        """Point each Elastic IP and its routes at the active node, so that one failed case does not fail the next."""
        lab = self.pair.lab
        report = crm_mon(lab.pair_hosts()[0])
        for service in self._kept:
            active = active_on(report, service.name)
            if len(active) != 1 or len(parse(report).online) != len(self._instances):
                return False
            service.associate(lab.ec2, self._instances[active[0]])
            service.route(lab.ec2, self._instances[active[0]])
        return True

    def _told(self) -> str:
        return f"{self.services.told()}; {'; '.join(self._failures())}"


def needs_home(case: Case, failback_in: float) -> bool:
    """Return whether a case must start on the preferred node, if a failback may be due in so many seconds."""
    longest = OVERHEAD_SECONDS + case.seconds + sum(step.within for step in case.steps if step.until)
    return longest >= failback_in or any(step.do in NEED_HOME for step in case.steps)


@contextmanager
def build(
    name: str,
    variant: str,
    release: str,
    extra_vars: Sequence[str],
    profile: Profile,
    zones: int = 1,
    standby_elsewhere: bool = False,
) -> Iterator[Stage]:
    """Deploy a cluster with Elastic IP failover in a new lab, and remove everything at the end."""
    if variant != "off":
        raise StageError("the cases with services are played without fencing")
    with Lab(LabSettings(name=name, release=release, delays=DELAYS, zones=zones, ipv6=NAT64_ON in extra_vars)) as lab:
        lab.aws.settings.adopt(profile)
        pair = Pair(lab)
        pair.install()
        if zones == 1:
            pair.set_variables({"provision_failover": ELASTIC_IP})
        if standby_elsewhere:
            pair.place_standby_elsewhere()
        pair.playbook("site", *variables(extra_vars))
        yield ServicesStage(pair, extra_vars)


def variables(extra_vars: Sequence[str]) -> tuple[str, ...]:
    """Return the playbook arguments for this cluster."""
    return as_arguments(CHECKS_OFTEN, *extra_vars)
