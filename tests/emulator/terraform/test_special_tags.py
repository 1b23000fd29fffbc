# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the tags that Karpenter selects or that the instance metadata cannot show, and the newest burstable types."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from lab.hosts.wait import wait_until
from tests.support.terraform.deployment import Deployment, Expression, deployment, hcl
from tests.support.terraform.tofu import Missing

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
WITHOUT_THESE_RULES = "9af6290c"
DISCOVERY = "karpenter.sh/discovery"
EXCLUDED = {"groups": ["evernat:excluded"] * 2, "others": {"shop"}}


def provider(default_tags: dict[str, str]) -> str:
    return f'provider "aws" {{\n  default_tags {{\n    tags = {hcl(default_tags)}\n  }}\n}}\n'


def discovery_values(root: Deployment) -> dict[str, Any]:
    """Return the values of Karpenter's tag, for the security groups and for all other resources."""
    tags = root.ec2.describe_tags(Filters=[{"Name": "key", "Values": [DISCOVERY]}])["Tags"]
    groups = {each["GroupId"] for each in root.ec2.describe_security_groups()["SecurityGroups"]}
    return {
        "groups": [tag["Value"] for tag in tags if tag["ResourceId"] in groups],
        "others": {tag["Value"] for tag in tags if tag["ResourceId"] not in groups},
    }


def ids(root: Deployment, label: str = "nat") -> set[str]:
    return {each.id for each in root.instances(label).values()}


def metadata_tags(root: Deployment, label: str = "nat") -> list[str]:
    found = root.ec2.describe_instances(InstanceIds=[*ids(root, label)])["Reservations"]
    return [each["Instances"][0]["MetadataOptions"]["InstanceMetadataTags"] for each in found]


def replace_instances(root: Deployment) -> None:
    old = ids(root)
    root.ec2.terminate_instances(InstanceIds=[*old])
    wait_until("both instances are replaced", lambda: len(ids(root) - old) == 2, 60, lambda: str(ids(root)), 0.2)


def assert_no_changes(root: Deployment) -> None:
    plan = root.plan(refresh=True)
    assert (plan.errors, plan.warnings, plan.actions) == ([], [], {})


def test_only_a_cluster_with_such_a_key_overrides_the_account(tmp_path: Path) -> None:
    with deployment(tmp_path, default_metadata_tags="enabled") as root:
        try:
            root.tofu = root.tofu.as_terraform()
        except Missing as why:
            pytest.skip(str(why))
        net = root.create_network()
        tags = {DISCOVERY: Expression("terraform_data.eks.output"), "Team": Expression('sensitive("a")')}
        root.write(
            'resource "terraform_data" "eks" {\n  input = "shop"\n}\n',
            nat={"zones": net.zones("a"), "tags": tags},
            reserved={"name": "reserved", "zones": net.zones("b"), "tags": {"_index": "1"}},
            plain={"name": "plain", "zones": net.zones("c"), "tags": {"a_+=.@:Z9-": "Cost Center", "...": "b"}},
        )
        root.apply()
        assert metadata_tags(root) == metadata_tags(root, "reserved") == ["disabled"] * 2
        assert metadata_tags(root, "plain") == ["enabled"] * 2
        assert discovery_values(root) == EXCLUDED
        assert_no_changes(root)


def test_an_upgrade_overrides_default_tags_and_replaces_no_instance(tmp_path: Path) -> None:
    with deployment(tmp_path, default_cpu_credits="standard") as root:
        net = root.create_network()
        cluster = {
            "zones": net.zones("a"),
            "instance_types": ["t8i.small"],
            "depends_on": [Expression("terraform_data.vpc")],
        }
        others = provider({DISCOVERY: "shop", "Team": "a"}) + 'resource "terraform_data" "vpc" {\n  input = %d\n}\n'
        root.use_module(WITHOUT_THESE_RULES)
        root.write(others % 1, nat=cluster)
        root.apply()
        before, launch = ids(root), root.configuration()["rollout"]["launch"]
        assert discovery_values(root)["groups"] == ["shop"] * 2

        root.use_module()
        root.apply()
        assert (ids(root), root.configuration()["rollout"]["launch"]) == (before, launch)
        assert discovery_values(root) == EXCLUDED
        assert_no_changes(root)
        root.write(others % 2, nat=cluster)  # defers the module's data sources
        assert root.plan().of("aws_launch_template", "aws_autoscaling_group") == {}

        root.aws.settings.default_metadata_tags = "enabled"
        replace_instances(root)
        found = root.ec2.describe_instance_credit_specifications(InstanceIds=[*ids(root)])
        assert [each["CpuCredits"] for each in found["InstanceCreditSpecifications"]] == ["unlimited"] * 2
        assert metadata_tags(root) == ["disabled"] * 2
