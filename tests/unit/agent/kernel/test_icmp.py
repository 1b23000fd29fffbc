# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the ping that detects an active peer, and the start guard that uses it."""

from __future__ import annotations

import errno
import socket
import struct
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.kernel import icmp, netconfig
from evernat.resources import guard

PRIMARY = netconfig.PrimaryLink("ens5", "10.0.1.4")
IP_HEADER = b"\x45" + bytes(19)


class Wire:
    """A raw socket. answered: the numbers of the requests that get a reply."""

    def __init__(self) -> None:
        self.answered: Any = ()
        self.sent: list[bytes] = []
        self.queue: list[bytes | OSError] = []
        self.options: dict[tuple[int, int], bytes] = {}
        self.ends: list[str] = []
        self.has_address = True
        self.is_closed = False
        self.timeout: float | None = None

    def setsockopt(self, level: int, name: int, value: bytes) -> None:
        self.options[level, name] = value

    def bind(self, place: tuple[str, int]) -> None:
        if not self.has_address:
            raise OSError(errno.EADDRNOTAVAIL, "Cannot assign requested address")
        assert place[1] == 0
        self.ends.append(place[0])

    connect = bind

    def settimeout(self, seconds: float) -> None:
        assert 0 <= seconds <= 1
        self.timeout = seconds

    def send(self, packet: bytes) -> None:
        self.sent.append(packet)
        if len(self.sent) in self.answered:
            self.queue.append(IP_HEADER + b"\0" + packet[1:])

    def recv(self, size: int) -> bytes:
        assert self.timeout is not None, "it would wait for ever"
        found = self.queue.pop(0) if self.queue else TimeoutError() if self.timeout else BlockingIOError()
        if isinstance(found, OSError):
            raise found
        return found

    def close(self) -> None:
        self.is_closed = True


@pytest.fixture
def wire(monkeypatch: pytest.MonkeyPatch) -> Wire:
    made = Wire()
    monkeypatch.setattr(socket, "socket", lambda *kind: made)
    monkeypatch.setattr(netconfig, "read_primary", lambda mac: PRIMARY)
    return made


def test_the_guard_asks_the_interfaces_address_by_the_primary_link(wire: Wire, settings: Any) -> None:
    assert not guard.answers(settings)
    assert wire.ends == ["10.0.1.4", "10.0.1.100"]
    assert wire.options[socket.SOL_SOCKET, socket.SO_BINDTODEVICE] == b"ens5\0"
    assert wire.options[icmp.SOL_RAW, icmp.ICMP_FILTER] == struct.pack("=I", 0xFFFFFFFE)  # all but replies
    assert [(each[0], each[7], icmp.checksum(each)) for each in wire.sent] == [(8, at, 0) for at in range(1, 17)]
    assert wire.is_closed


@pytest.mark.parametrize("number", [1, 16])
def test_one_reply_is_enough(wire: Wire, settings: Any, number: int) -> None:
    wire.answered = [number]
    assert guard.answers(settings)
    assert len(wire.sent) == number


def test_a_reply_to_another_process_is_ignored(wire: Wire, settings: Any) -> None:
    wire.queue = [IP_HEADER, IP_HEADER + bytes(8) + b"a cookie"]
    assert not guard.answers(settings)


def test_an_error_of_an_earlier_request_hides_no_reply(wire: Wire) -> None:
    wire.answered, wire.queue = [1], [OSError(errno.EHOSTUNREACH, "No route to host")]
    assert icmp.answers(PRIMARY, "10.0.1.100", 1, 1.0)


def test_errors_do_not_draw_the_wait_out(wire: Wire, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(icmp, "time", Mock(monotonic=Mock(side_effect=[0.0, 0.0, 0.0, 0.0, 1.0])))
    wire.answered, wire.queue = [1], [OSError(errno.EHOSTUNREACH, "No route to host")]
    assert not icmp.answers(PRIMARY, "10.0.1.100", 1, 1.0)


@pytest.mark.parametrize(("pause", "seconds"), [(0.0, 0.202), (1.0, 1.138)])
def test_late_wakeups_do_not_add_up_and_a_pause_causes_no_burst(
    wire: Wire, settings: Any, monkeypatch: pytest.MonkeyPatch, pause: float, seconds: float
) -> None:
    clock = Mock(monotonic=Mock(return_value=0.0))

    def wait(_echo: icmp.Echo, timeout: float) -> bool:
        clock.monotonic.return_value += timeout + 0.002 + (pause if len(wire.sent) == 1 else 0.0)
        return False

    monkeypatch.setattr(icmp, "time", clock)
    monkeypatch.setattr(icmp.Echo, "answered", wait)
    assert not guard.answers(settings)
    assert (len(wire.sent), clock.monotonic()) == (16, pytest.approx(seconds, abs=0.001))


def test_requests_stay_valid_indefinitely_and_with_any_process_id(wire: Wire, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(icmp, "os", Mock(getpid=lambda: 4_000_000, urandom=bytes))
    echo = icmp.Echo(PRIMARY, "10.0.1.100")
    echo._sequence = 0xFFFF
    echo.send()
    assert (wire.sent[0][6:8], icmp.checksum(wire.sent[0])) == (b"\0\0", 0)


@pytest.mark.parametrize(("data", "total"), [("0001f203f4f5f6f7", 0x220D), ("ffffffff0001", 0xFFFE)])
def test_a_checksum_takes_each_carry(data: str, total: int) -> None:
    assert icmp.checksum(bytes.fromhex(data)) == total


def test_late_replies_count_once(wire: Wire) -> None:
    wire.answered = [1, 2, 3]
    echo = icmp.Echo(PRIMARY, "10.0.1.100")
    for _unused in wire.answered:
        echo.send()
    assert (echo.drain(), echo.drain()) == (True, False)


def test_a_node_that_cannot_send_gets_no_replies(wire: Wire, settings: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    wire.answered, wire.has_address = [1], False
    assert not guard.answers(settings)
    assert wire.is_closed
    wire.has_address = True
    monkeypatch.setattr(netconfig, "read_primary", lambda mac: None)
    assert not guard.answers(settings)
