# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a scenario's cluster, inject its faults, and run it until NAT must be back."""

from __future__ import annotations

import contextlib
import itertools
import queue
import random

from .ec2 import FOREIGN, Service
from .node import Member, Node
from .pacemaker import Pacemaker
from .rules import RECOVERY_SECONDS, Rules
from .scenario import FOREVER
from .scheduler import Scheduler, SimpleQueue

FIRST_FAULT_AT = 3.0
TRIGGER_SECONDS = 8.0  # a fault that waits for an EC2 call happens after this long regardless
OBSERVE_SECONDS = 0.1
STABLE_SECONDS = 10.0  # how long a run continues after NAT must be back
BOOT_SECONDS = 5.0  # from the kernel's start until the watcher runs


class World:
    """A finished run. `lines` is its trace, and `calls` lists (time, node, action) for each EC2 request."""

    def __init__(self, scenario):
        self.scenario, self.dice, self.clock = scenario, random.Random(scenario.seed), Scheduler()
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
        """Return the events up to the first violation. Of consecutive tag writes, only the first few are shown."""
        lines, tag_writes = [], 0
        for at, words in self.lines:
            tag_writes = tag_writes + 1 if "CreateTags" in words else 0
            if tag_writes <= 5:
                lines.append(f"{at:7.2f} {' '.join(map(str, words))}".rstrip() if tag_writes < 5 else "        ...")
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
        while self.clock.now < max(self.faults_end + RECOVERY_SECONDS + STABLE_SECONDS, self.scenario.duration):
            self.clock.sleep(OBSERVE_SECONDS)
            self.rules.observe(OBSERVE_SECONDS)
        self.rules.check_end()
        self.clock.is_over = True


class Injector:
    """One method for each kind of fault. A fault that lasts returns the time of its end."""

    def __init__(self, world):
        self.world, self.clock = world, world.clock
        self._dead = None

    def crash(self, node, _fault):
        """Lose a node for good. Only one is lost, so that each service keeps a node."""
        if self._dead is None:
            self._dead = node
            node.power_off()

    def reboot(self, node, fault):
        if not node.is_on:
            return None
        node.power_off()
        self.clock.spawn(lambda: node is self._dead or node.boot(), delay=fault.seconds)
        return self._impair(node, fault.seconds + BOOT_SECONDS)

    def pause(self, node, fault):
        node.paused_until = max(node.paused_until, self.clock.now + fault.seconds)
        return self._impair(node, fault.seconds)

    def partition(self, node, fault):
        return self._cut({node.name}, fault, "primary", "probes", "corosync")

    def link_cut(self, node, fault):
        return self._cut({node.name, self.world.peer_of(node.name)}, fault, "primary", "probes", "corosync")

    def corosync_partition(self, node, fault):
        """Let only the primary addresses reply."""
        return self._cut({node.name}, fault, "probes", "corosync")

    def api(self, node, fault):
        """Fail or delay calls. The same delay for all nodes impairs none of them."""
        node.api_faults.append((self.clock.now + fault.seconds, fault))
        if fault.failure or fault.nodes != self.world.scenario.nodes:
            self._impair(node, fault.seconds + fault.latency)
        return self.clock.now + fault.seconds + fault.latency  # when the last slow call returns

    def switchover(self, node, _fault):
        self.world.pacemaker.request_switchover(self._service(node))

    def kill_agent(self, node, _fault):
        for member in node.members.values():
            self.world.pacemaker.kill(member)

    def kill_watcher(self, node, _fault):
        """Kill the daemon. The next monitor replaces it."""
        seconds = self.world.dice.uniform(0.5, 5.0)
        for member in node.members.values():
            if member.watcher is not None:
                member.watcher.is_alive = False
                member.start_watcher(seconds)
        return self._impair(node, seconds)

    def operator_frees_address(self, node, _fault):
        self._service(node).associate("")

    def operator_moves_address(self, node, _fault):
        self._service(node).associate(FOREIGN)

    def operator_moves_route(self, node, _fault):
        self._service(node).route(self._service(node).tables[0], FOREIGN)

    def route_to(self, node, _fault):
        self._service(node).route(self._service(node).tables[0], node.name)

    def nat64_route_to(self, node, _fault):
        self._service(node).route(self._service(node).tables[0], node.name, "nat64")

    def operator_moves_nat64_route(self, node, _fault):
        self._service(node).route(self._service(node).tables[0], FOREIGN, "nat64")

    def operator_deletes_nat64_routes(self, node, _fault):
        self._service(node).change(nat64={})

    def _service(self, node):
        return self.world.services.get(node.name) or self.world.services["a"]

    def _cut(self, names, fault, *traffic):
        self.world.cuts.append((self.clock.now + fault.seconds, names, traffic))
        return self.clock.now + fault.seconds

    def _impair(self, node, seconds):
        node.impaired_until = max(node.impaired_until, self.clock.now + seconds)
        return self.clock.now + seconds
