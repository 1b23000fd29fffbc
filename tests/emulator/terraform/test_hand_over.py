# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test Terraform's part of "Change the topology", with the way back. No instance boots: the test makes each cutover."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.terraform import migration
from tests.support.terraform.deployment import Deployment, deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
HANDED_OVER = ("hand_over", "one_zone")
FAILOVER_CALLS = re.compile("AssociateAddress|DisassociateAddress|ReplaceRoute")


def write(root: Deployment, *steps: str) -> None:
    repairs = '  settings = { cluster_repair_drift = ["route", "elastic_ip"] }\n'
    text = migration.configuration(migration.VPC + migration.OLD_CLUSTER, steps, repairs)
    if steps:
        text = text.replace(migration.EGRESS_IP, root.state()['aws_eip.nat["nat"]']["public_ip"])
    root.tofu.folder.joinpath("main.tf").write_text(text.replace(migration.SOURCE, "../terraform"))
    root.tofu("init", "-no-color")
    root.tofu.shell(migration.commands("plan"))


def may_move(root: Deployment) -> list[str]:
    """Return the clusters whose role may change addresses or routes."""
    policies = {label: root.state(label)["aws_iam_role_policy.hosts"]["policy"] for label in ("nat", "egress")}
    return [label for label, policy in policies.items() if FAILOVER_CALLS.search(policy)]


def test_terraform_never_moves_or_releases_the_address_and_deletes_no_route(tmp_path: Path) -> None:
    with deployment(tmp_path, elastic_ip_quota=5) as root:
        net = root.create_network(public=2, private=2)
        migration.write_stand_ins(tmp_path, net.public, net.tables)
        (root.tofu.folder / "evernat").symlink_to(ROOT)  # for the plan check
        write(root)
        root.apply()
        address, mark = root.state()['aws_eip.nat["nat"]']["id"], root.aws.calls.mark()

        def holder() -> str:
            return root.ec2.describe_addresses(AllocationIds=[address])["Addresses"][0]["NetworkInterfaceId"]

        write(root, *HANDED_OVER)
        root.apply()
        old, new = root.interface("nat").id, root.interface("egress-a", "egress").id
        assert (holder(), {*root.routes().values()}, may_move(root)) == (old, {new}, ["egress"])
        root.activate("egress-a", on="egress-a", label="egress")
        plan = root.plan(refresh=True)
        assert (plan.errors, plan.actions) == ([], {})

        write(root, *HANDED_OVER, "hand_back")
        root.apply()
        assert (holder(), {*root.routes().values()}, may_move(root)) == (new, {old}, ["nat"])

        write(root, *HANDED_OVER)
        root.apply()
        write(root, *HANDED_OVER, "old_gone")
        root.apply()
        assert (holder(), {*root.routes().values()}) == (new, {new})
        assert "DeleteRoute" not in [call.action for call in root.aws.calls.mutating(mark)]
        plan = root.plan(refresh=True)
        assert (plan.errors, plan.actions) == ([], {})
