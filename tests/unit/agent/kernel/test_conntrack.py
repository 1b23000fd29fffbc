# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test reading the conntrack table over netlink. cli/test_top.py covers the use of the entries."""

from __future__ import annotations

import errno
import socket
import struct
from unittest.mock import MagicMock, Mock

import pytest

from evernat.kernel import conntrack, conntrack_sample, netlink
from evernat.kernel.netlink import attribute

DONE = struct.pack("=IHHIIi", 20, netlink.NLMSG_DONE, 2, 1, 0, 0)


def message(client: str, kind: int = conntrack.NEW, more: bytes = b"") -> bytes:
    body = bytes(4) + attribute(1, attribute(1, attribute(1, socket.inet_aton(client)) + attribute(2, bytes(4))))
    return struct.pack("=IHHII", 16 + len(body + more), kind, 0, 1, 0) + body + more


@pytest.fixture
def wire(monkeypatch: pytest.MonkeyPatch) -> Mock:
    """Stands for each socket. No time passes."""
    made = MagicMock()
    monkeypatch.setattr(socket, "socket", Mock(return_value=made))
    monkeypatch.setattr(conntrack, "time", Mock(monotonic=lambda: 100.0))
    return made


def test_the_table_is_read_to_its_end_or_not_at_all(wire: Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    pieces = [message("10.0.2.1"), message("10.0.2.2") + DONE]
    wire.recv.side_effect = [*pieces, struct.pack("=IHHIIi", 20, netlink.NLMSG_ERROR, 0, 1, 0, -errno.EPERM), pieces[0]]
    assert conntrack.dump() == pieces
    assert struct.unpack_from("=4xHH", wire.send.call_args.args[0]) == (0x101, 0x301)
    with pytest.raises(PermissionError):
        conntrack.dump()
    monkeypatch.setattr(conntrack.time, "monotonic", Mock(side_effect=[0.0, 1.0, 60.0]))
    with pytest.raises(TimeoutError):
        conntrack.dump()


def test_a_connections_id_and_counters_are_parsed_from_among_its_attributes() -> None:
    sent, received, other = (attribute(name, struct.pack(">4xQ4xQ", name, name * 100)) for name in (9, 10, 20))
    whole = message("10.0.2.1", more=attribute(24, b"odd") + attribute(12, b"four") + sent + received + other)
    without_ends = struct.pack("=IHHII4x", 20, conntrack.NEW, 0, 1, 0)
    piece = whole + without_ends + message("10.0.2.2", more=received)
    assert [each[1::3] for each in conntrack.read(piece)] == [(b"four", (9, 900, 10, 1000)), (b"", None)]


def test_connection_end_events_are_received_and_their_loss_is_reported(wire: Mock) -> None:
    other = message("10.0.2.2", conntrack.GET)
    ended = other + message("10.0.2.1", conntrack.DELETE) + other
    wire.recv.side_effect = [ended, TimeoutError(), OSError(errno.ENOBUFS, ""), BlockingIOError(), PermissionError()]
    with conntrack.Events() as ends:
        wire.bind.assert_called_once_with((0, 4))
        assert socket.socket.call_args.args[::2] == (socket.AF_NETLINK, netlink.NETLINK_NETFILTER)
        wire.setsockopt.assert_called_once_with(
            socket.SOL_SOCKET, conntrack.SO_RCVBUFFORCE, conntrack.EVENT_BUFFER_BYTES
        )
        assert (ends.receive(2.0), ends.lost, wire.settimeout.call_args.args) == (1, False, (2.0,))
        assert (ends.receive(), ends.lost) == (1, True)
        with pytest.raises(PermissionError):
            ends.receive()
    wire.close.assert_called_once()
    assert [socket.inet_ntoa(each[2]) for each in conntrack.read(ends.pieces[0])] == ["10.0.2.1"]


def test_receiving_ends_at_the_limit_although_events_keep_coming(wire: Mock) -> None:
    wire.recv.side_effect = lambda _size: message("10.0.2.1", conntrack.DELETE)
    with conntrack.Events() as ends:
        assert (ends.receive(60.0, limit=3), ends.receive(limit=3)) == (3, 3)
        ends.unsubscribe()
    wire.setsockopt.assert_called_with(270, 2, 3)  # SOL_NETLINK, NETLINK_DROP_MEMBERSHIP, NFNLGRP_CONNTRACK_DESTROY


@pytest.mark.parametrize(("most", "found"), [(1, ["10.0.2.1"]), (5, ["10.0.2.1", "10.0.3.1"])])
def test_some_clients_are_taken_from_the_beginning_of_the_table(wire: Mock, most: int, found: list[str]) -> None:
    wire.recv.side_effect = [message("10.0.1.4") + message("10.0.2.1") * 2, message("10.0.3.1") + DONE]
    assert (conntrack_sample.client_addresses(["10.0.2.0/24", "10.0.3.0/24"], most), wire.recv.call_count) == (
        found,
        len(found),
    )
    wire.send.assert_called_once()
    assert struct.unpack_from("=4xHH", wire.send.call_args.args[0]) == (0x101, 0x301)
    wire.recv.assert_called_with(conntrack.RECV_BYTES)  # what does not fit is lost
