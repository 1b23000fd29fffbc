# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a node with an old Python is refused before any module runs on it."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action import nat_host_ready

from tests.support.plugins.fake_host import action, said

FACTS = {"ansible_facts": {"distribution": "Debian"}}


def python(folder: Path, version: str) -> str:
    """Return an interpreter that claims a version."""
    path = folder / f"python{version}"
    claim = f"import sys; sys.version_info = ({version.replace('.', ', ')}, 0)"
    path.write_text(f'#!/bin/sh\nexec /usr/bin/python3 -S -c "{claim}; $2"\n')
    path.chmod(0o755)
    return str(path)


def check(monkeypatch: pytest.MonkeyPatch, system: str, wait: bool = True, **variables: str) -> dict[str, Any]:
    """Run the action's commands in a shell. The result has facts if a module has run."""

    def answer(command: str, *arguments: Any, **options: Any) -> dict[str, Any]:
        if command == "ansible.builtin.setup":
            return FACTS
        done = subprocess.run(
            ["sh", "-c", command.replace("/usr/bin/python3", system)], capture_output=True, text=True, check=False
        )
        return said(done.stdout, done.returncode)

    monkeypatch.setattr(nat_host_ready, "WAIT_SCRIPT", "echo status: done; exit 0" if wait else "exit 1")
    waiting = action(nat_host_ready.ActionModule, answer, wait=wait, facts=["distribution"])
    result: dict[str, Any] = waiting.run(task_vars={"inventory_hostname": "nat-a", **variables})
    return result


@pytest.mark.parametrize("wait", [True, False])
@pytest.mark.parametrize("version", ["2.7", "3.9", "3.10"])
def test_an_old_python_is_refused_before_any_module(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, version: str, wait: bool
) -> None:
    result = check(monkeypatch, python(tmp_path, version), wait, ansible_python_interpreter=python(tmp_path, "3.13"))
    assert set(result) == {"failed", "msg"}
    assert result["msg"].startswith(f"nat-a has Python {version} in /usr/bin/python3, but a node needs 3.11 or later")


@pytest.mark.parametrize("wait", [True, False])
@pytest.mark.parametrize("version", ["3.11", "3.15", "4.0"])
def test_a_current_python_passes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, version: str, wait: bool) -> None:
    result = check(monkeypatch, python(tmp_path, version), wait)
    assert set(result) == {"changed", "elapsed", "ansible_facts"}


def test_an_old_interpreter_for_ansible_is_refused_until_its_fix(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    system = python(tmp_path, "3.11")
    result = check(monkeypatch, system, ansible_python_interpreter=f"env {python(tmp_path, '3.10')}")
    assert result["msg"].endswith(
        "3.10, but they need 3.11 or later. Set ansible_python_interpreter to /usr/bin/python3."
    )
    assert "failed" not in check(monkeypatch, system, ansible_python_interpreter="/usr/bin/python3")


def test_a_missing_python_is_left_to_ansible(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    assert set(check(monkeypatch, f"{tmp_path}/none")) == {"changed", "elapsed", "ansible_facts"}
