# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test `evernat patch --check`, with which the playbooks refuse to start during a patch run."""

from __future__ import annotations

import pytest

from evernat.cli import patch
from evernat.state import patching


@pytest.mark.parametrize(("has_window", "turn", "code"), [(True, "nat-b", 1), (True, "", 0), (False, "nat-b", 0)])
def test_check_fails_only_while_a_node_is_being_patched(has_window, turn, code, monkeypatch, tmp_path, capsys):
    monkeypatch.setattr(patching, "SETTINGS_FILE", tmp_path / "settings")
    monkeypatch.setattr(patching, "PROGRESS_FILE", tmp_path / "progress")
    if has_window:
        (tmp_path / "settings").write_text('{"window": "Sun 03:00", "boot": "if_needed", "boot_timeout": 600}')
    (tmp_path / "progress").write_text(patching.dump(patching.Progress(turn=turn)))
    assert patch.main(["--check"]) == code
    assert ("nat-b is being patched" in capsys.readouterr().err) == bool(code)
