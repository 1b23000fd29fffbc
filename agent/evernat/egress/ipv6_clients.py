# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the IPv6 client of a NAT64 connection, for the log and the record. Verdicts do not depend on this.

The filter sees only a transit address, which clients may share. The connection's IPv6 conntrack entry has the real one.
A reset from the rules deletes that entry at once, so the latest destroy events are searched too.
"""

from __future__ import annotations

import contextlib
import socket
from collections import OrderedDict, deque
from typing import TYPE_CHECKING

from _evernat_core import transit
from evernat.egress.packet import ICMP
from evernat.kernel import conntrack

if TYPE_CHECKING:
    from evernat.egress.decision import Decision

MAX_CLOSED = 1024  # the number of closed connections to keep
EVENT_BUFFER_BYTES = 1 << 20


class Ipv6Clients:
    """The lookup from transit addresses to clients."""

    def __init__(self) -> None:
        self._events: conntrack.Events | None = None
        self._unparsed: deque[bytes] = deque(maxlen=MAX_CLOSED)  # most events are never needed
        self._closed: OrderedDict[conntrack.Flow, bytes] = OrderedDict()  # the client, by reply flow

    def poll(self, has_nat64: bool) -> None:
        """Collect the destroy events. The subscription exists only with NAT64, because the events cost CPU time."""
        if has_nat64:
            with contextlib.suppress(OSError):  # the next call retries
                self._events = self._events or conntrack.Events(family=socket.AF_INET6, size=EVENT_BUFFER_BYTES)
                self._events.receive()
                self._unparsed.extend(self._events.pieces)
                self._events.pieces.clear()
        elif self._events:
            self._events.close()
            self._events = None

    def attribute(self, decision: Decision, source_port: int) -> Decision:
        """Return the decision with its IPv6 client, if it has one that can be found."""
        if not transit.is_transit(decision.client):
            return decision
        ends = transit.PACKED_PREFIX + decision.server, transit.to_ipv6(decision.client)
        if decision.protocol == ICMP:
            reply = conntrack.Flow(socket.IPPROTO_ICMPV6, *ends, source_port, source_port)
        else:
            reply = conntrack.Flow(decision.protocol, *ends, decision.port, source_port)
        with contextlib.suppress(OSError):
            if entry := conntrack.lookup(reply, is_reply=True):
                return decision._replace(ipv6_client=entry[0].source)
        return decision._replace(ipv6_client=self._find_closed(reply))

    def _find_closed(self, wanted: conntrack.Flow) -> bytes:
        self.poll(self._events is not None)
        while self._unparsed:
            for original, reply in conntrack.flows(self._unparsed.popleft(), socket.AF_INET6):
                self._closed[reply] = original.source
                self._closed.move_to_end(reply)
                if len(self._closed) > MAX_CLOSED:
                    self._closed.popitem(last=False)
        return self._closed.get(wanted, b"")
