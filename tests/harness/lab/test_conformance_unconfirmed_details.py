# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test details of the emulator's unconfirmed behavior that the acceptance command's questions do not check."""

from __future__ import annotations

from tests.support.emulator.conformance import Account, refused, succeeds, unique_name
from tests.support.emulator.scaling_group import EniGroup


def test_a_group_without_subnets_adopts_and_replaces_an_instance(aws: Account) -> None:
    """As `site` does it: the template's ENI is in use, and the instance is in a placement group."""
    group, placement = EniGroup(aws), {"GroupName": unique_name()}
    aws.ec2.create_placement_group(**placement, Strategy="spread")
    nics = [{"DeviceIndex": 0, "NetworkInterfaceId": group.interface}]
    (instance,) = aws.launch(NetworkInterfaces=nics, Placement=placement)
    group.create({"Placement": placement}, DesiredCapacity=0)
    group.call("attach_instances", InstanceIds=[instance])
    assert group.wait_for("InService") == instance
    group.replace(instance)
    assert aws.primary(group.wait_for("InService", other_than=instance)) == group.interface


def test_the_attribute_key_does_not_cover_an_attachment(aws: Account) -> None:
    """Source: https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/iam-policies-for-amazon-ec2.html#attribute-key."""
    (instance,) = aws.launch()
    eni = aws.primary(instance)
    allow = {"Effect": "Allow", "Action": "ec2:ModifyNetworkInterfaceAttribute"}
    condition = {"StringEqualsIgnoreCase": {"ec2:Attribute": ["Attachment", "SourceDestCheck"]}}
    modify = aws.role_client(
        "ec2",
        {**allow, "Resource": f"arn:aws:ec2:*:*:network-interface/{eni}", "Condition": condition},
        {**allow, "Resource": f"arn:aws:ec2:*:*:instance/{instance}"},
    ).modify_network_interface_attribute
    aws.wait(lambda: succeeds(modify, NetworkInterfaceId=eni, SourceDestCheck={"Value": False}), "the policy applies")
    attachment = {"AttachmentId": aws.interface(eni)["Attachment"]["AttachmentId"], "DeleteOnTermination": False}
    with refused("UnauthorizedOperation", eni):
        modify(NetworkInterfaceId=eni, Attachment=attachment)


def test_a_force_deleted_group_outlasts_its_instance(aws: Account) -> None:
    """The API reference also allows the group to vanish first. Its ENI could then not be deleted yet."""
    group = EniGroup(aws)
    group.create()
    instance = group.wait_for("InService")
    with aws.holding("terminating_delay"):
        group.call("delete_auto_scaling_group", ForceDelete=True)
        aws.wait(lambda: aws.state(instance) != "running" or not group.describe(), "the deletion begins")
        assert group.describe().get("Status") == "Delete in progress"
    aws.wait(lambda: not group.describe(), "the group is deleted")
    assert (aws.state(instance), aws.status(group.interface)) == ("terminated", ("available", None))


def test_a_template_accepts_a_pending_image_but_a_group_does_not(aws: Account) -> None:
    """The Auto Scaling user guide ("AMI issues") documents only the failed launch."""
    (instance,) = aws.launch()
    group, existing = EniGroup(aws), EniGroup(aws)
    existing.create(DesiredCapacity=0)
    with aws.holding("image_delay"):
        image = aws.ec2.create_image(InstanceId=instance, Name=unique_name(), NoReboot=True)["ImageId"]
        by_id = [{"Name": "image-id", "Values": [image]}]
        (shown,) = aws.wait(lambda: aws.ec2.describe_images(Filters=by_id)["Images"], "the image is visible")
        assert shown["State"] == "pending"
        with refused("ValidationError", "pending"):
            group.create({"ImageId": image}, DesiredCapacity=0)
        with refused("ValidationError", "pending"):
            existing.call("update_auto_scaling_group", LaunchTemplate=group.template())


def test_an_instance_that_was_terminated_in_standby_can_be_detached(aws: Account) -> None:
    """The Auto Scaling user guide says only that such an instance counts as healthy until it leaves Standby."""
    group = EniGroup(aws)
    group.create()
    instance = group.wait_for("InService")
    group.call("enter_standby", InstanceIds=[instance], ShouldDecrementDesiredCapacity=True)
    group.wait_for("Standby")
    aws.ec2.terminate_instances(InstanceIds=[instance])
    aws.wait(lambda: aws.state(instance) == "terminated", "the instance is terminated")
    assert group.members() == {instance: "Standby"}
    group.call("detach_instances", InstanceIds=[instance], ShouldDecrementDesiredCapacity=False)
    aws.wait(lambda: not group.members(), "the instance is detached")
