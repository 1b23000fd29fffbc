# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verdicts, timeouts and fairness between clients."""

from __future__ import annotations

import pytest

from _evernat_core import egress
from evernat.egress import budget, dns, inspector, lookups, packet, probes, verifier
from evernat.egress.decision import CERTIFICATE, NO_NAME, UNVERIFIED
from tests.support.node.egress_invariants import Bench
from tests.support.node.egress_samples import OTHER_CLIENT, REVISION, SERVER, hello, policy, tcp

HELLO = hello(b"api.example")
ALLOWED = egress.ALLOW | egress.tag_of("api.example")


@pytest.fixture
def bench():
    return Bench()


@pytest.mark.parametrize(
    ("addresses", "mark", "seconds"),
    [
        ([SERVER], ALLOWED, lookups.REMEMBER_SECONDS + verifier.GRACE_SECONDS),
        ([], egress.REFUSE, verifier.FOREIGN_SECONDS),
    ],
)
def test_connections_share_a_check_until_it_expires(bench, addresses, mark, seconds):
    bench.send(tcp(HELLO, port=1))
    bench.send(tcp(HELLO, port=2))
    assert (len(bench.lookups), bench.verdicts) == (1, {})
    bench.answer(addresses)
    bench.send(tcp(HELLO, port=3), seconds - 1)
    bench.send(tcp(HELLO, port=4), seconds)
    assert (len(bench.lookups), bench.verdicts) == (1, {1: mark, 2: mark, 3: mark})


@pytest.mark.parametrize(("addresses", "mark"), [(None, ALLOWED), ([], egress.REFUSE)])
def test_only_an_answer_ends_the_grace_period(bench, addresses, mark):
    bench.send(tcp(HELLO))
    bench.answer()
    now = lookups.REMEMBER_SECONDS
    assert bench.verdicts[bench.send(tcp(HELLO, port=1), now)] == ALLOWED
    bench.answer(addresses, now=now)
    assert bench.verdicts[bench.send(tcp(HELLO, port=2), now)] == mark


def test_one_lookup_serves_all_addresses_of_a_name(bench):
    servers = [bytes([192, 0, 2, last]) for last in range(3)]
    for server in servers[:2]:
        bench.send(tcp(HELLO).replace(SERVER, server))
    assert bench.lookups == ["api.example"]
    bench.answer(servers)
    bench.send(tcp(HELLO).replace(SERVER, servers[2]))
    assert list(bench.verdicts.values()) == [ALLOWED] * 3


def test_varying_answers_are_sampled_at_a_limited_rate_and_not_forever(bench):
    bench.inspector.policy = policy("api.example", verify="dns")
    bench.send(tcp(HELLO))
    count = 0
    for now in (0.0, 0.5, 1.0, 1.5):
        bench.verifier.tick((), now)
        while bench.lookups:
            count += 1
            bench.verifier.answered(bench.lookups.pop(), dns.Answer(frozenset([count.to_bytes(4, "big")])), now)
        assert count <= 1 + lookups.REPEATS * (1 + now)
    bench.inspector.resume(now)
    assert (count, bench.verdicts) == (verifier.MAX_ANSWERS, {1: egress.REFUSE})


def test_dns_and_the_certificate_do_not_wait_for_each_other(bench):
    bench.send(tcp(hello(b"silent-server.files.example"), port=1))
    bench.answer([], None)
    bench.send(tcp(hello(b"silent-dns.files.example"), port=2))
    bench.verifier.tick((), verifier.HEDGE_SECONDS)
    assert (len(bench.lookups), len(bench.probes)) == (2, 2)


def test_names_that_are_allowed_by_address_are_refreshed(bench):
    bench.inspector.policy = policy("api.example tcp/443")
    for now, addresses, count in ((0, [SERVER], 1), (59, [], 0), (60, [], 1)):
        bench.verifier.tick(["api.example"], now)
        assert len(bench.lookups) == count
        bench.answer(addresses, now=now)
    assert bench.verdicts[bench.send(tcp(b""), 61, egress.OPENING)] == ALLOWED


def test_a_dead_domain_leaves_lookups_for_others(bench):
    for port in range(lookups.MAX_RUNNING):
        bench.send(tcp(hello(b"n%d.files.example" % port), port=port))
    bench.send(tcp(HELLO))
    assert bench.lookups[lookups.MAX_PER_DOMAIN :] == ["api.example"]


def test_an_unlisted_name_causes_no_dns_query(bench):
    bench.send(tcp(hello(b"secret.bad.example")))
    assert (bench.lookups, bench.verdicts) == ([], {1: egress.REFUSE_UNLISTED})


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
    ],
    ids=["start", "name"],
)
def test_every_wait_ends(bench, data, seconds, reason):
    bench.send(tcp(data))
    bench.inspector.expire(seconds - 0.1)
    assert not bench.verdicts
    bench.inspector.expire(seconds)
    bench.answer()
    assert (bench.verdicts, [each.reason for each in bench.decisions]) == ({1: egress.REFUSE}, [reason])


def test_a_check_without_any_response_is_unverified(bench):
    bench.send(tcp(HELLO))
    bench.answer(None, UNVERIFIED)
    assert (bench.verdicts, bench.decisions[0].reason) == ({1: egress.REFUSE}, UNVERIFIED)


def test_after_a_loss_the_first_segment_is_awaited(bench):
    bench.inspector.lost_at = 0
    for port in (1, 2):
        bench.send(tcp(HELLO[50:], 1050, port))
    bench.inspector.expire(inspector.RESEND_SECONDS - 1)
    bench.send(tcp(HELLO[:50], port=1))
    bench.answer()
    bench.inspector.expire(inspector.RESEND_SECONDS)
    assert bench.verdicts == {1: ALLOWED, 2: None, 3: ALLOWED}


def test_after_a_loss_only_a_listed_server_gets_the_data_before_the_name(bench):
    bench.send(tcp(HELLO))
    bench.answer()
    bench.inspector.lost_at = 0
    unlisted = hello(b"bad.example")
    bench.send(tcp(unlisted[:50], port=1))
    bench.send(tcp(unlisted[:50], port=2).replace(SERVER, bytes([192, 0, 2, 66])))
    bench.inspector.expire(inspector.NAME_SECONDS)
    bench.send(tcp(unlisted[50:], 1050, port=1))
    assert bench.verdicts == {1: ALLOWED, 2: inspector.NO_VERDICT, 4: egress.REFUSE_UNLISTED}


def test_losses_do_not_make_a_client_without_a_name_hang(bench):
    bench.inspector.lost_at = 0
    for now in (0, 0.2, 0.6):
        bench.send(tcp(b"\0"), now)
    bench.inspector.expire(inspector.START_SECONDS)
    assert list(bench.verdicts.values()) == [egress.REFUSE] * 3


def test_monitor_mode_reports_a_name_beyond_the_first_burst(bench):
    bench.inspector.receive(tcp(hello(b"api.example", padding=16000)), egress.DATA, None, 0)
    assert bench.decisions[0].reason == NO_NAME


def test_a_monitored_upload_is_tagged_and_reported_once(bench):
    for sequence, data in ((0, HELLO), (10**6, b"body")):
        bench.inspector.receive(tcp(data, sequence), egress.DATA, None, 0)
    bench.answer()
    bench.inspector.receive(tcp(b"body", 10**7), egress.DATA, None, 0)
    bench.inspector.expire(100)
    assert bench.marks == [egress.tag_of("api.example") | REVISION]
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
    bench.answer([], None)
    assert len(bench.probes) == 26
    bench.send(tcp(HELLO, client=OTHER_CLIENT))
    bench.answer([], None)
    assert bench.probes[-1].names == ("api.example",)
    bench.verifier.tick((), 1)
    bench.answer([], CERTIFICATE, 1)
    assert [each.reason for each in bench.decisions] == [CERTIFICATE] * 101


def test_checks_are_limited_and_abandoned_ones_never_start(bench):
    for last in range(100):
        bench.send(tcp(hello(b"a.n%d.files.example" % last), client=bytes([10, 9, 9, last])))
    bench.answer([], None)
    bench.inspector.expire(inspector.LATE_SECONDS)
    assert (bench.inspector.late, bench.verdicts) == (100, {})
    bench.inspector.expire(inspector.QUEUE_SECONDS)
    bench.verifier.probed(bench.probes[0], CERTIFICATE, 100)
    assert (len(bench.probes), set(bench.verdicts.values()), bench.decisions) == (probes.WORKERS, {None}, [])


def test_failed_checks_do_not_displace_proofs(bench, monkeypatch):
    monkeypatch.setattr(verifier, "MAX_RESULTS", 4)
    bench.send(tcp(HELLO))
    bench.answer([], CERTIFICATE)
    for port in range(10):
        bench.send(tcp(hello(b"n%d.files.example" % port), port=port))
    bench.answer([])
    assert bench.verdicts.get(bench.send(tcp(HELLO, port=99))) == ALLOWED


def test_a_slow_server_leaves_several_threads_for_its_clients_other_names(bench):
    for name, total in ((b"slow.files.example", 22), (b"api.example", 29)):
        for last in range(40):
            bench.send(tcp(hello(name), port=total).replace(SERVER, bytes([192, 0, 2, last])))
        bench.answer([], None)
        assert len(bench.probes) == total


def test_a_scan_of_a_port_with_many_names_uses_up_its_clients_budget(bench):
    bench.inspector.policy = policy(*(f"n{number}.example tcp/443" for number in range(200)))
    for last in range(100):
        bench.send(tcp(b"").replace(SERVER, bytes([192, 0, 2, last])), question=egress.OPENING)
    assert len(bench.inspector.flows) == 100 - bench.inspector.overflows < 70


def test_a_packet_of_other_rules_is_not_refused(bench):
    bench.send(tcp(hello(b"bad.example")), question=egress.DATA | egress.TAG_STEP)
    assert (bench.verdicts, bench.decisions) == ({1: None}, [])


@pytest.mark.parametrize(("networks", "verdict"), [(["192.0.2.0/24"], None), ([], egress.RESET)])
def test_a_response_can_overtake_the_copy_of_its_request_when_enforcement_begins(bench, networks, verdict):
    group = {"group": "all", "clients": ["10.0.0.0/8"], "names": [], "networks": networks}
    bench.inspector.policy = policy(groups=[group])
    request = tcp(HELLO)
    bench.send(request[:12] + packet.reverse(request[12:24]) + request[24:], question=egress.GREETING)
    bench.inspector.receive(request, egress.DATA | egress.TAG_STEP, None, 0)
    assert (bench.verdicts, bench.marks) == ({1: verdict}, [egress.tag_of("api.example")] * len(networks))
