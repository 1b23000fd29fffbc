# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that any data from a server results in a response or an ApiError."""

from __future__ import annotations

import http.client
import io
import socket
import threading
import time
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from hypothesis import given

from _evernat_core.api import ApiError
from evernat.aws import http_client, resolver
from evernat.aws.http_client import HttpClient, Response, _Connection
from tests.support.node.malformed import broken, outcome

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
    connection = http_client._Connection("ec2.test")
    connection.connect = partial(setattr, connection, "sock", Wire(text))
    server = HttpClient("http://ec2.test", "EC2")
    server._connection = connection
    assert isinstance(outcome(ApiError, lambda: server.request("GET", "/", {}, b"", 30.0)), (Response, ApiError))


def test_a_request_waits_for_the_connection_that_is_being_opened(monkeypatch: pytest.MonkeyPatch) -> None:
    """A second one would cost a start another handshake."""
    opened = Mock(**{"connect.side_effect": lambda: time.sleep(0.2), "request.side_effect": OSError("asked")})
    server, connect = HttpClient("http://127.0.0.1:9", "the server"), Mock(return_value=opened)
    monkeypatch.setattr(server, "_connect", connect)
    server.open_early(30.0)
    with pytest.raises(ApiError, match="asked"):
        server.request("GET", "/", {}, b"", 30.0)
    assert connect.call_count == 1


@pytest.mark.parametrize("error", [ApiError("Timeout"), TimeoutError(), OSError(), http.client.BadStatusLine("")])
def test_a_connection_that_has_failed_is_broken_off_and_not_used_again(
    monkeypatch: pytest.MonkeyPatch, error: Exception
) -> None:
    """A late answer to one request would be taken for that of the next."""
    made = [Mock(**{"request.side_effect": error}) for _unused in range(2)]
    for connection in made:
        connection.abort = partial(_Connection.abort, connection)
        connection.close.side_effect = partial(setattr, connection, "sock", None)
    sockets = [connection.sock for connection in made]
    sockets[1].shutdown.side_effect = OSError("not connected")
    server = HttpClient("http://127.0.0.1:9", "the server")
    monkeypatch.setattr(server, "_connect", Mock(side_effect=made))
    for connection, sock in zip(made, sockets):
        with pytest.raises(ApiError):
            server.request("GET", "/", {}, b"", 30.0)
        assert (connection.request.call_count, sock.shutdown.call_count) == (1, 1)


def test_a_connection_that_is_kept_has_the_time_of_each_request() -> None:
    """Not the three seconds in which it was to be opened."""
    server = HttpClient("http://127.0.0.1:9", "the server")
    response = Mock(length=0, read=lambda size: b"", getheader=lambda name: None)
    kept = server._connection = Mock(timeout=3.0, getresponse=lambda: response)
    server.request("GET", "/", {}, b"", 30.0)
    assert (kept.timeout, kept.sock.settimeout.call_args.args) == (30.0, (30.0,))


@pytest.mark.parametrize(
    ("url", "port", "host", "target"),
    [
        ("http://hook.test", 80, "hook.test", "/"),
        ("https://hook.test/in?key=1", 443, "hook.test", "/in?key=1"),
        ("https://hook.test:8443/in", 8443, "hook.test:8443", "/in"),
        ("http://hook.test:443", 443, "hook.test:443", "/"),
    ],
)
def test_a_url_keeps_its_port_and_its_query(url: str, port: int, host: str, target: str) -> None:
    server = HttpClient(url, "the server")
    assert (server.port, server.host_header, server.target) == (port, host, target)


def test_a_server_that_hangs_keeps_no_action_from_ending(monkeypatch: pytest.MonkeyPatch) -> None:
    """Python waits for each thread that is no daemon, and Pacemaker for Python."""
    daemons = []

    def connect(timeout: float) -> None:
        daemons.append(threading.current_thread().daemon)
        raise ConnectionRefusedError

    server = HttpClient("http://127.0.0.1:9", "the server")
    monkeypatch.setattr(server, "_connect", connect)
    monkeypatch.setattr(threading, "excepthook", daemons.append)  # no traceback comes into the agent's output
    server.open_early(30.0)
    with pytest.raises(ApiError, match="ConnectionRefusedError") as caught:
        server.request("GET", "/", {}, b"", 30.0)
    assert caught.value.message.startswith("the server (")
    assert daemons == [True, True]


def test_a_secure_connection_has_its_time_and_is_closed_if_tls_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    connect = Mock()
    monkeypatch.setattr(resolver, "resolve", lambda name, port: ["192.0.2.1"])
    monkeypatch.setattr(socket, "create_connection", connect)
    monkeypatch.setattr(http_client, "tls_context", lambda: Mock(**{"wrap_socket.side_effect": OSError("no TLS")}))
    with pytest.raises(OSError, match="no TLS"):
        HttpClient("https://ec2.test", "EC2")._connect(300.0).connect()
    connect.assert_called_once_with(("192.0.2.1", 443), pytest.approx(300.0, abs=30.0), None)
    connect.return_value.setsockopt.assert_called_once_with(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connect.return_value.close.assert_called_once_with()
    assert HttpClient("http://ec2.test", "EC2")._connect(3.0).timeout == 3.0


@pytest.mark.parametrize(("folder", "loads_all"), [(".", False), ("missing", True), (None, True)])
def test_all_authorities_are_loaded_only_without_a_folder_of_hashed_names(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, folder: str | None, loads_all: bool
) -> None:
    """That takes longer than to load Python."""
    (tmp_path / "5ad8a5d6.0").touch()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("ssl.get_default_verify_paths", lambda: Mock(capath=folder))
    monkeypatch.setattr("ssl.create_default_context", lambda: "all of them")
    assert (http_client.tls_context() == "all of them") == loads_all
