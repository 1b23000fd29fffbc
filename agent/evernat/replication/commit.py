# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the peer's connections into this kernel's conntrack table (`conntrackd -c`), so that they survive a failover.

On the standby, conntrackd keeps a copy of these connections (the "replica") in its external cache. A resource agent
begins the commit of that cache before it moves the ENI or Elastic IP. The commit runs in its own process (loader.py),
because it outlasts the agent's action if the table is large or conntrackd is slow. No error fails the action: existing
connections are then lost, but NAT works.
"""

from __future__ import annotations

import contextlib
import json
import socket
import time

from evernat.replication import conntrackd, loader, markers
from evernat.util.deadline import Deadline
from evernat.util.detach import detach

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

# A failover waits this long for the commit, while EC2 moves the traffic. That suffices for about 100,000 connections.
FAILOVER_SECONDS = 2.0
UNPROTECTED_SECONDS = 10.0  # the wait while TCP pickup (pickup.py) is not suspended


class Commit:
    """A background commit of conntrackd's external cache, which holds the replica.

    Attributes:
        flows: the number of connections in the replica; None if conntrackd has not reported it.
        whole: whether the replica had all of the peer's connections, as last recorded by follower.py.
        seconds: how long the commit took; None until it has succeeded.
        error: why the commit failed, or "".
    """

    def __init__(
        self,
        log: Callable[..., None],
        is_switchover: bool = False,
        service: str = "",
        link: int = conntrackd.DEFAULT_DAEMON,
        data_path: str | None = None,
    ) -> None:
        """Start the commit.

        is_switchover: the peer keeps forwarding, and replicating new connections, until `finish`.
        service: identifies the egress IP that moves to this node, if the cluster has several.
        link: the number of the conntrackd that holds the replica.
        data_path: the `evernat-router` command, which manages the fast path (an nftables flowtable).
        """
        self.flows: int | None = None
        self.whole = markers.is_replica_complete(service)
        self.seconds: float | None = None
        self.error = ""
        self._is_switchover = is_switchover
        self._is_protected = False
        self._began = time.monotonic()
        self._loader: socket.socket | None = None
        markers.record_start_time(self._began, service)

        def load() -> None:
            loader.Loader(socket.socket(fileno=0), log, link, data_path).run(is_switchover, bool(service))

        try:
            self._loader, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
            with theirs:
                detach("evernat-commit", load, lambda why: log("error", action="commit", reason=why), theirs.fileno())
        except OSError as error:
            self.error = f"the commit could not be started: {error}"

    def join(self, deadline: Deadline) -> None:
        """Wait until this node should begin to forward, at most until the deadline. The commit may still be running."""
        while self._loader and self.seconds is None and not self.error:
            self._loader.settimeout(deadline.part(self._began + self._longest_wait() - time.monotonic()).left())
            try:
                report = self._loader.recv(loader.REPORT_BYTES)
            except OSError:  # the wait is over
                return
            self._record(json.loads(report) if report else {"error": "the commit's process ended unexpectedly"})

    def finish(self) -> None:
        """Report that this node has become active, so that the replica is flushed once it is committed."""
        if self._loader:
            with self._loader, contextlib.suppress(OSError):  # the process ends after a failed commit
                self._loader.send(loader.ACTIVE)

    def _longest_wait(self) -> float:
        if self._is_switchover:
            return loader.SWITCHOVER_SECONDS
        return FAILOVER_SECONDS if self._is_protected else UNPROTECTED_SECONDS

    def _record(self, report: dict[str, Any]) -> None:
        self._is_protected = report.get("is_protected", self._is_protected)
        self.flows = report.get("flows", self.flows)
        self.seconds = report.get("seconds")
        self.error = report.get("error", "")
