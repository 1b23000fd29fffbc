# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a resource agent's first queries in a thread while it imports its other modules, to shorten a failover."""

from __future__ import annotations

import threading
import time
from typing import TYPE_CHECKING, Generic, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable

Result = TypeVar("Result")

VALID_SECONDS = 1.0  # seconds for which a prefetched result stays valid


class Prefetch(Generic[Result]):
    """A query that starts in a thread on construction. Call the object to get the result."""

    def __init__(
        self,
        query: Callable[[], Result],
        now: Callable[[], float] = time.monotonic,
        valid_seconds: float = VALID_SECONDS,
    ) -> None:
        self._valid_seconds = valid_seconds
        self._query = query
        self._now = now
        self._results: list[Result] = []  # empty until the query succeeds
        self._until = 0.0
        self._thread: threading.Thread | None = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        try:
            result = self._query()
        except Exception:  # __call__ repeats the query, so the caller gets any error then
            return
        self._until = self._now() + self._valid_seconds
        self._results.append(result)

    def __call__(self) -> Result:
        """Return the prefetched result on the first call, unless it failed or expired. Otherwise query again."""
        if self._thread is not None:
            self._thread.join()
            self._thread = None
            if self._results and self._now() < self._until:
                return self._results[0]
        return self._query()
