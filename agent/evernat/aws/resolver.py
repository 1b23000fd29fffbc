# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A connection to a server by its name, or by its last good address while nobody can resolve the name.

Name servers that reach the internet through this pair are silent just when a host must ask EC2 for the interface. The
address proves nothing: who connects checks the certificate for the name.
"""

from __future__ import annotations

import contextlib
import os
import socket
import threading
import time

from evernat.state import directory
from evernat.util import parsers

PATIENCE = 0.5  # seconds that the name service gets where a last good address is known


class _Question(threading.Thread):
    """A name that is being resolved. No option bounds getaddrinfo: one that hangs is left behind."""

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
    """A connection to the server. Raises OSError, or UnicodeError for what is no name."""
    end = time.monotonic() + timeout
    question, known = _Question(name, port), cached_address(name)
    question.start()
    question.join(min(PATIENCE, timeout) if known else timeout)
    if known and not question.found:
        with contextlib.suppress(OSError):
            return socket.create_connection((known, port), max(0.1, end - time.monotonic()))
        question.join(max(0.0, end - time.monotonic()))
    failure: OSError | UnicodeError = question.error or socket.timeout(f"{name} could not be resolved in time")
    for address in question.found:
        try:
            return socket.create_connection((address, port), max(0.1, end - time.monotonic()))
        except OSError as error:
            failure = error
    raise failure


def cached_address(name: str) -> str:
    """The server's last good address; empty if none is known."""
    with contextlib.suppress(OSError, ValueError), open(_file(name), encoding="ascii") as file:
        return parsers.ipv4(file.read(100).strip())
    return ""


def cache_address(name: str, address: str) -> None:
    """Note an address that answered for the name. Also after a reboot it is known."""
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
