# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the netlink messages of a conntrack table."""

from __future__ import annotations

import socket
import struct
from typing import Any

from evernat.kernel import conntrack

CLIENT, OTHER, SERVER = "10.0.2.5", "10.0.3.9", "192.0.2.10"
NETWORKS = [(0x0A000200, 0x0A0002FF, "nat-a"), (0x0A000300, 0x0A0003FF, "nat-b")]


def attribute(kind: int, value: bytes) -> bytes:
    return struct.pack("=HH", 4 + len(value), kind) + value + bytes(-len(value) % 4)


def message(
    client: str, port: int, carried: Any, number: int = 1, kind: int = conntrack.NEW, number_first: bool = False
) -> bytes:
    """Return a message in the layout of Linux 6. Other releases put the counters before the ID."""
    addresses = attribute(1, socket.inet_aton(client)) + attribute(2, socket.inet_aton(SERVER))
    ports = attribute(1, b"\x11") + attribute(2, struct.pack(">H", port)) + attribute(3, struct.pack(">H", 443))
    pair = attribute(0x8001, addresses) + attribute(0x8002, ports)
    body = bytes(4) + attribute(0x8001, pair) + attribute(0x8002, pair) + attribute(3, bytes(4))
    counters = b"".join(
        attribute(0x8000 | way, attribute(1, struct.pack(">Q", packets)) + attribute(2, struct.pack(">Q", amount)))
        for way, packets, amount in ((9, *carried[:2]), (10, *carried[2:]))
    ) if carried else b""  # fmt: skip
    which = attribute(12, struct.pack(">I", number))
    body += which + counters if number_first else counters + which
    return struct.pack("=IHHII", 16 + len(body), kind, 0, 1, 0) + body


def table(*rows: tuple[Any, ...]) -> list[Any]:
    return list(conntrack.read(b"".join(message(*row) for row in rows)))
