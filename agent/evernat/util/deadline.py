# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The time that an action, or a part of it, may take."""

from __future__ import annotations

import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


class Deadline:
    """The end of an action on the monotonic clock (seconds)."""

    def __init__(self, seconds: float, now: Callable[[], float] = time.monotonic) -> None:
        self._now = now
        self.began = now()
        self.at = self.began + seconds

    def left(self) -> float:
        return max(0.0, self.at - self._now())

    def spent(self) -> float:
        return self._now() - self.began

    def part(self, seconds: float) -> Deadline:
        """A deadline of its own within this one."""
        return Deadline(min(seconds, self.left()), self._now)
