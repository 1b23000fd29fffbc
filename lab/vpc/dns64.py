# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VPC resolver's IPv6 endpoint. For subnets with DNS64, it synthesizes AAAA records (RFC 6147)."""

from __future__ import annotations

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
A, AAAA, INTERNET, TTL = 1, 28, 1, 60


def synthesize(ipv4: str) -> str:
    """Return the address at which IPv6 clients reach an IPv4 server."""
    return str(IPv6Network(PREFIX)[int(IPv4Address(ipv4))])


def answer(query: bytes, names: Mapping[str, str], has_dns64: bool) -> bytes:
    """Return the response to a query. `names` maps the existing names to their IPv4 addresses."""
    labels, offset = [], HEADER.size
    while length := query[offset]:
        labels.append(query[offset + 1 : offset + 1 + length].decode().lower())
        offset += 1 + length
    (kind,) = struct.unpack_from("!H", query, offset + 1)
    address, data = names.get(".".join(labels)), b""
    if address and kind == A:
        data = socket.inet_aton(address)
    elif address and kind == AAAA and has_dns64:
        data = socket.inet_pton(socket.AF_INET6, synthesize(address))
    header = HEADER.pack(query[:2], RESPONSE if address else RESPONSE | NXDOMAIN, 1, int(bool(data)), 0, 0)
    record = RECORD.pack(QUESTION_NAME, kind, INTERNET, TTL, len(data)) + data if data else b""
    return header + query[HEADER.size : offset + 5] + record


class _Listener(socketserver.UDPServer):
    address_family = socket.AF_INET6


class Server:
    """A thread that answers in the router's namespace until `close`. `has_dns64` takes a client's address."""

    def __init__(self, namespace: str, names: Mapping[str, str], has_dns64: Callable[[str], bool]) -> None:
        class Handler(socketserver.DatagramRequestHandler):
            def handle(self) -> None:
                self.wfile.write(answer(self.rfile.read(), names, has_dns64(self.client_address[0])))

        self._listener = netns.enter(namespace, lambda: _Listener((ADDRESS, 53), Handler))
        threading.Thread(target=self._listener.serve_forever, name=f"dns64-{namespace}", daemon=True).start()

    def close(self) -> None:
        self._listener.shutdown()
        self._listener.server_close()
