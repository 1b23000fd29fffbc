# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""On a switchover's source node, replicate newly opened connections repeatedly.

The target commits its replica, flushes it, and at the end commits what has arrived since (migrate.py). conntrackd
cannot commit and flush atomically, so the flush also discards the entries that arrive between the two. The source does
not know when that happens, so it resends all recent entries until the switchover ends.
"""

from __future__ import annotations

import itertools
import socket
import struct
from typing import TYPE_CHECKING

from evernat.kernel import conntrack, netconfig
from evernat.resources.eip import mirror
from evernat.util.deadline import Deadline
from evernat.util.detach import detach

if TYPE_CHECKING:
    from evernat.pacemaker.ocf import Call

INTERVAL = 1.0  # seconds; the last commit follows the flush by at least migrate.MIN_PROPAGATION_SECONDS
MAX_SECONDS = 90.0  # the flush has happened by then, even if EC2 is slow
MARK_HEADER = struct.pack("=HH", 8, 8)  # size and type of the attribute CTA_MARK
MAX_CONNECTIONS = 10_000  # bounds the load. The earliest are kept, because the flush comes early.


def start(call: Call) -> None:
    """Resend in a background process. An error is logged and does not fail the switchover."""

    def warn(why: str) -> None:
        call.log("warning", action=call.action, reason=f"connections opened during the switchover may break: {why}")

    try:
        detach("evernat-resend", lambda: resend(call.settings.public_ip, call.settings.mark), warn)
    except OSError as error:
        warn(str(error))


def resend(public_ip: str, mark: int) -> None:
    """Repeat the conntrack events of this Elastic IP's connections while its clients' packets are mirrored."""
    address, deadline = socket.inet_aton(netconfig.tracked_address(mark) or public_ip), Deadline(MAX_SECONDS)
    # The IPv6 entry of a NAT64 connection has the mark instead of the Elastic IP.
    marked = MARK_HEADER + mark.to_bytes(4, "big")
    recent: set[bytes] = set()
    with conntrack.Events(conntrack.UPDATE_EVENT_GROUP) as events:
        while deadline.left() > 0 and mirror.is_enabled(mark):
            conntrack.announce(recent)
            events.receive(INTERVAL)
            # Each datagram is one event. A chance match is harmless.
            ours = (piece for piece in events.pieces if (address if piece[16] == socket.AF_INET else marked) in piece)
            connections = (each for piece in ours for each in conntrack.read(piece, socket.AF_UNSPEC))
            keys = (key for key, *_rest in connections if key not in recent)
            recent.update(itertools.islice(keys, MAX_CONNECTIONS - len(recent)))
            events.pieces.clear()
