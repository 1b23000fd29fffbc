# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Listening sockets, optionally in a named network namespace, each with a threaded WSGI server.

As on AWS, a connection stays open after a response, until it has been idle for the setting `idle_seconds`.
"""

from __future__ import annotations

import contextlib
import io
import itertools
import logging
import socket
import ssl
import threading
from typing import Any

from moto.moto_server.werkzeug_app import MotoRequestHandler
from werkzeug.serving import ThreadedWSGIServer
from werkzeug.wsgi import get_input_stream

from lab.aws import wire
from lab.aws.settings import AwsSettings
from lab.netns import enter

log = logging.getLogger("lab.aws")

HANDSHAKE_TIMEOUT = 10.0
# A vanished connection is closed this long after its next request, because Terraform's provider has no timeout.
SILENT_SECONDS = 10.0
VANISHED_SECONDS = 3600.0  # or after this long without a request
WITHOUT_BODY = (204, 304)  # HTTP statuses


def bound_socket(host: str, port: int, netns: str | None = None) -> socket.socket:
    """A listening TCP socket. A socket belongs to the namespace it was made in, wherever it is used later."""
    if netns is None:
        return _bound(host, port)
    return enter(netns, lambda: _bound(host, port))


def _bound(host: str, port: int) -> socket.socket:
    sock = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
    try:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        sock.bind((host, port))
        sock.listen(128)
    except OSError as error:
        sock.close()
        raise OSError(error.errno, f"cannot listen on {host}:{port}: {error.strerror}") from error
    return sock


class _Handler(MotoRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True  # or the end of a response can wait 40 ms for a delayed ACK
    # Send the headers and the body together. On a busy machine, the AWS SDK for Go can close the connection between
    # them and repeat the call, which fails if the call creates something.
    wbufsize = 1 << 20
    server: Listener

    def handle_one_request(self) -> None:
        self.connection.settimeout(self.server.settings.idle_seconds)
        try:
            self.rfile.peek(1)  # type: ignore[attr-defined]  # it is buffered
        except TimeoutError:
            self.close_connection = True
            if self.server.should_vanish():
                self._ignore_client()
            return
        self.connection.settimeout(None)
        super().handle_one_request()

    def _ignore_client(self) -> None:
        """Send neither a FIN nor a response, like a load balancer that has forgotten the connection."""
        with contextlib.suppress(OSError):
            self.connection.settimeout(VANISHED_SECONDS)
            while self.connection.recv(1 << 16):
                self.connection.settimeout(SILENT_SECONDS)

    def run_wsgi(self) -> None:
        """Serve one request. Werkzeug's own method always closes the connection."""
        environ = self.make_environ()
        environ["wsgi.input"] = io.BytesIO(get_input_stream(environ).read())  # the next request follows the body
        started: list[Any] = []
        try:
            body = b"".join(self.server.app(environ, lambda *each: started.extend(each)))  # type: ignore[arg-type]
        except ConnectionError:
            raise
        except Exception:
            log.exception("%s %s failed", self.command, environ["PATH_INFO"])
            self.send_error(500)
            return
        self._respond(int(started[0].split()[0]), started[1], body)

    def _respond(self, status: int, headers: list[tuple[str, str]], body: bytes) -> None:
        self.send_response(status)
        if self.command == "HEAD" or status in WITHOUT_BODY:
            body = b""
        elif self.request_version == "HTTP/1.1" and not any(name.lower() == "content-length" for name, _ in headers):
            self.send_header("Transfer-Encoding", "chunked")
            body = wire.chunked(body)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def handle_expect_100(self) -> bool:
        """Send "100 Continue" at once, because the client waits for it."""
        super().handle_expect_100()
        self.wfile.flush()
        return True

    def log_request(self, code: Any = "-", size: Any = "-") -> None:
        """The call log is elsewhere."""

    def log_error(self, format: str, *args: Any) -> None:
        """Print nothing for a client that has given up on a slow response, which ends TLS with an error."""
        log.debug(format, *args)

    def date_time_string(self, timestamp: float | None = None) -> str:
        """The Date header, by the listener's clock."""
        return super().date_time_string(self.server.settings.now().timestamp() if timestamp is None else timestamp)

    def address_string(self) -> str:
        return str(self.client_address[0])


class Listener(ThreadedWSGIServer):
    """One listening socket. TLS handshakes are made in the connection's own thread: a silent client blocks no one.

    `settings` has its clock, and says how idle connections end.
    """

    def __init__(
        self, sock: socket.socket, app: Any, tls: ssl.SSLContext | None, settings: AwsSettings | None = None
    ) -> None:
        host, port = sock.getsockname()[:2]
        self.settings = settings or AwsSettings()
        self._idle_count = itertools.count()
        super().__init__(host, port, app, _Handler, fd=sock.fileno())
        sock.close()
        self.ssl_context = tls
        self._connections: set[socket.socket] = set()
        self._guard = threading.Lock()
        self._thread = threading.Thread(
            target=self.serve_forever, kwargs={"poll_interval": 0.1}, name=f"lab-aws-{host}:{port}", daemon=True
        )
        self._thread.start()

    def should_vanish(self) -> bool:
        """Return whether the connection that has just reached the idle limit ends without a FIN."""
        every = self.settings.vanish_every
        return every > 0 and next(self._idle_count) % every == 0

    def finish_request(self, request: Any, client_address: Any) -> None:
        if self.ssl_context is not None:
            request.settimeout(HANDSHAKE_TIMEOUT)
            request = self.ssl_context.wrap_socket(request, server_side=True)
            request.settimeout(None)
        with self._guard:
            self._connections.add(request)
        try:
            super().finish_request(request, client_address)
            if self.ssl_context is not None:
                with contextlib.suppress(OSError, ssl.SSLError):
                    request.setblocking(False)  # an idle client does not answer the close_notify
                    request.unwrap()
        finally:
            with self._guard:
                self._connections.discard(request)
            if self.ssl_context is not None:
                request.close()

    def shutdown_request(self, request: Any) -> None:
        if self.ssl_context is None:
            super().shutdown_request(request)
        else:
            self.close_request(request)  # wrap_socket has detached it

    def handle_error(self, request: Any, client_address: Any) -> None:
        """A client that went away or spoke no TLS is no error of ours."""

    def stop(self) -> None:
        """Close the socket and every connection."""
        self.shutdown()
        with self._guard:
            connections = list(self._connections)
        for connection in connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
        self._thread.join(5)
