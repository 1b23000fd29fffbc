# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the metrics on which the CloudWatch alarms depend."""

from __future__ import annotations

import json

import pytest

from evernat.health import alarms, troubles
from evernat.state.alarms import Published
from tests.support.node.recorded import changed


@pytest.mark.parametrize(
    ("node", "state", "values"),
    [
        ("nat-a", {}, [1, 0]),
        ("nat-b", {}, [0, 1]),
        ("nat-a", {"not_forwarding": ["not-forwarding: a chain drops them"]}, [0, 0]),
        ("nat-a", {"b": {"online": False}}, [1, 0]),
        ("nat-b", {"pair": {"takers": {"nat-b": False}}}, [0, 0]),
        ("nat-b", {"ec2": ["UnauthorizedOperation"]}, [0, 0]),
    ],
)
def test_a_node_reports_whether_it_serves_and_whether_it_could_take_over(node, state, values):
    seen = changed(node, **state)
    assert [*alarms.values_of(seen, troubles.find(seen), troubles.is_ready(seen, node)).values()] == values


@pytest.mark.parametrize(("seconds", "count"), [(59, 0), (60, 1)])
def test_calls_that_fail_for_a_minute_are_a_problem(seconds, count):
    seen = changed()
    seen.alarm_metrics = Published(json.dumps({"failing_since": seen.at - seconds, "error": "AccessDenied"}))
    assert ["AccessDenied" in each.text for each in troubles.find(seen) if each.kind == "alarms"] == [True] * count
