# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each slip can still be made, and what notices it is still there. `tests/run slips` makes them."""

from __future__ import annotations

import ast

import pytest
from slips import ROOT, load, make


@pytest.mark.parametrize("slip", load(), ids=lambda slip: slip["slip"])
def test_a_slip_can_be_made_and_noticed(slip: dict[str, str]) -> None:
    sound = (ROOT / slip["file"]).read_text()
    broken = make(slip, sound)
    assert broken != sound
    if slip["file"].endswith(".py"):
        ast.parse(broken)
    file, _, test = slip["test"].partition("::")
    assert f"def {test.partition('[')[0]}(" in (ROOT / file).read_text()
