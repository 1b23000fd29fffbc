# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow each connection from its first packet or data to a verdict. No I/O. Times are monotonic seconds.

In enforce mode, each packet has a ticket and waits in the kernel until the ticket is returned. In monitor mode, packets
are copies without tickets, and the verdict only tags the connection for later enforcement. Both take the same steps.
"""

from __future__ import annotations

from functools import lru_cache
from ipaddress import IPv4Address
from typing import TYPE_CHECKING, Protocol

from _evernat_core import egress
from evernat.egress import fingerprint, packet
from evernat.egress.budget import NAME_OVERHEAD, PACKET_OVERHEAD, Budget
from evernat.egress.decision import (
    ADDRESS,
    ALLOWING,
    FOREIGN_ADDRESS,
    NAME,
    NO_NAME,
    NOT_LISTED,
    PORT,
    REVOKED,
    UNVERIFIED,
    Decision,
)
from evernat.egress.proof import Claim
from evernat.egress.reassembly import FIRST_BURST_BYTES, MAX_BYTES, Stream, distance, starts_message

if TYPE_CHECKING:
    from collections.abc import Mapping

    from evernat.egress.netfilter import Ticket
    from evernat.egress.policy import Policy
    from evernat.egress.verifier import Result, Verifier

GREETING_SECONDS = 0.2  # the wait for the client's data if the server's arrives first
START_SECONDS = 1.0  # the wait for an earlier segment if the data is neither TLS nor HTTP
NAME_SECONDS = 5.0  # the wait for the rest of a message
LOSS_SECONDS = 2.0  # a connection may lack a packet if any was lost after, or so long before, its first one arrived
RESEND_SECONDS = 15.0  # the wait for such a packet
LATE_SECONDS, QUEUE_SECONDS = 8.0, 60.0  # a check that takes longer is waiting for its turn; when it is abandoned
# Packets that were queued before a verdict took effect get the same verdict. It is kept for up to twice these limits.
RECENT_SECONDS, MAX_RECENT = 2.0, 4096
SAME_CONNECTION_BYTES = 1 << 16  # a sequence number further away belongs to a new connection with the same ports
KEY_BYTES = 12  # of a flow key
MAX_SERVERS = 4096
HTTPS_PORT = 443
WATCH = 1 << 32  # added to a copy's mark if the rules have decided, and only the name is wanted
NO_VERDICT = 0  # the packet mark that leaves a connection undecided


@lru_cache(1024)
def _identity(name: str, is_foreign: bool) -> tuple[int, bytes]:
    return egress.tag_of(name), fingerprint.of(name, is_foreign)


class Kernel(Protocol):
    """The actions of netfilter.Netfilter."""

    def release(self, ticket: Ticket, mark: int) -> None: ...
    def reset(self, ticket: Ticket, replacement: bytes) -> None: ...
    def drop(self, ticket: Ticket) -> None: ...
    def set_mark(self, key: bytes, protocol: int, mark: int, labels: bytes) -> None: ...


class Reports(Protocol):
    """The methods of reporter.Reporter."""

    def add(self, decision: Decision, source_port: int) -> None: ...
    def identify(self, decision: Decision, source_port: int) -> None: ...


class Flow:
    """An undecided connection.

    key: its flow key. The protocol follows if only the address is in question.
    mark: that of its latest packet, with the question, the policy's ID and the routing mark.
    greeting: a held packet of the server, and the reset that can replace it.
    claims: the address checks that it waits for.
    results: those that have ended.
    is_held: its data has tickets, so the client retransmits what is dropped.
    """

    __slots__ = (
        "began", "charged", "claims", "greeting", "is_held", "is_late", "key", "mark", "name", "origin", "results",
        "stream", "tickets",
    )  # fmt: skip

    def __init__(self, key: bytes, mark: int, now: float) -> None:
        self.key, self.mark, self.began = key, mark, now
        self.stream: Stream | None = None
        self.tickets: list[Ticket] = []
        self.greeting: tuple[Ticket, bytes] | None = None
        self.charged = self.origin = 0
        self.name = ""
        self.claims: tuple[Claim, ...] = ()
        self.results: Mapping[Claim, Result] = {}
        self.is_held = self.is_late = False

    @property
    def source_port(self) -> int:
        return self.key[8] << 8 | self.key[9]

    def decision(self, reason: str) -> Decision:
        key = self.key
        protocol = key[KEY_BYTES] if len(key) > KEY_BYTES else packet.TCP
        return Decision(key[:4], key[4:8], protocol, key[10] << 8 | key[11], self.name, reason)


class Inspector:
    """The undecided connections.

    overflows: the number of packets that exceeded their client's budget.
    late: the number of packets that waited for LATE_SECONDS.
    lost_at: when a packet may last have been dropped on its way here. The caller also sets it.
    """

    def __init__(self, policy: Policy, verifier: Verifier, kernel: Kernel, reports: Reports) -> None:
        self.policy = policy
        self.flows: dict[bytes, Flow] = {}
        self.budget = Budget()
        self.overflows = self.late = 0
        self.lost_at = float("-inf")
        self._verifier, self._kernel, self._reports = verifier, kernel, reports
        self._waiting: dict[Claim, dict[bytes, Flow]] = {}
        self._recent: dict[bytes, tuple[int, int]] = {}  # flow key -> sequence number, packet mark
        self._older: dict[bytes, tuple[int, int]] = {}
        self._rotated = 0.0
        self._servers: dict[bytes, str] = {}  # a name that was recently accepted at each address

    def receive(self, raw: bytes, mark: int, ticket: Ticket | None, now: float) -> None:
        """Process one packet. If it is dropped, its sender retransmits it."""
        question = mark & egress.QUESTION_MASK
        handler = self._data if not question else self._greeting if question == egress.GREETING else self._address
        if not handler(raw, mark, ticket, now) and ticket:
            self._kernel.drop(ticket)

    def resume(self, now: float) -> None:
        """Continue with the connections whose checks have ended. The policy may have changed meanwhile."""
        while self._verifier.finished:
            claim, result = self._verifier.finished.pop()
            for flow in list(self._waiting.get(claim, {}).values()):
                flow.results = {**flow.results, claim: result}
                self._evaluate(flow, now)

    def expire(self, now: float) -> None:
        """End the waits that have lasted too long. A connection is not refused for what overload may have caused."""
        for flow in list(self.flows.values()):
            age = now - flow.began
            if not flow.claims:
                self._expire_unnamed(flow, age, now)
            elif age >= QUEUE_SECONDS:
                self._discard(flow, now)
            elif age >= LATE_SECONDS and not flow.is_late:
                flow.is_late = True
                self.late += len(flow.tickets) or 1
        if now - self._rotated >= RECENT_SECONDS:
            self._rotate(now)

    def _expire_unnamed(self, flow: Flow, age: float, now: float) -> None:
        stream = flow.stream
        may_lack_data = flow.is_held and self.lost_at >= flow.began - LOSS_SECONDS
        if may_lack_data and stream and stream.protocol and age >= START_SECONDS:
            self._pass_start(flow)
        if age < (GREETING_SECONDS if stream is None else NAME_SECONDS if stream.protocol else START_SECONDS):
            return
        if stream is None or not may_lack_data:
            self._evaluate(flow, now)
        elif stream.has_start():
            if not stream.protocol or age >= RESEND_SECONDS:
                self._evaluate(flow, now)
        elif age >= RESEND_SECONDS:
            self._discard(flow, now)

    def _pass_start(self, flow: Flow) -> None:
        """Let an incomplete message pass if its client may reach that server anyway, under a listed name.

        After a timeout, TCP resends the segment with the name only once the server has acknowledged the earlier ones.
        """
        client, server, _protocol, port, *_rest = flow.decision("")
        if self.policy.for_client(client).allows(self._servers.get(server, ""), port):
            while flow.tickets:
                self._kernel.release(flow.tickets.pop(0), NO_VERDICT)

    def _data(self, raw: bytes, mark: int, ticket: Ticket | None, now: float) -> bool:
        """Add a client's segment to its connection. Like the next two methods, return whether the ticket was taken."""
        segment = packet.segment(raw)
        if segment is None:
            return False
        key, sequence, data = segment
        recent = self._recent.get(key) or self._older.get(key)
        # A monitored upload is not held back, so its copies can be any distance ahead.
        if recent and (
            abs(distance(sequence, recent[0])) < SAME_CONNECTION_BYTES or not (ticket or starts_message(data))
        ):
            if ticket and recent[1]:
                self._kernel.release(ticket, recent[1])
            return bool(recent[1])
        flow = self.flows.get(key)
        if flow and flow.stream and abs(distance(sequence, flow.origin)) >= SAME_CONNECTION_BYTES:
            if not ticket:
                return False
            self._discard(flow, now)
            flow = None
        if flow is None:
            flow = self.flows[key] = Flow(key, mark, now)
        if flow.claims:
            return self._hold(flow, ticket, len(data), now)
        if flow.stream is None:
            flow.stream, flow.origin = Stream(sequence), sequence
        flow.mark, flow.is_held = mark, bool(ticket)
        if ticket:
            flow.tickets.append(ticket)
        name = flow.stream.add(sequence, data, MAX_BYTES if ticket else FIRST_BURST_BYTES)
        if name is not None or not (flow.stream.protocol or self._needs_name(flow, now)):
            flow.name = name or ""
            self._evaluate(flow, now)
        self._keep_or_discard(flow, len(data), now)
        return True

    def _greeting(self, raw: bytes, mark: int, ticket: Ticket | None, now: float) -> bool:
        """Process a server's data. If the client has sent none, it is waiting for this, and will send no name."""
        segment = packet.segment(raw)
        key = packet.reverse(segment[0]) if segment else b""
        if not key or key in self.flows or key in self._recent or key in self._older:
            return False
        flow = self.flows[key] = Flow(key, mark, now)
        if ticket:
            flow.greeting = ticket, packet.as_reset(raw)
        if not self._needs_name(flow, now):
            self._evaluate(flow, now)
        self._keep_or_discard(flow, 0, now)
        return True

    def _address(self, raw: bytes, mark: int, ticket: Ticket | None, now: float) -> bool:
        """Process a packet to a port on which names are allowed by address."""
        key = packet.flow_key(raw)
        if key is None:
            return False
        key += raw[9:10]
        if key in self.flows:
            return self._hold(self.flows[key], ticket, len(raw), now)
        flow = self.flows[key] = Flow(key, mark, now)
        if ticket:
            flow.tickets.append(ticket)
        self._evaluate(flow, now)
        self._keep_or_discard(flow, len(raw), now)
        return True

    def _needs_name(self, flow: Flow, now: float) -> bool:
        """Return whether the verdict depends on a name, as far as is known."""
        if flow.mark & WATCH:
            return False
        claim = self._address_claim(flow)
        result = claim and self._verifier.result(flow.key[:4], claim, now)
        return not (result and result[1])

    def _hold(self, flow: Flow, ticket: Ticket | None, size: int, now: float) -> bool:
        if ticket and self._charge(flow, size, now):
            flow.tickets.append(ticket)
            return True
        return False

    def _keep_or_discard(self, flow: Flow, size: int, now: float) -> None:
        """Charge a packet only if it has to wait, so that a full budget does not block known names."""
        if flow.key in self.flows:
            names = sum(len(claim.names) for claim in flow.claims)
            if not self._charge(flow, size + names * NAME_OVERHEAD, now):
                self._discard(flow, now)

    def _charge(self, flow: Flow, size: int, now: float) -> bool:
        if self.budget.take(flow.key[:4], size + PACKET_OVERHEAD):
            flow.charged += size + PACKET_OVERHEAD
            return True
        self.overflows += 1
        self.lost_at = now
        return False

    def _address_claim(self, flow: Flow) -> Claim | None:
        if not self.policy.resolved:
            return None
        client, server, protocol, port, *_rest = flow.decision("")
        names = self.policy.resolved_for(client, protocol, port)
        return Claim(names, server, 0, "") if names else None

    def _evaluate(self, flow: Flow, now: float) -> None:
        """Decide a connection by its name or its address, or start the checks that this requires."""
        if flow.mark & WATCH:
            self._identify(flow, now)
            return
        key, policy = flow.key, self.policy
        client, port = key[:4], key[10] << 8 | key[11]
        rules = policy.for_client(client)
        claims: tuple[Claim, ...] = ()
        if not (service := rules.allows(flow.name, port)):
            by_question = {egress.OPENING: PORT, egress.REVIEW: REVOKED if policy.enforces else PORT}
            reason = NOT_LISTED if flow.name else by_question.get(flow.mark & egress.QUESTION_MASK, NO_NAME)
        elif not service.is_verified:
            reason = NAME
        else:
            tls_port = port if flow.stream and flow.stream.protocol == "tls" else HTTPS_PORT
            # A shared client uses whichever egress IP is active here.
            source = policy.marked_sources.get(flow.mark & egress.ROUTING_MASK, rules.source)
            claim = Claim((flow.name,), key[4:8], tls_port if policy.accepts_certificates else 0, source)
            result = flow.results.get(claim) or self._verifier.result(client, claim, now)
            reason, claims = (result[0], ()) if result else ("", (claim,))
        if reason not in ALLOWING and (other := self._address_claim(flow)):
            result = flow.results.get(other) or self._verifier.result(client, other, now)
            if result is None:
                claims = tuple({*claims, other})
            elif result[1]:
                flow.name, reason, claims = result[1], ADDRESS, ()
            elif result[0] == UNVERIFIED and not flow.name:
                reason = UNVERIFIED
        if claims:
            self._wait_for(flow, claims, now)
        elif reason in ALLOWING or not self._leave_to_rules(flow, now):
            self._decide(flow, reason, now)

    def _leave_to_rules(self, flow: Flow, now: float) -> bool:
        """Spare a connection that began under other lists, if the loaded rules may allow it. Return whether it did."""
        is_stale = flow.mark & egress.POLICY_MASK != self.policy.id
        if is_stale and flow.tickets:
            self._discard(flow, now)
            return True
        if (is_stale or flow.stream is None) and len(flow.key) == KEY_BYTES:
            # The rules compare only a client's packets with the networks.
            client, server, protocol, port, *_rest = flow.decision("")
            lists = self.policy.for_client(client).lists
            if any(each.network_entry(IPv4Address(server), protocol, port) for each in lists):
                self._identify(flow, now)
                return True
        return False

    def _wait_for(self, flow: Flow, claims: tuple[Claim, ...], now: float) -> None:
        for claim in flow.claims:
            if claim not in claims:
                del self._waiting[claim][flow.key]
                if not self._waiting[claim]:
                    del self._waiting[claim]
                    self._verifier.withdraw(claim)
        flow.claims = claims
        for claim in claims:
            self._waiting.setdefault(claim, {})[flow.key] = flow
            self._verifier.request(flow.key[:4], claim, now)

    def _forget(self, flow: Flow, now: float) -> None:
        del self.flows[flow.key]
        if flow.claims:
            self._wait_for(flow, (), now)
        if flow.charged:
            self.budget.release(flow.key[:4], flow.charged)

    def _discard(self, flow: Flow, now: float) -> None:
        """Drop a connection's packets without a verdict."""
        self._forget(flow, now)
        for ticket in flow.tickets:
            self._kernel.drop(ticket)
        if flow.greeting:
            self._kernel.drop(flow.greeting[0])

    def _identify(self, flow: Flow, now: float) -> None:
        """Tag a connection that the rules have let pass. Newer rules must review it."""
        self._discard(flow, now)
        tag, labels = _identity(flow.name, False) if flow.name else (egress.UNNAMED, b"")
        revision = self.policy.revision if flow.mark & egress.POLICY_MASK == self.policy.id else 0
        self._kernel.set_mark(flow.key, packet.TCP, tag | revision, labels)
        self._remember(flow.key, flow.origin, NO_VERDICT, now)
        if flow.name:
            self._reports.identify(flow.decision(PORT), flow.source_port)

    def _decide(self, flow: Flow, reason: str, now: float) -> None:
        self._forget(flow, now)
        decision = flow.decision(reason)
        mark = self._allow(flow, decision.protocol) if reason in ALLOWING else self._refuse(flow, reason)
        if reason in ALLOWING and reason != NAME:
            if len(self._servers) >= MAX_SERVERS:
                self._servers.clear()
            self._servers[decision.server] = flow.name
        if len(flow.key) == KEY_BYTES:
            self._remember(flow.key, flow.origin, mark if flow.stream else NO_VERDICT, now)
        elif reason == ADDRESS and not flow.tickets:
            self._remember(flow.key[:KEY_BYTES], 0, NO_VERDICT, now)  # copies of its data must not replace the tag
        self._reports.add(decision, flow.source_port)

    def _allow(self, flow: Flow, protocol: int) -> int:
        tag, labels = _identity(flow.name, False)
        mark, revision = egress.ALLOW | tag, self.policy.revision
        # With the conntrack mark set first, the rules cause no second replication event. However, a first packet's
        # entry exists only after the verdict, and the rules of an earlier release leave no room for labels.
        is_first = flow.mark & egress.QUESTION_MASK == egress.OPENING
        if not is_first and (revision or not flow.tickets):
            self._kernel.set_mark(flow.key, protocol, tag | revision, labels if revision else b"")
        for ticket in flow.tickets:
            self._kernel.release(ticket, mark)
        if flow.greeting:
            self._kernel.release(flow.greeting[0], mark)
        if is_first:
            self._kernel.set_mark(flow.key, protocol, tag | revision, labels)
        return mark

    def _refuse(self, flow: Flow, reason: str) -> int:
        mark = egress.REFUSE_UNLISTED if reason == NOT_LISTED else egress.REFUSE
        if flow.greeting:
            self._kernel.reset(*flow.greeting)
        for ticket in flow.tickets:
            self._kernel.release(ticket, mark)
        policy = self.policy
        if len(flow.key) > KEY_BYTES or (policy.enforces and (flow.tickets or flow.greeting)):
            return mark
        if policy.enforces:  # no packet is held, so the next one gets the reset
            self._kernel.set_mark(flow.key, packet.TCP, egress.UNNAMED, b"")
        else:
            tag, labels = _identity(flow.name, reason == FOREIGN_ADDRESS) if flow.name else (egress.UNNAMED, b"")
            self._kernel.set_mark(flow.key, packet.TCP, tag | policy.revision, labels if policy.revision else b"")
        return NO_VERDICT

    def _remember(self, key: bytes, origin: int, mark: int, now: float) -> None:
        if len(self._recent) >= MAX_RECENT:
            self._rotate(now)
        self._recent[key] = origin, mark

    def _rotate(self, now: float) -> None:
        self._older, self._recent, self._rotated = self._recent, {}, now
