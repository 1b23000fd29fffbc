# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pairs as EC2 shows them, each with what is wrong with it. This module util is PRIVATE to the collection.

No I/O. What it is told are EC2's own answers.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, Optional

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_health

TAG = "evernat:pair"  # by which the role provision marks all that belongs to a pair
HOST_TAG = "evernat:host"  # and the hosts' first interfaces, which are none of the clients'
OWNER_TAG = "evernat:owner"  # only on resources of the Terraform module; its value is unique to a cluster
# Ends the names of a host's first interface and of its own Elastic IP: no host can be called so, and no service.
HOST_SUFFIX = " host"
GONE = "terminated"
LIVE_STATES = ("pending", "running", "stopping", "stopped")  # of an instance that is there
REGION = re.compile(r"[a-z]+(-[a-z]+)+-[0-9]+")


def by_pair(interfaces: list[dict[str, Any]]) -> dict[str, list[dict[str, Any]]]:
    """One where the hosts share it; else one for each host."""
    found: dict[str, list[dict[str, Any]]] = {}
    for raw in interfaces:
        found.setdefault(pair_of(raw), []).append(raw)
    return found


def describe_with_troubles(
    interfaces: list[dict[str, Any]],
    instances: list[dict[str, Any]],
    tables: list[dict[str, Any]],
    groups: list[dict[str, Any]],
    expected: dict[str, Any],
) -> dict[str, Any]:
    """One pair, with what is wrong with it. The others may be more than this pair's."""
    interface = interfaces[0]
    instances = _of_pair(instances, pair_of(interface))
    pair = describe(interface, instances, tables)
    if len(interfaces) > 1:
        pair.update(_of_services(interfaces, instances, tables))
    own = {each["GroupId"] for each in interface.get("Groups", [])}
    seen = {
        "interfaces": [each for instance in instances for each in instance.get("NetworkInterfaces", [])],
        "tables": [table for table in tables if table["VpcId"] == interface["VpcId"]],
        "groups": [group for group in groups if group["GroupId"] in own],
    }
    return {**pair, "troubles": pair_health.find(pair, seen, expected)}


def describe(
    interface: dict[str, Any], instances: list[dict[str, Any]], tables: list[dict[str, Any]]
) -> dict[str, Any]:
    """One pair. tables: the route tables of its VPC."""
    attachment = interface.get("Attachment") or {}
    holder = attachment.get("InstanceId")
    eni_id = interface["NetworkInterfaceId"]
    return {
        "name": pair_of(interface),
        "eni_id": eni_id,
        "availability_zone": interface.get("AvailabilityZone"),
        "holder": holder,
        "attached_since": _isoformat(attachment.get("AttachTime")),
        "attachment_status": attachment.get("Status"),
        "delete_on_termination": attachment.get("DeleteOnTermination"),
        "source_dest_check": interface["SourceDestCheck"],
        "addresses": [
            {
                "private_ip": each["PrivateIpAddress"],
                "public_ip": (each.get("Association") or {}).get("PublicIp"),
                "allocation_id": (each.get("Association") or {}).get("AllocationId"),
            }
            for each in interface.get("PrivateIpAddresses", [])
        ],
        "hosts": [host(instance, holder) for instance in sorted(instances, key=name_of)],
        "routes": [
            {"route_table_id": table["RouteTableId"], "destination_cidr_block": route["DestinationCidrBlock"]}
            for table in tables
            for route in table["Routes"]
            if route.get("NetworkInterfaceId") == eni_id and "DestinationCidrBlock" in route
        ],
    }


def _of_services(
    interfaces: list[dict[str, Any]], instances: list[dict[str, Any]], tables: list[dict[str, Any]]
) -> dict[str, Any]:
    """What is different in a pair whose hosts have an interface and clients each."""
    own = {raw["NetworkInterfaceId"]: describe(raw, instances, tables) for raw in interfaces}
    services = [
        {
            "public_ip": address["public_ip"],
            "allocation_id": address["allocation_id"],
            "private_ip": address["private_ip"],
            "eni_id": eni_id,
            "instance_id": each["holder"],
            "availability_zone": each["availability_zone"],
        }
        for eni_id, each in own.items()
        for address in each["addresses"]
        if address["allocation_id"]
    ]
    nobody = ("eni_id", "availability_zone", "holder", "attached_since", "attachment_status", "delete_on_termination")
    serving = {each["instance_id"] for each in services}
    hosts = next(iter(own.values()))["hosts"]
    return {
        **dict.fromkeys(nobody),
        "source_dest_check": any(each["source_dest_check"] for each in own.values()),
        "addresses": [address for each in own.values() for address in each["addresses"]],
        "hosts": [{**each, "is_holder": each["instance_id"] in serving} for each in hosts],
        "routes": [{**route, "eni_id": eni_id} for eni_id, each in own.items() for route in each["routes"]],
        "services": sorted(services, key=lambda each: str(each["public_ip"])),
    }


def pair_of(raw: Mapping[str, Any]) -> str:
    """The pair that something belongs to."""
    return tags_of(raw).get(TAG, "")


def _of_pair(instances: list[dict[str, Any]], name: str) -> list[dict[str, Any]]:
    return [raw for raw in instances if pair_of(raw) == name and raw["State"]["Name"] != GONE]


def host(instance: Mapping[str, Any], holder: Optional[str] = None) -> dict[str, Any]:
    """One of a pair's instances."""
    profile = (instance.get("IamInstanceProfile") or {}).get("Arn")
    # The instance's own public address may be the pair's Elastic IP.
    address = primary_interface(instance).get("Association") or {}
    return {
        "instance_id": instance["InstanceId"],
        "name": name_of(instance),
        "state": instance["State"]["Name"],
        "instance_type": instance.get("InstanceType"),
        "private_ip": instance.get("PrivateIpAddress"),
        "public_ip": address.get("PublicIp"),
        "instance_profile": profile.rpartition("/")[2] if profile else None,
        "is_holder": instance["InstanceId"] == holder,
    }


def instances_in(answer: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Those that DescribeInstances tells of."""
    return [dict(each) for reservation in answer.get("Reservations", []) for each in reservation["Instances"]]


def primary_interface(instance: Mapping[str, Any]) -> dict[str, Any]:
    """The first one of an instance, or an empty one."""
    for each in instance.get("NetworkInterfaces", []):
        if (each.get("Attachment") or {}).get("DeviceIndex") == 0:
            return dict(each)
    return {}


def tags_of(raw: Mapping[str, Any]) -> dict[str, str]:
    return {tag["Key"]: tag["Value"] for tag in raw.get("TagSet") or raw.get("Tags") or []}


def tag_list(tags: Mapping[str, Any]) -> list[dict[str, str]]:
    """Tags as AWS takes them."""
    return [{"Key": key, "Value": str(value)} for key, value in sorted(tags.items())]


def missing_tags(raw: Mapping[str, Any], tags: Mapping[str, str]) -> dict[str, str]:
    """Those of these tags that something has not."""
    return dict(tags.items() - tags_of(raw).items())


def tag_specifications(tags: Mapping[str, Any], *kinds: str) -> list[dict[str, Any]]:
    """The tags of what a call makes, kind by kind. Some organisations demand them from the first moment."""
    return [{"ResourceType": kind, "Tags": tag_list(tags)} for kind in kinds]


def name_of(raw: Mapping[str, Any]) -> str:
    return tags_of(raw).get("Name", "")


def escape_filter(value: Any) -> str:
    """A value as EC2's filters take it: there, * and ? stand for others, and a backslash takes their meaning away."""
    return re.sub(r"([*?\\])", r"\\\1", str(value))


def release_parameters(address: Mapping[str, Any]) -> dict[str, str]:
    """An Elastic IP as ReleaseAddress wants it named: it does not find one of a Local Zone by the id alone."""
    group = address.get("NetworkBorderGroup") or ""
    local = {} if not group or REGION.fullmatch(group) else {"NetworkBorderGroup": group}
    return {"AllocationId": address["AllocationId"], **local}


def _isoformat(moment: Any) -> Optional[str]:
    """A module returns a moment as this text already."""
    return moment if isinstance(moment, str) else moment.isoformat() if moment else None
