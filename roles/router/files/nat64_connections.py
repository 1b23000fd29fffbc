# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete the IPv6 conntrack entries that contradict the NAT64 rules. `evernat-router connections` runs this.

    nat64_connections.py CLIENT_CIDR=FIRST-LAST[,FIRST-LAST...] ...

The ranges are the client's valid transit addresses, and the first CIDR that contains it applies. A flow that began
without the rules, or under another egress IP, would otherwise stay dead for as long as its client keeps sending.
"""

from __future__ import annotations

import functools
import signal
import socket
import struct
import sys
from collections.abc import Iterator, Sequence
from ipaddress import IPv6Address, IPv6Network

LIMIT_SECONDS = 600
PREFIX = IPv6Address("64:ff9b::").packed[:12]
# From linux/netlink.h and linux/netfilter/.
NETLINK_NETFILTER, CT_NEW, CT_GET, CT_DELETE, REQUEST, DUMP = 12, 0x100, 0x101, 0x102, 0x1, 0x300
HEADER = struct.Struct("=IHH8xB3x")  # size, type, flags, address family
TUPLE = struct.Struct("=H10x16s4x16s")  # size, source, destination


class Rules:
    """The translations that the NAT64 rules make."""

    def __init__(self, translations: Sequence[str]) -> None:
        self._networks = [
            (IPv6Network(cidr), [[IPv6Address(end).packed for end in each.split("-")] for each in ranges.split(",")])
            for cidr, ranges in (translation.split("=") for translation in translations)
        ]
        self.is_wrong = functools.cache(self._is_wrong)

    def _is_wrong(self, client: bytes, transit: bytes) -> bool:
        ranges = next((ranges for network, ranges in self._networks if IPv6Address(client) in network), [])
        return bool(ranges) and not any(first <= transit <= last for first, last in ranges)


def _entries() -> Iterator[bytes]:
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as kernel:
        kernel.send(HEADER.pack(HEADER.size, CT_GET, REQUEST | DUMP, socket.AF_INET6))
        while True:
            datagram, offset = kernel.recv(1 << 16), 0
            while offset < len(datagram):
                size, kind, _flags, _family = HEADER.unpack_from(datagram, offset)
                if kind != CT_NEW:
                    return
                yield datagram[offset + HEADER.size : offset + size]
                offset += size


def main(*translations: str) -> None:
    signal.alarm(LIMIT_SECONDS)
    rules = Rules(translations)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as kernel:
        for entry in _entries():
            size, client, server = TUPLE.unpack_from(entry)
            if server.startswith(PREFIX) and rules.is_wrong(client, TUPLE.unpack_from(entry, size)[2]):
                kernel.send(HEADER.pack(HEADER.size + size, CT_DELETE, REQUEST, socket.AF_INET6) + entry[:size])


if __name__ == "__main__":
    main(*sys.argv[1:])
