# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the table of unconfirmed AWS behavior agrees with the conformance tests."""

from __future__ import annotations

import re

from lab import ROOT

OPEN_QUESTIONS = "test_conformance_open_questions.py"


def cells() -> list[str]:
    """Return the column "Test"."""
    page = (ROOT / "docs/development/design.md").read_text()
    section = page.partition("\n## Unconfirmed AWS behavior\n")[2].partition("\n## ")[0]
    return re.findall(r"^\| [^|]+ \| ([^|]+) \| [^|]+ \|$", section, re.MULTILINE)[1:]


def defined_in(file: str) -> list[str]:
    return re.findall(r"^def (test_\w+)", (ROOT / "tests/harness/lab" / file).read_text(), re.MULTILINE)


def test_each_open_question_has_a_row() -> None:
    assert {f"`{name}`" for name in defined_in(OPEN_QUESTIONS)} <= set(cells())


def test_each_row_names_an_existing_test() -> None:
    for cell in cells():
        if not cell.startswith(("`trial`", "`evernat trace`")):
            name, _in, file = cell.replace("`", "").partition(" in ")
            assert name in defined_in(file or OPEN_QUESTIONS)
