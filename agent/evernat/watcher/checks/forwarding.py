# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Do the clients get answers? Somebody else's rules, or a change in AWS, may cut them off while this host looks sound.

The data path counts the clients' connections, and that is read every few seconds. Counters prove nothing: servers may
be dead, clients may sleep or scan ports. So they only say when to look. Then `evernat trace` tries a server that is
known to answer, and the slow check asks EC2 who keeps packets back. Only a cause that was found is told.
"""

from __future__ import annotations

import contextlib
import math
import re
import time
from collections import deque

from evernat.state import findings
from evernat.util.background import Background
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.util.log import Log


INTERVAL = 10.0  # seconds between two readings
SILENT_SECONDS = 20.0  # since the last answer to any client
ASKED = 3  # SYNs since then: as many as one client sends in that time
AGAIN_SECONDS = 30.0  # between two traces
TRACE_SECONDS = 30.0
COUNTERS = re.compile(r"asked=(\d+) left=\d+ answered=(\d+)")

RECENT_SECONDS = 30.0  # over which the share of answers is taken
HISTORY_SECONDS = 600.0  # over which it is known how often clients ask
MISSED = 8.0  # connections that should have come: by chance, none comes in one of 3,000 such times
FEWER = 0.75  # of the answers that there should be
CHANCE = 3.5  # standard deviations


class Silence:
    """How long clients have asked without an answer. No I/O. Times are monotonic seconds."""

    def __init__(self) -> None:
        self.is_over = True  # somebody was answered, or nobody counts
        self._since: float | None = None
        self._asked = self._answered = 0

    def take(self, counters: str, now: float) -> bool:
        """Whether it is time to ask why. counters: as the data path tells them, since its rules were loaded."""
        found = COUNTERS.search(counters)
        if found is None:  # an earlier release's rules count nothing
            self.is_over, self._since = True, None
            return False
        asked, answered = map(int, found.groups())
        is_new = self._since is None or asked < self._asked
        self.is_over = answered > (0 if is_new else self._answered)
        if self._since is None or is_new or self.is_over:
            self._since, self._asked, self._answered = now, asked, answered
        return now - self._since >= SILENT_SECONDS and asked - self._asked >= ASKED

    def forget(self) -> None:
        """It was harmless, and begins anew."""
        self._since = None


class Reading:
    """The data path's counters at some moment."""

    def __init__(self, at: float, asked: int, answered: int) -> None:
        self.at = at
        self.asked = asked
        self.answered = answered


class Habit:
    """Do the clients ask, and get answers, as they did until now? No I/O. Times are monotonic seconds."""

    def __init__(self) -> None:
        self.gets_fewer = False  # answers than until now, by the last reading
        self.is_low = False  # the share of answers since the reading before
        self._readings: deque[Reading] = deque()  # those at which the clients had asked again
        self._share: float | None = None  # of connections that were answered, until now
        self._is_missed = False  # that nobody asks was said already

    def take(self, counters: str, now: float) -> bool:
        """Whether something has changed that a cut would explain, too."""
        self.gets_fewer = self.is_low = False
        found = COUNTERS.search(counters)
        if found is None:  # an earlier release's rules count nothing
            self._readings.clear()
            return False
        seen = Reading(now, *map(int, found.groups()))
        if self._readings and seen.asked < self._readings[-1].asked:  # the rules were loaded anew
            self._readings.clear()
        before = self._readings[-1] if self._readings else None
        if before is not None and seen.asked == before.asked:
            return self._misses(now)
        self._is_missed = False
        self._readings.append(seen)
        while now - self._readings[0].at > HISTORY_SECONDS:
            self._readings.popleft()
        if before is not None:
            self.is_low = seen.answered - before.answered < FEWER * (seen.asked - before.asked)
            self.gets_fewer = self._compare(seen)
        return self.gets_fewer

    def _misses(self, now: float) -> bool:
        """Whether many connections should have come since the last one. It is said once."""
        first, last = self._readings[0], self._readings[-1]
        rate = (last.asked - first.asked) / max(last.at - first.at, HISTORY_SECONDS / 10)
        if self._is_missed or rate * (now - last.at) < MISSED:
            return False
        self._is_missed = True
        return True

    def _compare(self, seen: Reading) -> bool:
        """Whether the share of answers has dropped. What it drops to is believed step by step."""
        began = next(each for each in self._readings if seen.at - each.at <= RECENT_SECONDS)
        count, answers = seen.asked - began.asked, seen.answered - began.answered
        if count <= 0:
            return False
        share = answers / count
        if self._share is None:
            self._share = share
        expected = self._share * count
        by_chance = CHANCE * math.sqrt(count * self._share * max(0.0, 1 - self._share) + 1)
        is_other = abs(expected - answers) > by_chance
        self._share += (share - self._share) * (0.5 if is_other else 0.1)
        return is_other and answers < FEWER * expected


class Forwarding:
    """Looks while the service is here, and writes down why its clients get no answers. `tick()` never waits."""

    def __init__(
        self,
        service_id: str,
        count: Callable[[], str],
        trace: Callable[[], Sequence[str]],
        log: Log,
        now: Callable[[], float] = time.monotonic,
        ask_ec2: Callable[[], object] = lambda: None,
    ) -> None:
        """count: the data path's counters, empty if it has none. trace: why, and what to do; nothing if all is well.

        ask_ec2: has the slow check look soon. It is called in another thread.
        """
        self._service_id = service_id
        self._count = count
        self._trace = trace
        self._ask_ec2 = ask_ec2
        self._log = log
        self._now = now
        self._here: bool | None = None
        self._due = self._next_trace = 0.0
        self._silence, self._habit = Silence(), Habit()
        self._background: Background[list[str]] = Background()
        self._found: list[str] = []
        self._told: list[str] | None = None  # None: the file may be an earlier daemon's

    def tick(self, here: bool) -> None:
        """here: the service is on this host."""
        now = self._now()
        if here != self._here:
            self._here, self._due = here, now + INTERVAL
            self._silence, self._habit, self._found = Silence(), Habit(), []
        found = self._background.take(here)
        if found is not None:
            self._found = found
        if here and self._background.thread is None and now >= self._due:
            self._due = now + INTERVAL
            silence, habit, known = self._silence, self._habit, self._found
            self._background.begin(here, lambda: self.look(silence, habit, known))
        self._tell()

    def close(self) -> None:
        """Nothing found is told after this."""
        self._found = []
        self._tell()

    def look(self, silence: Silence, habit: Habit, known: list[str]) -> list[str]:
        """What is to be told now. known: what was found before, and stands until clients are answered as before."""
        now, counters = self._now(), self._count()
        is_silent, is_changed = silence.take(counters, now), habit.take(counters, now)
        if is_silent or is_changed:
            self._ask_ec2()
        if silence.is_over and not habit.gets_fewer and not (known and habit.is_low):
            return []
        if now < self._next_trace or not (is_silent or habit.gets_fewer or known):
            return known
        self._next_trace = now + AGAIN_SECONDS
        found = list(self._trace())
        if not found:
            silence.forget()
        return found

    def _tell(self) -> None:
        """Keep it for `evernat status` and the monitor, and say it once in the log."""
        if self._found == self._told:
            return
        with contextlib.suppress(OSError):  # it is in the log
            findings.write(self._service_id, self._found, findings.NOT_FORWARDING)
        if self._found:
            self._log("error", action="forwarding", found=self._found[0])
        elif self._told:
            self._log("notice", action="forwarding", gone=self._told[0])
        self._told = self._found


def trace(service: str) -> list[str]:
    """What `evernat trace` finds for one of this host's services; nothing if it cannot tell.

    A process of its own: this one keeps the modules of the release that has started it.
    """
    import json

    try:
        told = json.loads(run(["/usr/local/bin/evernat", "trace", "--json"], TRACE_SECONDS).stdout or "[]")
    except ValueError:
        return []
    blocked = (each for each in told if (each["service"] or "") == service and not each["passes"])
    return next(([f"{findings.NOT_FORWARDING}: {each['text']}", each["remedy"]] for each in blocked), [])
