# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kernel's table of connections with what each has carried, and those that end meanwhile.

It may have hundreds of thousands: so a dump is taken as it comes, and read afterwards, without an object for each part.
"""

from __future__ import annotations

import errno
import socket
import struct
import time

from evernat.kernel import netlink

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    # Addresses and ports, its number, client, server; then packets and bytes of each way: None if nobody counts them.
    Connection = tuple[bytes, bytes, bytes, bytes, "tuple[int, int, int, int] | None"]


CONNTRACK = 1 << 8  # the subsystem
NEW, GET, DELETE = CONNTRACK | 0, CONNTRACK | 1, CONNTRACK | 2
DESTROYED = 1 << 2  # the group that hears of each connection that ends
TUPLE, COUNTERS, REPLY_COUNTERS, ID = 1, 9, 10, 12
COUNTERS_SIZE = 28  # of a head, and two numbers of 8 bytes with heads of their own
IPV4_TUPLE_MIN = 24
SO_RCVBUFFORCE = 33
ROOM = 64 << 20  # bytes for the ends of connections while nobody reads them
DUMP_SECONDS = 20.0
PIECE = 1 << 17

HEAD = struct.Struct("=IHH")
ATTRIBUTE = struct.Struct("=HH")
NUMBERS = struct.Struct(">4xQ4xQ")


def dump() -> list[bytes]:
    """The whole IPv4 table as the kernel sends it, for `read`. Raises OSError."""
    pieces = []
    with netlink.Netlink(netlink.NETLINK_NETFILTER) as kernel:
        body = struct.pack("=BBH", socket.AF_INET, 0, 0)
        kernel._send(GET, body, netlink.NLM_F_REQUEST | netlink.NLM_F_DUMP)
        give_up = time.monotonic() + DUMP_SECONDS
        while time.monotonic() < give_up:
            piece = kernel._socket.recv(PIECE)
            _unused, kind, _unused = HEAD.unpack_from(piece)
            if kind == netlink.NLMSG_ERROR:
                netlink._raise_if_error(piece[16:])
            pieces.append(piece)
            if _ends(piece):
                return pieces
    raise TimeoutError(f"the kernel did not tell all connections within {DUMP_SECONDS:.0f} s")


def _ends(piece: bytes) -> bool:
    """Whether a dump is over with this piece."""
    offset = 0
    while offset + 16 <= len(piece):
        length, kind, _unused = HEAD.unpack_from(piece, offset)
        if kind == netlink.NLMSG_DONE:
            return True
        offset += max(16, (length + 3) & ~3)
    return False


class DestroyEvents:
    """Hears of each connection that ends, as long as it is open.

    pieces: what was heard, for `read`. lost: the kernel had no room for some of it.
    """

    def __init__(self) -> None:
        self.pieces: list[bytes] = []
        self.lost = False
        self._socket = socket.socket(
            socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_CLOEXEC, netlink.NETLINK_NETFILTER
        )
        self._socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, ROOM)
        self._socket.bind((0, DESTROYED))

    def __enter__(self) -> DestroyEvents:
        return self

    def __exit__(self, *exc: object) -> None:
        self._socket.close()

    def receive(self, seconds: float = 0.0) -> int:
        """Take what comes within a time; without one, what has come. Returns the number of pieces until now."""
        end = time.monotonic() + seconds
        while True:
            self._socket.settimeout(max(0.0, end - time.monotonic()))
            try:
                self.pieces.append(self._socket.recv(PIECE))
            except (BlockingIOError, socket.timeout):
                return len(self.pieces)
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise
                self.lost = True


def read(piece: bytes) -> Iterator[Connection]:
    """The connections of a piece."""
    offset, end = 0, len(piece)
    unpack, numbers = ATTRIBUTE.unpack_from, NUMBERS.unpack_from
    while offset + 20 <= end:
        length, kind, _unused = HEAD.unpack_from(piece, offset)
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
        if len(key) >= IPV4_TUPLE_MIN:
            # Within the attribute: heads of itself, of the addresses and of each address.
            yield key, number, key[12:16], key[20:24], sent + received if sent and received else None
