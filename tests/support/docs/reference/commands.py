# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The generated parts of commands.md: the help of each command."""

from __future__ import annotations

import os
import subprocess
import sys

from lab import ROOT


def usage(*arguments: str) -> str:
    """Return a code block with the help of a Python program of the repository. `agent` is the command `evernat`."""
    environment = {**os.environ, "COLUMNS": "110", "NO_COLOR": "1", "PYTHONPATH": str(ROOT / "plugins/module_utils")}
    argv = [sys.executable, "-B", *arguments, "--help"]
    text = subprocess.check_output(argv, cwd=ROOT, env=environment, text=True, timeout=120)
    return f"```text\n{text}```"
