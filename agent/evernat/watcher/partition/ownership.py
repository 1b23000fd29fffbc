# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track whether this node has the Elastic IP, from the probes, its claims and EC2's responses. No I/O."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from evernat.watcher.partition.claim_writer import CLAIM_SECONDS
from evernat.watcher.partition.contact import DETECTION_SECONDS

if TYPE_CHECKING:
    from evernat.watcher.partition.contact import Contact


class Ownership:
    """This node's knowledge of who has the Elastic IP.

    EC2's report that the address is here stays valid as long as the peer has had no opportunity to take it: while the
    nodes are in contact, or while one claim follows another without a gap.

    confirmed_until: when that report ceases to be valid.
    is_lost: EC2 last reported the Elastic IP on the peer.
    is_latest: this node took over after the contact was lost, so a peer that is also active has lost the address.
    """

    def __init__(self) -> None:
        self.is_lost = self.is_latest = False
        self.confirmed_until = -math.inf
        self._is_last_mover = False  # the peer has not become active since this node acquired the address

    def is_certain(self, now: float) -> bool:
        """Return whether the Elastic IP is here even if the peer has just been active, as a switchover's source is."""
        return self._is_last_mover and now < self.confirmed_until

    def acquire(self, now: float) -> None:
        """Record that the resource agent has associated the Elastic IP with this node."""
        self.confirm(now)
        self.is_latest = self._is_last_mover = True

    def confirm(self, now: float) -> None:
        self.is_lost, self.confirmed_until = False, max(self.confirmed_until, now + DETECTION_SECONDS)

    def lose(self) -> None:
        self.is_lost, self.is_latest, self.confirmed_until = True, False, -math.inf
        self._is_last_mover = False

    def record_peer_start(self) -> None:
        self._is_last_mover = False

    def record_claim(self, sent_at: float) -> None:
        if sent_at < self.confirmed_until:
            self.confirmed_until = max(self.confirmed_until, sent_at + CLAIM_SECONDS)

    def record_contact(self, contact: Contact, now: float) -> None:
        if contact.was_paused:
            self.is_latest = False
        if contact.is_intact and now < self.confirmed_until:
            self.confirmed_until = max(self.confirmed_until, now + DETECTION_SECONDS)
            self.is_latest = False
