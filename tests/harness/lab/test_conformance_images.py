# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for creating AMIs from instances and launching them."""

from __future__ import annotations

from lab.aws import DEBIAN_13_AMI
from tests.support.emulator.conformance import Account, refused, until

TAGS = [{"Key": "evernat:pair", "Value": "nat"}]


def new_image(aws: Account, instance: str, name: str = "nat-a", **more: object) -> str:
    made: str = aws.ec2.create_image(InstanceId=instance, Name=name, NoReboot=True, **more)["ImageId"]
    return made


def test_an_image_of_an_instance(aws: Account) -> None:
    """CreateImage TagSpecifications: both have their tags, and Owners=self finds it. Source: reference."""
    (instance,) = aws.launch()
    kinds = [{"ResourceType": kind, "Tags": TAGS} for kind in ("image", "snapshot")]
    image = new_image(aws, instance, TagSpecifications=kinds)
    (shown,) = aws.ec2.describe_images(Owners=["self"], Filters=[{"Name": "tag:evernat:pair", "Values": ["nat"]}])[
        "Images"
    ]
    assert (shown["ImageId"], shown["Name"], shown["State"], shown["Tags"]) == (image, "nat-a", "available", TAGS)
    assert (shown["SourceInstanceId"], shown["Architecture"], shown["Public"]) == (instance, "x86_64", False)
    (disk,) = shown["BlockDeviceMappings"]
    assert disk["DeviceName"] == shown["RootDeviceName"] == "/dev/xvda"
    (snapshot,) = aws.ec2.describe_snapshots(OwnerIds=["self"])["Snapshots"]  # those of Debian's are its own
    assert (snapshot["SnapshotId"], snapshot["VolumeSize"]) == (disk["Ebs"]["SnapshotId"], disk["Ebs"]["VolumeSize"])
    assert snapshot["Tags"] == TAGS
    (launched,) = aws.launch(ImageId=image)
    assert aws.instance(launched)["ImageId"] == image


def test_valid_image_names(aws: Account) -> None:
    """CreateImage with a name that is in use, or is none. Source: EC2's error codes."""
    (instance,) = aws.launch()
    new_image(aws, instance)
    with refused("InvalidAMIName.Duplicate", "nat-a"):
        new_image(aws, instance)
    with refused("InvalidAMIName.Malformed"):
        new_image(aws, instance, name="nat:a")


def test_an_image_goes_before_its_snapshot(aws: Account) -> None:
    """DeleteSnapshot while an image uses it: InvalidSnapshot.InUse. DeregisterImage leaves it. Source: EC2's errors."""
    (instance,) = aws.launch()
    image = new_image(aws, instance)
    (shown,) = aws.ec2.describe_images(ImageIds=[image])["Images"]
    snapshot = shown["BlockDeviceMappings"][0]["Ebs"]["SnapshotId"]
    with refused("InvalidSnapshot.InUse", image):
        aws.ec2.delete_snapshot(SnapshotId=snapshot)
    aws.ec2.deregister_image(ImageId=image)
    assert aws.ec2.describe_images(Owners=["self"])["Images"] == []
    with refused("InvalidAMIID.Unavailable"):
        aws.launch(ImageId=image)
    aws.ec2.delete_snapshot(SnapshotId=snapshot)
    assert aws.ec2.describe_snapshots(Filters=[{"Name": "snapshot-id", "Values": [snapshot]}])["Snapshots"] == []
    with refused("AuthFailure"):
        aws.ec2.deregister_image(ImageId=DEBIAN_13_AMI)


def test_an_image_takes_time(aws: Account) -> None:
    """`pending` until the disk is copied: RunInstances refuses it. Source: EC2's error codes."""
    (instance,) = aws.launch()

    def state() -> str:
        return str(aws.ec2.describe_images(ImageIds=[image])["Images"][0]["State"])

    with aws.holding("image_delay"):
        image = new_image(aws, instance)
        assert state() == "pending"
        with refused("InvalidAMIID.Unavailable", image):
            aws.launch(ImageId=image)
    until(lambda: state() == "available", "the image is available")
    aws.launch(ImageId=image)


def test_a_type_that_is_sold_out(aws: Account) -> None:
    """RunInstances and StartInstances: InsufficientInstanceCapacity. Whether a dry run tells it is unconfirmed."""
    (instance,) = aws.launch()
    aws.ec2.stop_instances(InstanceIds=[instance])
    aws.aws.settings.sold_out = ["t3.micro"]
    try:
        with refused("InsufficientInstanceCapacity", "t3.micro"):
            aws.launch()
        with refused("InsufficientInstanceCapacity"):
            aws.ec2.start_instances(InstanceIds=[instance])
        aws.launch(InstanceType="t3.small")
    finally:
        aws.aws.settings.sold_out = ()
    aws.ec2.start_instances(InstanceIds=[instance])
