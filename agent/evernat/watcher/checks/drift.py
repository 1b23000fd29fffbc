# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The slow check: asks EC2 now and then, in a thread, and keeps what was found. EC2's silence is no finding."""

from __future__ import annotations

import contextlib
import random
import time

from _evernat_core import drift
from evernat.state import findings
from evernat.util.background import Background
from evernat.watcher.checks.drift_scan import Outcome

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from evernat.util.log import Log


# Shares of the interval. They differ each time, so that pairs that were started together do not ask together for ever.
SERVING = 0.2, 0.24  # on the host that serves: an alert for what cuts the clients off comes within two minutes
FIRST = 0.3, 0.5  # after the ENI went elsewhere
JITTER = 1.0, 1.2  # on the standby; and on either host while EC2 gives no answer
NEWS = 0.2  # of the interval: what has just changed is looked at again soon
EXPIRY = 3  # intervals without an answer, after which findings are no longer told as they were
RIGHTS = "rights"  # the kind of a note: what the role of an earlier release lacks for a part of a look
LEAST_SECONDS = 10.0  # between two looks, but for an interval that is shorter
HURRY_SECONDS = 30.0  # from one look to the next, however often somebody asks for one


class Record:
    """What is known, and since when it has not been confirmed."""

    def __init__(self, interval: float) -> None:
        self._expiry = EXPIRY * interval
        self._reasons: list[str] = []
        self._at = 0.0

    def take(self, found: Iterable[drift.Finding], now: float) -> tuple[list[str], list[str]]:
        """The reasons that are new, and those that are gone."""
        before, self._reasons, self._at = self._reasons, drift.reasons(found), now
        return [r for r in self._reasons if r not in before], [r for r in before if r not in self._reasons]

    def reasons(self, now: float) -> list[str]:
        """What to tell: an old finding may not be so any more, and that is said."""
        if not self._reasons or now - self._at <= self._expiry:
            return self._reasons
        seen = "; ".join(self._reasons)
        return [f"EC2 has not answered for more than {self._expiry:.0f} s; last seen: {seen}"]


class DriftCheck:
    """Looks now and then, by one way while the ENI is here and by another elsewhere, and writes down what was found.

    `tick()` never waits.
    """

    def __init__(
        self,
        service_id: str,
        interval: float,
        look: Callable[[], Outcome],
        scan_from_standby: Callable[[], Outcome],
        log: Log,
        now: Callable[[], float] = time.monotonic,
        share: Callable[[float, float], float] = random.uniform,
    ) -> None:
        self._interface_id = service_id
        self._interval = interval
        self._look = look
        self._look_from_standby = scan_from_standby
        self._log = log
        self._now = now
        self._share = share
        self._here: bool | None = None
        self._due = self._begun = 0.0
        self._is_wanted = False
        self._background: Background[Outcome] = Background()
        self._record = Record(interval)
        self._kinds: frozenset[str] = frozenset()
        self._told: list[str] | None = None  # None: the file may be an earlier daemon's
        self._noted = ("", "", "")

    def tick(self, here: bool) -> None:
        """Start a look, or take what one has brought. here: the ENI's link is on this host."""
        now = self._now()
        if here != self._here:
            self._here = here
            self._record = Record(self._interval)
            self._kinds = frozenset()
            self._due = now + self._wait(SERVING if here else FIRST)
        outcome = self._background.take(here)
        if outcome is not None:
            self._take(outcome, now)
        elif self._background.thread is None and self._is_time(here, now):
            self._is_wanted, self._begun = False, now
            look = self._look if here else self._look_from_standby
            self._background.begin(here, lambda: self._run(look))
        self._tell(self._record.reasons(now))

    def run_now(self) -> None:
        """The clients are not as they were: the host that serves is to look now. Any thread may say so."""
        self._is_wanted = True

    def _wait(self, shares: tuple[float, float]) -> float:
        """Seconds until the next look: somewhere between these shares of the interval."""
        return max(self._interval * self._share(*shares), min(self._interval, LEAST_SECONDS))

    def _is_time(self, here: bool, now: float) -> bool:
        return now >= self._due or (here and self._is_wanted and now >= self._begun + HURRY_SECONDS)

    def finds(self, kind: str) -> bool:
        """Whether the last look that EC2 answered found something of this kind."""
        return kind in self._kinds

    def has_trouble(self) -> bool:
        """Whether something went wrong in the last look: on the standby, that EC2 would not let it take over."""
        return bool(self._noted[0])

    def close(self) -> None:
        """Nothing found is told after this."""
        self._tell([])
        self._note(Outcome([]))

    def _run(self, look: Callable[[], Outcome]) -> Outcome:
        try:
            return look()
        except Exception as error:  # a fault of ours is no finding either
            return Outcome(None, f"{type(error).__name__}: {error}")

    def _take(self, outcome: Outcome, now: float) -> None:
        is_news = bool(outcome.repaired or (outcome.trouble and not self.has_trouble()))
        self._told = None  # what could not be written is tried again
        self._note(outcome)
        for reason in outcome.repaired:
            self._log("notice", action="check", repaired=reason)
        if outcome.found is not None:
            self._kinds = frozenset(finding.kind for finding in outcome.found)
            new, gone = self._record.take(outcome.found, now)
            for reason in new:
                self._log("warning", action="check", found=reason)
            for reason in gone:
                self._log("notice", action="check", gone=reason)
            is_news = is_news or bool(new or gone)
        is_answered = self._here and outcome.found is not None
        self._due = now + self._wait((NEWS, NEWS) if is_news else SERVING if is_answered else JITTER)

    def _tell(self, reasons: list[str]) -> None:
        if reasons == self._told:
            return
        try:
            findings.write(self._interface_id, reasons)
        except OSError as error:
            self._log("warning", action="check", reason=f"what was found could not be written: {error}")
        self._told = list(reasons)

    def _note(self, outcome: Outcome) -> None:
        """What is no finding about the interface: `evernat status` has it."""
        notes = (outcome.trouble, outcome.clock, outcome.lacking)
        for reason in notes:
            if reason and reason not in self._noted:
                self._log("warning", action="check", reason=reason)
        self._noted = notes
        for kind, reason in zip((findings.TROUBLE, findings.CLOCK, RIGHTS), notes):
            with contextlib.suppress(OSError):  # it is in the log
                findings.write(self._interface_id, [reason] if reason else [], kind)
