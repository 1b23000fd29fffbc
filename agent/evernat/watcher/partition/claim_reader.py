# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the lease ("claim") on the Elastic IP while the standby is out of contact with its peer."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from evernat.resources.eip.association import Association
from evernat.resources.eip.renewals import PEEK_SECONDS, Renewals
from evernat.watcher.decision import CLAIMED, UNKNOWN
from evernat.watcher.partition.contact import ROUND_JITTER_SECONDS
from evernat.watcher.partition.queries import Queries

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.partition.contact import Contact
    from evernat.watcher.partition.eip_witness import ClaimReading, Witness

FIRST_QUERY_SECONDS = 0.9  # delay before the first query; enough for the peer to write a claim, with one retry
MIN_QUERY_SECONDS, MAX_QUERY_SECONDS = 2.0, 10.0  # time between queries; grows as the partition lasts
EXPIRY_POLL_SECONDS = 0.3  # time between queries as a claim expires; EC2's clock has a resolution of one second
# While EC2 is throttling or unavailable, the active node needs longer to write its claim. After an error, the standby
# therefore confirms the absence of a claim with this many extra queries, this far apart.
CONFIRMATIONS, CONFIRM_SECONDS = 2, 0.8

# What the standby knows about the peer's claim.
UNREAD = "unread"  # no reading is conclusive yet
VALID = "valid"
ABSENT = "absent"


class Knowledge(NamedTuple):
    """The result of the readings so far, and when the next one is due."""

    due: float
    claim: str = UNREAD
    has_had_errors: bool = False
    confirmations_left: int = 0  # the further readings without a claim that ABSENT requires


def after_error(known: Knowledge) -> Knowledge:
    """Require confirmations after the first error. Counting later ones would let throttling prevent any failover."""
    if known.has_had_errors:
        return known
    claim = VALID if known.claim == VALID else UNREAD
    return known._replace(claim=claim, has_had_errors=True, confirmations_left=CONFIRMATIONS)


def after_reading(known: Knowledge, seconds_left: float, began_at: float, now: float) -> Knowledge:
    """Add a reading that began at `began_at`, when the claim had `seconds_left`."""
    if seconds_left > 0:
        expires_at = max(now + EXPIRY_POLL_SECONDS, began_at + seconds_left)  # a dead node does not renew it
        confirmations = CONFIRMATIONS if known.has_had_errors else 0
        return known._replace(claim=VALID, due=expires_at, confirmations_left=confirmations)
    if known.confirmations_left:
        return known._replace(due=now + CONFIRM_SECONDS, confirmations_left=known.confirmations_left - 1)
    if known.claim == UNREAD:
        return known._replace(claim=ABSENT, due=now)  # read once more while the cluster is still waiting for the peer
    return known._replace(claim=ABSENT)


def find_obstacle(claim: str, is_unrenewed: bool, is_peer_silent: bool) -> str:
    """Return CLAIMED or UNKNOWN if this node must not take the Elastic IP, otherwise ""."""
    if is_unrenewed or claim == ABSENT:
        return ""
    if claim == VALID:
        return CLAIMED
    return UNKNOWN if is_peer_silent else ""  # for a peer that replies, the start reads the claim


class ClaimReader:
    """The standby's view of the claim during one loss of contact. `tick()` never blocks.

    losses: how often the peer has taken the Elastic IP from this node since they lost contact.
    """

    def __init__(
        self, witness: Witness, contact: Contact, is_starting: Callable[[], bool], log: Log, now: float, losses: int = 0
    ) -> None:
        self._witness = witness
        self._contact = contact
        self._is_starting = is_starting
        self._queries: Queries[ClaimReading] = Queries("claim", log)
        self._known = Knowledge(due=now + FIRST_QUERY_SECONDS - ROUND_JITTER_SECONDS)
        self._losses = losses
        self._renewals = Renewals(losses)
        self._peeks: Queries[Association] = Queries("claim", None)  # the same errors are logged for the readings
        self._peek_due = self._known.due + PEEK_SECONDS

    @property
    def is_unclaimed(self) -> bool:
        """Whether EC2 has shown that the peer has no claim."""
        return self._known.claim == ABSENT

    @property
    def is_unrenewed(self) -> bool:
        """Whether plain reads have shown that instead, because no reading was fresh."""
        return self._renewals.have_ended

    def obstacle(self) -> str:
        return find_obstacle(self._known.claim, self.is_unrenewed, self._contact.silent_since is not None)

    def tick(self, unreliable_until: float, now: float) -> None:
        """Query EC2 if that is due. Before `unreliable_until`, the absence of a claim proves nothing."""
        outcome = self._queries.take()
        if isinstance(outcome, Exception):
            self._known = after_error(self._known)._replace(due=now + self._queries.retry_delay())
        elif outcome is not None:
            self._record(outcome, unreliable_until, now)
        self._peek(now)
        if self._queries.is_idle and now >= self._known.due and not self._is_starting():  # a start makes its own query
            interval = min(MAX_QUERY_SECONDS, max(MIN_QUERY_SECONDS, self._contact.silent_for(now) / 10))
            self._known = self._known._replace(due=now + interval)
            self._queries.begin(self._witness.read_claim, now)

    def _record(self, reading: ClaimReading, unreliable_until: float, now: float) -> None:
        began_at = self._queries.began_at
        if reading.had_errors:
            self._known = after_error(self._known)
        self._known = after_reading(self._known, max(reading.seconds_left, unreliable_until - began_at), began_at, now)
        if reading.seconds_left > 0 or self.is_unclaimed:  # a conclusive reading postpones the plain reads
            self._peek_due = self._known.due + PEEK_SECONDS
        if reading.seconds_left > 0:
            self._renewals = Renewals(self._losses)

    def _peek(self, now: float) -> None:
        """Watch for renewals, so that lagging reads or a failing tag API cannot prevent a failover."""
        seen = self._peeks.take()
        if isinstance(seen, Association):
            self._renewals.record(seen, now)
        if self._peeks.is_idle and now >= self._peek_due:
            self._peek_due = now + PEEK_SECONDS
            self._peeks.begin(self._witness.peek, now)
