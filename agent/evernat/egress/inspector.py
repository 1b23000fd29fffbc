# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow each connection from its first data to a verdict. No I/O. Times are monotonic seconds.

In enforce mode, each packet has a ticket and waits in the kernel until the ticket is returned. In monitor mode, packets
are copies without tickets, and the verdict only tags the connection for later enforcement.
"""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Protocol

from _evernat_core import egress
from evernat.egress import packet
from evernat.egress.budget import PACKET_OVERHEAD, Budget
from evernat.egress.decision import ALLOWING, FOREIGN_ADDRESS, NO_NAME, NOT_LISTED, UNVERIFIED, Decision
from evernat.egress.proof import Claim
from evernat.egress.reassembly import Stream, distance, starts_message

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.egress.netfilter import Ticket
    from evernat.egress.policy import Policy
    from evernat.egress.verifier import Verifier

START_SECONDS = 1.0  # the wait for an earlier segment if the data is neither TLS nor HTTP
NAME_SECONDS = 5.0  # the wait for the rest of a message
VERIFY_SECONDS = 15.0
# Packets that were queued before a verdict took effect get the same verdict. It is kept for up to twice these limits.
RECENT_SECONDS, MAX_RECENT = 2.0, 4096
SAME_CONNECTION_BYTES = 1 << 16  # a sequence number further away belongs to a new connection with the same ports
HTTPS_PORT = 443

_tag_of = lru_cache(1024)(egress.tag_of)


class Kernel(Protocol):
    """The actions of netfilter.Netfilter."""

    def release(self, ticket: Ticket, mark: int) -> None: ...
    def drop(self, ticket: Ticket) -> None: ...
    def set_mark(self, key: bytes, mark: int) -> None: ...


class Flow:
    """An undecided connection. `claim` is set while it waits for an address check."""

    __slots__ = ("began", "charged", "claim", "client", "key", "name", "origin", "port", "stream", "tickets")

    def __init__(self, key: bytes, origin: int, now: float) -> None:
        self.key, self.origin, self.began = key, origin, now
        self.client, self.port = key[:4], key[10] << 8 | key[11]
        self.stream = Stream(origin)
        self.tickets: list[Ticket] = []
        self.charged = 0
        self.name = ""
        self.claim: Claim | None = None


class Inspector:
    """The undecided connections. `overflows` counts the packets that exceeded their client's budget."""

    def __init__(self, policy: Policy, verifier: Verifier, kernel: Kernel, report: Callable[[Decision], None]) -> None:
        self.policy = policy
        self.flows: dict[bytes, Flow] = {}
        self.budget = Budget()
        self.overflows = 0
        self._verifier, self._kernel, self._report = verifier, kernel, report
        self._waiting: dict[Claim, dict[bytes, Flow]] = {}
        self._recent: dict[bytes, tuple[int, int]] = {}  # flow key -> sequence number, packet mark
        self._older: dict[bytes, tuple[int, int]] = {}
        self._rotated = 0.0

    def receive(self, raw: bytes, ticket: Ticket | None, now: float) -> None:
        """Process one client packet."""
        segment = packet.segment(raw)
        if segment is None or not self._add(*segment, ticket, now):
            self.overflows += segment is not None
            if ticket:
                self._kernel.drop(ticket)

    def verified(self, claim: Claim, reason: str, now: float) -> None:
        """Decide the connections that waited for this check. The policy may have changed meanwhile."""
        self._verifier.finish(claim, reason, now)
        for flow in list(self._waiting.get(claim, {}).values()):
            self._stop_waiting(flow)
            self._evaluate(flow, now)
        self._verifier.dispatch()

    def expire(self, now: float) -> None:
        """Refuse the connections that have waited too long."""
        for flow in list(self.flows.values()):
            limit = VERIFY_SECONDS if flow.claim else NAME_SECONDS if flow.stream.protocol else START_SECONDS
            if now - flow.began >= limit:
                self._give_up(flow, now)
        if now - self._rotated >= RECENT_SECONDS:
            self._rotate(now)

    def _add(self, key: bytes, sequence: int, data: bytes, ticket: Ticket | None, now: float) -> bool:
        """Add a segment to its connection. Return False if there is no room; the client then retransmits it."""
        recent = self._recent.get(key) or self._older.get(key)
        # A monitored upload is not held back, so its copies can be any distance ahead.
        if recent and (
            abs(distance(sequence, recent[0])) < SAME_CONNECTION_BYTES or not (ticket or starts_message(data))
        ):
            if ticket:
                self._kernel.release(ticket, recent[1])
            return True
        flow = self.flows.get(key)
        if flow and flow.claim and not ticket:
            return True  # a monitored connection keeps sending during the check
        if flow and abs(distance(sequence, flow.origin)) >= SAME_CONNECTION_BYTES:
            self._give_up(flow, now)
            flow = None
        cost = len(data) + PACKET_OVERHEAD
        if not self.budget.take(key[:4], cost):
            return False
        if flow is None:
            flow = self.flows[key] = Flow(key, sequence, now)
        flow.charged += cost
        if ticket:
            flow.tickets.append(ticket)
        if flow.claim is None and (name := flow.stream.add(sequence, data)) is not None:
            flow.name = name
            self._evaluate(flow, now)
        return True

    def _evaluate(self, flow: Flow, now: float) -> None:
        rules = self.policy.for_client(flow.client)
        if not rules.allows(flow.name, flow.port):
            self._decide(flow, NOT_LISTED if flow.name else NO_NAME, now)
            return
        tls_port = flow.port if flow.stream.protocol == "tls" else HTTPS_PORT
        claim = Claim(flow.name, flow.key[4:8], tls_port if self.policy.accepts_certificates else 0, rules.source)
        if reason := self._verifier.result(claim, now):
            self._decide(flow, reason, now)
            return
        flow.claim = claim
        self._waiting.setdefault(claim, {})[flow.key] = flow
        self._verifier.request(flow.client, claim)
        self._verifier.dispatch()

    def _stop_waiting(self, flow: Flow) -> None:
        claim, flow.claim = flow.claim, None
        if claim:
            self._verifier.withdraw(flow.client, claim)
            del self._waiting[claim][flow.key]
            if not self._waiting[claim]:
                del self._waiting[claim]

    def _give_up(self, flow: Flow, now: float) -> None:
        self._stop_waiting(flow)
        self._decide(flow, UNVERIFIED if flow.name else NO_NAME, now)

    def _decide(self, flow: Flow, reason: str, now: float) -> None:
        del self.flows[flow.key]
        self.budget.release(flow.client, flow.charged)
        if reason in ALLOWING:
            mark = egress.ALLOW | _tag_of(flow.name)
        else:
            mark = egress.REFUSE_UNLISTED if reason == NOT_LISTED else egress.REFUSE
        for ticket in flow.tickets:
            self._kernel.release(ticket, mark)
        if not flow.tickets:
            tag = egress.UNNAMED if reason in (NO_NAME, FOREIGN_ADDRESS) else _tag_of(flow.name)
            self._kernel.set_mark(flow.key, tag | egress.MONITOR_REVISION)
        if len(self._recent) >= MAX_RECENT:
            self._rotate(now)
        self._recent[flow.key] = flow.origin, mark
        self._report(Decision(flow.client, flow.key[4:8], packet.TCP, flow.port, flow.name, reason))

    def _rotate(self, now: float) -> None:
        self._older, self._recent, self._rotated = self._recent, {}, now
