# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how long an instance's report keeps a status."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from rollout import reporter
from rollout.model import Report


@pytest.mark.parametrize(
    ("is_waiting", "level", "seconds"), [(False, "warning", 10), (True, "warning", 40), (True, "critical", 10)]
)
def test_a_report_drops_a_problem_that_has_passed(monkeypatch, is_waiting, level, seconds):
    problem = {"kind": "host-lost", "host": "nat-a", "level": level, "text": "a problem", "remedy": "wait"}
    node, clock = Mock(), Mock()
    node.load_report.return_value = Report(instance_id="i-1")
    node.status.side_effect = [{"troubles": [problem]}, {"troubles": []}]
    monkeypatch.setattr(reporter, "time", clock)
    own = reporter.Reporter("nat-b", node, Mock())
    own.is_waiting = is_waiting

    counts = []
    for now in (0, seconds - 1, seconds + 1):
        clock.monotonic.return_value = now
        own.observe()
        counts.append(len(own.report.problems))
    assert counts == [1, 1, 0]
