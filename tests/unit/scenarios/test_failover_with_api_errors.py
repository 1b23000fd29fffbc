# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a partition between AZs during EC2 API errors, which are likely then because all customers call at once.

No node may take a service from an active peer, at any error rate. Without the rule that prevents it, this happened in 6
of 10 partitions of 40 s with 7 of 10 calls throttled.
"""

from __future__ import annotations

import random
import statistics

import pytest
from stale_ec2 import PLACES, TROUBLES, A, B

from . import two_zones

SECONDS = 25.0  # of a cut: the first claim, its renewals, and the other host's question at its end
SEEDS = range(12)


def play(monkeypatch: pytest.MonkeyPatch, loses: bool, share: float, seed: int, *kinds: str) -> two_zones.Pair:
    pair = two_zones.pair(monkeypatch, 1.0, random.Random(seed), errors=share, kinds=kinds)
    pair.CUT = 2.0
    pair.play(loses, pair.CUT + (100.0 if loses else SECONDS), ends_once_taken=True)
    return pair


@pytest.mark.parametrize("share", [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9])
def test_no_host_takes_what_is_served_while_ec2_throttles(monkeypatch: pytest.MonkeyPatch, share: float) -> None:
    for seed in SEEDS:
        pair = play(monkeypatch, False, share, seed, "throttled")
        assert (pair.taken_after, pair.given_up, pair.ec2.state["place"]) == (None, [], PLACES[A]), f"seed {seed}"


@pytest.mark.parametrize("kind", TROUBLES[1:])
@pytest.mark.parametrize("share", [0.2, 0.5])
def test_nor_while_calls_and_answers_are_lost(monkeypatch: pytest.MonkeyPatch, share: float, kind: str) -> None:
    for seed in SEEDS:
        pair = play(monkeypatch, False, share, seed, kind, "throttled")
        assert (pair.taken_after, pair.ec2.state["place"]) == (None, PLACES[A]), f"seed {seed}"


@pytest.mark.parametrize(("share", "median"), [(0.0, 3), (0.2, 7), (0.5, 12), (0.8, 35)])
def test_a_host_that_is_lost_is_replaced_all_the_same(
    monkeypatch: pytest.MonkeyPatch, share: float, median: float
) -> None:
    pairs = [play(monkeypatch, True, share, seed, "throttled") for seed in SEEDS]
    assert statistics.median(pair.taken_after or 999.0 for pair in pairs) < median
    assert all(pair.ec2.state["place"] == PLACES[B] for pair in pairs if pair.taken_after)
