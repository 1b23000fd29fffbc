# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builders of packets, first messages and policies."""

from __future__ import annotations

import json
import socket
import struct

from evernat.egress.policy import Policy

CLIENT, OTHER_CLIENT, SERVER = map(socket.inet_aton, ("10.0.2.5", "10.0.3.6", "192.0.2.10"))
REVISION = 77


def vector(width: int, data: bytes) -> bytes:
    return len(data).to_bytes(width, "big") + data


def hello(*names: bytes, padding: int = 0, record: int = 16384) -> bytes:
    """Return a ClientHello with `padding` bytes before the names, in records of the given size."""
    sni = b"\0\0" + vector(2, vector(2, b"".join(b"\0" + vector(2, name) for name in names))) if names else b""
    extensions = b"\0\x15" + vector(2, bytes(padding)) + sni + b"\0\x17\0\0"
    body = b"\3\3" + bytes(32) + vector(1, bytes(32)) + vector(2, b"\x13\1") + vector(1, b"\0") + vector(2, extensions)
    message = b"\1" + vector(3, body)
    return b"".join(b"\x16\3\1" + vector(2, message[at : at + record]) for at in range(0, len(message), record))


def request(name: bytes, padding: int = 0) -> bytes:
    return b"GET /" + b"x" * padding + b" HTTP/1.1\r\nAccept: */*\r\nHost: " + name + b"\r\n\r\n"


def tcp(data: bytes, sequence: int = 1000, port: int = 40000, client: bytes = CLIENT, flags: int = 0x10) -> bytes:
    header = struct.pack("!HHI4xBB6x", port, 443, sequence % 2**32, 0x50, flags)
    return struct.pack("!B8xB2x", 0x45, 6) + client + SERVER + header + data


def policy(*names: str, verify: str = "certificate", mode: str = "enforce", groups: tuple = ()) -> Policy:
    lists = [{"group": "", "clients": ["0.0.0.0/0"], "names": names}, *groups]
    return Policy(json.dumps({"mode": mode, "verify": verify, "revision": REVISION, "sources": [], "lists": lists}))
