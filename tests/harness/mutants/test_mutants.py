# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that each mutant still applies and that its test exists. `tests/run mutants` runs the mutants."""

from __future__ import annotations

import ast

import pytest

from tests.harness.mutants.mutants import ROOT, load, mutate


@pytest.mark.parametrize("mutant", load(), ids=lambda mutant: mutant["mutant"])
def test_a_mutant_applies_and_its_test_exists(mutant: dict[str, str]) -> None:
    original = (ROOT / mutant["file"]).read_text()
    mutated = mutate(mutant, original)
    assert mutated != original
    if mutant["file"].endswith(".py"):
        ast.parse(mutated)
    file, _, test = mutant["test"].partition("::")
    assert f"def {test.partition('[')[0]}(" in (ROOT / file).read_text()
