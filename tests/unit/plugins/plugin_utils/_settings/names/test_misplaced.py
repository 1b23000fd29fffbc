# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test where each variable may be set, with real inventories and variable files."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misnamed import SOURCES
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misplaced import DERIVED, HARMLESS

from lab import ROOT
from tests.support.settings.examples import EXAMPLES, TOPIC, example
from tests.support.settings.project import Project

PAIR = {
    "provision_region": "eu-west-1",
    "provision_subnet_id": "subnet-0123456789abcdef0",
    "provision_route_table_ids": ["rtb-0123456789abcdef0"],
}
EXISTING = yaml.safe_load((ROOT / "playbooks/inventory/existing.yml").read_text())
REQUIRED = {**EXISTING["evernat_hosts"]["vars"], **EXAMPLES, "cluster_name": "own", "router_eni_ip": "10.0.1.100"}
OPTIONS = {name: option for role in specs.NODE_ROLES for name, option in specs.options(role).items()}
# For each variable that provisioning needs: a value, and the setting that follows from it.
TURNED_ON = {
    "cluster_check_interval": (0, False),
    "cluster_fencing": ("aws", "aws"),
    "cluster_repair_drift": ("route", ["route"]),
    "cluster_session_manager": ("yes", True),
    "monitoring_alarm_topic_arn": (TOPIC, TOPIC),
    "monitoring_cloudwatch_namespace": ("Own/NAT", "Own/NAT"),
    "monitoring_topic_arn": (TOPIC, TOPIC),
}
# The group `prod` has both the cluster and the nodes, and `blue` has only the nodes.
INVENTORY = {
    "prod": {"children": {"evernat_pairs": {}, "evernat_hosts": {}}},
    "evernat_pairs": {"hosts": {"nat": PAIR}},
    "evernat_hosts": {"children": {"blue": {"hosts": {"nat-a": {}, "nat-b": {}}}}},
}


def evaluate(folder: Path, files: Mapping[str, Any], **facts: Any) -> tuple[dict[str, Any], list[str]]:
    """Return the settings of the cluster nat, and the errors of `site`. `files` has the variables by group or host."""
    found = Project(folder, INVENTORY, files).site(**facts)
    return found.settings, found.problems


@pytest.mark.parametrize("derived", SOURCES)
@pytest.mark.parametrize("places", [["evernat_hosts"], ["evernat_pairs", "evernat_hosts"]], ids="+".join)
def test_provisioning_takes_each_variable_from_the_nodes(tmp_path: Path, derived: str, places: list[str]) -> None:
    value, result = TURNED_ON[SOURCES[derived]]
    settings, errors = evaluate(tmp_path, {place: {SOURCES[derived]: value} for place in places})
    assert (settings[derived.removeprefix("provision_")], errors) == (result, [])


@pytest.mark.parametrize(
    "files",
    [
        {"all": {"monitoring_topic_arn": TOPIC}},
        {"prod": {"monitoring_topic_arn": TOPIC}},
        {"blue": {"monitoring_topic_arn": TOPIC}},
        {"nat-a": {"monitoring_topic_arn": TOPIC}, "nat-b": {"monitoring_topic_arn": TOPIC}},
        {"all": {"monitoring_topic_arn": f"{TOPIC}-2"}, "evernat_hosts": {"monitoring_topic_arn": TOPIC}},
        {"prod": {"monitoring_topic_arn": f"{TOPIC}-2"}, "blue": {"monitoring_topic_arn": TOPIC}},
        {"all": {"monitoring_topic_arn": "{{ topic | default('') }}"}, "blue": {"topic": TOPIC}},
        {"all": {"monitoring_topic_arn": "arn:aws:sns:{{ cluster_region }}:123456789012:{{ cluster_name }}"}},
    ],
    ids="+".join,
)
def test_provisioning_follows_ansibles_precedence(tmp_path: Path, files: dict[str, Any]) -> None:
    settings, errors = evaluate(tmp_path, files)
    assert (settings["topic_arn"], errors) == (TOPIC, [])


def test_a_value_from_include_vars_beats_the_group_all(tmp_path: Path) -> None:
    settings, errors = evaluate(tmp_path, {"all": {"cluster_fencing": "none"}}, cluster_fencing="aws")
    assert (settings["fencing"], errors) == ("aws", [])


def test_an_invalid_value_of_the_nodes_is_refused_before_the_iam_role_changes(tmp_path: Path) -> None:
    _settings, errors = evaluate(tmp_path, {"blue": {"cluster_fencing": "sometimes"}})
    assert any(error.startswith("cluster_fencing") for error in errors)


@pytest.mark.parametrize("name", sorted(OPTIONS.keys() - {*HARMLESS}))
def test_each_variable_of_the_nodes_is_refused_in_evernat_pairs(tmp_path: Path, name: str) -> None:
    """The value is an ordinary one, so that no other check applies."""
    value = OPTIONS[name].get("default", REQUIRED.get(name))
    _settings, errors = evaluate(tmp_path, {"evernat_pairs": {name: value}})
    [error] = errors
    assert error.startswith(f"{name} is set for nat, ")
    assert ("Remove it." if name in DERIVED else "Move it to the group evernat_hosts, or to evernat_nat ") in error


@pytest.mark.parametrize("name", ["cluster_authkey", "monitoring_webhook_token", "router_egress", "cluster_token"])
def test_the_advice_works_and_no_error_has_the_value(tmp_path: Path, name: str) -> None:
    value = example(name, OPTIONS[name])
    other = {"all": {"monitoring_webhook": "https://example.com/"}}
    for number, (place, count) in enumerate((("nat", 1), ("evernat_hosts", 0), ("evernat_nat", 0))):
        (tmp_path / str(number)).mkdir()
        _settings, errors = evaluate(tmp_path / str(number), {**other, place: {name: value}})
        assert len(errors) == count
        assert str(value) not in str(errors)


@pytest.mark.parametrize(
    ("files", "sentence"),
    [
        ({"all": {"cluster_token": 1500}, "nat": {"cluster_token": 2000}}, "its nodes have another value"),
        ({"blue": {"cluster_token": 1500}, "evernat_pairs": {"cluster_token": 2000}}, "its nodes have another value"),
        ({"nat-a": {"cluster_token": 2000}, "evernat_pairs": {"cluster_token": 2000}}, "but not for its nodes"),
        ({"nat-b": {"monitoring_topic_arn": TOPIC}}, "monitoring_topic_arn differs between nat-a and nat-b"),
        (
            {"blue": {"monitoring_topic_arn": "{{ ansible_facts.fqdn }}"}},
            "monitoring_topic_arn of nat-a cannot be read",
        ),
        ({"blue": {"provision_instance_type": "c7g.large"}}, "Move it to the group evernat_pairs."),
    ],
)
def test_refused(tmp_path: Path, files: dict[str, Any], sentence: str) -> None:
    [error] = evaluate(tmp_path, files)[1]
    assert sentence in error


@pytest.mark.parametrize(
    "files",
    [
        {"blue": {"cluster_token": "2000"}, "evernat_pairs": {"cluster_token": 2000}},
        {"prod": {"cluster_token": 1500}, "blue": {"cluster_token": 2000}},
        {"nat-a": {"cluster_session_manager": False, "cluster_check_interval": 60, "router_firewall": "nftables"}},
        {"nat-b": {"cluster_session_manager": True}, "nat": {"provision_session_manager": True}},
        {"blue": {"monitoring_topic_arn": "{{ ansible_facts.fqdn }}"}, "nat": {"provision_topic_arn": TOPIC}},
        {"all": {"provision_instance_type": "c7g.large"}, "nat": {"provision_instance_type": "t3.micro"}},
        {"nat": {"cluster_name": "nat", "provision_name": "{{ cluster_name }}"}},
    ],
)
def test_accepted(tmp_path: Path, files: dict[str, Any]) -> None:
    assert evaluate(tmp_path, files)[1] == []
