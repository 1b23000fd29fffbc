# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that Windows line endings and stray files do not change the agents that the collection installs."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from ansible_collections.evernat.aws.plugins.filter import agent_files

from lab import ROOT


def test_git_for_windows_keeps_unix_line_endings(tmp_path: Path) -> None:
    launcher = "roles/cluster/files/bin/evernat"
    command = ["git", "-c", "core.autocrlf=true", "checkout-index", f"--prefix={tmp_path}/", launcher]
    subprocess.run(command, cwd=ROOT, check=True)
    assert b"\r" not in (tmp_path / launcher).read_bytes()


def test_a_copy_with_stray_files_and_windows_line_endings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    agent = tmp_path / ".ansible" / "agent"
    for name, content in {"main.py": b"pass\r\n", "._main.py": b"\xff\xfe", ".venv/site.py": b""}.items():
        (agent / name).parent.mkdir(parents=True, exist_ok=True)
        (agent / name).write_bytes(content)
    monkeypatch.setattr(agent_files, "SOURCE_GLOBS", [(agent, "**/*.py")])
    assert agent_files.agent_files({"/bin/x": "#!/bin/sh\r\n"}) == {"main.py": "pass\n", "/bin/x": "#!/bin/sh\n"}
