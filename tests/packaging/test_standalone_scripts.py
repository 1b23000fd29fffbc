# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the scripts that users run alone with Python 3.9: the assessment works, and the others name the minimum."""

import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from lab import ROOT

# Run a script with --help, and print the files that it has imported.
LIST_IMPORTS = """
import contextlib, runpy, sys
sys.argv = [sys.argv[1], "--help"]
with contextlib.suppress(SystemExit):
    runpy.run_path(sys.argv[0], run_name="__main__")
print(*(getattr(module, "__file__", "") for module in sys.modules.values()), sep="\\n")
"""
# Only the tests' own Python has these packages.
WITHOUT_BOTO3 = """
import sys, unittest.mock
sys.modules.update(dict.fromkeys(["boto3", "botocore.config", "botocore.exceptions"], unittest.mock.Mock()))
"""
ASSESSMENT = "tools/assess.py"


def output_of(*command):
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def python39():
    for found in (*Path.home().glob(".pyenv/versions/3.9.*/bin/python"), shutil.which("python3.9")):
        if found and subprocess.run([found, "-c", ""], capture_output=True).returncode == 0:
            return found
    pytest.skip("needs Python 3.9")


def test_ruff_checks_each_file_of_the_assessment_for_python_39():
    imported = [Path(line) for line in output_of(sys.executable, "-c", LIST_IMPORTS, ASSESSMENT).splitlines()]
    own = {file for file in imported if file.is_relative_to(ROOT) and not file.is_relative_to(sys.prefix)}
    versions = tomllib.loads((ROOT / "ruff.toml").read_text())["per-file-target-version"]
    assert {ROOT / ASSESSMENT, *own} == {ROOT / file for file, version in versions.items() if version == "py39"}


def test_the_assessment_starts(python39):
    assert "usage:" in output_of(python39, "-B", "-c", WITHOUT_BOTO3 + LIST_IMPORTS, ASSESSMENT)


@pytest.mark.parametrize(("script", "no_verdict"), [("terraform/check_plan.py", 2), ("terraform/show_status.py", 3)])
def test_the_other_scripts_name_the_minimum_and_give_no_verdict(python39, script, no_verdict):
    done = subprocess.run([python39, "-B", script], cwd=ROOT, input="", capture_output=True, text=True, timeout=60)
    assert (done.returncode, done.stdout) == (no_verdict, "")
    assert done.stderr.startswith("This is Python 3.9.")
    assert done.stderr.endswith("with Python 3.11 or later.\n")
