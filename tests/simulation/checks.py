# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watcher's periodic checks: a model of the drift check, and the I/O of the real path check and failback."""

from __future__ import annotations

from types import SimpleNamespace as Model

from tests.simulation.ec2 import Connection
from tests.simulation.sandbox import nothing

from . import scheduler

DRIFT_CHECK_SECONDS = 66.0
FIRST_DRY_RUN_SECONDS, DRY_RUN_SECONDS, SCAN_TIMEOUT = 120.0, 360.0, 20.0
# `evernat trace` starts in 0.2 s, and sends three SYNs to its first server, and half a second later to the others.
TRACE_SYN_DELAYS = 0.2, 0.5, 0.5, 0.5, 0.5, 0.5
TRACE_TIMEOUT_SECONDS = 1.5  # after the last SYN
PARTIAL_SHARE = 20  # while most servers are blocked, one connection in this many gets a reply


class DriftCheck:
    """The active node's periodic comparison of AWS with the expected state, and the standby's real dry run."""

    def __init__(self, member, settings):
        self._member, self._settings, self._found, self._due = member, settings, set(), DRIFT_CHECK_SECONDS
        self._dry_run_due, self._is_refused = member.world.clock.now + FIRST_DRY_RUN_SECONDS, False
        self.finds = self._found.__contains__

    def has_trouble(self):
        return self._is_refused

    def tick(self, here):
        member, now = self._member, self._member.world.clock.now
        if here:
            self._dry_run_due = now + FIRST_DRY_RUN_SECONDS
        elif now >= self._dry_run_due:
            self._dry_run_due = now + DRY_RUN_SECONDS
            scheduler.Thread(self._dry_run).start()
        if here and now < self._due:
            return
        self._due = now + DRIFT_CHECK_SECONDS
        self._found.clear()
        if here and member.service.owner is not member:
            self._found.add("elastic_ip")
        if here and {*member.service.state["routes"].values(), *member.service.targets} - {member.node.name}:
            self._found.add("route")

    def _dry_run(self):
        node, self._is_refused = self._member.node, False
        try:
            mode = node.library["evernat.watcher.modes.eip"]
            mode.dry_run_takeover(self._settings, Connection(node), node.name, SCAN_TIMEOUT)
        except node.library["_evernat_core.api"].ApiError as error:
            self._is_refused = True
            self._member.trace("could not take over:", error)


class Path:
    """The clients' counters, `evernat trace`, the attribute `path`, and the interface of UplinkNode."""

    def __init__(self, member):
        self.service_id, self._member, self._world = member.service.name, member, member.world
        self._asked = self._answered = 0

    @property
    def settled(self):
        return self._member.attributes.get("path")

    def set(self, verdict):
        self._member.attributes["path"] = verdict.value

    def tick(self):
        """Let the clients open a connection in each round of the watcher: ten a second, as in the benchmark."""
        if not (self._member.is_active and self._member.service.targets):
            return
        self._asked += 1
        now = self._world.clock.now
        is_blocked = self._is_trace_blocked() and now % 80 > 40 and self._asked % PARTIAL_SHARE > 0
        if self._member.carries_traffic() and now >= self._world.servers_dead_until and not is_blocked:
            self._answered += 1

    def count(self):
        return f"asked={self._asked} left={self._asked} answered={self._answered}"

    def trace(self):
        if not self._member.is_active:
            return None
        for delay in TRACE_SYN_DELAYS:
            scheduler.sleep(delay)
            if self._passes():
                return []
        scheduler.sleep(TRACE_TIMEOUT_SECONDS)
        return ["no replies", "fix the path"]

    def ask_targets(self, here):
        now = self._world.clock.now
        if here:
            return now >= self._world.targets_blocked_until and self._member.carries_traffic()
        return now >= self._world.internet_down_until

    def has_peer_failed(self):
        return any(path.endswith(f"/path-failure-{self.service_id}") for path in self._member.peer.node.files)

    def peer_state(self):
        return self._member.peer.attributes.get("path") if self._is_joined() else None

    def has_standby(self):
        return self._is_joined() and self._member.peer.is_barred and not self._member.is_locked()

    def is_maintained(self):
        return self._world.pacemaker.is_in_maintenance

    def objection(self, is_traced):
        """Test from the primary link, which a failure of the clients' path does not affect."""
        scheduler.sleep(2.0 + 5 * self._world.profile.write_seconds)
        if self._world.clock.now < self._world.internet_down_until or not self._member.node.reaches_ec2():
            return "no internet access"
        return "" if self._member.service.owner is self._member.peer else "the peer does not have the Elastic IP"

    def _is_trace_blocked(self):
        return self._world.clock.now < self._world.trace_blocked_until

    def _passes(self):
        return self._member.carries_traffic() and not self._is_trace_blocked()

    def _is_joined(self):
        return self._world.pacemaker.are_joined(self._member.node, self._member.peer.node)


def build_path_checks(member, log):
    """Return the Watcher's arguments `forwarding`, `path` and `failback`."""
    library, path, world = member.node.library, Path(member), member.world
    uplink, wanted = library["evernat.watcher.checks.uplink"], Model(written=0, tick=nothing)

    def request(verdict):
        if verdict.value != wanted.written:
            member.is_wanted = wanted.written = verdict.value
            if verdict.value:
                world.record_failback(member)

    wanted.set = request
    failback = library["evernat.watcher.failback"].Failback(
        world.scenario.home_after, wanted, is_maintained=path.is_maintained, is_starting=member.is_locked
    )
    holddown = world.scenario.path_holddown
    ask = None if holddown is None else path.ask_targets
    return {
        "forwarding": library["evernat.watcher.checks.forwarding"].Forwarding("", path.count, path.trace, log),
        "path": uplink.UplinkCheck(uplink.UplinkState(600 if holddown is None else holddown), ask, path, path, log),
        "failback": failback if member.node.name == member.service.name and world.scenario.home_after else None,
    }
