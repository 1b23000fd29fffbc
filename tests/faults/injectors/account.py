# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject manual changes to resources in the AWS account."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Literal

from lab.aws.settings import DEBIAN_13_AMI
from lab.hosts.wait import wait_until
from lab.lab import STRANGER, LabError
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

DETACH_SECONDS = 60.0  # a detach without Force can be slow
ATTACH_SECONDS = 60.0

Node = Literal["holder", "standby"]


@injector
def eni_detached(scene: Scene, *, force: bool = False) -> Iterator[None]:
    """Detach the holder's NAT ENI. Unless it is a floating ENI, attach it again at the end."""
    _detach(scene, force)
    try:
        yield
    finally:
        interface = scene.interface(scene.holder)
        if scene.agent == "eip" and interface.attachment is None:
            ec2 = scene.lab.ec2
            ec2.attach_network_interface(NetworkInterfaceId=interface.id, InstanceId=scene.holder, DeviceIndex=1)


@injector
def moved_by_hand(scene: Scene) -> Iterator[None]:
    """Move the floating ENI or the Elastic IP to the standby."""
    if scene.agent == "eni":
        _free(scene)
    scene.assign(scene.standby)
    yield


@injector
def eni_moved_away(scene: Scene) -> Iterator[None]:
    """Attach the ENI to an instance outside the cluster, and detach it at the end."""
    ec2 = scene.lab.ec2
    stranger: str = ec2.run_instances(
        ImageId=DEBIAN_13_AMI,
        InstanceType="t3.small",
        SubnetId=scene.lab.account.public_subnet_id,
        MinCount=1,
        MaxCount=1,
        TagSpecifications=[{"ResourceType": "instance", "Tags": [{"Key": "Name", "Value": STRANGER}]}],
    )["Instances"][0]["InstanceId"]
    try:
        _free(scene)
        scene.assign(stranger)
        yield
        attachment = scene.interface(scene.holder).attachment
        if attachment is None or attachment.instance_id != stranger:
            raise LabError(f"the pair took the interface from {stranger}, which is none of its own: {attachment}")
        _detach(scene, force=False)
    finally:
        ec2.terminate_instances(InstanceIds=[stranger])


@injector
def eni_deleted(scene: Scene) -> Iterator[None]:
    """Delete the ENI. Restore it at the end, which only the emulator can do."""
    interface = scene.interface(scene.holder).id
    _free(scene)
    with scene.lab.aws.without(interface):
        yield


@injector
def more_interfaces(scene: Scene, instance: str, *, count: int) -> Iterator[None]:
    """Attach additional ENIs to the node until the end, starting at device index 1."""
    ec2, made = scene.lab.ec2, []
    try:
        for index in range(1, count + 1):
            interface: str = ec2.create_network_interface(SubnetId=scene.lab.account.public_subnet_id)[
                "NetworkInterface"
            ]["NetworkInterfaceId"]
            made.append(interface)
            ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=instance, DeviceIndex=index)
            _wait_for_status(scene, interface, "attached", ATTACH_SECONDS)
        yield
    finally:
        for interface in made:
            attachment = scene.lab.aws.snapshot().interfaces[interface].attachment
            if attachment is not None:
                ec2.detach_network_interface(AttachmentId=attachment.id)
                _wait_for_status(scene, interface, "available", DETACH_SECONDS)
            ec2.delete_network_interface(NetworkInterfaceId=interface)


def _free(scene: Scene) -> None:
    """Detach the ENI, and prevent the cluster from attaching it until this returns."""
    _detach(scene, force=False)
    _wait_for_status(scene, scene.interface(scene.holder).id, "available", DETACH_SECONDS)


def _wait_for_status(scene: Scene, interface: str, status: str, seconds: float) -> None:
    def seen() -> str:
        attachment = scene.lab.aws.snapshot().interfaces[interface].attachment
        return attachment.status if attachment is not None else "available"

    wait_until(f"{interface} is {status}", lambda: seen() == status, seconds, seen)


def _detach(scene: Scene, force: bool) -> None:
    attachment = scene.interface(scene.holder).attachment
    if attachment is None:
        raise LabError("the interface is attached to no instance: nothing to detach")
    scene.lab.ec2.detach_network_interface(AttachmentId=attachment.id, Force=force)


@injector
def eip_off(scene: Scene) -> Iterator[None]:
    """Disassociate the holder's Elastic IP, and associate it again at the end if it is still free."""
    ec2, interface, private = scene.lab.ec2, scene.interface(scene.holder), scene.address(scene.holder)
    public = interface.public_ips[private]
    (address,) = ec2.describe_addresses(PublicIps=[public])["Addresses"]
    ec2.disassociate_address(AssociationId=address["AssociationId"])
    try:
        yield
    finally:
        if "AssociationId" not in ec2.describe_addresses(PublicIps=[public])["Addresses"][0]:
            ec2.associate_address(
                AllocationId=address["AllocationId"], NetworkInterfaceId=interface.id, PrivateIpAddress=private
            )


@injector
def source_dest_check_on(scene: Scene, *, of: Node = "holder") -> Iterator[None]:
    """Enable the ENI's source/destination check until the end."""
    ec2, interface = scene.lab.ec2, scene.interface(*scene.hosts(of)).id
    ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, SourceDestCheck={"Value": True})
    try:
        yield
    finally:
        ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, SourceDestCheck={"Value": False})


@injector
def delete_on_termination(scene: Scene) -> Iterator[None]:
    """Enable DeleteOnTermination for the ENI until the end."""
    attachment = scene.interface(scene.holder).attachment
    if attachment is None:
        raise LabError("the interface is attached to no instance: nothing to change")
    _delete_on_termination(scene, attachment.id, True)
    try:
        yield
    finally:
        now = scene.interface(scene.holder).attachment
        if now is not None and now.id == attachment.id:
            _delete_on_termination(scene, attachment.id, False)


def _delete_on_termination(scene: Scene, attachment_id: str, wanted: bool) -> None:
    scene.lab.ec2.modify_network_interface_attribute(
        NetworkInterfaceId=scene.interface(scene.holder).id,
        Attachment={"AttachmentId": attachment_id, "DeleteOnTermination": wanted},
    )


@injector
def route_gone(scene: Scene) -> Iterator[None]:
    """Delete the clients' default route, and restore it at the end."""
    table, everywhere = scene.zone.private_route_table_id, "0.0.0.0/0"
    scene.lab.ec2.delete_route(RouteTableId=table, DestinationCidrBlock=everywhere)
    try:
        yield
    finally:
        scene.lab.ec2.create_route(
            RouteTableId=table, DestinationCidrBlock=everywhere, NetworkInterfaceId=scene.interface(scene.holder).id
        )


@injector
def security_group_closed(scene: Scene, *, of: Node = "holder") -> Iterator[None]:
    """Give the ENI a security group without inbound rules until the end."""
    ec2, interface = scene.lab.ec2, scene.interface(*scene.hosts(of))
    name = f"closed-{time.monotonic_ns()}"
    group = ec2.create_security_group(GroupName=name, Description="lets nobody in", VpcId=scene.lab.account.vpc_id)
    ec2.modify_network_interface_attribute(NetworkInterfaceId=interface.id, Groups=[group["GroupId"]])
    try:
        yield
    finally:
        ec2.modify_network_interface_attribute(
            NetworkInterfaceId=interface.id, Groups=list(interface.security_group_ids)
        )
        ec2.delete_security_group(GroupId=group["GroupId"])
