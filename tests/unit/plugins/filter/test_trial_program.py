# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the packaging of the trial's client and server for user data."""

from __future__ import annotations

import base64
import io
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from ansible_collections.evernat.aws.plugins.filter.trial_program import trial_program

USER_DATA_MAX = 16384  # bytes that EC2 takes
SCRIPT = 1000  # around the program


@pytest.mark.parametrize(("name", "module"), [("client", "client"), ("client", "excerpts"), ("server", "server")])
def test_a_program_fits_into_user_data_and_runs(name: str, module: str, tmp_path: Path) -> None:
    packed = trial_program(name)
    assert packed == trial_program(name)
    assert len(packed) + SCRIPT < USER_DATA_MAX
    (tmp_path / "traffic.zip").write_bytes(base64.b64decode(packed))
    assert f"traffic/{module}.py" in zipfile.ZipFile(io.BytesIO(base64.b64decode(packed))).namelist()
    done = subprocess.run(
        [sys.executable, "-m", f"traffic.{module}", "--help"],
        env={"PYTHONPATH": "traffic.zip"}, cwd=tmp_path, capture_output=True, text=True, timeout=30, check=True,
    )  # fmt: skip
    assert "usage" in done.stdout
