# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the server name from the first HTTP/1 request of a connection (RFC 9112, section 3). No I/O."""

from __future__ import annotations

import re

from evernat.egress.names import Incomplete, host_name

_START = re.compile(rb"[A-Z][A-Z_-]{0,23}(?: [/*hH]| ?\Z)|CONNECT ")
_REQUEST_LINE = re.compile(rb"([A-Z_-]+) ([^\x00- ]+) HTTP/1\.[01]\r?")
_HOST_OR_END = re.compile(rb"\n(?:\r?\n|host:)", re.IGNORECASE)
_URL = re.compile(rb"https?://([^/?]*)", re.IGNORECASE)


def is_start(data: bytes) -> bool:
    """Return whether a request can start with this data."""
    return _START.match(data) is not None


def server_name(data: bytes) -> str:
    """Return the name in the Host header, or "" if there is no valid one. Raises Incomplete.

    A request whose target names another server has no valid name, and neither has CONNECT.
    """
    request = _REQUEST_LINE.fullmatch(_line(data, 0))
    if request is None or request[1] == b"CONNECT":
        return ""
    header = _HOST_OR_END.search(data, request.end())
    if header is None:
        raise Incomplete
    if not header[0].endswith(b":"):
        return ""
    name = _host(_line(data, header.end()).strip(b" \t\r"))
    if request[2].startswith((b"/", b"*")):
        return name
    url = _URL.match(request[2])
    return name if url and _host(url[1]) == name else ""


def _line(data: bytes, start: int) -> bytes:
    end = data.find(b"\n", start)
    if end < 0:
        raise Incomplete
    return data[start:end]


def _host(authority: bytes) -> str:
    host, _colon, port = authority.partition(b":")
    return host_name(host) if not port or port.isdigit() else ""
