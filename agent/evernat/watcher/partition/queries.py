# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the watcher's EC2 calls about an Elastic IP in a thread, and count and log their errors."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Generic, TypeVar

from evernat.util.background import Background

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log

Result = TypeVar("Result")

MIN_RETRY_SECONDS, MAX_RETRY_SECONDS = 0.1, 1.0  # backoff after errors


class Queries(Generic[Result]):
    """One background query at a time. Only the first of consecutive errors is logged, with `action` as a field."""

    def __init__(self, action: str, log: Log | None) -> None:
        self.began_at = -math.inf
        self.errors = 0
        self._action = action
        self._log = log
        self._background: Background[Result | Exception] = Background()

    @property
    def is_idle(self) -> bool:
        return self._background.thread is None

    def begin(self, query: Callable[[], Result], now: float) -> None:
        def run() -> Result | Exception:
            try:
                return query()
            except Exception as error:  # the watcher must survive any error
                return error

        self.began_at = now
        self._background.begin(True, run)

    def take(self) -> Result | Exception | None:
        """Return the outcome once, or None if there is none yet."""
        outcome = self._background.take(True)
        if isinstance(outcome, Exception):
            if not self.errors and self._log is not None:
                self._log("warning", action=self._action, reason=f"{type(outcome).__name__}: {outcome}")
            self.errors += 1
        elif outcome is not None:
            self.errors = 0
        return outcome

    def abandon(self) -> None:
        """Discard the outcome of the running query, and reset the backoff."""
        self._background, self.errors = Background(), 0

    def retry_delay(self, longest: float = MAX_RETRY_SECONDS) -> float:
        return min(longest, MIN_RETRY_SECONDS * 2.0 ** min(self.errors - 1, 10))
