# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a child process is read line by line, and is always terminated and cleaned up."""

from __future__ import annotations

import os
import signal
import sys

import pytest

from lab.child import Child, ChildError

ECHO = "import sys; print('ready', flush=True); [print(line, end='', flush=True) for line in sys.stdin]"
TWO_LINES = "import sys; sys.stdout.write('one\\ntwo\\n'); sys.stdout.flush(); sys.stdin.read(); sys.exit(3)"
DEAF = "import time; print('ready', flush=True); time.sleep(60)"
STUBBORN = f"import signal; signal.signal(signal.SIGTERM, signal.SIG_IGN); {DEAF}"


def python(script: str, end_seconds: float = 5.0) -> Child:
    return Child([sys.executable, "-c", script], end_seconds=end_seconds)


def open_files() -> set[str]:
    return set(os.listdir("/proc/self/fd"))


def test_it_is_asked_and_answers_until_its_input_is_closed() -> None:
    before = open_files()
    with python(ECHO) as child:
        assert child.line(10) == "ready"
        child.say("one")
        assert child.line(10) == "one"
        assert child.status() is None
    assert child.status() == 0
    assert open_files() == before


def test_lines_that_arrive_together_are_returned_one_by_one() -> None:
    with python(TWO_LINES) as child:
        assert [child.line(10), child.line(10)] == ["one", "two"]
    assert child.status() == 3


@pytest.mark.parametrize(("script", "status"), [(DEAF, -signal.SIGTERM), (STUBBORN, -signal.SIGKILL)])
def test_one_that_goes_on_without_its_input_is_ended_by_force(script: str, status: int) -> None:
    before = open_files()
    with python(script, end_seconds=0.2) as child:
        assert child.line(10) == "ready"
    assert child.status() == status
    assert open_files() == before


def test_a_missing_line_is_reported_with_the_command() -> None:
    with python(DEAF, end_seconds=0.2) as child:
        assert child.line(10) == "ready"
        with pytest.raises(ChildError, match=r"time\.sleep.*no line in 0\.\d s \(exit status so far: None\)"):
            child.line(0.1)


def test_a_child_that_has_exited_returns_no_more_lines() -> None:
    with python("print('last')") as child:
        assert child.line(10) == "last"
        with pytest.raises(ChildError, match="no line in"):
            child.line(10)


def test_one_that_is_killed_is_gone_at_once() -> None:
    with python(STUBBORN) as child:
        assert child.line(10) == "ready"
        child.kill()
        assert child.status() == -signal.SIGKILL
