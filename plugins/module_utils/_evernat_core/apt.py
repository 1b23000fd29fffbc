# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run apt and dpkg, and wait while another program has their locks.

The maintenance window and the playbook `upgrade` share this module, apt_sources.py and upgrades.py. They use only the
standard library, and work on nodes of any release. PRIVATE to the collection.
"""

from __future__ import annotations

import fcntl
import os
import re
import shlex
import struct
import subprocess
import time
from collections.abc import Callable, Sequence
from functools import cached_property
from pathlib import Path

APT_GET = ["apt-get", "--quiet", "--yes", "-o", "Dpkg::Use-Pty=0"]
COMMAND_SECONDS = 600.0
LOCK_SECONDS = 300.0
POLL_SECONDS = 1.0
NOT_FINISHED = -1  # the exit code for a command that could not start, or has timed out
FLOCK_STRUCT = "hhqqi"  # Linux's struct flock: type, whence, start, length and PID
# A heading and the first of its indented lines.
CAUSE_PATTERN = r"^(?:The following packages have unmet dependencies:|dpkg: error).*(?:\n .*){0,5}"


class PackageError(Exception):
    """The message continues a sentence that begins with the node's name."""


class Postponed(PackageError):
    """An obstacle that may pass, such as a lock. The command that met it has changed no package."""


class Apt:
    """`log` gets the output of each command that downloads or changes something."""

    def __init__(self, log: Callable[[str], object]) -> None:
        self._log = log

    @cached_property
    def lists_directory(self) -> Path:
        return self._path("Dir::State::lists/d")

    @cached_property
    def dpkg_directory(self) -> Path:
        return self._path("Dir::State::status/f").parent

    @cached_property
    def _lock_files(self) -> list[Path]:
        directories = (self.dpkg_directory, self.lists_directory, self._path("Dir::Cache::archives/d"))
        return [self.dpkg_directory / "lock-frontend", *(each / "lock" for each in directories)]

    def _path(self, setting: str) -> Path:
        assignment = query(["apt-config", "shell", "value", setting], "could not read apt's configuration")
        return Path(shlex.split(assignment)[0].partition("=")[2])

    def run_exclusively(self, argv: Sequence[str], seconds: float) -> subprocess.CompletedProcess[str]:
        """Run a command that needs apt's locks, and again if another program was faster. Raises Postponed."""
        end = time.monotonic() + LOCK_SECONDS
        while True:
            self.wait_for_locks(end - time.monotonic())
            done = run(argv, seconds)
            self._log(done.stdout + done.stderr)
            if done.returncode in (0, NOT_FINISHED) or not self._lock_holder() or time.monotonic() >= end:
                return done

    def wait_for_locks(self, seconds: float | None = None) -> None:
        """Raise Postponed after the time limit. apt's own lock timeout covers neither its lists nor dpkg."""
        end = time.monotonic() + (LOCK_SECONDS if seconds is None else seconds)
        while holder := self._lock_holder():
            if time.monotonic() >= end:
                raise Postponed(f"is waiting for {holder}")
            time.sleep(POLL_SECONDS)

    def _lock_holder(self) -> str:
        for path in self._lock_files:
            if (pid := _locking_pid(path)) is not None:
                return f"process {pid}, which has locked {path}"
        return ""


def _locking_pid(path: Path) -> int | None:
    """Query a lock without taking it, which could make another program fail."""
    try:
        with path.open("rb") as file:
            response = fcntl.fcntl(file, fcntl.F_GETLK, struct.pack(FLOCK_STRUCT, fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0))
    except OSError:
        return None
    kind, *_range, pid = struct.unpack(FLOCK_STRUCT, response)
    return None if kind == fcntl.F_UNLCK else int(pid)


def run(argv: Sequence[str], seconds: float = COMMAND_SECONDS) -> subprocess.CompletedProcess[str]:
    """Run a command without prompts or translations."""
    environment = {
        **os.environ,
        "LC_ALL": "C",
        "DEBIAN_FRONTEND": "noninteractive",
        "PATH": f"{os.environ.get('PATH', os.defpath)}:/usr/local/bin:/usr/sbin:/sbin",
    }
    try:
        return subprocess.run(
            argv,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=seconds,
            check=False,
        )
    except subprocess.TimeoutExpired:
        return subprocess.CompletedProcess(argv, NOT_FINISHED, "", f"{argv[0]} did not end within {seconds:.0f} s")
    except OSError as error:
        return subprocess.CompletedProcess(argv, NOT_FINISHED, "", f"{argv[0]}: {error}")


def query(argv: Sequence[str], failure: str, seconds: float = COMMAND_SECONDS) -> str:
    """Return the output of a query. Raise PackageError with `failure` and the reason."""
    done = run(argv, seconds)
    if done.returncode:
        raise PackageError(f"{failure}: {error_of(done)}")
    return done.stdout


def error_of(done: subprocess.CompletedProcess[str]) -> str:
    """Return one line that explains a failure: apt's first errors, or else the end of the output."""
    lines = [line.strip() for line in (done.stderr or done.stdout).splitlines()]
    errors = [line.removeprefix("E: ") for line in lines if line.startswith("E: ")]
    return " ".join(errors[:2] or lines[-3:]) or f"{done.args[0]} ended with {done.returncode}"


def cause_in(output: str) -> str:
    """Return the unmet dependencies or dpkg's first error in one line, or "". apt's own errors name neither."""
    found = re.search(CAUSE_PATTERN, output, re.MULTILINE)
    return f"{' '.join(found[0].split()).rstrip('.')}." if found else ""
