# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the creation, repair and deletion of the cluster's network interfaces (ENIs).

This module does no I/O: it describes AWS API calls (Steps), which provisioning and teardown then run.
PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Step
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import tag_specifications
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.teardown_scope import (
    TeardownScope,
    describe_interface,
    ec2,
)

# Teardown finds these resources by tag. The format is {key in the response: EC2 call that lists them}.
TAGGED = {"NetworkInterfaces": "describe_network_interfaces"}


def create(
    label: str,
    subnet_id: str,
    description: str,
    security_group_id: str,
    tags: Mapping[str, str],
    private_ips: Sequence[str] = (),
) -> Step:
    """Return the step that creates an ENI. The first of `private_ips` is primary. Without any, EC2 picks one."""
    parameters: dict[str, Any] = {"SubnetId": subnet_id, "Description": description, "Groups": [security_group_id]}
    addresses = [{"PrivateIpAddress": each, "Primary": each == private_ips[0]} for each in private_ips]
    tagging = {"TagSpecifications": tag_specifications(tags, "network-interface")}
    request = {**parameters, **tagging, **({"PrivateIpAddresses": addresses} if addresses else {})}
    return Step(label, "ec2", "create_network_interface", request)


def retain(label: str, interface_id: str, attachment: Mapping[str, Any]) -> Step:
    """Return the step that lets an attached ENI survive its instance's termination."""
    kept = {"AttachmentId": attachment["AttachmentId"], "DeleteOnTermination": False}
    parameters = {"NetworkInterfaceId": interface_id, "Attachment": kept}
    return Step(label, "ec2", "modify_network_interface_attribute", parameters)


def restore_group(interface: Mapping[str, Any], name: str, group_id: str) -> list[Step]:
    """Return the step that gives an ENI its security group back, if it lacks it. `name` names the group.

    The step removes all other groups: EC2 sets the whole list, and the operator's policy covers only the cluster's.
    """
    current = [each["GroupId"] for each in interface["Groups"]]
    if group_id in current:
        return []
    interface_id = interface["NetworkInterfaceId"]
    text = f"restore the security group {name} of {interface_id}, in place of {' and '.join(current)}"
    parameters = {"NetworkInterfaceId": interface_id, "Groups": [group_id]}
    return [Step(text, "ec2", "modify_network_interface_attribute", parameters)]


# --- teardown


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    """Yield the steps that delete the cluster's ENIs, detaching them from instances outside the cluster first.

    found, before: the cluster's resources now, and before its instances were terminated.
    """
    hosts = {each["InstanceId"] for each in found.of("Instances")}
    for interface in found.of("NetworkInterfaces"):
        attachment = interface.get("Attachment") or {}
        if attachment.get("InstanceId") in hosts and attachment.get("DeviceIndex") == 0:
            continue  # a primary ENI is deleted with its instance
        if attachment and attachment.get("InstanceId") not in hosts:
            yield ec2("detach_network_interface", AttachmentId=attachment["AttachmentId"], Force=True)
        yield ec2("delete_network_interface", NetworkInterfaceId=interface["NetworkInterfaceId"])


def blockers(found: TeardownScope) -> Iterator[str]:
    """Yield an error for each ENI that teardown cannot delete."""
    hosts = {each["InstanceId"] for each in found.of("Instances")}
    for interface in found.of("NetworkInterfaces"):
        attachment = interface.get("Attachment") or {}
        if attachment.get("DeviceIndex") == 0 and attachment.get("InstanceId") not in hosts:
            yield f"{describe_interface(interface)} is a primary ENI, which cannot be detached"
