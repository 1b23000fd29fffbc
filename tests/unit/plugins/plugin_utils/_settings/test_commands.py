# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a command which deploys nothing fails only on the variables that it uses."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action import role_settings
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import commands, provisioned, specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import trust_as_template

from tests.support.plugins.fake_host import action
from tests.support.plugins.role_variables import context, inside, judged

PAIR = {
    "provision_name": "nat",
    "provision_region": "eu-west-1",
    "provision_subnet_id": "subnet-0123456789abcdef0",
    "provision_route_table_ids": ["rtb-0123456789abcdef0"],
}
NO_TYPE = [[1.5], {"a": [2.5]}]  # no variable accepts this
NOT_USED = [
    {"router_conntrack": {"nf_conntrack_max": 0}},
    {"cluster_maintenance_window": "Sunday"},
    {"cluster_monitor_interval": 0},
    {"cluster_fencing": "sometimes"},
    {"cluster_fencng": "aws"},
    {"cluster_nat64": True},
    {"router_table": 150},
    {"router_egress": {"mode": "block"}},
    {"monitoring_topic_arn": trust_as_template("{{ 1 / 0 }}")},
    {"provision_system": "ubuntu-22.04"},
    {"provision_timeout": 0},
    {"provision_user_data": "# Copyright\n#cloud-config\npackages: [a]\n"},
    {"provision_role_path": "/a b/"},
    {"provision_spot": True, "provision_replace_hosts": False},
]


def task(role: str, given: dict[str, Any], **options: Any) -> dict[str, Any]:
    return action(role_settings.ActionModule, [], role=role, **options).run(task_vars=inside(role, given))


def teardown(given: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the results of the playbook's task and of the role's."""
    return [
        task("provision", {**PAIR, **given}, command="teardown", others=others) for others in ([*specs.NODE_ROLES], [])
    ]


def outcome(command: commands.Command, given: dict[str, Any]) -> tuple[Any, list[str], list[str]]:
    return provisioned.read_own(context(), inside("provision", {**PAIR, **given})).for_command(command)


def test_each_variable_that_a_command_lists_exists() -> None:
    known = {*specs.options(*specs.CLUSTER_ROLES, "trial"), *specs.PLAYBOOK_VARIABLES, *specs.INVENTORY_GROUPS}
    listed = [each.variables or () for each in vars(commands).values() if isinstance(each, commands.Command)]
    assert {name for names in listed for name in names} - known == set()


@pytest.mark.parametrize("given", NOT_USED, ids=str)
def test_a_problem_stops_a_deployment_and_is_a_warning_for_the_others(given: dict[str, Any]) -> None:
    (problem,) = judged({**PAIR, **given}).problems
    assert [each.get("msg") for each in teardown(given)] == [None, None]
    for command in (commands.VERIFY, commands.TO_NAT_GATEWAYS):
        _settings, errors, warnings = outcome(command, given)
        assert (errors, warnings) == ([], [f"{problem} This stops only a deployment."])


@pytest.mark.parametrize("name", specs.options(*specs.NODE_ROLES))
def test_no_variable_of_the_nodes_stops_a_removal(name: str) -> None:
    assert [each.get("msg") for each in teardown({name: NO_TYPE})] == [None, None]
    assert outcome(commands.TO_NAT_GATEWAYS, {name: NO_TYPE})[1] == []


@pytest.mark.parametrize("name", specs.options("provision"))
def test_each_wrong_provision_variable_stops_teardown(name: str) -> None:
    assert [name in each["msg"] for each in teardown({name: NO_TYPE})] == [True, True]


@pytest.mark.parametrize(
    "given",
    [
        {"provision_elastic_ip": ["203.0.113.7"]},
        {"provision_subnet_id": "public"},
        {"provision_region": "eu-wset-1"},
        {"provision_system": "ubuntu-20.04"},
        {"elastic_ips": ["203.0.113.7"]},
        {"teardown_waits": 60},
    ],
    ids=str,
)
def test_these_stop_teardown(given: dict[str, Any]) -> None:
    assert next(iter(given)) in teardown(given)[0]["msg"]


def test_teardown_works_with_variables_that_contradict_each_other() -> None:
    given = {"provision_failover": "elastic_ip", "provision_eni_ip": "10.0.1.100"}
    assert [each.get("msg") for each in teardown(given)] == [None, None]
    assert len(outcome(commands.VERIFY, given)[1]) == len(outcome(commands.TO_NAT_GATEWAYS, given)[1]) == 1


def test_a_number_outside_its_range_gets_its_default() -> None:
    assert teardown({"provision_timeout": 0})[1]["timeout"] == 300


def test_a_cluster_on_ubuntu_22_04_keeps_its_user_and_cannot_be_deployed() -> None:
    settings, errors, [warning] = outcome(commands.VERIFY, {"provision_system": "Ubuntu 22.04"})
    assert (settings["system"], settings["ssh_user"], errors) == ("ubuntu-22.04", "ubuntu", [])
    assert warning.startswith("provision_system is ubuntu-22.04, whose Pacemaker and Python are too old.")
    assert "22.04" not in judged({**PAIR, "provision_system": "centos"}).problems[0]


def test_a_switchover_uses_the_default_of_a_value_that_selects_no_node() -> None:
    given = {"cluster_token": 1, "cluster_stickiness": "high", "cluster_tokn": 1, "cluster_timeout": "5m"}
    assert task("cluster", given)["failed"]
    found = task("cluster", {**given, "cluster_switchover_from": "nat-b"}, command="switchover")
    assert (found.get("msg"), found["timeout"], found["switchover_from"]) == (None, 240, "nat-b")


@pytest.mark.parametrize(
    "given",
    [
        {"cluster_switchover_from": 1.5},
        {"cluster_switchover_service": ["nat-a", "nat-b"]},
        {"cluster_switchover_form": "nat-a"},
        {"cluster_switchover_from": trust_as_template("{{ nowhere }}")},
    ],
    ids=str,
)
def test_a_switchover_never_uses_the_default_for_its_target(given: dict[str, Any]) -> None:
    assert next(iter(given)) in task("cluster", given, command="switchover")["msg"]


def test_a_misspelled_target_stops_the_playbook() -> None:
    (error,) = outcome(commands.VERIFY, {"switchover_servce": "nat-a"})[1]
    assert "Did you mean switchover_service?" in error


def test_an_unreadable_fencing_setting_stops_new_images_but_not_an_upgrade() -> None:
    """With its default, Auto Scaling would replace a fenced node."""
    assert len(outcome(commands.REPLACEMENT, {"cluster_fencing": "asw"})[1]) == 1
    assert "failed" not in task("cluster", {"cluster_fencing": "asw"}, command="upgrade")
    assert task("cluster", {"cluster_boot": "nver"}, command="upgrade")["failed"]


def test_the_inventory_of_configure_is_named_as_the_cause() -> None:
    given = {"groups": {"evernat_hosts": ["nat-a"]}, "hostvars": {"nat-a": {"cluster_nodes": []}}}
    message = task("provision", given, command="teardown")["msg"]
    assert message.startswith("This inventory describes a cluster on your own instances")
