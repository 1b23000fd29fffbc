# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A model of Corosync's membership and of Pacemaker's scheduler, with the rules of constraints.xml.j2."""

from __future__ import annotations

import itertools
from collections import Counter
from types import SimpleNamespace as Model

STEP_SECONDS = 0.15
LOSS_SECONDS, JOIN_SECONDS = 1.4, 0.7  # until the membership follows the network
STICKINESS = 1000
# What Pacemaker records after each action: (on success, on failure).
RESULTS = {
    "start": ("started", "failed"),
    "stop": ("stopped", "failed"),
    "migrate_to": ("migrating", "failed"),
    "migrate_from": ("started", "failed"),
}


class Pacemaker:
    def __init__(self, world):
        self.world = world
        self._nodes = list(world.nodes.values())
        self._partition = self._connected()  # the members of each node's partition
        self._agreed_at = 0.0
        self._joins = Counter()  # by observing node and joining name
        self.maintained_since = self.maintained_until = -1e6

    @property
    def is_in_maintenance(self):
        return self.world.clock.now < self.maintained_until

    def are_joined(self, one, other):
        return other.name in self._partition[one]

    def run(self):
        clock = self.world.clock
        while True:
            clock.sleep(STEP_SECONDS)
            connected = self._connected()
            if connected != self._partition:
                is_loss = any(not self._partition[node] <= connected[node] for node in self._nodes)
                if clock.now - self._agreed_at < (LOSS_SECONDS if is_loss else JOIN_SECONDS):
                    continue
                for node in self._nodes:
                    self._joins.update((node, name) for name in connected[node] - self._partition[node])
                self._partition = connected
                self.world.trace("members:", *sorted({"".join(sorted(each)) for each in connected.values()}))
            self._agreed_at = clock.now
            for node in self._nodes:
                if node.name == min(connected[node]) and node.is_running and node.runs_corosync:
                    self._schedule(connected[node])

    def request_switchover(self, service):
        """Act as `evernat move`, which refuses unless the cluster is healthy."""
        for source in service.members:
            target = source.peer
            is_idle = source.action is None and target.action is None and not target.failed_starts
            is_joined = target.node.name in self._partition[source.node]
            if (
                (source.state, target.state) == ("started", "stopped")
                and is_idle
                and is_joined
                and not self.is_in_maintenance
            ):
                target.is_wanted = True

    def kill(self, member):
        """Kill the running action, or else the next monitor. A failed stop would block the resource by design."""
        if member.action is None:
            member.state = "failed" if member.state == "started" else member.state
        elif member.action.name != "stop":
            self._finish(member, False)

    def command(self, node, argv):
        """Run one of the cluster's command-line tools."""
        self.world.clock.sleep(0.02)
        is_member = {each.name: each.name in self._partition[node] for each in self._nodes}
        lines = []
        if argv[0] == "corosync-cmapctl":
            for name in is_member:
                lines += [f"nodelist.node.{name}.{key} (str) = {name}" for key in ("nodeid", "ring0_addr")]
                lines.append(f"runtime.members.{name}.status (str) = {'joined' if is_member[name] else 'left'}")
                lines.append(f"runtime.members.{name}.join_count (u32) = {self._joins[node, name]}")
        elif argv[:2] == ["crm_node", "-l"]:
            lines = [f"{name} {'member' if is_member[name] else 'lost'}" for name in is_member]
        elif argv[:2] == ["crm_resource", "--refresh"]:
            source = self.world.nodes[argv[-1]].members[argv[3].removeprefix("eip-")]
            if is_member[source.node.name] and source.action is None:
                source.state = "started" if source.is_active else "stopped"
        elif argv[2].startswith("wanted-"):
            node.members[argv[2].removeprefix("wanted-")].is_wanted = False
        elif not argv[2].startswith("fail-count-"):
            assert argv[0] == "attrd_updater", argv
            name, _dash, service = argv[2].rpartition("-")
            attributes = (node.members[service].peer if "--node" in argv else node.members[service]).attributes
            if "--update" in argv:
                attributes[name] = argv[-1]
            lines = [f'name="{name}" value="{attributes.get(name, "")}"']
        return Model(returncode=0, stdout="\n".join(lines))

    def _connected(self):
        """Return the partitions that the network allows. Corosync also reaches a node by way of a third."""
        partition = {node: {node.name} for node in self._nodes}
        for one, other in itertools.combinations(self._nodes, 2):
            if one.runs_corosync and other.runs_corosync and self.world.is_linked(one, other, "corosync"):
                merged = partition[one] | partition[other]
                partition.update({node: merged for node in self._nodes if node.name in merged})
        return partition

    def _schedule(self, partition):
        for service in self.world.services.values():
            members = [each for each in service.members if each.node.name in partition]
            if not (self.is_in_maintenance or any(each.action for each in members)):
                self._place(members)

    def _place(self, members):
        best = max((each for each in members if each.is_wanted or not each.is_barred), key=_score, default=None)
        active = [each for each in members if each.state != "stopped"]
        if not active:
            if best is not None:
                self._begin(best, "start")
        elif len(active) == 2:  # multiple-active=stop_unexpected
            migrated = [each for each in active if (each.state, each.peer.state) == ("migrating", "started")]
            for each in migrated or [each for each in active if each is not best or best.state == "failed"]:
                self._begin(each, "stop")
        elif best is active[0].peer and active[0].state == "started":
            self._begin(active[0], "migrate_to")
        elif best is active[0].peer and active[0].state == "migrating":
            self._begin(best, "migrate_from")
        elif best is not active[0] or active[0].state != "started":
            self._begin(active[0], "stop")

    def _begin(self, member, action):
        def run():
            has_succeeded = member.run_action(action)
            self.world.clock.sleep(0.15)  # Pacemaker records the result
            self._finish(member, has_succeeded)

        member.trace(action)
        member.action = Model(name=action, process=member.node.spawn(run, self.world.dice.uniform(0.05, 0.2)))

    def _finish(self, member, has_succeeded):
        action, member.action = member.action, None
        action.process.is_alive = False
        member.state = RESULTS[action.name][not has_succeeded]
        if action.name in ("start", "migrate_from"):  # `evernat move` withdraws its request at its next poll
            self.world.clock.spawn(lambda: setattr(member, "is_wanted", False), delay=0.3)
        if action.name == "start":
            member.failed_starts = 0 if has_succeeded else member.failed_starts + 1


def _score(member):
    name, service = member.node.name, member.service
    return (
        STICKINESS * (member.state != "stopped")
        + (2 * STICKINESS + 4) * member.is_wanted
        - (STICKINESS + 1) * min(member.failed_starts, 3)
        + 2 * (service.holder == name)
        + (service.name == name)
    )
