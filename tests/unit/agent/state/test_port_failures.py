# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the path from the kernel's counter insert_failed to the problem `crowded`."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from evernat.health import collector, troubles
from evernat.kernel import conntrack_stats, ena_counters
from evernat.state import port_failures
from evernat.watcher.checks import throttling
from tests.support.node.recorded import seen


@pytest.mark.parametrize(
    ("counts", "expected"),
    [
        pytest.param([5000, 5000], [], id="before the first reading"),
        pytest.param(range(0, 190, 19), [], id="occasional collisions"),
        pytest.param([7, *[107] * 8], [1, 2, 3, 4, 5], id="one burst"),
    ],
)
def test_port_exhaustion_is_reported_for_five_minutes(
    monkeypatch: pytest.MonkeyPatch, counts: list[int], expected: list[int]
) -> None:
    monkeypatch.setattr(ena_counters, "read", dict)
    monkeypatch.setattr(conntrack_stats, "capacity_warnings", list)
    found, reported = seen(), []
    for minute, count in enumerate(counts):
        monkeypatch.setattr(time, "monotonic", lambda minute=minute: 60.0 * minute)
        monkeypatch.setattr(conntrack_stats, "dropped", {"insert_failed": count}.copy)
        throttling.poll_counters()
        collector._read_connections(found)
        for problem in troubles.find_all([found]):
            assert (problem.kind, problem.remedy.split(",")[0]) == ("crowded", "reuse connections")
            reported.append(minute)
    assert reported == expected
    assert len(port_failures.load()) <= 6


@pytest.mark.parametrize("text", ["", "1", "[[1]]"])
def test_a_damaged_file_is_replaced(text: str) -> None:
    Path(port_failures.STATE_FILE).write_text(text)
    port_failures.record(3, 1.0)
    assert port_failures.load() == [(1.0, 3)]
