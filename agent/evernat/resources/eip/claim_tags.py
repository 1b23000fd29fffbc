# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts write on the Elastic IP while they cannot hear each other. No I/O.

A cut between two availability zones makes each host believe that the other one is lost. EC2 answers both, so it carries
the word. The host that serves claims the Elastic IP. A claim holds for a while: a host that is lost does not renew it.

EC2's answers may be seconds old. So a host that wants to know writes a mark first, and believes the answer that shows
it: that one shows the claims, too, that were written before.
"""

from __future__ import annotations

from evernat.util.parsers import number

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping


TAG = "evernat:serves"
MARK = "evernat:asked"  # a tag of its own: two writers of one would erase each other's word
LONGEST = 120  # seconds that a claim can hold: a later end is no claim, but a clock that was wrong
MARK_HOLDS = 15.0  # seconds for which an answer that shows a mark of this host's is new enough for a start


def write(allocation_id: str, instance_id: str, until: float) -> Mapping[str, str]:
    """The call that claims the Elastic IP. until: seconds since the epoch by EC2's clock; 0 ends a claim."""
    return _tag(allocation_id, TAG, f"{instance_id} {until:.0f}")


def seconds_left(claim: str, own_id: str, now: float) -> float:
    """For how long another host still claims it; 0 if none does. now: the moment of which EC2's answer tells."""
    instance_id, _unused, end = claim.partition(" ")
    until = number(end)
    if not instance_id or instance_id == own_id or until is None or not now < until <= now + LONGEST:
        return 0.0
    return until - now


def mark(allocation_id: str, own_id: str, now: float) -> Mapping[str, str]:
    """The call that writes a mark. now: seconds since the epoch by this host's clock."""
    return _tag(allocation_id, MARK, f"{own_id} {int(now * 1000)}")


def age(mark: str, own_id: str, now: float) -> float | None:
    """Seconds since this host has written a mark; None if it is another one's."""
    instance_id, _unused, written = mark.partition(" ")
    milliseconds = number(written)
    return None if instance_id != own_id or milliseconds is None else now - milliseconds / 1000


def _tag(allocation_id: str, key: str, value: str) -> Mapping[str, str]:
    return {"Action": "CreateTags", "ResourceId.1": allocation_id, "Tag.1.Key": key, "Tag.1.Value": value}
