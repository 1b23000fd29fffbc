# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a crafted TCP segment is valid for the kernel."""

from __future__ import annotations

import socket
import struct

from lab.vpc import segment


def checksum(data: bytes) -> int:
    """0 for data that has its internet checksum inside."""
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return ~total & 0xFFFF


def test_a_syn() -> None:
    packet = segment.syn(("10.0.2.10", 40000), ("169.254.169.254", 80))
    assert len(packet) == 40
    assert struct.unpack_from("!H", packet, 2) == (40,)
    assert checksum(packet[:20]) == 0
    pseudo = packet[12:20] + struct.pack("!BBH", 0, socket.IPPROTO_TCP, 20)
    assert checksum(pseudo + packet[20:]) == 0
    assert struct.unpack_from("!HH", packet, 20) == (40000, 80)
    assert packet[33] == segment.SYN
