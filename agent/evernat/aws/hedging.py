# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hedged EC2 requests: repeat an unanswered request on another connection, and use the first response.

A client cannot distinguish a slow request from a lost one. A short timeout would discard every response of a slow API,
and a long one would prolong the downtime after a single lost packet. Hedging handles both cases.
"""

from __future__ import annotations

import contextlib
import queue
import threading
import time
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from xml.etree.ElementTree import Element

    from evernat.aws.ec2 import Ec2

    Refresh = Callable[[Mapping[str, str], float], Mapping[str, str]]

HEDGE_SECONDS = (1.5, 15.0)  # the shortest and longest wait for a response before the request is repeated
MAX_OPEN_ATTEMPTS = 3  # of one call
LATENCY_FACTOR = 1.5  # a response is overdue after this multiple of the latest latency
LATENCY_VALID_SECONDS = 30.0  # an older measurement says nothing about the next call
# The caller wakes up every POLL_SECONDS. If that takes PAUSED_SECONDS, the node was paused.
POLL_SECONDS, PAUSED_SECONDS = 0.5, 2.5


class Unhedged(dict[str, str]):
    """The parameters of a call that is sent only once, because the caller must probe the peer before each attempt."""


class ApiHealth:
    """Statistics of the recent calls, which several clients may share.

    errors: the number of calls that were throttled, or whose request or response was lost.
    lost: the number of requests that may have taken effect without a response.
    """

    def __init__(self) -> None:
        self.errors = self.lost = 0
        self._latency = self._measured_at = 0.0

    @property
    def latency(self) -> float:
        """The duration of the latest call in seconds, or 0 if there was no recent call."""
        return self._latency if time.monotonic() - self._measured_at <= LATENCY_VALID_SECONDS else 0.0

    def overdue_after(self, minimum: float) -> float:
        """Return the seconds after which a response is overdue."""
        return max(minimum, LATENCY_FACTOR * self.latency)

    def record_latency(self, seconds: float) -> None:
        self._latency, self._measured_at = seconds, time.monotonic()

    def record_error(self, is_lost: bool) -> None:
        self.errors += 1
        self.lost += is_lost

    def record_abandoned(self) -> None:
        """Record an unanswered repetition. EC2 may carry it out, although it rejected the first request."""
        self.lost += 1


class _Attempt:
    """One request on its own connection."""

    outcome: Element | Exception

    def __init__(self, ec2: Ec2) -> None:
        self.ec2 = ec2
        self.sent_at = time.monotonic()
        self.is_aborted = False

    def abort(self) -> None:
        self.is_aborted = True
        self.ec2.server.retire()


class HedgedEc2:
    """A thread-safe replacement for `Ec2.ask`, for idempotent calls.

    ec2: the first connection. `connect` opens the others.
    refresh: returns the parameters for a repetition, given the seconds since the first attempt.
    is_wanted: is asked before each repetition, and before the caller's retry after an error. False cancels the call.
    """

    def __init__(
        self,
        ec2: Ec2,
        connect: Callable[[], Ec2],
        health: ApiHealth,
        delays: tuple[float, float] = HEDGE_SECONDS,
        refresh: Refresh = lambda parameters, _seconds: parameters,
        is_wanted: Callable[[], bool] = lambda: True,
    ) -> None:
        self.region = ec2.region
        self.clock_error = 0.0  # as in Ec2
        self._idle = [ec2]
        self._connect = connect
        self._health = health
        self._refresh = refresh
        self._is_wanted = is_wanted
        self._has_failed = False  # the latest call
        self._min_delay, self._max_delay = delays

    def ask(self, parameters: Mapping[str, str], timeout: float) -> Element:
        """Call an API action and return the first response. Raise ApiError."""
        if self._has_failed and not self._is_wanted():
            raise ApiError("Canceled", "the failed call is no longer needed")
        try:
            attempt = self._race(parameters, timeout)
            self.clock_error = attempt.ec2.clock_error
            self._idle.append(attempt.ec2)
            if isinstance(attempt.outcome, Exception):
                raise attempt.outcome
        except ApiError as error:
            self._has_failed = True
            if error.lost or error.busy:
                self._health.record_error(error.lost)
            raise
        self._has_failed = False
        self._health.record_latency(time.monotonic() - attempt.sent_at)
        return attempt.outcome

    def dry_run(self, parameters: Mapping[str, str], timeout: float) -> None:
        """Call `Ec2.dry_run`, without hedging."""
        ec2 = self._borrow()
        try:
            ec2.dry_run(parameters, timeout)
        finally:
            self._idle.append(ec2)

    def _borrow(self) -> Ec2:
        try:
            return self._idle.pop()
        except IndexError:
            return self._connect()

    def _race(self, parameters: Mapping[str, str], timeout: float) -> _Attempt:
        """Send the request, repeat it while it is overdue, and return the attempt that ends first.

        Only three attempts stay open, or they would all reach EC2 at the end of an outage: the first, the second for a
        slow EC2 that has lost the first, and the latest.
        """
        finished: queue.SimpleQueue[_Attempt] = queue.SimpleQueue()
        first = self._send(parameters, timeout, finished)
        attempts = [first]
        now, winner = first.sent_at, None
        end, delay = now + timeout, min(self._health.overdue_after(self._min_delay), self._max_delay)
        repeat_at = end if isinstance(parameters, Unhedged) else now + delay
        error = ApiError("Timeout", f"no answer from the EC2 endpoint within {timeout:.1f} s")
        while winner is None and now < end:
            if now >= repeat_at:
                if not self._is_wanted():
                    error = ApiError("Canceled", "the unanswered call is no longer needed")
                    break
                if len(attempts) == MAX_OPEN_ATTEMPTS:
                    attempts.pop().abort()
                attempts.append(self._send(self._refresh(parameters, now - first.sent_at), end - now, finished))
                repeat_at = now + max(delay, 2 * self._min_delay)
            with contextlib.suppress(queue.Empty):
                attempt = finished.get(timeout=min(POLL_SECONDS, repeat_at - now, end - now))
                winner = None if attempt.is_aborted else attempt
            before, now = now, time.monotonic()
            if now - before > PAUSED_SECONDS:
                winner = None
                error = ApiError("Timeout", "this node was paused during the call, so the response may be out of date")
                break
        for attempt in attempts:
            if attempt is not winner:
                attempt.abort()
        if winner is None:
            raise error
        if winner is not first:
            self._health.record_error(is_lost=True)
        elif len(attempts) > 1 and isinstance(first.outcome, Exception):
            self._health.record_abandoned()
        return winner

    def _send(self, parameters: Mapping[str, str], timeout: float, finished: queue.SimpleQueue[_Attempt]) -> _Attempt:
        attempt = _Attempt(self._borrow())

        def run() -> None:
            try:
                attempt.outcome = attempt.ec2.ask(parameters, timeout)
            except Exception as error:  # raised again in the caller's thread
                attempt.outcome = error
            finished.put(attempt)

        threading.Thread(target=run, daemon=True).start()
        return attempt
