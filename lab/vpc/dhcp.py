# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VPC router's DHCP server, which offers an ENI's primary IP to any client on its link (RFC 2131, 2132).

A detached ENI keeps its address, so the lease time only determines when the host renews.
"""

from __future__ import annotations

import contextlib
import socket
import struct
import threading
from collections.abc import Callable
from dataclasses import dataclass
from ipaddress import IPv4Network

from lab import netns

SERVER_PORT, CLIENT_PORT = 67, 68
LEASE_SECONDS = 3600
IP_PKTINFO = 8  # Python's socket module has no name for it before 3.14
HEAD = struct.Struct("!BBBBIHH4s4s4s4s16s192x4s")  # BOOTP's fields, then the cookie that options follow
COOKIE = bytes.fromhex("63825363")
REQUEST, ANSWER = 1, 2
DISCOVER, OFFER, ASK, ACKNOWLEDGE, REFUSE = 1, 2, 3, 5, 6
MASK, ROUTER, RESOLVER, WANTED_ADDRESS, LEASE, KIND, SERVER, END = 1, 3, 6, 50, 51, 53, 54, 255


@dataclass(frozen=True)
class Lease:
    """What an interface is told. `subnet` is a CIDR block, all else are addresses."""

    address: str
    subnet: str
    router: str
    resolver: str


class Server:
    """Answers in a router's namespace from a thread of its own, until `close`. `find`: the lease of a MAC, if any."""

    def __init__(self, namespace: str, find: Callable[[str], Lease | None]) -> None:
        self._find = find
        self._socket = netns.enter(namespace, _open)
        self._thread = threading.Thread(target=self._serve, name=f"dhcp-{namespace}", daemon=True)
        self._thread.start()

    def close(self) -> None:
        with contextlib.suppress(OSError):  # it is connected to nobody; that wakes the thread all the same
            self._socket.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        self._socket.close()

    def _serve(self) -> None:
        while True:
            try:
                message, ancillary, _unused, sender = self._socket.recvmsg(2048, socket.CMSG_SPACE(12))
            except OSError:
                return
            if not message:
                return
            lease = self._find(asked_by(message))
            reply = answer(message, lease) if lease is not None else None
            if lease is None or reply is None:
                continue
            (link,) = struct.unpack_from("=i", ancillary[0][2])
            way = struct.pack("=i4s4s", link, socket.inet_aton(lease.router), bytes(4))
            # One that has its address already is answered there, any other is reached by a broadcast alone.
            target = sender[0] if sender[0] != "0.0.0.0" else "255.255.255.255"
            with contextlib.suppress(OSError):  # the link may have gone meanwhile
                self._socket.sendmsg([reply], [(socket.IPPROTO_IP, IP_PKTINFO, way)], 0, (target, CLIENT_PORT))


def asked_by(message: bytes) -> str:
    """The MAC of who sent a request; empty if it is none."""
    if len(message) < HEAD.size or message[0] != REQUEST:
        return ""
    return ":".join(f"{byte:02x}" for byte in message[28:34])


def answer(message: bytes, lease: Lease) -> bytes | None:
    """The reply to a client's message; None where none is due."""
    _, kind, length, _, number, _, flags, own, _, _, relay, client, cookie = HEAD.unpack_from(message)
    options = _options(message[HEAD.size :])
    asked = options.get(KIND, b"")
    if cookie != COOKIE or asked not in (bytes([DISCOVER]), bytes([ASK])):
        return None
    address, router = socket.inet_aton(lease.address), socket.inet_aton(lease.router)
    if asked == bytes([DISCOVER]):
        told = OFFER
    else:
        told = ACKNOWLEDGE if options.get(WANTED_ADDRESS, own) == address else REFUSE
    given = address if told != REFUSE else bytes(4)
    head = HEAD.pack(ANSWER, kind, length, 0, number, 0, flags, own, given, router, relay, client, COOKIE)
    body = _option(KIND, bytes([told])) + _option(SERVER, router)
    if told != REFUSE:
        body += _option(LEASE, struct.pack("!I", LEASE_SECONDS))
        body += _option(MASK, IPv4Network(lease.subnet).netmask.packed)
        body += _option(ROUTER, router) + _option(RESOLVER, socket.inet_aton(lease.resolver))
    return head + body + bytes([END])


def _open() -> socket.socket:
    opened = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    opened.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    opened.setsockopt(socket.IPPROTO_IP, IP_PKTINFO, 1)
    opened.bind(("", SERVER_PORT))
    return opened


def _option(number: int, value: bytes) -> bytes:
    return bytes([number, len(value)]) + value


def _options(data: bytes) -> dict[int, bytes]:
    found, offset = {}, 0
    while offset + 1 < len(data) and data[offset] != END:
        if data[offset] == 0:  # padding
            offset += 1
            continue
        length = data[offset + 1]
        found[data[offset]] = data[offset + 2 : offset + 2 + length]
        offset += 2 + length
    return found
