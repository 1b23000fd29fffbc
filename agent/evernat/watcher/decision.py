# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether this node may become active (FREE) or not (BARRED). Called by loop.py; does no I/O.

When the Corosync link fails, each node considers itself the only survivor. The standby therefore pings the service
address, which only an active node has. A reply proves that the peer is still active, so the standby is barred. A peer
that does not reply at all may only be paused, so the standby waits as long as Corosync does to declare a node lost.
"""

from __future__ import annotations

import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


PEER_FAILOVER_SECONDS = 10.0  # time allowed for the peer to finish taking the ENI; a failover takes about 5 s

FREE, BARRED = 0, 1  # values of the node attribute `barred`; Pacemaker keeps the ENI off a barred node

# The codes of the verdicts. Other releases read them from the heartbeat file, so they must not change.
ACTIVE, HOLDER, RELEASED, PEER_DOWN = "active", "holder", "released", "peer-down"
ELSEWHERE, CLAIMED, UNKNOWN, NO_EC2 = "peer-active", "leased", "lease-unknown", "no-ec2"
NO_INTERNET, LOST, DETACHED, PARTITIONED = "no-internet", "lost", "detached", "partitioned"
REASONS = {
    ACTIVE: "this node is active",
    HOLDER: "this node had the Elastic IP last",
    RELEASED: "the peer is up but not active, and the EC2 endpoint can be reached",
    PEER_DOWN: "the peer does not respond, and the EC2 endpoint can be reached",
    ELSEWHERE: "the peer is active",
    CLAIMED: "no active node responds, but the peer holds the lease in EC2",
    UNKNOWN: "no active node responds, but the peer's lease has not been read from EC2",
    NO_EC2: "no active node responds, but the EC2 endpoint cannot be reached",
    NO_INTERNET: "only the peer reaches the internet",
    LOST: "the Elastic IP has moved to the peer",
    DETACHED: "the peer has detached the floating ENI, and is taking over",
    PARTITIONED: "the peer took over during a network partition, and is still unreachable",
}


class Verdict:
    """A value for a node attribute, with the reason for it. Only the attribute `barred` has a code for its reason."""

    def __init__(self, value: int, why: str, code: str = "") -> None:
        self.value = value
        self.why = why
        self.code = code


class Observations:
    """The results of one round of probes and checks.

    here: this node is active.
    silent_probes: the number of consecutive unanswered probes of the service address.
    host_answers: the peer replied on its own address in this round.
    lacks_internet: only the peer has internet access, so this node releases the service and must not take it back.

    With a floating ENI:
    is_detached: the peer is taking the ENI right now (see DetachDetector).
    is_partitioned: the peer has taken the ENI and is unreachable (see partition/hold_off.py).

    With Elastic IP failover:
    has_lost_address: EC2 reports that the peer has the Elastic IP (see partition/claims.py).
    is_holder: this node has stopped but still has the Elastic IP, so it can start without EC2.
    """

    def __init__(self, here: bool, silent_probes: int, host_answers: bool) -> None:
        self.here = here
        self.silent_probes = silent_probes
        self.host_answers = host_answers
        self.lacks_internet = self.is_detached = self.is_partitioned = False
        self.has_lost_address = self.is_holder = False


class ProbeThresholds:
    """The numbers of consecutive unanswered probes after which the service counts as down.

    peer_up: applies while the peer replies on its own address, so it has released or lost the service.
    peer_silent: applies while the peer does not reply either; it may be dead or only paused.
    """

    def __init__(self, peer_up: int, peer_silent: int) -> None:
        self.peer_up = peer_up
        self.peer_silent = peer_silent

    def for_lossy_link(self) -> ProbeThresholds:
        """Return thresholds that tolerate packet loss, because a verdict that flaps every second loads Pacemaker."""
        return ProbeThresholds(self.peer_silent, self.peer_silent)


def decide(
    seen: Observations,
    thresholds: ProbeThresholds,
    reaches_ec2: Callable[[], bool],
    check_lease: Callable[[], str] = lambda: "",
) -> Verdict | None:
    """Return the verdict for these observations, or None if it is too early to change the previous verdict.

    The two functions are called only when needed:
    reaches_ec2: tests whether this node can reach the EC2 endpoint.
    check_lease: returns CLAIMED or UNKNOWN if this node must not take the Elastic IP, otherwise "".
    """
    if seen.lacks_internet:
        return _barred(NO_INTERNET)
    if seen.here:
        return _barred(LOST) if seen.has_lost_address else _free(ACTIVE)
    if seen.silent_probes == 0:
        return _barred(ELSEWHERE)
    if seen.is_detached:
        return _barred(DETACHED)
    if seen.is_partitioned:
        return _barred(PARTITIONED)
    if seen.silent_probes < (thresholds.peer_up if seen.host_answers else thresholds.peer_silent):
        return None
    if seen.is_holder:
        return _free(HOLDER)
    if code := check_lease():
        return _barred(code)
    if not reaches_ec2():
        return _barred(NO_EC2)
    return _free(RELEASED if seen.host_answers else PEER_DOWN)


def _barred(code: str) -> Verdict:
    return Verdict(BARRED, REASONS[code], code)


def _free(code: str) -> Verdict:
    return Verdict(FREE, REASONS[code], code)


class DetachDetector:
    """Detector for an ENI that is detached without a local stop: the peer is taking it and needs time to finish.

    Until the next monitor, Pacemaker may consider the ENI active here. If the nodes rejoin before then, Pacemaker keeps
    the resource on the node that is not barred and stops it on the other.
    """

    def __init__(
        self, was_stopped: Callable[[], bool], thresholds: ProbeThresholds, now: Callable[[], float] = time.monotonic
    ) -> None:
        self._was_stopped = was_stopped
        self._thresholds = thresholds
        self._now = now
        self._was_here = False
        self._host_silent = 0
        self._until = 0.0

    def tick(self, here: bool, eni_answers: bool, host_answers: bool) -> bool:
        """Record one round of probes and return whether the ENI is moving to the peer."""
        if self._was_here and not here and not self._was_stopped():
            self._until = self._now() + PEER_FAILOVER_SECONDS
            self._host_silent = 0
        self._was_here = here
        self._host_silent = 0 if host_answers else self._host_silent + 1
        if here or eni_answers or self._host_silent >= self._thresholds.peer_up:
            self._until = 0.0
        return self._now() < self._until
