# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which traffic triggers a diagnosis, with random histories of busy, idle, scanning and blocked clients."""

from __future__ import annotations

import random
from collections.abc import Callable

import pytest

from evernat.watcher.checks import forwarding
from evernat.watcher.checks.forwarding import TrafficBaseline

EVERY = int(forwarding.SAMPLE_SECONDS)
MINUTE, HOUR = 60, 3600
DAY, WEEK = 24 * HOUR, 7 * 24 * HOUR
Clients = Callable[[int], tuple[float, float]]  # by the second: connections in a second, and the share that is answered


def looks(clients: Clients, seconds: int, seed: int = 1) -> list[int]:
    """The seconds at which there was a reason to look."""
    dice, habit, found = random.Random(seed), TrafficBaseline(), []
    asked = answered = 0
    for now in range(0, seconds, EVERY):
        rate, share = clients(now)
        new = _poisson(dice, rate * EVERY)
        asked += new
        answered += sum(dice.random() < share for _unused in range(new))
        if habit.take(f"asked={asked} left={asked} answered={answered}", float(now)):
            found.append(now)
    return found


def _poisson(dice: random.Random, mean: float) -> int:
    if mean > 50:
        return max(0, round(dice.gauss(mean, mean**0.5)))
    count, left = 0, dice.expovariate(1.0)
    while left < mean:
        count, left = count + 1, left + dice.expovariate(1.0)
    return count


def day(now: int) -> bool:
    return 8 <= now % DAY / HOUR < 18


def weekday(now: int) -> bool:
    return now % WEEK < 5 * DAY


# By their names: how often somebody asks in vain who keeps packets back. An API call or five each time, and no trouble.
CALM: dict[str, tuple[Clients, int, int]] = {
    "a steady crowd": (lambda now: (20.0, 0.97), DAY, 2),
    "a busy day, and the night": (lambda now: (5.0 if day(now) else 0.0, 0.97), 3 * DAY, 4),
    "weekends": (lambda now: (2.0 if day(now) and weekday(now) else 0.0, 0.97), 2 * WEEK, 12),
    "one client with a connection a minute": (lambda now: (1 / MINUTE, 1.0), DAY, 6),
    "a cron job each hour": (lambda now: (10.0 if now % HOUR < 20 else 0.0, 1.0), DAY, 24),
    "clients that ask dead servers": (lambda now: (5.0, 0.2), DAY, 20),
    "a deployment of ten minutes": (lambda now: (0.0 if 5 * HOUR < now < 5 * HOUR + 600 else 5.0, 0.97), 8 * HOUR, 2),
    "a port scan of an hour": (lambda now: (100.0, 0.02) if HOUR < now < 2 * HOUR else (5.0, 0.97), 4 * HOUR, 8),
}


@pytest.mark.parametrize("name", CALM)
def test_healthy_clients_cause_few_checks(name: str) -> None:
    clients, seconds, most = CALM[name]
    found = looks(clients, seconds)
    assert len(found) <= most, [f"{now / HOUR:.2f} h" for now in found]


@pytest.mark.parametrize(
    ("before", "after", "seconds"),
    [
        pytest.param((5.0, 0.97), (0.0, 0.0), 20, id="nothing comes any more"),
        pytest.param((0.2, 0.97), (0.0, 0.0), 70, id="of few clients"),
        pytest.param((5.0, 0.97), (5.0, 0.5), 30, id="half of the connections get no answer"),
        pytest.param((5.0, 0.97), (15.0, 0.2), 20, id="and are tried again"),
        pytest.param((1.0, 0.97), (1.0, 0.4), 60, id="the same of few clients"),
        pytest.param((5.0, 0.4), (5.0, 0.2), 40, id="where many servers are dead anyway"),
    ],
)
def test_a_block_in_aws_causes_an_immediate_check(
    before: tuple[float, float], after: tuple[float, float], seconds: int
) -> None:
    def clients(now: int) -> tuple[float, float]:
        return before if now < HOUR else after

    for seed in range(20):
        assert any(HOUR <= now <= HOUR + seconds for now in looks(clients, HOUR + 5 * MINUTE, seed)), seed


def test_one_connection_without_an_answer_is_chance_and_many_after_a_pause_are_not() -> None:
    habit, readings = TrafficBaseline(), [(0, 0, 0), (10, 1, 1), (20, 2, 2), (30, 3, 2), (100, 4, 2), (110, 54, 2)]
    said = [habit.take(f"asked={asked} left=0 answered={answered}", now) for now, asked, answered in readings]
    assert said == [False] * 5 + [True]


def test_reloaded_rules_count_from_zero() -> None:
    habit = TrafficBaseline()
    for number, (asked, answered) in enumerate([(0, 0), (900, 900), (950, 950), (20, 20), (60, 60), (100, 100)]):
        assert not habit.take(f"asked={asked} left=0 answered={answered}", number * 10.0)
        assert not habit.is_low
    assert not habit.take("", 60.0)
    assert not habit.take("asked=100 left=0 answered=100", 70.0)


@pytest.mark.parametrize("is_anew", [False, True])
def test_clients_that_have_just_become_busy_are_missed_whatever_was_long_ago(is_anew: bool) -> None:
    """Before them: a quiet day, or other rules with counters of their own."""
    habit, first = TrafficBaseline(), 0 if is_anew else 9000
    habit.take("asked=9000 left=0 answered=9000", DAY - EVERY if is_anew else 0)
    counts = [first + count for count in (1, 50, 100, 100, 100)]
    said = [habit.take(f"asked={n} left=0 answered={n}", DAY + EVERY * place) for place, n in enumerate(counts)]
    assert said == [False, False, False, True, False]
