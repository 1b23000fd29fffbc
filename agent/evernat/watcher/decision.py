# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether this node may take the floating ENI (FREE) or not (BARRED). Called by loop.py; does no I/O.

When the Corosync link fails, each node considers itself the only survivor. The standby therefore pings the ENI's
address over its primary interface. A reply proves that the peer is still active, so the standby is barred. A peer that
does not reply at all may only be paused, so the standby waits as long as Corosync does to declare a node lost.
"""

from __future__ import annotations

import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


PEER_FAILOVER_SECONDS = 10.0  # time allowed for the peer to finish taking the ENI; a failover takes about 5 s

FREE, BARRED = 0, 1  # values of the node attribute `barred`; Pacemaker keeps the ENI off a barred node
# Reasons why this node is barred. In these texts, "it" is the ENI or Elastic IP, and "serves" means "is active".
# Do not reword them. They are stored in this daemon's status file (heartbeat.py), and during an upgrade the next
# release compares ELSEWHERE, CLAIMED and PARTITIONED with the stored text.
ELSEWHERE = "it answers elsewhere"
CLAIMED = "the other host has told EC2 that it serves"  # the peer holds a lease, stored as a tag in EC2
UNKNOWN = "EC2 does not say whether the other host serves"
LOST = "the other host has it by now"
PARTITIONED = "the other host has taken it, but this host does not hear that one"


class Verdict:
    """A value for a node attribute, with the reason for it."""

    def __init__(self, value: int, why: str) -> None:
        self.value = value
        self.why = why


class ProbeThresholds:
    """The numbers of consecutive unanswered probes after which the ENI counts as down.

    peer_up: applies while the peer replies on its own address, so it has released or lost the ENI.
    peer_silent: applies while the peer does not reply either; it may be dead or only paused.
    """

    def __init__(self, peer_up: int, peer_silent: int) -> None:
        self.peer_up = peer_up
        self.peer_silent = peer_silent

    def for_lossy_link(self) -> ProbeThresholds:
        """Return thresholds that tolerate packet loss, because a verdict that flaps every second loads Pacemaker."""
        return ProbeThresholds(self.peer_silent, self.peer_silent)


def decide(
    here: bool,
    silent_probes: int,
    host_answers: bool,
    thresholds: ProbeThresholds,
    reaches_ec2: Callable[[], bool],
    given_up: bool = False,
    taken: bool = False,
    lost: bool = False,
    claimed: Callable[[], str] = lambda: "",
    partitioned: bool = False,
    is_holder: bool = False,
) -> Verdict | None:
    """Return the verdict for these observations, or None if it is too early to change the previous verdict.

    here: the ENI is attached to this node.
    silent_probes: the number of consecutive unanswered probes of the ENI.
    host_answers: the peer replied on its own address in this round.
    reaches_ec2: tests whether this node can reach the EC2 endpoint. Called only when needed.
    given_up: only the peer has internet access, so this node releases the ENI and must not take it back.
    taken: the peer is taking the ENI right now (see DetachDetector).
    lost: EC2 reports that the peer has the Elastic IP (see partition/claims.py).
    claimed: returns CLAIMED or UNKNOWN if this node must not take the Elastic IP. Called only when needed.
    partitioned: the peer has taken the ENI and is unreachable (see partition/hold_off.py).
    is_holder: this node has stopped but still has the Elastic IP, so it can start without EC2.
    """
    if given_up:
        return Verdict(BARRED, "it is given up to the other host")
    if here:
        return Verdict(BARRED, LOST) if lost else Verdict(FREE, "it is here")
    if silent_probes == 0:
        return Verdict(BARRED, ELSEWHERE)
    if taken:
        return Verdict(BARRED, "it has left this host without a stop: the other one is taking it")
    if partitioned:
        return Verdict(BARRED, PARTITIONED)
    if silent_probes < (thresholds.peer_up if host_answers else thresholds.peer_silent):
        return None
    if is_holder:
        return Verdict(FREE, "this node had the Elastic IP last")
    claim = claimed()
    if claim:
        return Verdict(BARRED, f"it is silent, but {claim}")
    silent = "it is silent" if host_answers else "it and the other host are silent"
    if reaches_ec2():
        return Verdict(FREE, f"{silent}, and the EC2 endpoint can be reached")
    return Verdict(BARRED, f"{silent}, but the EC2 endpoint cannot be reached")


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
