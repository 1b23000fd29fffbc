# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Use EC2 as a witness to decide which node keeps an Elastic IP. This module connects the parts of the protocol:

contact.py           detects that the nodes have lost contact
claim_writer.py      then renews a lease on the active node. The lease is a tag on the Elastic IP, called the "claim".
claim_reader.py      keeps the standby from taking over while the claim is valid
reconciler.py        checks which node has the Elastic IP, and completes interrupted moves
ownership.py         records the result. A node that has lost the Elastic IP stops NAT.
late_write_guard.py  undoes a write of the standby that arrives late

tests/simulation runs this code under random faults.
"""

from __future__ import annotations

import math
import time
from typing import TYPE_CHECKING

from evernat.pacemaker import membership
from evernat.resources.eip import cleanup
from evernat.resources.eip.association import HERE, WITH_PEER
from evernat.state.flags import ARRIVING, HELD, PEER_UP, RETURNING, UNCLAIMED, UNRENEWED, Flag
from evernat.watcher.partition.claim_reader import ClaimReader
from evernat.watcher.partition.claim_writer import RENEW_SECONDS, ClaimWriter
from evernat.watcher.partition.contact import SUSPECT_SECONDS, Contact
from evernat.watcher.partition.dual_active import PEER_STOPPED_SECONDS
from evernat.watcher.partition.late_write_guard import RETURN_SECONDS, LateWriteGuard
from evernat.watcher.partition.ownership import Ownership
from evernat.watcher.partition.reconciler import Reconciler

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.partition.eip_witness import Witness
    from evernat.watcher.settings import Settings

# If its ownership is unconfirmed, a node checks the Elastic IP before it claims it, because a claim on a lost address
# would delay its own failover. It waits no longer than this, because the peer may be about to read the claim.
CHECK_WAIT_SECONDS = 2.0
# After this long without contact, it waits for the result regardless. Version 0.4 then renews its claims so rarely
# that a claim of this node could replace one and expire too soon.
LONG_PARTITION_SECONDS = 60.0
OVERWRITE_SECONDS = RENEW_SECONDS + 2.0  # a late write of this node may hide the peer's claim until its next renewal
LATE_REPLY_SECONDS = 0.15  # the last reply of a failed peer can count for the next round
HANDED_OVER_SECONDS = 3.0  # a peer that has been the only active node for this long has the Elastic IP


class Claims:
    """Watcher component for Elastic IP failover. It calls EC2 in threads, and only when needed.

    is_holder: EC2 last reported the Elastic IP on this node, which may therefore start without EC2.
    """

    def __init__(
        self,
        settings: Settings,
        witness: Witness,
        is_starting: Callable[[], bool],
        log: Log,
        now: Callable[[], float] = time.monotonic,
    ) -> None:
        self._witness = witness
        self._is_starting = is_starting
        self._log = log
        self._now = now
        self._hosts = settings.hosts or []
        self._service_id = str(settings.service_id)
        self._held, self._peer_up = Flag(settings.service_id, HELD), Flag(settings.service_id, PEER_UP)
        self._unclaimed, self._unrenewed = Flag(settings.service_id, UNCLAIMED), Flag(settings.service_id, UNRENEWED)
        self._returning = Flag(settings.service_id, RETURNING)
        self.is_holder = self._held.is_set()
        self._contact = Contact(lambda: membership.are_members(self._hosts), now())
        self._ownership = Ownership()
        self._writer = ClaimWriter(witness, self._contact, log)
        self._guard = LateWriteGuard(self._service_id, witness, is_starting, log)
        self._reader: ClaimReader | None = None  # on a standby without contact
        self._reconciler: Reconciler | None = None  # on the active node
        self._is_first_round = True
        self._must_stop = False  # the result of the latest round
        self._peer_active_at = -math.inf
        self._is_peer_up: bool | None = None
        self._published: tuple[bool, bool] | None = None  # the values of these two flags
        self._situation = False, False  # whether the contact is lost, and whether both nodes are active
        self._losses = 0  # how often the peer has taken the Elastic IP since the last contact
        self._peer_only_since = now()  # since when the peer has been the only active node
        self._in_contact_at = now()
        self._misplaced_since: float | None = None  # see _awaits_return
        self._active_at = -math.inf  # when either node was last active
        self._both_active_since = self._both_active_at = self._unconfirmed_since = -math.inf
        self._both_active = self._unconfirmed = self._drifted = False

    def tick(self, here: bool, answers: bool, host_answers: bool, drifted: bool = False) -> bool:
        """Record one round of probes. Return whether this node is active but must stop. Never blocks.

        drifted: the drift check did not find the Elastic IP or a route on this node.
        """
        now = self._now()
        self._contact.tick(host_answers, here or not answers, now)
        if self._is_first_round and here:
            self._resume(answers, host_answers, now)
        self._update_holder(here, answers, now)
        if answers:
            self._record_active_peer(now)
        self._publish_peer_up(here or answers, now)
        self._ownership.record_contact(self._contact, now)
        if self._contact.is_intact and not self._contact.was_paused:
            self._in_contact_at, self._losses = now, 0
        if here:
            self._tick_active(answers, drifted, now)
        else:
            self._tick_standby(answers, now)
        self._guard.tick(now - self._peer_only_since >= HANDED_OVER_SECONDS, now)
        self._publish_unclaimed()
        may_claim = self._may_claim(now)
        if self._ownership.is_lost or not (here or may_claim):
            self._writer.cancel()
        sent_at = self._writer.tick(may_claim, now)
        if sent_at is not None:
            self._ownership.record_claim(sent_at)
        self._is_first_round = False
        self._must_stop = here and (self._ownership.is_lost or self._must_yield(now))
        return self._must_stop

    def is_claimed(self) -> str:
        """Return CLAIMED or UNKNOWN if this node must not take the Elastic IP, otherwise ""."""
        return "" if self._reader is None else self._reader.obstacle()

    def _resume(self, answers: bool, host_answers: bool, now: float) -> None:
        """Restore the ownership that the previous watcher of an active node had confirmed."""
        is_only_active_node = host_answers and not answers
        is_switchover_target = Flag(self._service_id, ARRIVING).is_set() or cleanup.is_pending(self._service_id)
        if is_only_active_node or (is_switchover_target and self.is_holder):
            self._ownership.confirm(now)
            self._set_holder(True)

    def _record_active_peer(self, now: float) -> None:
        """Detect that the peer has started. A short gap in its replies is packet loss."""
        if now - self._peer_active_at >= PEER_STOPPED_SECONDS:
            self._ownership.record_peer_start()
        self._peer_active_at = now

    def _update_holder(self, here: bool, answers: bool, now: float) -> None:
        """Detect that the resource agent has acquired or returned the Elastic IP, or that the peer has taken over."""
        was_holder, self.is_holder = self.is_holder, self._held.is_set()
        if self.is_holder and not was_holder:
            self._ownership.acquire(now)
            self._writer.forget_claim()
            if self._reconciler is not None:
                self._reconciler.discard_check(now)
        elif was_holder and not self.is_holder:
            self._ownership.lose()
        elif self._must_stop and not here:  # or it would start again without EC2, and claim the peer's address
            self._set_holder(False)
        if here or not answers:
            self._peer_only_since = now
        elif self.is_holder and now - self._peer_only_since >= HANDED_OVER_SECONDS and not self._is_starting():
            self._set_holder(False)

    def _publish_peer_up(self, is_any_active: bool, now: float) -> None:
        """Flag a peer that replies only on its primary address. A start then allows it time to write a claim.

        The flag outlasts the beginning of a silence, because a start may already be on its way.
        """
        if is_any_active:
            self._active_at, is_peer_up = now, False
        elif self._contact.silent_since is None:
            is_peer_up = now - self._active_at >= LATE_REPLY_SECONDS
        else:
            is_peer_up = bool(self._is_peer_up) and self._contact.silent_for(now) < SUSPECT_SECONDS
        if is_peer_up != self._is_peer_up:
            self._is_peer_up = is_peer_up
            if is_peer_up:
                self._peer_up.set(" ".join(self._hosts))
            else:
                self._peer_up.clear()

    def _publish_unclaimed(self) -> None:
        """Flag that the peer has no claim. A start then skips its own consistent read."""
        found = (False, False) if self._reader is None else (self._reader.is_unclaimed, self._reader.is_unrenewed)
        if found != self._published:
            self._published = found
            self._unclaimed.set_if(found[0])
            self._unrenewed.set_if(found[1])

    def _set_holder(self, is_holder: bool) -> None:
        self._held.set_if(is_holder)
        self.is_holder = self._held.is_set()

    def _tick_standby(self, answers: bool, now: float) -> None:
        self._reconciler = self._misplaced_since = None
        if not self.is_holder:
            self._ownership = Ownership()
        if self.is_holder or self._contact.is_intact or self._contact.was_paused:
            self._reader = None
        if not self.is_holder and not self._contact.is_intact:
            self._reader = self._reader or ClaimReader(
                self._witness, self._contact, self._is_starting, self._log, now, self._losses
            )
            if not answers:
                self._reader.tick(self._writer.written_at + OVERWRITE_SECONDS, now)

    def _tick_active(self, answers: bool, drifted: bool, now: float) -> None:
        self._reader = None
        reconciler = self._reconciler = self._reconciler or Reconciler(
            self._witness, self._contact, self._is_starting, self._log, not self._is_first_round, now
        )
        self._schedule_check(reconciler, answers, drifted, now)
        location = reconciler.tick(self._unconfirmed, answers, now)
        if location is None:
            return
        if self._awaits_return(reconciler, location, now):
            return
        self._set_holder(location == HERE)
        if location == WITH_PEER:
            self._losses += not self._ownership.is_lost
            self._ownership.lose()
        else:
            self._ownership.confirm(now)

    def _awaits_return(self, reconciler: Reconciler, location: str, now: float) -> bool:
        """Return whether to wait for a standby that has the Elastic IP, although it had no reason to take it."""
        if location != WITH_PEER or self._unconfirmed or not self._contact.is_intact:
            self._misplaced_since = None
            return False
        if self._misplaced_since is None:
            self._misplaced_since = now
            reconciler.check_now(now)
        return now - self._misplaced_since < RETURN_SECONDS

    def _schedule_check(self, reconciler: Reconciler, both_active: bool, drifted: bool, now: float) -> None:
        """Determine whether the Elastic IP may have moved, and if so, check it at once."""
        if self._contact.was_paused or now - self._both_active_at >= PEER_STOPPED_SECONDS:
            self._both_active_since = now
        if both_active:
            self._both_active_at = now
        has_expired = now >= self._ownership.confirmed_until
        unconfirmed = has_expired or both_active or reconciler.checked_at < self._both_active_at
        has_changed = (
            (unconfirmed and not self._unconfirmed)
            or (drifted and not self._drifted)
            or both_active != self._both_active
        )
        may_need_claim = self._ownership.is_lost and self._contact.silent_since == now  # the address may be back
        situation = self._contact.lost_at == now, both_active
        if situation != self._situation:
            self._situation = situation
            self._witness.record_disturbance()
        if self._contact.was_paused:
            reconciler.discard_check(now)
        elif has_changed or may_need_claim:
            reconciler.check_now(now)
        elif drifted:
            reconciler.check_again(now)
        if both_active or self._contact.was_paused or not self._unconfirmed:
            self._unconfirmed_since = now
        self._unconfirmed, self._both_active, self._drifted = unconfirmed, both_active, drifted

    def _may_claim(self, now: float) -> bool:
        if self._reconciler is None:  # a start that has the Elastic IP may still be writing routes
            return self._ownership.is_latest and not self._contact.is_intact and self._is_starting()
        if self._ownership.is_lost:
            return False
        if self._returning.is_set() and self._is_starting():
            return False
        if not self._unconfirmed or self._ownership.is_certain(now) or self._is_starting():
            return True
        if now - self._in_contact_at >= LONG_PARTITION_SECONDS:
            return now < self._ownership.confirmed_until
        since = self._unconfirmed_since
        return self._reconciler.failed_at > since or now - since >= CHECK_WAIT_SECONDS

    def _must_yield(self, now: float) -> bool:
        """Return whether this node must give way to a peer that is also active, before EC2 has responded.

        The nodes rejoin within a second, and Pacemaker keeps the service on the node that is not barred. A peer that
        still replies after EC2's confirmation only appears active, such as a new instance that has run DHCP on its ENI.
        """
        return (
            now - self._both_active_at < PEER_STOPPED_SECONDS
            and (self._reconciler is None or self._reconciler.checked_at < self._both_active_since)
            and now >= self._ownership.confirmed_until
            and not self._ownership.is_latest
            and not self._is_starting()
        )
