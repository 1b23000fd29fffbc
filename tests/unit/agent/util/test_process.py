# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test running external commands and formatting their failures."""

from __future__ import annotations

from evernat.util import process


def test_a_failed_program_is_reported_with_its_output() -> None:
    def why(script: str) -> str:
        return process.failure_reason(process.run(["sh"], 60, given=script))

    assert why("echo usual; printf 'one\\ntwo\\n' >&2; exit 3") == "sh ended with 3: one; two"
    assert why("echo usual; exit 3") == "sh ended with 3: usual"
    assert why("exit 3") == "sh ended with 3: no output"


def test_one_that_is_missing_or_hangs_has_failed_too() -> None:
    missing, late = process.run(["/not/there"], 60), process.run(["sleep", "60"], 0)
    assert (missing.returncode, late.returncode) == (process.NOT_RUN, process.TIMED_OUT)
    assert process.failure_reason(missing).startswith("/not/there: [Errno 2]")
    assert process.failure_reason(late) == "sleep 60 did not end within 0.1 s"
