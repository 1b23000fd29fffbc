# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Use EC2 as a witness to decide which node keeps an Elastic IP during a network partition.

Nodes in different Availability Zones can both be healthy but unable to reach each other. The active node then writes a
"claim": a tag on the Elastic IP that works as a lease. The standby does not take over while the claim is valid. A node
that has lost the Elastic IP stops NAT.

eip_witness.py makes the EC2 calls and guards against stale reads. resources/eip/claim_tags.py defines the tag.
"""

from __future__ import annotations

import time

from evernat.util.background import Background
from evernat.watcher.decision import CLAIMED, UNKNOWN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.partition.eip_witness import Witness


SILENT_SECONDS = 0.3  # the active node writes a claim once the peer has been silent this long (three probes)
FIRST_QUERY_SECONDS = 0.9  # delay before the standby checks for a claim; enough to write one, with one retry
MIN_RENEW_SECONDS, MAX_RENEW_SECONDS = 5.0, 30.0  # time between claims; grows as the partition lasts
RENEW_MARGIN_SECONDS = 7.0  # a claim stays valid this long after its renewal is due
MIN_QUERY_SECONDS, MAX_QUERY_SECONDS = 2.0, 10.0  # time between the standby's queries; grows likewise
MIN_RETRY_SECONDS, MAX_RETRY_SECONDS = 0.1, 1.0  # backoff after EC2 errors
# While EC2 is throttling or unavailable, the active node needs longer to write its claim. After an error, the standby
# therefore confirms the absence of a claim with this many extra queries, this far apart.
CONFIRMATIONS, CONFIRM_SECONDS = 2, 0.8
EXPIRY_POLL_SECONDS = 0.3  # time between queries as a claim expires; EC2's clock has a resolution of one second
# The peer must be reachable this long before a claim is withdrawn, because a lossy link between AZs drops out every
# second.
WITHDRAW_SECONDS = 6.0
# The active node assumes that it still has the Elastic IP for this long after it last reached the peer, even if the
# node itself was paused. The cluster needs this long to detect a failure.
SURE_SECONDS = 1.5


class QueryResult:
    """The result of an EC2 query.

    is_lost: the Elastic IP is associated with the peer.
    claimed: the duration of the claim that this node wrote, in seconds.
    others: the seconds left on the peer's claim, or None if that was not queried.
    """

    def __init__(self, is_lost: bool = False, claimed: float = 0.0, others: float | None = None) -> None:
        self.is_lost = is_lost
        self.claimed = claimed
        self.others = others


class QueryFailure:
    """A failed EC2 query, which gives no evidence of which node is active."""


def claim_for(silent_for: float) -> tuple[float, float]:
    """Return the seconds until the next renewal, and the claim's lifetime, after which a dead node's claim lapses."""
    pause = min(MAX_RENEW_SECONDS, max(MIN_RENEW_SECONDS, silent_for / 10))
    return pause, pause + RENEW_MARGIN_SECONDS


class Claims:
    """Watcher component that writes and reads claims in a thread, only when needed. `tick()` never blocks.

    The active node is "sure" that it has the Elastic IP while the peer is reachable or its own claim is valid. After
    that it "doubts", until EC2 confirms which node has the address.
    """

    def __init__(
        self,
        witness: Witness,
        is_starting: Callable[[], bool],
        log: Log,
        now: Callable[[], float] = time.monotonic,
    ) -> None:
        self._witness = witness
        self._is_starting = is_starting  # a start in progress may already have taken the Elastic IP
        self._log = log
        self._now = now
        self._background: Background[QueryResult | QueryFailure] = Background()
        self._due = self._asked_at = 0.0
        self._asked_in_silence = False
        # EC2 errors: the consecutive count, whether they were logged, and whether any occurred in this silence.
        self._errors, self._is_logged, self._has_trouble = 0, False, False
        self._confirmations_left = 0  # extra responses needed before this node accepts that there is no claim
        # Probe results.
        self._here: bool | None = None
        self._silent_since: float | None = None
        self._reachable_since = now()
        self._both_serve = self._missed = False
        # State of the active node.
        self._sure_until = 0.0
        self._claimed_until = self._renewed_at = 0.0  # when this node's claim expires, and when its renewal is due
        self._peer_has_eip = False  # EC2's last answer about the Elastic IP; probes never change it
        self._lost = self._yields = False  # reasons to stop NAT; `_lost` ends when the peer is reachable but inactive
        self._hidden_until = 0.0  # until then, this node's claim may have overwritten a valid one of the peer
        # State of the standby: the seconds left on the peer's claim, or None if not yet known.
        self._peer_claim: float | None = None

    def tick(self, here: bool, answers: bool, host_answers: bool, missed: bool = False) -> bool:
        """Record one round of probes and return whether this node is active but has lost the Elastic IP.

        missed: the drift check did not find the Elastic IP on this node, so it may have been moved to the peer.
        """
        now = self._now()
        if here != self._here:
            self._change_role(here, host_answers, now)
        found = self._background.take(here)
        if found is not None:
            self._handle_answer(found, now)
        self._missed = here and missed
        self._record_probes(here, here and answers, host_answers, now)
        doubts = here and now >= self._sure_until
        if self._background.thread is None and now >= self._due and self._needs_query(doubts, now):
            self._start_query(here, doubts, now)
        # The nodes rejoin within a second, and Pacemaker keeps the service on the node that is not barred. A node in
        # doubt therefore yields as soon as the peer is also active, and resumes if EC2 confirms that it has the
        # address.
        self._yields = doubts and (self._yields or (self._both_serve and not self._is_starting()))
        return here and (self._lost or self._yields)

    def is_claimed(self) -> str:
        """Return CLAIMED or UNKNOWN if this node must not take the Elastic IP, otherwise ""."""
        if self._peer_claim is None:
            return UNKNOWN
        return CLAIMED if self._peer_claim > 0 else ""

    def _change_role(self, here: bool, host_answers: bool, now: float) -> None:
        """Reset the state after a start or stop. A node becomes active only after EC2 has associated the Elastic IP."""
        is_first = self._here is None  # the daemon has just started; the role itself has not changed
        self._here = here
        self._background = Background()
        self._lost = self._peer_has_eip = False
        self._peer_claim = None
        self._sure_until = now + (SURE_SECONDS if here and (host_answers or not is_first) else 0.0)
        self._claimed_until = self._renewed_at = 0.0
        self._due = now if here else now + FIRST_QUERY_SECONDS

    def _record_probes(self, here: bool, both_serve: bool, host_answers: bool, now: float) -> None:
        if both_serve and not self._both_serve:
            self._due = now
        self._both_serve = both_serve
        if not host_answers:
            if self._silent_since is None:
                self._begin_silence(here, now)
            return
        if self._silent_since is not None:
            self._silent_since = self._peer_claim = None
            self._reachable_since = self._due = now
        if here and now < self._sure_until:
            self._sure_until = max(self._sure_until, now + SURE_SECONDS)
        if not both_serve and not self._missed:
            self._lost = False

    def _begin_silence(self, here: bool, now: float) -> None:
        self._silent_since = now
        self._errors, self._has_trouble, self._confirmations_left = 0, False, 0  # old errors are irrelevant
        if not (here and self._asked_in_silence):  # keep only an active node's query from the previous silence
            self._background = Background()
        self._due = max(now + SILENT_SECONDS, self._renewed_at) if here else now + FIRST_QUERY_SECONDS

    def _needs_query(self, doubts: bool, now: float) -> bool:
        if self._silent_since is not None or self._both_serve or self._missed or doubts:
            return True
        return self._claimed_until > 0 and now - self._reachable_since >= WITHDRAW_SECONDS

    def _start_query(self, here: bool, doubts: bool, now: float) -> None:
        """Start the EC2 query or claim that the current state requires."""
        witness, self._asked_at = self._witness, now
        self._asked_in_silence = self._silent_since is not None
        silent_for = 0.0 if self._silent_since is None else now - self._silent_since
        if not here:
            self._due = now + min(MAX_QUERY_SECONDS, max(MIN_QUERY_SECONDS, silent_for / 10))
            if not self._is_starting():  # a start makes its own query
                is_patient = self._has_trouble  # no retries before the first error, so that it is noticed at once
                self._begin(lambda: QueryResult(others=witness.claimed_for(is_patient)))
        elif self._asked_in_silence and self._peer_has_eip:  # a claim would be false and would overwrite the peer's
            self._due = now + MIN_QUERY_SECONDS
            self._begin(lambda: QueryResult(witness.is_lost(False)))
        elif self._asked_in_silence:
            pause, seconds = claim_for(silent_for)
            self._due = self._renewed_at = now + pause
            verifies = doubts or now < self._claimed_until  # the first claim of a silence needs no verification
            self._begin(lambda: _claim(witness, seconds, verifies, not doubts))
        elif self._both_serve or self._missed or doubts:
            self._due = now + (MIN_QUERY_SECONDS if self._both_serve else MAX_RENEW_SECONDS)
            is_sure = not doubts and not self._both_serve
            self._begin(lambda: QueryResult(witness.is_lost(is_sure)))
        else:
            self._claimed_until = self._renewed_at = 0.0
            self._due = now + MIN_QUERY_SECONDS
            self._begin(lambda: _claim(witness, 0.0, False, True))

    def _begin(self, query: Callable[[], QueryResult]) -> None:
        self._background.begin(self._here is True, lambda: self._run_query(query))

    def _run_query(self, query: Callable[[], QueryResult]) -> QueryResult | QueryFailure:
        try:
            return query()
        except Exception as error:
            if not self._is_logged:
                self._log("warning", action="claim", reason=f"{type(error).__name__}: {error}")
            self._is_logged = True
            return QueryFailure()

    def _handle_answer(self, found: QueryResult | QueryFailure, now: float) -> None:
        if isinstance(found, QueryFailure):
            self._errors += 1
            self._renewed_at = 0.0
            self._expect_trouble()
            if self._silent_since is not None or self._both_serve:
                self._due = min(
                    self._due, now + min(MAX_RETRY_SECONDS, MIN_RETRY_SECONDS * 2 ** min(self._errors - 1, 10))
                )
            return
        self._errors, self._is_logged = 0, False
        if found.others is not None:
            self._handle_peer_claim(found.others, now)
        elif found.is_lost:
            if not self._is_starting():
                self._lost = self._peer_has_eip = True
                self._sure_until = 0.0
                if found.claimed:
                    self._hidden_until = self._asked_at + MAX_RENEW_SECONDS + RENEW_MARGIN_SECONDS
                elif not self._asked_in_silence:
                    self._hidden_until = 0.0
        else:
            if self._peer_has_eip and self._silent_since is not None:  # the Elastic IP is back but not yet claimed
                self._due = now
            self._lost = self._peer_has_eip = False
            if found.claimed:
                self._claimed_until = self._asked_at + found.claimed
            self._sure_until = max(self._sure_until, self._asked_at + found.claimed, now + SURE_SECONDS)

    def _handle_peer_claim(self, claimed_for: float, now: float) -> None:
        """Record the seconds left on the peer's claim and schedule the next query."""
        seconds = max(claimed_for, self._hidden_until - now)
        if self._silent_since is None:
            self._peer_claim = None
        elif seconds > 0:
            self._peer_claim = seconds
            # Check again on expiry, because a dead node does not renew its claim.
            self._due = max(now + EXPIRY_POLL_SECONDS, self._asked_at + seconds)
            self._confirmations_left = CONFIRMATIONS if self._has_trouble else 0
        elif self._confirmations_left:
            self._confirmations_left -= 1
            self._due = now + CONFIRM_SECONDS
        else:
            if self._peer_claim is None:
                self._due = now  # query once more while the cluster is still waiting for the peer
            self._peer_claim = 0.0

    def _expect_trouble(self) -> None:
        """Require confirmations after the first EC2 error in a silence, as the peer's claim may have failed too."""
        if not self._has_trouble:
            self._has_trouble, self._confirmations_left, self._peer_claim = True, CONFIRMATIONS, None


def _claim(witness: Witness, seconds: float, verifies: bool, is_sure: bool) -> QueryResult:
    """Write a claim and, if `verifies` is set, check that this node still has the Elastic IP.

    The claim comes first, because the peer may be about to read it.
    """
    witness.claim(seconds)
    try:
        return QueryResult(is_lost=verifies and witness.is_lost(is_sure), claimed=seconds)
    except Exception:
        if not is_sure:
            raise
        return QueryResult(claimed=seconds)
