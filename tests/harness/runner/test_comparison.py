# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the report of a failed comparison."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.snapshots import comparison


def test_a_failure_shows_the_diff(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(comparison, "HERE", tmp_path)
    monkeypatch.delenv("EXPECTED_WRITE", raising=False)
    (tmp_path / "calls.txt").write_text("same\nold\n")
    comparison.compare("calls", "same\nold\n")
    with pytest.raises(pytest.fail.Exception) as caught:
        comparison.compare("calls", "same\nnew\n")
    assert str(caught.value).endswith("--- calls.txt\n+++ actual\n@@ -1,2 +1,2 @@\n same\n-old\n+new")
