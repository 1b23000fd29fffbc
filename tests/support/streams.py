# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a playbook with stdout and stderr apart, and read the default callback's output."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

from lab.operator import PLAYBOOK_SECONDS, Operator

JSON_CALLBACK = ("ANSIBLE_STDOUT_CALLBACK=as_json", f"ANSIBLE_CALLBACK_PLUGINS={Path(__file__).with_name('callbacks')}")


def play(operator: Operator, *arguments: str, as_json: bool = False) -> subprocess.CompletedProcess[str]:
    """Run `ansible-playbook ARGUMENTS` without a terminal, whatever its exit code."""
    program = str(Path(sys.executable).with_name("ansible-playbook"))
    command = ["env", *(JSON_CALLBACK if as_json else ()), program, *arguments]
    return operator.run(["sh", "-c", 'exec "$@" </dev/null', "sh", *command], PLAYBOOK_SECONDS, check=False)


def task_names(output: str) -> list[str]:
    """Return the names of the printed tasks, without their roles."""
    return re.findall(r"^TASK \[(?:\S+ : )?(.*)\]", output, re.MULTILINE)
