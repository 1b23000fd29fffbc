# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run external commands, such as apt and ansible-playbook, with a timeout, and summarize their failures."""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path

from _evernat_core.apt import cause_in

COMMAND_TIMEOUT_SECONDS = 1200
ENVIRONMENT = {"HOME": "/root", "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive"}


class CommandError(Exception):
    """A program has failed. The message gives the cause in one line, and `output` has the full output."""

    def __init__(self, program: str, output: str, reason: str = "") -> None:
        super().__init__(reason or failure_reason(output) or f"{program} failed without output")
        self.output = output


def failure_reason(output: str) -> str:
    """Return the message of Ansible's failed task, or apt's first errors and their cause, or the last three lines."""
    for result in reversed(re.findall(r"^fatal: .*? => (\{.*\})$", output, re.MULTILINE)):
        try:
            return " ".join(str(json.loads(result)["msg"]).split())
        except (ValueError, KeyError):
            continue
    if apt_errors := re.findall(r"^E: .*", output, re.MULTILINE):
        return " ".join(" ".join([*apt_errors[:2], cause_in(output)]).split())
    return " ".join(" ".join(output.strip().splitlines()[-3:]).split())


def run(*argv: str, folder: Path | None = None, environment: Mapping[str, str] | None = None) -> None:
    """Run a program and copy its output to stdout, which systemd logs. Raise CommandError if it fails."""
    lines = []
    with subprocess.Popen(
        ["timeout", "--verbose", "--kill-after=10", str(COMMAND_TIMEOUT_SECONDS), *argv], cwd=folder,
        env={**os.environ, **ENVIRONMENT, **(environment or {})}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, text=True, errors="replace",
    ) as process:  # fmt: skip
        assert process.stdout is not None
        for line in process.stdout:
            print(line, end="", flush=True)
            lines.append(line)
    if process.returncode:
        raise CommandError(argv[0], "".join(lines))


def output_of(*argv: str, seconds: float = 120.0) -> str:
    """Return what a program prints, whatever its exit code. Empty if it is missing or hangs."""
    try:
        result = subprocess.run(
            argv, env={**os.environ, **ENVIRONMENT}, capture_output=True, text=True, timeout=seconds, check=False
        )
    except (FileNotFoundError, subprocess.TimeoutExpired):
        return ""
    return result.stdout
