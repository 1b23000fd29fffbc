# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The generated parts of iam.md: the statements of each policy."""

from __future__ import annotations

import json
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import iam_policy

from lab import ROOT
from tests.support.docs import markdown

RESOURCES = iam_policy.Resources(["ENI"], ["EGRESS_IP"], ["TABLE"], ["GROUP"]).as_arns("arn:aws:ec2:*:*:")
DEFAULTS = {
    "name": "nat",
    "drift_check": True,
    "repair_drift": [],
    "fencing": "none",
    "topic_arn": "",
    "cloudwatch_namespace": "",
}
OPTIONS = {
    "`cluster_fencing`": {"fencing": "aws"},
    "`cluster_repair_drift`": {"repair_drift": ["source_dest_check", "elastic_ip", "route"]},
    "`cluster_session_manager`": {"session_manager": True},
    "`monitoring_topic_arn`": {"topic_arn": "TOPIC"},
    "`monitoring_cloudwatch_namespace`": {"cloudwatch_namespace": "NAT"},
    "Alarms": {"alarm_topic_arn": "TOPIC"},
}
METHODS = {"elastic_ip": iam_policy.per_zone_policy, "floating_eni": iam_policy.shared_eni_policy}


def policy(path: str) -> str:
    """Return the table for a policy file of the repository."""
    return _table(json.loads((ROOT / path).read_text()))


def instance_policy(method: str) -> str:
    return _table(METHODS[method](DEFAULTS, RESOURCES))


def optional_actions() -> str:
    """Return a table of the actions that each setting adds to the instances' policy."""
    rows = []
    for setting, values in OPTIONS.items():
        added = set()
        for build in METHODS.values():
            added |= _actions(build({**DEFAULTS, **values}, RESOURCES)) - _actions(build(DEFAULTS, RESOURCES))
        rows.append([setting, markdown.code_list(sorted(added))])
    return markdown.table(["Setting", "Additional actions"], rows)


def _actions(document: dict[str, Any]) -> set[str]:
    return {action for statement in document["Statement"] for action in _as_list(statement["Action"])}


def _table(document: dict[str, Any]) -> str:
    rows = []
    for statement in document["Statement"]:
        name = statement["Sid"] if statement["Effect"] == "Allow" else f"{statement['Sid']} (denies)"
        resources = [arn.split(":", 5)[-1] for arn in _as_list(statement["Resource"])]
        keys = sorted({key for test in statement.get("Condition", {}).values() for key in test})
        rows.append([name, *map(markdown.code_list, (_as_list(statement["Action"]), resources, keys))])
    return markdown.table(["Statement", "Actions", "Resources", "Condition keys"], rows)


def _as_list(value: str | list[str]) -> list[str]:
    return [value] if isinstance(value, str) else value
