# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build and parse the Elastic IP tags through which nodes coordinate in a network partition. No I/O.

In a partition, each node considers the other lost, but both still reach EC2. They communicate through two tags:

The "claim" is a lease that keeps the peer from taking over. It holds the active node's instance ID and an expiry time.
That node's monitoring daemon keeps renewing it, so it expires if the node fails.

The "mark" is a timestamp that proves a read to be fresh, since EC2 reads can be seconds out of date. A node writes a
mark and trusts only a response that contains it. Such a response also reflects every claim written before the mark.
"""

from __future__ import annotations

from _evernat_core.parsers import number

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping


CLAIM_TAG_KEY = "evernat:serves"  # key of the claim tag
MARK_TAG_KEY = "evernat:asked"  # a separate key, so that marks and claims do not overwrite each other
MAX_CLAIM_SECONDS = 120  # an expiry further ahead comes from a wrong clock and is ignored
UNMARKED_SECONDS = 6.0  # how long to wait for reads to catch up if the IAM role may not write the mark
MARK_VALID_SECONDS = 15.0  # a node that is taking over trusts a response if its own mark in it is at most this old


def write(allocation_id: str, instance_id: str, until: float) -> Mapping[str, str]:
    """Build the call that writes a claim. `until` is its expiry in epoch seconds by EC2's clock; 0 releases it."""
    return _tag(allocation_id, CLAIM_TAG_KEY, f"{instance_id} {until:.0f}")


def postpone(call: Mapping[str, str], seconds: float) -> Mapping[str, str]:
    """Return a call for sending `seconds` later: a claim then expires later, and any other call is unchanged."""
    instance_id, _unused, end = call.get("Tag.1.Value", "").partition(" ")
    until = number(end) if call.get("Tag.1.Key") == CLAIM_TAG_KEY else None
    return write(call["ResourceId.1"], instance_id, until + seconds) if until else call


def author(value: str) -> str:
    """Return the ID of the instance that wrote a claim or a mark."""
    return value.partition(" ")[0]


def seconds_left(claim: str, now: float) -> float:
    """Return the seconds left of a claim, or 0. `now` is the time that EC2's response reflects."""
    instance_id, _unused, end = claim.partition(" ")
    until = number(end)
    if not instance_id or until is None or not now < until <= now + MAX_CLAIM_SECONDS:
        return 0.0
    return until - now


def mark(allocation_id: str, own_id: str, now: float) -> Mapping[str, str]:
    """Build the call that writes a mark. `now` is in epoch seconds by the local clock."""
    return _tag(allocation_id, MARK_TAG_KEY, f"{own_id} {int(now * 1000)}")


def age(mark: str, own_id: str, now: float) -> float | None:
    """Return the seconds since this node wrote the mark, or None if the mark is not this node's."""
    instance_id, _unused, written = mark.partition(" ")
    milliseconds = number(written)
    return None if instance_id != own_id or milliseconds is None else now - milliseconds / 1000


def _tag(allocation_id: str, key: str, value: str) -> Mapping[str, str]:
    return {"Action": "CreateTags", "ResourceId.1": allocation_id, "Tag.1.Key": key, "Tag.1.Value": value}
