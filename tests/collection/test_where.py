# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each shipped file has its tests, and tests/where.py tells which."""

from __future__ import annotations

import importlib.util
import subprocess

from test_copies import ROOT

SPEC = importlib.util.spec_from_file_location("where", ROOT / "tests" / "where.py")
where = importlib.util.module_from_spec(SPEC)
SPEC.loader.exec_module(where)
LISTED = subprocess.run(
    ["git", "ls-files", *where.SHIPPED], cwd=ROOT, check=True, capture_output=True, text=True
).stdout
FILES = [each for each in LISTED.split() if not each.endswith(("__init__.py", ".md"))]


def test_each_file_is_tested_somewhere() -> None:
    assert len(FILES) > 200
    named = {test.partition("::")[0] for file in FILES for test in where.tests_of(file)}
    assert [test for test in named if not (ROOT / test).exists()] == []


def test_what_is_said_to_be_tested_elsewhere_is_there() -> None:
    places = [*where.ELSEWHERE, *(place for places in where.ALSO.values() for place in places)]
    assert [place for place in places if not (ROOT / place).exists()] == []


def test_a_file_has_its_own_test_first_and_then_the_others() -> None:
    assert where.tests_of(f"{where.LIBRARY}cli/move.py") == [
        "tests/unit/agent/command/test_move.py",
        "tests/unit/agent/command/test_move_connections.py",
        "tests/expected/test_expected.py::test_what_commands_print",
        "tests/unit/agent",
    ]
