# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep this node from taking the floating ENI back during a network partition.

In a partition, neither node gets replies to its probes, so they would take the ENI from each other again and again.
But a peer that has just taken the ENI is alive. The node that lost it therefore waits for a period, the "hold-off".
Meanwhile its monitoring daemon (the watcher) polls EC2, and ends the hold-off early if the ENI is detached or the
peer's instance is down.
"""

from __future__ import annotations

import time

from evernat.util.background import Background
from evernat.util.repeats import Repeats
from evernat.watcher.partition.eni_witness import (
    PEER_IMPAIRED,
    PEER_RUNNING,
    PEER_STOPPED,
    PEER_UNKNOWN,
    UNATTACHED,
    UNKNOWN,
)

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.partition.eni_witness import Observation

# The hold-off starts at the minimum and doubles each time this node loses the ENI.
MIN_HOLD_OFF_SECONDS, MAX_HOLD_OFF_SECONDS = 600.0, 3600.0
REACHABLE_ROUNDS = 10  # the partition is over after this many answered probes in a row; one is not enough
# How long the ENI must stay detached to end the hold-off. It is briefly detached during every failover, and EC2 reads
# may be stale.
DETACHED_SECONDS = 5.0
FAST_POLL_SECONDS, SLOW_POLL_SECONDS = 1.0, 10.0  # time between EC2 queries
FAST_PHASE_SECONDS = 10.0  # poll fast for this long after losing the ENI, and also while it is detached
JOINED_SECONDS = 3.0  # this long after losing the ENI, Corosync's membership shows whether the peer is reachable
ATTACH_MARGIN_SECONDS = 3.0  # tolerance for the attachment time, which EC2 reports in whole seconds
PEER_MAY_BE_ACTIVE = (PEER_RUNNING, PEER_IMPAIRED, PEER_UNKNOWN)


class HoldOff:
    """Watcher component that times the hold-off and polls EC2 in a thread while it lasts. `tick()` never blocks."""

    def __init__(
        self,
        was_stopped: Callable[[], bool],
        ask: Callable[[], Observation],
        has_joined: Callable[[], bool],
        log: Log,
        now: Callable[[], float] = time.monotonic,
        resumed: bool = False,
    ) -> None:
        """Set up the hold-off.

        was_stopped: returns whether this node gave up the ENI itself, in a stop action.
        ask: queries EC2 and may raise any exception. Called in a thread.
        has_joined: returns whether the peer is a Corosync member. Called in a thread.
        resumed: the previous daemon had detected a network partition.
        """
        self._was_stopped = was_stopped
        self._ask_ec2 = ask
        self._has_joined = has_joined
        self._log = log
        self._now = now
        self._background: Background[Observation | bool] = Background()
        self._was_here = resumed
        self._resumed = resumed
        self._losses = 0  # times the ENI was lost since the peer was last reachable
        self._answered_rounds = 0
        self._lost_at = self._until = self._due = 0.0
        self._free_since: float | None = None
        self._warned = False
        self._errors = Repeats()

    def tick(self, here: bool, answers: bool) -> bool:
        """Record one round of probes and return whether this node must leave the ENI with the unreachable peer."""
        now = self._now()
        if self._was_here and not here and (self._resumed or not self._was_stopped()):
            self._begin(now)
        self._was_here = here
        self._answered_rounds = self._answered_rounds + 1 if answers else 0
        if self._answered_rounds >= REACHABLE_ROUNDS:
            self._end_partition()
        if here or now >= self._until:
            self._until = 0.0
            self._resumed = self._resumed and not here
            return False
        found = self._background.take(False)
        if found is True:
            self._end_partition()
        elif found:
            self._handle_observation(found, now)
        if self._until and self._background.thread is None and now >= self._due:
            self._start_query(now)
        return self._until > 0

    def _begin(self, now: float) -> None:
        self._losses += 1
        self._lost_at = self._due = now
        self._until = now + min(MAX_HOLD_OFF_SECONDS, MIN_HOLD_OFF_SECONDS * 2 ** (self._losses - 1))
        self._free_since, self._background = None, Background()
        self._warned = False
        self._errors = Repeats()

    def _end_partition(self) -> None:
        """End the hold-off and reset its backoff, so that unanswered probes indicate a failure again."""
        self._until, self._losses = 0.0, 0

    def _start_query(self, now: float) -> None:
        is_early = now - self._lost_at < FAST_PHASE_SECONDS or self._free_since is not None
        self._due = now + (FAST_POLL_SECONDS if is_early else SLOW_POLL_SECONDS)
        may_have_joined = now - self._lost_at >= JOINED_SECONDS
        self._background.begin(False, lambda: self._observe(may_have_joined))

    def _observe(self, may_have_joined: bool) -> Observation | bool:
        """Return True if the peer has joined (Pacemaker then decides), else EC2's observation, or False on error."""
        try:
            return (may_have_joined and self._has_joined()) or self._ask_ec2()
        except Exception as error:
            self._log("debug", action="unheard", reason=f"{type(error).__name__}: {error}")
            return False

    def _handle_observation(self, seen: Observation, now: float) -> None:
        if seen.error is None:
            self._errors.end()
        elif self._errors.should_log(seen.cause, now):
            self._log("warning", action="unheard", reason=seen.text)
        if seen.who == UNKNOWN:
            return
        self._free_since = (self._free_since or now) if seen.who == UNATTACHED else None
        if self._free_since is not None:
            self._due = min(self._due, now + FAST_POLL_SECONDS)
        if self._free_since is not None and now - self._free_since >= DETACHED_SECONDS:
            self._until = 0.0
        elif self._may_be_dead(seen):
            self._until = 0.0
            self._log("notice", action="unheard", reason=seen.who)
        elif seen.who in PEER_MAY_BE_ACTIVE and not self._warned and now - self._lost_at >= JOINED_SECONDS:
            self._warned = True
            self._log("warning", action="unheard", reason="the peer has taken the floating ENI and is unreachable")

    def _may_be_dead(self, seen: Observation) -> bool:
        """Return whether the peer that took the ENI may have failed since.

        A failed status check counts only for the first loss, because both nodes may fail it during an AWS incident. An
        attachment from well before the loss was noticed means that this node was paused, and so has no evidence that
        the peer was already unreachable when it took the ENI, whatever its state is now.
        """
        if seen.who == PEER_STOPPED or (seen.who == PEER_IMPAIRED and self._losses == 1):
            return True
        is_old = seen.since is not None and seen.since < self._lost_at - ATTACH_MARGIN_SECONDS
        return is_old and seen.who in (PEER_RUNNING, PEER_UNKNOWN) and not self._resumed
