# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run an action plugin against a fake host with canned responses."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from unittest import mock

from ansible.template import Templar

from tests.support.plugins.role_variables import LOADER, bare_task


def said(stdout: str = "", rc: int = 0, stderr: str = "") -> dict[str, Any]:
    return {"rc": rc, "stdout": stdout, "stderr": stderr}


def action(kind: Any, answers: Any, is_check: bool = False, **options: Any) -> Any:
    """Return an action plugin whose commands and modules get `answers` in order. The mock `host` records them."""
    task = bare_task()
    task.args, task.check_mode, task.async_val = options, is_check, 0
    connection = mock.Mock(_shell=SimpleNamespace(tmpdir="none"))
    made = kind(task, connection, None, LOADER, Templar(LOADER, variables={}), None)
    made.host = made._low_level_execute_command = made._execute_module = mock.Mock(side_effect=answers)
    return made
