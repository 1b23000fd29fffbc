# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What delays or prevents the replacement of an instance. "Guide" is the Amazon EC2 Auto Scaling user guide."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.emulator.conformance import Account, refused, until
from tests.support.emulator.scaling_group import EniGroup, restored_settings

KEY = "arn:aws:kms:eu-west-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab"
ENCRYPTED = {"BlockDeviceMappings": [{"DeviceName": "/dev/xvda", "Ebs": {"Encrypted": True}}]}
ALLOW = {"Effect": "Allow", "Resource": "*"}


@pytest.fixture
def group(aws: Account) -> Iterator[EniGroup]:
    with restored_settings(aws):
        yield EniGroup(aws)


def new_image(aws: Account, **launch: Any) -> str:
    return str(aws.ec2.create_image(InstanceId=aws.launch(**launch)[0], Name="nat-a", NoReboot=True)["ImageId"])


def use_role(group: EniGroup, *statements: dict[str, Any]) -> None:
    """Make the group's calls with these permissions."""
    group.client = group.aws.role_client("autoscaling", *statements)


def test_a_terminated_instance_is_in_service_until_the_next_health_check(aws: Account, group: EniGroup) -> None:
    """Source: guide, health checks."""
    group.create()
    first = group.wait_for("InService")
    with aws.holding("scaling_delay"):
        aws.ec2.terminate_instances(InstanceIds=[first])
        aws.aws.settle_groups()
        assert (aws.state(first), group.members()) == ("terminated", {first: "InService"})
    group.wait_for("InService", other_than=first)


def test_a_launch_fails_while_the_old_instance_holds_the_eni(aws: Account, group: EniGroup) -> None:
    """Source: guide, health checks: the new instance launches while the old one is terminating."""
    group.create()
    first = group.wait_for("InService")
    with aws.holding("terminating_delay"):
        aws.ec2.terminate_instances(InstanceIds=[first])
        failed = until(lambda: [each for each in group.activities() if each["StatusCode"] == "Failed"], "a failure")
        assert f"[{group.interface}] in use" in failed[0]["StatusMessage"]
        assert group.members() == {first: "Terminating"}
    assert aws.primary(group.wait_for("InService", other_than=first)) == group.interface


def test_a_group_that_is_being_deleted_rejects_changes(aws: Account, group: EniGroup) -> None:
    """Source: https://github.com/kubernetes/kops/issues/844."""
    group.create(DesiredCapacity=0)
    with aws.holding("group_delete_delay"):
        group.call("delete_auto_scaling_group")
        aws.aws.settle_groups()
        assert group.describe()["Status"] == "Delete in progress"
        with refused("ValidationError", "pending delete"):
            group.call("set_desired_capacity", DesiredCapacity=1)
        with refused("AlreadyExists"):
            group.call("create_auto_scaling_group", MinSize=0, MaxSize=1)
    until(lambda: not group.describe(), "the group is deleted")


def test_repeated_failures_suspend_launches_until_they_are_resumed(aws: Account, group: EniGroup) -> None:
    """Source: guide, "Suspend and resume Amazon EC2 Auto Scaling processes"."""
    aws.aws.settings.sold_out = ["t3.micro"]
    group.create()
    assert (group.first_result()["StatusCode"], group.describe()["SuspendedProcesses"]) == ("Failed", [])
    aws.aws.settings.suspend_after = 0.0
    (suspended,) = until(lambda: group.describe()["SuspendedProcesses"], "the group is suspended")
    assert suspended["ProcessName"] == "Launch"
    aws.aws.settings.sold_out = ()
    aws.aws.settle_groups()
    assert group.members() == {}
    group.call("resume_processes")
    group.wait_for("InService")


def test_a_deregistered_image_fails_updates_and_launches(aws: Account, group: EniGroup) -> None:
    """Source: guide, "AMI issues"."""
    image = new_image(aws)
    group.create({"ImageId": image}, DesiredCapacity=0)
    aws.ec2.deregister_image(ImageId=image)
    with refused("ValidationError", image):
        group.call("update_auto_scaling_group", LaunchTemplate=group.template())
    group.call("set_desired_capacity", DesiredCapacity=1)
    assert image in group.first_result()["StatusMessage"]


def test_a_mixed_policy_with_an_eni_can_be_refused(aws: Account, group: EniGroup) -> None:
    aws.aws.settings.mixed_policy_with_eni = "group-refused"
    group.create(DesiredCapacity=0)
    with refused("InvalidQueryParameter", "mixed instances policy"):
        group.call("update_auto_scaling_group", MixedInstancesPolicy=group.mixed_policy())


def test_a_mixed_policy_with_an_eni_can_fail_at_launch(aws: Account, group: EniGroup) -> None:
    aws.aws.settings.mixed_policy_with_eni = "launch-fails"
    group.create(MixedInstancesPolicy=group.mixed_policy())
    assert group.first_result()["StatusCode"] == "Failed"
    group.call("update_auto_scaling_group", LaunchTemplate=group.template())
    group.wait_for("InService")


@pytest.mark.parametrize("encrypted_by", ["template", "image", "account"])
def test_a_customer_managed_key_must_allow_auto_scaling(aws: Account, group: EniGroup, encrypted_by: str) -> None:
    """Source: guide, "Required AWS KMS key policy for use with encrypted volumes"."""
    aws.aws.settings.ebs_default_key = KEY
    assert aws.ec2.get_ebs_default_kms_key_id()["KmsKeyId"] == KEY
    if encrypted_by == "account":
        aws.ec2.enable_ebs_encryption_by_default()
    with aws.holding("scaling_delay"):
        group.create({"template": ENCRYPTED, "image": {"ImageId": new_image(aws, **ENCRYPTED)}}.get(encrypted_by))
        result = group.first_result()
        assert result["StatusCode"] == "Cancelled"
        instance = result["Description"].split()[-1]
        until(lambda: aws.state(instance) == "terminated", "the instance is terminated")
        assert aws.instance(instance)["StateReason"]["Code"] == "Client.InvalidKMSKey.InvalidState"
        aws.aws.settings.key_allows_auto_scaling = True
    group.wait_for("InService")


def test_an_image_keeps_the_aws_managed_key(aws: Account, group: EniGroup) -> None:
    """A volume inherits the key of its snapshot, whatever the default is (unconfirmed)."""
    assert aws.ec2.get_ebs_default_kms_key_id()["KmsKeyId"] == "alias/aws/ebs"
    image = new_image(aws, **ENCRYPTED)
    aws.aws.settings.ebs_default_key = KEY
    group.create({"ImageId": image})
    assert group.first_result()["StatusCode"] == "Successful"


def test_a_policy_can_require_a_numbered_version(group: EniGroup) -> None:
    """Source: guide, "Control Amazon EC2 launch template usage in Auto Scaling groups"."""
    numbered = {"Bool": {"autoscaling:LaunchTemplateVersionSpecified": "true"}}
    use_role(group, {**ALLOW, "Action": "ec2:*"}, {**ALLOW, "Action": "autoscaling:*", "Condition": numbered})
    group.create(DesiredCapacity=0)
    for parameter, value in (("LaunchTemplate", group.template), ("MixedInstancesPolicy", group.mixed_policy)):
        group.call("update_auto_scaling_group", **{parameter: value("1")})
        for version in ("$Default", "$Latest", ""):
            with refused("AccessDenied"):
                group.call("update_auto_scaling_group", **{parameter: value(version)})
    with refused("AccessDenied"):
        group.call("update_auto_scaling_group", MinSize=0)


@pytest.mark.parametrize(("version", "gets_role"), [("$Latest", True), ("1", False)])
def test_pass_role_is_not_checked_at_launch(aws: Account, group: EniGroup, version: str, gets_role: bool) -> None:
    """Source: guide, "Permissions validation for ec2:RunInstances and iam:PassRole"."""
    use_role(group, {**ALLOW, "Action": ["ec2:*", "autoscaling:*"]})
    group.create(DesiredCapacity=0, LaunchTemplate=group.template(version))
    data = {"IamInstanceProfile": {"Name": aws.new_profile("admin")}}
    aws.ec2.create_launch_template_version(LaunchTemplateName=group.name, SourceVersion="1", LaunchTemplateData=data)
    update = {"MinSize": 0} if gets_role else {"LaunchTemplate": group.template("2")}
    with refused("AccessDenied", "iam:PassRole"):
        group.call("update_auto_scaling_group", **update)
    group.call("set_desired_capacity", DesiredCapacity=1)
    assert ("IamInstanceProfile" in aws.instance(group.wait_for("InService"))) == gets_role
