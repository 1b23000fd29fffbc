# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service goes home: to the host whose clients it has, once that one has been well again for long enough."""

from __future__ import annotations

import time

from evernat.watcher.decision import Verdict

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.watcher.attributes import Attribute


AGAIN_SECONDS = 60.0  # Pacemaker has forgotten the request then, or could not fulfil it: the time begins anew


class Failback:
    """The node attribute `wanted` of the host that is the service's home: 1 while it wants the service back.

    A rule of the cluster has the service moved there by plan. seconds: how long the host must have been able to serve.
    """

    def __init__(self, seconds: float, attribute: Attribute, now: Callable[[], float] = time.monotonic) -> None:
        self.attribute = attribute
        self._seconds = seconds
        self._now = now
        self._well_since: float | None = None
        self._asked_at = 0.0

    def tick(self, here: bool, served: bool, ready: bool) -> None:
        """What a round saw. served: by the other host. ready: this one has all its connections, and could take it.

        Never waits.
        """
        now = self._now()
        if here or not served or not ready:
            self._well_since = None
        elif self._well_since is None:
            self._well_since = now
        if here:
            self.attribute.set(Verdict(0, "it is here"))
        elif self._well_since is not None and now - self._well_since >= self._seconds:
            if self.attribute.written == 1 and now - self._asked_at >= AGAIN_SECONDS:
                self._well_since = now
                self.attribute.set(Verdict(0, f"it did not come within {AGAIN_SECONDS:.0f} s"))
            else:
                if self.attribute.written != 1:
                    self._asked_at = now
                self.attribute.set(Verdict(1, f"this host could have served it for {self._seconds:.0f} s"))
        self.attribute.tick()
