# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record the holder of a service: the node that most recently took over its egress IP and routes.

A node that resumes from a pause still considers itself active. When two active nodes rejoin, Pacemaker keeps the
service on the holder. Node attributes cannot identify the holder: the paused node's are stale, and Pacemaker deletes
the other node's on rejoining. The watcher therefore stores the name in the cluster configuration.
"""

from __future__ import annotations

import time

from evernat.pacemaker import commands
from evernat.util.background import Background
from evernat.util.deadline import Deadline

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log

WRITE_SECONDS = 5.0  # timeout for a write
RETRY_SECONDS = 1.0  # delay after a failed write
PEER_STOPPED_SECONDS = 3.0  # a peer that was also active counts as stopped after this long without a reply


class HolderRecorder:
    """Watcher component that records this node as the holder, in a background thread.

    write: stores the name; its argument is whether to overwrite an existing one. Returns an error message or "".
    """

    def __init__(self, write: Callable[[bool], str], log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self._write = write
        self._log = log
        self._now = now
        self._background: Background[str] = Background()
        self._was_here: bool | None = None
        self._other_served_at: float | None = None  # when both nodes were last active at once
        self._due: float | None = None
        self._replaces = False  # a watcher that starts on an active node has no evidence of which node took over last
        self._warned = False

    def tick(self, here: bool, answers: bool) -> None:
        """Record the holder if needed. `here`: this node is active; `answers`: the peer is. Never blocks."""
        now = self._now()
        self._collect_result(now, here)
        if not here:
            self._due = self._other_served_at = None
        elif self._was_here is None:
            self._due = now
        elif self._was_here is False:
            self._due, self._replaces = now, True
        elif answers:
            self._other_served_at = now
        elif self._other_served_at is not None and now - self._other_served_at >= PEER_STOPPED_SECONDS:
            self._other_served_at, self._due, self._replaces = None, now, True  # for example, after a failed switchover
        self._was_here = here
        if self._due is not None and now >= self._due and self._background.thread is None:
            self._due = None
            replaces = self._replaces
            self._background.begin(here, lambda: self._write(replaces))

    def _collect_result(self, now: float, here: bool) -> None:
        """Schedule a retry if the last write failed. Warn only once, because Pacemaker may be down for a long time."""
        problem = self._background.take(here)
        if problem is None:
            return
        if problem:
            self._due = now + RETRY_SECONDS
            if not self._warned:
                self._log("warning", action="remember", reason=problem)
        self._warned = bool(problem)


def write(name: str, host: str, replaces: bool) -> str:
    """Set the resource default `name`, which a rule compares with node names, to `host`. Return an error or ""."""
    deadline, default = Deadline(WRITE_SECONDS), ["crm_attribute", "--type", "rsc_defaults", "--name", name]
    if not replaces and commands.end(commands.begin([*default, "--query"]), deadline)[0] == 0:
        return ""
    code, output = commands.end(commands.begin([*default, "--update", host]), deadline)
    return f"crm_attribute exited with code {code}: {output.strip()}" if code else ""
