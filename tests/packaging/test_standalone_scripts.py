# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the scripts that users run alone, for example in CloudShell, work with Python 3.9."""

import json
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from lab import ROOT
from lab.benchmark.growth import large_plan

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
SCRIPTS = ["terraform/check_plan.py", "terraform/show_status.py", "tools/assess.py"]


def output_of(*command, **options):
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=300, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def python39():
    for found in (*Path.home().glob(".pyenv/versions/3.9.*/bin/python"), shutil.which("python3.9")):
        if found and subprocess.run([found, "-c", ""], capture_output=True).returncode == 0:
            return found
    pytest.skip("needs Python 3.9")


@pytest.mark.parametrize("script", SCRIPTS)
def test_ruff_checks_each_imported_file_for_python_39(script):
    imported = [Path(line) for line in output_of(sys.executable, "-c", LIST_IMPORTS, script).splitlines()]
    own = {file for file in imported if file.is_relative_to(ROOT) and not file.is_relative_to(sys.prefix)}
    patterns = tomllib.loads((ROOT / "ruff.toml").read_text())["per-file-target-version"]
    listed = output_of("bash", "-c", f"echo {' '.join(patterns)}").split()
    assert {ROOT / script, *own} <= {ROOT / file for file in listed}


@pytest.mark.parametrize("script", SCRIPTS)
def test_each_script_starts(python39, script):
    assert "usage:" in output_of(python39, "-B", "-c", WITHOUT_BOTO3 + LIST_IMPORTS, script)


def test_a_plan_gets_the_same_verdict(python39):
    plan = json.dumps(large_plan.plan(300, 3))
    old, new = (output_of(each, "-B", SCRIPTS[0], "--state-only", input=plan) for each in (python39, sys.executable))
    assert old == new != ""
