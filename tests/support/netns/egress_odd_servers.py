# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The servers of egress_servers.py, plus those that are hard to verify or that speak first. Run it the same way."""

from __future__ import annotations

import contextlib
import itertools
import os
import socket
import ssl
import struct
import sys
import threading
from collections import defaultdict
from collections.abc import Callable

from tests.support.netns import egress_servers
from tests.support.netns.egress_servers import (
    GOOD,
    RESOLVER,
    answer,
    background,
    certificate,
    converse,
    queried_name,
    resolve,
)

SSH, SMTP, CHATTY, POSTGRES, NTP = 22, 587, 2525, 5433, 123
MUTUAL, PRIVATE_CA, NO_INTERMEDIATE = 9001, 9002, 9003
POOL = [f"198.18.0.{number}" for number in range(100, 250)]
SLOW_SECONDS = 2.0
_ROTATIONS = defaultdict(lambda: itertools.cycle(POOL))


def respond(query: bytes) -> bytes:
    """Answer by the start of the name."""
    name = queried_name(query)
    if name.startswith("lame"):
        return b""
    if name.startswith("rotating"):
        return answer(query, itertools.islice(_ROTATIONS[name], 8))
    if name.startswith("huge"):
        return query[:2] + b"\x83" + answer(query, [])[3:]  # truncated
    if name.startswith(("fixed", "slow", "missing")):
        return answer(query, [] if name.startswith("missing") else [GOOD])
    return resolve(query)


def serve_dns(server: socket.socket) -> None:
    while True:
        query, peer = server.recvfrom(2048)
        if queried_name(query).startswith("slow"):
            threading.Timer(SLOW_SECONDS, server.sendto, (respond(query), peer)).start()
        elif response := respond(query):
            server.sendto(response, peer)


def dns_over_tcp(connection: socket.socket) -> None:
    response = answer(connection.recv(2048)[2:], POOL)
    connection.sendall(len(response).to_bytes(2, "big") + response)


def smtp(connection: socket.socket, lines: int = 0) -> None:
    connection.sendall(b"220-welcome\r\n" * lines + b"220 ready\r\n")
    while connection.recv(4096):
        connection.sendall(b"250 ok\r\n")


def ssh(connection: socket.socket) -> None:
    """Exchange versions, and answer the client's key exchange with SSH_MSG_DISCONNECT (RFC 4253)."""
    connection.sendall(b"SSH-2.0-test\r\n")
    with connection.makefile("rb") as stream:
        if stream.readline() and stream.read(6):
            connection.sendall(struct.pack("!IBBII7s4x7x", 28, 7, 1, 11, 7, b"reached"))
            stream.read()


def postgres(connection: socket.socket) -> None:
    """Decline encryption, and accept the login."""
    while len(connection.recv(4096)) == 8:
        connection.sendall(b"N")
    connection.sendall(struct.pack("!cIIcIc", b"R", 8, 0, b"Z", 5, b"I"))
    connection.recv(4096)


def listen(port: int, handle: Callable[[socket.socket], None]) -> None:
    def serve(connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            handle(connection)

    def accept(server: socket.socket) -> None:
        while True:
            background(serve, server.accept()[0])

    background(accept, socket.create_server(("", port)))


def main() -> None:
    os.chdir(sys.argv[1])
    names = "-addext subjectAltName=DNS:*.files.example -addext basicConstraints=CA:false"
    certificate("ca", "-addext keyUsage=keyCertSign")
    certificate("intermediate", "-addext keyUsage=keyCertSign -CA ca.pem -CAkey ca.key")
    contexts = {
        MUTUAL: certificate("mutual", f"{names} -CA ca.pem -CAkey ca.key"),
        PRIVATE_CA: certificate("private", names),
        NO_INTERMEDIATE: certificate("leaf", f"{names} -CA intermediate.pem -CAkey intermediate.key"),
    }
    for port in (MUTUAL, PRIVATE_CA):
        contexts[port].maximum_version, contexts[port].verify_mode = ssl.TLSVersion.TLSv1_2, ssl.CERT_REQUIRED
        contexts[port].load_verify_locations("ca.pem")
    for port, context in contexts.items():
        listen(port, lambda connection, context=context: converse(connection, context))
    for port, handle in {53: dns_over_tcp, SSH: ssh, SMTP: smtp, POSTGRES: postgres}.items():
        listen(port, handle)
    listen(CHATTY, lambda connection: smtp(connection, 500))
    dns, ntp = (socket.socket(type=socket.SOCK_DGRAM) for _unused in range(2))
    dns.bind((RESOLVER, 53))
    ntp.bind((GOOD, NTP))
    background(serve_dns, dns)
    background(egress_servers.serve_udp, ntp, bytes)
    egress_servers.serve({})


if __name__ == "__main__":
    main()
