# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for the settings that a launch template applies. "Guide" and "reference" are Amazon EC2's."""

from __future__ import annotations

import base64
import gzip
import http.client
import os
from typing import Any

import pytest

from lab.aws import ACCOUNT_ID, DEBIAN_13_AMI
from tests.support.emulator.conformance import Account, refused
from tests.support.emulator.scaling_group import NAME, Group

KEY = f"arn:aws:kms:eu-west-1:{ACCOUNT_ID}:key/11111111-2222-3333-4444-555555555555"


def metadata(aws: Account, instance: str, path: str) -> bytes:
    """Read a path from the emulator's IMDS on loopback."""
    connection = http.client.HTTPConnection(*aws.aws.listen_imds("127.0.0.1", 0, instance_id=instance), timeout=5)
    try:
        connection.request("PUT", "/latest/api/token", headers={"X-aws-ec2-metadata-token-ttl-seconds": "60"})
        token = connection.getresponse().read().decode()
        connection.request("GET", f"/latest/{path}", headers={"X-aws-ec2-metadata-token": token})
        return connection.getresponse().read()
    finally:
        connection.close()


def volumes(aws: Account, instance: str) -> dict[str, Any]:
    """Return the volumes of an instance by device name."""
    return {
        each["DeviceName"]: aws.ec2.describe_volumes(VolumeIds=[each["Ebs"]["VolumeId"]])["Volumes"][0]
        for each in aws.instance(instance)["BlockDeviceMappings"]
    }


def test_binary_user_data_and_metadata(aws: Account) -> None:
    """Source: guide, "Run commands when you launch an EC2 instance" and "Instance metadata categories"."""
    first, second = (gzip.compress(os.urandom(16000)) for _ in range(2))
    aws.ec2.create_key_pair(KeyName="admin")
    group = Group(aws)
    group.create({"UserData": base64.b64encode(first).decode(), "KeyName": "admin"})
    instance = group.wait_for("InService")
    assert metadata(aws, instance, "user-data") == first
    shown = [metadata(aws, instance, f"meta-data/{path}") for path in ("instance-type", "ami-id", "public-keys/")]
    assert shown == [b"t3.micro", DEBIAN_13_AMI.encode(), b"0=admin"]
    data = {"UserData": base64.b64encode(second).decode()}
    aws.ec2.create_launch_template_version(LaunchTemplateName=NAME, SourceVersion="1", LaunchTemplateData=data)
    group.call("update_auto_scaling_group", LaunchTemplate={"LaunchTemplateName": NAME, "Version": "2"})
    aws.ec2.terminate_instances(InstanceIds=[instance])
    assert metadata(aws, group.wait_for("InService", other_than=instance), "user-data") == second


def test_user_data_is_limited(aws: Account) -> None:
    """Source: guide: "16 KB, in raw form, before it is base64-encoded". The codes are those that users report."""
    largest, too_large = ({"UserData": base64.b64encode(bytes(size)).decode()} for size in (16384, 16385))
    aws.ec2.create_launch_template(LaunchTemplateName=NAME, LaunchTemplateData=largest)
    for call in (aws.ec2.create_launch_template, aws.ec2.create_launch_template_version):
        with refused("InvalidUserData.Malformed", "User data is limited to 16384 bytes"):
            call(LaunchTemplateName=NAME, LaunchTemplateData=too_large)
    with refused("InvalidParameterValue", "User data is limited to 16384 bytes"):
        aws.launch(UserData="x" * 16385)


def test_the_mapping_and_tags_reach_the_root_volume(aws: Account) -> None:
    """Source: guide, "Block device mappings"; reference, LaunchTemplateTagSpecificationRequest."""
    tags = [{"Key": "cluster", "Value": "nat"}]
    ebs = {"Encrypted": True, "KmsKeyId": KEY, "VolumeType": "gp2"}
    data = {
        "BlockDeviceMappings": [{"DeviceName": "/dev/xvda", "Ebs": ebs}],
        "TagSpecifications": [{"ResourceType": "volume", "Tags": tags}],
    }
    group = Group(aws)
    group.create(data, VPCZoneIdentifier=aws.new_subnet("10.0.2.0/24", "eu-west-1b"))
    instance = group.wait_for("InService")
    (root,) = volumes(aws, instance).values()
    expected = {**ebs, "Tags": tags, "Size": 8, "AvailabilityZone": "eu-west-1b"}
    assert {key: root[key] for key in expected} == expected
    aws.ec2.terminate_instances(InstanceIds=[instance])
    with refused("InvalidVolume.NotFound"):
        aws.ec2.describe_volumes(VolumeIds=[root["VolumeId"]])


def test_another_device_name_adds_a_volume(aws: Account) -> None:
    """Source: guide, "Block device mappings": only a mapping with the AMI's device name changes the root volume."""
    (instance,) = aws.launch(
        BlockDeviceMappings=[{"DeviceName": "/dev/sdf", "Ebs": {"Encrypted": True, "VolumeSize": 9}}]
    )
    assert aws.instance(instance)["RootDeviceName"] == "/dev/xvda"
    encrypted = {name: volume["Encrypted"] for name, volume in volumes(aws, instance).items()}
    assert encrypted == {"/dev/xvda": False, "/dev/sdf": True}


@pytest.mark.parametrize("instance_type", ["t3.micro", "t3.small", "t4g.nano", "t4g.small", "c6g.medium", "c7g.medium"])
def test_instance_type_offerings(aws: Account, instance_type: str) -> None:
    """Source: moto's copy of DescribeInstanceTypeOfferings."""
    for zone in ("eu-west-1a", "eu-west-1b", "eu-west-1c"):
        filters = [{"Name": "instance-type", "Values": [instance_type]}, {"Name": "location", "Values": [zone]}]
        found = aws.ec2.describe_instance_type_offerings(LocationType="availability-zone", Filters=filters)
        assert [(each["InstanceType"], each["Location"]) for each in found["InstanceTypeOfferings"]] == [
            (instance_type, zone)
        ]
