# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access a namespace's conntrack table over netlink, so that no additional tool is required.

A netlink message consists of a header, a family and attributes, which may be nested.
"""

from __future__ import annotations

import contextlib
import os
import socket
import struct
from collections.abc import Iterable, Iterator

from lab import netns

NETLINK_NETFILTER = 12
CT_NEW, CT_GET, CT_DELETE = 0x100, 0x101, 0x102
REQUEST, ACKNOWLEDGE, DUMP, CREATE = 0x1, 0x4, 0x300, 0x400
ERROR, DONE = 2, 3
TUPLE_ORIG, TUPLE_IP, V4_SRC, V4_DST = 1, 1, 1, 2
TUPLE_REPLY, STATUS, PROTOINFO, NAT_SRC, LIFETIME = 2, 3, 4, 6, 7
TUPLE_PROTO, PROTO_NUM, SRC_PORT, DST_PORT = 2, 1, 2, 3
PROTOINFO_TCP, TCP_STATE, ESTABLISHED = 1, 1, 3
NAT_IP, NAT_PROTO, NAT_PORT = 1, 3, 1
SEEN_REPLY, ASSURED, CONFIRMED = 0x2, 0x4, 0x8
NESTED = 0x8000
TYPE_MASK = 0x3FFF  # the upper two bits are flags
HEADER = struct.Struct("=IHHII")  # length, type, flags, sequence, port
FAMILY = struct.pack("=BBH", socket.AF_INET, 0, 0)
TIMEOUT = 5.0  # seconds; the kernel walks through its whole table in a tenth of one
FIRST_PORT, PORTS = 10_000, 50_000  # of the connections that `add_idle` creates
IDLE_SECONDS = 7200


def forget(namespace: str, addresses: Iterable[str]) -> None:
    """Remove every connection that was opened from or to one of the IPv4 addresses. Raises OSError."""
    with _table(namespace) as table:
        for connection in _connections(table, addresses):
            _delete(table, connection)


def count(namespace: str, address: str) -> int:
    """How many connections from or to an IPv4 address the table holds. Raises OSError."""
    with _table(namespace) as table:
        return len(_connections(table, [address]))


def add_idle(
    namespace: str, client: str, server: str, public: str, numbers: range, seconds: int = IDLE_SECONDS
) -> None:
    """Add an established TCP connection for each number, translated to `public` and another port. Raises OSError."""
    common = (
        _attribute(STATUS, struct.pack(">I", SEEN_REPLY | ASSURED | CONFIRMED))
        + _attribute(LIFETIME, struct.pack(">I", seconds))
        + _nested(PROTOINFO, _nested(PROTOINFO_TCP, _attribute(TCP_STATE, bytes([ESTABLISHED]))))
    )
    address = _attribute(NAT_IP, socket.inet_aton(public))
    with _table(namespace) as table:
        for number in numbers:
            source, destination = FIRST_PORT + number % PORTS, FIRST_PORT + number // PORTS
            connection = (
                _tuple(TUPLE_ORIG, client, source, server, destination)
                + _tuple(TUPLE_REPLY, server, destination, client, source)
                + _nested(NAT_SRC, address, _nested(NAT_PROTO, _port(NAT_PORT, source + 1)))
            )
            table.send(_message(CT_NEW, REQUEST | CREATE | ACKNOWLEDGE, connection + common))
            _raise_if_failed(*next(_messages(table.recv(4096))))


def translations(namespace: str, server: str) -> set[bytes]:
    """Return the addresses and ports, before and after NAT, of each connection to `server`. Raises OSError."""
    wanted = _attribute(V4_DST, socket.inet_aton(server))
    with _table(namespace) as table:
        return {each[TUPLE_ORIG] + each[TUPLE_REPLY] for each in _dump(table) if wanted in each[TUPLE_ORIG]}


def _table(namespace: str) -> socket.socket:
    def make() -> socket.socket:
        return socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)

    table = netns.enter(namespace, make)
    table.settimeout(TIMEOUT)
    return table


def _connections(table: socket.socket, addresses: Iterable[str]) -> list[bytes]:
    """The original direction of each connection from or to one of the addresses, in the kernel's attributes."""
    wanted = {socket.inet_aton(address) for address in addresses}
    return [each[TUPLE_ORIG] for each in _dump(table) if _ends(each[TUPLE_ORIG]) & wanted]


def _dump(table: socket.socket) -> Iterator[dict[int, bytes]]:
    table.send(_message(CT_GET, REQUEST | DUMP, b""))
    while True:
        for kind, body in _messages(table.recv(1 << 20)):
            if kind == DONE:
                return
            _raise_if_failed(kind, body)
            yield dict(_attributes(body[len(FAMILY) :]))


def _ends(original: bytes) -> set[bytes]:
    addresses = dict(_attributes(dict(_attributes(original))[TUPLE_IP]))
    return {addresses[side] for side in (V4_SRC, V4_DST) if side in addresses}


def _delete(table: socket.socket, original: bytes) -> None:
    table.send(_message(CT_DELETE, REQUEST | ACKNOWLEDGE, _nested(TUPLE_ORIG, original)))
    for kind, body in _messages(table.recv(1 << 16)):
        with contextlib.suppress(FileNotFoundError):  # it ended meanwhile
            _raise_if_failed(kind, body)


def _tuple(kind: int, source: str, source_port: int, destination: str, destination_port: int) -> bytes:
    addresses = _attribute(V4_SRC, socket.inet_aton(source)), _attribute(V4_DST, socket.inet_aton(destination))
    ports = _port(SRC_PORT, source_port), _port(DST_PORT, destination_port)
    protocol = _attribute(PROTO_NUM, bytes([socket.IPPROTO_TCP]))
    return _nested(kind, _nested(TUPLE_IP, *addresses), _nested(TUPLE_PROTO, protocol, *ports))


def _port(kind: int, port: int) -> bytes:
    return _attribute(kind, struct.pack(">H", port))


def _nested(kind: int, *attributes: bytes) -> bytes:
    return _attribute(kind | NESTED, b"".join(attributes))


def _attribute(kind: int, value: bytes) -> bytes:
    return struct.pack("=HH", 4 + len(value), kind) + value + bytes(-len(value) % 4)


def _message(kind: int, flags: int, attributes: bytes) -> bytes:
    return HEADER.pack(HEADER.size + len(FAMILY) + len(attributes), kind, flags, 0, 0) + FAMILY + attributes


def _messages(data: bytes) -> Iterator[tuple[int, bytes]]:
    while data:
        length, kind, *_ = HEADER.unpack_from(data)
        yield kind, data[HEADER.size : length]
        data = data[_aligned(length) :]


def _attributes(data: bytes) -> Iterator[tuple[int, bytes]]:
    while data:
        length, kind = struct.unpack_from("=HH", data)
        yield kind & TYPE_MASK, data[4:length]
        data = data[_aligned(length) :]


def _aligned(length: int) -> int:
    return (length + 3) & ~3


def _raise_if_failed(kind: int, body: bytes) -> None:
    if kind == ERROR and (number := -struct.unpack_from("=i", body)[0]):
        raise OSError(number, f"connection tracking: {os.strerror(number)}")
