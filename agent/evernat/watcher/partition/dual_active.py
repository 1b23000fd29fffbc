# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mirror client packets to the peer while both nodes are active, as during a switchover.

Changes to the Elastic IP and to the client routes take effect shortly after EC2 confirms them, and not simultaneously.
Packets can therefore reach the node that does not have the Elastic IP.

Both nodes are also active for a moment when a frozen node resumes after its peer has taken over.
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
    """Controls mirroring for the watcher, the daemon on each node that probes the peer.

    `share` is the function that turns mirroring on (True) or off (False). It returns an error message or "".
    """

    def __init__(self, share: Callable[[bool], str], log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self._share = share
        self._log = log
        self._now = now
        self._background: Background[str] = Background()
        self._both_until = 0.0  # both nodes count as active until this time
        self._is_mirroring = False

    def tick(self, here: bool, answers: bool) -> None:
        """Start or stop mirroring in a background thread. Never blocks.

        here: whether this node is active.
        answers: whether the peer replies to probes, which means that it is active.
        """
        now = self._now()
        problem = self._background.take(here)
        if problem:
            self._log("warning", action="share", reason=problem)
        if here and answers:
            self._both_until = now + PEER_STOPPED_SECONDS
        should_mirror = here and now < self._both_until
        if should_mirror != self._is_mirroring and self._background.thread is None:
            self._is_mirroring = should_mirror
            self._background.begin(here, lambda: self._share(should_mirror))
