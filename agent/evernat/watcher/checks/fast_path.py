# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fast path, by which packets of known connections skip the host's rules (role router), is watched here.

New kernels have broken it before. Where packets come and none leave, the host does without it for a moment. If they
leave then, it stays off until an operator wants it again.

It also gives way to firewall rules of others. Whether there are any is judged by evernat-router, which is asked again
whenever the host's ruleset has changed.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import time

from evernat.kernel import netlink
from evernat.kernel.data_path import FAST_PATH
from evernat.util.background import Background

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.util.log import Log


GIVEN_UP = "/run/evernat-fast-path.given-up"  # there while it is off; why, unless it is just being tried
OTHERS = "/run/evernat-fast-path.others"  # chains of others that it gives way to, one a line (evernat-router)
CHOSEN = "/run/evernat-fast-path.lock"
COUNTERS = "/proc/net/dev"
TABLE = "evernat_fast"
ROUTER_SECONDS = 20.0  # some for each 100,000 connections
INTERVAL = 1.0  # seconds between two looks
LOOKS = 3  # that are judged together
FEW = 2  # packets that came meanwhile, and tell nothing
RULES_SECONDS = 10.0  # at least, between two questions about others' rules
REPAIR_SECONDS = 10.0  # until the link is looked at again, after it had no filters
STUCK, FLOWING = 0.25, 0.5  # of the bytes that came, have left
QUIET_SECONDS = 60.0  # after packets did not leave without it either
ON, OFF, BROKEN = "on", "off", "broken"
AGAIN = "again"  # for evernat-router: do something only if rules of others have come or gone


class FiltersGone(Exception):
    """The link exchanges no addresses, so what takes the fast path leaves with a wrong one."""


class Look:
    """What was counted until now. packets: that came for clients or from them. received, sent: how much came and left,
    in bytes or in packets. slow: packets that the rules have seen. So those that strangers send are no packets of the
    fast path. counted: the kernel's numbers behind these, each of which only grows until it begins anew."""

    def __init__(self, packets: int, received: int, sent: int, slow: int, counted: Sequence[int]) -> None:
        self.packets, self.received, self.sent, self.slow = packets, received, sent, slow
        self.counted = counted

    def is_anew(self, last: Look) -> bool:
        return any(number < before for number, before in zip(self.counted, last.counted))


class Judge:
    """Pure: whether the fast path swallows packets. `take` returns what is to be done, or an empty text."""

    def __init__(self) -> None:
        self._seen: list[Look] = []
        self._is_tried = False  # it is off, to see whether packets leave then
        self._quiet_until = 0.0

    def take(self, look: Look, now: float) -> str:
        if self._seen and look.is_anew(self._seen[-1]):
            self._seen = []
        # Whoever gets no answer asks more and more seldom. So all that comes is counted while it is tried.
        self._seen = [*(self._seen if self._is_tried else self._seen[-LOOKS:]), look]
        first, is_over = self._seen[0], len(self._seen) > LOOKS
        came, share = look.packets - first.packets, (look.sent - first.sent) / max(1, look.received - first.received)
        if self._is_tried:
            if came >= FEW and share >= FLOWING:
                return self._begin(BROKEN)
            if came >= FEW and is_over:
                self._quiet_until = now + QUIET_SECONDS
                return self._begin(ON)
        elif is_over and came - (look.slow - first.slow) >= FEW and share < STUCK and now >= self._quiet_until:
            return self._begin(OFF)
        return ""

    def _begin(self, what: str) -> str:
        self._seen, self._is_tried = [], what == OFF
        return what


class Choice:
    """The first one of a host's watchers that asks. Another one follows when its process is over."""

    def __init__(self) -> None:
        self._file = os.open(CHOSEN, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)

    def is_mine(self) -> bool:
        try:
            fcntl.lockf(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            return False
        return True


class Rules:
    """The host's whole ruleset, which each change gives a new number."""

    def __init__(self) -> None:
        self._number: int | None = None
        self._due = 0.0

    def have_changed(self, now: float) -> bool:
        """Since the last time that this was told. Now and then it is not looked at."""
        if now < self._due:
            return False
        last = self._number
        with contextlib.suppress(OSError, ValueError):  # then the next look tells
            self._number = netlink.ruleset_generation()
        if self._number == last:
            return False
        self._due = now + RULES_SECONDS
        return last is not None


class FastPath:
    """Looks while the interface is here. `tick()` never waits."""

    def __init__(
        self,
        find_link: Callable[[], str],
        run_router: Callable[[str], object],
        log: Log,
        now: Callable[[], float] = time.monotonic,
        is_chosen: Callable[[], bool] | None = None,
    ) -> None:
        """find_link: the name of the interface's link. run_router: runs `evernat-router fast-path`, with a word.

        is_chosen: where several watchers have one link, which is always here, whether this one is to look after it.
        """
        self._find_link = find_link
        self._tell_router = run_router
        self._log = log
        self._now = now
        self._is_chosen = is_chosen
        self._here = False
        self._due = 0.0
        self._rules = Rules()
        self._judge = Judge()
        self._background: Background[object] = Background()

    def tick(self, here: bool) -> None:
        """here: the interface is on this host."""
        now = self._now()
        self._background.take(here)
        if self._background.thread is not None or now < self._due:
            return
        self._due = now + INTERVAL
        here = self._is_chosen() if self._is_chosen else here
        if not os.path.exists(FAST_PATH):
            self._here = False
            return
        if here and not self._here:  # its link is new, and the flowtable has lost the last one
            self._judge = Judge()
            self._rules.have_changed(now)
            self._background.begin(here, lambda: self._tell_router(""))
        elif here and self._rules.have_changed(now):
            self._background.begin(here, lambda: self._tell_router(AGAIN))
        elif here and not why_off():
            self._look(now)
        self._here = here

    def _look(self, now: float) -> None:
        try:
            look = read_counters(self._find_link())
        except FiltersGone:
            self._due = now + REPAIR_SECONDS
            self._background.begin(True, lambda: self._tell_router(""))
            return
        wanted = self._judge.take(look, now) if look else ""
        if wanted:
            self._background.begin(True, lambda: self._change(wanted))

    def _change(self, wanted: str) -> None:
        if wanted != BROKEN:
            self._tell_router(wanted)
        else:  # it is off already
            self._judge = Judge()
            text = "packets of known connections came and did not leave, so the fast path is off"
            self._log("error", action="fast-path", found=text)
            with contextlib.suppress(OSError), open(GIVEN_UP, "w") as file:  # it is in the log
                file.write(f"{text}\n")


def why_off() -> str:
    """Why this host does without the fast path; empty where it has it, or never had."""
    with contextlib.suppress(OSError, ValueError), open(GIVEN_UP) as file:
        return file.read().strip()
    return ""


def yields_to() -> list[str]:
    """The chains of others that are to see all packets, as `nft list chain` takes them."""
    with contextlib.suppress(OSError, ValueError), open(OTHERS) as file:
        return file.read().splitlines()
    return []


def read_counters(link: str) -> Look | None:
    """None if the kernel has no such link, or no fast path. Raises FiltersGone."""
    with contextlib.suppress(OSError, ValueError, IndexError, KeyError):
        counted = netlink.counters(TABLE)
        slow = counted["slow"]
        if "own_in" in counted:  # the link has packets of the host itself, too
            seen_in, seen_out = (netlink.seen_by_filters(link, place) for place in (netlink.INGRESS, netlink.EGRESS))
            if seen_in is None or seen_out is None:
                raise FiltersGone
            came, went = seen_in - counted["own_in"], seen_out - counted["own_out"]
            return Look(came, came, went, slow, [seen_in, seen_out, *counted.values()])
        with open(COUNTERS) as file:
            (line,) = [line for line in file if line.partition(":")[0].strip() == link]
        numbers = [int(word) for word in line.partition(":")[2].split()]
        return Look(numbers[1], numbers[0], numbers[8], slow, [numbers[1], slow])
    return None
