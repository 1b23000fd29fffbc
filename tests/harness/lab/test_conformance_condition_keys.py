# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Condition keys that confine a role to its cluster. Source: Service Authorization Reference, Amazon EC2."""

from __future__ import annotations

from typing import Any

from lab.aws import ACCOUNT_ID
from tests.support.emulator.conformance import Account, refused

TAG = {"Key": "cluster", "Value": "nat"}


def role_of(aws: Account) -> tuple[str, Any]:
    """Return an instance with the profile `node`, and an EC2 client with its credentials."""
    (instance,) = aws.launch(IamInstanceProfile={"Name": aws.new_profile()})
    return instance, aws.client("ec2", aws.aws.credentials(instance))


def allow_only(aws: Account, kind: str, condition: dict[str, Any]) -> None:
    """Allow every EC2 action, but on resources of one type only under a condition."""
    arn = aws.arn(kind, "*")
    aws.allow(
        {"Effect": "Allow", "Action": "ec2:*", "NotResource": arn},
        {"Effect": "Allow", "Action": "ec2:*", "Resource": arn, "Condition": condition},
    )


def test_instance_profile(aws: Account) -> None:
    own, role = role_of(aws)
    others = [*aws.launch(), *aws.launch(IamInstanceProfile={"Name": aws.new_profile("other")})]
    profile = f"arn:aws:iam::{ACCOUNT_ID}:instance-profile/node"
    allow_only(aws, "instance", {"ArnEquals": {"ec2:InstanceProfile": profile}})
    address = aws.ec2.allocate_address()["AllocationId"]
    for instance in (*others, own):
        held, free = aws.new_interface(), aws.new_interface()
        calls = {
            "modify_network_interface_attribute": {"NetworkInterfaceId": held, "SourceDestCheck": {"Value": False}},
            "associate_address": {"AllocationId": address, "NetworkInterfaceId": held},
            "detach_network_interface": {"AttachmentId": aws.attach(held, instance)},
            "attach_network_interface": {"NetworkInterfaceId": free, "InstanceId": instance, "DeviceIndex": 1},
            "stop_instances": {"InstanceIds": [instance]},
        }
        for name, parameters in calls.items():
            if instance == own:
                getattr(role, name)(**parameters)
                continue
            with refused("UnauthorizedOperation", f"instance/{instance}"):
                getattr(role, name)(**parameters)


def test_the_tag_of_an_elastic_ip(aws: Account) -> None:
    _instance, role = role_of(aws)
    address = aws.ec2.allocate_address()["AllocationId"]
    for condition in (
        {"StringEquals": {"aws:ResourceTag/cluster": "nat"}},
        {"Null": {"aws:ResourceTag/cluster": "false"}},
    ):
        allow_only(aws, "elastic-ip", condition)
        association = aws.ec2.associate_address(AllocationId=address, NetworkInterfaceId=aws.new_interface())
        with refused("UnauthorizedOperation", f"elastic-ip/{address}"):
            role.disassociate_address(AssociationId=association["AssociationId"])
        aws.ec2.create_tags(Resources=[address], Tags=[TAG])
        role.disassociate_address(AssociationId=association["AssociationId"])
        aws.ec2.delete_tags(Resources=[address], Tags=[TAG])


def test_null_matches_a_missing_tag(aws: Account) -> None:
    """Source: IAM user guide, "Condition operator to check existence of condition keys"."""
    _instance, role = role_of(aws)
    allow_only(aws, "network-interface", {"Null": {"aws:ResourceTag/cluster": "true"}})
    role.delete_network_interface(NetworkInterfaceId=aws.new_interface())
    tagged = aws.new_interface(TagSpecifications=[{"ResourceType": "network-interface", "Tags": [TAG]}])
    with refused("UnauthorizedOperation"):
        role.delete_network_interface(NetworkInterfaceId=tagged)
