# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The growth benchmark's table and goals."""

from __future__ import annotations

from lab.benchmark.growth import command
from lab.benchmark.growth.rows import Row, Sample

SAMPLES = [Sample(0.2, 40), Sample(0.9, 20), Sample(0.3, 30)]


def test_a_row_has_the_median_and_p95() -> None:
    assert command.table_line(Row("a", "b", SAMPLES), True) == "| a | b | 0.30 s, 0.90 s | 30 MiB, 40 MiB | 3 |"
    assert command.table_line(Row("a", "b", [Sample(4e-6, 9)]), False) == "| | b | 4.0 µs, 4.0 µs | 9 MiB, 9 MiB | 1 |"


def test_the_goals_apply_to_the_median() -> None:
    assert [*command.missed_goals(Row("a", "b", SAMPLES, 0.5, 32))] == []
    assert [*command.missed_goals(Row("a", "b", SAMPLES, 0.25, 28))] == [
        "a, b: 0.30 s, but the goal is under 0.25 s",
        "a, b: 30 MiB, but the goal is under 28 MiB",
    ]
