# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renew the lease ("claim") on the Elastic IP while the active node is out of contact with its peer."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from evernat.watcher.partition.contact import ROUND_JITTER_SECONDS
from evernat.watcher.partition.queries import Queries

if TYPE_CHECKING:
    from evernat.util.log import Log
    from evernat.watcher.partition.contact import Contact
    from evernat.watcher.partition.eip_witness import Witness

SILENT_SECONDS = 0.3  # the first claim follows a silence of this length (three probes)
RENEW_SECONDS, CLAIM_SECONDS = 5.0, 12.0  # the time between claims, and their lifetime
# When a slow API recovers, earlier claims can arrive after later ones. Renewals are then this frequent for a while.
QUICK_RENEW_SECONDS = 1.5
# The probes must succeed for this long before a claim is withdrawn, because a lossy link drops out every second.
WITHDRAW_SECONDS = 6.0


class ClaimWriter:
    """The writer of this node's claims. `tick()` never blocks.

    written_at: the latest time at which a claim of this node may have reached EC2.
    """

    def __init__(self, witness: Witness, contact: Contact, log: Log) -> None:
        self.written_at = -math.inf
        self._witness = witness
        self._contact = contact
        self._claims: Queries[float] = Queries("claim", log)
        self._withdrawals: Queries[float] = Queries("claim", log)  # separate, so that no claim waits for one
        self._due = self._expires_at = self._quick_until = 0.0
        self._is_canceled = False

    def tick(self, may_claim: bool, now: float) -> float | None:
        """Write or withdraw the claim if that is due. If EC2 has just accepted a claim, return when it was sent."""
        sent_at, contact = self._collect(now), self._contact
        if not may_claim or not self._claims.is_idle:
            return sent_at
        if contact.silent_for(now) >= SILENT_SECONDS - ROUND_JITTER_SECONDS or not contact.is_member:
            if now >= self._due:
                self._due = now + (QUICK_RENEW_SECONDS if now < self._quick_until else RENEW_SECONDS)
                self._expires_at = now + CLAIM_SECONDS
                self._is_canceled = False
                self._claims.begin(lambda: self._write(CLAIM_SECONDS, now), now)
        elif now < self._expires_at and now - contact.interrupted_at >= WITHDRAW_SECONDS:
            self._due = self._expires_at = 0.0
            self._withdrawals.begin(lambda: self._write(0.0, now), now)
        return sent_at

    def cancel(self) -> None:
        """Stop repeating an unanswered claim. Each repetition expires later, and would delay this node's failover."""
        self._is_canceled = True

    def forget_claim(self) -> None:
        """Stop relying on the last claim, which the peer may have withdrawn while it was active."""
        self._due = 0.0

    def _write(self, seconds: float, sent_at: float) -> float:
        self._witness.claim(seconds, lambda: not self._is_canceled)
        return sent_at

    def _collect(self, now: float) -> float | None:
        if not (self._claims.is_idle and self._withdrawals.is_idle):
            self.written_at = now
        if self._withdrawals.take() is not None:
            self._due = now  # a slow withdrawal may have overwritten a later claim
        outcome = self._claims.take()
        if isinstance(outcome, Exception):
            self._due = now + self._claims.retry_delay()
            return None
        if outcome is not None and now - outcome > RENEW_SECONDS:
            self._quick_until = now + CLAIM_SECONDS
        if outcome is None and now - self.written_at > RENEW_SECONDS:
            self._claims.errors = 0  # errors in an earlier partition must not delay a retry
        return outcome
