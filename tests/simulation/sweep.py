# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put a second fault at each step of a move, and derive from the protocol's timers how much downtime it may add.

The steps are the events of the same run without that fault. docs/development/protocol.md explains the limits.
"""

from __future__ import annotations

import itertools
from typing import NamedTuple

from lab.profiles import PROFILES
from tests.simulation.injector import MONITOR_SECONDS
from tests.simulation.pacemaker import LOSS_SECONDS
from tests.simulation.scenario import FOREVER, Fault, Scenario
from tests.simulation.scheduler import EPOCH
from tests.simulation.search import PROPAGATION_SECONDS, describe
from tests.simulation.world import FIRST_FAULT_AT, World

MOMENT = 0.002  # a fault follows its step by this many seconds
SAME_STEP_SECONDS = 0.05  # events that are closer than this count as one step
GRID_SECONDS = 0.33  # no multiple of the time between probes, so that the faults meet each phase
TAIL_SECONDS = 3.0  # the grid continues for this long after the move's last event

# The product's timers are repeated here, so that a longer one fails the sweep.
FIRST_READ_SECONDS = 0.9  # from the loss of contact until a standby writes its marker
SOURCE_SILENT_SECONDS = 1.0  # until the target of a rollback stops waiting for its source
HEDGE_SECONDS = 1.5  # until an unanswered request is repeated
CONFIRM_SECONDS = 0.8  # before each of the two further reads of the lease that follow a lost request
WRITE_SECONDS = 10.0  # the wait for a lost reassociation
ACTION_SECONDS = 0.6  # Pacemaker schedules an action, runs the agent, and records the result
JITTER_SECONDS = 0.3  # the phases of the probes, the scheduler and the observer
HARMLESS_KINDS = ("kill watcher", "replace watcher", "link cut", "api")  # while one node keeps forwarding


class Move(NamedTuple):
    """The faults that cause a move, and the first and last of its events, as parts of lines of the trace.

    A fault that would last FOREVER ends with the first event, so that both nodes can be active afterwards.
    """

    faults: tuple[Fault, ...]
    first: str
    last: str
    home_after: float = 0.0

    @property
    def is_failover(self):
        return SWITCHOVER not in self.faults

    def can_suffer(self, fault):
        """Return whether the fault changes the run. A node that is the only one left never crashes."""
        return Fault("crash") not in self.faults or (fault.nodes == "b" and fault.kind != "crash")


SWITCHOVER = Fault("switchover")
STUCK_ROUTE = Fault("api", "b", FOREVER, failure="refused", action="ReplaceRoute", spares_dry_runs=True)
MOVES = {
    "switchover": Move((SWITCHOVER,), "a migrate_to", "a stop"),
    "failover after a crash": Move((Fault("crash"),), "FAULT: crash", "b ReplaceRoute"),
    "failover after a pause": Move((Fault("pause", seconds=6),), "FAULT: pause", "a stop"),
    "failback": Move((SWITCHOVER,), "a requests failback", "b stop", home_after=10),
    "rollback": Move((Fault("path failure", "b", FOREVER), SWITCHOVER), "b AssociateAddress for a", "b stop"),
    "rollback of a route": Move((STUCK_ROUTE, SWITCHOVER), "b AssociateAddress for a", "b stop"),
}
SECOND_FAULTS = {
    "crash": [Fault("crash", node) for node in "ab"],
    "pause": [Fault("pause", node, 4) for node in "ab"],
    "partition": [Fault("partition", seconds=8)],
    "killed agent": [Fault("kill agent", node) for node in "ab"],
    "killed watcher": [Fault("kill watcher", node) for node in "ab"],
    "replaced watcher": [Fault("replace watcher", node) for node in "ab"],
    "lost probe": [Fault("link cut", seconds=0.1)],
    "lost request": [Fault("api", node, 2 * MOMENT, failure="no request", once=True) for node in "ab"],
}


def time_of(world, text):
    """Return the time of the first event that contains this text."""
    return next(at for at, words in world.lines if text in " ".join(" ".join(map(str, words)).split()))


def _lease_left(world, at):
    """Return how long after `at` the last move had to wait for a lease whose writer had the Elastic IP."""
    expiry = awaited = at
    for (_then, before), (_now, state) in itertools.pairwise(world.services["a"].history):
        lease = state["tags"].get("evernat:serves")
        if state["eni"] != before["eni"]:
            awaited = expiry
        elif lease != before["tags"].get("evernat:serves") and lease.startswith(f"{state['eni']} "):
            expiry = float(lease.split()[1]) - EPOCH
    return max(0.0, awaited - at)


class Sweep:
    """The runs of one move. `plain` is the one without a second fault, and `options` are those of a Scenario."""

    def __init__(self, move, **options):
        self.move = move
        defaults = {"propagation": PROPAGATION_SECONDS, "home_after": move.home_after}
        self.scenario = Scenario(move.faults, **{**defaults, **options})
        cause, *others = move.faults
        if cause.seconds == FOREVER:
            seconds = time_of(World(self.scenario), move.first) - FIRST_FAULT_AT
            self.scenario = self.scenario._replace(faults=(cause._replace(seconds=seconds), *others))
        self.plain = World(self.scenario)
        self.begins_at = time_of(self.plain, move.first)
        self.ends_at = time_of(self.plain, move.last)

    def at_steps(self, fault):
        """Return (fault, time) for just after each event. A request is lost for each of the node's calls instead."""
        if fault.kind == "api":
            return [
                (fault._replace(action=action.removesuffix(" (dry run)")), at - MOMENT)
                for at, node, action in self.plain.calls
                if node == fault.nodes and self.begins_at <= at <= self.ends_at
            ]
        steps = [self.begins_at]
        for at, _words in self.plain.lines:
            if steps[-1] + SAME_STEP_SECONDS <= at <= self.ends_at:
                steps.append(at)
        return [(fault, at + MOMENT) for at in steps]

    def on_grid(self, fault):
        count = int((self.ends_at + TAIL_SECONDS - self.begins_at) / GRID_SECONDS)
        return [(fault, self.begins_at + index * GRID_SECONDS) for index in range(1, count + 1)]

    def run(self, fault, at):
        second = fault._replace(after=round(at - FIRST_FAULT_AT, 4))
        return World(self.scenario._replace(faults=(*self.scenario.faults, second)))

    def check(self, fault, at):
        """Return what is wrong with the run that has this fault, or ""."""
        world = self.run(fault, at)
        added = world.rules.downtime["a"] - self.plain.rules.downtime["a"]
        limit = self._limit(fault, at, world) + JITTER_SECONDS
        if world.rules.violation or added > limit:
            return f"{fault} at {at:.3f} s adds {added:.1f} s of downtime, of at most {limit:.1f} s\n{describe(world)}"
        return ""

    def _limit(self, fault, at, world):
        """Return the seconds of downtime that a second fault may add."""
        profile, call = PROFILES[self.scenario.profile], self.scenario.latency
        write = call + profile.write_seconds
        fresh_read = write + call
        effect = self.scenario.propagation + profile.flow_spread_seconds + profile.move_gap_seconds
        failover = LOSS_SECONDS + ACTION_SECONDS + fresh_read + write + effect
        # The survivor may have to end its part in the move and stop, before it reads the lease as a standby.
        becoming_standby = SOURCE_SILENT_SECONDS + ACTION_SECONDS + FIRST_READ_SECONDS
        new_watcher = FIRST_READ_SECONDS + fresh_read
        repetition = HEDGE_SECONDS + 2 * (CONFIRM_SECONDS + fresh_read)
        if fault.action == "AssociateAddress":
            repetition = WRITE_SECONDS + fresh_read + write
        if fault.kind in HARMLESS_KINDS and not self.move.is_failover:
            return 0.0
        return {
            "crash": becoming_standby + failover + _lease_left(world, at),
            "pause": fault.seconds + failover,
            "partition": failover,
            "kill agent": failover,
            "kill watcher": MONITOR_SECONDS + new_watcher,
            "replace watcher": new_watcher,
            "link cut": 0.0,
            "api": repetition,
        }[fault.kind]
