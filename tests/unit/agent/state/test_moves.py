# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the failover history that `evernat status` shows."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from evernat.state import directory, moves


def test_everybody_may_read_them_from_the_first_one_on(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    file = tmp_path / "evernat" / "moves"
    monkeypatch.setattr(directory, "PATH", str(file.parent))
    monkeypatch.setattr(moves, "HISTORY_FILE", str(file))
    before = os.umask(0o077)
    try:
        moves.record({"seconds": 1.5})
    finally:
        os.umask(before)
    assert [path.stat().st_mode & 0o777 for path in (file.parent, file)] == [0o755, 0o644]


def test_lines_that_are_no_moves_are_left_out() -> None:
    Path(moves.HISTORY_FILE).write_text('{"number": 7}\n[8]\n{"seconds": 2}\n')
    moves.record({})
    assert moves.read() == [{"number": 7}, {"number": 8}]


def test_a_move_that_cannot_be_written_down_fails_no_start() -> None:
    Path(f"{moves.HISTORY_FILE}.new").mkdir()
    moves.record({})
    assert moves.read() == []
