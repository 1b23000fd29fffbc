# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads once a minute what AWS held back of this host's packets, for `evernat status` and the metrics."""

from __future__ import annotations

import contextlib
import time

from evernat.kernel import ena_counters
from evernat.state import throttling
from evernat.util.background import Background

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


class Throttling:
    """`tick()` never waits: the device itself answers, which may take long while it leaves."""

    def __init__(self, look: Callable[[], None], now: Callable[[], float] = time.monotonic) -> None:
        self._look = look
        self._now = now
        self._due = 0.0
        self._background: Background[None] = Background()

    def tick(self, here: bool) -> None:
        """here: the service is on this host. The other links have a limit too."""
        self._background.take(here)
        if self._background.thread is None and self._now() >= self._due:
            self._due = self._now() + throttling.INTERVAL
            self._background.begin(here, self._look)

    def close(self) -> None:
        """What was read stays true."""


def poll_counters() -> None:
    """One reading. Of several watchers on a host, the first one does it for all."""
    now, before = time.monotonic(), throttling.load()
    if before is not None and 0 <= now - before.at < throttling.INTERVAL / 2:
        return
    with contextlib.suppress(OSError):
        state = throttling.advance(before, ena_counters.read(), now)
        if state is not None:
            throttling.save(state)
