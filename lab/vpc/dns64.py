# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VPC resolver. For subnets with DNS64, it synthesizes AAAA records (RFC 6147)."""

from __future__ import annotations

import random
import socket
import socketserver
import struct
import threading
from collections.abc import Callable, Mapping
from ipaddress import IPv4Address, IPv6Network

from lab import netns

ADDRESS = "fd00:ec2::253"
PREFIX = "64:ff9b::/96"
HEADER = struct.Struct("!2sHHHHH")  # ID, flags, and the number of records in each section
RECORD = struct.Struct("!HHHIH")  # name, type, class, TTL, length
RESPONSE, NXDOMAIN, QUESTION_NAME = 0x8180, 3, 0xC000 | HEADER.size
A, SOA, AAAA, OPT, INTERNET, TTL = 1, 6, 28, 41, 1, 60
# Lets a client cache the absence of a record type (RFC 2308).
NO_DATA = RECORD.pack(QUESTION_NAME, SOA, INTERNET, TTL, 22) + struct.pack("!2x5I", 1, TTL, TTL, TTL, TTL)
EDNS = struct.pack("!xHHIH", OPT, 4096, 0, 0)

Names = Mapping[str, str | tuple[str, ...]]  # one IPv4 address or several


def synthesize(ipv4: str) -> str:
    """Return the address at which IPv6 clients reach an IPv4 server."""
    return str(IPv6Network(PREFIX)[int(IPv4Address(ipv4))])


def answer(query: bytes, names: Names, has_dns64: bool, forward: Callable[[bytes], bytes] | None = None) -> bytes:
    """Return the response to a query, with the addresses in random order. `forward` responds for unknown names."""
    labels, offset = [], HEADER.size
    while length := query[offset]:
        labels.append(query[offset + 1 : offset + 1 + length].decode().lower())
        offset += 1 + length
    (kind,) = struct.unpack_from("!H", query, offset + 1)
    found = names.get(".".join(labels), ())
    if not found and forward:
        return forward(query)
    addresses = [found] if isinstance(found, str) else random.sample(found, len(found))
    values = []
    if kind == A:
        values = [socket.inet_aton(each) for each in addresses]
    elif kind == AAAA and has_dns64:
        values = [socket.inet_pton(socket.AF_INET6, synthesize(each)) for each in addresses]
    records = [RECORD.pack(QUESTION_NAME, kind, INTERNET, TTL, len(value)) + value for value in values]
    authority = [NO_DATA] if found and not records else []
    additional = [EDNS] if HEADER.unpack_from(query)[-1] else []
    flags = RESPONSE if found else RESPONSE | NXDOMAIN
    header = HEADER.pack(query[:2], flags, 1, len(records), len(authority), len(additional))
    return b"".join([header, query[HEADER.size : offset + 5], *records, *authority, *additional])


class _Ipv6Listener(socketserver.UDPServer):
    address_family = socket.AF_INET6


class Server:
    """A thread that answers in the router's namespace until `close`. `has_dns64` takes a client's address."""

    def __init__(self, namespace: str, names: Names, has_dns64: Callable[[str], bool], address: str = ADDRESS) -> None:
        self.forward: Callable[[bytes], bytes] | None = None  # see `answer`
        server = self

        class Handler(socketserver.DatagramRequestHandler):
            def handle(self) -> None:
                self.wfile.write(answer(self.rfile.read(), names, has_dns64(self.client_address[0]), server.forward))

        listener = _Ipv6Listener if ":" in address else socketserver.UDPServer
        self._listener = netns.enter(namespace, lambda: listener((address, 53), Handler))
        threading.Thread(target=self._listener.serve_forever, name=f"dns64-{namespace}", daemon=True).start()

    def close(self) -> None:
        self._listener.shutdown()
        self._listener.server_close()
