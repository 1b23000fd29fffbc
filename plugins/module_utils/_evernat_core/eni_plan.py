# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide the next step in moving an Elastic Network Interface (ENI) between instances.

eni_move.py calls `plan()` after each read of the ENI. No I/O.

If several instances compete for the ENI, exactly one wins. Each detaches only the attachment ID that it has read, and
EC2 rejects an attach while the ENI is in use. Together, the two calls act as a compare-and-swap.

The "holder" is the instance that the ENI is attached to.

PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple, Union

MAX_READ_LAG_SECONDS = 5.0  # seconds that a read may lag behind a write that EC2 accepted
ATTACH_RESERVE_SECONDS = 2.0  # seconds reserved for the attach; with less time left, the ENI is not detached
MAX_DEVICE_INDEX = 31


class Attachment(NamedTuple):
    """An interface's attachment; `status` is attaching, attached, detaching or detached."""

    attachment_id: str
    instance_id: str
    device_index: int
    status: str
    delete_on_termination: bool = False

    def __str__(self) -> str:
        return (
            f"{self.status} {'from' if self.status in ('detaching', 'detached') else 'to'} {self.instance_id} "
            f"({self.attachment_id}, device index {self.device_index})"
        )


class Interface(NamedTuple):
    """One read of a network interface; `status` is available, associated, attaching, in-use or detaching."""

    interface_id: str
    status: str
    attachment: Attachment | None = None
    mac_address: str = ""
    private_ip: str = ""
    subnet_id: str = ""
    availability_zone: str = ""
    source_dest_check: bool | None = None
    requester_managed: bool = False

    @property
    def held(self) -> Attachment | None:
        """The current attachment, or None if the ENI is detached."""
        if self.attachment is None or self.attachment.status == "detached":
            return None
        return self.attachment

    @property
    def holder(self) -> str | None:
        """The ID of the instance that the ENI is attached to, or None."""
        return self.held.instance_id if self.held else None

    def __str__(self) -> str:
        return f"{self.interface_id} is {self.held or self.status}"


class Wanted(NamedTuple):
    """The target state of a move.

    instance_id: the instance to attach the ENI to, or None to detach it.
    device_index: the index for a new attachment, or None for the first free one from 1.
    used_indexes: device indexes already in use on the instance.
    from_instance_id: act only if this instance holds the ENI. A detach is complete once it does not.
    force: "never", "on_timeout" (once, after detach_grace) or "always" (at once, for a holder known to be dead).
    detach_grace: seconds to wait for a normal detach before forcing it.
    wait: if False, return when EC2 accepts the last step instead of when the step completes.
    """

    interface_id: str
    instance_id: str | None = None
    device_index: int | None = None
    used_indexes: frozenset[int] = frozenset()
    from_instance_id: str | None = None
    force: str = "on_timeout"
    detach_grace: float = 5.0
    wait: bool = True


class MoveHistory(NamedTuple):
    """The history of a move, which `plan()` needs in addition to the latest read.

    now, left: the current time, and the seconds until the deadline.
    aimed_id: the attachment ID in the first read ("" if there was none), or None before that read. Only this
        attachment is ever detached: a newer one belongs to the winner of a race.
    detaching_since: for each attachment ID, when its detach was accepted or first observed.
    forced: attachment IDs for which a forced detach was sent.
    force_lost: for each forced detach whose response was lost, when that happened.
    gone: attachment IDs observed to be detached. A later read that shows one is stale.
    saw_from: whether from_instance_id was observed as the holder.
    attach_accepted_at: when EC2 accepted this move's attach.
    attach_lost_at: when the response to this move's attach was lost.
    seen_id, seen_reads: the attachment in the last read, and how many consecutive reads showed it.
    """

    now: float = 0.0
    left: float = float("inf")
    aimed_id: str | None = None
    detaching_since: Mapping[str, float] = {}
    forced: frozenset[str] = frozenset()
    force_lost: Mapping[str, float] = {}
    gone: frozenset[str] = frozenset()
    saw_from: bool = False
    taken_indexes: frozenset[int] = frozenset()
    attach_accepted_at: float | None = None
    attach_lost_at: float | None = None
    seen_id: str | None = None
    seen_reads: int = 0


class Done(NamedTuple):
    """The wanted state is reached."""


class Detach(NamedTuple):
    attachment_id: str
    force: bool


class Attach(NamedTuple):
    device_index: int


class Wait(NamedTuple):
    """A pause before the next read. The pause must end by the time `until`."""

    why: str
    until: float | None = None


class Refuse(NamedTuple):
    """The wanted state is unreachable or not allowed."""

    code: str
    reason: str


Step = Union[Done, Detach, Attach, Wait, Refuse]


def plan(interface: Interface, wanted: Wanted, facts: MoveHistory) -> Step:
    """Return the next step for this read of the ENI, without side effects."""
    held = interface.held
    if held is None:
        return _plan_free(interface, wanted, facts)
    if held.attachment_id in facts.gone:
        return Wait(f"a stale read still shows it {held}")
    if held.instance_id == wanted.instance_id and held.status != "detaching":
        if held.status == "attached" or not wanted.wait:
            return Done()
        return Wait("the attachment is not complete")
    if wanted.instance_id is None and wanted.from_instance_id not in (None, held.instance_id):
        return Done()
    if facts.aimed_id not in (None, held.attachment_id):
        if facts.seen_reads < 2:  # a single read may be stale and show a former holder
            return Wait(f"another instance seems to have it: {held}")
        return Refuse("LostRace", f"lost the race for {interface.interface_id}: it is {held}")
    if wanted.from_instance_id not in (None, held.instance_id):
        return Refuse("NotHeldBy", f"{interface.interface_id} is {held}, not held by {wanted.from_instance_id}")
    return _plan_detach(held, wanted, facts)


def _plan_free(interface: Interface, wanted: Wanted, facts: MoveHistory) -> Step:
    if wanted.instance_id is None:
        if interface.status == "available" or not wanted.wait or wanted.from_instance_id is not None:
            return Done()
        return Wait(f"it is {interface.status}")
    if wanted.from_instance_id is not None and not facts.saw_from:
        return Refuse("NotHeldBy", f"{interface.interface_id} is detached, not held by {wanted.from_instance_id}")
    if interface.status != "available":
        return Wait(f"it is {interface.status}")
    if facts.attach_accepted_at is not None and facts.now < facts.attach_accepted_at + MAX_READ_LAG_SECONDS:
        return Wait("the attach that EC2 accepted does not show yet", facts.attach_accepted_at + MAX_READ_LAG_SECONDS)
    index = _choose_index(wanted, facts)
    if index is None:
        return Refuse("IndexTaken", f"{wanted.instance_id} has no free device index for {interface.interface_id}")
    return Attach(index)


def _choose_index(wanted: Wanted, facts: MoveHistory) -> int | None:
    taken = facts.taken_indexes | wanted.used_indexes
    choice = range(1, MAX_DEVICE_INDEX + 1) if wanted.device_index is None else (wanted.device_index,)
    return next((index for index in choice if index not in taken), None)


def _plan_detach(held: Attachment, wanted: Wanted, facts: MoveHistory) -> Step:
    since = facts.detaching_since.get(held.attachment_id)
    begun = since is not None or held.status == "detaching"
    if begun and wanted.instance_id is None and not wanted.wait:
        return Done()
    if not begun and wanted.instance_id is not None and facts.left < ATTACH_RESERVE_SECONDS:
        return Refuse("Timeout", f"too little time is left ({facts.left:.1f} s) to take it from {held.instance_id}")
    if held.attachment_id in facts.forced:
        return _plan_forced(held, wanted, facts)
    if wanted.force == "always":
        return Detach(held.attachment_id, force=True)
    if not begun:
        return Detach(held.attachment_id, force=False)
    if wanted.force == "never":
        return Wait(f"it is still {held.status}")
    grace_end = (facts.now if since is None else since) + wanted.detach_grace
    if facts.now >= grace_end:
        return Detach(held.attachment_id, force=True)
    return Wait(f"it is still {held.status}", grace_end)


def _plan_forced(held: Attachment, wanted: Wanted, facts: MoveHistory) -> Step:
    lost_at = facts.force_lost.get(held.attachment_id)
    if lost_at is None:
        return Wait(f"it is still {held.status}, although Force was accepted")
    # The forced detach may not have reached EC2. Assume so if the attachment outlasts another grace period.
    again_at = lost_at + max(wanted.detach_grace, MAX_READ_LAG_SECONDS)
    if facts.now >= again_at:
        return Detach(held.attachment_id, force=True)
    return Wait(f"it is still {held.status}, and the reply to Force was lost", again_at)
