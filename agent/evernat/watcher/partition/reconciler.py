# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make AWS agree with the active node after a move or a loss of contact.

A move consists of several writes, and either node can fail between any two. Each pass therefore checks the Elastic IP,
takes it back if the cluster has left it unassociated, and then repoints the routes that lead to the peer. Passes repeat
until the cluster has settled, because reads can be stale and the peer's writes can arrive late. A settled cluster makes
no calls. eip_witness.py has the I/O.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from evernat.resources.eip.association import HERE, WITH_PEER
from evernat.watcher.partition.queries import MAX_RETRY_SECONDS, Queries

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.partition.contact import Contact
    from evernat.watcher.partition.eip_witness import Witness

SETTLE_SECONDS = 20.0  # after a disturbance, a slow write may take this long to arrive and to appear in reads
MIN_PASS_SECONDS, MAX_PASS_SECONDS = 2.0, 12.0  # time between passes; doubles with each one
DRIFT_PASS_SECONDS = 60.0  # time between passes while drift lasts, which would hide a later move to the peer


class Reconciler:
    """The schedule of the passes during one period in which this node is active. `tick()` never blocks.

    checked_at: when the latest successful check of the Elastic IP began.
    failed_at: when the latest check failed.
    """

    def __init__(
        self, witness: Witness, contact: Contact, is_busy: Callable[[], bool], log: Log, is_new: bool, now: float
    ) -> None:
        """Schedule the first pass.

        is_busy: returns whether an action of the resource agent is running, which may be writing to EC2 itself.
        is_new: this node has just become active. False if only the watcher has restarted.
        """
        self.checked_at = self.failed_at = -math.inf
        self._witness = witness
        self._contact = contact
        self._is_busy = is_busy
        self._addresses: Queries[str] = Queries("reconcile", log)
        self._routes: Queries[bool] = Queries("reconcile", log)
        self._due, self._interval = now, MIN_PASS_SECONDS
        self._reclaim_until = self._unsettled_until = now + (SETTLE_SECONDS if is_new else 0.0)
        self._completed_at = -math.inf  # when the latest complete pass began
        witness.record_disturbance()

    def check_now(self, now: float) -> None:
        """Begin a new series of passes."""
        self._due, self._interval = now, MIN_PASS_SECONDS
        self._unsettled_until = now + SETTLE_SECONDS

    def check_again(self, now: float) -> None:
        """Request a single pass if the latest one is DRIFT_PASS_SECONDS old."""
        self._unsettled_until = max(self._unsettled_until, now - DRIFT_PASS_SECONDS)

    def discard_check(self, now: float) -> None:
        """Replace a running check, whose result is out of date."""
        self._addresses.abandon()
        self._witness.record_disturbance()
        self.check_now(now)

    def tick(self, unconfirmed: bool, both_active: bool, now: float) -> str | None:
        """Continue the passes. Return the location of the Elastic IP if a check has just determined it.

        unconfirmed: the peer may have the Elastic IP, so a possibly stale read is not enough.
        """
        self._reclaim_until = max(self._reclaim_until, self._contact.lost_at + SETTLE_SECONDS)
        location = self._collect_address(unconfirmed, both_active, now)
        self._collect_routes(now)
        is_unsettled = unconfirmed or self._completed_at < max(self._unsettled_until, self._reclaim_until)
        if is_unsettled and now >= self._due and self._addresses.is_idle and location is None and not self._is_busy():
            may_reclaim = self.checked_at < self._reclaim_until
            self._due = now + (MIN_PASS_SECONDS if unconfirmed else self._interval)
            self._interval = min(2 * self._interval, MAX_PASS_SECONDS)
            self._addresses.begin(lambda: self._witness.reconcile_address(unconfirmed, may_reclaim), now)
        return location

    def _collect_address(self, unconfirmed: bool, both_active: bool, now: float) -> str | None:
        location = self._addresses.take()
        if isinstance(location, Exception):
            is_urgent = unconfirmed and (both_active or not self._contact.is_intact)
            self.failed_at = now
            self._due = now + self._addresses.retry_delay(MAX_RETRY_SECONDS if is_urgent else MAX_PASS_SECONDS)
            return None
        if location is None:
            return None
        self.checked_at = self._addresses.began_at
        if location not in (HERE, WITH_PEER):  # an operator's change, which the drift check reports
            self._completed_at = self.checked_at
        elif location == HERE and not both_active and self._routes.is_idle:
            self._routes.begin(self._witness.reconcile_routes, self.checked_at)
        return location

    def _collect_routes(self, now: float) -> None:
        outcome = self._routes.take()
        if isinstance(outcome, Exception):
            self._due = min(self._due, now + self._routes.retry_delay(MAX_PASS_SECONDS))
        elif outcome:
            self._completed_at = self._routes.began_at
