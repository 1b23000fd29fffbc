# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each mutant can still be made, and what notices it is still there. `tests/run mutants` makes them."""

from __future__ import annotations

import ast

import pytest
from mutants import ROOT, load, make


@pytest.mark.parametrize("mutant", load(), ids=lambda mutant: mutant["mutant"])
def test_a_mutant_can_be_made_and_noticed(mutant: dict[str, str]) -> None:
    sound = (ROOT / mutant["file"]).read_text()
    broken = make(mutant, sound)
    assert broken != sound
    if mutant["file"].endswith(".py"):
        ast.parse(broken)
    file, _, test = mutant["test"].partition("::")
    assert f"def {test.partition('[')[0]}(" in (ROOT / file).read_text()
