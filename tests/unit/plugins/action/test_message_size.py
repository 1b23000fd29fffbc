# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that no message about a setting grows with its value."""

import pytest
from ansible_collections.evernat.aws.plugins.action.role_settings import ActionModule

from tests.support.plugins.fake_host import action
from tests.support.plugins.role_variables import inside

PAIR = {
    "provision_name": "nat",
    "provision_subnet_id": "subnet-0123456789abcdef0",
    "provision_route_table_ids": ["rtb-0123456789abcdef0"],
}


def result(name, value):
    role = name.partition("_")[0]
    return action(ActionModule, [], role=role, others=["trial"]).run(task_vars=inside(role, {**PAIR, name: value}))


@pytest.mark.parametrize(
    ("name", "end"),
    [
        ("provision_timeout", "without a unit."),
        ("provision_name", "would do."),
        ("router_fast_path", "true or false."),
        ("cluster_timeout", "without a unit."),
        ("monitoring_exporters", "node or hacluster."),
    ],
)
def test_a_long_value_leaves_the_name_and_the_fix(name, end):
    message = result(name, "x" * 100_000)["msg"]
    assert message.startswith(name)
    assert message.endswith(end)
    assert len(message) < 1000


@pytest.mark.parametrize("name", ["provision_admin_cidrs", "router_client_cidrs", "monitoring_exporters"])
def test_of_many_problems_only_the_first_are_shown(name):
    message = result(name, [f"wrong{number}" for number in range(1000)])["msg"]
    assert message.startswith(name)
    assert "wrong0" in message
    assert len(message) < 10_000


def test_a_value_with_many_lines_is_shortened():
    assert len(result("provision_timeout", "x\n" * 100_000)["msg"]) < 1000


def test_warnings_are_limited_too():
    warnings = result("provision_tags", {f"key{number}": number for number in range(1000)})["warnings"]
    assert len(warnings) == 40
    assert "[961 more lines]" in warnings
