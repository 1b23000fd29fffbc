# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Schedule address checks fairly among the clients, and cache their results. No I/O."""

from __future__ import annotations

from collections import Counter, OrderedDict, deque
from typing import TYPE_CHECKING

from evernat.egress.decision import ALLOWING, FOREIGN_ADDRESS

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.egress.proof import Claim

WORKERS, WORKERS_PER_CLIENT = 32, 8
MAX_RESULTS = 8192
# How long a result is cached. Clients keep using an address long after DNS has stopped returning it.
PROVEN_SECONDS, FOREIGN_SECONDS, UNVERIFIED_SECONDS = 3600.0, 5.0, 1.0


class Verifier:
    """A cache with a queue per client. `start` begins a check in the background, whose result goes to `finish`."""

    def __init__(self, start: Callable[[Claim], object]) -> None:
        self._start = start
        self._results: OrderedDict[Claim, tuple[str, float]] = OrderedDict()  # least recently used first
        self._queues: dict[bytes, deque[Claim]] = {}  # by client, in the order of their turns
        self._running: dict[Claim, bytes] = {}  # with the client that each check counts against

    def result(self, claim: Claim, now: float) -> str:
        """Return the cached reason, or ""."""
        reason, expiry = self._results.get(claim, ("", now))
        if expiry <= now:
            return ""
        if reason in ALLOWING:
            self._results.move_to_end(claim)
        return reason

    def request(self, client: bytes, claim: Claim) -> None:
        """Queue a check for a connection. Call `withdraw` when the connection stops waiting."""
        if claim not in self._running:
            self._queues.setdefault(client, deque()).append(claim)

    def withdraw(self, client: bytes, claim: Claim) -> None:
        queue = self._queues.get(client)
        if queue and claim in queue:
            queue.remove(claim)
            if not queue:
                del self._queues[client]

    def finish(self, claim: Claim, reason: str, now: float) -> None:
        del self._running[claim]
        refused_for = FOREIGN_SECONDS if reason == FOREIGN_ADDRESS else UNVERIFIED_SECONDS
        if claim not in self._results and len(self._results) >= MAX_RESULTS:
            self._results.popitem(last=False)
        self._results[claim] = reason, now + (PROVEN_SECONDS if reason in ALLOWING else refused_for)
        self._results.move_to_end(claim, last=reason in ALLOWING)  # failures are evicted first

    def dispatch(self) -> None:
        """Start queued checks while workers are free. The clients take turns."""
        while self._queues and len(self._running) < WORKERS:
            busy = Counter(self._running.values())
            client = next((each for each in self._queues if busy[each] < WORKERS_PER_CLIENT), None)
            if client is None:
                return
            queue = self._queues.pop(client)
            claim = queue.popleft()
            if queue:
                self._queues[client] = queue
            if claim not in self._running:
                self._running[claim] = client
                self._start(claim)
