# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""HTTP and HTTPS requests that end in time, whatever is slow: name service, connect, TLS or the server."""

from __future__ import annotations

import calendar
import contextlib
import http.client
import os
import socket
import ssl
import threading
import time
from typing import TYPE_CHECKING, Callable, TypeVar
from urllib.parse import urlsplit

from _evernat_core.api import ApiError
from evernat.aws import resolver

if TYPE_CHECKING:
    from collections.abc import Mapping


ANSWER_MAX = 1 << 20

Result = TypeVar("Result")


class Response:
    """An HTTP answer: `server_time` is its Date header in seconds since the epoch, None without one."""

    def __init__(self, status: int, body: bytes, server_time: float | None) -> None:
        self.status = status
        self.body = body
        self.server_time = server_time


def within(seconds: float, what: str, work: Callable[[], Result]) -> Result:
    """Do work in a thread of its own, for no longer than `seconds`.

    Raises ApiError "Timeout" when it takes longer: no socket option bounds name service and a trickling server alike.
    The thread is left behind; its socket has a timeout too, and the process ends soon.
    """
    done: list[Result] = []
    failed: list[BaseException] = []

    def run() -> None:
        try:
            done.append(work())
        except BaseException as error:  # raised again in the caller's thread
            failed.append(error)

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    thread.join(max(0.0, seconds))
    if failed:
        raise failed[0]
    if not done:
        raise ApiError("Timeout", f"no answer from {what} within {seconds:.1f} s")
    return done[0]


class HttpClient:
    """One HTTP(S) server, by one connection that is kept open between calls."""

    def __init__(self, url: str, what: str) -> None:
        parts = urlsplit(url)
        self.what = what
        self.secure = parts.scheme == "https"
        self.name = parts.hostname or ""
        self.port = parts.port or (443 if self.secure else 80)
        default = self.port == (443 if self.secure else 80)
        self.host_header = self.name if default else f"{self.name}:{self.port}"
        self.path = parts.path or "/"
        self.target = f"{self.path}?{parts.query}" if parts.query else self.path
        self._connection: http.client.HTTPConnection | None = None
        self._opening: threading.Thread | None = None

    def open_early(self, timeout: float) -> None:
        """Connect in the background, ahead of the first request. If that fails, the request tries again, and tells."""

        def connect() -> None:
            with contextlib.suppress(OSError, http.client.HTTPException, ValueError):
                connection = self._connect(timeout)
                connection.connect()
                self._connection = connection

        self._opening = threading.Thread(target=connect, daemon=True)
        self._opening.start()

    def request(self, method: str, path: str, headers: Mapping[str, str], body: bytes, timeout: float) -> Response:
        """Raises ApiError Timeout, ConnectionError or BadAnswer."""
        try:
            return within(timeout, self.what, lambda: self._request(method, path, headers, body, timeout))
        except ApiError:
            self.close()
            raise
        except socket.timeout:
            self.close()
            raise ApiError("Timeout", f"no answer from {self.what} within {timeout:.1f} s") from None
        except OSError as error:
            self.close()
            reason = str(error) or type(error).__name__
            raise ApiError("ConnectionError", f"{self.what} ({self.host_header}): {reason}") from error
        except (http.client.HTTPException, ValueError) as error:
            self.close()
            raise ApiError("BadAnswer", f"{self.what}: {type(error).__name__}: {error}") from error

    def _request(self, method: str, path: str, headers: Mapping[str, str], body: bytes, timeout: float) -> Response:
        if self._opening is not None:
            self._opening.join(timeout)
            self._opening = None
        if self._connection is None:
            self._connection = self._connect(timeout)
        connection = self._connection
        connection.timeout = timeout
        if connection.sock is not None:
            connection.sock.settimeout(timeout)
        connection.request(method, path, body=body or None, headers=dict(headers))
        response = connection.getresponse()
        answer = response.read(ANSWER_MAX)
        if not response.isclosed():
            raise ValueError(f"an answer of more than {ANSWER_MAX} bytes")
        return Response(response.status, answer, _http_date(response.getheader("Date")))

    def _connect(self, timeout: float) -> http.client.HTTPConnection:
        if not self.secure:
            return http.client.HTTPConnection(self.name, self.port, timeout=timeout)
        return _SecureConnection(self.name, self.port, timeout)

    def close(self) -> None:
        """Break the connection off. Only the socket: to close its reader would wait for a thread that still reads."""
        connection, self._connection = self._connection, None
        if connection is not None and connection.sock is not None:
            with contextlib.suppress(OSError):
                connection.sock.shutdown(socket.SHUT_RDWR)


class _SecureConnection(http.client.HTTPConnection):
    """HTTPS to a server by its name, or by its last good address. Its certificate has to be the name's."""

    default_port = 443

    def __init__(self, name: str, port: int, timeout: float) -> None:
        super().__init__(name, port, timeout=timeout)
        self._context = tls_context()

    def connect(self) -> None:
        plain = resolver.connect(self.host, self.port, float(self.timeout or 0.0))
        try:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.sock = self._context.wrap_socket(plain, server_hostname=self.host)
        except BaseException:
            plain.close()
            raise
        resolver.cache_address(self.host, self.sock.getpeername()[0])


def tls_context() -> ssl.SSLContext:
    """Verifies the server's certificate and name.

    The system's authorities are looked up one by one, by the hashed names that Debian gives them: to load all of them,
    as `create_default_context()` does, takes longer than to load Python.
    """
    folder = ssl.get_default_verify_paths().capath
    with contextlib.suppress(OSError):
        if folder is not None and any(name.endswith(".0") for name in os.listdir(folder)):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_verify_locations(capath=folder)
            return context
    return ssl.create_default_context()


def _http_date(text: str | None) -> float | None:
    return seconds_since_epoch(text or "", "%a, %d %b %Y %H:%M:%S GMT")  # no other form may be made (RFC 9110)


def seconds_since_epoch(text: str, form: str) -> float | None:
    """Seconds since the epoch; None for what is no time."""
    try:
        return float(calendar.timegm(time.strptime(text, form)))
    except (ValueError, OverflowError):
        return None
