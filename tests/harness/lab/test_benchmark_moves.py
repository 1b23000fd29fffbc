# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the failure criteria of `lab/bench moves`."""

from __future__ import annotations

import json
from dataclasses import replace

from lab.benchmark.moves import summed
from lab.benchmark.runs import POWER_CUT, SWITCHOVER, Run
from lab.takeover import failed_starts_in

GOOD = Run("moves1", SWITCHOVER, 1, "2026-01-01", outage_ms=3300, flows_survived=22, flows=22, moved=True)
CUT = replace(GOOD, fault=POWER_CUT, outage_ms=7000)


def test_moves_without_a_failed_start_or_a_dead_connection_are_as_they_should_be() -> None:
    result = summed([GOOD, CUT], 1)
    assert result["failures"] == []
    assert result["figures"][POWER_CUT]["outage_ms"]["median"] == 7000


def test_each_kind_of_trouble_is_named() -> None:
    bad = [replace(GOOD, failed_starts=1), replace(CUT, flows_survived=21), replace(CUT, moved=False)]
    result = summed([*bad, replace(GOOD, error="no answer after 600 s", outage_ms=None)], 2)
    assert len(result["failures"]) == 5
    assert "1 failed starts" in result["failures"][0]
    assert "21 of 22" in result["failures"][1]
    assert "no move" in result["failures"][2]
    assert "no answer after 600 s" in result["failures"][3]
    assert result["failures"][4] == f"{SWITCHOVER}: 1 of 2 runs"


def test_a_start_that_failed_is_known_by_pacemakers_word() -> None:
    texts = {
        1.0: "Result of start operation for eni on nat-b: error (too early to count)",
        2.0: "Result of start operation for eni on nat-b: ok",
        3.0: "Result of start operation for eni on nat-b: error (no link came)",
        4.0: "Result of stop operation for eni on nat-b: error",
        5.0: "Result of start operation for eni on nat-a: Timed Out after 180s",
    }
    lines = [json.dumps({"__MONOTONIC_TIMESTAMP": f"{at * 1e6:.0f}", "MESSAGE": text}) for at, text in texts.items()]
    assert failed_starts_in(lines, since=1.5) == ["error (no link came)", "Timed Out after 180s"]
