# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Share the IAM role's credentials among a process's clients, and reuse those that the watcher has stored.

The metadata service throttles concurrent requests, and may be down during a failover. Credentials count as valid until
AWS rejects them, because the local clock may be wrong.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable

from _evernat_core.api import ApiError
from evernat.aws.signature import Credentials
from evernat.state import identity

MAX_AGE_SECONDS = 90.0  # AWS provides new credentials at least five minutes before the old ones expire
PATIENCE_SECONDS = 1.0  # the wait for the metadata service if older credentials exist, or for another thread's request
TIMEOUT_SHARE = 0.9  # a request ends before its caller's deadline, so that the error names the metadata service


class CredentialCache:
    """The latest credentials. Thread-safe."""

    def __init__(self, now: Callable[[], float] = time.monotonic) -> None:
        self._now = now
        self._fetching = threading.Lock()
        self._own: list[tuple[float, Credentials]] = []  # at most one entry: the last refresh attempt and its result

    def get(
        self, fetch: Callable[[float], Credentials], timeout: float, rejected: Credentials | None = None
    ) -> Credentials:
        """Return recent credentials other than `rejected`, or else the result of `fetch`. Raises ApiError."""
        end = self._now() + TIMEOUT_SHARE * timeout
        is_locked = self._fetching.acquire(timeout=max(0.0, min(PATIENCE_SECONDS, timeout / 2)))
        try:
            checked_at, found = self._latest(rejected)
            if found is not None and (not is_locked or self._now() - checked_at < MAX_AGE_SECONDS):
                return found
            left = end - self._now()
            try:
                found = fetch(left if found is None else min(PATIENCE_SECONDS, left / 2))
            except ApiError:
                if found is None:
                    raise
            self._own = [(self._now(), found)]
            return found
        finally:
            if is_locked:
                self._fetching.release()

    def _latest(self, rejected: Credentials | None) -> tuple[float, Credentials | None]:
        stored = identity.read()
        known = [*self._own, *([(stored.checked_at, Credentials(*stored.keys))] if stored else [])]
        if rejected is not None:  # older credentials are no substitute
            since = max((at for at, each in known if each.access_key == rejected.access_key), default=float("-inf"))
            known = [(at, each) for at, each in known if at > since]
        return max(known, key=lambda entry: entry[0]) if known else (0.0, None)


SHARED = CredentialCache()
