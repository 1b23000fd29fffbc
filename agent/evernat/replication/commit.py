# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A start's part: the replica of the active host's connections is put into this kernel while EC2 moves the interface.

Whatever is wrong with conntrackd is logged and fails no start: connections are lost then, and the interface is served.
"""

from __future__ import annotations

import contextlib
import os
import threading
import time

from evernat.kernel.data_path import FAST_PATH
from evernat.replication import conntrackd, markers
from evernat.replication.conntrackd import ReplicaError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.util.deadline import Deadline

    Run = Callable[[Sequence[str], float], str]


COMMIT_SECONDS = 10.0  # about 10 us a connection: enough for a million
COMMIT_AGAIN_SECONDS = 0.2
REFUSED_SECONDS = 2.0  # conntrackd that refuses a commit for as long costs no more of a start's time
COMPARE_SECONDS = 10.0


class Commit:
    """The commit of the external cache, beside whatever else a start does meanwhile.

    flows: connections in the cache when it began; None if conntrackd did not tell. whole: whether the Follower took it
    for whole. seconds: what it took, None while it is not done. error: why it failed, if it did. What is refused
    is asked for again: without the commit every connection dies.
    """

    def __init__(
        self,
        run: Run | None = None,
        now: Callable[[], float] = time.monotonic,
        service: str = "",
        data_path: str | None = None,
    ) -> None:
        """service: which one is taken, where the pair has several. data_path: its command, which has the fast path."""
        self.flows: int | None = None
        self.whole = markers.read_state(service)
        self._service = service
        self._data_path = data_path
        self.seconds: float | None = None
        self.error = ""
        self._compared = False
        self._run = run or conntrackd.run_command
        self._now = now
        self._began = now()
        self._done = threading.Event()
        threading.Thread(target=self._work, daemon=True).start()

    def join(self, deadline: Deadline) -> None:
        """Wait for its end, as far as the deadline and COMMIT_SECONDS from its beginning allow."""
        left = min(deadline.left(), max(0.0, self._began + COMMIT_SECONDS - self._now()))
        if not self._done.wait(left):
            self.error = self.error or f"it was not done within {self._now() - self._began:.1f} s"

    def afterwards(self) -> list[str]:
        """What is left to do once the ENI is in service: options of conntrackd, in their order.

        What was committed is this host's own now: a later commit must not bring back connections that have ended. And
        the other host, which asks for this one's connections as soon as the ENI answers, must be told of all.
        """
        done = ["-f external"] if self._compared else ["-f external", "-R"]
        return [*done, "-n"] if self._service else done  # the other host may serve another service still

    def _work(self) -> None:
        markers.mark(self._began, self._service)
        self.error = self._commit()
        while self.error and self._now() - self._began < REFUSED_SECONDS:
            time.sleep(COMMIT_AGAIN_SECONDS)
            self.error = self._commit()
        self._done.set()
        if self.error:
            return
        if self._data_path and os.path.exists(FAST_PATH):
            with contextlib.suppress(ReplicaError):
                self._run([self._data_path, "fast-path"], COMPARE_SECONDS)  # gives TCP connections that lack it a state
        # A large commit makes more events than conntrackd can hear (of 100 000, 13 000 were in its internal cache
        # then). Nobody waits for this, and it is mostly over before the link comes.
        with contextlib.suppress(ReplicaError):
            self._run([conntrackd.COMMAND, "-R"], COMPARE_SECONDS)
            self._compared = True

    def _commit(self) -> str:
        """Returns why it failed, if it did."""
        try:
            self.flows = conntrackd.parse_statistics(
                self._run([conntrackd.COMMAND, "-s"], conntrackd.STATISTICS_SECONDS), self._now()
            ).flows
            self._run([conntrackd.COMMAND, "-c"], COMMIT_SECONDS)
        except ReplicaError as error:
            return str(error)
        self.seconds = self._now() - self._began
        return ""
