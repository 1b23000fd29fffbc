# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the watcher's EC2 calls about an Elastic IP in a thread, and count and log their errors."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Generic, TypeVar

from _evernat_core.api import ApiError
from evernat.util.background import Background
from evernat.util.repeats import Repeats

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log

Result = TypeVar("Result")

MIN_RETRY_SECONDS, MAX_RETRY_SECONDS = 0.1, 1.0  # backoff after errors


class Queries(Generic[Result]):
    """One background query at a time. Each kind of error is logged once, with `action` as a field."""

    def __init__(self, action: str, log: Log | None) -> None:
        self.began_at = -math.inf
        self.errors = 0
        self._action = action
        self._log = log
        self._background: Background[Result | Exception] = Background()
        self._repeats = Repeats()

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
            cause = outcome.code if isinstance(outcome, ApiError) else type(outcome).__name__
            if self._log is not None and self._repeats.should_log(cause, self.began_at):
                self._log("warning", action=self._action, reason=f"{type(outcome).__name__}: {outcome}")
            self.errors += 1
        elif outcome is not None:
            self.errors = 0
            self._repeats.end()
        return outcome

    def abandon(self) -> None:
        """Discard the outcome of the running query, and reset the backoff."""
        self._background = Background()
        self.errors = 0
        self._repeats.end()

    def retry_delay(self, longest: float = MAX_RETRY_SECONDS) -> float:
        return min(longest, MIN_RETRY_SECONDS * 2.0 ** min(self.errors - 1, 10))
