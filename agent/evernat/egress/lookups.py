# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Schedule one DNS lookup at a time for each name, and remember all addresses that it has had. No I/O."""

from __future__ import annotations

from collections import Counter
from itertools import islice
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable, Collection

    from evernat.egress.dns import Answer

REMEMBER_SECONDS = 3600.0  # clients keep using an address long after DNS has stopped returning it
MAX_ADDRESSES, MAX_NAMES = 16384, 1024
MAX_RUNNING = 288  # each has up to three sockets, of the 1,024 that a service may open
MAX_PER_DOMAIN = 96  # a domain whose servers are down must leave room for the others
# Lookups per second of names that were asked less than a second ago. The VPC resolver allows 1,024 packets per second.
REPEATS = 200
STEADY_ANSWERS = 12  # after so many equal answers in a row, asking again at once is pointless
MIN_REFRESH_SECONDS, MAX_REFRESH_SECONDS = 5.0, 60.0
MAX_FOLLOWED, REFRESHES_PER_TICK = 64, 16
NEVER = float("-inf")


class History:
    """The lookups of one name.

    started, asked: when the latest lookup began, and the latest that has ended.
    count, same: the number of lookups, and of the latest ones with the same result.
    """

    __slots__ = ("asked", "count", "digest", "due", "has_failed", "same", "started")

    def __init__(self) -> None:
        self.started = self.asked = self.due = NEVER
        self.count = self.same = self.digest = 0
        self.has_failed = False


def domain_of(name: str) -> str:
    """Return the parent of a name, without more than its last three labels."""
    return ".".join(name.split(".")[1:][-3:]) if name.count(".") > 1 else name


class Lookups:
    """`start` begins a lookup in the background, whose result goes to `finish`."""

    def __init__(self, start: Callable[[str, float], object]) -> None:
        self._start = start
        self._addresses: dict[bytes, float] = {}  # address and name -> expiry, the earliest first
        self._histories: dict[str, History] = {}
        self._queued: dict[str, None] = {}
        self._running: set[str] = set()
        self._busy: Counter[str] = Counter()  # by domain
        self._followed: dict[str, float] = {}  # with the time at which that ends
        self._repeats, self._refilled = float(REPEATS), 0.0

    def has(self, name: str, address: bytes, now: float) -> bool:
        return self._addresses.get(address + name.encode(), NEVER) > now

    def history(self, name: str) -> History:
        return self._histories.get(name) or self._histories.setdefault(name, History())

    def request(self, name: str, now: float) -> None:
        """Start a lookup as soon as the limits allow, unless one is running."""
        if name not in self._running and name not in self._queued and not self._try(name, now):
            self._queued[name] = None

    def follow(self, name: str, now: float) -> None:
        """Keep resolving a name for an hour, to collect the addresses that it rotates through."""
        self._followed.pop(name, None)
        self._followed[name] = now + REMEMBER_SECONDS
        if len(self._followed) > MAX_FOLLOWED:
            del self._followed[next(iter(self._followed))]

    def finish(self, name: str, answer: Answer | None, now: float) -> None:
        self._running.remove(name)
        self._busy[domain_of(name)] -= 1
        history = self.history(name)
        history.asked, history.has_failed = history.started, answer is None
        history.count += 1
        history.due = now + min(max(answer.ttl if answer else 0, MIN_REFRESH_SECONDS), MAX_REFRESH_SECONDS)
        if answer is None:
            return
        digest, expiry = hash(answer.addresses), now + REMEMBER_SECONDS
        history.same, history.digest = history.same + 1 if digest == history.digest else 1, digest
        for address in answer.addresses:
            key = address + name.encode()
            self._addresses.pop(key, None)
            self._addresses[key] = expiry
        if (excess := len(self._addresses) - MAX_ADDRESSES) > 0:
            # A dict needs half the memory of an OrderedDict, but finds its first key slowly, so evict a batch.
            for key in list(islice(self._addresses, excess + MAX_ADDRESSES // 64)):
                del self._addresses[key]

    def tick(self, awaited: Collection[str], listed: Collection[str], now: float) -> None:
        """Start the queued lookups that are still awaited, and refresh the names that are listed or followed."""
        self._repeats, self._refilled = min(REPEATS, self._repeats + (now - self._refilled) * REPEATS), now
        self._busy = +self._busy
        self._queued = {name: None for name in self._queued if name in awaited and not self._try(name, now)}
        self._followed = {name: end for name, end in self._followed.items() if end > now}
        kept = {*listed, *self._followed}
        for due, name in sorted((self.history(name).due, name) for name in kept - self._running)[:REFRESHES_PER_TICK]:
            if due <= now:
                self.request(name, now)
        if len(self._histories) > MAX_NAMES:
            self._histories = {name: self.history(name) for name in (*kept, *awaited, *self._running)}

    def _try(self, name: str, now: float) -> bool:
        history, domain = self.history(name), domain_of(name)
        cost = now - history.started < 1
        if len(self._running) >= MAX_RUNNING or self._busy[domain] >= MAX_PER_DOMAIN or self._repeats < cost:
            return False
        self._repeats -= cost
        self._busy[domain] += 1
        self._running.add(name)
        history.started = now
        self._start(name, now)
        return True
