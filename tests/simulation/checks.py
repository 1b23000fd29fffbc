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
FAILED_TRACE_SECONDS = 7.5  # two addresses, without a reply
SYNS_PER_READING = 20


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

    tick = staticmethod(nothing)

    def __init__(self, member):
        self.service_id, self._member, self._world = member.service.name, member, member.world
        self._asked = self._answered = 0

    @property
    def settled(self):
        return self._member.attributes.get("path")

    def set(self, verdict):
        self._member.attributes["path"] = verdict.value

    def count(self):
        if self._member.service.targets:
            self._asked += SYNS_PER_READING
            if self._member.carries_traffic() and self._world.clock.now >= self._world.servers_dead_until:
                is_partial = self._is_trace_blocked() and self._world.clock.now % 80 > 40
                self._answered += 1 if is_partial else SYNS_PER_READING
        return f"asked={self._asked} left={self._asked} answered={self._answered}"

    def trace(self):
        if not self._member.is_active:
            return None
        if not self._passes():
            scheduler.sleep(FAILED_TRACE_SECONDS)
        return [] if self._passes() else ["no replies", "fix the path"]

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
