# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""May this host have the interface? `decide()` decides from what was observed, without I/O.

A ring that is cut makes both hosts believe they are alone. An active host that still answers on the interface's
address, asked by the primary link, proves that it serves, and is left alone. One that is silent altogether may stand
still for a moment: it is given the time that Corosync gives it.
"""

from __future__ import annotations

import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


TAKEN_SECONDS = 10.0  # a takeover takes about 5 s

FREE, BARRED = 0, 1
ELSEWHERE = "it answers elsewhere"
CLAIMED = "the other host has told EC2 that it serves"
UNKNOWN = "EC2 does not say whether the other host serves"
LOST = "the other host has it by now"
PARTITIONED = "the other host has taken it, but this host does not hear that one"


class Verdict:
    def __init__(self, value: int, why: str) -> None:
        self.value = value
        self.why = why


class ProbeThresholds:
    """After how many unanswered probes in a row the ENI counts as silent.

    peer_up: while its host answers, which has given it up or lost it. peer_silent: while its host is silent too: it
    may be dead, or stand still for a moment.
    """

    def __init__(self, peer_up: int, peer_silent: int) -> None:
        self.peer_up = peer_up
        self.peer_silent = peer_silent

    def for_lossy_link(self) -> ProbeThresholds:
        """Some lost probes are no news there: a verdict that changes each second is work for Pacemaker."""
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
) -> Verdict | None:
    """The answer to what was observed; None while it is too early to tell: the last answer holds.

    here: the ENI's link is on this host. silent_probes: how many of our last requests in a row had no answer.
    host_answers: whether the other host answered on its own address at the same time.
    reaches_ec2: whether this host can reach the EC2 endpoint; asked only where it matters.
    given_up: this host's path to the internet is lost and the other one's is fine: it lets the ENI go, and keeps off.
    taken: the other host is just taking the ENI (see Loss).
    partitioned: it has, and is not heard (see partition/hold_off.py).
    lost, claimed: who has an Elastic IP, as far as EC2 tells (see claims.py). claimed is asked only where it matters,
    and says why this host must leave it alone: CLAIMED or UNKNOWN.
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
    claim = "" if host_answers else claimed()
    if claim:
        return Verdict(BARRED, f"it is silent, but {claim}")
    silent = "it is silent" if host_answers else "it and the other host are silent"
    if reaches_ec2():
        return Verdict(FREE, f"{silent}, and the EC2 endpoint can be reached")
    return Verdict(BARRED, f"{silent}, but the EC2 endpoint cannot be reached")


class Loss:
    """The ENI that leaves this host without a stop here: the other host is taking it, and is given the time to.

    Pacemaker may think that the ENI is active here until the next monitor. If the hosts meet again before that, it
    keeps it running where it is not barred, and stops it on the other one.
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
        """What a round saw; returns whether the ENI is on its way to the other host."""
        if self._was_here and not here and not self._was_stopped():
            self._until = self._now() + TAKEN_SECONDS
            self._host_silent = 0
        self._was_here = here
        self._host_silent = 0 if host_answers else self._host_silent + 1
        if here or eni_answers or self._host_silent >= self._thresholds.peer_up:
            self._until = 0.0
        return self._now() < self._until
