# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What must hold for any bytes from the network. The property tests and tests/fuzz/egress.py both check it."""

from __future__ import annotations

from _evernat_core import egress
from evernat.egress import http, packet, seen, tls
from evernat.egress.decision import DNS
from evernat.egress.inspector import VERIFY_SECONDS, Inspector
from evernat.egress.names import Incomplete
from evernat.egress.verifier import Verifier

from .samples import policy, tcp

POLICY = policy("api.example", "*.files.example")


class Bench:
    """An inspector with a fake kernel. `verdicts` maps each ticket to its mark, or to None if it was dropped."""

    def __init__(self):
        self.checks, self.decisions, self.marks, self.verdicts, self.sent = [], [], [], {}, 0
        self.inspector = Inspector(POLICY, Verifier(self.checks.append), self, self.decisions.append)

    def send(self, raw, now=0.0):
        self.sent += 1
        self.inspector.receive(raw, self.sent, now)
        return self.sent

    def answer(self, reason=DNS, now=0.0):
        while self.checks:
            self.inspector.verified(self.checks.pop(0), reason, now)

    def release(self, ticket, mark):
        assert ticket not in self.verdicts
        self.verdicts[ticket] = mark

    def drop(self, ticket):
        self.release(ticket, None)

    def set_mark(self, key, mark):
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


def check_inspector(data, pieces):
    """Each packet gets one verdict, only listed names pass, and no state remains. `pieces` are (offset, length)."""
    bench = Bench()
    packet.endpoints(data)
    bench.send(data)
    for offset, length in [*pieces, (0, len(data))]:
        bench.send(tcp(data[offset : offset + length], sequence=offset - 50))
    bench.answer()
    bench.inspector.expire(VERIFY_SECONDS)
    assert len(bench.verdicts) == bench.sent
    assert (bench.inspector.flows, bench.inspector.budget.used) == ({}, 0)
    names = [each.name for each in bench.decisions]
    listed = [egress.ALLOW | egress.tag_of(n) for n in names if n == "api.example" or n.endswith(".files.example")]
    assert set(bench.verdicts.values()) <= {None, egress.REFUSE, egress.REFUSE_UNLISTED, *listed}
    record = seen.Seen()
    for decision in bench.decisions:
        record.add(decision, "", 1, 0)
    assert all(map(seen.parse_row, record.lines()))
