# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare generated text with the expected files in this directory."""

from __future__ import annotations

import difflib
import os

import pytest

from lab import ROOT
from tests.support.snapshots.variants import BASES, differences

HERE = ROOT / "tests/snapshots"


def compare(name: str, text: str) -> None:
    """Fail with a unified diff if the text differs from NAME.txt. A variant is stored as NAME.diff instead."""
    file = HERE / f"{name}.txt"
    if name in BASES:
        base = HERE / f"{BASES[name]}.txt"
        file, text = file.with_suffix(".diff"), f"--- {base.name}\n{differences(base.read_text(), text)}"
    if os.environ.get("EXPECTED_WRITE"):
        file.write_text(text)
    expected = file.read_text() if file.exists() else ""
    diff = "\n".join(difflib.unified_diff(expected.splitlines(), text.splitlines(), file.name, "actual", lineterm=""))
    if diff:
        pytest.fail(f"{file.name} differs. If that is intended, run tests/snapshots/write.\n{diff}", pytrace=False)


def files(pattern: str) -> set[str]:
    """Return the names of the matching expected files, in the form that `compare` takes."""
    return {file.stem for file in HERE.glob(pattern) if file.suffix in (".txt", ".diff")}
