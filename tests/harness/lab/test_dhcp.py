# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the VPC router's DHCP replies. test_hot_plug.py checks that a host's networkd accepts them."""

from __future__ import annotations

import socket

import pytest

from lab.vpc import dhcp

MAC = "02:00:00:00:00:01"
LEASE = dhcp.Lease("10.0.1.11", "10.0.1.0/24", "10.0.1.1", "169.254.169.253")


def message(kind: int, wanted: str = "", own: str = "0.0.0.0") -> bytes:
    client = bytes.fromhex(MAC.replace(":", "")).ljust(16, b"\0")
    none = bytes(4)
    head = dhcp.HEAD.pack(1, 1, 6, 0, 4711, 0, 0, socket.inet_aton(own), none, none, none, client, dhcp.COOKIE)
    asked = b"\x32\x04" + socket.inet_aton(wanted) if wanted else b""
    return head + b"\x00\x35\x01" + bytes([kind]) + asked + b"\xff"


def told(reply: bytes | None) -> tuple[int, str]:
    """The kind of a reply, and the address that it gives."""
    assert reply is not None
    assert dhcp.HEAD.unpack_from(reply)[4] == 4711
    return dhcp._options(reply[dhcp.HEAD.size :])[dhcp.KIND][0], socket.inet_ntoa(reply[16:20])


def test_an_interface_is_offered_its_address_and_gets_it() -> None:
    assert dhcp.asked_by(message(dhcp.DISCOVER)) == MAC
    assert told(dhcp.answer(message(dhcp.DISCOVER), LEASE)) == (dhcp.OFFER, "10.0.1.11")
    reply = dhcp.answer(message(dhcp.ASK, wanted="10.0.1.11"), LEASE)
    assert told(reply) == (dhcp.ACKNOWLEDGE, "10.0.1.11")
    options = dhcp._options((reply or b"")[dhcp.HEAD.size :])
    assert socket.inet_ntoa(options[dhcp.MASK]) == "255.255.255.0"
    assert socket.inet_ntoa(options[dhcp.ROUTER]) == socket.inet_ntoa(options[dhcp.SERVER]) == "10.0.1.1"
    assert socket.inet_ntoa(options[dhcp.RESOLVER]) == "169.254.169.253"


def test_a_lease_is_renewed_and_another_address_refused() -> None:
    assert told(dhcp.answer(message(dhcp.ASK, own="10.0.1.11"), LEASE)) == (dhcp.ACKNOWLEDGE, "10.0.1.11")
    assert told(dhcp.answer(message(dhcp.ASK, wanted="10.0.1.12"), LEASE)) == (dhcp.REFUSE, "0.0.0.0")


@pytest.mark.parametrize("kind", [dhcp.OFFER, 4, 7, 8])  # an answer, a decline, a release, a wish for settings alone
def test_a_message_that_needs_no_reply_gets_none(kind: int) -> None:
    assert dhcp.answer(message(kind), LEASE) is None


def test_a_packet_that_is_no_request_is_ignored() -> None:
    assert dhcp.asked_by(b"") == dhcp.asked_by(b"\2" + message(dhcp.DISCOVER)[1:]) == ""
