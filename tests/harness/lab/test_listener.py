# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the emulator's HTTP server sends its responses."""

from __future__ import annotations

import select
import socket
import time
from http.server import BaseHTTPRequestHandler

import pytest

from lab.aws import AwsSettings
from lab.aws.listener import Listener, bound_socket

REQUEST = b"PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n"


def echo(environ, start_response):
    body = environ["wsgi.input"].read(4)
    start_response("200 OK", [("Content-Length", str(len(body)))])
    return [body]


@pytest.fixture
def client():
    listener = Listener(bound_socket("127.0.0.1", 0), echo, None)
    with socket.create_connection(listener.server_address, timeout=30) as connection:
        yield connection
    listener.stop()


def test_a_slow_server_sends_the_body_with_the_headers(client, monkeypatch):
    end_headers = BaseHTTPRequestHandler.end_headers
    monkeypatch.setattr(BaseHTTPRequestHandler, "end_headers", lambda self: (end_headers(self), time.sleep(0.5)))
    client.sendall(REQUEST + b"\r\nping")
    assert client.recv(4096).endswith(b"\r\n\r\nping")


def test_a_client_that_expects_100_continue_gets_it_before_it_sends_the_body(client):
    client.sendall(REQUEST + b"Expect: 100-continue\r\n\r\n")
    assert client.recv(4096).startswith(b"HTTP/1.1 100 Continue")


@pytest.mark.parametrize("vanishes", [False, True])
def test_a_connection_serves_several_requests_and_ends_when_idle(vanishes):
    listener = Listener(bound_socket("127.0.0.1", 0), echo, None, AwsSettings(vanish_every=int(vanishes)))
    with socket.create_connection(listener.server_address, timeout=30) as client:
        for _unused in range(2):
            client.sendall(REQUEST + b"\r\nping")
            assert client.recv(4096).endswith(b"ping")
        if vanishes:
            assert not select.select([client], [], [], listener.settings.idle_seconds + 3)[0]
            client.sendall(REQUEST + b"\r\nping")
        assert client.recv(4096) == b""
    listener.stop()
