# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Other programs, asked for an answer."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    import subprocess
    from collections.abc import Sequence


NOT_RUN, TIMED_OUT = 127, -1


def run(argv: Sequence[str], seconds: float, given: str = "") -> subprocess.CompletedProcess[str]:
    """What a program answered to its input. One that can't be run, or takes longer, is told as one that failed."""
    import subprocess  # a monitor that finds all well needs none

    seconds = max(0.1, seconds)
    try:
        return subprocess.run(
            argv, input=given, capture_output=True, timeout=seconds, check=False, encoding="utf-8", errors="replace"
        )
    except OSError as error:
        return subprocess.CompletedProcess(argv, NOT_RUN, "", f"{argv[0]}: {error}")
    except subprocess.TimeoutExpired:
        return subprocess.CompletedProcess(argv, TIMED_OUT, "", f"{' '.join(argv)} did not end within {seconds:.1f} s")


def failure_reason(done: subprocess.CompletedProcess[str]) -> str:
    """Why one failed, with its name, on one line."""
    said = "; ".join((done.stderr or done.stdout).splitlines())
    if done.returncode in (NOT_RUN, TIMED_OUT):
        return said
    return f"{' '.join(done.args)} ended with {done.returncode}: {said or 'no output'}"
