# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the failure criteria of `lab/bench planned`."""

from __future__ import annotations

from dataclasses import replace

from lab.benchmark.planned import Planned, told

GOOD = Planned("switchover", 1, 60.0, moves=1, outage_ms=1300, lost=130, flows_survived=22, flows=22)


def test_one_move_and_every_connection_alive_is_as_it_should_be() -> None:
    result = told([GOOD, replace(GOOD, playbook="upgrade", outage_ms=1500)], [])
    assert result["failures"] == []
    assert result["figures"]["switchover"]["outage_ms"] == {"n": 1, "median": 1300, "p95": 1300}
    assert result["figures"]["upgrade"]["flows_survived"] == 22


def test_a_second_move_and_a_dead_connection_are_named() -> None:
    result = told([replace(GOOD, moves=2), replace(GOOD, playbook="upgrade", number=7, flows_survived=21)], [])
    assert result["failures"] == [
        "switchover 1: 2 moves, 22 of 22 connections alive",
        "upgrade 7: 1 moves, 21 of 22 connections alive",
    ]


def test_a_playbook_that_failed_is_named_beside_the_others() -> None:
    result = told([GOOD, replace(GOOD, playbook="upgrade")], ["upgrade 2: ended with rc 2"])
    assert result["failures"] == ["upgrade 2: ended with rc 2"]
