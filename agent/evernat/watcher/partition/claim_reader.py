# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the lease ("claim") on the Elastic IP while the standby is out of contact with its peer."""

from __future__ import annotations

from typing import TYPE_CHECKING

from evernat.resources.eip.association import Association
from evernat.resources.eip.renewals import PEEK_SECONDS, RENEWAL_WAIT_SECONDS, Renewals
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
# While no node can write its lease, partitioned nodes take the Elastic IP from each other. They slow down each time.
WAIT_FACTOR, MAX_WAIT_SECONDS = 4, 600.0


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
        self._due = now + FIRST_QUERY_SECONDS - ROUND_JITTER_SECONDS
        self._is_claimed: bool | None = None
        self._had_errors = False
        self._confirmations_left = 0
        self._wait_seconds = min(MAX_WAIT_SECONDS, RENEWAL_WAIT_SECONDS * WAIT_FACTOR ** max(0, min(losses, 9) - 1))
        self._renewals = Renewals(self._wait_seconds)
        self._peeks: Queries[Association] = Queries("claim", None)  # the same errors are logged for the readings
        self._peek_due = self._due + PEEK_SECONDS

    @property
    def is_unclaimed(self) -> bool:
        """Whether EC2 has shown that the peer has no claim."""
        return self._is_claimed is False

    @property
    def is_unrenewed(self) -> bool:
        """Whether plain reads have shown that instead, because no reading was fresh."""
        return self._renewals.have_ended

    def obstacle(self) -> str:
        """Return CLAIMED or UNKNOWN if this node must not take the Elastic IP, otherwise ""."""
        if self.is_unrenewed:
            return ""
        if self._is_claimed is None:
            return "" if self._contact.silent_since is None else UNKNOWN  # for a peer that replies, a start checks
        return CLAIMED if self._is_claimed else ""

    def tick(self, unreliable_until: float, now: float) -> None:
        """Query EC2 if that is due. Before `unreliable_until`, the absence of a claim proves nothing."""
        outcome = self._queries.take()
        if isinstance(outcome, Exception):
            self._require_confirmations()
            self._due = now + self._queries.retry_delay()
        elif outcome is not None:
            if outcome.had_errors:
                self._require_confirmations()
            self._record(max(outcome.seconds_left, unreliable_until - self._queries.began_at), now)
            if outcome.seconds_left > 0 or self.is_unclaimed:
                self._peek_due = self._due + PEEK_SECONDS
            if outcome.seconds_left > 0:
                self._renewals = Renewals(self._wait_seconds)
        self._peek(now)
        if self._queries.is_idle and now >= self._due and not self._is_starting():  # a start makes its own query
            self._due = now + min(MAX_QUERY_SECONDS, max(MIN_QUERY_SECONDS, self._contact.silent_for(now) / 10))
            self._queries.begin(self._witness.read_claim, now)

    def _peek(self, now: float) -> None:
        """Watch for renewals, so that lagging reads or a failing tag API cannot prevent a failover."""
        seen = self._peeks.take()
        if isinstance(seen, Association):
            self._renewals.record(seen, now)
        if self._peeks.is_idle and now >= self._peek_due:
            self._peek_due = now + PEEK_SECONDS
            self._peeks.begin(self._witness.peek, now)

    def _record(self, seconds_left: float, now: float) -> None:
        if seconds_left > 0:
            self._is_claimed = True
            # Check again on expiry, because a dead node does not renew its claim.
            self._due = max(now + EXPIRY_POLL_SECONDS, self._queries.began_at + seconds_left)
            self._confirmations_left = CONFIRMATIONS if self._had_errors else 0
        elif self._confirmations_left:
            self._confirmations_left -= 1
            self._due = now + CONFIRM_SECONDS
        else:
            if self._is_claimed is None:
                self._due = now  # query once more while the cluster is still waiting for the peer
            self._is_claimed = False

    def _require_confirmations(self) -> None:
        """Handle the first error. Later ones do not count, or constant throttling would prevent any failover."""
        if not self._had_errors:
            self._had_errors, self._confirmations_left = True, CONFIRMATIONS
            self._is_claimed = self._is_claimed or None
