# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the cases share: a row of the table, and ways to run and measure a program."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from lab import ROOT
from lab.lab import LabError

TIMEOUT_SECONDS = 600


class Sample(NamedTuple):
    """One run: its user and system time, and the peak resident memory of its largest process."""

    seconds: float
    mebibytes: float


class Row(NamedTuple):
    """The runs of an interface with one size of input. The goals apply to the median."""

    interface: str
    size: str
    samples: list[Sample]
    max_seconds: float = float("inf")
    max_mebibytes: float = float("inf")


def output_of(*argv: str | Path, stdin: Path | None = None, code: int = 0) -> str:
    """Run a command and return its output. Raises LabError unless it exits with `code`."""
    with open(stdin or "/dev/null", "rb") as file:
        done = subprocess.run(
            argv, stdin=file, capture_output=True, text=True, cwd=ROOT, timeout=TIMEOUT_SECONDS, check=False
        )
    if done.returncode != code:
        raise LabError(f"{argv} exited with {done.returncode}: {done.stdout[-2000:]} {done.stderr[-2000:]}")
    return done.stdout


def timed(*argv: str | Path, within: Sequence[str | Path] = (), stdin: Path | None = None, code: int = 0) -> Sample:
    """Measure a command with its children. `within` is a command that prepares the run, and is not measured.

    This uses GNU time, because getrusage would report the larger memory of the benchmark, from which a child is forked.
    """
    with tempfile.NamedTemporaryFile("r") as report:
        output_of(*within, "/usr/bin/time", "-qo", report.name, "-f", "%U %S %M", *argv, stdin=stdin, code=code)
        user, system, kibibytes = map(float, report.read().split())
    return Sample(user + system, kibibytes / 1024)


def link_collection(folder: Path) -> None:
    """Make the checkout available as a collection in `folder`."""
    collections = folder / "ansible_collections/evernat"
    collections.mkdir(parents=True)
    (collections / "aws").symlink_to(ROOT)


def render(folder: Path, playbook: Path, inventory: Mapping[str, Any], variables: Mapping[str, Any]) -> None:
    """Run a playbook that renders a role's templates into `folder`, which it gets as `out`."""
    link_collection(folder)
    (folder / "hosts.json").write_text(json.dumps(inventory))
    paths = {"out": folder, "roles_folder": ROOT / "roles", "ansible_python_interpreter": sys.executable}
    extra = json.dumps({**paths, **variables}, default=str)
    ansible = ["env", f"ANSIBLE_COLLECTIONS_PATH={folder}", str(Path(sys.executable).with_name("ansible-playbook"))]
    output_of(*ansible, "-i", folder / "hosts.json", "-e", extra, playbook)
