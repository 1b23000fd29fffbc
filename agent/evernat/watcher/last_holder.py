# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which host has taken the service last: Pacemaker leaves that one alone when two hosts meet again that both have it.

A host that stood still believes that it serves. Node attributes can't tell it from the one that took over: its own are
old by then, and Pacemaker deletes those of the other one as the hosts meet. So the name stands in the configuration.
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

WRITE_SECONDS, AGAIN_SECONDS = 5.0, 1.0
ALONE_SECONDS = 3.0  # after which the other host, which served as well, has stopped


class HolderRecorder:
    """Has a service's new host written down, in the background.

    write: is told whether another name is to be replaced. Returns what went wrong, or nothing.
    """

    def __init__(self, write: Callable[[bool], str], log: Log, now: Callable[[], float] = time.monotonic) -> None:
        self._write = write
        self._log = log
        self._now = now
        self._background: Background[str] = Background()
        self._was_here: bool | None = None
        self._other_served_at: float | None = None  # since this host serves
        self._due: float | None = None
        self._replaces = False  # a watcher that starts where the service is knows nothing of the time before
        self._has_complained = False

    def tick(self, here: bool, answers: bool) -> None:
        """What a round saw. answers: the other host serves, too. Never waits."""
        now = self._now()
        self._take(now, here)
        if not here:
            self._due = self._other_served_at = None
        elif self._was_here is None:
            self._due = now
        elif self._was_here is False:
            self._due, self._replaces = now, True
        elif answers:
            self._other_served_at = now
        elif self._other_served_at is not None and now - self._other_served_at >= ALONE_SECONDS:
            self._other_served_at, self._due, self._replaces = None, now, True  # a planned move has failed, say
        self._was_here = here
        if self._due is not None and now >= self._due and self._background.thread is None:
            self._due = None
            replaces = self._replaces
            self._background.begin(here, lambda: self._write(replaces))

    def _take(self, now: float, here: bool) -> None:
        """Look how the last write ended. It is told once per trouble: Pacemaker may be away for long."""
        problem = self._background.take(here)
        if problem is None:
            return
        if problem:
            self._due = now + AGAIN_SECONDS
            if not self._has_complained:
                self._log("warning", action="remember", reason=problem)
        self._has_complained = bool(problem)


def write(name: str, host: str, replaces: bool) -> str:
    """Make `host` the value of a default of all resources, which a rule compares with the hosts' names."""
    deadline, default = Deadline(WRITE_SECONDS), ["crm_attribute", "--type", "rsc_defaults", "--name", name]
    if not replaces and commands.end(commands.begin([*default, "--query"]), deadline)[0] == 0:
        return ""
    code, output = commands.end(commands.begin([*default, "--update", host]), deadline)
    return f"crm_attribute ended with {code}: {output.strip()}" if code else ""
