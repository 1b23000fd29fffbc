# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read per-connection traffic counters over netlink, from the conntrack table and from its destroy events.

`evernat top` and the CloudWatch metrics use this. The table can have hundreds of thousands of entries, so a dump is
kept as raw netlink datagrams and parsed afterwards, without creating an object per attribute.
"""

from __future__ import annotations

import contextlib
import errno
import socket
import struct
import time
from typing import NamedTuple

from evernat.kernel import bpf, netlink

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    # (address and port tuple, conntrack ID, client address, server address, counters). The counters are packets and
    # bytes for each direction, or None if accounting is off.
    Connection = tuple[bytes, bytes, bytes, bytes, "tuple[int, int, int, int] | None"]


CONNTRACK_SUBSYSTEM = 1 << 8  # the nfnetlink subsystem
NEW, GET, DELETE = CONNTRACK_SUBSYSTEM | 0, CONNTRACK_SUBSYSTEM | 1, CONNTRACK_SUBSYSTEM | 2  # message types
UPDATE_EVENT_GROUP, DESTROY_EVENT_GROUP = 1 << 1, 1 << 2  # multicast groups
TUPLE, REPLY_TUPLE, COUNTERS, REPLY_COUNTERS, ID = 1, 2, 9, 10, 12  # attribute types (CTA_*)
NESTED = 0x8000
TUPLE_ADDRESSES, TUPLE_PROTOCOL = 1, 2
IPV4_SOURCE, IPV6_SOURCE = 1, 3  # the destination has the next type
PROTOCOL_NUMBER, SOURCE_PORT, DESTINATION_PORT = 1, 2, 3
# By protocol: the attribute type of the ICMP ID, which those of the type and code follow; echo request; echo reply.
ECHO = {socket.IPPROTO_ICMP: (4, 8, 0), socket.IPPROTO_ICMPV6: (7, 128, 129)}
COUNTERS_SIZE = 28  # bytes: a header and two 8-byte numbers, each with its own header
SO_RCVBUFFORCE = 33
SOL_NETLINK, NETLINK_DROP_MEMBERSHIP = 270, 2
EVENT_BUFFER_BYTES = 64 << 20  # holds events until they are read
DUMP_SECONDS = 20.0  # timeout for reading the whole table
RECV_BYTES = 1 << 17

IPV4_HEADER, IPV6_HEADER = (struct.pack("=BBH", family, 0, 0) for family in (socket.AF_INET, socket.AF_INET6))
MESSAGE_HEADER = struct.Struct("=IHH")  # length, type, flags
ATTRIBUTE_HEADER = struct.Struct("=HH")  # length, type
COUNTER_VALUES = struct.Struct(">4xQ4xQ")  # packets, bytes


class Flow(NamedTuple):
    """One direction of a connection, with packed addresses. ICMP has its ID in both ports."""

    protocol: int
    source: bytes
    destination: bytes
    source_port: int
    destination_port: int


def dump(family: int = socket.AF_INET) -> list[bytes]:
    """Return the whole table of an address family as raw datagrams for `read`. Raises OSError."""
    datagrams = []
    with netlink.Netlink(netlink.NETLINK_NETFILTER) as kernel:
        kernel._send(GET, struct.pack("=BBH", family, 0, 0), netlink.NLM_F_REQUEST | netlink.NLM_F_DUMP)
        deadline = time.monotonic() + DUMP_SECONDS
        while time.monotonic() < deadline:
            datagram = kernel._socket.recv(RECV_BYTES)
            _unused, kind, _unused = MESSAGE_HEADER.unpack_from(datagram)
            if kind == netlink.NLMSG_ERROR:
                netlink.raise_if_error(datagram[16:])
            datagrams.append(datagram)
            if _is_last_datagram(datagram):
                return datagrams
    raise TimeoutError(f"the conntrack table dump did not finish within {DUMP_SECONDS:.0f} s")


def _is_last_datagram(piece: bytes) -> bool:
    """Return True if this datagram is the last of a dump."""
    offset = 0
    while offset + 16 <= len(piece):
        length, kind, _unused = MESSAGE_HEADER.unpack_from(piece, offset)
        if kind == netlink.NLMSG_DONE:
            return True
        offset += max(16, (length + 3) & ~3)
    return False


def announce(keys: Iterable[bytes]) -> None:
    """Make the kernel send an update event for each of these tuples from `read` that still exists. Raises OSError."""
    with netlink.Netlink(netlink.NETLINK_NETFILTER) as kernel:
        for key in keys:
            with contextlib.suppress(FileNotFoundError):
                is_ipv6 = ATTRIBUTE_HEADER.unpack_from(key, 8)[1] == IPV6_SOURCE
                kernel._request(NEW, (IPV6_HEADER if is_ipv6 else IPV4_HEADER) + key)  # an update that changes nothing


def lookup(wanted: Flow, is_reply: bool = False) -> tuple[Flow, Flow] | None:
    """Return the original and reply flows of the entry that has `wanted` as either, or None. Raises OSError.

    is_reply: for ICMP, `wanted` is the echo reply instead of the request.
    """
    header, source = (IPV4_HEADER, IPV4_SOURCE) if len(wanted.source) == 4 else (IPV6_HEADER, IPV6_SOURCE)
    ports = {SOURCE_PORT: struct.pack(">H", wanted.source_port)}
    if wanted.protocol in ECHO:
        first, request, reply = ECHO[wanted.protocol]
        ports = {first: ports[SOURCE_PORT], first + 1: bytes([reply if is_reply else request]), first + 2: b"\0"}
    else:
        ports[DESTINATION_PORT] = struct.pack(">H", wanted.destination_port)
    parts = _nest(TUPLE_ADDRESSES, {source: wanted.source, source + 1: wanted.destination})
    parts += _nest(TUPLE_PROTOCOL, {PROTOCOL_NUMBER: bytes([wanted.protocol]), **ports})
    with netlink.Netlink(netlink.NETLINK_NETFILTER) as kernel, contextlib.suppress(FileNotFoundError):
        sequence = kernel._send(GET, header + netlink.attribute(NESTED | TUPLE, parts), netlink.NLM_F_REQUEST)
        kind, _flags, body = next(kernel._answers(sequence))
        if kind == netlink.NLMSG_ERROR:
            netlink.raise_if_error(body)
        return _both_flows(body)
    return None


def _nest(kind: int, values: dict[int, bytes]) -> bytes:
    return netlink.attribute(NESTED | kind, b"".join(netlink.attribute(*each) for each in values.items()))


class Events:
    """A subscription to a group of conntrack events, which lasts until the context exits.

    pieces: the datagrams received, for `read`.
    lost: the socket buffer overflowed and events were dropped.
    """

    def __init__(
        self, group: int = DESTROY_EVENT_GROUP, family: int = socket.AF_UNSPEC, size: int = EVENT_BUFFER_BYTES
    ) -> None:
        self.pieces: list[bytes] = []
        self.lost = False
        self._group = group
        self._socket = socket.socket(
            socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_CLOEXEC, netlink.NETLINK_NETFILTER
        )
        self._socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, size)
        if family:  # it is the byte after the netlink header
            compare = [(bpf.LOAD_BYTE, 0, 0, 16), (bpf.JUMP_IF_EQUAL, 0, 1, family)]
            bpf.attach(self._socket, [*compare, (bpf.RETURN, 0, 0, RECV_BYTES), (bpf.RETURN, 0, 0, 0)])
        self._socket.bind((0, group))

    def __enter__(self) -> Events:
        return self

    def __exit__(self, *exc: object) -> None:
        self.close()

    def close(self) -> None:
        self._socket.close()

    def unsubscribe(self) -> None:
        """Stop further events. Those that are queued can still be received."""
        self._socket.setsockopt(SOL_NETLINK, NETLINK_DROP_MEMBERSHIP, self._group.bit_length())

    def receive(self, seconds: float = 0.0, limit: int | None = None) -> int:
        """Receive events for `seconds`, or only the queued ones by default. Return the total number of datagrams.

        limit: return as soon as `pieces` has this many.
        """
        end = time.monotonic() + seconds
        while limit is None or len(self.pieces) < limit:
            self._socket.settimeout(max(0.0, end - time.monotonic()))
            try:
                self.pieces.append(self._socket.recv(RECV_BYTES))
            except (TimeoutError, BlockingIOError):
                break
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise
                self.lost = True
        return len(self.pieces)


def read(piece: bytes, family: int = socket.AF_INET) -> Iterator[Connection]:
    """Yield the connections of an address family in one datagram. AF_UNSPEC selects both."""
    offset, end = 0, len(piece)
    unpack, numbers = ATTRIBUTE_HEADER.unpack_from, COUNTER_VALUES.unpack_from
    while offset + 20 <= end:
        length, kind, _unused = MESSAGE_HEADER.unpack_from(piece, offset)
        at, stop, is_ipv6 = offset + 20, min(offset + length, end), piece[offset + 16] == socket.AF_INET6
        offset += max(16, (length + 3) & ~3)
        if kind not in (NEW, DELETE) or (family and is_ipv6 != (family == socket.AF_INET6)):
            continue
        key = number = b""
        sent = received = None
        while at + 4 <= stop:
            size, name = unpack(piece, at)
            name &= 0x3FFF
            if at + size > stop:
                break
            if name == TUPLE:
                key = piece[at : at + size]
            elif name == COUNTERS and size == COUNTERS_SIZE:
                sent = numbers(piece, at + 4)
            elif name == REPLY_COUNTERS and size == COUNTERS_SIZE:
                received = numbers(piece, at + 4)
            elif name == ID:
                number = piece[at + 4 : at + 8]
            at += (size + 3) & ~3 or 4
        width = 16 if is_ipv6 else 4
        if len(key) >= 16 + 2 * width:
            # The offsets skip the 4-byte headers of the tuple, of the nested address pair and of each address.
            client, server = key[12 : 12 + width], key[16 + width : 16 + 2 * width]
            yield key, number, client, server, sent + received if sent and received else None


def flows(piece: bytes, family: int = socket.AF_INET) -> Iterator[tuple[Flow, Flow]]:
    """Yield the original and reply flows of each connection in one datagram. This is slower than `read`."""
    offset = 0
    while offset + 20 <= len(piece):
        length, kind, _unused = MESSAGE_HEADER.unpack_from(piece, offset)
        if kind in (NEW, DELETE) and family in (socket.AF_UNSPEC, piece[offset + 16]):
            yield _both_flows(piece[offset + 16 : offset + length])
        offset += max(16, (length + 3) & ~3)


def _both_flows(body: bytes) -> tuple[Flow, Flow]:
    values = netlink.attributes(body, 4)
    return _decode(values[TUPLE]), _decode(values[REPLY_TUPLE])


def _decode(encoded: bytes) -> Flow:
    parts = netlink.attributes(encoded, 0)
    source, destination = netlink.attributes(parts[TUPLE_ADDRESSES], 0).values()
    values = netlink.attributes(parts[TUPLE_PROTOCOL], 0)
    protocol = values[PROTOCOL_NUMBER][0]
    names = 2 * ECHO[protocol][:1] if protocol in ECHO else (SOURCE_PORT, DESTINATION_PORT)
    return Flow(protocol, source, destination, *(int.from_bytes(values.get(name, b""), "big") for name in names))
