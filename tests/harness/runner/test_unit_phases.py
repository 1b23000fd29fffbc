# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the check that turns an empty or crashed phase of `ansible-test units` into a failure."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support import unit_phases

MODULES = "tests/unit/plugins/modules/"


@pytest.fixture(autouse=True)
def collection(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for folder in (MODULES, "tests/unit/agent", "tests/output/junit"):
        Path(folder).mkdir(parents=True)
    Path(MODULES, "test_a.py").touch()
    Path("tests/unit/agent/test_b.py").touch()
    write_report("modules", 'tests="2" skipped="1"')


def write_report(phase, counts):
    Path(f"tests/output/junit/python3.11-{phase}-units.xml").write_text(
        f"<testsuites><testsuite {counts}/></testsuites>"
    )


@pytest.mark.parametrize(
    ("counts", "expected"),
    [
        ('tests="3"', None),
        ('tests="0"', "the phase controller ran no test"),
        ('tests="2" skipped="2"', "the phase controller ran no test"),
        ('tests="3" errors="1" failures="2"', "the phase controller has 1 errors and 2 failures"),
    ],
)
def test_each_phase_must_run_tests_and_pass(counts, expected):
    write_report("controller", counts)
    assert unit_phases.main("3.11") == expected


def test_only_the_selected_phases_need_a_report():
    assert unit_phases.main("3.11", MODULES) is None
    assert unit_phases.main("3.11", f"--exclude={MODULES}") == "the phase controller wrote no report"
    assert unit_phases.main("3.11", "tests/unit/nothing/") == "no test file is selected"
