# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the defaults that derive from another role's setting."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action.role_settings import ActionModule

from tests.support.plugins.fake_host import action
from tests.support.plugins.role_variables import inside, judged

PAIR = {
    "provision_name": "nat",
    "provision_subnet_id": "subnet-0123456789abcdef0",
    "provision_route_table_ids": ["rtb-0123456789abcdef0"],
}


def result(role: str, given: dict[str, Any], **options: Any) -> dict[str, Any]:
    return action(ActionModule, [], role=role, **options).run(task_vars=inside(role, given))


@pytest.mark.parametrize(
    ("given", "name", "value"),
    [
        ({"cluster_check_interval": ""}, "drift_check", True),
        ({"cluster_check_interval": None}, "drift_check", True),
        ({"cluster_check_interval": "0x10"}, "drift_check", True),
        ({"cluster_check_interval": "60 # a minute"}, "drift_check", True),
        ({"cluster_check_interval": "0 # never"}, "drift_check", False),
        ({"cluster_check_interval": "no"}, "drift_check", False),
        ({"cluster_fencing": ""}, "fencing", "none"),
        ({"cluster_repair_drift": ""}, "repair_drift", []),
        ({"cluster_session_manager": ""}, "session_manager", False),
    ],
)
def test_provisioning_follows_the_value_that_the_nodes_get(given: dict[str, Any], name: str, value: Any) -> None:
    validated = judged({**PAIR, **given})
    assert (validated.problems, validated.settings[name]) == ([], value)


@pytest.mark.parametrize(("given", "value"), [(None, True), ("", True), ("no # off", False)])
def test_the_cluster_role_follows_the_routers_replication(given: Any, value: bool) -> None:
    assert result("cluster", {"router_replication": given})["replication"] is value


def test_the_trial_follows_blank_settings_of_the_cluster() -> None:
    found = result("trial", {"provision_name": "nat", "provision_region": None})
    assert (found["pair"], found["region"]) == ("nat", "")


@pytest.mark.parametrize(("given", "value"), [(None, 240), ("", 240), ("0x10", 16), ("90 # longer", 90)])
def test_a_switchover_gets_converted_settings(given: Any, value: int) -> None:
    assert result("cluster", {"cluster_timeout": given}, command="switchover")["timeout"] == value


@pytest.mark.parametrize("command", ["deploy", "switchover"])
@pytest.mark.parametrize(
    ("role", "name", "secret"),
    [("cluster", "cluster_authkey", "SECRET42" * 32), ("monitoring", "monitoring_webhook", "https://a.example/SECRET")],
)
def test_no_result_has_a_secret(role: str, name: str, secret: str, command: str) -> None:
    found = result(role, {name: secret}, command=command)
    assert "failed" not in found
    assert "SECRET" not in str(found)
