# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how `lab/bench zones` reports its runs."""

from __future__ import annotations

from typing import Any

import pytest

from lab.benchmark.runs import POWER_CUT, SWITCHOVER
from lab.benchmark.zones import Run, told

GOOD: dict[str, Any] = {"own_ms": 4200, "flows_survived": 44, "flows": 44, "same_address": True}


def test_good_runs_have_figures_with_the_phases_and_no_failures() -> None:
    phases = [{"detection": 1.4, "routes": 0.1}, {"detection": 1.6, "routes": 0.3}]
    runs = [Run(POWER_CUT, number, "nat-a", **GOOD, phases=each) for number, each in enumerate(phases, 1)]
    found = told(runs, wanted=2, usual_ms=3900)
    assert found["failures"] == []
    figures = found["figures"]["power cut, 2 zones"]
    assert figures["outage_ms"] == {"n": 2, "median": 4200, "p95": 4200}
    assert figures["phases_s"] == {"detection": pytest.approx(1.5), "routes": pytest.approx(0.2)}


@pytest.mark.parametrize(
    ("fault", "change", "sentence"),
    [
        (POWER_CUT, {"own_ms": 4401}, "power cut, 2 zones: the median outage is 4401 ms, and should be 4400 at most"),
        (SWITCHOVER, {"own_ms": 101}, "switchover, 2 zones: the median outage is 101 ms, and should be 100 at most"),
        (SWITCHOVER, {"own_ms": 101, "zones": 3}, "3 zones: the median outage is 101 ms, and should be 100 at most"),
        (POWER_CUT, {"flows_survived": 43}, "43 of 44 connections alive"),
        (POWER_CUT, {"others_ms": 20}, "the others were out for 20 ms"),
        (POWER_CUT, {"same_address": False}, "power cut 1 of nat-a"),
        (POWER_CUT, {"error": "no host answers"}, "no host answers"),
    ],
)
def test_a_run_that_is_not_as_it_should_be_is_named(fault: str, change: dict[str, Any], sentence: str) -> None:
    found = told([Run(fault, 1, "nat-a", **{**GOOD, **change})], wanted=1, usual_ms=3900)
    assert any(sentence in failure for failure in found["failures"])


def test_missing_runs_are_reported() -> None:
    found = told([Run(POWER_CUT, 1, "nat-a", **GOOD)], wanted=2, usual_ms=3900)
    assert found["failures"] == ["power cut, 2 zones: 1 of 2 runs"]


def test_a_costly_third_az_is_reported() -> None:
    runs = [Run(POWER_CUT, 1, "nat-a", zones, **{**GOOD, "own_ms": own}) for zones, own in ((2, 3600), (3, 4101))]
    assert told(runs, wanted=1, usual_ms=3900)["failures"] == ["the third zone adds 501 ms, and should add 500 at most"]
