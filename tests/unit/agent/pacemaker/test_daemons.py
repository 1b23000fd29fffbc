# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the detection of Pacemaker daemons that are not running."""

from __future__ import annotations

from pathlib import Path

import pytest

from evernat.pacemaker import daemons


def test_a_process_whose_name_is_no_text_hides_nothing(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for number, name in enumerate((b"\xff", b"pacemakerd", b"pacemaker-attrd")):
        (tmp_path / str(number)).mkdir()
        (tmp_path / str(number) / "comm").write_bytes(name + b"\n")
    monkeypatch.setattr(daemons, "PROC_DIR", str(tmp_path))
    assert daemons.missing() == list(daemons.DAEMONS[1:])
