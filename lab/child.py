# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage a child process that prints lines and exits when its standard input is closed."""

from __future__ import annotations

import contextlib
import os
import select
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from types import TracebackType

from lab import ROOT

END_SECONDS = 5.0
PRIORITY_NICE = -10


class ChildError(Exception):
    """A child printed nothing in time, or could not be ended."""


def module_in(namespace: str, module: str, *arguments: str) -> list[str]:
    """The command that runs one of the lab's modules inside a network namespace; its working directory must be ROOT."""
    return ["ip", "netns", "exec", namespace, sys.executable, "-m", module, *arguments]


class Child:
    """A running program, started in ROOT. As a context manager it is ended; times are seconds.

    `environment` is added to this program's. What it writes to standard error goes where this program's goes.
    """

    def __init__(
        self, argv: Sequence[str], environment: Mapping[str, str] | None = None, end_seconds: float = END_SECONDS
    ) -> None:
        self.argv = list(argv)
        self._end_seconds = end_seconds
        self._unread = b""
        self._process = subprocess.Popen(
            self.argv,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            cwd=ROOT,
            env={**os.environ, **(environment or {})},
            start_new_session=True,  # a Ctrl-C is for the parent, which then closes the pipe
        )
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._input, self._output = self._process.stdin, self._process.stdout

    def __enter__(self) -> Child:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.end()

    def status(self) -> int | None:
        """Its exit status; None while it runs."""
        return self._process.poll()

    def prioritize(self) -> None:
        """Raise its CPU priority above that of the hosts. On AWS, it would not share their CPUs."""
        with contextlib.suppress(PermissionError, FileNotFoundError):
            os.setpriority(os.PRIO_PROCESS, self._process.pid, PRIORITY_NICE)
            # With autogroups, a nice value counts only within a session, and the child has its own. See sched(7).
            Path(f"/proc/{self._process.pid}/autogroup").write_text(str(PRIORITY_NICE))

    def say(self, line: str) -> None:
        """Write a line to its standard input. Raises BrokenPipeError if it has ended."""
        self._input.write(f"{line}\n".encode())
        self._input.flush()

    def line(self, timeout: float) -> str:
        """The next line that it prints, without its end. Raises ChildError if none has come after so many seconds."""
        began = time.monotonic()
        while b"\n" not in self._unread:
            left = max(0.0, began + timeout - time.monotonic())
            readable, _, _ = select.select([self._output], [], [], left)
            read = os.read(self._output.fileno(), 65536) if readable else b""
            if not read:
                waited = time.monotonic() - began
                raise ChildError(f"{self.argv}: no line in {waited:.1f} s (exit status so far: {self.status()})")
            self._unread += read
        line, _, self._unread = self._unread.partition(b"\n")
        return line.decode()

    def kill(self) -> None:
        """SIGKILL: it has no chance to put anything in order."""
        self._process.kill()
        self.end()

    def end(self) -> None:
        """Close its standard input; if it goes on, SIGTERM and SIGKILL follow. Raises ChildError if that is no use."""
        with contextlib.suppress(BrokenPipeError):
            self._input.close()
        try:
            for harder in (self._process.terminate, self._process.kill):
                if self._has_ended():
                    return
                harder()
            if not self._has_ended():
                raise ChildError(f"{self.argv}: still there {self._end_seconds:g} s after SIGKILL")
        finally:
            self._output.close()

    def _has_ended(self) -> bool:
        """Whether it ends in the time that it has for that."""
        try:
            self._process.wait(self._end_seconds)
        except subprocess.TimeoutExpired:
            return False
        return True
