# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What AWS needs to start a lost host anew, by itself. No I/O. PRIVATE to the collection.

Each host has an image of its disk, a launch template with that image and the host's first interface, and an Auto
Scaling group of one instance. So the next instance is for the cluster the old host after a long boot.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import describe_parameters
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Refused, Step, Unfinished, query
from ansible_collections.evernat.aws.plugins.module_utils._aws.ownership import split
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    HOST_SUFFIX,
    HOST_TAG,
    LIVE_STATES,
    TAG,
    instances_in,
    name_of,
    primary_interface,
    tag_list,
    tag_specifications,
    tags_of,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import TeardownScope, call, ec2

Raw = Mapping[str, Any]

REVISION_TAG = "evernat:revision"  # of an image: what was on the host's disk
TYPES_TAG = "evernat:types"  # of a group: the instance types that it was made for
OPTIONAL = {"InstanceMarketOptions"}  # of a launch template
METADATA = ("HttpEndpoint", "HttpTokens", "HttpPutResponseHopLimit")
SIZES = ("nano", "micro", "small", "medium", "large", "xlarge", "2xlarge", "3xlarge", "4xlarge", "6xlarge", "8xlarge")
SPOT = {"MarketType": "spot"}
PATIENCE = 1800.0  # seconds, for what AWS does in its own time: images, and changes of a group
GRACE = 300  # seconds, for which a new host may boot before its status counts
RETAINED_ENIS = "NetworkInterfaces"  # the hosts' first ones
GONE_IMAGES = ("failed", "error", "invalid")
BUSY_GROUP = ("ScalingActivityInProgress", "ResourceInUse", "ResourceContention")
EXISTS = "AlreadyExists"  # a group, if the answer to the first call was lost


@dataclass(frozen=True)
class Wanted:
    """Of all hosts of a pair."""

    pair: str
    instance_type: str
    other_types: Sequence[str]  # that are taken if the first one is sold out
    tags: Mapping[str, str]
    spot: Sequence[str] = ()  # the names of the hosts that are spot instances


@dataclass(frozen=True)
class Host:
    """What AWS has of a host. What is not there is empty."""

    name: str
    revision: str = ""  # of its disk, as it told; empty if it was not asked
    instance: Raw = field(default_factory=dict)
    images: Sequence[Raw] = ()
    snapshots: Sequence[Raw] = ()
    template: Raw = field(default_factory=dict)
    template_data: Raw = field(default_factory=dict)
    group: Raw = field(default_factory=dict)
    interfaces: Sequence[Raw] = ()  # that were kept of it and of its predecessors

    @property
    def is_spot(self) -> bool:
        return self.instance.get("InstanceLifecycle") == SPOT["MarketType"]

    def unused_images(self) -> list[Raw]:
        """Without the one that the instance was started from: no group takes an instance whose AMI is gone."""
        return [each for each in self.images if each["ImageId"] != self.instance.get("ImageId")]


def larger_types(instance_type: str) -> list[str]:
    """What the larger types of the same family would be called, the next one first."""
    family, _dot, size = instance_type.partition(".")
    return [f"{family}.{each}" for each in SIZES[SIZES.index(size) + 1 :]] if size in SIZES else []


# --- what is there -------------------------------------------------------------------------------------------------


def find_resources(pair: str) -> Plan:
    """Returns what AWS has to start lost hosts of a pair anew, by AWS's names. Without a template there is no group.

    The result includes the resources of a Terraform cluster with the same name.
    """
    of_pair = {f"tag:{TAG}": pair}
    asked = {
        RETAINED_ENIS: query("describe_network_interfaces", {f"tag:{HOST_TAG}": pair}),
        "Images": query("describe_images", of_pair, {"Owners": ["self"]}),
        "Snapshots": query("describe_snapshots", of_pair, {"OwnerIds": ["self"]}),
        "LaunchTemplates": query("describe_launch_templates", of_pair),
    }
    answers = yield [*asked.values()]
    found = {kind: answer.get(kind, []) for kind, answer in zip(asked, answers)}
    operation = "describe_auto_scaling_groups"
    groups = (
        (yield Step("", "autoscaling", operation, describe_parameters(operation, of_pair)))
        if found["LaunchTemplates"]
        else {}
    )
    return {**found, "AutoScalingGroups": groups.get("AutoScalingGroups", [])}


def find(pair: str, revisions: Mapping[str, str]) -> Plan:
    """Returns the hosts of these names, each with what is on its disk. Without names: all that AWS would replace."""
    found = yield from find_resources(pair)
    living = {f"tag:{TAG}": pair, "instance-state-name": [*LIVE_STATES]}
    found, _terraform = split({**found, "Instances": instances_in((yield query("describe_instances", living)))})
    known = {each["LaunchTemplateName"] for each in found["LaunchTemplates"]}
    known |= {name_of(each) for each in (*found["Images"], *found["AutoScalingGroups"])}
    hosts = []
    for name in revisions or sorted(known):
        template: Raw = next((each for each in found["LaunchTemplates"] if each["LaunchTemplateName"] == name), {})
        host = Host(
            name=name,
            revision=revisions.get(name, ""),
            instance=next((each for each in found["Instances"] if name_of(each) == name), {}),
            images=[each for each in found["Images"] if name_of(each) == name],
            snapshots=[each for each in found["Snapshots"] if name_of(each) == name],
            template=template,
            template_data=(yield from _data_of(template)) if template else {},
            group=next((each for each in found["AutoScalingGroups"] if each["AutoScalingGroupName"] == name), {}),
            interfaces=[each for each in found[RETAINED_ENIS] if name_of(each) == name + HOST_SUFFIX],
        )
        hosts.append(host)
    return hosts


def _data_of(template: Raw) -> Plan:
    asked = {"LaunchTemplateId": template["LaunchTemplateId"], "Versions": ["$Default"]}
    answer = yield Step("", "ec2", "describe_launch_template_versions", asked)
    return answer["LaunchTemplateVersions"][0]["LaunchTemplateData"]


# --- to have a host replaced ----------------------------------------------------------------------------------------


def enable_replacement(wanted: Wanted, host: Host) -> Plan:
    """Have AWS start this host anew if it is lost."""
    image = yield from _image(wanted, host)
    if image is None:
        return
    interface = primary_interface(host.instance)
    yield from _keep_interface(wanted, host, interface)
    yield from _template(wanted, host, interface, image)
    yield from _group(wanted, host)
    yield from _membership(host)
    old = [each for each in host.unused_images() if each["ImageId"] != image.get("ImageId")]
    yield from _remove_images(host, old)
    yield from _remove_snapshots(host, [image, *(each for each in host.images if each not in old)])
    for each in host.interfaces:
        if each["Status"] == "available" and each["NetworkInterfaceId"] != interface.get("NetworkInterfaceId"):
            text = f"delete {each['NetworkInterfaceId']}, which an earlier {host.name} had"
            yield Step(text, "ec2", "delete_network_interface", {"NetworkInterfaceId": each["NetworkInterfaceId"]})


def _image(wanted: Wanted, host: Host) -> Plan:
    """Returns the image of what is on the disk now. None if there is none, and nobody knows what is on the disk."""
    there = [each for each in host.images if each["State"] not in GONE_IMAGES]
    same = [each for each in there if host.revision in ("", tags_of(each).get(REVISION_TAG))]
    newest = max(same, key=lambda each: str(each["CreationDate"]), default=None)
    if newest and newest["State"] == "available":
        return newest
    if not newest:
        if not host.revision and host.instance:
            return None
        name = f"{host.name} {host.revision}"
        yield from _remove_images(host, [each for each in host.images if each["Name"] == name])  # one that failed
        tags = {**wanted.tags, TAG: wanted.pair, "Name": host.name, REVISION_TAG: host.revision}
        arguments = {
            "InstanceId": host.instance.get("InstanceId"),
            "Name": name,
            "Description": f"The NAT host {host.name}, for the next one if it is lost",
            "NoReboot": True,
            "TagSpecifications": tag_specifications(tags, "image", "snapshot"),
        }
        # It is there already if the answer to the first call was lost.
        known = ("InvalidAMIName.Duplicate",)
        yield Step(f"make an image of {host.name}", "ec2", "create_image", arguments, tolerates=known)
    else:
        name = newest["Name"]
    answer = yield Step(
        "",
        "ec2",
        "describe_images",
        {"Owners": ["self"], "Filters": [{"Name": "name", "Values": [name]}]},
        until=lambda answer: bool(answer["Images"]) and answer["Images"][0]["State"] != "pending",
        waits_for=f"EC2 to finish the image of {host.name}. Run this again later",
        seconds=PATIENCE,
    )
    if not answer.get("Images"):
        return newest or {}
    made: Raw = answer["Images"][0]
    if made["State"] != "available":
        why = made.get("StateReason", {}).get("Message", "it gives no reason")
        raise Refused(f"EC2 could not make an image of {host.name}: {why}")
    return made


def _keep_interface(wanted: Wanted, host: Host, interface: Raw) -> Plan:
    """A lost host's successor gets it, with its addresses."""
    attachment, own = interface.get("Attachment", {}), interface.get("NetworkInterfaceId", "")
    tags = {HOST_TAG: wanted.pair, "Name": host.name + HOST_SUFFIX}
    text = f"keep the first interface of {host.name} for the next host of this name"
    found: Mapping[str, str] = next(
        (tags_of(each) for each in host.interfaces if each["NetworkInterfaceId"] == own), {}
    )
    if not tags.items() <= found.items():
        yield Step(text, "ec2", "create_tags", {"Resources": [own], "Tags": tag_list(tags)})
        text = ""
    if attachment.get("DeleteOnTermination", True):
        yield _on_termination(text, interface, deletes=False)


def _on_termination(text: str, interface: Raw, deletes: bool) -> Step:
    attachment = {
        "AttachmentId": interface.get("Attachment", {}).get("AttachmentId"),
        "DeleteOnTermination": deletes,
    }
    place = {"NetworkInterfaceId": interface.get("NetworkInterfaceId"), "Attachment": attachment}
    return Step(text, "ec2", "modify_network_interface_attribute", place)


def _template(wanted: Wanted, host: Host, interface: Raw, image: Raw) -> Plan:
    data = _launch(wanted, host, interface, image)
    name = {"LaunchTemplateName": host.name}
    if not host.template:
        more = {"TagSpecifications": tag_specifications(_tags(wanted, host), "launch-template")}
        yield Step(
            f"make the launch template {host.name}",
            "ec2",
            "create_launch_template",
            {**name, "LaunchTemplateData": data, **more},
            tolerates=("InvalidLaunchTemplateName.AlreadyExistsException",),
        )
    elif not _includes(host.template_data, data) or host.template_data.keys() & OPTIONAL != data.keys() & OPTIONAL:
        text = f"have the launch template {host.name} start the host as it is now"
        made = yield Step(text, "ec2", "create_launch_template_version", {**name, "LaunchTemplateData": data})
        version = str(made.get("LaunchTemplateVersion", {}).get("VersionNumber", ""))
        yield Step("", "ec2", "modify_launch_template", {**name, "DefaultVersion": version})


def _launch(wanted: Wanted, host: Host, interface: Raw, image: Raw) -> dict[str, Any]:
    """What the template holds. It names no key pair: no launch works with a deleted one, and its key is on the disk."""
    instance = host.instance
    options = instance.get("MetadataOptions", {})
    return {
        "ImageId": image.get("ImageId", ""),
        "InstanceType": wanted.instance_type,
        "IamInstanceProfile": {"Arn": instance.get("IamInstanceProfile", {}).get("Arn", "")},
        "MetadataOptions": {key: options[key] for key in METADATA if key in options},
        "NetworkInterfaces": [
            {
                "DeviceIndex": 0,
                "NetworkInterfaceId": interface.get("NetworkInterfaceId", ""),
                "DeleteOnTermination": False,
            }
        ],
        "TagSpecifications": tag_specifications(_tags(wanted, host), "instance", "volume"),
        **({"InstanceMarketOptions": SPOT} if host.name in wanted.spot and _changes_kind(wanted, host) else {}),
    }


def _changes_kind(wanted: Wanted, host: Host) -> bool:
    """Whether the next instance is to be a spot instance and this one is none, or the other way round.

    Then the launch template says what the next one is. A group that says it would replace this instance at once, and in
    vain: it starts the new one first, which needs the same interface.
    """
    return bool(host.instance) and host.is_spot != (host.name in wanted.spot)


def _group(wanted: Wanted, host: Host) -> Plan:
    """It begins empty, and gets the host that runs."""
    changes = _changes_kind(wanted, host)
    types = list(dict.fromkeys([wanted.instance_type, *([] if changes else wanted.other_types)]))
    is_spot = host.name in wanted.spot and not changes
    zone = host.instance.get("Placement", {}).get("AvailabilityZone", "")
    name = {"AutoScalingGroupName": host.name}
    tags = {**_tags(wanted, host), TYPES_TAG: " ".join([*types, *["spot"] * is_spot])}
    listed = [
        {**each, "PropagateAtLaunch": False, "ResourceId": host.name, "ResourceType": "auto-scaling-group"}
        for each in tag_list(tags)
    ]
    place = {"AvailabilityZones": [zone]}
    if not host.group:
        size = {"MinSize": 0, "MaxSize": 1, "DesiredCapacity": 0, "HealthCheckGracePeriod": GRACE}
        text, operation = f"make the Auto Scaling group {host.name}", "create_auto_scaling_group"
        yield from _with_types(text, operation, {**name, **size, **place, "Tags": listed}, types, is_spot)
        return
    if not tags.items() <= tags_of(host.group).items() or host.group["AvailabilityZones"] != [zone]:
        text, operation = f"change the Auto Scaling group {host.name}", "update_auto_scaling_group"
        yield from _with_types(text, operation, {**name, **place}, types, is_spot)
        yield Step("", "autoscaling", "create_or_update_tags", {"Tags": listed})
    suspended = [each["ProcessName"] for each in host.group.get("SuspendedProcesses", [])]
    if suspended:
        text = f"have the Auto Scaling group {host.name} work again"
        yield Step(text, "autoscaling", "resume_processes", {**name, "ScalingProcesses": suspended})


def _with_types(text: str, operation: str, arguments: Raw, types: Sequence[str], is_spot: bool) -> Plan:
    """With several types, in their order. AWS nowhere says that it takes an existing interface then: it may refuse."""
    template = {"LaunchTemplateName": arguments["AutoScalingGroupName"], "Version": "$Default"}
    plain = {**arguments, "LaunchTemplate": template}
    if len(types) > 1 or is_spot:
        mixed = {
            "LaunchTemplate": {
                "LaunchTemplateSpecification": template,
                "Overrides": [{"InstanceType": each} for each in types],
            },
            "InstancesDistribution": {
                "OnDemandAllocationStrategy": "prioritized",
                "OnDemandPercentageAboveBaseCapacity": 0 if is_spot else 100,
                **({"SpotAllocationStrategy": "capacity-optimized-prioritized"} if is_spot else {}),
            },
        }
        several = {**arguments, "MixedInstancesPolicy": mixed}
        refusals = ("ValidationError", "InvalidQueryParameter", EXISTS)
        answer = yield Step(text, "autoscaling", operation, several, tolerates=refusals)
        if answer.get("code", EXISTS) == EXISTS:
            return
        text = ""
    yield Step(text, "autoscaling", operation, plain, tolerates=(EXISTS,))


def _membership(host: Host) -> Plan:
    member = _member(host)
    own = {"AutoScalingGroupName": host.name, "InstanceIds": [host.instance.get("InstanceId")]}
    if member.get("LifecycleState") == "Standby":
        # It has run for a while, or nobody could have verified it.
        text = f"have the Auto Scaling group {host.name} look after the host again"
        yield Step(text, "autoscaling", "exit_standby", own, tolerates=("ValidationError",))
    elif not member:
        text = f"take {host.name} into its Auto Scaling group"
        answer = yield Step(text, "autoscaling", "attach_instances", own, tolerates=("ValidationError",))
        told = answer.get("refused", "")
        if told and not ("already" in told and host.name in told):  # the answer to a first call was lost
            raise Unfinished(
                f"{host.name} would not be replaced if lost, because its Auto Scaling group doesn't take it:"
                f" {told.rstrip('.')}. If the AMI that it was started from is gone, terminate this host"
                " while the others serve, and run site again."
            )


def _member(host: Host) -> Raw:
    """The host as its group knows it."""
    own = host.instance.get("InstanceId")
    return next((each for each in host.group.get("Instances", []) if each["InstanceId"] == own), {})


# --- to leave that to people ---------------------------------------------------------------------------------------


def disable_replacement(host: Host) -> Plan:
    """Nobody replaces the host from now on. It goes on running."""
    name = {"AutoScalingGroupName": host.name}
    if host.group:
        text = f"delete the Auto Scaling group {host.name}, and leave the host running"
        members = [each["InstanceId"] for each in host.group["Instances"]]
        if members:
            more = {"InstanceIds": members, "ShouldDecrementDesiredCapacity": True}
            yield Step(text, "autoscaling", "detach_instances", {**name, **more}, tolerates=("ValidationError",))
            text = ""
        yield Step(text, "autoscaling", "delete_auto_scaling_group", name, awaits=BUSY_GROUP, seconds=PATIENCE)
    if host.template:
        text = f"delete the launch template {host.name}"
        yield Step(text, "ec2", "delete_launch_template", {"LaunchTemplateName": host.name})
    yield from _remove_images(host, host.unused_images())
    yield from _remove_snapshots(host, [each for each in host.images if each not in host.unused_images()])
    interface = primary_interface(host.instance)
    if interface and not interface["Attachment"].get("DeleteOnTermination", True):
        yield _on_termination(f"let the first interface of {host.name} go with the host", interface, deletes=True)


def _remove_images(host: Host, images: Iterable[Raw]) -> Plan:
    gone = ("InvalidAMIID.Unavailable", "InvalidAMIID.NotFound")
    for each in images:
        text = f"delete the image {each['ImageId']} of {host.name}"
        yield Step(text, "ec2", "deregister_image", {"ImageId": each["ImageId"]}, tolerates=gone)


def _remove_snapshots(host: Host, images: Iterable[Raw]) -> Plan:
    """But for those of these images. EC2 keeps an image's when that goes."""
    used = {snapshot for each in images for snapshot in snapshots_of(each)}
    for each in host.snapshots:
        if each["SnapshotId"] not in used:
            gone, more = {"SnapshotId": each["SnapshotId"]}, ("InvalidSnapshot.NotFound",)
            yield Step("", "ec2", "delete_snapshot", gone, tolerates=more, awaits=("InvalidSnapshot.InUse",))


def snapshots_of(image: Raw) -> list[str]:
    mappings = image.get("BlockDeviceMappings", [])
    return [each["Ebs"]["SnapshotId"] for each in mappings if each.get("Ebs", {}).get("SnapshotId")]


def _tags(wanted: Wanted, host: Host) -> dict[str, str]:
    return {**wanted.tags, TAG: wanted.pair, "Name": host.name}


def _includes(found: Any, wanted: Any) -> bool:
    """Whether all that is wanted is in what AWS tells, which may add its own defaults. Lists have no order."""
    if isinstance(wanted, Mapping):
        return isinstance(found, Mapping) and all(_includes(found.get(key), value) for key, value in wanted.items())
    if isinstance(wanted, (list, tuple)):
        pairs = zip(sorted(found or (), key=_as_text), sorted(wanted, key=_as_text))
        return len(found or ()) == len(wanted) and all(_includes(*each) for each in pairs)
    return bool(found == wanted)


def _as_text(value: Any) -> str:
    return json.dumps(value, sort_keys=True, default=str)


# --- to remove it with its pair


def suspend_launches(found: TeardownScope) -> Iterator[Step]:
    """Nobody starts hosts that are ended."""
    for each in found.of("AutoScalingGroups"):
        yield _of_group("suspend_processes", each, ScalingProcesses=["Launch"])


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    yield from (
        _of_group("delete_auto_scaling_group", each, ForceDelete=True) for each in found.of("AutoScalingGroups")
    )
    for each in found.of("LaunchTemplates"):
        yield ec2("delete_launch_template", LaunchTemplateId=each["LaunchTemplateId"])
    yield from (ec2("deregister_image", ImageId=each["ImageId"]) for each in found.of("Images"))
    yield from (ec2("delete_snapshot", SnapshotId=each["SnapshotId"]) for each in found.of("Snapshots"))
    for each in found.retained_interfaces:
        if not (each.get("Attachment") or {}).get("DeleteOnTermination"):  # else it goes with its host
            yield ec2("delete_network_interface", NetworkInterfaceId=each["NetworkInterfaceId"])


def _of_group(operation: str, group: Raw, **parameters: Any) -> Step:
    return call("autoscaling", operation, {"AutoScalingGroupName": group["AutoScalingGroupName"], **parameters})


def removal_summary(found: TeardownScope) -> Iterator[str]:
    yield from (f"Auto Scaling group {each['AutoScalingGroupName']}" for each in found.of("AutoScalingGroups"))
    yield from (f"launch template {each['LaunchTemplateName']}" for each in found.of("LaunchTemplates"))
    yield from (f"{each['ImageId']} ({each['Name']})" for each in found.of("Images"))
    yield from (each["SnapshotId"] for each in found.of("Snapshots"))
