# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watcher's loop: observe, judge, tell Pacemaker. Start reading here.

Ten times a second it looks who serves, and decides whether this host may. What else it looks after, it asks by the way.
"""

from __future__ import annotations

import time

from _evernat_core.drift import ELASTIC_IP
from evernat.watcher.decision import FREE, Loss, ProbeThresholds, decide
from evernat.watcher.probes import Probes, pause
from evernat.watcher.tcp_probe import TcpProbe

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.watcher.attributes import Attribute, Replica
    from evernat.watcher.checks.drift import DriftCheck
    from evernat.watcher.checks.fast_path import FastPath
    from evernat.watcher.checks.forwarding import Forwarding
    from evernat.watcher.checks.throttling import Throttling
    from evernat.watcher.checks.uplink import UplinkCheck
    from evernat.watcher.failback import Failback
    from evernat.watcher.last_holder import HolderRecorder
    from evernat.watcher.partition.claims import Claims
    from evernat.watcher.partition.dual_active import DualActive
    from evernat.watcher.partition.hold_off import HoldOff


LOSSY_SECONDS = 60.0  # for which a link is not trusted: it lost so many probes that the service seemed given up


def _never() -> bool:
    return False


def _unclaimed() -> str:
    return ""


class Watcher:
    """Observes, judges, writes. `beat` is called once a round with the attributes' values, None if not settled.

    The keyword-only parameters are the optional components, which it ticks once a round.
    """

    def __init__(
        self,
        probes: Probes,
        interval: float,
        thresholds: ProbeThresholds,
        ec2: TcpProbe,
        loss: Loss,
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
        self.stopping = False
        self._silent = 0
        self._seemed_free = False
        self._lossy_until = 0.0
        self._served = False  # by another host

    def run(self) -> None:
        """Until `stopping` is set."""
        due = time.monotonic()
        while not self.stopping:
            # After a freeze the rounds that were missed are not made up for.
            due = max(due + self.interval, time.monotonic())
            self.round(due)
            self.beat(*[attribute.settled if attribute else None for attribute in self._attributes()])
        for attribute in self._attributes():
            if attribute is not None:
                attribute.close()
        if self.failback is not None:
            self.failback.attribute.close()
        for looks in (self.check, self.forwarding):
            if looks is not None:
                looks.close()

    def _attributes(self) -> tuple[Attribute, Attribute | None, Attribute | None]:
        replica = None if self.replica is None else self.replica.attribute
        return self.attribute, replica, None if self.path is None else self.path.attribute

    def round(self, until: float) -> None:
        """One observation; takes until the given monotonic time."""
        self.ec2.refresh()
        here = self.probes.is_here()
        answers = host_answers = False
        if here is False or (here and self.claims is not None):
            answers, host_answers = self.probes.ask(until)
        pause(until)
        if here is not None:
            for each in (self.holder, self.dual_active):
                if each is not None:
                    each.tick(here, answers)
            self._judge(here, answers, host_answers)
            self._look_after(here)
        self.attribute.tick()

    def _judge(self, here: bool, answers: bool, host_answers: bool) -> None:
        """Whether this host is barred. answers: another one serves. host_answers: it is there."""
        now = time.monotonic()
        # The other host is back while this one takes over. A verdict that is soon taken back may be what Pacemaker
        # knows as the hosts meet. Then both are barred, and it would stop both.
        undecided = not here and answers and self._seemed_free and self.is_starting()
        if answers and self._seemed_free and self._silent < 2 * self.thresholds.peer_up:  # no start is so quick
            self._lossy_until = now + LOSSY_SECONDS
        if not undecided:
            self._silent = 0 if here or answers else self._silent + 1
        given_up = self.path is not None and self.path.tick(here)
        taken = self.loss.tick(here, answers, host_answers)
        partitioned = self.hold_off is not None and self.hold_off.tick(here, answers)
        lost, claimed = False, _unclaimed
        if self.claims is not None:
            missed = self.check is not None and self.check.finds(ELASTIC_IP)
            lost, claimed = self.claims.tick(here, answers, host_answers, missed), self.claims.is_claimed
        thresholds = self.thresholds if now >= self._lossy_until else self.thresholds.for_lossy_link()
        verdict = decide(
            here,
            self._silent,
            host_answers,
            thresholds,
            self.ec2.is_reachable,
            given_up,
            taken,
            lost,
            claimed,
            partitioned,
        )
        if verdict is not None and not undecided:
            self.attribute.set(verdict)
            self._seemed_free = not here and verdict.value == FREE

    def _look_after(self, here: bool) -> None:
        served = self._is_served_elsewhere(here)
        if self.replica is not None:
            self.replica.tick(here, served)
        if self.failback is not None:
            whole = self.replica is None or self.replica.attribute.written == 1
            self.failback.tick(here, served, whole and not (self.check is not None and self.check.has_trouble()))
        for looks in (self.check, self.forwarding, self.throttling, self.fast_path):
            if looks is not None:
                looks.tick(here)

    def _is_served_elsewhere(self, here: bool) -> bool:
        """One probe that was lost does not end it."""
        if here or self._silent >= self.thresholds.peer_up:
            self._served = False
        elif self._silent == 0:
            self._served = True
        return self._served
