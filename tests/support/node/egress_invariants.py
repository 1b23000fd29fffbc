# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invariants that hold for any bytes from the network. The property tests and tests/fuzz/egress.py check them."""

from __future__ import annotations

import contextlib

from _evernat_core import egress
from evernat.egress import dns, http, packet, seen, tls
from evernat.egress.decision import FOREIGN_ADDRESS
from evernat.egress.inspector import QUEUE_SECONDS, Inspector
from evernat.egress.names import Incomplete
from evernat.egress.verifier import Verifier
from tests.support.node.egress_samples import SERVER, policy, tcp

POLICY = policy("api.example", "*.files.example")


class Bench:
    """An inspector with a fake kernel. `verdicts` maps each ticket to its mark, or to None if it was dropped."""

    def __init__(self):
        self.lookups, self.probes, self.decisions, self.marks, self.verdicts, self.sent = [], [], [], [], {}, 0
        self.add = self.identify = lambda decision, _source_port: self.decisions.append(decision)
        self.verifier = Verifier(lambda name, _now: self.lookups.append(name), self.probes.append)
        self.inspector = Inspector(POLICY, self.verifier, self, self)

    def send(self, raw, now=0.0, question=egress.DATA):
        self.sent += 1
        self.inspector.receive(raw, question, self.sent, now)
        return self.sent

    def answer(self, addresses=(SERVER,), certificate=FOREIGN_ADDRESS, now=0.0):
        """End all lookups, which fail if `addresses` is None, and all probes unless `certificate` is None."""
        while self.lookups or (self.probes and certificate):
            if self.lookups:
                answer = None if addresses is None else dns.Answer(frozenset(addresses))
                self.verifier.answered(self.lookups.pop(0), answer, now)
            else:
                self.verifier.probed(self.probes.pop(0), certificate, now)
            self.inspector.resume(now)

    def reset(self, ticket, replacement):
        self.release(ticket, egress.RESET)

    def release(self, ticket, mark):
        assert ticket not in self.verdicts
        self.verdicts[ticket] = mark

    def drop(self, ticket):
        self.release(ticket, None)

    def set_mark(self, key, protocol, mark, labels):
        self.marks.append(mark)


def parsed(parser, data):
    try:
        return parser.server_name(data)
    except Incomplete:
        return None


def check_parsers(data, cut):
    """A name is printable, and more data never changes a result."""
    for parser in (tls, http):
        name = parsed(parser, data)
        assert set(name or "") <= set("abcdefghijklmnopqrstuvwxyz0123456789._-")
        assert parsed(parser, data[:cut]) in (None, name)
    query = dns.query("a.example", b"id")
    for response in (data, b"id\x81\x80\0\1\0\2" + query[8:] + data):
        with contextlib.suppress(ValueError, dns.Truncated):
            assert {len(each) for each in dns.parse(query, response).addresses} <= {4}


def check_inspector(data, pieces):
    """Each packet gets one verdict, only listed names pass, and no state remains. `pieces` are (offset, length)."""
    bench = Bench()
    packet.endpoints(data)
    for question in (egress.DATA, egress.GREETING, egress.OPENING):
        bench.send(data, question=question)
    for offset, length in [*pieces, (0, len(data))]:
        bench.send(tcp(data[offset : offset + length], sequence=offset - 50))
    bench.answer()
    bench.inspector.expire(QUEUE_SECONDS)
    assert len(bench.verdicts) == bench.sent
    assert (bench.inspector.flows, bench.inspector.budget.used) == ({}, 0)
    names = [each.name for each in bench.decisions]
    listed = [egress.ALLOW | egress.tag_of(n) for n in names if n == "api.example" or n.endswith(".files.example")]
    assert set(bench.verdicts.values()) <= {None, egress.RESET, egress.REFUSE, egress.REFUSE_UNLISTED, *listed}
    record = seen.Seen()
    for decision in bench.decisions:
        record.add(decision, "", 1, 0)
    assert all(map(seen.parse_row, record.lines()))
