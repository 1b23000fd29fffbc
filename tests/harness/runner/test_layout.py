# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the rules for the layout of the tests."""

from __future__ import annotations

import re

from lab import ROOT

IMPORT_OF_A_TEST = re.compile(r"^\s*(?:from|import) [\w., ]*\b(?:test_\w+|conftest)\b", re.MULTILINE)


def test_no_file_imports_a_test_file_or_a_conftest() -> None:
    assert [file for file in (ROOT / "tests").rglob("*.py") if IMPORT_OF_A_TEST.search(file.read_text())] == []


def test_every_directory_of_tests_is_a_package() -> None:
    """Otherwise two test files with the same name could not be collected together."""
    directories = {file.parent for file in (ROOT / "tests").rglob("test_*.py")}
    assert [each for each in directories if not (each / "__init__.py").exists()] == []
