# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide when the NAT64 translator is down, when to repair it, and when to switch over. Used by translator.py; no I/O.

Times are monotonic seconds.
"""

from __future__ import annotations

import math

from evernat.kernel.data_path import REPEATED_REPAIR_COUNT, CheckState
from evernat.state.nat64 import Health

CONFIRM_CHECKS = 3  # consecutive results that change the state. systemd restarts a crashed translator sooner.
MIN_REPAIR_SECONDS, MAX_REPAIR_SECONDS = 5.0, 60.0  # time between repairs that do not help; doubles with each one
# How long only the peer must work before a switchover. Its report of the same fault takes up to 10 s.
SWITCHOVER_SECONDS = 15.0
# After a switchover, this node attempts no other and requests no failback, because the fault may follow the traffic.
# The time doubles with each one, and starts over after MAX_HOLDDOWN_SECONDS without any.
MIN_HOLDDOWN_SECONDS, MAX_HOLDDOWN_SECONDS = 300.0, 86400.0


class Repairs:
    """The translator's health and the schedule of its repairs."""

    def __init__(self, health: Health) -> None:
        self.health = health
        self._contrary_checks = 0
        self._due, self._interval = -math.inf, MIN_REPAIR_SECONDS
        self._recent: list[int] = []

    def record_check(self, problem: str, now: float) -> bool:
        """Record the result of a check, which is "" for a success. Return whether a repair is due."""
        health = self.health
        self._contrary_checks = self._contrary_checks + 1 if bool(problem) != bool(health.problem) else 0
        if self._contrary_checks >= CONFIRM_CHECKS:
            self._contrary_checks, health.since = 0, now
            self._due, self._interval = now, MIN_REPAIR_SECONDS
        if not self._contrary_checks:
            health.problem = problem
        health.is_unstable = bool(CheckState("", self._recent).repeated(now))
        return bool(problem and health.problem) and now >= self._due

    def record_repair(self, now: float) -> None:
        self.health.repairs += 1
        self._recent = [*self._recent, int(now)][-REPEATED_REPAIR_COUNT:]
        self._due, self._interval = now + self._interval, min(2 * self._interval, MAX_REPAIR_SECONDS)


class Switchovers:
    """The schedule of one service's switchovers away from this node."""

    def __init__(self) -> None:
        self._useful_since = math.inf
        self._held_until, self._holddown = -math.inf, MIN_HOLDDOWN_SECONDS

    def is_held_down(self, now: float) -> bool:
        return now < self._held_until

    def is_due(self, is_useful: bool, now: float) -> bool:
        """Return whether to switch over. `is_useful`: this node is active, and only the peer's translator works."""
        self._useful_since = min(self._useful_since, now) if is_useful else math.inf
        return now - self._useful_since >= SWITCHOVER_SECONDS and not self.is_held_down(now)

    def postpone(self) -> None:
        """Wait another SWITCHOVER_SECONDS."""
        self._useful_since = math.inf

    def record_attempt(self, now: float) -> None:
        is_first = now - self._held_until > MAX_HOLDDOWN_SECONDS
        self._holddown = MIN_HOLDDOWN_SECONDS if is_first else min(2 * self._holddown, MAX_HOLDDOWN_SECONDS)
        self._held_until = now + self._holddown
