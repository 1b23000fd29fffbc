# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a server can be reached from here: by a TCP connection, no API call."""

from __future__ import annotations

import socket
import threading
import time

from evernat.aws import resolver

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any


CONNECT_SECONDS = 0.5
CONNECT_ADDRESSES = 2
REACHABLE_SECONDS, UNREACHABLE_SECONDS = 5.0, 0.5  # how long the result of a connect holds
RESOLVE_SECONDS, RESOLVE_AGAIN_SECONDS = 300.0, 5.0


class TcpProbe:
    """A server, such as the EC2 endpoint. It is reachable if it takes a TCP connection: that is no API call.

    Names are resolved in a thread and ahead of need: the resolver may hang just when the answer counts.
    """

    def __init__(self, name: str, port: int, now: Callable[[], float] = time.monotonic) -> None:
        self._name = name
        self._port = port
        self._now = now
        known = resolver.cached_address(name)  # also from before a reboot
        self._addresses: list[Any] = [(known, port)] if known else []
        self._thread: threading.Thread | None = None
        self._resolved_at: float | None = None
        self._failed = False  # a connection since then: the name may have another address by now
        self._open = False
        self._good_until = 0.0

    def refresh(self) -> None:
        """Resolve the name anew if it is time; returns at once."""
        holds = RESOLVE_SECONDS if self._addresses and not self._failed else RESOLVE_AGAIN_SECONDS
        is_fresh = self._resolved_at is not None and self._now() < self._resolved_at + holds
        if is_fresh or (self._thread is not None and self._thread.is_alive()):
            return
        self._resolved_at, self._failed = self._now(), False
        self._thread = threading.Thread(target=self._resolve, daemon=True)
        self._thread.start()

    def is_reachable(self) -> bool:
        now = self._now()
        if now >= self._good_until:
            self._open = self.answers()
            self._good_until = self._now() + (REACHABLE_SECONDS if self._open else UNREACHABLE_SECONDS)
        return self._open

    def answers(self, source: str = "") -> bool:
        """Whether it answers right now, to a source address; waits CONNECT_SECONDS for each address at most."""
        answered = any(self._connects(address, source) for address in self._addresses[:CONNECT_ADDRESSES])
        self._failed = not answered
        return answered

    def _resolve(self) -> None:
        try:
            found = socket.getaddrinfo(self._name, self._port, socket.AF_INET, socket.SOCK_STREAM)
        except OSError:
            return  # the last known addresses stay
        self._addresses = [entry[-1] for entry in found]

    @staticmethod
    def _connects(address: Any, source: str) -> bool:
        try:
            socket.create_connection(address, CONNECT_SECONDS, (source, 0)).close()
        except OSError:
            return False
        return True
