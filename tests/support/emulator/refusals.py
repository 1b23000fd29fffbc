# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Assert that a playbook refuses its input before it changes anything."""

from __future__ import annotations

from lab.operator import PlaybookRun
from tests.support.emulator.emulated_site import Site


def assert_refused(site: Site, run: PlaybookRun, mark: int, *sentences: str) -> None:
    printed = " ".join(run.output.split())
    assert run.rc != 0
    assert run.output.count("fatal: ") + run.output.count("failed: ") >= 1
    for sentence in sentences:
        assert sentence in printed
    assert site.writes(mark) == []
