# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a node requests no failback while it is being changed, and that every request expires."""

from __future__ import annotations

import os
import time
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.state import change_marker, cutover
from evernat.watcher.failback import REQUEST_TIMEOUT_SECONDS, Failback


@pytest.fixture
def wanted_after() -> Any:
    """Return a function that advances the clock of a healthy home node and returns its attribute `wanted`."""
    attribute, clock = Mock(written=0), Mock(return_value=0.0)
    attribute.set = lambda verdict: setattr(attribute, "written", verdict.value)
    node = Mock(**{"is_maintained.return_value": False, "is_starting.return_value": True})
    failback = Failback(300, attribute, clock, is_maintained=node.is_maintained, is_starting=node.is_starting)

    def after(seconds: float, ready: bool = True, here: bool = False) -> int:
        clock.return_value += seconds
        failback.tick(here, not here, ready)
        if failback._query.thread:
            failback._query.thread.join()
            failback.tick(here, not here, ready)
        return attribute.written

    after.node = node
    after(0)
    return after


def test_failback_waits_for_the_end_of_a_change(wanted_after: Any) -> None:
    change_marker.begin()
    assert wanted_after(400) == 0
    change_marker.end()
    assert wanted_after(1) == 1


@pytest.mark.parametrize(("age", "wanted"), [(1500, 0), (1801, 1), (-86400, 1)])
def test_the_marker_of_a_killed_run_expires(wanted_after: Any, age: float, wanted: int) -> None:
    change_marker.begin()
    os.utime(change_marker.MARKER_FILE, (0, time.time() - age))
    assert wanted_after(400) == wanted


def test_a_request_expires_although_the_node_is_no_longer_ready(wanted_after: Any) -> None:
    assert wanted_after(300) == 1
    assert wanted_after(1, ready=False) == 1
    assert wanted_after(REQUEST_TIMEOUT_SECONDS, ready=False) == 0


def test_failback_waits_for_the_end_of_maintenance_mode(wanted_after: Any) -> None:
    is_maintained = wanted_after.node.is_maintained
    is_maintained.return_value = True
    assert not any(wanted_after(1) for _unused in range(399))
    assert is_maintained.call_count == 10
    is_maintained.return_value = False
    assert wanted_after(10) == 1


def test_failed_failbacks_back_off_until_one_succeeds(wanted_after: Any) -> None:
    for delay, fails in ((300, True), (600, True), (1200, True), (2400, True), (3600, False), (300, False)):
        assert [wanted_after(seconds) for seconds in (0, delay - 1, 1)] == [0, 0, 1]
        wanted_after.node.is_starting.return_value = fails
        assert [wanted_after(seconds, here=True) for seconds in (1, 30)] == [0, 0]


def test_failback_waits_for_a_cutover(wanted_after: Any) -> None:
    cutover.begin(["eipalloc-1"])
    assert wanted_after(400) == 0
    cutover.end()
    assert wanted_after(1) == 1
