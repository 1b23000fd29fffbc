# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the module with HashiCorp's Terraform, whose functions differ in places. Most other tests use OpenTofu."""

from __future__ import annotations

import base64
import gzip
import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import ROOT
from lab.aws.settings import DEBIAN_13_ARM_AMI
from tests.support.terraform.deployment import Deployment, Expression, deployment
from tests.support.terraform.tofu import OLDEST_TERRAFORM, Missing, Tofu, copy_module

MOVES_HOOKS_IN_PLACE = "9af6290c"
SETTINGS = {
    "router_conntrack": {"nf_conntrack_max": 99999},
    "router_egress": {"mode": "enforce", "allow": ["a.example"]},
}


@pytest.fixture
def root(installed: None, tmp_path: Path) -> Iterator[Deployment]:
    copy_module(tmp_path)
    with deployment(tmp_path) as root:
        root.write(nat={"zones": root.create_network().zones("a"), "failover": "elastic_ip", "settings": SETTINGS})
        yield root


@pytest.fixture
def terraform(root: Deployment) -> Tofu:
    try:
        return root.tofu.as_terraform()
    except Missing as why:
        pytest.skip(str(why))


def planned(run: Tofu) -> tuple[set[str], set[str]]:
    """Return the planned resources, and the files of the collection."""
    run("plan", "-no-color", "-out=tfplan")
    shown = json.loads(next(line for line in run("show", "-json", "tfplan").splitlines() if line.startswith("{")))
    found = {each["address"]: each["change"]["after"] for each in shown["resource_changes"]}
    packed = found["module.nat.aws_s3_object.collection"]["content_base64"]
    return {*found}, {*json.loads(gzip.decompress(base64.b64decode(packed)))}


def test_both_programs_plan_the_same_resources_and_files(root: Deployment, terraform: Tofu) -> None:
    assert planned(terraform) == planned(root.tofu)


@pytest.mark.slow
def test_a_cluster_is_created_and_destroyed_after_its_image_is_withdrawn(root: Deployment, terraform: Tofu) -> None:
    root.tofu = terraform
    root.apply()
    assert terraform.changes() == ""
    root.aws.withdraw_image(DEBIAN_13_ARM_AMI)
    [error] = root.plan().errors
    assert "There is no AMI" in error
    root.destroy()
    assert root.leftovers() == {}


@pytest.mark.slow
def test_a_replaced_group_blocks_no_plan_and_the_manual_repairs_the_state_of_a_release(
    root: Deployment, terraform: Tofu
) -> None:
    def apply(**arguments: object) -> None:
        root.write(nat={"zones": zones, "failover": "elastic_ip", "rollout_timeout": 0, **arguments})
        root.apply()

    root.tofu = terraform
    zones = root.create_network().zones("a")
    root.use_module(MOVES_HOOKS_IN_PLACE)
    apply()
    apply(spot=True)
    root.use_module()
    assert "Unexpected Identity Change" in root.apply(codes=(1,))

    groups = set(root.aws.groups())
    [repair] = re.findall(r"`(terraform state rm .*?)`", (ROOT / "docs/troubleshooting.md").read_text())
    terraform.shell(repair)
    root.apply()
    assert (set(root.aws.groups()), terraform.changes()) == (groups, "")

    apply(spot=False)
    assert len(set(root.aws.groups()) - groups) == 1
    assert terraform.changes() == ""


@pytest.mark.slow
def test_the_oldest_terraform_creates_and_destroys_a_cluster(installed: None, tmp_path: Path) -> None:
    """The inputs have unknown values, which its `try` handles differently."""
    copy_module(tmp_path)
    with deployment(tmp_path) as root:
        try:
            root.tofu = root.tofu.as_terraform(OLDEST_TERRAFORM)
        except Missing as why:
            pytest.skip(str(why))
        unknown = Expression("terraform_data.later.output")
        cluster = {
            "zones": root.create_network().zones("a"),
            "failover": "elastic_ip",
            "tags": {"karpenter.sh/discovery": unknown},
            "settings": {**SETTINGS, "monitoring_webhook_token": unknown, "monitoring_webhook": "https://a.example"},
        }
        root.write('resource "terraform_data" "later" {\n  input = "shop"\n}\n', nat=cluster)
        root.apply()
        assert root.tofu.changes() == ""
        root.destroy()
        assert root.leftovers() == {}
