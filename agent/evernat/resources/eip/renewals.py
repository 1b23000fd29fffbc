# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the peer still renews its lease ("claim") when no read can be proven fresh. No I/O.

That is the case while EC2's reads lag too far, or its tag API fails. A claim's expiry time then says little, but an
active peer changes the tag every few seconds, and even lagging reads show these changes.
"""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.resources.eip.association import Association

PEEK_SECONDS = 3.0  # time between the watcher's plain reads, which begin once a fresh reading is this late
# Reads must show no renewal for this long. A longer lag causes a needless failover in a network partition, and a longer
# wait prolongs the downtime after a crash.
RENEWAL_WAIT_SECONDS = 28.0
# A longer gap between two responses is an EC2 outage, in which the peer could not have renewed anything.
MAX_GAP_SECONDS = 22.0
# While no node can write its lease, partitioned nodes take the Elastic IP from each other. They slow down each time.
WAIT_FACTOR, MAX_WAIT_SECONDS = 4, 600.0


class Renewals:
    """The claims that plain reads have shown.

    losses: how often the peer has taken the Elastic IP from this node since they lost contact.
    """

    def __init__(self, losses: int = 0) -> None:
        self._losses = losses
        self._claims: list[str] = []
        self._association_ids = {""}
        self._unchanged_since = self._read_at = 0.0

    @property
    def have_ended(self) -> bool:
        return self._read_at - self._unchanged_since >= self._wait_seconds()

    def _wait_seconds(self) -> float:
        seconds = RENEWAL_WAIT_SECONDS
        for _loss in range(1, self._losses):  # the first loss does not prolong the wait
            seconds = min(seconds * WAIT_FACTOR, MAX_WAIT_SECONDS)
        return seconds

    def record(self, seen: Association, now: float) -> None:
        """Record a response. A new association after the wait shows that a live peer has taken the address back."""
        is_reclaimed = self.have_ended and seen.association_id not in self._association_ids
        self._losses += is_reclaimed
        self._association_ids.add(seen.association_id)
        if is_reclaimed or now - self._read_at > MAX_GAP_SECONDS:
            self._claims = []
        if seen.claim not in self._claims:  # reads of different ages alternate between earlier values
            self._claims, self._unchanged_since = [*self._claims[-20:], seen.claim], now
        self._read_at = now
