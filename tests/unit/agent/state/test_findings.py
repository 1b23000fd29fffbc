# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the files that pass drift findings to the monitors. test_corrupt_state_files.py covers corrupt ones."""

from __future__ import annotations

from pathlib import Path

import pytest

from evernat.state import findings


def test_root_alone_reads_them_also_after_a_writer_was_killed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(findings, "FINDINGS_FILE", f"{tmp_path}/{{}}.{{}}")
    (tmp_path / "eni-1.drift.new").write_text("half")
    findings.write("eni-1", ["a route", "a group"])
    findings.write("eni-1", ["no packet passes", "its remedy"], findings.NOT_FORWARDING)
    assert findings.worst_first("eni-1") == ["no packet passes", "a route", "a group"]
    assert (tmp_path / "eni-1.drift").stat().st_mode & 0o777 == 0o600
    findings.write("eni-1", [])
    assert [each.name for each in tmp_path.iterdir()] == ["eni-1.not-forwarding"]
