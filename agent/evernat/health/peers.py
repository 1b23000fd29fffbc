# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the other nodes directly, because Corosync's membership does not distinguish a partition from a dead node."""

from __future__ import annotations

from evernat.kernel import icmp, netconfig
from evernat.pacemaker import commands
from evernat.util.process import TIMED_OUT

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

    from evernat.util.deadline import Deadline

PINGS, PING_SECONDS = 5, 0.05
REPLY_SECONDS = 5.0  # a member replies within milliseconds, and Corosync drops a dead one within 2 s
MEMBERSHIP_POLL_SECONDS = 0.2


class MemberLeft(Exception):
    """The named node left the cluster before it replied, so any state that was read earlier is out of date."""


def answers_ping(address: str, nat_mac: str) -> bool:
    """Return whether a node replies on its primary address. `nat_mac` is the interface not to use. Requires root."""
    try:
        source = netconfig.read_primary(nat_mac)
        return source is not None and icmp.answers(source, address, PINGS, PING_SECONDS)
    except OSError:
        return False


def unresponsive(members: Iterable[str], deadline: Deadline) -> list[str]:
    """Return the members that do not reply to a message through Corosync, which keeps its membership while it hangs.

    Raise MemberLeft as soon as Corosync drops one of them.
    """
    if deadline.left() < REPLY_SECONDS:
        return []  # this node is too slow for a timeout to prove anything
    until = deadline.part(REPLY_SECONDS)
    children = {name: commands.begin(["crmadmin", "-S", name]) for name in members}
    for name, child in children.items():
        while until.left() and not commands.wait(child, until.part(MEMBERSHIP_POLL_SECONDS)):
            if name in commands.lost_nodes(until.left()):
                for each in children.values():
                    commands.end(each, until.part(0))
                raise MemberLeft(name)
    return [name for name, child in children.items() if commands.end(child, until)[0] == TIMED_OUT]
