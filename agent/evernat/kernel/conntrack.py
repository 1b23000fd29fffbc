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

from evernat.kernel import netlink

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    # (address and port tuple, conntrack ID, client address, server address, counters). The counters are packets and
    # bytes for each direction, or None if accounting is off.
    Connection = tuple[bytes, bytes, bytes, bytes, "tuple[int, int, int, int] | None"]


CONNTRACK_SUBSYSTEM = 1 << 8  # the nfnetlink subsystem
NEW, GET, DELETE = CONNTRACK_SUBSYSTEM | 0, CONNTRACK_SUBSYSTEM | 1, CONNTRACK_SUBSYSTEM | 2  # message types
UPDATE_EVENT_GROUP, DESTROY_EVENT_GROUP = 1 << 1, 1 << 2  # multicast groups
TUPLE, COUNTERS, REPLY_COUNTERS, ID = 1, 9, 10, 12  # attribute types (CTA_*)
COUNTERS_SIZE = 28  # bytes: a header and two 8-byte numbers, each with its own header
MIN_IPV4_TUPLE_BYTES = 24
SO_RCVBUFFORCE = 33
EVENT_BUFFER_BYTES = 64 << 20  # holds events until they are read
DUMP_SECONDS = 20.0  # timeout for reading the whole table
RECV_BYTES = 1 << 17

IPV4_HEADER = struct.pack("=BBH", socket.AF_INET, 0, 0)
MESSAGE_HEADER = struct.Struct("=IHH")  # length, type, flags
ATTRIBUTE_HEADER = struct.Struct("=HH")  # length, type
COUNTER_VALUES = struct.Struct(">4xQ4xQ")  # packets, bytes


def dump() -> list[bytes]:
    """Return the whole IPv4 table as raw datagrams for `read`. Raises OSError."""
    datagrams = []
    with netlink.Netlink(netlink.NETLINK_NETFILTER) as kernel:
        kernel._send(GET, IPV4_HEADER, netlink.NLM_F_REQUEST | netlink.NLM_F_DUMP)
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
                kernel._request(NEW, IPV4_HEADER + key)  # an update that changes nothing


class Events:
    """A subscription to a group of conntrack events, which lasts until the context exits.

    pieces: the datagrams received, for `read`.
    lost: the socket buffer overflowed and events were dropped.
    """

    def __init__(self, group: int = DESTROY_EVENT_GROUP) -> None:
        self.pieces: list[bytes] = []
        self.lost = False
        self._socket = socket.socket(
            socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_CLOEXEC, netlink.NETLINK_NETFILTER
        )
        self._socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, EVENT_BUFFER_BYTES)
        self._socket.bind((0, group))

    def __enter__(self) -> Events:
        return self

    def __exit__(self, *exc: object) -> None:
        self._socket.close()

    def receive(self, seconds: float = 0.0) -> int:
        """Receive events for `seconds`, or only the queued ones by default. Return the total number of datagrams."""
        end = time.monotonic() + seconds
        while True:
            self._socket.settimeout(max(0.0, end - time.monotonic()))
            try:
                self.pieces.append(self._socket.recv(RECV_BYTES))
            except (BlockingIOError, socket.timeout):
                return len(self.pieces)
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise
                self.lost = True


def read(piece: bytes) -> Iterator[Connection]:
    """Yield the connections in one datagram."""
    offset, end = 0, len(piece)
    unpack, numbers = ATTRIBUTE_HEADER.unpack_from, COUNTER_VALUES.unpack_from
    while offset + 20 <= end:
        length, kind, _unused = MESSAGE_HEADER.unpack_from(piece, offset)
        at, stop = offset + 20, min(offset + length, end)
        offset += max(16, (length + 3) & ~3)
        if kind not in (NEW, DELETE):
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
        if len(key) >= MIN_IPV4_TUPLE_BYTES:
            # The offsets skip the 4-byte headers of the tuple, of the nested address pair and of each address.
            yield key, number, key[12:16], key[20:24], sent + received if sent and received else None
