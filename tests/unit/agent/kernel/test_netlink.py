# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the encoding and parsing of netlink messages."""

from __future__ import annotations

import errno
import socket
import struct
from collections.abc import Callable, Iterator
from typing import Any
from unittest.mock import Mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from evernat.kernel import netlink
from evernat.kernel.netlink import Netlink
from tests.support.node.malformed import outcome


def attribute(kind: int, value: bytes) -> bytes:
    return struct.pack("=HH", 4 + len(value), kind) + value + b"\0" * (-len(value) % 4)


def expression(name: str, data: bytes) -> bytes:
    return attribute(
        1, attribute(netlink.NFTA_EXPR_NAME, name.encode() + b"\0") + attribute(netlink.NFTA_EXPR_DATA, data)
    )


def nft_rule(address: str, nat_type: int) -> bytes:
    """As `nft ... snat to ADDRESS` is kept: load the address into a register, then nat."""
    load = attribute(1, struct.pack("!I", 1)) + attribute(2, attribute(1, socket.inet_aton(address)))
    return expression("immediate", load) + expression(
        "nat", attribute(netlink.NFTA_NAT_TYPE, struct.pack("!I", nat_type))
    )


def iptables_rule(target: str, address: str) -> bytes:
    """As `iptables -j SNAT --to-source ADDRESS` is kept by iptables-nft: struct nf_nat_range2 in a target."""
    packed = socket.inet_aton(address)
    range2 = struct.pack("=I", 1) + packed + b"\0" * 12 + packed + b"\0" * 16
    return expression("target", attribute(1, target.encode() + b"\0") + attribute(3, range2))


@pytest.mark.parametrize(
    ("expressions", "found"),
    [
        (nft_rule("10.0.1.100", 0), True),
        (nft_rule("10.0.1.100", 1), False),  # DNAT
        (nft_rule("10.0.1.101", 0), False),
        (iptables_rule("SNAT", "10.0.1.100"), True),
        (iptables_rule("DNAT", "10.0.1.100"), False),
        (iptables_rule("SNAT", "10.0.1.10"), False),
        (expression("match", b"SNAT\0" + socket.inet_aton("10.0.1.100")), False),
        (expression("cmp", socket.inet_aton("10.0.1.100")) + iptables_rule("SNAT", "10.0.1.10"), False),
        (expression("cmp", socket.inet_aton("10.0.1.100")) + nft_rule("10.0.1.101", 0), False),
        (expression("immediate", socket.inet_aton("10.0.1.100")) + nft_rule("0.0.0.80", 0), True),  # then a port
        (expression("immediate", socket.inet_aton("10.0.1.100")) + expression("payload", b""), False),
        (b"", False),
    ],
)
def test_snat_rules_are_distinguished_from_others(expressions: bytes, found: bool) -> None:
    assert netlink._is_snat(expressions, socket.inet_aton("10.0.1.100")) is found


def test_attributes_end_at_garbage() -> None:
    assert netlink.attributes(attribute(5, b"abc") + b"\0" * 8, 0) == {5: b"abc"}


def test_an_attribute_is_known_whatever_its_flags() -> None:
    assert netlink.attributes(attribute(0x8005, b"abc"), 0) == {5: b"abc"}


def test_a_route_is_read() -> None:
    head = struct.pack("=BBBBBBBBI", socket.AF_INET, 0, 0, 0, 0, 4, 0, netlink.RTN_UNICAST, 0)
    body = (
        head + attribute(netlink.RTA_TABLE, struct.pack("=I", 1000)) + attribute(netlink.RTA_OIF, struct.pack("=I", 7))
    )
    body += attribute(netlink.RTA_GATEWAY, socket.inet_aton("10.0.1.1"))
    route = netlink._route(body)
    assert (route.table, route.destination, route.prefix, route.index) == (1000, "0.0.0.0", 0, 7)
    assert (route.gateway, route.source, route.metric) == ("10.0.1.1", None, 0)


HEAD = struct.pack("=BBBBBBBBI", socket.AF_INET, 0, 0, 0, 0, 0, 0, 1, 0)


@pytest.mark.parametrize(
    ("parse", "body"),
    [
        (netlink._link, b"\0\0"),
        (netlink._link, struct.pack("=BxHiII", 0, 0, 1, 0, 0)),
        (netlink._address, b"\2"),
        (netlink._address, struct.pack("=BBBBI", 2, 32, 0, 0, 3) + attribute(netlink.IFA_LOCAL, b"\x0a")),
        (netlink._route, HEAD + attribute(netlink.RTA_TABLE, b"\1")),
        (netlink._rule, HEAD + attribute(netlink.FRA_PRIORITY, b"")),
        (netlink._generation, b"\0\0\0\0"),
    ],
)
def test_a_message_that_is_cut_short_is_an_error_of_the_kernel(parse: Callable[[bytes], object], body: bytes) -> None:
    with pytest.raises(OSError, match=r"cannot be read|wrong length"):
        netlink._each(parse, [body])


def test_this_kernel_is_read_without_privileges() -> None:
    with Netlink() as kernel:
        loopback = next(link for link in kernel.links() if link.name == "lo")
        assert loopback.mac == "00:00:00:00:00:00"
        assert kernel.routes(987654) == []
        assert kernel._socket.gettimeout() == netlink.REPLY_TIMEOUT_SECONDS
        assert any(rule.table == netlink.MAIN_TABLE and rule.plain for rule in kernel.rules())
        assert all(address.prefix <= 32 for address in kernel.addresses())


def test_the_kernels_errors_are_raised() -> None:
    with Netlink() as kernel, pytest.raises(OSError, match=r"No such device|not permitted"):
        kernel.set_link(987654, up=True)


@pytest.mark.parametrize(("code", "expected"), [(-1, 1), (-4095, 4095), (-(2**31), errno.EBADMSG), (1, errno.EBADMSG)])
def test_an_error_that_there_is_not_is_an_error_of_the_kernel(code: int, expected: int) -> None:
    with pytest.raises(OSError, match=rf"Errno {expected}\]"):
        netlink.raise_if_error(struct.pack("=i", code))


def test_an_interrupted_dump_is_asked_for_again(monkeypatch: pytest.MonkeyPatch) -> None:
    sent = []

    def answers(self: Netlink, sequence: int) -> object:
        flags = 0x10 if len(sent) < 2 else 0
        return iter([(16, flags, bytes([len(sent)])), (netlink.NLMSG_DONE, 0, b"\0\0\0\0")])

    monkeypatch.setattr(Netlink, "_send", lambda self, kind, body, flags: sent.append(kind))
    monkeypatch.setattr(Netlink, "_answers", answers)
    with Netlink() as kernel:
        assert kernel._dump(netlink.RTM_GETLINK, b"") == [b"\x02"]
    sent.clear()
    monkeypatch.setattr(netlink, "DUMP_ATTEMPTS", 1)
    with Netlink() as kernel, pytest.raises(OSError, match="changed during each"):
        kernel._dump(netlink.RTM_GETLINK, b"")


class Netfilter(Netlink):
    """A socket of netfilter's, with answers of the test's."""

    def __init__(self, answers: list[tuple[int, int, bytes]]) -> None:
        self.sent: list[int] = []
        self.answers = answers

    def __exit__(self, *exc: object) -> None:
        pass

    def _send(self, kind: int, body: bytes, flags: int) -> int:
        self.sent.append(kind)
        return 1

    def _answers(self, sequence: int) -> Iterator[tuple[int, int, bytes]]:
        return iter(self.answers)


def test_the_rulesets_generation_is_read(monkeypatch: pytest.MonkeyPatch) -> None:
    head = struct.pack("=BBH", 0, 0, 0)
    told = Netfilter([(netlink.NFT_RULES | 15, 0, head + attribute(netlink.NFTA_GEN_ID, struct.pack("!I", 4711)))])
    monkeypatch.setattr(netlink, "Netlink", lambda protocol: told)
    assert netlink.ruleset_generation() == 4711
    assert told.sent == [netlink.NFT_MSG_GETGEN]
    refused = Netfilter([(netlink.NLMSG_ERROR, 0, struct.pack("=i", -1) + b"\0" * 16)])
    monkeypatch.setattr(netlink, "Netlink", lambda protocol: refused)
    with pytest.raises(OSError, match="not permitted"):
        netlink.ruleset_generation()


CODES = st.sampled_from([-(2**31), -4096, 1]) | st.integers(-(2**31), 2**31 - 1)
ERRORS = CODES.map(lambda code: (netlink.NLMSG_ERROR, 0, struct.pack("=i", code)))


@given(st.lists(ERRORS | st.tuples(st.just(16), st.just(0), st.binary(max_size=80)), max_size=3))
def test_whatever_the_kernel_answers_is_read_or_an_error_of_its(answers: list[tuple[int, int, bytes]]) -> None:
    kernel = Netfilter([*answers, (netlink.NLMSG_DONE, 0, b"")])
    for read in (kernel.links, kernel.addresses, kernel.rules, lambda: kernel.routes(100)):
        assert isinstance(outcome(OSError, read), (list, OSError))


def number(kind: int, value: int) -> bytes:
    return attribute(kind, struct.pack("=I", value))


@pytest.mark.parametrize("chosen", [{"source": "10.0.1.100"}, {"link": "ens6"}, {"mark": 7}])
def test_a_rule_is_read_as_it_was_written(chosen: dict[str, Any]) -> None:
    rule = netlink.Rule(1000, 90, **chosen)
    body = netlink._rule_body(rule)
    assert (vars(netlink._rule(body)), body[2]) == (vars(rule), 32 if rule.source else 0)


@pytest.mark.parametrize(
    "body",
    [
        *(HEAD[:place] + b"\x10" + HEAD[place + 1 :] for place in (1, 2, 3)),  # to a network, from one, by its tos
        HEAD[:8] + struct.pack("=I", 2),  # not
        HEAD + number(netlink.FRA_TABLE, 100) + attribute(17, b"ens5\0"),  # by the outgoing link
        HEAD + number(netlink.FRA_FWMARK, 7) + number(netlink.FRA_FWMASK, 0xFFFF),
    ],
)
def test_a_rule_that_selects_other_packets_is_not_taken_for_ours(body: bytes) -> None:
    assert not vars(netlink._rule(body))["plain"]


def test_only_rules_that_lead_to_a_table_are_read_also_while_their_link_is_away() -> None:
    blackhole, detached = HEAD[:7] + b"\6" + HEAD[8:], HEAD[:8] + struct.pack("=I", 8)
    told = Netfilter([(32, 0, blackhole), (32, 0, detached), (netlink.NLMSG_DONE, 0, b"")])
    assert [rule.plain for rule in told.rules()] == [True]


@pytest.mark.parametrize(
    ("route", "scope", "flags"),
    [
        (netlink.Route(1000, "0.0.0.0", 0, netlink.RTN_BLACKHOLE, metric=9999), 0, 0),
        (netlink.Route(1000, "10.0.1.0", 24, index=3, source="10.0.1.100"), 253, 0),
        (netlink.Route(1000, "0.0.0.0", 0, index=3, gateway="10.0.1.1"), 0, 4),
    ],
)
def test_a_route_is_read_as_it_was_written(route: netlink.Route, scope: int, flags: int) -> None:
    kernel = Mock()
    Netlink.replace_route(kernel, route)
    body = kernel._request.call_args.args[1]
    assert (vars(netlink._route(body)), *struct.unpack_from("=6xBxI", body)) == (vars(route), scope, flags)


@pytest.mark.parametrize(
    ("flags", "state"), [(0, (False, False)), (0x1002, (False, False)), (1, (True, False)), (0x10001, (True, True))]
)
def test_a_link_is_read(flags: int, state: tuple[bool, bool]) -> None:
    switches = attribute(26, attribute(socket.AF_INET, attribute(1, struct.pack("=8I", *range(11, 19)))))
    link = netlink._link(struct.pack("=BxHiII", 0, 0, 3, flags, 0) + attribute(3, b"ens6\0") + switches)
    assert (link.up, link.carrier) == state
    assert link.switches == {"forwarding": 11, "send_redirects": 16, "rp_filter": 18}


@pytest.mark.parametrize("kind", [netlink.NLMSG_ERROR, netlink.NLMSG_DONE])
def test_a_dump_that_fails_is_no_empty_table(kind: int) -> None:
    with pytest.raises(PermissionError):
        Netfilter([(kind, 0, struct.pack("=i", -errno.EPERM))]).routes(100)
    assert Netfilter([(kind, 0, struct.pack("=i", -errno.ENOENT))]).routes(100) == []


def test_events_that_were_lost_end_the_wait_and_other_errors_are_raised() -> None:
    kernel = Mock(**{"_socket.recv.side_effect": [TimeoutError(), OSError(errno.ENOBUFS, ""), PermissionError()]})
    for seconds in (0.25, 0.0):
        Netlink.wait_for_event(kernel, seconds)
    assert [each.args[0] for each in kernel._socket.settimeout.call_args_list] == [0.25, 0.001]
    with pytest.raises(PermissionError):
        Netlink.wait_for_event(kernel, 0.25)


def test_the_first_counting_filter_gives_the_packet_count(monkeypatch: pytest.MonkeyPatch) -> None:
    counts = [(44, 0, bytes(20) + attribute(2, attribute(9, struct.pack("=2Q", seen, 1)))) for seen in (700, 5)]
    for filters, seen in (([], None), (counts, 700)):
        told = Netfilter([(44, 0, bytes(20)), *filters, (netlink.NLMSG_DONE, 0, b"")])
        monkeypatch.setattr(netlink, "Netlink", Mock(return_value=told))
        assert netlink.seen_by_filters("lo", netlink.INGRESS) == seen
        assert told.sent == [netlink.RTM_GETTFILTER]


def test_the_counters_of_other_tables_are_left_out(monkeypatch: pytest.MonkeyPatch) -> None:
    counted = attribute(4, attribute(2, struct.pack("!Q", 7)))
    named = [attribute(1, table) + attribute(2, name) for table, name in ((b"evernat", b"left"), (b"other", b"web"))]
    told = Netfilter([*((0, 0, bytes(4) + each + counted) for each in named), (netlink.NLMSG_DONE, 0, b"")])
    monkeypatch.setattr(netlink, "Netlink", lambda protocol: told)
    assert netlink.counters("evernat") == {"left": 7}


@pytest.fixture
def wire(monkeypatch: pytest.MonkeyPatch) -> Mock:
    """Stands for each socket. No time passes."""
    made = Mock()
    monkeypatch.setattr(socket, "socket", lambda *kind: made)
    monkeypatch.setattr(netlink, "time", Mock(monotonic=lambda: 100.0))
    return made


def result(sequence: int, code: int, kind: int = netlink.NLMSG_ERROR) -> bytes:
    return struct.pack("=IHHIIi", 20, kind, 0, sequence, 0, -code)


def test_a_socket_receives_its_groups_until_it_is_closed(wire: Mock) -> None:
    with Netlink(groups=netlink.RTMGRP_LINK):
        wire.bind.assert_called_once_with((0, netlink.RTMGRP_LINK))
    wire.close.assert_called_once()


def test_the_routes_of_one_table_are_asked_for_and_no_others_are_taken(wire: Mock) -> None:
    routes = [struct.pack("=IHHII", 36, 24, 0, 1, 0) + HEAD + number(netlink.RTA_TABLE, each) for each in (254, 100)]
    wire.recv.side_effect = [*routes, result(1, 0, netlink.NLMSG_DONE)]
    assert [route.table for route in Netlink().routes(100)] == [100]
    wire.setsockopt.assert_called_once_with(netlink.SOL_NETLINK, netlink.NETLINK_GET_STRICT_CHK, 1)
    assert wire.send.call_args.args[0].endswith(number(netlink.RTA_TABLE, 100))


def test_a_rule_is_added_once_and_each_request_gets_its_own_answer(wire: Mock) -> None:
    late, news = result(1, 0), result(2, 0, netlink.RTM_NEWRULE)
    wire.recv.side_effect = [result(1, errno.EEXIST), late + news + result(2, errno.EPERM)]
    kernel = Netlink()
    kernel.add_rule(netlink.Rule(100, 90, mark=7))
    assert struct.unpack_from("=4xHH", wire.send.call_args.args[0]) == (netlink.RTM_NEWRULE, 0x605)  # not twice
    with pytest.raises(PermissionError):
        kernel.delete_rule(netlink.Rule(100, 90, mark=7))


def test_a_request_without_an_answer_is_not_taken_for_done(wire: Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    wire.recv.return_value = result(99, 0)
    monkeypatch.setattr(netlink.time, "monotonic", Mock(side_effect=[0.0, 1.0, 60.0]))
    with pytest.raises(TimeoutError):
        Netlink().set_link(3, up=False)
