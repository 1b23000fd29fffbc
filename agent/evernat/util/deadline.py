# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A time budget that an OCF action or a command passes down to each of its blocking steps."""

from __future__ import annotations

import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


class Deadline:
    """The time by which an operation must finish, in seconds on the monotonic clock."""

    def __init__(self, seconds: float, now: Callable[[], float] = time.monotonic) -> None:
        self._now = now
        self.began = now()
        self.at = self.began + seconds

    def left(self) -> float:
        return max(0.0, self.at - self._now())

    def spent(self) -> float:
        return self._now() - self.began

    def part(self, seconds: float) -> Deadline:
        """Return a deadline for one step: `seconds` from now, but no later than this deadline."""
        return Deadline(min(seconds, self.left()), self._now)
