# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a host remembers closed connections for less: what roles/router/files/ports.py decides."""

from __future__ import annotations

import runpy
from pathlib import Path
from unittest.mock import Mock

import pytest

PROGRAM = Path(__file__).parents[3] / "roles/router/files/ports.py"


@pytest.mark.parametrize(
    ("tracked", "now", "usual", "expected"),
    [
        (0, 120, 120, 120),
        (15_999, 120, 120, 120),
        (16_000, 120, 120, 55),
        (8_000, 55, 120, 55),  # it does not change its mind at each look
        (7_999, 55, 120, 120),
        (16_000, 30, 30, 30),  # a shorter time that somebody has set stays
        (100, 30, 30, 30),
    ],
)
def test_closed_connections_are_forgotten_sooner_while_there_are_many(
    tracked: int, now: int, usual: int, expected: int
) -> None:
    assert runpy.run_path(str(PROGRAM))["seconds_for"](tracked, now, usual) == expected


def test_the_hosts_own_time_comes_back_after_a_burst(tmp_path: Path) -> None:
    main, counts, seen = runpy.run_path(str(PROGRAM))["main"], [20_000, 20_000, 100], []
    closed, tracked, sweep = tmp_path / "nf_conntrack_tcp_timeout_time_wait", tmp_path / "nf_conntrack_count", Mock()
    closed.write_text("90")
    tracked.write_text("100")

    def next_look(seconds: float) -> None:
        seen.append((closed.read_text(), sweep.call_count))
        tracked.write_text(str(counts.pop(0)))

    main.__globals__.update(SWITCHES=str(tmp_path), sweep=sweep, time=Mock(sleep=next_look, process_time=float))
    with pytest.raises(IndexError):
        main()
    assert seen == [("90", 0), ("55", 1), ("55", 2), ("90", 2)]
