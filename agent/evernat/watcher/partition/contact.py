# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track whether this node is in contact with its peer. Without contact, the peer may try to take over."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from evernat.pacemaker.membership import POLL_SECONDS
from evernat.util.background import Background

if TYPE_CHECKING:
    from collections.abc import Callable

DETECTION_SECONDS = 1.5  # the cluster needs this long to detect a failure
SUSPECT_SECONDS = 1.0  # a shorter silence is packet loss, which cannot begin a failover
ROUND_JITTER_SECONDS = 0.03  # a timer that is due within this time must not wait for another round of probes


class Contact:
    """The history of the probes of the peer's primary address, and the peer's cluster membership.

    silent_since: when the peer stopped replying, or None while it replies.
    is_member: False if the peer replies, but is outside this node's Corosync partition.
    was_paused: this node did not run for DETECTION_SECONDS before the current round.
    interrupted_at: the last time that the peer missed a probe.
    lost_at: the last time that the peer may have considered this node failed.
    """

    def __init__(self, query_membership: Callable[[], bool], now: float) -> None:
        self.silent_since: float | None = None
        self.is_member = True
        self.was_paused = False
        self.interrupted_at = self.lost_at = -math.inf
        self._query_membership = query_membership
        self._background: Background[bool] = Background()
        self._ticked_at = self._due = now

    @property
    def is_intact(self) -> bool:
        return self.silent_since is None and self.is_member

    def silent_for(self, now: float) -> float:
        return 0.0 if self.silent_since is None else now - self.silent_since

    def tick(self, host_answers: bool, needs_membership: bool, now: float) -> None:
        """Record one round of probes. A standby needs no membership while the active node answers them."""
        self.was_paused, self._ticked_at = now - self._ticked_at >= DETECTION_SECONDS, now
        if host_answers:
            self.silent_since = None
        elif self.silent_since is None or self.was_paused:
            self.silent_since = now
        self._poll_membership(host_answers, needs_membership, now)
        if not host_answers:
            self.interrupted_at = now
        if self.was_paused or not self.is_member or self.silent_for(now) >= SUSPECT_SECONDS:
            self.lost_at = now

    def _poll_membership(self, host_answers: bool, is_needed: bool, now: float) -> None:
        result = self._background.take(True)
        if not is_needed:
            self.is_member = True
        elif result is not None:
            self.is_member = result
        elif host_answers and now >= self._due and self._background.thread is None:
            self._due = now + POLL_SECONDS
            self._background.begin(True, self._query_membership)
