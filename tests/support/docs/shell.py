# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paste commands into an interactive bash, which has its default options and expands `!`."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

SECONDS = 600.0
SHOW_OPTIONS = "{ set +o; shopt -p; trap -p; }"


class Result(NamedTuple):
    status: int
    output: str


def paste(commands: str, home: Path, variables: Mapping[str, str]) -> Result:
    """Run commands in `home`. Assert that the shell survives them, with the same options and traps."""
    typed, before, after, status = (home / f".{name}" for name in ("typed", "before", "after", "status"))
    status.unlink(missing_ok=True)
    typed.write_text(f"{SHOW_OPTIONS} >{before}\n{commands}\necho $? >{status}\n{SHOW_OPTIONS} >{after}\n")
    with typed.open() as keyboard:
        done = subprocess.run(
            [str(shutil.which("bash")), "--norc", "--noediting", "-i"],
            stdin=keyboard, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd=home, timeout=SECONDS,
            env={**variables, "HOME": str(home), "PS1": "", "PS2": ""}, start_new_session=True,
        )  # fmt: skip
    assert status.exists(), f"the commands closed the shell:\n{done.stdout}"
    assert after.read_text() == before.read_text(), "the commands changed the shell's options"
    assert "event not found" not in done.stdout, done.stdout
    return Result(int(status.read_text()), done.stdout)
