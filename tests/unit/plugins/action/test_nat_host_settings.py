# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a Terraform cluster come from its instances, which the control node does not trust."""

from __future__ import annotations

import base64
import json
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action.nat_host_settings import ActionModule
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs

from tests.support.plugins.fake_host import action
from tests.support.plugins.role_variables import loaded

APPLIED = loaded(specs.ROLES_DIR.parent / "playbooks" / "inventory" / "existing.yml")["evernat_hosts"]["vars"]
MAGIC = {"inventory_hostname": "nat-a", "groups": {"evernat_hosts": ["nat-a", "nat-b"]}}
OUTPUT = {"cluster_name": "nat", "cluster_region": "eu-west-1", "evernat_owner": "nat-1", **MAGIC}


def file(content: str) -> dict[str, str]:
    return {"content": base64.b64encode(content.encode()).decode()}


def applied(**changes: Any) -> dict[str, str]:
    return file(json.dumps({"evernat_hosts": {"hosts": {"nat-a": {}}, "vars": {**APPLIED, **changes}}}))


def run(answer: dict[str, Any]) -> dict[str, Any]:
    return action(ActionModule, [answer]).run(task_vars=OUTPUT)


def test_a_node_gets_the_applied_settings_and_its_own_part() -> None:
    result = run(applied(cluster_knet_ping={"interval": 300}, verify_egress_url=""))
    expected = {
        "cluster_knet_ping": {"interval": 300},
        "verify_egress_url": "",
        "cluster_managed_by": "terraform",
        "router_sync_peer": "10.0.1.12",
    }
    assert {name: result["variables"][name] for name in expected} == expected
    assert result["warnings"] == []


@pytest.mark.parametrize(
    "name",
    ["ansible_connection", "groups", "name", "__cluster_command", "evernat_owner", "provision_name", "cluster_authkey"],
)
def test_other_variables_and_secrets_are_ignored(name: str) -> None:
    assert run(applied(**{name: "local"})) == run(applied())


def test_an_instance_cannot_set_facts() -> None:
    assert run({**applied(), "ansible_facts": {"cluster_name": "other"}}) == run(applied())


@pytest.mark.parametrize("value", ["{{ 1 }}", "{% if 1 %}{% endif %}", "#jinja2:x", [{"a": "{{ 1 }}"}], {"{{ 1 }}": 1}])
def test_a_template_is_refused(value: Any) -> None:
    assert "has a Jinja template in cluster_endpoint" in run(applied(cluster_endpoint=value))["msg"]


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        ({"failed": True, "msg": "file not found"}, "could not be read: file not found. An instance writes"),
        *((file(text), "is not a JSON inventory") for text in ("", "[]", "{}", '{"evernat_hosts": {"vars": 1}}')),
        (applied(cluster_name="other"), "has cluster_name 'other', but your inventory has 'nat'"),
        (applied(cluster_eni_id="x"), "These settings are from /etc/evernat/inventory.json"),
    ],
)
def test_an_unusable_file_is_reported(answer: dict[str, Any], error: str) -> None:
    result = run(answer)
    assert result["failed"]
    assert error in result["msg"]


def test_an_inventory_of_configure_needs_no_file() -> None:
    variables = action(ActionModule, []).run(task_vars={**APPLIED, **MAGIC})["variables"]
    assert (variables["cluster_managed_by"], variables["router_sync_peer"]) == ("configure", "10.0.1.12")
