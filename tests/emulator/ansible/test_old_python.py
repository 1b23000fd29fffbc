# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each role, called by itself, stops with one error on a node whose Python is too old for any module."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from lab.operator import Operator
from tests.support.emulator.stubbed_cluster import words

# It reports its version, and records any attempt to start a module.
OLD_PYTHON = """#!/bin/sh
[ "$1" = -c ] || { touch "$0.started"; exit 1; }
exec /usr/bin/python3 -S -c "import sys; sys.version_info = (3, 10, 12); $2"
"""


@pytest.mark.slow
@pytest.mark.parametrize("role", ["router", "cluster", "monitoring"])
def test_a_role_refuses_an_old_python(installed: Path, tmp_path: Path, role: str) -> None:
    python = tmp_path / "python"
    python.write_text(OLD_PYTHON)
    python.chmod(0o755)
    book = tmp_path / "play.yml"
    task = {"ansible.builtin.import_role": {"name": f"evernat.aws.{role}", "rolespec_validate": False}}
    book.write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    variables = {"ansible_connection": "local", "ansible_python_interpreter": "{{ old }}", "old": str(python)}
    operator = Operator([], {}, installed, installed / "key", logs=installed / "logs")
    run = operator.playbook(str(book), "-i", "nat-a,", "--check", "-e", json.dumps(variables), check=False, timeout=120)
    assert "on nat-a with Python 3.10, but they need 3.11 or later" in words(run)
    assert run.output.count("fatal:") == 1
    assert not python.with_suffix(".started").exists()
