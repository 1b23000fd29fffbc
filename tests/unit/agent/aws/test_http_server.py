# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever comes over the wire, it is an answer or an ApiError."""

from __future__ import annotations

import http.client
import io
from typing import Any

from broken import broken, outcome
from hypothesis import given

from aws.http_server import Answer, HttpServer
from module_utils._call import ApiError

PLAIN = b"HTTP/1.1 200 OK\r\nDate: Mon, 23 Nov 2026 01:00:00 GMT\r\nContent-Length: 4\r\n\r\n<a/>"
CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n<a/>\n\r\n0\r\n\r\n"
MOVED = b"HTTP/1.1 301 Moved\r\nLocation: http://elsewhere/\r\nContent-Length: 0\r\n\r\n"


class Wire:
    """In the place of a socket: what is read from it is given."""

    def __init__(self, text: bytes) -> None:
        self.text = text

    def makefile(self, *mode: object) -> io.BytesIO:
        return io.BytesIO(self.text)

    def __getattr__(self, name: str) -> Any:
        return lambda *arguments: None  # sendall, settimeout, shutdown, close


@given(broken(PLAIN, CHUNKED, MOVED))
def test_an_answer_is_read_or_refused(text: bytes) -> None:
    connection = http.client.HTTPConnection("ec2.test")
    connection.sock = Wire(text)  # type: ignore[assignment]
    server = HttpServer("http://ec2.test", "EC2")
    server._connection = connection
    assert isinstance(outcome(ApiError, lambda: server.request("GET", "/", {}, b"", 30.0)), (Answer, ApiError))
