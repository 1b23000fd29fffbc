# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a scenario's cluster, inject its faults, and run it until NAT must be back."""

from __future__ import annotations

import contextlib
import itertools
import queue
import random

from lab.profiles import PROFILES
from tests.simulation.ec2 import Service
from tests.simulation.injector import Injector
from tests.simulation.node import Member, Node
from tests.simulation.pacemaker import Pacemaker
from tests.simulation.rules import Rules
from tests.simulation.scenario import FOREVER
from tests.simulation.scheduler import Scheduler, SimpleQueue

FIRST_FAULT_AT = 3.0
TRIGGER_SECONDS = 8.0  # a fault that waits for an EC2 call happens after this long regardless
OBSERVE_SECONDS = 0.1


class World:
    """A finished run. `lines` is its trace, and `calls` lists (time, node, action) for each EC2 request."""

    def __init__(self, scenario):
        self.scenario, self.dice, self.clock = scenario, random.Random(scenario.seed), Scheduler()
        self.profile, self.flow_dice = PROFILES[scenario.profile], random.Random(scenario.seed)
        self.servers_dead_until = self.internet_down_until = self.path_failed_at = -FOREVER
        self.targets_blocked_until = self.trace_blocked_until = -FOREVER
        self.lines, self.calls = [], []
        self.cuts = []  # (end, names of the nodes of the affected links, kinds of traffic)
        self.faults_end = FOREVER
        self._awaited, self._triggers = "", SimpleQueue()
        versions = itertools.cycle(scenario.versions)
        self.nodes = {name: Node(self, name, next(versions)) for name in scenario.nodes}
        self.services = {name: self._build_service(name) for name in scenario.services}
        self.pacemaker, self.rules = Pacemaker(self), Rules(self)
        for task in (self.pacemaker.run, self._inject, self._observe):
            self.clock.spawn(task)
        self.clock.run()

    def trace(self, *words):
        if not self.clock.is_over:
            self.lines.append((self.clock.now, words))

    def format_trace(self):
        """Return the events up to the first violation. Long series of tag or route writes are cut short."""
        lines, writes = [], 0
        for at, words in self.lines:
            writes = writes + 1 if "CreateTags" in words or "ReplaceRoute" in words else 0
            if writes <= 5:
                lines.append(f"{at:7.2f} {' '.join(map(str, words))}".rstrip() if writes < 5 else "        ...")
            if words[0] == "VIOLATION:":
                break
        return "\n".join(lines)

    def peer_of(self, name):
        names = self.scenario.nodes
        return names[(names.index(name) + 1) % len(names)]

    def is_linked(self, one, other, traffic="primary"):
        for end, names, kinds in self.cuts:
            if end > self.clock.now and traffic in kinds and names <= {one.name, other.name}:
                return False
        return one.is_running and other.is_running

    def record_failback(self, member):
        """Count a failback like a switchover that the scenario requests."""
        member.trace("requests failback")
        self.rules.check_failback(member)
        self.faults_end = max(self.faults_end, self.clock.now)

    def trigger(self, action):
        if action == self._awaited:
            self._awaited = ""
            self._triggers.put(action)

    def _build_service(self, name):
        service = Service(self, name, self.scenario.tables)
        home, standby = service.members = [Member(self.nodes[each], service) for each in (name, self.peer_of(name))]
        home.peer, standby.peer = standby, home
        home.is_active, home.is_barred, home.state = True, False, "started"
        for member in service.members:
            member.node.members[name] = member
            member.start_watcher(0.0)
        return service

    def _inject(self):
        self.clock.sleep(FIRST_FAULT_AT)
        injector, end = Injector(self), 0.0
        for fault in self.scenario.faults:
            if isinstance(fault.after, str):
                self._awaited = fault.after
                with contextlib.suppress(queue.Empty):
                    self._triggers.get(TRIGGER_SECONDS)
                self._awaited = ""
            else:
                self.clock.sleep(fault.after)
            self.trace("FAULT:", fault)
            for name in fault.nodes:
                ends_at = getattr(injector, fault.kind.replace(" ", "_"))(self.nodes[name], fault)
                end = max(end, ends_at if ends_at and fault.seconds < FOREVER else self.clock.now)
        self.faults_end = end

    def _observe(self):
        while self.clock.now < max(self.rules.ends_at, self.scenario.duration):
            self.clock.sleep(OBSERVE_SECONDS)
            self.rules.observe(OBSERVE_SECONDS)
        self.rules.check_end()
        self.clock.is_over = True
