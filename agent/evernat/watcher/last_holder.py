# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record which node most recently took over an Elastic IP and its client routes. That node is the "holder".

A node that resumes from a pause still considers itself active. When it rejoins the cluster, two nodes are active, and
Pacemaker uses this record to keep the Elastic IP on the holder.

The record is stored in the cluster configuration. Node attributes would not work: those of the paused node are stale,
and Pacemaker deletes those of the other node when the two rejoin.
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
    """The part of the monitoring daemon that records this node as the holder, in a background thread.

    write: stores the name; its argument is whether to overwrite an existing one. Returns an error message or "".
    """

    def __init__(self, write: Callable[[bool], str], log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self._write = write
        self._log = log
        self._now = now
        self._background: Background[str] = Background()
        self._was_here: bool | None = None  # whether this node was active at the previous tick
        self._other_served_at: float | None = None  # when both nodes were last active at once
        self._due: float | None = None  # when to write the record next
        # Whether to overwrite an existing record. A daemon that has just started has no evidence of who took over last.
        self._replaces = False
        self._warned = False

    def tick(self, here: bool, answers: bool) -> None:
        """Record the holder if needed. Never blocks.

        here: whether this node is active.
        answers: whether the peer is active, according to its ping replies.
        """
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
