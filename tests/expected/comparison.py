# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare generated text with the expected files in this directory."""

from __future__ import annotations

import os
from pathlib import Path

HERE = Path(__file__).parent


def compare(name: str, text: str) -> None:
    file = HERE / f"{name}.txt"
    if os.environ.get("EXPECTED_WRITE"):
        file.write_text(text)
    expected = file.read_text() if file.exists() else ""
    assert text.splitlines() == expected.splitlines(), f"{file.name} differs. If you mean it, run tests/expected/write"


def files(pattern: str) -> set[str]:
    """Their names, as `compare` takes them."""
    return {file.stem for file in HERE.glob(f"{pattern}.txt")}
