# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated instance, which runs the product's watcher and resource agent for each of its services."""

from __future__ import annotations

from types import SimpleNamespace as Model

from tests.simulation.checks import DriftCheck, build_path_checks
from tests.simulation.ec2 import subject
from tests.simulation.sandbox import FULLY_MODELED, load, nothing
from tests.simulation.scheduler import Process

ACTION_SECONDS = 177.0  # the default timeout of a start, less the agent's margin


class Node:
    """An instance. Its name also serves as its instance ID, ENI ID and primary address.

    impaired_until: the end of the last fault that kept it from running, or from using EC2 as well as its peers can.
    path_fails_until: until then, its ENI for the clients has no internet access.
    blind_until: the end of the last fault that affected its reads of the routes.
    """

    def __init__(self, world, name, version):
        self.world, self.name, self.library = world, name, load(version)
        self.is_fully_modeled = version in FULLY_MODELED
        self.has_nat64 = bool(world.scenario.nat64) and self.is_fully_modeled
        self.members, self.files, self.processes = {}, {}, []
        if self.has_nat64:
            self.files[self.library["evernat.state.nat64"].INTERFACES_FILE] = " ".join(world.scenario.nodes)
        self.is_on = self.runs_corosync = True
        self.paused_until = self.impaired_until = self.path_fails_until = self.blind_until = -1e6
        self.api_faults = []  # (end, Fault)

    @property
    def is_running(self):
        return self.is_on and self.world.clock.now >= self.paused_until

    @property
    def has_path(self):
        return self.world.clock.now >= self.path_fails_until

    def spawn(self, run, delay=0.0):
        self.processes.append(Process(self))
        self.world.clock.spawn(run, self.processes[-1], delay)
        return self.processes[-1]

    def power_off(self):
        self.is_on = self.runs_corosync = False
        self.files = {path: text for path, text in self.files.items() if not path.startswith("/run/")}
        self.paused_until = -1e6
        for process in self.processes:
            process.is_alive = False
        for member in self.members.values():
            member.reset()

    def boot(self):
        """Start the instance. Its kernel answers probes before the cluster software runs."""
        self.is_on = True
        self.spawn(self.start_cluster, 3.0)

    def start_cluster(self):
        self.runs_corosync = True
        for member in self.members.values():
            member.start_watcher(2.0)

    def reaches_ec2(self):
        return not any(fault.failure == "unreachable" and end > self.world.clock.now for end, fault in self.api_faults)

    def fate_of(self, parameters):
        """Return how a call fails (or ""), and its latency."""
        failure, latency = "", self.world.scenario.latency
        if not parameters["Action"].startswith("Describe"):
            latency += self.world.profile.write_seconds
        latency = max(latency, dict(self.world.scenario.durations).get(parameters["Action"], 0.0))
        for end, fault in list(self.api_faults):
            if fault.spares_dry_runs and "DryRun" in parameters:
                continue
            if end > self.world.clock.now and fault.action in ("", parameters["Action"], subject(parameters)):
                latency = max(latency, fault.latency)
                if fault.failure and self.world.dice.random() < fault.share:
                    failure = fault.failure
                    if fault.once:
                        self.api_faults.remove((end, fault))
                        self.world.trace(self.name, parameters["Action"], failure)
        return failure, latency


class Member:
    """One node's part in one service: its kernel state, its watcher, and what Pacemaker records about it."""

    peer: Member

    def __init__(self, node, service):
        self.node, self.service, self.world = node, service, node.world
        self.private_ip = f"{service.name}@{node.name}"
        self.reset()

    def reset(self):
        self.is_active = self.is_wanted = self._is_reply_late = False
        self.active_since = -1e6
        self.is_barred, self.state, self.failed_starts = True, "stopped", 0
        self.action = self.watcher = self.lock_owner = None
        self.attributes = {}  # the node attributes that the scheduler does not use

    def trace(self, *words):
        self.world.trace(self.node.name if len(self.world.services) == 1 else self.private_ip, *words)

    def set_active(self, is_active):
        if is_active and not self.is_active:
            self.active_since = self.world.clock.now
        self.is_active = is_active

    def is_locked(self):
        return self.lock_owner is not None and self.lock_owner.is_alive

    def carries_traffic(self):
        """Return whether a new connection from this node's NAT address gets a reply."""
        return self.node.has_path and self.service.carrier(self.world.flow_dice.random()) == self.node.name

    def peer_answers(self):
        return self.peer.is_active and self.world.is_linked(self.node, self.peer.node, "probes")

    def run_action(self, action):
        """Run an action of the resource agent in the current process. Return whether it succeeded."""
        library, was_active, began = self.node.library, self.is_active, self.world.clock.now
        for name in ("refusal", "remark") if action == "migrate_from" else ():  # as `evernat move` does
            self.attributes.pop(name, None)
        try:
            getattr(library["evernat.resources.eip.agent"], action)(self._call("evernat.resources.eip", action))
        except library["evernat.pacemaker.ocf"].Failure as failure:
            self.trace(action, "failed:", failure)
            if self.attributes.pop("outage", None):
                self.world.rules.record_path_failure(self)
            return False
        if action == "migrate_from" and not was_active:
            self.world.rules.check_switchover(self, began)
        return True

    def start_watcher(self, delay):
        self.watcher = self.node.spawn(self._watch, delay + self.world.dice.uniform(0, 0.1))

    def _call(self, package, action):
        library, name, peer = self.node.library, self.node.name, self.peer.node.name
        settings = library[f"{package}.settings"].Settings
        values = {
            **dict.fromkeys(each.name for each in settings.parameters()),
            **dict.fromkeys(("allocation_id", "elastic_ip"), self.service.name),
            "region": "region",
            "attribute": f"barred-{self.service.name}",
            "interface_id": name,
            "private_ip": self.private_ip,
            "peer_ip": self.peer.private_ip,
            "peer_interface_id": peer,
            "hosts": [name, peer],
            "route_tables": self.service.tables,
            "check_interval": 300,
            **dict(self.world.scenario.parameters),
        }
        environ = {
            "OCF_RESOURCE_INSTANCE": f"eip-{self.service.name}",
            **{f"OCF_RESKEY_CRM_meta_migrate_{end}": peer for end in ("source", "target")},
        }
        deadline = library["evernat.util.deadline"].Deadline(ACTION_SECONDS)
        return library["evernat.pacemaker.ocf"].Call(action, environ, settings(values), deadline, self._log)

    @staticmethod
    def _log(_level, action="", reason="", **_fields):
        """Fail on a programming error, which the watcher would only log."""
        assert action not in ("claim", "reconcile") or not reason or reason.startswith("ApiError"), reason
        assert action != "path" or "Error" not in reason, reason

    def _watch(self):
        library = self.node.library
        decision = library["evernat.watcher.decision"]
        thresholds = decision.ProbeThresholds(3, 12)
        call = self._call("evernat.watcher", "start")
        _follower, claims, _mirror = library["evernat.watcher.modes.eip"].build_components(call)
        watcher = library["evernat.watcher.loop"].Watcher(
            Model(is_here=lambda: self.is_active, ask=self._probe),
            0.1,
            thresholds,
            Model(refresh=nothing, is_reachable=self.node.reaches_ec2),
            decision.DetachDetector(lambda: True, thresholds),
            Model(set=self._publish, tick=nothing),
            nothing,
            self.is_locked,
            claims=claims,
            holder=library["evernat.watcher.last_holder"].HolderRecorder(self._record_holder, nothing),
            check=DriftCheck(self, call.settings),
            **(build_path_checks(self, self._log) if self.node.is_fully_modeled else {}),
        )
        while True:
            watcher.round(self.world.clock.now + 0.1)

    def _probe(self, _until):
        """As in Probes.ask, the first reply ends the wait, so the second can count for the next round."""
        answers, was_late = self.peer_answers(), self._is_reply_late
        self._is_reply_late = answers and self.world.dice.random() < 0.05
        return answers, was_late or (not self._is_reply_late and self.world.is_linked(self.node, self.peer.node))

    def _publish(self, verdict):
        if bool(verdict.value) != self.is_barred:
            self.is_barred = bool(verdict.value)
            self.trace("barred:" if self.is_barred else "free:", verdict.why)
            if getattr(verdict, "code", "") == "no-internet":
                self.world.rules.record_path_failure(self)

    def _record_holder(self, replaces):
        if replaces:
            self.service.holder = self.node.name
        return ""
