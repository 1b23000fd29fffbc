# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ping an address from the instance's primary network interface, to detect whether the peer node is active."""

from __future__ import annotations

import os
import socket
import struct
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.kernel.netconfig import PrimaryLink


ECHO_REPLY, ECHO_REQUEST = 0, 8  # ICMP message types
SOL_RAW, ICMP_FILTER = 255, 1  # socket option level and name


class Echo:
    """A raw ICMP socket that pings one target from one interface and source address. Raises OSError."""

    def __init__(self, source: PrimaryLink, target: str) -> None:
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_RAW | socket.SOCK_CLOEXEC, socket.IPPROTO_ICMP)
        try:
            # A raw socket receives all ICMP packets, so have the kernel pass only the target's echo replies.
            self._socket.setsockopt(SOL_RAW, ICMP_FILTER, struct.pack("=I", ~(1 << ECHO_REPLY) & 0xFFFFFFFF))
            self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, source.link.encode() + b"\0")
            self._socket.bind((source.ip, 0))
            self._socket.connect((target, 0))
        except OSError:
            self._socket.close()
            raise
        self._cookie = os.urandom(8)
        self._sequence = 0

    def __enter__(self) -> Echo:
        return self

    def __exit__(self, *exc: object) -> None:
        self.close()

    def close(self) -> None:
        self._socket.close()

    def send(self) -> None:
        self._sequence = (self._sequence + 1) & 0xFFFF
        self._socket.send(request(self._cookie, self._sequence))

    def answered(self, seconds: float) -> bool:
        """Return True if a reply to any request arrives within `seconds`. With 0, check only queued replies."""
        end = time.monotonic() + seconds
        while True:
            self._socket.settimeout(max(0.0, end - time.monotonic()))  # 0: do not wait
            try:
                packet = self._socket.recv(2048)
            except (TimeoutError, BlockingIOError):
                return False
            except OSError:  # an earlier request caused an ICMP error
                if time.monotonic() >= end:
                    return False
                continue
            if is_reply(packet, self._cookie):
                return True

    def drain(self) -> bool:
        """Consume all queued replies and return True if there were any, so that a late burst counts only once."""
        received = False
        while self.answered(0.0):
            received = True
        return received


def answers(source: PrimaryLink, target: str, probes: int, interval: float) -> bool:
    """Send up to `probes` pings, `interval` seconds apart, and return True on the first reply. Raises OSError.

    The pings follow a schedule, because a failover waits for the last one, and each wait ends a little late.
    """
    with Echo(source, target) as echo:
        due = time.monotonic()
        for _unused in range(probes):
            echo.send()
            due += interval
            if echo.answered(max(due - time.monotonic(), interval / 2)):  # no burst follows a pause of this process
                return True
    return False


def request(cookie: bytes, sequence: int) -> bytes:
    head = struct.pack("!BBHHH", ECHO_REQUEST, 0, 0, os.getpid() & 0xFFFF, sequence)
    return head[:2] + struct.pack("!H", checksum(head + cookie)) + head[4:] + cookie


def is_reply(packet: bytes, cookie: bytes) -> bool:
    """Return True if an IPv4 packet is an echo reply that carries the cookie."""
    if len(packet) < 20:
        return False
    message = packet[(packet[0] & 0x0F) * 4 :]
    return len(message) >= 16 and message[0] == ECHO_REPLY and message[8:16] == cookie


def checksum(data: bytes) -> int:
    """Return the Internet checksum (RFC 1071)."""
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    total = (total >> 16) + (total & 0xFFFF)
    return ~(total + (total >> 16)) & 0xFFFF
