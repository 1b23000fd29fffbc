# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject a TCP segment directly on an ENI's link, because the VPC router does not forward to link-local addresses."""

from __future__ import annotations

import socket
import struct

from lab import netns
from lab.vpc import rules
from lab.vpc.icmp import with_checksum

ETHERNET_IP = 0x0800
ROUTER_MAC = bytes.fromhex("020000000001")  # nobody looks at it
SYN = 0x02
WINDOW = 64240


def syn(source: tuple[str, int], target: tuple[str, int]) -> bytes:
    """An IP packet with the first segment of a connection."""
    addresses = socket.inet_aton(source[0]) + socket.inet_aton(target[0])
    header = struct.pack("!HHIIBBHHH", source[1], target[1], 1, 0, 5 << 4, SYN, WINDOW, 0, 0)
    pseudo = addresses + struct.pack("!BBH", 0, socket.IPPROTO_TCP, len(header))
    segment = with_checksum(pseudo + header, len(pseudo) + 16)[len(pseudo) :]
    outer = struct.pack("!BBHHHBBH", 0x45, 0, 20 + len(segment), 0, 0x4000, 63, socket.IPPROTO_TCP, 0) + addresses
    return with_checksum(outer, 10) + segment


def send(vpc: str, interface_id: str, mac: str, packet: bytes) -> None:
    """Have the host that has the interface receive an IP packet on it. `vpc`: the router's namespace. OSError."""
    frame = bytes.fromhex(mac.replace(":", "")) + ROUTER_MAC + struct.pack("!H", ETHERNET_IP) + packet

    def make() -> socket.socket:
        return socket.socket(socket.AF_PACKET, socket.SOCK_RAW)

    with netns.enter(vpc, make) as wire:
        wire.sendto(frame, (rules.device_name(interface_id), ETHERNET_IP))
