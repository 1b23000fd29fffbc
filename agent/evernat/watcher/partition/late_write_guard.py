# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""On the standby, return the Elastic IP to the active peer if an earlier write of this node arrives late.

The peer would notice the loss only from its clients' missing replies, and would then fail over.
"""

from __future__ import annotations

import math
import time
from typing import TYPE_CHECKING

from evernat.resources.eip import late_writes
from evernat.watcher.partition.contact import SUSPECT_SECONDS
from evernat.watcher.partition.queries import Queries

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.partition.eip_witness import Witness

POLL_SECONDS = 2.0
RETURN_SECONDS = 5.0  # if the active node notices first, it waits this long: one poll, and two writes


class LateWriteGuard:
    """The schedule of the reads that follow an unanswered write. `tick()` never blocks."""

    def __init__(self, allocation_id: str, witness: Witness, is_starting: Callable[[], bool], log: Log) -> None:
        self._allocation_id = allocation_id
        self._witness = witness
        self._is_starting = is_starting
        self._queries: Queries[bool] = Queries("reconcile", log)
        self._due = self._standby_at = -math.inf

    def tick(self, is_standby: bool, now: float) -> None:
        """Read the Elastic IP if that is due. `is_standby` means that the peer is the only active node."""
        self._queries.take()
        self._standby_at = now if is_standby else -math.inf
        if is_standby and now >= self._due and self._queries.is_idle:
            self._due = now + POLL_SECONDS
            if late_writes.is_expected(self._allocation_id) and not self._is_starting():
                self._queries.begin(lambda: self._witness.return_address(self._is_still_standby), now)

    def _is_still_standby(self) -> bool:
        return time.monotonic() - self._standby_at < SUSPECT_SECONDS and not self._is_starting()
