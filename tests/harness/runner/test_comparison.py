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


def test_a_variant_changes_only_with_its_differences_from_the_base(tmp_path, monkeypatch):
    monkeypatch.setattr(comparison, "HERE", tmp_path)
    monkeypatch.setattr(comparison, "BASES", {"variant": "base"})
    monkeypatch.setenv("EXPECTED_WRITE", "1")
    comparison.compare("base", "== play\none\ntwo\nthree\n")
    comparison.compare("variant", "== play\none\ntwo\nother\n")
    assert (tmp_path / "variant.diff").read_text() == "--- base.txt\n@@ == play\n two\n-three\n+other\n"

    comparison.compare("base", "== play\nwait\none\ntwo\nthree\n")
    monkeypatch.delenv("EXPECTED_WRITE")
    comparison.compare("variant", "== play\nwait\none\ntwo\nother\n")
    with pytest.raises(pytest.fail.Exception, match="-wait"):
        comparison.compare("variant", "== play\none\ntwo\nother\n")
