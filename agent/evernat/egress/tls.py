# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the server name (SNI) from a TLS ClientHello (RFC 8446, section 4.1.2; RFC 6066, section 3). No I/O."""

from __future__ import annotations

from evernat.egress.names import Incomplete, host_name

HANDSHAKE_RECORD = b"\x16\x03"  # content type and major version
CLIENT_HELLO = 1
SESSION_ID_OFFSET = 38  # after the message header, the version and the random bytes
MAX_RECORDS, MAX_EXTENSIONS = 64, 128  # these bound the CPU time per packet


def is_start(data: bytes) -> bool:
    """Return whether a ClientHello can start with this data."""
    return HANDSHAKE_RECORD.startswith(data[:2]) and (len(data) <= 5 or data[5] == CLIENT_HELLO)


def server_name(data: bytes) -> str:
    """Return the server name, or "" if there is no valid one. Raises Incomplete.

    The rest of the ClientHello is not awaited: after a loss, TCP resends one segment and waits for its acknowledgment.
    """
    message, may_continue = _handshake(data)
    if message and message[0] != CLIENT_HELLO:
        return ""
    end = 4 + int.from_bytes(message[1:4], "big")
    try:
        return _name_in_hello(message[:end])
    except IndexError:
        if may_continue and len(message) < end:
            raise Incomplete from None
        return ""


def _handshake(data: bytes) -> tuple[bytes, bool]:
    """Return the content of the leading handshake records, and whether more of it can follow."""
    message, at = b"", 0
    for _unused in range(MAX_RECORDS):
        if not HANDSHAKE_RECORD.startswith(data[at : at + 2]):
            break
        end = at + 5 + int.from_bytes(data[at + 3 : at + 5], "big")
        message += data[at + 5 : end]
        if end > len(data):
            return message, True
        at = end
    return message, False


def _name_in_hello(hello: bytes) -> str:
    """Return the name or "". Raises IndexError if the data ends first."""
    at = SESSION_ID_OFFSET + 1 + hello[SESSION_ID_OFFSET]
    at += 2 + (hello[at] << 8 | hello[at + 1])  # cipher suites
    at += 1 + hello[at]  # compression methods
    limit = at + 2 + (hello[at] << 8 | hello[at + 1])
    at += 2
    for _unused in range(MAX_EXTENSIONS):
        end = at + 4 + (hello[at + 2] << 8 | hello[at + 3])
        if end > limit:
            break
        if hello[at] == hello[at + 1] == 0:
            if end > len(hello):
                raise IndexError
            return _name_in_extension(hello[at + 4 : end])
        at = end
    return ""


def _name_in_extension(body: bytes) -> str:
    """Return the name if the list holds exactly one, of the type host_name."""
    name = body[5:]
    header = (len(name) + 3).to_bytes(2, "big") + b"\0" + len(name).to_bytes(2, "big")
    return host_name(name) if body[:5] == header else ""
