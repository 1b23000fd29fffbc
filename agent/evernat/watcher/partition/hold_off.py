# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The other host has taken the interface, and this host does not hear it: the network between the hosts is cut.

Whoever takes an interface is alive. So its silence says nothing now, and this host leaves the interface there.
Otherwise each host would take it from the other one again and again. While they do not hear each other, EC2 says who
has the interface, and whether that instance runs.
"""

from __future__ import annotations

import time

from evernat.util.background import Background
from evernat.watcher.partition.eni_witness import IMPAIRED, NOBODY, OFF, RUNS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.util.log import Log
    from evernat.watcher.partition.eni_witness import Observation

FIRST_SECONDS, LONGEST_SECONDS = 600.0, 3600.0  # until this host tries once more: twice as long after each time
HEARD_ROUNDS = 10  # in a row that the interface answered: a single answer does not show that there is a way
FREE_SECONDS = 5.0  # it is free between a detach and the attach that follows, and EC2's answers may be old
ASK_SECONDS, LATER_SECONDS = 1.0, 10.0  # between two questions: in the first seconds and where it is free; after them
OFTEN_SECONDS = 10.0
JOINED_SECONDS = 3.0  # by then Corosync knows whether it hears the other host
AWAY_SECONDS = 3.0  # EC2 tells its times in whole seconds


class HoldOff:
    """Asks in the background, only while it matters. `tick()` never waits."""

    def __init__(
        self,
        was_stopped: Callable[[], bool],
        ask: Callable[[], Observation],
        has_joined: Callable[[], bool],
        log: Log,
        now: Callable[[], float] = time.monotonic,
        resumed: bool = False,
    ) -> None:
        """ask: EC2; may raise anything. has_joined: whether Corosync hears the other host. Both are called in a thread.

        resumed: the daemon before this one had found that the network is cut.
        """
        self._was_stopped = was_stopped
        self._ask_ec2 = ask
        self._has_joined = has_joined
        self._log = log
        self._now = now
        self._background: Background[Observation | bool] = Background()
        self._was_here = resumed
        self._goes_on = resumed
        self._losses = 0  # since the hosts last heard each other
        self._heard = 0
        self._lost_at = self._until = self._due = 0.0
        self._free_since: float | None = None
        self._told = False

    def tick(self, here: bool, answers: bool) -> bool:
        """What a round saw; returns whether this host must leave the interface to one that it does not hear."""
        now = self._now()
        if self._was_here and not here and (self._goes_on or not self._was_stopped()):
            self._begin(now)
        self._was_here = here
        self._heard = self._heard + 1 if answers else 0
        if self._heard >= HEARD_ROUNDS:
            self._hear()
        if here or now >= self._until:
            self._until = 0.0
            self._goes_on = self._goes_on and not here
            return False
        found = self._background.take(False)
        if found is True:
            self._hear()
        elif found:
            self._take(found, now)
        if self._until and self._background.thread is None and now >= self._due:
            self._ask(now)
        return self._until > 0

    def _begin(self, now: float) -> None:
        self._losses += 1
        self._lost_at = self._due = now
        self._until = now + min(LONGEST_SECONDS, FIRST_SECONDS * 2 ** (self._losses - 1))
        self._free_since, self._background = None, Background()
        self._told = False

    def _hear(self) -> None:
        """From now on, silence says something again."""
        self._until, self._losses = 0.0, 0

    def _ask(self, now: float) -> None:
        is_early = now - self._lost_at < OFTEN_SECONDS or self._free_since is not None
        self._due = now + (ASK_SECONDS if is_early else LATER_SECONDS)
        may_have_joined = now - self._lost_at >= JOINED_SECONDS
        self._background.begin(False, lambda: self._look(may_have_joined))

    def _look(self, may_have_joined: bool) -> Observation | bool:
        """True if Corosync hears the other host: then Pacemaker decides. False if nothing is known."""
        try:
            return (may_have_joined and self._has_joined()) or self._ask_ec2()
        except Exception as error:
            self._log("debug", action="unheard", reason=f"{type(error).__name__}: {error}")
            return False

    def _take(self, seen: Observation, now: float) -> None:
        self._free_since = (self._free_since or now) if seen.who == NOBODY else None
        if self._free_since is not None:
            self._due = min(self._due, now + ASK_SECONDS)
        if self._free_since is not None and now - self._free_since >= FREE_SECONDS:
            self._until = 0.0
        elif self._may_be_dead(seen):
            self._until = 0.0
            self._log("notice", action="unheard", reason=seen.who)
        elif seen.who in (RUNS, IMPAIRED) and not self._told and now - self._lost_at >= JOINED_SECONDS:
            self._told = True
            self._log("warning", action="unheard", reason="the other host has taken the interface, and is not heard")

    def _may_be_dead(self, seen: Observation) -> bool:
        """A host that stood still as the interface was taken does not know whether the other one was silent then.

        Where AWS itself has trouble, both hosts may fail its checks. So that counts once.
        """
        if seen.who == OFF or (seen.who == IMPAIRED and self._losses == 1):
            return True
        is_old = seen.since is not None and seen.since < self._lost_at - AWAY_SECONDS
        return is_old and seen.who == RUNS and not self._goes_on
