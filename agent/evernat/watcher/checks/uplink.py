# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fail over if the active node's path to the internet ("uplink") has failed and the standby is better.

The active node has failed if forwarding.py has diagnosed that clients get no replies, or if it reaches none of the
optional `path_targets`. The nodes then agree through the Pacemaker node attribute `path`:

1. The active node reports FAILING or LOST, and records the failure (state/path_failure.py). To save time, it reports
   FAILING while the first trace still runs. That alone records and moves nothing.
2. The standby reports GOOD if standby_path.py finds no objection. With such a record, it first waits (RetryWait).
3. The active node confirms that it still fails, and releases the service. To a standby with a record, it does so only
   while no client gets replies.

An outage that the standby can see thus causes no failover, and a check that fails while clients work causes one. An
outage that follows the traffic causes fewer and fewer.
Without `path_targets`, a healthy cluster sends no probes and has no such attribute.
"""

from __future__ import annotations

import math
import time

from evernat.kernel import netconfig
from evernat.state import cutover, path_failure
from evernat.util.background import Background
from evernat.watcher.checks.forwarding import NORMAL, OUTAGE, SILENT, SUSPECTED
from evernat.watcher.decision import Verdict

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.util.log import Log
    from evernat.watcher.attributes import Attribute
    from evernat.watcher.checks.uplink_node import UplinkNode
    from evernat.watcher.tcp_probe import TcpProbe


LOST, GOOD, UNKNOWN, FAILING = 0, 1, 2, 3  # uplink states, as stored in the node attribute
STATE_REASONS = {
    LOST: "the internet is no longer reachable",
    GOOD: "the internet is reachable",
    UNKNOWN: "the internet has not been reachable, or not for long enough",
    FAILING: "this node's path is failing: the standby checks whether its own is better",
}
NO_TARGET_REASON = "none of the path targets responds"
STAYS_WARNING = (
    "this node's path fails, but it stays active: the standby has an earlier path failure (path-failed), so it takes"
    " over only if no client can connect. If the standby works, switch over with evernat move"
)

# Warnings for an uplink that has never worked, keyed by whether this node is active.
NEVER_REACHED_WARNINGS = {
    True: "no target has answered from the ENI's address yet",
    False: "no target has answered over the primary link yet, or the EC2 endpoint does not: until both do, the peer"
    " keeps the ENI",
}

INTERVAL_SECONDS = 2.0  # seconds between the starts of two rounds
URGENT_SECONDS = 0.5  # the same without `path_targets`, while the active node waits for the standby's first check
URGENT_PERIOD_SECONDS = 10.0  # the longest time for that, from the first sign of the failure
# The least time from that sign to a release. Two traces take longer, unless this node rejects their packets.
MIN_FAILURE_SECONDS = 6.5
FAILING_ROUNDS = 2  # consecutive failures before the active node reports FAILING, so that the standby is ready in time
# An outage that affects both nodes must cause no failover. The standby therefore stops reporting GOOD long before the
# active node would release the ENI, and is slow to report GOOD again.
LOST_ROUNDS = 5  # consecutive failures before the active node reports LOST
GOOD_ROUNDS = 5  # consecutive successes before the standby reports GOOD
RELEASE_SECONDS = 30.0  # the longest time for which a releasing node stays barred, if its peer does not take over
MAX_RETRY_SECONDS = 600.0  # a release that moved nothing is repeated at doubling intervals, up to this one
RETRY_WAIT_SECONDS = 60.0  # a node that has failed is tried again after this long, which doubles in the same way
# Time between the standby's checks, and between the traces that may clear a record. It is a quarter of the time for
# which they have been repeated, within these limits.
MIN_RECHECK_SECONDS, MAX_RECHECK_SECONDS = 4.0, 20.0


class UplinkState:
    """One node's internet access, derived from the probe rounds. Times are monotonic seconds.

    holddown: the minimum number of seconds for which the node keeps the ENI after taking it, unless a failure of
        client traffic has been diagnosed.
    """

    def __init__(self, holddown: float) -> None:
        self.value: int | None = None  # None before the first round, which leaves the attribute unchanged
        self._holddown = holddown
        self._here: bool | None = None
        self._since = 0.0
        self._good = self._bad = 0  # consecutive successful and failed rounds
        self._was_good = False
        self._given_up_at = self._barred_until = -math.inf
        self._release_interval = RELEASE_SECONDS

    def place(self, here: bool, now: float) -> None:
        """Record whether the ENI is on this node. A change resets the state, because the probes take another path."""
        if here != self._here:
            self._here, self._since = here, now
            self._good = self._bad = 0
            self._was_good = False
            self.value = None

    def count(self, answered: bool) -> None:
        """Record one round. `answered` is whether any target responded."""
        self._good, self._bad = (self._good + 1, 0) if answered else (0, self._bad + 1)
        self._was_good = self._was_good or answered
        if self._good >= (1 if self._here else GOOD_ROUNDS):
            self.value = GOOD
        elif self._bad >= (LOST_ROUNDS if self._here else 1):
            self.value = LOST if self._was_good else UNKNOWN
        elif self.value is None:
            self.value = UNKNOWN

    @property
    def is_mute(self) -> bool:
        """Whether the current uplink has never worked and has failed often enough for a warning."""
        return not self._was_good and self._bad >= LOST_ROUNDS

    @property
    def is_failing(self) -> bool:
        return self._bad >= FAILING_ROUNDS

    def may_give_up(self, now: float, is_diagnosed: bool = False) -> bool:
        """Return whether this node should release the ENI, provided that the peer is better."""
        has_lost_targets = self._bad >= LOST_ROUNDS and now - self._since >= self._holddown
        may_retry = now - self._given_up_at >= self._release_interval
        return bool(self._here) and (is_diagnosed or has_lost_targets) and may_retry

    def give_up(self, now: float) -> None:
        """Start releasing the ENI. If it is still here after RELEASE_SECONDS, the hold-down restarts from then."""
        self._given_up_at = now
        self._since = self._barred_until = now + RELEASE_SECONDS
        self._release_interval = min(2 * self._release_interval, MAX_RETRY_SECONDS)

    def end_release(self) -> None:
        """Lift the bar, because the peer has taken over. It would undo a switchover back, and delay a failover."""
        self._barred_until = -math.inf

    def recover(self) -> None:
        """End the backoff between releases, because traffic passes again."""
        self._release_interval = RELEASE_SECONDS

    def is_giving_up(self, now: float) -> bool:
        return now < self._barred_until


class Round:
    """The result of one round.

    answered: a target responded. None without targets.
    has_failed: this node has a record of a path failure.
    releases: the active node still fails, and the standby is better.
    stays: the active node keeps the service, because the standby has such a record.
    is_asked: the standby's peer reports a failure.
    objection: why the standby should not take over, or "" if it should. None if this round did not check that.
    trouble: an internal error, which counts as a failed round.
    """

    def __init__(self, answered: bool | None, has_failed: bool, trouble: str = "") -> None:
        self.answered = answered
        self.has_failed = has_failed
        self.releases = self.stays = self.is_asked = False
        self.objection: str | None = None
        self.trouble = trouble


class Prober:
    """Probe of the targets. Blocks for half a second per unresponsive one."""

    def __init__(self, mac: str, ip: str, targets: Sequence[TcpProbe], endpoint: TcpProbe) -> None:
        self._mac = mac
        self._ip = ip
        self._targets = targets
        self._endpoint = endpoint  # a standby that cannot reach the EC2 endpoint could not take the ENI

    def ask(self, here: bool) -> bool:
        """Return whether any target responds: to the NAT address if this node is active, else to the primary one."""
        source = self._ip if here else self._primary()
        if source is None:
            return False
        for server in (*self._targets, self._endpoint):
            server.refresh()
        return any(server.answers(source) for server in self._targets) and (here or self._endpoint.is_reachable())

    def _primary(self) -> str | None:
        try:
            found = netconfig.read_primary(self._mac)
        except OSError:
            return None
        return None if found is None else found.ip


class Recheck:
    """The schedule of a costly check that is repeated while a failure lasts."""

    def __init__(self) -> None:
        self._first, self._due = math.inf, -math.inf

    def begin_if_due(self, now: float) -> bool:
        if now < self._due:
            return False
        self._first = min(self._first, now)
        self._due = now + min(max(MIN_RECHECK_SECONDS, (now - self._first) / 4), MAX_RECHECK_SECONDS)
        return True


class RetryWait:
    """When a standby with a record of a path failure may take over again. Only traffic shows whether it has recovered.

    The wait begins when the node stops being active, or when the watcher starts. It doubles with each failed attempt.
    """

    def __init__(self, now: float) -> None:
        self._since = now
        self._seconds = RETRY_WAIT_SECONDS
        self._is_offered = False

    def is_due(self, now: float) -> bool:
        return now - self._since >= self._seconds

    def reset(self) -> None:
        """End the doubling, because traffic passes on this node."""
        self._seconds = RETRY_WAIT_SECONDS
        self._is_offered = False

    def record_offer(self) -> None:
        self._is_offered = True

    def record_stop(self, now: float) -> None:
        """Record that this node is no longer active."""
        self._since = now
        if self._is_offered:
            self._seconds = min(2 * self._seconds, MAX_RETRY_SECONDS)
        self._is_offered = False


class UplinkCheck:
    """Watcher component that publishes `path`, keeps the record and releases the service. `tick()` never blocks.

    ask: `Prober.ask`, or None without targets.
    fails_over: whether a diagnosis causes a failover. It is recorded in any case.
    """

    def __init__(
        self,
        health: UplinkState,
        ask: Callable[[bool], bool] | None,
        node: UplinkNode,
        attribute: Attribute,
        log: Log,
        now: Callable[[], float] = time.monotonic,
        fails_over: bool = True,
    ) -> None:
        self.attribute = attribute
        self._health = health
        self._ask = ask
        self._node = node
        self._log = log
        self._now = now
        self._fails_over = fails_over
        self._here: bool | None = None
        self._diagnosis = ""
        self._stage = NORMAL
        self._failing_since = math.inf  # when a trace first raised a suspicion or gave a diagnosis
        self._due = 0.0
        self._background: Background[Round] = Background()
        self._last: Round | None = None  # since this node became active or standby
        self._objection: str | None = None
        self._recheck = Recheck()
        self._retry_wait = RetryWait(now())
        self._has_published = False
        self._has_logged_stay = False  # during the current failure
        self._last_warning = ""

    @property
    def may_fail_back(self) -> bool:
        return self._last is not None and not self._last.has_failed and self._health.value != LOST

    def tick(self, here: bool, diagnosis: str = "", peer_is_active: bool = False, stage: str = NORMAL) -> bool:
        """Return whether this node is releasing the service or has just done so.

        diagnosis: why the active node's clients get no replies, or "".
        stage: how far that failure has got, as defined in forwarding.py.
        """
        now = self._now()
        self._health.place(here, now)
        if peer_is_active and not here:
            self._health.end_release()
        if self._here and not here:
            self._retry_wait.record_stop(now)
        if here != self._here:
            self._here, self._last, self._objection, self._recheck = here, None, None, Recheck()
            self._has_logged_stay = False
        if diagnosis != self._diagnosis:  # record it before an operator can react to it
            self._diagnosis, self._due, self._recheck = diagnosis, now, Recheck()
        self._set_stage(stage, now)
        result = self._background.take(here)
        if result is not None:
            self._handle_round(here, result, now)
        if self._background.thread is None and now >= self._due:
            self._due = now + self._interval(now)
            self._background.begin(here, lambda: self._run(here))
        self.attribute.tick()
        return self._health.is_giving_up(now)

    def _set_stage(self, stage: str, now: float) -> None:
        if stage == SUSPECTED and self._stage != SUSPECTED and not self._ask:
            self._due = now
        self._stage = stage
        is_failing = self._is_diagnosed or self._is_suspected
        self._failing_since = min(self._failing_since, now) if is_failing else math.inf

    def _interval(self, now: float) -> float:
        """Return the seconds until the next round. With targets, the rounds also measure the length of a failure."""
        is_urgent = self._failing_since <= now < self._failing_since + URGENT_PERIOD_SECONDS
        return URGENT_SECONDS if is_urgent and not self._ask else INTERVAL_SECONDS

    def _run(self, here: bool) -> Round:
        try:
            result = Round(self._ask(here) if self._ask else None, bool(path_failure.read(self._node.service_id)))
            if here:
                self._check_active(result)
            elif self._ask or self._fails_over:
                self._check_standby(result)
        except Exception as error:  # a standby that cannot probe must not stay GOOD
            has_failed = bool(path_failure.read(self._node.service_id))
            return Round(False if self._ask else None, has_failed, f"{type(error).__name__}: {error}")
        return result

    def _check_active(self, result: Round) -> None:
        diagnosis, lacks_targets = self._diagnosis, result.answered is False
        if not (diagnosis or lacks_targets):
            if result.has_failed and self._stage != SUSPECTED and self._has_recovered(result):
                path_failure.clear(self._node.service_id)
                result.has_failed = False
                self._log("notice", action="path", reason="client traffic passes on this node again")
            return
        # During a cutover, a switchover or a partition, the Elastic IP may be elsewhere. That is not this node's fault.
        if cutover.pending() or not self._node.has_standby():
            return
        if diagnosis:  # before the second trace, during which an operator may already switch over
            self._record_failure(result, diagnosis)
        self._decide_release(result, lacks_targets)
        if result.releases or self._health.value == LOST:
            self._record_failure(result, NO_TARGET_REASON)

    def _record_failure(self, result: Round, reason: str) -> None:
        if not result.has_failed:
            path_failure.record(self._node.service_id, reason)
            result.has_failed = True

    def _has_recovered(self, result: Round) -> bool:
        now = self._now()
        if self._health.is_giving_up(now) or cutover.awaits_address() or not self._recheck.begin_if_due(now):
            return False
        found = self._node.trace()
        return bool(result.answered) if found is None else not found

    def _decide_release(self, result: Round, lacks_targets: bool) -> None:
        node, now = self._node, self._now()
        is_confirmed = lacks_targets and self._health.may_give_up(now)
        needs_trace = self._is_diagnosed and self._health.may_give_up(now, is_diagnosed=True)
        has_asked = self.attribute.settled in (LOST, FAILING)
        if not ((is_confirmed or needs_trace) and has_asked and node.peer_state() == GOOD) or node.is_maintained():
            return
        if self._stage != OUTAGE and node.has_peer_failed():
            result.stays = self._stage != SILENT  # which is about to become an outage
            return
        result.releases = is_confirmed or self._confirm_diagnosis()

    def _confirm_diagnosis(self) -> bool:
        """Trace again after the standby's check, because the diagnosis may be from a shared outage that has ended."""
        node = self._node
        if not node.trace() or self._now() - self._failing_since < MIN_FAILURE_SECONDS:
            return False
        return node.peer_state() == GOOD and node.has_standby()

    @property
    def _is_diagnosed(self) -> bool:
        return self._fails_over and bool(self._diagnosis)

    @property
    def _is_suspected(self) -> bool:
        return self._fails_over and self._stage == SUSPECTED

    def _check_standby(self, result: Round) -> None:
        peer_state = self._node.peer_state()
        result.is_asked = peer_state in (LOST, FAILING)
        if not result.is_asked or result.answered is False:
            return
        if result.has_failed and not self._retry_wait.is_due(self._now()):
            result.objection = "client traffic failed on this node, and has not passed here since"
        elif self._last and self._last.is_asked and self._recheck.begin_if_due(self._now()):
            result.objection = self._node.objection(is_traced=peer_state != LOST)

    def _handle_round(self, here: bool, result: Round, now: float) -> None:
        if result.is_asked and not (self._last and self._last.is_asked):
            self._due, self._recheck = now, Recheck()  # this round only withdraws GOOD, because the check may be slow
        if not result.is_asked or result.objection is not None:
            self._objection = result.objection
        self._last = result
        if result.answered is not None:
            self._health.count(result.answered)
        if here and not result.has_failed:
            self._health.recover()
            self._retry_wait.reset()
        if result.has_failed and result.objection == "":
            self._retry_wait.record_offer()
        value = self._active_state() if here else self._standby_state(result)
        if value is not None:
            self._has_published = True
            self.attribute.set(Verdict(value, STATE_REASONS[value]))
        elif self._has_published:
            self.attribute.set(Verdict(UNKNOWN, "this node neither requests nor offers a failover"))
        objection = self._objection and f"the peer's path fails, but this node does not take over: {self._objection}"
        self._warn_once(result.trouble or objection or (NEVER_REACHED_WARNINGS[here] if self._health.is_mute else ""))
        self._log_stay_once(result)
        if result.releases and self._health.may_give_up(now, self._is_diagnosed):
            self._health.give_up(now)
            # tests/faults/faults.yml matches this message in the journal.
            self._log("warning", action="path", reason="only the peer reaches the internet: this node releases the ENI")

    def _log_stay_once(self, result: Round) -> None:
        if result.stays and not self._has_logged_stay:
            self._has_logged_stay = True
            self._log("warning", action="path", reason=STAYS_WARNING)
        elif not (result.has_failed or self._health.is_failing):
            self._has_logged_stay = False

    def _active_state(self) -> int | None:
        is_failing = self._is_diagnosed or self._is_suspected or self._health.is_failing
        return FAILING if is_failing and self._health.value != LOST else self._health.value

    def _standby_state(self, result: Round) -> int | None:
        if self._health.value in (LOST, UNKNOWN):
            return self._health.value
        if result.is_asked:
            return GOOD if self._objection == "" else None
        return None if result.has_failed else self._health.value

    def _warn_once(self, reason: str) -> None:
        """Log a warning unless the previous round had the same one."""
        if reason and reason != self._last_warning:
            self._log("warning", action="path", reason=reason)
        self._last_warning = reason
