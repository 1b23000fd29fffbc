# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two hosts that both serve each get what the clients send, as in a planned move.

A host that stood still goes on serving when it wakes up, and the other one has just taken over. The Elastic IP and the
clients' routes follow EC2's answers a moment later, and not at the same time: so packets may reach the host that the
Elastic IP does not lead to.
"""

from __future__ import annotations

import time

from evernat.util.background import Background

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log

ALONE_SECONDS = 1.0  # after which the other host, which served as well, has stopped


class DualActive:
    """share: begins or ends it, and returns what went wrong, or nothing."""

    def __init__(self, share: Callable[[bool], str], log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self._share = share
        self._log = log
        self._now = now
        self._background: Background[str] = Background()
        self._both_until = 0.0
        self._shares = False

    def tick(self, here: bool, answers: bool) -> None:
        """What a round saw. answers: the other host serves. Never waits."""
        now = self._now()
        problem = self._background.take(here)
        if problem:
            self._log("warning", action="share", reason=problem)
        if here and answers:
            self._both_until = now + ALONE_SECONDS
        wanted = here and now < self._both_until
        if wanted != self._shares and self._background.thread is None:
            self._shares = wanted
            self._background.begin(here, lambda: self._share(wanted))
