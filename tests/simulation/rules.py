# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules that every run must satisfy. docs/development/design.md explains their limits."""

from __future__ import annotations

from .ec2 import FOREIGN

RECOVERY_SECONDS = 30.0
# A node counts as healthy once it has been active and unimpaired for this long, plus the time that its lease needs
# to reach the peer: EC2's staleness and CALLS_IN_FLIGHT calls.
HEALTHY_SECONDS, CALLS_IN_FLIGHT = 5.0, 4

NO_NAT_UNASSOCIATED = "no NAT: the Elastic IP is unassociated"
NO_NAT_ROUTE = "no NAT: a route leads to an unreachable node"
NO_NAT_INACTIVE = "no NAT: the node with the Elastic IP is not active"
NOT_CONVERGED = "both nodes are active, or a route leads to the standby"
TAKEN_FROM_HEALTHY = "the Elastic IP was taken from a healthy node"
NAT64_ROUTE_TAKEN = "a node created a NAT64 route, or took one that was not the cluster's"
NEEDLESS_DOWNTIME = "EC2 errors or a switchover interrupted a working NAT"


class Rules:
    """The observer of a run. `violation` is the first broken rule, and `downtime` the seconds without NAT."""

    def __init__(self, world):
        self.world = world
        self.violation = ""
        self.downtime = dict.fromkeys(world.services, 0.0)
        self._outages = dict.fromkeys(world.services, "")
        self._must_keep_nat = all(fault.kind in ("api", "switchover") for fault in world.scenario.faults)

    def observe(self, seconds):
        """Check the current state, which counts for `seconds`."""
        world = self.world
        is_late = world.clock.now > world.faults_end + RECOVERY_SECONDS
        for name, service in world.services.items():
            outage = self._outage(service)
            if bool(outage) != bool(self._outages[name]):
                world.trace("clients of", name, "have", outage or "NAT again")
            self._outages[name] = outage
            if outage:
                self.downtime[name] += seconds
                if is_late or self._must_keep_nat:
                    self._report(outage if is_late else NEEDLESS_DOWNTIME)

    def check_end(self):
        for service in self.world.services.values():
            owner = service.owner
            if owner is None or owner.peer.is_active or service.targets != {owner.node.name}:
                self._report(NOT_CONVERGED)

    def check_takeover(self, owner, taker, sent_at):
        """Check a DisassociateAddress call that `taker` sent at `sent_at`."""
        scenario = self.world.scenario
        latency = max([scenario.latency, *(fault.latency for _end, fault in taker.api_faults)])
        grace = HEALTHY_SECONDS + scenario.stale[1] + CALLS_IN_FLIGHT * latency
        if owner.is_active and sent_at > max(owner.active_since, owner.node.impaired_until) + grace:
            self._report(TAKEN_FROM_HEALTHY)

    def check_nat64_write(self, previous_target):
        if previous_target in (None, FOREIGN):
            self._report(NAT64_ROUTE_TAKEN)

    def _outage(self, service):
        """Return why the clients have no NAT, or "". A standby passes their packets on through the tunnel."""
        owner = service.owner
        if owner is None:
            return NO_NAT_UNASSOCIATED
        if not (owner.is_active and owner.node.is_running):
            return NO_NAT_INACTIVE
        is_direct = service.targets <= {owner.node.name}
        return "" if is_direct or self.world.is_linked(owner.node, owner.peer.node) else NO_NAT_ROUTE

    def _report(self, violation):
        if not self.violation:
            self.violation = violation
            self.world.trace("VIOLATION:", violation)
