# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the peer's connections into this kernel's conntrack table (`conntrackd -c`), so that they survive a failover.

On the standby, conntrackd keeps a copy of these connections (the "replica") in its external cache. The start action of
the Pacemaker resource agents commits that cache in a thread while EC2 moves the ENI or Elastic IP. A conntrackd error
is logged but never fails the start: existing connections are then lost, but NAT works.
"""

from __future__ import annotations

import contextlib
import os
import threading
import time

from evernat.kernel.data_path import FAST_PATH_RULES_FILE
from evernat.replication import conntrackd, markers
from evernat.replication.conntrackd import ReplicaError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.util.deadline import Deadline

    CommandRunner = Callable[[Sequence[str], float], str]  # (argv, timeout in seconds) -> output


COMMIT_SECONDS = 10.0  # timeout; at about 10 us per connection, enough for a million
RETRY_INTERVAL = 0.2  # seconds between attempts
RETRY_SECONDS = 2.0  # a failing commit is retried for this long, to limit the delay of the start
RESYNC_SECONDS = 10.0  # timeout of each command that follows the commit


class Commit:
    """A background commit of conntrackd's external cache, which holds the replica.

    A failed commit is retried, because every client connection breaks without it.

    Attributes:
        flows: the number of connections in the replica; None if conntrackd did not report it.
        whole: whether the replica had all of the peer's connections, as last recorded by follower.py.
        seconds: how long the commit took; None until it has succeeded.
        error: why the commit failed, or "".
    """

    def __init__(
        self,
        run: CommandRunner | None = None,
        now: Callable[[], float] = time.monotonic,
        service: str = "",
        data_path: str | None = None,
    ) -> None:
        """Start the commit.

        service: identifies the egress IP that moves to this node, if the cluster has several.
        data_path: the `evernat-router` command, which manages the fast path (an nftables flowtable).
        """
        self.flows: int | None = None
        self.whole = markers.is_replica_complete(service)
        self._service = service
        self._data_path = data_path
        self.seconds: float | None = None
        self.error = ""
        self._resynced = False
        self._run = run or conntrackd.run_command
        self._now = now
        self._began = now()
        self._done = threading.Event()
        threading.Thread(target=self._commit_and_resync, daemon=True).start()

    def join(self, deadline: Deadline) -> None:
        """Wait for the commit, until the deadline or COMMIT_SECONDS after its start, whichever comes first."""
        left = min(deadline.left(), max(0.0, self._began + COMMIT_SECONDS - self._now()))
        if not self._done.wait(left):
            self.error = self.error or f"the commit did not finish within {self._now() - self._began:.1f} s"

    def afterwards(self) -> list[str]:
        """Return the conntrackd options to run, in order, once this node is active.

        The committed connections belong to this node, so the external cache is flushed: a later commit must not revive
        closed ones. The internal cache must be in sync with the kernel (-R), because the peer requests all connections
        as soon as this node answers its probes.
        """
        done = ["-f external"] if self._resynced else ["-f external", "-R"]
        return [*done, "-n"] if self._service else done  # the peer may still be active for another service

    def _commit_and_resync(self) -> None:
        markers.record_start_time(self._began, self._service)
        self.error = self._commit()
        while self.error and self._now() - self._began < RETRY_SECONDS:
            time.sleep(RETRY_INTERVAL)
            self.error = self._commit()
        self._done.set()
        if self.error:
            return
        if self._data_path and os.path.exists(FAST_PATH_RULES_FILE):
            with contextlib.suppress(ReplicaError):
                self._run([self._data_path, "fast-path"], RESYNC_SECONDS)  # set the state of TCP entries without one
        # A large commit emits more events than conntrackd can receive (13,000 of 100,000 reached its internal cache),
        # so resync with the kernel. Nothing waits for this, and it usually ends before the link appears.
        with contextlib.suppress(ReplicaError):
            self._run([conntrackd.COMMAND, "-R"], RESYNC_SECONDS)
            self._resynced = True

    def _commit(self) -> str:
        """Attempt the commit once. Return the error, or "" on success."""
        try:
            self.flows = conntrackd.parse_statistics(
                self._run([conntrackd.COMMAND, "-s"], conntrackd.STATISTICS_SECONDS), self._now()
            ).flows
            self._run([conntrackd.COMMAND, "-c"], COMMIT_SECONDS)
        except ReplicaError as error:
            return str(error)
        self.seconds = self._now() - self._began
        return ""
