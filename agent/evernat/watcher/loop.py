# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The main loop of the watcher, the daemon on each node that probes the peer. daemon.py builds and runs the loop.

In each round (100 ms by default), the loop probes the peer, decides whether this node may become active, and polls the
background checks. The decision goes into the node attribute `barred`: while it is 1, Pacemaker keeps the service (the
egress IP and its routes) off this node.

Throughout this package, `here` means that the service is active on this node, `answers` that the peer replied on the
service's address, and `host_answers` that the peer replied on its own address.
"""

from __future__ import annotations

import time

from _evernat_core.drift import ELASTIC_IP, ROUTE
from evernat.egress import condition
from evernat.watcher.checks.forwarding import NORMAL
from evernat.watcher.decision import FREE, DetachDetector, Observations, ProbeThresholds, decide
from evernat.watcher.probes import Probes, pause
from evernat.watcher.tcp_probe import TcpProbe

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.watcher.attributes import Attribute, Replica
    from evernat.watcher.checks.drift import DriftCheck
    from evernat.watcher.checks.fast_path import FastPath
    from evernat.watcher.checks.forwarding import Forwarding
    from evernat.watcher.checks.outdated import OutdatedCheck
    from evernat.watcher.checks.throttling import Throttling
    from evernat.watcher.checks.translator import TranslatorCheck
    from evernat.watcher.checks.uplink import UplinkCheck
    from evernat.watcher.failback import Failback
    from evernat.watcher.last_holder import HolderRecorder
    from evernat.watcher.partition.claims import Claims
    from evernat.watcher.partition.dual_active import DualActive
    from evernat.watcher.partition.hold_off import HoldOff


# Packet loss can make an active peer appear to be down. For this long after such a false alarm, more probes must go
# unanswered before the peer counts as down.
LOSSY_SECONDS = 60.0


def _never() -> bool:
    return False


def _unclaimed() -> str:
    return ""


class Watcher:
    """The loop that probes, decides and publishes the verdict.

    `beat` is called once per round with the attribute values (None for a value that is not confirmed as written). The
    keyword-only parameters are optional components, each ticked once per round.
    """

    def __init__(
        self,
        probes: Probes,
        interval: float,
        thresholds: ProbeThresholds,
        ec2: TcpProbe,
        loss: DetachDetector,
        attribute: Attribute,
        beat: Callable[[int | None, int | None, int | None], None],
        is_starting: Callable[[], bool] = _never,
        *,
        replica: Replica | None = None,
        check: DriftCheck | None = None,
        path: UplinkCheck | None = None,
        claims: Claims | None = None,
        failback: Failback | None = None,
        holder: HolderRecorder | None = None,
        forwarding: Forwarding | None = None,
        fast_path: FastPath | None = None,
        dual_active: DualActive | None = None,
        throttling: Throttling | None = None,
        hold_off: HoldOff | None = None,
        outdated: OutdatedCheck | None = None,
        translator: TranslatorCheck | None = None,
    ) -> None:
        self.probes = probes
        self.interval = interval
        self.thresholds = thresholds
        self.ec2 = ec2
        self.loss = loss
        self.attribute = attribute
        self.beat = beat
        self.is_starting = is_starting
        self.replica = replica
        self.check = check
        self.path = path
        self.claims = claims
        self.failback = failback
        self.holder = holder
        self.forwarding = forwarding
        self.fast_path = fast_path
        self.dual_active = dual_active
        self.throttling = throttling
        self.hold_off = hold_off
        self.outdated = outdated
        self.translator = translator
        self.stopping = False
        self._silent = 0
        self._seemed_free = False
        self._lossy_until = 0.0
        self._has_handed_over = False  # this node still forwards, but the active peer has the Elastic IP
        self._served = False  # whether the peer is active

    def run(self) -> None:
        """Run rounds until `stopping` is set, then close the components."""
        due = time.monotonic()
        while not self.stopping:
            # Skip the rounds that were missed during a pause.
            due = max(due + self.interval, time.monotonic())
            self.round(due)
            self.beat(*[attribute.settled if attribute else None for attribute in self._attributes()])
        for attribute in self._attributes():
            if attribute is not None:
                attribute.close()
        if self.failback is not None:
            self.failback.attribute.close()
        for component in (self.check, self.forwarding, self.outdated):
            if component is not None:
                component.close()

    def _attributes(self) -> tuple[Attribute, Attribute | None, Attribute | None]:
        replica = None if self.replica is None else self.replica.attribute
        return self.attribute, replica, None if self.path is None else self.path.attribute

    def round(self, until: float) -> None:
        """Run one round, which lasts until the monotonic time `until`."""
        self.ec2.refresh()
        here = self.probes.is_here()
        answers = host_answers = False
        if here is False or (here and self.claims is not None):
            answers, host_answers = self.probes.ask(until)
        pause(until)
        if here is False and answers and self._seemed_free:  # a start may have ended during this round
            here = self.probes.is_here()
        if here is not None:
            if self.dual_active is not None:
                self.dual_active.tick(here, answers)
            self._update_verdict(here, answers, host_answers)
            if self.holder is not None:  # the target of a switchover forwards before it has the Elastic IP
                self.holder.tick(here and (self.claims is None or self.claims.is_holder), answers)
            self._tick_components(here)
        self.attribute.tick()

    def _update_verdict(self, here: bool, answers: bool, host_answers: bool) -> None:
        """Decide whether this node is barred, and set the attribute."""
        now = time.monotonic()
        # Keep the verdict if the peer comes back while this node is taking over. Pacemaker might see a short-lived
        # BARRED just as the nodes rejoin, find both nodes barred, and stop the service on both.
        undecided = not here and answers and self._seemed_free and self.is_starting()
        if answers and self._seemed_free and self._silent < 2 * self.thresholds.peer_up:  # no start is this fast
            self._lossy_until = now + LOSSY_SECONDS
        if not undecided:
            self._silent = 0 if here or answers else self._silent + 1
        seen = Observations(here, self._silent, host_answers)
        diagnosis = "" if self.forwarding is None else self.forwarding.diagnosis
        stage = NORMAL if self.forwarding is None else self.forwarding.stage
        seen.lacks_internet = self.path is not None and self.path.tick(here, diagnosis, answers, stage)
        seen.is_detached = self.loss.tick(here, answers, host_answers)
        seen.is_partitioned = self.hold_off is not None and self.hold_off.tick(here, answers)
        check_lease = _unclaimed
        if self.claims is not None:
            drifted = self.check is not None and (self.check.finds(ELASTIC_IP) or self.check.finds(ROUTE))
            seen.has_lost_address = self.claims.tick(here, answers, host_answers, drifted)
            self._has_handed_over = seen.has_lost_address and answers
            seen.is_holder, check_lease = self.claims.is_holder, self.claims.is_claimed
        thresholds = self.thresholds if now >= self._lossy_until else self.thresholds.for_lossy_link()
        verdict = decide(seen, thresholds, self.ec2.is_reachable, check_lease)
        if verdict is not None and not undecided:
            self.attribute.set(verdict)
            self._seemed_free = not here and verdict.value == FREE

    def _tick_components(self, here: bool) -> None:
        served = self._is_served_elsewhere(here)
        if self.replica is not None:
            self.replica.tick(here, served)
        if self.failback is not None:
            whole = self.replica is None or self.replica.attribute.written == 1
            is_current = self.outdated is None or self.outdated.is_current
            is_refused = self.check is not None and self.check.has_trouble()
            translates = self.translator is None or self.translator.may_fail_back
            has_path = self.path is None or self.path.may_fail_back
            is_ready = whole and is_current and translates and has_path and not (is_refused or condition.is_stalled())
            self.failback.tick(here, served, is_ready)
        if self.forwarding is not None:  # the source of a switchover gets no replies, although its clients do
            self.forwarding.tick(here and not self._has_handed_over)
        for component in (self.check, self.throttling, self.fast_path, self.outdated, self.translator):
            if component is not None:
                component.tick(here)

    def _is_served_elsewhere(self, here: bool) -> bool:
        """Return whether the peer is active, tolerating isolated lost probes."""
        if here or self._silent >= self.thresholds.peer_up:
            self._served = False
        elif self._silent == 0:
            self._served = True
        return self._served
