# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open a TCP connection by host name, falling back to the last known good address if DNS fails.

A node must call EC2 to fail over, but DNS may be down just then if the DNS servers depend on this NAT. A stale cached
address is no security risk, because `aws.http_client` still verifies the TLS certificate against the host name.
"""

from __future__ import annotations

import contextlib
import os
import socket
import threading
import time

from evernat.state import directory
from evernat.util import parsers

DNS_WAIT_SECONDS = 0.5  # how long to wait for DNS if a cached address exists


class _Lookup(threading.Thread):
    """A DNS lookup in a thread. getaddrinfo has no timeout, so a lookup that hangs is abandoned."""

    def __init__(self, name: str, port: int) -> None:
        super().__init__(daemon=True)
        self.found: list[str] = []
        self.error: OSError | UnicodeError | None = None
        self._name, self._port = name, port

    def run(self) -> None:
        try:
            answers = socket.getaddrinfo(self._name, self._port, type=socket.SOCK_STREAM)
            self.found = [str(answer[4][0]) for answer in answers]
        except (OSError, UnicodeError) as error:
            self.error = error


def connect(name: str, port: int, timeout: float) -> socket.socket:
    """Return a socket connected to the server. Raises OSError, or UnicodeError for an invalid host name."""
    end = time.monotonic() + timeout
    lookup, cached = _Lookup(name, port), cached_address(name)
    lookup.start()
    lookup.join(min(DNS_WAIT_SECONDS, timeout) if cached else timeout)
    if cached and not lookup.found:
        with contextlib.suppress(OSError):
            return socket.create_connection((cached, port), max(0.1, end - time.monotonic()))
        lookup.join(max(0.0, end - time.monotonic()))
    failure: OSError | UnicodeError = lookup.error or socket.timeout(f"{name} could not be resolved in time")
    for address in lookup.found:
        try:
            return socket.create_connection((address, port), max(0.1, end - time.monotonic()))
        except OSError as error:
            failure = error
    raise failure


def cached_address(name: str) -> str:
    """Return the last known good address of a host name, or an empty string."""
    with contextlib.suppress(OSError, ValueError), open(_file(name), encoding="ascii") as file:
        return parsers.ipv4(file.read(100).strip())
    return ""


def cache_address(name: str, address: str) -> None:
    """Store a working address for a host name. The cache survives a reboot."""
    if address == name or cached_address(name) == address:
        return
    path = _file(name)
    with contextlib.suppress(OSError, ValueError):
        text = parsers.ipv4(address)
        directory.make()
        with open(f"{path}.new", "w", encoding="ascii") as file:
            file.write(f"{text}\n")
        os.replace(f"{path}.new", path)


def _file(name: str) -> str:
    return f"{directory.PATH}/address-of-{name}"
