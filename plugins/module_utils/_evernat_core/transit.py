# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The transit addresses, which represent NAT64 clients inside a node. No I/O. PRIVATE to the collection.

Conntrack translates a client's address to an IPv6 transit address. TAYGA, which has no state, converts that to the IPv4
address with the same last 32 bits. From there on, the packet is that of an IPv4 client.
"""

from __future__ import annotations

IPV4 = "0.128.0.0/9"  # Linux routes these addresses, but no VPC or server can have them
IPV6 = "fd64::80:0/105"
PACKED_PREFIX = b"\x00\x64\xff\x9b" + bytes(8)  # 64:ff9b::/96; the IPv4 address of a server follows it
DEVICE = "evernat64"  # TAYGA's tun device


def is_transit(address: bytes) -> bool:
    """Return whether a packed address is in IPV4."""
    return len(address) == 4 and address[0] == 0 and address[1] >= 128


def to_ipv6(address: bytes) -> bytes:
    """Return the packed IPv6 form of a packed IPv4 transit address."""
    return b"\xfd\x64" + bytes(10) + address
