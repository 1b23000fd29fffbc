# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The generated parts of settings.md, terraform.md and the roles' READMEs: the settings, in three groups."""

from __future__ import annotations

import json
import re
from typing import Any

import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.ranges import RANGES

from tests.support.docs import markdown, roles, terraform_module

COMMON = "Common"
TUNING = "Tuning"
SET_BY_TOOLS = "Set by the tools"
COMMON_NAMES = {
    *("provision_name", "provision_region", "provision_subnet_id", "provision_route_table_ids", "provision_network"),
    *("provision_failover", "provision_hosts", "provision_instance_type", "provision_elastic_ips", "provision_tags"),
    *("provision_admin_cidrs", "provision_nat64", "router_conntrack", "router_egress"),
    *("cluster_maintenance_window", "cluster_session_manager", "cluster_home_after", "cluster_path_targets"),
    *("monitoring_alarm_topic_arn", "monitoring_topic_arn", "monitoring_webhook", "monitoring_exporters"),
    *("trial_faults", "trial_runs", "trial_confirm"),
}
COMMON_INPUTS = {
    *("name", "zones", "failover", "instance_types", "settings", "alarm_topic_arns", "tags"),
    *("key_name", "ssh_cidrs", "nat64"),
}
# What the tools derive from other settings, in addition to the variables that describe the cluster to a node.
DERIVED_NAMES = {
    *("provision_put_routes", "provision_drift_check", "provision_repair_drift", "provision_fencing"),
    *("provision_topic_arn", "provision_cloudwatch_namespace", "provision_alarm_topic_arn"),
    *("provision_session_manager", "cluster_managed_by", "cluster_egress_url", "cluster_replication"),
    *("cluster_switchover_from", "cluster_switchover_service"),
    *("monitoring_alarm_cluster", "monitoring_pair", "monitoring_region", "trial_pair", "trial_region", "trial_tags"),
}
NODE_NAMES = host_vars.variables({"nodes": [{"name": "a"}, {"name": "b"}], "nat64": True}, "a").keys()
BEGIN = "<!-- begin of the variables: written by tests/snapshots/write -->"
END = "<!-- end of the variables -->"


def group_of(name: str) -> str:
    if name in COMMON_NAMES:
        return COMMON
    if name in NODE_NAMES or name in DERIVED_NAMES:
        return SET_BY_TOOLS
    return TUNING


def variables(group: str, *role_names: str) -> str:
    """Return a table with a row for each variable of a group, and for each key of a variable that has keys."""
    rows = []
    for role in role_names:
        defaults = yaml.safe_load((roles.ROLES / role / "defaults/main.yml").read_text())
        for name, option in roles.options(role).items():
            if group_of(name) != group:
                continue
            rows.append(_row(name, option, defaults.get(name)))
            parent = f"{name}[]" if option["type"] == "list" else name
            for key, inner in option.get("options", {}).items():
                rows.append(_row(f"{parent}.{key}", inner, inner.get("default")))
    return markdown.table(["Variable", "Type", "Default", "Description"], rows) if rows else ""


def role_readme(role: str) -> str:
    """Return a role's README with current tables."""
    text = (roles.ROLES / role / "README.md").read_text()
    tables = {group: variables(group, role) for group in (COMMON, TUNING, SET_BY_TOOLS)}
    sections = [f"### {group}\n\n{table}" for group, table in tables.items() if table]
    return "\n\n".join([text[: text.index(BEGIN)] + BEGIN, *sections, text[text.index(END) :]])


def inputs(group: str) -> str:
    rows = []
    for name, variable in terraform_module.blocks("variable").items():
        if (name in COMMON_INPUTS) == (group == COMMON):
            kind = re.sub(r"\{.*\}", "...", variable["type"], flags=re.S)
            rows.append([f"`{name}`", f"`{kind}`", f"`{variable['default']}`", json.loads(variable["description"])])
    return markdown.table(["Input", "Type", "Default", "Description"], rows)


def outputs() -> str:
    found = terraform_module.blocks("output").items()
    return markdown.table(
        ["Output", "Description"], [[f"`{name}`", json.loads(each["description"])] for name, each in found]
    )


def _row(name: str, option: dict[str, Any], actual_default: Any) -> list[str]:
    description = option["description"]
    text = _from_ansible_markup(description if isinstance(description, str) else " ".join(description))
    if "choices" in option:
        text += f" Choices: {markdown.code_list(option['choices'])}."
    if limits := RANGES.get(name.replace("[]", "")):
        text += f" Range: {limits}."
    return [f"`{name}`", option["type"], _default(option, actual_default), text]


def _default(option: dict[str, Any], actual: Any) -> str:
    """Return the spec's default only if writing it equals leaving it unset, which is not so for router_fast_path."""
    if option.get("required"):
        return "*required*"
    documented = json.dumps(option.get("default"))
    return f"`{documented}`" if "default" in option and documented == json.dumps(actual) else "*unset*"


def _from_ansible_markup(text: str) -> str:
    """Convert markup such as O(name) and C(code) to Markdown."""
    text = re.sub(r"\bO\([\w.]+#role:\w+:([\w=]+)\)", r"`\1`", text)
    return re.sub(r"\b[BCEIMOPV]\(([^()]+)\)", r"`\1`", text)
