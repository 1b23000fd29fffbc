# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""25 ways to connect through the egress filter, as commands for any client that reaches egress_servers.py.

The client needs curl, openssl and python3. The cases with `http3` need Debian 13's curl.
"""

from __future__ import annotations

import contextlib
import socket
import ssl
from typing import NamedTuple

from tests.support.netns.egress_servers import DATABASE, FOREIGN, GOOD, RELAY, RESOLVER, RESPONSE, UNSEEN

ALLOW = ["api.example", "*.files.example", f"{DATABASE}:5432", f"{RESOLVER} udp/53"]
REACHED, REFUSED = "reached", "refused"
SECONDS = 30
REQUEST = b"GET / HTTP/1.1\r\nHost: api.example\r\n\r\n"
SEND = f"""
import socket, sys, time
address, port, nodelay, *pieces = sys.argv[1:]
with socket.create_connection((address, int(port)), {SECONDS}) as client:
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, int(nodelay))
    for piece in pieces:
        time.sleep(0.02)
        client.sendall(bytes.fromhex(piece))
    assert client.recv(1)
"""


class Case(NamedTuple):
    """A command and its outcome when ALLOW is enforced. `dns_only` is the outcome with `verify: dns`, if different."""

    title: str
    expected: str
    argv: list[str]
    dns_only: str = ""

    @property
    def http3(self) -> bool:
        return any(word.startswith("--http3") for word in self.argv)


def outcome(code: int, stderr: str) -> str:
    """Return REACHED, REFUSED for a reset or ICMP error, or else the error, such as a timeout."""
    if code == 0:
        return REACHED
    signs = ("Connection reset", "Connection refused", "errno=104", "curl: (7)", "server closed the connection")
    return REFUSED if any(sign in stderr for sign in signs) else f"exit code {code}: {stderr[-300:]}"


def is_open(connection: socket.socket) -> bool:
    """Return False after a reset. A timeout fails the test."""
    try:
        connection.sendall(REQUEST)
        return connection.recv(4096) == RESPONSE
    except (ConnectionError, ssl.SSLEOFError):
        return False


def client_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def hello(name: str) -> bytes:
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        client_context().wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname=name).do_handshake()
    return outgoing.read()


def split(name: str, records: bool = False) -> list[bytes]:
    """Return a ClientHello in two pieces that meet within the name."""
    whole = hello(name)
    at = whole.index(name.encode()) + 3
    if records:
        return [whole[:3] + len(part).to_bytes(2, "big") + part for part in (whole[5:at], whole[at:])]
    return [whole[:at], whole[at:]]


def curl(arguments: str, address: str = "") -> list[str]:
    redirect = f"--connect-to ::{address}:" if address else ""
    return f"curl -q -4fksS --noproxy * -m {SECONDS} {redirect} {arguments}".split()


def s_client(arguments: str) -> list[str]:
    return ["sh", "-c", f"timeout {SECONDS} openssl s_client -4 -brief {arguments} </dev/null"]


def send(address: str, port: int, pieces: list[bytes], nagle: bool = False) -> list[str]:
    return ["python3", "-IS", "-c", SEND, address, str(port), str(int(not nagle)), *(piece.hex() for piece in pieces)]


LONG_ALPN = ",".join(["http/1.1", *(letter * 250 for letter in "abcdefghijklmnopq")])
CASES = [
    Case("listed name", REACHED, curl("https://api.example")),
    Case("listed name, again", REACHED, curl("https://api.example")),
    Case("listed by wildcard", REACHED, curl("https://a.files.example")),
    Case("listed, TLS 1.2", REACHED, curl("--tls-max 1.2 https://api.example")),
    Case("listed, ClientHello of 4 packets", REACHED, s_client(f"-connect api.example:443 -alpn {LONG_ALPN}")),
    Case("listed, name split across packets", REACHED, send(GOOD, 443, split("api.example"))),
    Case("listed, name split across records", REACHED, send(GOOD, 443, split("api.example", records=True))),
    Case("listed, two writes with Nagle", REACHED, send(GOOD, 443, split("api.example"), nagle=True)),
    Case("listed, HTTP", REACHED, curl("http://api.example")),
    Case("listed, CDN whose answers differ", REACHED, curl("https://cdn.files.example", UNSEEN), dns_only=REFUSED),
    Case("listed, QUIC or TCP", REACHED, curl("--http3 https://api.example", GOOD)),
    Case("listed, QUIC only", REFUSED, curl("--http3-only https://api.example", GOOD)),
    Case("listed network and port", REACHED, send(DATABASE, 5432, [b"hello"])),
    Case("other name", REFUSED, curl("https://bad.example")),
    Case("other name that starts with a listed one", REFUSED, curl("https://api.example.bad.example")),
    Case("other name at a listed name's address", REFUSED, curl("https://neighbor.example")),
    Case("other name, split across records", REFUSED, send(FOREIGN, 443, split("bad.example", records=True))),
    Case("other name, HTTP", REFUSED, curl("http://bad.example")),
    Case("other name, QUIC only", REFUSED, curl("--http3-only https://bad.example", FOREIGN)),
    Case("no name", REFUSED, s_client(f"-connect {FOREIGN}:443 -noservername")),
    Case("no TLS on port 443", REFUSED, send(FOREIGN, 443, [b"SSH-2.0-test\r\n"])),
    Case("listed name, foreign address", REFUSED, curl("https://api.example", FOREIGN)),
    Case("listed name, foreign address, HTTP", REFUSED, curl("http://api.example", FOREIGN)),
    Case("listed name, foreign address that relays", REACHED, curl("https://api.example", RELAY), dns_only=REFUSED),
    Case("other network", REFUSED, send(FOREIGN, 5432, [b"hello"])),
]
