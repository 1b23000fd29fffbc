# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the VPC's DHCPv6 replies (RFC 8415). No I/O.

The lifetimes match the `ip address` output in amazonlinux/amazon-ec2-net-utils#74 and #94.
"""

from __future__ import annotations

import struct
from ipaddress import IPv6Address

CLIENT_PORT, SERVER_PORT = 546, 547
PREFERRED_SECONDS, VALID_SECONDS = 140, 450
RENEW_SECONDS, REBIND_SECONDS = 70, 112
SOLICIT, ADVERTISE, REQUEST, RENEW, REBIND, REPLY = 1, 2, 3, 5, 6, 7
CLIENT_ID, SERVER_ID, IA_NA, IA_ADDRESS, PREFERENCE, RAPID_COMMIT = 1, 2, 3, 5, 7, 14
DUID = bytes.fromhex("00030001020000000001")
OPTION = struct.Struct("!HH")  # code, length


def answer(message: bytes, address: str) -> bytes | None:
    """Return the reply that leases `address`, or None if the message does not request an address."""
    asked = _options(message[4:])
    if not {CLIENT_ID, IA_NA} <= set(asked) or message[0] not in (SOLICIT, REQUEST, RENEW, REBIND):
        return None
    lease = _option(IA_ADDRESS, IPv6Address(address).packed + struct.pack("!II", PREFERRED_SECONDS, VALID_SECONDS))
    association = asked[IA_NA][:4] + struct.pack("!II", RENEW_SECONDS, REBIND_SECONDS) + lease
    kind, options = REPLY, {CLIENT_ID: asked[CLIENT_ID], SERVER_ID: DUID, IA_NA: association}
    if RAPID_COMMIT in asked:
        options[RAPID_COMMIT] = b""
    elif message[0] == SOLICIT:
        kind, options[PREFERENCE] = ADVERTISE, b"\xff"  # the client need not wait for other servers
    return bytes([kind]) + message[1:4] + b"".join(_option(code, value) for code, value in options.items())


def _option(code: int, value: bytes) -> bytes:
    return OPTION.pack(code, len(value)) + value


def _options(data: bytes) -> dict[int, bytes]:
    found = {}
    while len(data) >= OPTION.size:
        code, length = OPTION.unpack_from(data)
        found[code], data = data[OPTION.size :][:length], data[OPTION.size + length :]
    return found
