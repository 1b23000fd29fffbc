# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject a scenario's faults."""

from __future__ import annotations

from plugins.module_utils._evernat_core import bypass
from tests.simulation.ec2 import DELETED, FOREIGN, NAT64_PREFIX

BOOT_SECONDS = 5.0  # from the kernel's start until the watcher runs
MONITOR_SECONDS = 5.0  # the interval of the watcher's monitor
ROUTE_ACTIONS = ("DescribeRouteTables", "ReplaceRoute", NAT64_PREFIX)  # a node can keep its lease without these


class Injector:
    """One method for each kind of fault. A fault that lasts returns the time of its end."""

    def __init__(self, world):
        self.world, self.clock = world, world.clock
        self._dead = None

    def nothing(self, _node, _fault):
        """Only let time pass."""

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
        if fault.action in ("", "DescribeRouteTables"):
            node.blind_until = max(node.blind_until, self.clock.now + fault.seconds + fault.latency)
        if (fault.failure or fault.nodes != self.world.scenario.nodes) and fault.action not in ROUTE_ACTIONS:
            self._impair(node, fault.seconds + fault.awaited_latency)
        return self.clock.now + fault.seconds + fault.latency  # when the last slow call returns

    def path_failure(self, node, fault):
        """Cut the clients' ENI off the internet. The primary link works."""
        node.path_fails_until, self.world.path_failed_at = self.clock.now + fault.seconds, self.clock.now
        return node.path_fails_until

    def internet_outage(self, _node, fault):
        """Cut all links off the internet. EC2 has a VPC endpoint."""
        self.world.internet_down_until = max(self.path_failure(each, fault) for each in self.world.nodes.values())
        return self.world.internet_down_until

    def dead_servers(self, _node, fault):
        self.world.servers_dead_until = self.clock.now + fault.seconds
        return self.world.servers_dead_until

    def blocked_targets(self, _node, fault):
        """Let the path targets refuse the Elastic IPs, but not the primary addresses."""
        self.world.targets_blocked_until = self.clock.now + fault.seconds
        return self.world.targets_blocked_until

    def blocked_trace(self, _node, fault):
        """Do the same to the server of `evernat trace`, and again and again to most of the clients' servers."""
        self.world.trace_blocked_until = self.clock.now + fault.seconds
        return self.world.trace_blocked_until

    def maintenance(self, _node, fault):
        pacemaker = self.world.pacemaker
        pacemaker.maintained_since, pacemaker.maintained_until = self.clock.now, self.clock.now + fault.seconds
        return pacemaker.maintained_until

    def switchover(self, node, _fault):
        self.world.pacemaker.request_switchover(self._service(node))

    def kill_agent(self, node, _fault):
        for member in node.members.values():
            self.world.pacemaker.kill(member)

    def kill_watcher(self, node, _fault):
        """Kill the daemon. The next monitor replaces it."""
        return self._restart_watchers(node, self.world.dice.uniform(0.5, MONITOR_SECONDS))

    def replace_watcher(self, node, _fault):
        """Replace the daemon at once, as a monitor does with one that seems to hang."""
        return self._restart_watchers(node, 0.0)

    def operator_frees_address(self, node, _fault):
        self._service(node).associate("")

    def operator_borrows_address(self, node, fault):
        """Free the address, and put it back later."""
        service = self._service(node)
        eni = service.state["eni"]
        service.associate("")
        self.clock.spawn(lambda: service.state["eni"] or service.associate(eni), delay=fault.seconds)
        return self._impair(self.world.nodes.get(eni, node), fault.seconds)

    def operator_moves_address(self, node, _fault):
        self._service(node).associate(FOREIGN)

    def operator_moves_route(self, node, _fault):
        self._service(node).route(self._service(node).tables[0], FOREIGN)

    def operator_bypasses(self, node, fault):
        service = self._service(node)
        service.change(tags={**service.state["tags"], bypass.TAG: "1"})
        self.operator_moves_route(node, fault)

    def operator_deletes_gateway(self, node, _fault):
        self._service(node).route(self._service(node).tables[0], DELETED)

    def operator_deletes_table(self, node, _fault):
        service = self._service(node)
        for kind in ("nat64", "routes"):
            service.change(**{kind: {key: eni for key, eni in service.state[kind].items() if key != service.tables[0]}})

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

    def _restart_watchers(self, node, seconds):
        for member in node.members.values():
            if member.watcher is not None:
                member.watcher.is_alive = False
                member.start_watcher(seconds)
        return self._impair(node, seconds)

    def _cut(self, names, fault, *traffic):
        self.world.cuts.append((self.clock.now + fault.seconds, names, traffic))
        return self.clock.now + fault.seconds

    def _impair(self, node, seconds):
        node.impaired_until = max(node.impaired_until, self.clock.now + seconds)
        return self.clock.now + seconds
