# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that throttled packets are summed, and cause a warning only if throttling persists."""

from __future__ import annotations

from pathlib import Path

import pytest

from evernat.kernel import ena_counters
from evernat.state import throttling


def link(packets: int, **throttled_packets: int) -> dict[str, int]:
    return {**dict.fromkeys(ena_counters.ALLOWANCES, 0), **throttled_packets, "packets": packets}


def lately(*readings: dict[int, dict[str, int]], every: float = throttling.INTERVAL_SECONDS) -> list[str]:
    """The limits that are told after these readings."""
    state, now = None, 1000.0
    for read in readings:
        now += every
        state = throttling.advance(state, read, now)
    return state.recent_limits(now) if state else []


def test_lasting_throttling_is_reported_and_a_burst_is_not() -> None:
    assert lately(*({2: link(n * 10**6, bw_in=n * 2000)} for n in range(5))) == ["bw_in"]
    assert lately(*({2: link(n * 10**6, bw_in=min(n, 2) * 9000)} for n in range(9))) == []


@pytest.mark.parametrize(
    ("throttled_packets", "told"),
    [
        pytest.param({"pps": 900, "bw_in": 900, "bw_out": 900}, [], id="less than 0.1 % of a million"),
        pytest.param({"pps": 1000, "bw_out": 1000}, ["bw_out", "pps"], id="0.1 %"),
        pytest.param({"linklocal": 59}, [], id="less than one a second"),
        pytest.param({"linklocal": 60}, ["linklocal"], id="few packets, of which each counts"),
    ],
)
def test_the_bound(throttled_packets: dict[str, int], told: list[str]) -> None:
    readings = [{2: link(n * 10**6, **{name: n * each for name, each in throttled_packets.items()})} for n in range(5)]
    assert lately(*readings) == told


def test_it_is_over_ten_minutes_later() -> None:
    readings = [{2: link(n * 10**6, bw_in=min(n, 5) * 2000)} for n in range(20)]
    assert lately(*readings[:13]) == ["bw_in"]
    assert lately(*readings) == []


def test_after_a_pause_of_the_watcher_the_rate_is_evaluated_per_minute() -> None:
    assert lately(*({2: link(0, pps=n * 200)} for n in range(4)), every=200) == ["pps"]
    assert lately(*({2: link(0, pps=n * 200)} for n in range(4)), every=300) == []
    assert lately(*({2: link(0, pps=n * 199)} for n in range(4)), every=200) == []
    assert lately(*({2: link(n * 10**6, pps=n * 1100)} for n in range(4)), every=200) == ["pps"]


def test_the_total_never_falls() -> None:
    """The interface comes with counters of its own, and leaves with them."""
    state = throttling.advance(None, {2: link(0, bw_in=7)}, 0.0)
    totals = []
    for read in (
        {2: link(0, bw_in=9), 5: link(0, bw_in=50_000)},
        {2: link(0, bw_in=9), 5: link(0, bw_in=50_001)},
        {2: link(0, bw_in=9)},
        {2: link(0, bw_in=1)},  # the driver began anew
    ):
        state = throttling.advance(state, read, 60.0)
        assert state
        totals.append(state.totals["bw_in"])
    assert totals == [9, 10, 10, 11]


def test_the_first_reading_has_all_since_the_boot_of_the_limits_that_the_driver_counts() -> None:
    state = throttling.advance(None, {2: {"packets": 90, "pps": 7}, 3: {"packets": 10, "pps": 1, "bw_in": 2}}, 0.0)
    assert (state.totals, state.recent_limits(0.0)) == ({"pps": 8, "bw_in": 2}, [])


def test_a_warning_expires_without_further_readings() -> None:
    state = throttling.State(180.0, {}, {}, {"pps": [60.0, 120.0, 180.0]})
    assert [state.recent_limits(now) for now in (180.0, 659.0, 661.0)] == [["pps"], ["pps"], []]


def test_a_limit_reached_long_ago_is_dropped() -> None:
    assert throttling.advance(throttling.State(60.0, {}, {}, {"pps": [60.0]}), {}, 661.0).reached == {}


def test_the_totals_stay_while_no_link_has_counters() -> None:
    state = throttling.advance(None, {5: link(100, pps=7)}, 0.0)
    assert throttling.advance(state, {}, 60.0).totals == state.totals


def test_a_state_that_cannot_be_written_or_read_is_none() -> None:
    Path(throttling.STATE_FILE).mkdir()
    throttling.save(throttling.State(0.0, {}, {}, {}))
    Path(throttling.STATE_FILE).rmdir()
    Path(throttling.STATE_FILE).write_text("null")
    assert throttling.load() is None
