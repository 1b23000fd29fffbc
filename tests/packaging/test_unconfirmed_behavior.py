# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the acceptance command's report covers the table of unconfirmed AWS behavior."""

from __future__ import annotations

import re

from lab import ROOT
from tests.support.emulator.nodeless import RECORD
from tools.acceptance.questions import QUESTIONS
from tools.acceptance.report import OTHER_CLUSTERS, traffic_answers


def test_the_report_has_a_row_for_each_assumption() -> None:
    page = (ROOT / "docs/development/design.md").read_text()
    section = page.partition("\n## Unconfirmed AWS behavior\n")[2].partition("\n## ")[0]
    documented = re.findall(r"^\| ([^|]+?)(?: [†‡])? \|", section, re.MULTILINE)[1:]
    reported = [each.assumption for each in (*QUESTIONS, *traffic_answers(RECORD))]
    assert sorted(documented) == sorted([*reported, *OTHER_CLUSTERS])
