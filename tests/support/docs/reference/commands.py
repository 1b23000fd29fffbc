# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The generated parts of commands.md: the help of each command."""

from __future__ import annotations

import os
import re
import subprocess
import sys

from lab import ROOT

# Before Python 3.13, argparse starts a new line for a group of options that does not fit. Later versions split it.
SPLIT_GROUP = re.compile(r" (\[[^][\n]* \|)(\n +)")


def usage(*arguments: str) -> str:
    """Return a code block with the help of a Python program of the repository. `agent` is the command `evernat`."""
    environment = {**os.environ, "COLUMNS": "110", "NO_COLOR": "1", "PYTHONPATH": str(ROOT / "plugins/module_utils")}
    argv = [sys.executable, "-B", *arguments, "--help"]
    text = subprocess.check_output(argv, cwd=ROOT, env=environment, text=True, timeout=120)
    text = SPLIT_GROUP.sub(r"\2\1 ", text)
    return f"```text\n{text}```"
