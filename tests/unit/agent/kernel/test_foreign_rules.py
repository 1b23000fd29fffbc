# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test reading foreign firewall and routing rules. watcher/checks/test_forwarding.py covers their evaluation."""

from __future__ import annotations

import struct
from unittest.mock import MagicMock, Mock

import pytest

from evernat.kernel import foreign_rules
from evernat.kernel.netlink import attribute

INET, IP, IP6 = 1, 2, 10


def chain(family: int, name: bytes, policy: int | None = None) -> bytes:
    """One with a policy is called for forwarded packets."""
    called = (
        b"" if policy is None else attribute(4, attribute(1, b"\0\0\0\2")) + attribute(5, struct.pack("!I", policy))
    )
    return bytes([family, 0, 0, 0]) + attribute(1, b"filter\0") + attribute(3, name + b"\0") + called


def rule(name: bytes, data: bytes = b"", family: int = IP, place: bytes = b"FORWARD") -> bytes:
    counts = attribute(1, attribute(1, b"counter\0"))
    does = attribute(4, counts + attribute(1, attribute(1, name + b"\0") + attribute(2, data)))
    return bytes([family, 0, 0, 0]) + attribute(1, b"filter\0") + attribute(2, place + b"\0") + does


def verdict(code: int, to: bytes = b"") -> bytes:
    said = attribute(1, struct.pack("!i", code)) + (attribute(2, to + b"\0") if to else b"")
    return rule(b"immediate", attribute(2, attribute(2, said)))


@pytest.mark.parametrize(
    ("policy", "rules", "drops"),
    [
        (0, [verdict(1)], True),
        (1, [verdict(1)], False),
        (1, [verdict(0), verdict(1)], True),
        (1, [rule(b"reject")], True),
        (1, [rule(b"reject", family=IP6)], False),
        (1, [rule(b"target", attribute(1, b"REJECT\0"))], True),  # as iptables makes it
        (1, [rule(b"target", attribute(1, b"LOG\0"))], False),
        (1, [rule(b"match", attribute(3, b"REJECT\0"))], False),  # a comment
        (1, [verdict(-3, b"harmless")], False),
        (1, [verdict(-3, b"unknown")], False),  # made between the two readings
        (1, [verdict(-3, b"evernat-nat"), rule(b"reject", place=b"evernat-nat")], False),  # the pair's own
        (1, [verdict(-3, b"inner"), rule(b"reject").replace(b"FORWARD\0", b"inner\0\0\0")], True),
    ],
)
def test_a_chain_drops_by_its_policy_by_a_rule_or_by_another_chain(
    monkeypatch: pytest.MonkeyPatch, policy: int, rules: list[bytes], drops: bool
) -> None:
    chains = [chain(IP, b"FORWARD", policy), chain(IP, b"inner"), chain(IP, b"harmless"), chain(IP6, b"FORWARD", 0)]
    chains.append(chain(IP, b"evernat-nat"))
    told = {foreign_rules.NFT_MSG_GETCHAIN: [*chains, chain(INET, b"FORWARD", 1)], foreign_rules.NFT_MSG_GETRULE: rules}
    kernel = MagicMock(**{"__enter__.return_value._dump": lambda kind, body: told[kind]})
    monkeypatch.setattr(foreign_rules, "Netlink", lambda protocol: kernel)
    assert foreign_rules.blocking_chains(range(5)) == ["ip filter FORWARD"] * drops


def test_the_kernel_is_asked_for_the_way_of_a_clients_packet(monkeypatch: pytest.MonkeyPatch) -> None:
    way = "ip -4 route get 192.0.2.10 from 10.0.2.1 iif ens6"
    said = {
        way: Mock(returncode=2, stdout="dev lo"),
        f"{way} mark 7": Mock(returncode=0, stdout="192.0.2.10 from 10.0.2.1 via 10.0.1.1 dev ens7 table 100"),
        "ip -4 rule show": Mock(returncode=0, stdout="0:\tfrom all lookup local\n7:\tblackhole\n90:\tlookup 100\n"),
    }
    monkeypatch.setattr(foreign_rules, "run", lambda argv, seconds: said[" ".join(argv)])
    assert [foreign_rules.outgoing_link("192.0.2.10", "10.0.2.1", "ens6", mark) for mark in (None, 7)] == ["", "ens7"]
    assert foreign_rules.rules_before(90) == ["7: blackhole"]


def test_the_egress_filter_is_not_foreign() -> None:
    hook = foreign_rules.FORWARD
    chains = [foreign_rules.Chain("ip", table, "classify", hook, drops=True) for table in ("evernat_egress", "egress")]
    assert foreign_rules.foreign_drop_chains(chains, [hook]) == ["ip egress classify"]
