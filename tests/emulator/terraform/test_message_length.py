# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that no error message of the module grows with its input."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.terraform.deployment import deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
LONG = "x" * 20000
MANY = [f"entry-{number}-{'x' * 100}" for number in range(200)]
MAX_LINES, MAX_LINE_LENGTH = 21, 1000

# The arguments of a cluster, and a part of each error.
CHECKS = (
    {
        "route_table_ids": [*MANY[:50], *MANY[:50]],
        "ssh_cidrs": [*(f"10.0.{number}.0/24" for number in range(100)), "office"],
        "instance_types": ["t4g.small", *(f"{each}.small" for each in MANY)],
        "alarm_topic_arns": [LONG],
        "tags": {f"{each},": "," for each in MANY},
        "iam_policy_arns": dict.fromkeys(MANY, "name"),
        "iam_permissions_boundary": LONG,
        "image_id": LONG,
        "settings": {
            **dict.fromkeys(MANY, 1),
            "cluster_maintenance_window": LONG,
            "router_conntrack": {"nf_conntrack_max": LONG, **dict.fromkeys(MANY, 1)},
            "router_egress": {"mode": LONG, "groups": {LONG: {"allow": ["a b"] * 50}}},
            "router_table": "9" * 2000,
        },
    },
    [
        "include one twice", 'have ["office"]', "mixes Arm and x86", "alarm_topic_arns is",
        "tags has the keys", "tags has invalid", "iam_policy_arns has", "iam_permissions_boundary is",
        "There is no AMI", "unknown names", "Use a weekday", "router_conntrack", "router_egress.mode", "router_table",
    ],
)  # fmt: skip
VARIABLES = (
    {
        "zones": {"a": {"subnet_id": ""}, LONG: {"subnet_id": ""}}, "failover": LONG, "name": LONG,
        "instance_types": MANY, "iam_path": f" {LONG}", "rollout_timeout": 10**2000,
    },
    ["zones has", "failover is", "name is", "instance_types is", "iam_path is", "rollout_timeout is"],
)  # fmt: skip


@pytest.mark.parametrize(("arguments", "parts"), [CHECKS, VARIABLES], ids=["checks", "variables"])
def test_huge_inputs_give_short_errors(tmp_path: Path, arguments: dict, parts: list[str]) -> None:
    with deployment(tmp_path) as root:
        root.write(nat={**root.create_network().lists(1), **arguments})
        errors = [error for error in root.plan().errors if any(part in error for part in parts)]
    assert [part for part in parts if not any(part in error for error in errors)] == []
    assert [error[:100] for error in errors if len(error.splitlines()) > MAX_LINES + 2] == []
    assert [line[:100] for error in errors for line in error.splitlines() if len(line) > MAX_LINE_LENGTH] == []
