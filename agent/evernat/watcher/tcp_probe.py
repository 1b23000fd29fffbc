# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test whether a server accepts TCP connections, to monitor a NAT node's access to the EC2 API and the internet."""

from __future__ import annotations

import contextlib
import threading
import time

from evernat.aws import resolver

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


CONNECT_SECONDS = 0.5  # for all addresses together
REACHABLE_SECONDS, UNREACHABLE_SECONDS = 5.0, 0.5  # how long a success and a failure are cached
RESOLVE_SECONDS, RESOLVE_RETRY_SECONDS = 60.0, 5.0  # time between DNS lookups: normally, and after a failure


class TcpProbe:
    """A reachability test for one server. It only opens a TCP connection and makes no API call.

    It tries the same addresses as an API call. But the name is resolved in advance, in a thread, because DNS may hang
    just when the result is needed.
    """

    def __init__(self, name: str, port: int, now: Callable[[], float] = time.monotonic) -> None:
        self._name = name
        self._port = port
        self._now = now
        self._addresses: list[str] = []
        self._thread: threading.Thread | None = None
        self._resolved_at: float | None = None
        self._failed = False  # a connection failed since the last lookup, so the address may have changed
        self._open = False  # the cached result: whether the server accepted a connection
        self._cached_until = 0.0

    def refresh(self) -> None:
        """Start a DNS lookup in the background if one is due."""
        max_age = RESOLVE_SECONDS if self._addresses and not self._failed else RESOLVE_RETRY_SECONDS
        is_fresh = self._resolved_at is not None and self._now() < self._resolved_at + max_age
        if is_fresh or (self._thread is not None and self._thread.is_alive()):
            return
        self._resolved_at, self._failed = self._now(), False
        self._thread = threading.Thread(target=self._resolve, daemon=True)
        self._thread.start()

    def is_reachable(self) -> bool:
        now = self._now()
        if now >= self._cached_until:
            self._open = self.answers()
            self._cached_until = self._now() + (REACHABLE_SECONDS if self._open else UNREACHABLE_SECONDS)
        return self._open

    def answers(self, source: str = "") -> bool:
        """Return whether a connection from the address `source` succeeds within CONNECT_SECONDS."""
        try:
            resolver.connect_resolved(self._name, self._addresses, self._port, CONNECT_SECONDS, source).close()
        except OSError:
            self._failed = True
            return False
        self._failed = False
        return True

    def _resolve(self) -> None:
        with contextlib.suppress(OSError, UnicodeError):  # keep the last known addresses
            self._addresses = resolver.resolve(self._name, self._port)
