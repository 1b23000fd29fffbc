# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect clients that get no replies although this node appears healthy, and find the cause.

Other software's firewall rules or a change in AWS can cut clients off. On the active node, the watcher (the monitoring
daemon) therefore reads two firewall counters every few seconds: connection attempts (`asked`) and replies (`answered`).

The counters alone prove nothing, because servers may be down and clients may be idle or scanning ports. An anomaly only
triggers a diagnosis: `evernat trace` probes a server that is known to respond, and the drift check searches the VPC's
configuration for what blocks the traffic. A problem is reported only if a cause is found. uplink.py then decides
whether to fail over.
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


# The stages of a path failure on the active node.
NORMAL = "normal"  # there is no diagnosis, and none is expected
SUSPECTED = "suspected"  # no connection attempt gets a reply, and the trace is taking long
PARTIAL = "partial"  # a trace has failed, but some clients may get replies
SILENT = "silent"  # a trace has failed, and no connection attempt has had a reply for a few seconds
OUTAGE = "outage"  # the same for OUTAGE_SECONDS

INTERVAL_SECONDS = 5.0  # seconds between counter readings
RECHECK_SECONDS = 2.5  # the same after a reading with MANY_SYNS, and twice after one with unanswered SYNs
JITTER_SECONDS = 0.2  # the tolerance for the time between two readings
SILENT_SECONDS = 5.0  # time without a reply to any client that triggers a trace
MIN_SYNS = 3  # unanswered SYNs required in that time; a single client sends this many
# With this many, RECHECK_SECONDS are enough. The fault began up to an interval before the reading that shows it.
MANY_SYNS = 12
OUTAGE_SECONDS = 10.0
SLOW_TRACE_SECONDS = 1.0  # a trace that passes ends sooner, and one without replies takes 4 s
TRACE_INTERVAL = 20.0  # minimum seconds between traces
TRACE_SECONDS = 30.0  # timeout for `evernat trace`
# The output of `evernat-router counters`. `left` counts the connection attempts that were forwarded.
COUNTERS_PATTERN = re.compile(r"asked=(\d+) left=\d+ answered=(\d+)")

SAMPLE_SECONDS = 2 * INTERVAL_SECONDS  # the baseline skips readings, because smaller samples are noisier
RECENT_SECONDS = 30.0  # period over which the ratio of replies to attempts is measured
HISTORY_SECONDS = 600.0  # period over which the usual connection rate is measured
# An idle period is an anomaly once this many connections should have arrived. By chance, that happens 1 time in 3,000.
MIN_MISSING_CONNECTIONS = 8.0
LOW_REPLY_RATIO = 0.75  # replies count as low below this fraction of the expected number
NOISE_SIGMAS = 3.5  # a change in replies within this many standard deviations is treated as noise


class Reading:
    """One timestamped reading of the connection counters."""

    def __init__(self, at: float, asked: int, answered: int) -> None:
        self.at = at
        self.asked = asked
        self.answered = answered


class SilenceDetector:
    """Detector for periods in which no connection attempt gets a reply. No I/O. Times are monotonic seconds."""

    def __init__(self) -> None:
        self.is_over = True  # the silence has ended: a client got a reply, or there are no counters
        self.is_silent = False  # the latest result of `take`
        self.is_outage = False  # the silence has lasted for OUTAGE_SECONDS
        self._is_undecided = False  # SYNs have gone unanswered, but not for SILENT_SECONDS yet
        self._is_busy = False  # the latest reading had MANY_SYNS
        self._first: Reading | None = None  # of the current period
        self._last: Reading | None = None
        self._unanswered_at: float | None = None  # the period's first reading that showed an unanswered SYN

    @property
    def interval(self) -> float:
        """The seconds from the latest reading to the next."""
        return RECHECK_SECONDS if self._is_busy or self._is_undecided else INTERVAL_SECONDS

    def take(self, counters: str, now: float) -> bool:
        """Record the counters (totals since the rules were loaded) and return whether a diagnosis is due."""
        found = COUNTERS_PATTERN.search(counters)
        if found is None:  # an earlier release's rules have no counters
            self.forget()
            self.is_over = True
            self._is_busy = False
        else:
            self._record(Reading(now, *map(int, found.groups())))
        self._evaluate()
        return self.is_silent

    def forget(self) -> None:
        """Restart the period after a trace found no problem."""
        self._first = self._last = self._unanswered_at = None

    def _record(self, seen: Reading) -> None:
        before = self._last
        self._last = seen
        is_first = before is None
        if before is None or seen.asked < before.asked:  # the latter follows a reload of the rules
            before = Reading(seen.at, 0, 0)
            self._first = None
        self.is_over = seen.answered > before.answered
        if self._first is None or self.is_over:
            self._first = seen
            self._unanswered_at = None
        syns = 0 if is_first else seen.asked - before.asked
        self._is_busy = syns >= MANY_SYNS
        if syns > seen.answered - before.answered and self._unanswered_at is None:
            self._unanswered_at = seen.at

    def _evaluate(self) -> None:
        if self._first is None or self._last is None or self._unanswered_at is None:
            self.is_silent = self.is_outage = self._is_undecided = False
            return
        now = self._last.at + JITTER_SECONDS
        needed = MIN_SYNS if now - self._first.at >= SILENT_SECONDS else MANY_SYNS
        # On a quiet cluster, the period may have begun long before the first attempt. So one reading is never enough.
        is_rechecked = now - self._unanswered_at >= RECHECK_SECONDS
        self.is_silent = is_rechecked and self._last.asked - self._first.asked >= needed
        self.is_outage = self.is_silent and now - self._first.at >= OUTAGE_SECONDS
        self._is_undecided = now - self._unanswered_at < SILENT_SECONDS


class TrafficBaseline:
    """The clients' usual connection rate and reply ratio. No I/O. Times are monotonic seconds."""

    def __init__(self) -> None:
        self.gets_fewer = False  # at the last reading, the reply ratio was significantly below the baseline
        self.is_low = False  # the reply ratio between the last two readings was below LOW_REPLY_RATIO
        self._readings: deque[Reading] = deque()  # only readings with new connection attempts
        self._share: float | None = None  # the baseline fraction of connections that get a reply
        self._idle_reported = False  # the current idle period has been reported
        self._due = -math.inf

    def take(self, counters: str, now: float) -> bool:
        """Record the counters and return whether traffic has changed as it would if clients were blocked."""
        if now < self._due:
            return False
        self._due = now + SAMPLE_SECONDS - RECHECK_SECONDS / 2  # tolerates jitter
        self.gets_fewer = self.is_low = False
        found = COUNTERS_PATTERN.search(counters)
        if found is None:  # an earlier release's rules have no counters
            self._readings.clear()
            return False
        seen = Reading(now, *map(int, found.groups()))
        if self._readings and seen.asked < self._readings[-1].asked:  # the rules were reloaded
            self._readings.clear()
        before = self._readings[-1] if self._readings else None
        if before is not None and seen.asked == before.asked:
            return self._has_gone_idle(now)
        self._idle_reported = False
        self._readings.append(seen)
        while now - self._readings[0].at > HISTORY_SECONDS:
            self._readings.popleft()
        if before is not None:
            self.is_low = seen.answered - before.answered < LOW_REPLY_RATIO * (seen.asked - before.asked)
            self.gets_fewer = self._compare(seen)
        return self.gets_fewer

    def _has_gone_idle(self, now: float) -> bool:
        """Return True, once per idle period, if many connections should have arrived since the last one."""
        first, last = self._readings[0], self._readings[-1]
        rate = (last.asked - first.asked) / max(last.at - first.at, HISTORY_SECONDS / 10)
        if self._idle_reported or rate * (now - last.at) < MIN_MISSING_CONNECTIONS:
            return False
        self._idle_reported = True
        return True

    def _compare(self, seen: Reading) -> bool:
        """Return whether the reply ratio has dropped, and move the baseline gradually toward the new ratio."""
        began = next(each for each in self._readings if seen.at - each.at <= RECENT_SECONDS)
        count, answers = seen.asked - began.asked, seen.answered - began.answered
        if count <= 0:
            return False
        share = answers / count
        if self._share is None:
            self._share = share
        expected = self._share * count
        noise = NOISE_SIGMAS * math.sqrt(count * self._share * max(0.0, 1 - self._share) + 1)
        is_significant = abs(expected - answers) > noise
        self._share += (share - self._share) * (0.5 if is_significant else 0.1)
        return is_significant and answers < LOW_REPLY_RATIO * expected


class Forwarding:
    """Watcher component that diagnoses on the active node why clients get no replies. `tick()` never blocks."""

    def __init__(
        self,
        service_id: str,
        count: Callable[[], str],
        trace: Callable[[], Sequence[str] | None],
        log: Log,
        now: Callable[[], float] = time.monotonic,
        ask_ec2: Callable[[], object] = lambda: None,
    ) -> None:
        """Set up the check.

        count: returns the data path's counters, or "" if it has none.
        trace: returns the cause and its fix, an empty list if traffic passes, or None if that is unknown.
        ask_ec2: requests an early drift check. Called from a background thread.
        """
        self._service_id = service_id
        self._count = count
        self._trace = trace
        self._ask_ec2 = ask_ec2
        self._log = log
        self._now = now
        self._here: bool | None = None
        self._due = self._polled_at = self._next_trace = 0.0
        self._silence, self._baseline = SilenceDetector(), TrafficBaseline()
        self._background: Background[list[str]] = Background()
        self._found: list[str] = []
        self._published: list[str] | None = None  # None forces a write, as the file may be from an earlier daemon

    @property
    def diagnosis(self) -> str:
        """Why clients get no replies, or "" if no cause is known."""
        return self._found[0] if self._found else ""

    @property
    def stage(self) -> str:
        """One of the stages of a path failure, from NORMAL to OUTAGE."""
        if not self._silence.is_silent:
            return PARTIAL if self._found else NORMAL
        if self._found:
            return OUTAGE if self._silence.is_outage else SILENT
        is_slow = self._background.thread is not None and self._now() - self._polled_at >= SLOW_TRACE_SECONDS
        return SUSPECTED if is_slow else NORMAL

    def tick(self, here: bool) -> None:
        """Collect the last poll's result and start the next if it is due. `here` is whether this node is active."""
        now = self._now()
        if here != self._here:
            self._here, self._due = here, now + INTERVAL_SECONDS
            self._silence, self._baseline, self._found = SilenceDetector(), TrafficBaseline(), []
        found = self._background.take(here)
        if found is not None:
            self._found = found
            self._due = self._polled_at + self._silence.interval
        if here and self._background.thread is None and now >= self._due:
            self._polled_at = now
            self._due = now + INTERVAL_SECONDS
            silence, baseline, known = self._silence, self._baseline, self._found
            self._background.begin(here, lambda: self.poll(silence, baseline, known))
        self._publish()

    def close(self) -> None:
        """Clear the stored finding."""
        self._found = []
        self._publish()

    def poll(self, silence: SilenceDetector, baseline: TrafficBaseline, known: list[str]) -> list[str]:
        """Read the counters, run a trace if needed, and return the finding to report.

        `known` is the previous finding. It remains until replies return to normal or a new trace replaces it.
        """
        now, counters = self._now(), self._count()
        is_silent, is_changed = silence.take(counters, now), baseline.take(counters, now)
        if is_silent or is_changed:
            self._ask_ec2()
        if silence.is_over and not baseline.gets_fewer and not (known and baseline.is_low):
            return []
        if now < self._next_trace or not (is_silent or baseline.gets_fewer or known):
            return known
        self._next_trace = now + TRACE_INTERVAL
        found = list(self._trace() or ())
        if not found:
            silence.forget()
        return found

    def _publish(self) -> None:
        """Store a changed finding for `evernat status` and the monitor, and log it once."""
        if self._found == self._published:
            return
        with contextlib.suppress(OSError):  # the finding is logged below
            findings.write(self._service_id, self._found, findings.NOT_FORWARDING)
        if self._found:
            self._log("error", action="forwarding", found=self._found[0])
        elif self._published:
            self._log("notice", action="forwarding", gone=self._published[0])
        self._published = self._found


def trace(service: str) -> list[str] | None:
    """Return the cause and fix if `service` is blocked, an empty list if it passes, or None if it was not tested."""
    return trace_all().get(service)


def trace_all() -> dict[str, list[str]]:
    """Run `evernat trace`, and return the result of each service that it could test.

    The trace runs as a subprocess, because the daemon keeps the modules of the release that started it.
    """
    import json

    try:
        results = json.loads(run(["/usr/local/bin/evernat", "trace", "--json"], TRACE_SECONDS).stdout or "[]")
    except ValueError:
        return {}
    return {
        each["service"] or "": [] if each["passes"] else [f"{findings.NOT_FORWARDING}: {each['text']}", each["remedy"]]
        for each in results
    }
