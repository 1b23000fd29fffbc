# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Schedule the drift check, which compares the cluster's AWS resources with their expected configuration.

The watcher, the monitoring daemon on each node, calls `DriftCheck.tick()` from its main loop. When a scan
(drift_scan.py) is due, it runs in a thread. The differences that it detects ("findings") are stored for Pacemaker's
monitor action and `evernat status`. A failed EC2 call does not count as drift.
"""

from __future__ import annotations

import contextlib
import math
import random
import time

from _evernat_core import drift
from evernat.replication import markers
from evernat.state import findings, nat64, subnets
from evernat.state.flags import ARRIVING, LEAVING, Flag
from evernat.util.background import Background
from evernat.watcher.checks.drift_scan import Outcome

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from evernat.util.log import Log


# Delays between scans, as multiples of the setting `check_interval`. The first is drawn at random from a range, so that
# clusters that were started together do not keep calling EC2 at the same time. Later ones are as long as the documented
# detection times allow, because each call is a CloudTrail event.
FIRST_ACTIVE_DELAY = 0.2, 0.24
FIRST_STANDBY_DELAY = 0.3, 0.5
ACTIVE_DELAY = 0.24  # short enough to report an outage from drift within two minutes
STANDBY_DELAY = 1.2  # also on the active node while EC2 does not respond
RECHECK_DELAY = 0.2  # after a scan found a change, and while the standby's ENI is unfit
EXPIRY_INTERVALS = 3  # findings are marked as stale after this many intervals without a response from EC2
PERMISSIONS_KIND = "rights"  # category of findings about permissions that an earlier release's IAM role lacks
MIN_DELAY_SECONDS = 10.0  # minimum time between scans, unless `check_interval` is shorter
ON_DEMAND_SECONDS = 30.0  # minimum time from the previous scan to one that run_now() requests
MAX_SWITCHOVER_SECONDS = 120.0  # an unfinished switchover postpones scans for at most this long
# A node runs one watcher for each egress IP. Their scans take turns, so that the EC2 calls do not come in a burst.
LOCK_FILE = "/run/evernat-drift-check.lock"
MAX_TURN_WAIT_SECONDS = 5.0  # a scan then starts anyway, because the other one may be waiting for a timeout


class LatestFindings:
    """The latest findings and the time at which EC2 last confirmed them."""

    def __init__(self, interval: float) -> None:
        self._expiry = EXPIRY_INTERVALS * interval
        self._reasons: list[str] = []
        self._at = 0.0

    def take(self, found: Iterable[drift.Finding], now: float) -> tuple[list[str], list[str]]:
        """Store a scan's findings. Return two lists of messages: the new findings and the resolved ones."""
        before, self._reasons, self._at = self._reasons, drift.reasons(found), now
        return [r for r in self._reasons if r not in before], [r for r in before if r not in self._reasons]

    def reasons(self, now: float) -> list[str]:
        """Return the reasons to report, marked as stale if EC2 has not confirmed them recently."""
        if not self._reasons or now - self._at <= self._expiry:
            return self._reasons
        seen = "; ".join(self._reasons)
        return [f"EC2 has not answered for more than {self._expiry:.0f} s; last seen: {seen}"]


class DriftCheck:
    """Watcher component that periodically scans EC2 and stores the findings.

    It calls `scan` on the active node and `scan_from_standby` on the standby. `tick()` never blocks.
    """

    def __init__(
        self,
        service_id: str,
        interval: float,
        scan: Callable[[], Outcome],
        scan_from_standby: Callable[[], Outcome],
        log: Log,
        now: Callable[[], float] = time.monotonic,
        share: Callable[[float, float], float] = random.uniform,
    ) -> None:
        self._interface_id = service_id
        self._interval = interval
        self._scan = scan
        self._scan_from_standby = scan_from_standby
        self._log = log
        self._now = now
        self._share = share
        self._here: bool | None = None
        self._due = self._begun = 0.0
        self._is_requested = False
        self._switchover_since = math.inf
        self._settled_at = -math.inf  # from then on, EC2's reads show the result of the last switchover
        self._background: Background[Outcome] = Background()
        self._record = LatestFindings(interval)
        self._kinds: frozenset[str] = frozenset()
        self._published: list[str] | None = None  # None forces a write, as the file may be from an earlier daemon
        self._warnings = ("", "", "")
        self._unfit = ""
        self._deployed = _deployment()

    def tick(self, here: bool) -> None:
        """Start a scan if one is due, or collect its outcome. `here` is whether this node is active."""
        now = self._now()
        if here != self._here:
            self._here = here
            self._record = LatestFindings(self._interval)
            self._kinds = frozenset()
            self._due = now + self._delay(self._share(*(FIRST_ACTIVE_DELAY if here else FIRST_STANDBY_DELAY)))
            if self._unfit:  # a failover has brought the clients to an ENI that drops their packets
                self._due = now + MIN_DELAY_SECONDS
            self._publish_unfit("")
            self._publish_unserved(())
        if self._background.thread is None and (deployed := _deployment()) != self._deployed:
            # A playbook has run. The delay lets Pacemaker replace this daemon first if its parameters have changed.
            self._deployed, self._due = deployed, min(self._due, now + MIN_DELAY_SECONDS) if here else self._due
        self._note_switchover(here, now)
        outcome = self._background.take(here)
        if outcome is not None and self._begun < self._settled_at:
            self._due = now
        elif outcome is not None:
            self._handle_outcome(outcome, now)
        elif self._background.thread is None and self._is_due(here, now):
            self._is_requested, self._begun = False, now
            scan = self._scan if here else self._scan_from_standby
            self._background.begin(here, lambda: self._run(scan))
        self._publish(self._record.reasons(now))

    def run_now(self) -> None:
        """Request an early scan on the active node because client traffic has changed. Safe to call from any thread."""
        self._is_requested = True

    def _delay(self, fraction: float) -> float:
        """Return the seconds until the next scan for a fraction of the interval."""
        return max(self._interval * fraction, min(self._interval, MIN_DELAY_SECONDS))

    def _note_switchover(self, here: bool, now: float) -> None:
        """Invalidate scans during a switchover. It may be rolled back, and they would report the moved Elastic IP."""
        if not (here and any(Flag(self._interface_id, name).is_set() for name in (LEAVING, ARRIVING))):
            self._switchover_since = math.inf
            return
        self._switchover_since = min(self._switchover_since, now)
        if now - self._switchover_since < MAX_SWITCHOVER_SECONDS:
            self._settled_at = now + MIN_DELAY_SECONDS

    def _is_due(self, here: bool, now: float) -> bool:
        if now < self._settled_at:
            return False
        return now >= self._due or (here and self._is_requested and now >= self._begun + ON_DEMAND_SECONDS)

    def finds(self, kind: str) -> bool:
        """Return whether the last successful scan had a finding of this kind."""
        return kind in self._kinds

    def has_trouble(self) -> bool:
        """Return whether the last scan had an error or found an unfit ENI. A failover to this node would fail."""
        return bool(self._warnings[0] or self._unfit)

    def close(self) -> None:
        """Clear the stored findings and warnings."""
        self._publish([])
        self._publish_unserved(())
        self._publish_warnings(Outcome([]))
        self._publish_unfit("")

    def _run(self, scan: Callable[[], Outcome]) -> Outcome:
        try:
            with markers.exclusive(LOCK_FILE, MAX_TURN_WAIT_SECONDS):
                return scan()
        except Exception as error:  # an internal error is not drift
            return Outcome(None, f"{type(error).__name__}: {error}")

    def _handle_outcome(self, outcome: Outcome, now: float) -> None:
        has_changed = bool(outcome.repaired or outcome.unfit or (outcome.trouble and not self.has_trouble()))
        self._published = None  # retry a write that may have failed
        self._publish_warnings(outcome)
        if outcome.unfit or not outcome.trouble:  # a failed scan clears nothing
            self._publish_unfit(outcome.unfit)
        for reason in outcome.repaired:
            self._log("notice", action="check", repaired=drift.without_kinds(reason))
        if outcome.found is not None:
            self._publish_unserved(outcome.unserved)
            self._kinds = frozenset(finding.kind for finding in outcome.found)
            new, gone = self._record.take(outcome.found, now)
            for reason in new:
                self._log("warning", action="check", found=drift.without_kinds(reason))
            for reason in gone:
                self._log("notice", action="check", gone=drift.without_kinds(reason))
            has_changed = has_changed or bool(new or gone)
        is_answered = self._here and outcome.found is not None
        self._due = now + self._delay(RECHECK_DELAY if has_changed else ACTIVE_DELAY if is_answered else STANDBY_DELAY)

    def _publish(self, reasons: list[str]) -> None:
        if reasons == self._published:
            return
        try:
            findings.write(self._interface_id, reasons)
        except OSError as error:
            self._log("warning", action="check", reason=f"could not store the findings: {error}")
        self._published = list(reasons)

    def _publish_unserved(self, unserved: Iterable[subnets.Unserved]) -> None:
        with contextlib.suppress(OSError):  # the next scan retries
            subnets.write_unserved(self._interface_id, unserved)

    def _publish_unfit(self, reason: str) -> None:
        if reason and reason != self._unfit:
            self._log("warning", action="check", found=drift.without_kinds(reason))
        self._unfit = reason
        with contextlib.suppress(OSError):  # the next scan retries
            findings.write(self._interface_id, [reason] if reason else [], findings.UNREADY)

    def _publish_warnings(self, outcome: Outcome) -> None:
        """Log the problems that are not drift (errors, clock skew, permissions) and store them for `evernat status`."""
        warnings = (outcome.trouble, outcome.clock, outcome.lacking)
        for reason in warnings:
            if reason and reason not in self._warnings:
                self._log("warning", action="check", reason=reason)
        self._warnings = warnings
        for kind, reason in zip((findings.EC2_ERROR, findings.CLOCK_SKEW, PERMISSIONS_KIND), warnings):
            with contextlib.suppress(OSError):  # the problem is already logged
                findings.write(self._interface_id, [reason] if reason else [], kind)


def _deployment() -> tuple[int, bool]:
    """Return a value that changes when a playbook has run, or NAT64 is turned on or off."""
    return subnets.accepted_at(), nat64.is_on()
