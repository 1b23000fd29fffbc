# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a loop that polls from logging the same problem again and again."""

from __future__ import annotations

# A problem that comes and goes is logged at most this often in this time.
MAX_LINES = 2
WINDOW_SECONDS = 600.0


class Repeats:
    """Filter for log lines. A cause is an error code or a fixed text, because AWS's messages differ for each call."""

    def __init__(self) -> None:
        self._current = ""
        self._logged_at: dict[str, list[float]] = {}

    def should_log(self, cause: str, now: float) -> bool:
        """Return whether the cause differs from the one logged last, and is within its limit. Record it if so."""
        recent = [at for at in self._logged_at.get(cause, ()) if now - at < WINDOW_SECONDS]
        if cause == self._current or len(recent) >= MAX_LINES:
            return False
        self._current = cause
        self._logged_at[cause] = [*recent, now]
        return True

    def end(self) -> None:
        """Record that the problem has ended."""
        self._current = ""
