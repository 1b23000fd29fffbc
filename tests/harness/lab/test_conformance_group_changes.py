# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failed launches, updates and the deletion of an Auto Scaling group. "Reference" is its API reference."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.emulator.conformance import Account, refused, until
from tests.support.emulator.scaling_group import NAME, Group, restored_settings


@pytest.fixture
def group(aws: Account) -> Iterator[Group]:
    with restored_settings(aws):
        yield Group(aws)


def test_first_launches_fail_and_the_retry_succeeds(group: Group) -> None:
    """Source: https://github.com/RaJiska/terraform-aws-fck-nat/issues/85."""
    group.aws.aws.settings.failed_first_launches = 2
    group.create()
    group.wait_for("InService")
    failed = ("Failed", "Authentication Failure. Launching EC2 instance failed.")
    shown = [(each["StatusCode"], each.get("StatusMessage")) for each in group.activities()]
    assert shown == [failed, failed, ("Successful", None)]


def test_force_delete_returns_before_the_instance_ends(group: Group) -> None:
    """Source: reference, DeleteAutoScalingGroup: "without waiting for all instances to be terminated"."""
    group.create()
    instance = group.wait_for("InService")
    with group.aws.holding("force_delete_delay"):
        group.call("delete_auto_scaling_group", ForceDelete=True)
        assert (group.aws.state(instance), group.describe()["Status"]) == ("running", "Delete in progress")
    until(lambda: not group.aws.aws.groups(), "the group is deleted")
    assert group.aws.state(instance) == "terminated"


def test_a_dry_run_does_not_affect_the_groups_own_termination(group: Group) -> None:
    group.create()
    instance = group.wait_for("InService")
    group.aws.aws.settings.force_delete_delay = 1.5
    group.call("delete_auto_scaling_group", ForceDelete=True)
    with refused("DryRunOperation"):
        group.aws.ec2.terminate_instances(InstanceIds=[instance], DryRun=True)
    until(lambda: not group.aws.aws.groups(), "the group is deleted", timeout=30)  # without another API call
    assert group.aws.state(instance) == "terminated"


def test_an_update_switches_between_template_and_policy(group: Group) -> None:
    """Source: reference, UpdateAutoScalingGroup: existing instances are not affected."""
    group.create()
    first = group.wait_for("InService")
    group.aws.ec2.create_launch_template_version(
        LaunchTemplateName=NAME, SourceVersion="1", LaunchTemplateData={"InstanceType": "t3.small"}
    )
    template = {"LaunchTemplateName": NAME, "Version": "2"}
    forms = {
        "MixedInstancesPolicy": {"LaunchTemplate": {"LaunchTemplateSpecification": template}},
        "LaunchTemplate": template,
    }
    for name, value in forms.items():
        group.call("update_auto_scaling_group", **{name: value})
        assert set(forms) & set(group.client.describe_auto_scaling_groups()["AutoScalingGroups"][0]) == {name}
        assert group.members() == {first: "InService"}
    group.aws.ec2.terminate_instances(InstanceIds=[first])
    assert group.aws.instance(group.wait_for("InService", other_than=first))["InstanceType"] == "t3.small"
