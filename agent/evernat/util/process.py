# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run external commands with a timeout and format their failures for messages."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    import subprocess
    from collections.abc import Sequence


NOT_RUN, TIMED_OUT = 127, -1  # exit codes for a failed launch and for a timeout


def run(argv: Sequence[str], seconds: float, given: str = "") -> subprocess.CompletedProcess[str]:
    """Run a command with `given` as its stdin. Report a timeout or a failed launch as a nonzero exit code."""
    import subprocess  # imported here to speed up Pacemaker's monitor action, which runs no command on a healthy node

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
    """Return one line that names a failed command and explains the failure."""
    output = "; ".join((done.stderr or done.stdout).splitlines())
    if done.returncode in (NOT_RUN, TIMED_OUT):
        return output
    return f"{' '.join(done.args)} ended with {done.returncode}: {output or 'no output'}"
