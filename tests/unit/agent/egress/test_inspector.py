# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verdicts, timeouts and fairness between clients."""

from __future__ import annotations

import pytest

from _evernat_core import egress
from evernat.egress import budget, inspector, verifier
from evernat.egress.decision import DNS, FOREIGN_ADDRESS, NO_NAME, UNVERIFIED

from .invariants import Bench
from .samples import OTHER_CLIENT, hello, policy, tcp

HELLO = hello(b"api.example")
ALLOWED = egress.ALLOW | egress.tag_of("api.example")


@pytest.fixture
def bench():
    return Bench()


@pytest.mark.parametrize(
    ("reason", "mark", "seconds"),
    [(DNS, ALLOWED, verifier.PROVEN_SECONDS), (FOREIGN_ADDRESS, egress.REFUSE, verifier.FOREIGN_SECONDS)],
)
def test_connections_share_a_check_until_it_expires(bench, reason, mark, seconds):
    bench.send(tcp(HELLO, port=1))
    bench.send(tcp(HELLO, port=2))
    assert (len(bench.checks), bench.verdicts) == (1, {})
    bench.answer(reason)
    bench.send(tcp(HELLO, port=3), seconds - 1)
    bench.send(tcp(HELLO, port=4), seconds)
    assert (len(bench.checks), bench.verdicts) == (1, {1: mark, 2: mark, 3: mark})


def test_an_unlisted_name_causes_no_dns_query(bench):
    bench.send(tcp(hello(b"secret.bad.example")))
    assert (bench.checks, bench.verdicts) == ([], {1: egress.REFUSE_UNLISTED})


def test_a_trailing_packet_shares_the_verdict_but_a_new_connection_does_not(bench):
    bench.send(tcp(HELLO[:50], 999, flags=2))  # TCP Fast Open
    bench.send(tcp(HELLO[50:], 1050))
    bench.answer()
    bench.send(tcp(b"rest", 1000 + len(HELLO)))
    bench.send(tcp(hello(b"bad.example"), 10**6))
    assert list(bench.verdicts.values()) == [ALLOWED] * 3 + [egress.REFUSE_UNLISTED]
    assert len(bench.decisions) == 2


def test_a_name_that_is_removed_during_its_check_is_refused(bench):
    bench.send(tcp(HELLO))
    bench.inspector.policy = policy()
    bench.answer()
    assert bench.verdicts == {1: egress.REFUSE_UNLISTED}


@pytest.mark.parametrize(
    ("data", "seconds", "reason"),
    [
        (b"\0", inspector.START_SECONDS, NO_NAME),
        (HELLO[:50], inspector.NAME_SECONDS, NO_NAME),
        (HELLO, inspector.VERIFY_SECONDS, UNVERIFIED),
    ],
    ids=["start", "name", "check"],
)
def test_every_wait_ends(bench, data, seconds, reason):
    bench.send(tcp(data))
    bench.inspector.expire(seconds - 0.1)
    assert not bench.verdicts
    bench.inspector.expire(seconds)
    bench.answer()
    assert (bench.verdicts, [each.reason for each in bench.decisions]) == ({1: egress.REFUSE}, [reason])


def test_a_monitored_upload_is_tagged_and_reported_once(bench):
    for sequence, data in ((0, HELLO), (10**6, b"body")):
        bench.inspector.receive(tcp(data, sequence), None, 0)
    bench.answer()
    bench.inspector.receive(tcp(b"body", 10**7), None, 0)
    bench.inspector.expire(100)
    assert bench.marks == [egress.tag_of("api.example") | egress.MONITOR_REVISION]
    assert (len(bench.decisions), bench.verdicts) == (1, {})


def test_clients_with_unfinished_messages_leave_room_for_others(bench):
    for last in range(10):
        for port in range(300):
            bench.send(tcp(bytes(9000), port=port, client=bytes([10, 9, 9, last])))
    assert bench.inspector.overflows == len(bench.verdicts) > 0
    assert bench.inspector.budget.used <= budget.TOTAL_BYTES
    ticket = bench.send(tcp(hello(b"api.example", padding=12000)))
    bench.answer()
    assert bench.verdicts[ticket] == ALLOWED


def test_slow_checks_of_one_client_do_not_delay_another(bench):
    for port in range(100):
        bench.send(tcp(hello(b"n%d.files.example" % port), port=port))
    assert len(bench.checks) == verifier.WORKERS_PER_CLIENT
    bench.send(tcp(hello(b"n99.files.example"), client=OTHER_CLIENT))
    assert bench.checks[-1].name == "n99.files.example"
    bench.answer()
    assert [each.reason for each in bench.decisions] == [DNS] * 101


def test_checks_are_limited_and_abandoned_ones_never_start(bench):
    for last in range(100):
        bench.send(tcp(hello(b"n%d.files.example" % last), client=bytes([10, 9, 9, last])))
    bench.inspector.expire(100)
    bench.inspector.verified(bench.checks[0], DNS, 100)
    assert len(bench.checks) == verifier.WORKERS


def test_failed_checks_do_not_displace_proofs(bench, monkeypatch):
    monkeypatch.setattr(verifier, "MAX_RESULTS", 4)
    bench.send(tcp(HELLO))
    bench.answer()
    for port in range(10):
        bench.send(tcp(hello(b"n%d.files.example" % port), port=port))
    bench.answer(FOREIGN_ADDRESS)
    assert bench.verdicts.get(bench.send(tcp(HELLO, port=99))) == ALLOWED
