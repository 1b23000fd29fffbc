# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mirror client packets to the peer while both nodes are active, as during a switchover.

A node that resumes from a pause stays active for a moment although its peer has taken over. Changes to the Elastic IP
and to the client routes take effect shortly after EC2 confirms them, and not simultaneously. Packets can therefore
reach the node that does not have the Elastic IP.
"""

from __future__ import annotations

import time

from evernat.util.background import Background

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log

PEER_STOPPED_SECONDS = 1.0  # a peer that was also active counts as stopped after this long without a reply


class DualActive:
    """Watcher component that controls mirroring. `share` turns it on or off and returns an error message or ""."""

    def __init__(self, share: Callable[[bool], str], log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self._share = share
        self._log = log
        self._now = now
        self._background: Background[str] = Background()
        self._both_until = 0.0
        self._is_mirroring = False

    def tick(self, here: bool, answers: bool) -> None:
        """Start or stop mirroring. `here`: this node is active; `answers`: the peer is. Never blocks."""
        now = self._now()
        problem = self._background.take(here)
        if problem:
            self._log("warning", action="share", reason=problem)
        if here and answers:
            self._both_until = now + PEER_STOPPED_SECONDS
        wanted = here and now < self._both_until
        if wanted != self._is_mirroring and self._background.thread is None:
            self._is_mirroring = wanted
            self._background.begin(here, lambda: self._share(wanted))
