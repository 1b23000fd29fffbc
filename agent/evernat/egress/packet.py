# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse IPv4 packets, and build resets. Connection tracking has already reassembled fragments. No I/O."""

from __future__ import annotations

import struct

ICMP, TCP, UDP = 1, 6, 17
SYN, RST_ACK = 0x02, 0x14
MIN_HEADER_BYTES = 20  # of IPv4, and also of TCP
_TCP_HEADER = struct.Struct("!4sI4xBB")  # ports, sequence number, data offset, flags


def segment(packet: bytes) -> tuple[bytes, int, bytes] | None:
    """Return a TCP segment's flow key, the sequence number of its data, and the data. None if it has no data.

    A flow key is 12 bytes as on the wire: the client's and the server's address, then their ports.
    """
    if len(packet) < MIN_HEADER_BYTES or packet[9] != TCP:
        return None
    at = (packet[0] & 15) * 4
    if at < MIN_HEADER_BYTES or len(packet) < at + MIN_HEADER_BYTES:
        return None
    ports, sequence, offset, flags = _TCP_HEADER.unpack_from(packet, at)
    size = (offset >> 4) * 4
    data = packet[at + size :]
    if size < MIN_HEADER_BYTES or not data:
        return None
    return packet[12:20] + ports, sequence + 1 if flags & SYN else sequence, data


def endpoints(packet: bytes) -> tuple[bytes, bytes, int, int] | None:
    """Return the client, the server, the protocol and the server's port (or 0). None if the packet is too short."""
    if len(packet) < MIN_HEADER_BYTES:
        return None
    at = (packet[0] & 15) * 4
    port = int.from_bytes(packet[at + 2 : at + 4], "big") if packet[9] in (TCP, UDP) else 0
    return packet[12:16], packet[16:20], packet[9], port


def flow_key(packet: bytes) -> bytes | None:
    """Return the flow key of any TCP or UDP packet from a client. None if the packet is too short."""
    at = (packet[0] & 15) * 4 if packet else 0
    return packet[12:20] + packet[at : at + 4] if MIN_HEADER_BYTES <= at <= len(packet) - 4 else None


def source_port(packet: bytes) -> int:
    """Return the client's port, the ID of an echo request, or 0. The packet must have `endpoints`."""
    at = (packet[0] & 15) * 4 + (4 if packet[9] == ICMP else 0)
    return int.from_bytes(packet[at : at + 2], "big") if packet[9] in (ICMP, TCP, UDP) else 0


def reverse(key: bytes) -> bytes:
    return key[4:8] + key[:4] + key[10:] + key[8:10]


def as_reset(packet: bytes) -> bytes:
    """Return a reset without data that takes the place of a valid TCP segment."""
    at = (packet[0] & 15) * 4
    addresses = packet[12:20]
    ip = struct.pack("!BxH", 0x45, 2 * MIN_HEADER_BYTES) + packet[4:10]
    tcp = packet[at : at + 12] + struct.pack("!BB2x", 0x50, RST_ACK)
    pseudo_header = addresses + struct.pack("!HH", TCP, MIN_HEADER_BYTES)
    return ip + _checksum(ip + addresses) + addresses + tcp + _checksum(pseudo_header + tcp) + bytes(2)


def _checksum(data: bytes) -> bytes:
    """Return the checksum of RFC 1071. The sum of 16-bit words with carry equals the number modulo 0xFFFF."""
    return (-int.from_bytes(data, "big") % 0xFFFF).to_bytes(2, "big")
