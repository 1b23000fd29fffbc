# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The DNS, TLS, HTTP and echo servers for egress_cases.py. Run as `python3 egress_servers.py DIRECTORY`.

It needs a network namespace in which all of NETWORK is local. It uses the CA in DIRECTORY (ca.pem and ca.key) or
creates one, appends all data that reaches RECORDER to DIRECTORY/recorded, and prints a line when it is ready.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import socket
import ssl
import struct
import subprocess
import sys
import threading
from collections.abc import Callable, Iterable, Iterator

NETWORK = "198.18.0.0/24"  # reserved for tests (RFC 2544), and distinct from the lab's own networks
GOOD, ECHO, DATABASE, RESOLVER, FOREIGN, RECORDER, RELAY = (f"198.18.0.{n}" for n in (10, 20, 30, 53, 66, 67, 68))
UNSEEN = "198.18.0.99"  # an address of the CDN that no resolver returns
# The CDN's addresses, as RESOLVER and as any second resolver return them.
CDN, OTHER_CDN = (itertools.cycle([f"198.18.0.{first + n}" for n in range(75)]) for first in (100, 175))
ADDRESSES = {
    **dict.fromkeys(("api.example", "a.files.example", "b.files.example", "neighbor.example"), GOOD),
    "echo.files.example": ECHO,
    "db.example": DATABASE,
}
RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\nreached"
DOWNLOAD_BYTES = 2_000_000  # the size of /download
DOWNLOAD = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % DOWNLOAD_BYTES + b"." * DOWNLOAD_BYTES
LIFETIME_SECONDS = 7200


def certificate(name: str, options: str) -> ssl.SSLContext:
    command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN={name} {options}"
    subprocess.run(f"{command} -keyout {name}.key -out {name}.pem".split(), check=True, capture_output=True, timeout=60)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{name}.pem", f"{name}.key")
    return context


def queried_name(query: bytes) -> str:
    labels, at = [], 12
    while query[at]:
        labels.append(query[at + 1 : at + 1 + query[at]].decode().lower())
        at += 1 + query[at]
    return ".".join(labels)


def answer(query: bytes, addresses: Iterable[str]) -> bytes:
    """Return a DNS response. Only a query for IPv4 addresses consumes them."""
    end = query.index(0, 12) + 5
    header = struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4)
    records = [header + socket.inet_aton(each) for each in addresses] if query[end - 4 : end - 2] == b"\0\1" else []
    return query[:2] + struct.pack("!5H", 0x8180, 1, len(records), 0, 0) + query[12:end] + b"".join(records)


def resolve(query: bytes, cdn: Iterator[str] = CDN) -> bytes:
    name = queried_name(query)
    if name == "cdn.files.example":
        return answer(query, itertools.islice(cdn, 1))
    return answer(query, [ADDRESSES.get(name, FOREIGN)] if name.endswith(".example") else [])


def background(function: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


def serve_udp(server: socket.socket, respond: Callable[[bytes], bytes]) -> None:
    while True:
        data, peer = server.recvfrom(2048)
        if response := respond(data):
            server.sendto(response, peer)


def serve_tcp(server: socket.socket, good: ssl.SSLContext, foreign: ssl.SSLContext) -> None:
    while True:
        connection = server.accept()[0]
        # RELAY presents the real certificate, as a relay to the real server would.
        background(converse, connection, foreign if connection.getsockname()[0] == FOREIGN else good)


def converse(connection: socket.socket, context: ssl.SSLContext) -> None:
    address, port = connection.getsockname()
    connection.settimeout(LIFETIME_SECONDS)
    with contextlib.suppress(OSError):
        if address == RECORDER:
            connection.sendall(b"greeting")
        elif address != ECHO and connection.recv(1, socket.MSG_PEEK) == b"\x16":
            connection = context.wrap_socket(connection, server_side=True)
        while data := connection.recv(65536):
            if address == RECORDER:
                with open("recorded", "ab") as file:
                    file.write(data)
            response = DOWNLOAD if data.startswith(b"GET /download ") else RESPONSE
            connection.sendall(data if address == ECHO and port == 443 else response)
    connection.close()


def serve(udp: dict[tuple[str, int], Callable[[bytes], bytes]]) -> None:
    names = "-addext subjectAltName=DNS:api.example,DNS:*.files.example,DNS:neighbor.example"
    if not os.path.exists("ca.pem"):
        certificate("ca", "-addext keyUsage=keyCertSign")
    good = certificate("good", f"{names} -addext basicConstraints=CA:false -CA ca.pem -CAkey ca.key")
    foreign = certificate("foreign", names)
    for port in (80, 443, 5432, 8443):
        background(serve_tcp, socket.create_server(("", port), backlog=1024), good, foreign)
    # The QUIC ports are open but silent, so only the filter can refuse a client there.
    silent = dict.fromkeys(((GOOD, 443), (FOREIGN, 443)), lambda _data: b"")
    for address, respond in {**udp, **silent}.items():
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        server.bind(address)
        background(serve_udp, server, respond)
    print("ready", flush=True)
    threading.Event().wait(LIFETIME_SECONDS)


if __name__ == "__main__":
    os.chdir(sys.argv[1])
    serve({(RESOLVER, 53): resolve})
