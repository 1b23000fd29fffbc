# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The interfaces that forward: how they are made and removed. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Step
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import tag_specifications
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import (
    TeardownScope,
    describe_interface,
    ec2,
)

TAGGED = {"NetworkInterfaces": "describe_network_interfaces"}


def create(
    text: str, subnet: str, about: str, group: str, tags: Mapping[str, str], private_ips: Sequence[str] = ()
) -> Step:
    """private_ips: the primary one first. Without them, EC2 chooses one."""
    place: dict[str, Any] = {"SubnetId": subnet, "Description": about, "Groups": [group]}
    chosen = [{"PrivateIpAddress": each, "Primary": each == private_ips[0]} for each in private_ips]
    more = {"TagSpecifications": tag_specifications(tags, "network-interface")}
    wanted = {**place, **more, **({"PrivateIpAddresses": chosen} if chosen else {})}
    return Step(text, "ec2", "create_network_interface", wanted)


# --- to remove them


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    hosts = {each["InstanceId"] for each in found.of("Instances")}
    for interface in found.of("NetworkInterfaces"):
        held = interface.get("Attachment") or {}
        if held.get("InstanceId") in hosts and held.get("DeviceIndex") == 0:
            continue  # it goes with its host
        if held and held.get("InstanceId") not in hosts:
            yield ec2("detach_network_interface", AttachmentId=held["AttachmentId"], Force=True)
        yield ec2("delete_network_interface", NetworkInterfaceId=interface["NetworkInterfaceId"])


def blockers(found: TeardownScope) -> Iterator[str]:
    hosts = {each["InstanceId"] for each in found.of("Instances")}
    for interface in found.of("NetworkInterfaces"):
        held = interface.get("Attachment") or {}
        if held.get("DeviceIndex") == 0 and held.get("InstanceId") not in hosts:
            yield f"{describe_interface(interface)} is the first one there, which EC2 does not detach"
