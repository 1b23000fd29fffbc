# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules that every run must satisfy. docs/development/protocol.md explains their limits."""

from __future__ import annotations

import math

from greenlet import getcurrent

from tests.simulation.ec2 import DELETED, FOREIGN, IN_GAP
from tests.simulation.scenario import FOREVER

RECOVERY_SECONDS, STABLE_SECONDS = 30.0, 10.0  # until NAT must be back, and how long the run continues after that
LASTING_RECOVERY_SECONDS, LASTING_STABLE_SECONDS = 60.0, 30.0  # the same with a gray failure or a lasting EC2 fault
RETRY_WAIT_SECONDS = 60.0  # the extra time if the standby's own path has failed before
# A node counts as healthy once it has been active and unimpaired for this long, plus the time that its lease needs
# to reach the peer: EC2's staleness and CALLS_IN_FLIGHT calls.
HEALTHY_SECONDS, CALLS_IN_FLIGHT = 5.0, 4
# Routes have no conditional write, so a write may be sent this long after the state that it assumes has ended, plus
# EC2's staleness and the calls in flight.
OWNERSHIP_SECONDS, OPERATOR_SECONDS = 5.0, 8.0
HARMLESS_KINDS = ("api", "switchover", "dead servers", "operator moves route", "operator deletes table")
MOVES = ("AssociateAddress", "DisassociateAddress", "ReplaceRoute", "CreateRoute")
FAILING_CHECKS = ("blocked targets", "blocked trace")
THERE_AND_BACK = 2
SECONDS_PER_RETRY = 150.0  # on average, in a long outage of both paths or a long partition without a lease
# How often each kind of fault may move an Elastic IP. Other kinds, such as an operator's change, may not move it.
MOVES_BY_KIND = {
    **dict.fromkeys(("crash", "kill watcher", "api", *FAILING_CHECKS), 1),
    **dict.fromkeys(("partition", "link cut", "corosync partition", "reboot", "kill agent", "switchover"), 1),
    **dict.fromkeys(("pause", "path failure"), THERE_AND_BACK),
}

NO_NAT_UNASSOCIATED = "no NAT: the Elastic IP is unassociated"
NO_NAT_ROUTE = "no NAT: a route leads to an unreachable node"
NO_NAT_INACTIVE = "no NAT: the node with the Elastic IP is not active"
NO_NAT_PATH = "no NAT: the active node has no internet access"
NO_NAT_GAP = "no NAT: AWS is moving the Elastic IP"
NOT_CONVERGED = "both nodes are active, or a route leads to the standby"
TAKEN_FROM_HEALTHY = "the Elastic IP was taken from a healthy node"
ROUTE_TAKEN = "a node took a route from a live target outside the cluster, or created a NAT64 route"
ROUTE_WITHOUT_ADDRESS = "a route was pointed at a node without the Elastic IP"
NEEDLESS_DOWNTIME = "EC2 errors or a switchover interrupted a working NAT"
FALSE_SUCCESS = "a switchover succeeded although the traffic or a route had not arrived"
BLIND_FAILBACK = "a node requested failback, but has not carried traffic since its path failed"
NEEDLESS_RELEASE = "a node with a working path, or with no better peer, gave up the clients"
WRITE_IN_MAINTENANCE = "a watcher changed an address or a route in maintenance mode"
TOO_MANY_MOVES = "the Elastic IP moved more often than the faults explain"
POLLING_BY_WRITE = "AssociateAddress is repeated although the clients have NAT"


def _allowed_moves(fault):
    if fault.latency > fault.awaited_latency:  # a late write, and the address's return
        return THERE_AND_BACK
    is_retried = fault.kind in ("partition", "path failure") and fault.seconds < FOREVER
    retries = fault.seconds // SECONDS_PER_RETRY if is_retried else 0
    return MOVES_BY_KIND.get(fault.kind, 0) + retries


class Rules:
    """The observer of a run. `violation` is the first broken rule, and `downtime` the seconds without NAT."""

    def __init__(self, world):
        self.world, scenario = world, world.scenario
        self.violation = ""
        self.downtime = dict.fromkeys(world.services, 0.0)
        self._outages = dict.fromkeys(world.services, "")
        self._must_keep_nat = all(fault.kind in HARMLESS_KINDS for fault in scenario.faults)
        self._takeovers = {}  # by service and ENI, when the latest reassociation to it was sent
        self._failed_paths, self._late_associations = set(), 0
        self._recovery, self._stable = RECOVERY_SECONDS, STABLE_SECONDS
        if scenario.has_lasting_fault:
            self._recovery, self._stable = LASTING_RECOVERY_SECONDS + scenario.stale[1], LASTING_STABLE_SECONDS
        if sum(len(fault.nodes) for fault in scenario.faults if fault.kind == "path failure") > 1:
            self._recovery += RETRY_WAIT_SECONDS
        profile = world.profile  # AWS's own delays, with the four writes of a compare-and-swap failover
        self._recovery += 4 * profile.write_seconds + profile.flow_spread_seconds + profile.move_gap_seconds
        self._longest_call = max((seconds for _action, seconds in scenario.durations), default=0.0)
        self._recovery += scenario.propagation + 4 * self._longest_call
        self._allowed_moves = dict.fromkeys(world.services, sum(map(_allowed_moves, scenario.faults)))

    @property
    def is_late(self):
        return self.world.clock.now > self.world.faults_end + self._recovery

    @property
    def ends_at(self):
        return self.world.faults_end + self._recovery + self._stable

    def observe(self, seconds):
        """Check the current state, which counts for `seconds`."""
        for name, service in self.world.services.items():
            outage = self._outage(service)
            if bool(outage) != bool(self._outages[name]):
                self.world.trace("clients of", name, "have", outage or "NAT again")
            self._outages[name] = outage
            if outage:
                self.downtime[name] += seconds
                if self.is_late and any(each.node.is_on and each.node.has_path for each in service.members):
                    self._report(outage)
                elif self._must_keep_nat and outage != NO_NAT_GAP:
                    self._report(NEEDLESS_DOWNTIME)
            elif self._failed_paths:
                self._failed_paths.discard(service.member(service.carrier(0)))

    def check_end(self):
        can_route = not self.world.scenario.fails_for_good("ReplaceRoute")
        for service in self.world.services.values():
            owner = service.owner
            if owner is None or owner.peer.is_active or (can_route and service.targets - {owner.node.name}):
                self._report(NOT_CONVERGED)
            if service.moves > self._allowed_moves[service.name]:
                self._report(TOO_MANY_MOVES)

    def check_request(self, node, action):
        """Check a call that the current process is sending."""
        if action not in MOVES:
            return
        pacemaker, now = self.world.pacemaker, self.world.clock.now
        is_watcher = any(getcurrent().process is each.watcher for each in node.members.values())
        noticed_at = max(pacemaker.maintained_since, node.paused_until) + self._in_flight(node)
        if is_watcher and pacemaker.is_in_maintenance and now > noticed_at:
            self._report(WRITE_IN_MAINTENANCE)
        if action == "AssociateAddress" and self.is_late and not any(self._outages.values()):
            self._late_associations += 1
            if self._late_associations > len(self.world.services):
                self._report(POLLING_BY_WRITE)

    def record_request(self, node, parameters):
        """Return whether the current process is sending a reassociation outside a switchover."""
        if parameters.get("AllowReassociation") != "true" or "DryRun" in parameters:
            return False
        action = node.members[parameters["AllocationId"]].action
        if action and action.process is getcurrent().process:
            if action.name == "migrate_from":
                return False
            self._takeovers[parameters["AllocationId"], node.name] = self.world.clock.now
        return True

    def check_takeover(self, owner, taker, sent_at):
        """Check a disassociation or reassociation that `taker` sent at `sent_at`."""
        grace = HEALTHY_SECONDS + self._in_flight(taker)
        if owner.is_active and sent_at > max(owner.active_since, owner.node.impaired_until) + grace:
            self._report(TAKEN_FROM_HEALTHY)

    def check_route_write(self, service, kind, table, eni, writer, sent_at):
        decided_at = sent_at - self._in_flight(writer)
        if all(state["eni"] != eni for state in service.states_since(decided_at - OWNERSHIP_SECONDS)):
            if self._takeovers.get((service.name, eni), -math.inf) < decided_at - OWNERSHIP_SECONDS:
                self._report(ROUTE_WITHOUT_ADDRESS)
            elif service.owner:  # the route accompanies a takeover, so the same rule applies to it
                self.check_takeover(service.owner, writer, sent_at)
        read_at = decided_at - OPERATOR_SECONDS
        if writer.blind_until > read_at:  # the last known state may be of any age
            read_at = 0.0
        if all(state[kind].get(table, FOREIGN) == FOREIGN for state in service.states_since(read_at)):
            self._report(ROUTE_TAKEN)

    def check_switchover(self, target, began):
        """Check a switchover that has just ended. It has succeeded unless the target has published a reservation."""
        if "refusal" in target.attributes or target.node.paused_until > began:
            return
        states, name = [*target.service.states_since(began)], target.node.name
        had_routes = any(target.service.targets_in(state) <= {name} for state in states)
        had_path = target.node.has_path or self.world.path_failed_at > began
        if not had_routes or not (had_path or "verified" in target.attributes.get("remark", "")):
            self._report(FALSE_SUCCESS)

    def record_path_failure(self, member):
        """Record that a node gives up the clients because their traffic fails there."""
        self._failed_paths.add(member)
        has_reason = member.node.path_fails_until >= 0 or any(
            fault.kind in FAILING_CHECKS for fault in self.world.scenario.faults
        )
        if not has_reason or self.world.clock.now < self.world.internet_down_until:
            self._report(NEEDLESS_RELEASE)

    def check_failback(self, member):
        self._allowed_moves[member.service.name] += 1
        if member in self._failed_paths:
            self._report(BLIND_FAILBACK)

    def _in_flight(self, node):
        scenario = self.world.scenario
        usual = scenario.latency + self.world.profile.write_seconds
        slow = (fault.awaited_latency for _end, fault in node.api_faults)
        return scenario.stale[1] + CALLS_IN_FLIGHT * max(usual, self._longest_call, *slow)

    def _outage(self, service):
        """Return why some clients have no NAT, or "". A standby passes their packets on through the tunnel."""
        targets = service.targets_in(service.state_before(self.world.scenario.propagation))
        carriers = {service.carrier(flow) for flow in ((0, 0.5, 1) if self.world.profile.flow_spread_seconds else (0,))}
        for owner in map(service.member, sorted(carriers - {IN_GAP}) if targets else ()):
            if owner is None:
                return NO_NAT_UNASSOCIATED
            if not (owner.is_active and owner.node.is_running):
                return NO_NAT_INACTIVE
            if not owner.node.has_path:
                return NO_NAT_PATH
            is_direct = targets == {owner.node.name}
            if not is_direct and (DELETED in targets or not self.world.is_linked(owner.node, owner.peer.node)):
                return NO_NAT_ROUTE
        return NO_NAT_GAP if targets and IN_GAP in carriers else ""

    def _report(self, violation):
        if not self.violation:
            self.violation = violation
            self.world.trace("VIOLATION:", violation)
