# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test tests/run, which succeeds only if everything requested has passed."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from lab import ROOT

ONE = "tests/packaging/test_duplicated_values.py::test_the_floor_of_ansible_core"


def run(*command: str, **environment: str) -> subprocess.CompletedProcess[str]:
    own = {name: value for name, value in os.environ.items() if not name.startswith(("PYTEST_", "TESTS_"))}
    return subprocess.run(command, cwd=ROOT, env={**own, **environment}, capture_output=True, text=True, timeout=300)


def test_a_suite_that_is_left_out_is_named_and_fails_the_run() -> None:
    ended = run("tests/run", "python", TESTS_MINUTES="0")
    assert ended.returncode == 1
    assert "LEFT OUT, as 0 minutes were over:\n  suite python\n" in ended.stdout
    assert ended.stdout.endswith("\nsuites: 0 passed, 0 failed, 1 skipped\n")


def test_a_test_that_is_left_out_is_named(tmp_path: Path) -> None:
    names = tmp_path / "left-out"
    command = (sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", ONE)
    assert "1 skipped" in run(*command, TESTS_END="1", TESTS_LEFT_OUT=str(names)).stdout
    assert names.read_text() == f"{ONE}\n"


def test_a_path_runs_that_test_alone() -> None:
    ended = run("tests/run", ONE)
    assert ended.returncode == 0, ended.stderr
    assert "\n1 passed in " in ended.stdout
    assert ended.stdout.endswith("\nsuites: 1 passed, 0 failed, 0 skipped\n")


@pytest.mark.parametrize(
    ("shipped", "test"),
    [
        ("agent/evernat/util/log.py", "tests/unit/agent/util/test_log.py"),
        ("plugins/plugin_utils/_regions.py", "tests/unit/plugins/plugin_utils/test_regions.py"),
    ],
)
def test_a_shipped_files_path_runs_the_tests_at_the_mirrored_path(shipped: str, test: str) -> None:
    collected = run("tests/run", shipped, PYTEST_ADDOPTS="--collect-only").stdout
    assert {line.partition("::")[0] for line in collected.splitlines() if "::" in line} == {test}


def test_a_release_run_resumes_with_the_suites_that_have_not_passed(tmp_path: Path) -> None:
    record = tmp_path / "record.tsv"

    def resume(**environment: str) -> tuple[int, list[str], list[str]]:
        """Return the exit code, the suites that ran, and the result and commit that the summary has for python."""
        ended = run("tests/run", "resume", TESTS_RECORD=str(record), **environment)
        summary = re.findall(r"^python +(\S+ +\S+)", ended.stdout, re.MULTILINE)
        return ended.returncode, re.findall(r"^== (\S+)$", ended.stdout, re.MULTILINE), " ".join(summary).split()

    assert resume() == (1, [], [])
    suites = " ".join(re.findall(r"^(?:CI|RELEASE)=\(([^)]*)", (ROOT / "tests/run").read_text(), re.MULTILINE)).split()
    passed = "".join(f"{suite}\tpassed\tearlier\t1\n" for suite in suites if suite != "python")
    record.write_text(f"python\tpassed\tanother-run\t1\n#\n{passed}")
    commit = run("git", "describe", "--always", "--dirty", "--exclude=*").stdout.strip()
    assert resume(PYTEST_ADDOPTS="--override-ini=minversion=999") == (1, ["python"], ["FAILED", commit])
    assert resume(PYTEST_ADDOPTS="--markers") == (0, ["python"], ["passed", commit])
    assert resume() == (0, [], ["passed", commit])


@pytest.mark.parametrize("name", ["tests/none.py", "pyhton", "docs/cli.md"])
def test_an_unknown_suite_or_file_is_named(name: str) -> None:
    ended = run("tests/run", name)
    assert ended.returncode == 1
    assert f"'{name}'" in ended.stderr
