# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An HTTP(S) client whose timeout covers the whole request: DNS, connect, TLS and the response.

It is used for the AWS APIs, the instance metadata service and event delivery.

AWS closes an idle connection after a few seconds, not always with a FIN. The client therefore checks a connection
before it reuses it. It never repeats a request, because only the caller can decide whether that is safe.
"""

from __future__ import annotations

import calendar
import contextlib
import http.client
import os
import socket
import ssl
import struct
import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, TypeVar
from urllib.parse import urlsplit

from _evernat_core.api import ApiError
from evernat.aws import resolver

if TYPE_CHECKING:
    from collections.abc import Mapping


MAX_RESPONSE_BYTES = 16 << 20  # about 60,000 routes. The limit protects the instance's memory.
MAX_IDLE_SECONDS = 2.0  # well below the 5 s after which some AWS endpoints close a connection
DISCARD_ON_CLOSE = struct.pack("ii", 1, 0)  # struct linger: on, for 0 s
GATEWAY_ERRORS = (502, 503, 504)  # what a load balancer without a working backend returns
THROTTLED = b"<Code>RequestLimitExceeded<"  # also has status 503, but applies to all of EC2's addresses

Result = TypeVar("Result")


class Response:
    """An HTTP response. `server_time` is its Date header in seconds since the epoch, or None if absent."""

    def __init__(self, status: int, body: bytes, server_time: float | None) -> None:
        self.status = status
        self.body = body
        self.server_time = server_time


class ResponseTooLarge(ApiError):
    """A response exceeds MAX_RESPONSE_BYTES. `source` names the server or the call."""

    def __init__(self, source: str) -> None:
        limit = f"{MAX_RESPONSE_BYTES >> 20} MiB"
        super().__init__("BadAnswer", f"the response of {source} exceeds this node's limit of {limit}")


def call_with_timeout(seconds: float, what: str, call: Callable[[], Result]) -> Result:
    """Run `call` in a thread and wait at most `seconds` for its result. `what` names the server in the error.

    After that time, raise ApiError "Timeout" and abandon the thread: its socket has a timeout too, and the process
    exits soon. A thread is needed because no socket option limits both DNS and a server that sends its data slowly.
    """
    results: list[Result] = []
    errors: list[BaseException] = []

    def run() -> None:
        try:
            results.append(call())
        except BaseException as error:  # raised again in the caller's thread
            errors.append(error)

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    thread.join(max(0.0, seconds))
    if errors:
        raise errors[0]
    if not results:
        raise ApiError("Timeout", f"no answer from {what} within {seconds:.1f} s")
    return results[0]


class HttpClient:
    """A client for one HTTP(S) server, with one keep-alive connection. It uses no proxy and follows no redirect.

    what: names the server in errors.
    check_address: gets the connected socket's address before each request, and raises an error to prevent it.
    """

    def __init__(self, url: str, what: str, check_address: Callable[[str], None] | None = None) -> None:
        parts = urlsplit(url)
        self.what = what
        self.secure = parts.scheme == "https"
        self.name = parts.hostname or ""
        self.port = parts.port or (443 if self.secure else 80)
        default = self.port == (443 if self.secure else 80)
        host = f"[{self.name}]" if ":" in self.name else self.name
        self.host_header = host if default else f"{host}:{self.port}"
        self.path = parts.path or "/"
        self.target = f"{self.path}?{parts.query}" if parts.query else self.path
        self._check_address = check_address
        self._connection: _Connection | None = None
        self._opening: threading.Thread | None = None
        self._is_retired = False

    def open_early(self, timeout: float) -> None:
        """Connect in the background. If that fails, the first request connects again and reports any error."""

        def connect() -> None:
            with contextlib.suppress(OSError, http.client.HTTPException, ValueError):
                connection = self._connect(timeout)
                connection.connect()
                self._connection = connection

        self._opening = threading.Thread(target=connect, daemon=True)
        self._opening.start()

    def request(self, method: str, path: str, headers: Mapping[str, str], body: bytes, timeout: float) -> Response:
        """Send a request. Raises ApiError with the code Timeout, ConnectionError or BadAnswer."""
        try:
            return call_with_timeout(timeout, self.what, lambda: self._request(method, path, headers, body, timeout))
        except ApiError:
            self.close()
            raise
        except TimeoutError:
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
        if not connection.is_reusable():
            connection.close()
            connection.connect()
        if self._check_address is not None:
            self._check_address(connection.address)
        if self._is_retired:
            connection.close()
            raise ConnectionAbortedError("the request was canceled")
        connection.sock.settimeout(timeout)
        resolver.record_request(connection.address)
        try:
            connection.request(method, path, body=body or None, headers=dict(headers))
            response = connection.getresponse()
        except OSError:
            connection.abort()
            connection.close()
            raise
        answer = self._read_body(response)
        connection.used_at = time.monotonic()
        if response.status in GATEWAY_ERRORS and THROTTLED not in answer:
            connection.close()  # a retry may reach another address
        else:
            resolver.record_response(connection.address)
        return Response(response.status, answer, _http_date(response.getheader("Date")))

    def _read_body(self, response: http.client.HTTPResponse) -> bytes:
        with contextlib.closing(response):
            body = response.read(MAX_RESPONSE_BYTES + 1)
        if len(body) > MAX_RESPONSE_BYTES:
            raise ResponseTooLarge(self.what)
        if response.length:  # the bytes that are missing from its Content-Length
            raise http.client.IncompleteRead(body, response.length)
        return body

    def _connect(self, timeout: float) -> _Connection:
        return (_SecureConnection if self.secure else _Connection)(self.name, self.port, timeout)

    def retire(self) -> None:
        """Close this client for good. A request that another thread has not sent yet is never sent."""
        self._is_retired = True
        self.close()

    def close(self) -> None:
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.abort()


class _Connection(http.client.HTTPConnection):
    """An HTTP connection. It uses no cached address, because nothing would authenticate the server."""

    address = ""
    used_at = 0.0  # when it was opened, or received its last response

    def connect(self) -> None:
        self.sock = self._open(float(self.timeout or 0.0))
        self.address = self.sock.getpeername()[0]
        self.used_at = time.monotonic()

    def is_reusable(self) -> bool:
        """Return whether the connection was used recently, and the server has neither closed it nor sent data since."""
        if self.sock is None or time.monotonic() - self.used_at > MAX_IDLE_SECONDS:
            return False
        try:
            self.sock.setblocking(False)
            self.sock.recv(1)  # unlike select(), this skips the session tickets of TLS
        except OSError as error:
            return isinstance(error, (BlockingIOError, ssl.SSLWantReadError))
        return False

    def abort(self) -> None:
        """Only shut the socket down: closing its reader would wait for a thread that is still reading.

        Without SO_LINGER, the kernel would retransmit an abandoned request for minutes, until the network recovers.
        """
        if (sock := self.sock) is not None:
            with contextlib.suppress(OSError):
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, DISCARD_ON_CLOSE)
                sock.shutdown(socket.SHUT_RDWR)

    def _open(self, timeout: float) -> socket.socket:
        return resolver.connect(self.host, self.port, timeout, handshake=self._handshake, use_cache=False)

    def _handshake(self, plain: socket.socket) -> socket.socket:
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return plain


class _SecureConnection(_Connection):
    """An HTTPS connection that falls back to cached addresses. The certificate must always match the host name."""

    default_port = 443

    def __init__(self, name: str, port: int, timeout: float) -> None:
        super().__init__(name, port, timeout=timeout)
        self._context = tls_context()

    def _open(self, timeout: float) -> socket.socket:
        connection = resolver.connect(self.host, self.port, timeout, handshake=self._handshake)
        resolver.cache_address(self.host, connection.getpeername()[0])
        return connection

    def _handshake(self, plain: socket.socket) -> socket.socket:
        return self._context.wrap_socket(super()._handshake(plain), server_hostname=self.host)


def tls_context() -> ssl.SSLContext:
    """Return a TLS context that verifies the server's certificate and host name.

    CA certificates are loaded on demand from Debian's hashed directory. Loading all of them, as
    `create_default_context()` does, takes longer than starting Python.
    """
    folder = ssl.get_default_verify_paths().capath
    with contextlib.suppress(OSError):
        if folder is not None and any(name.endswith(".0") for name in os.listdir(folder)):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_verify_locations(capath=folder)
            return context
    return ssl.create_default_context()


def _http_date(text: str | None) -> float | None:
    return seconds_since_epoch(text or "", "%a, %d %b %Y %H:%M:%S GMT")  # the only format servers may send (RFC 9110)


def seconds_since_epoch(text: str, form: str) -> float | None:
    """Parse a UTC time with a strptime format into seconds since the epoch. Return None if it is invalid."""
    try:
        return float(calendar.timegm(time.strptime(text, form)))
    except (ValueError, OverflowError):
        return None
