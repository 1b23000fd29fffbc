# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the JUnit reports of `ansible-test units`: `unit_phases.py PYTHON [PATH | --exclude=PATH]...`.

ansible-test runs pytest in up to three phases. Exit with 1 unless each phase that the paths select has run tests, and
none of them has failed. Run it in the collection's directory.
"""

from __future__ import annotations

import sys
import xml.etree.ElementTree as ET
from collections.abc import Iterable, Sequence
from pathlib import Path

EXCLUDE = "--exclude="


def phases(files: Iterable[str], arguments: Sequence[str]) -> set[str]:
    """Return the phases in which ansible-test runs the test files that its arguments select."""
    excluded = tuple(each.removeprefix(EXCLUDE) for each in arguments if each.startswith(EXCLUDE))
    included = tuple(each for each in arguments if not each.startswith(EXCLUDE)) or ("",)
    return {_phase_of(file) for file in files if file.startswith(included) and not file.startswith(excluded)}


def problem(report: Path) -> str | None:
    """Return why a phase has not passed, or None."""
    if not report.exists():
        return "wrote no report"
    suites = list(ET.parse(report).iter("testsuite"))
    tests, skipped, errors, failures = (
        sum(int(suite.get(name, 0)) for suite in suites) for name in ("tests", "skipped", "errors", "failures")
    )
    if errors or failures:
        return f"has {errors} errors and {failures} failures"
    return None if tests > skipped else "ran no test"


def main(python: str, *arguments: str) -> str | None:
    """Return the error message, or None."""
    selected = sorted(phases(map(str, Path("tests/unit").rglob("test_*.py")), arguments))
    found = {phase: problem(Path(f"tests/output/junit/python{python}-{phase}-units.xml")) for phase in selected}
    problems = [f"the phase {phase} {text}" for phase, text in found.items() if text]
    return "; ".join(problems) or (None if selected else "no test file is selected")


def _phase_of(file: str) -> str:
    on_target = ("modules", "module_utils")
    return next((name for name in on_target if file.startswith(f"tests/unit/plugins/{name}/")), "controller")


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
