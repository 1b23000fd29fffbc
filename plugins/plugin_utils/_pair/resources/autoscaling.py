# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the resources with which Auto Scaling replaces a lost NAT instance.

Each node has an AMI of its disk, a launch template with that AMI and the node's primary ENI, and an Auto Scaling group
of one instance. To the cluster, a replacement is therefore the same node after a long reboot.

This module does no I/O: it describes AWS API calls (Steps), which provisioning and teardown then run.
PRIVATE to the collection.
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
    HOST_NAME_SUFFIX,
    HOST_TAG,
    LIVE_STATES,
    PAIR_TAG,
    instances_in,
    name_of,
    primary_interface,
    tag_list,
    tag_specifications,
    tags_of,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import TeardownScope, call, ec2

AwsObject = Mapping[str, Any]

REVISION_TAG = "evernat:revision"  # on an AMI: the fingerprint of the disk contents that it captured
TYPES_TAG = "evernat:types"  # on an Auto Scaling group: the instance types that it was configured with
OPTIONAL_KEYS = {"InstanceMarketOptions"}  # a launch template is also outdated if one of these was added or removed
METADATA_KEYS = ("HttpEndpoint", "HttpTokens", "HttpPutResponseHopLimit")  # IMDS options copied from the instance
INSTANCE_SIZES = (
    "nano",
    "micro",
    "small",
    "medium",
    "large",
    "xlarge",
    "2xlarge",
    "3xlarge",
    "4xlarge",
    "6xlarge",
    "8xlarge",
)
SPOT_MARKET_OPTIONS = {"MarketType": "spot"}
WAIT_TIMEOUT_SECONDS = 1800.0  # timeout for slow AWS operations: creating an AMI or changing a group
GRACE_SECONDS = 300  # boot time of a new instance before health checks count
RETAINED_ENIS_KEY = "NetworkInterfaces"  # key of the hosts' primary ENIs in the result of find_resources()
FAILED_IMAGE_STATES = ("failed", "error", "invalid")
BUSY_ERRORS = ("ScalingActivityInProgress", "ResourceInUse", "ResourceContention")
ALREADY_EXISTS_CODE = "AlreadyExists"  # error from a retried group creation whose first response was lost


@dataclass(frozen=True)
class ReplacementSettings:
    """The replacement settings common to all hosts of a cluster."""

    pair: str  # the cluster's name
    instance_type: str
    other_types: Sequence[str]  # fallbacks if instance_type has insufficient capacity
    tags: Mapping[str, str]
    spot: Sequence[str] = ()  # the names of the hosts that are spot instances


@dataclass(frozen=True)
class Host:
    """The AWS resources of one host. Missing resources are empty."""

    name: str
    revision: str = ""  # fingerprint of the disk contents; empty if the host was not queried
    instance: AwsObject = field(default_factory=dict)
    images: Sequence[AwsObject] = ()
    snapshots: Sequence[AwsObject] = ()
    template: AwsObject = field(default_factory=dict)
    template_data: AwsObject = field(default_factory=dict)
    group: AwsObject = field(default_factory=dict)  # the Auto Scaling group
    interfaces: Sequence[AwsObject] = ()  # retained primary ENIs of this instance and its predecessors

    @property
    def is_spot(self) -> bool:
        return self.instance.get("InstanceLifecycle") == SPOT_MARKET_OPTIONS["MarketType"]

    def unused_images(self) -> list[AwsObject]:
        """Return the AMIs except the instance's own: a group rejects an instance whose AMI is deregistered."""
        return [each for each in self.images if each["ImageId"] != self.instance.get("ImageId")]


def larger_types(instance_type: str) -> list[str]:
    """Return the possible names of the larger types in the same family, in ascending order."""
    family, _dot, size = instance_type.partition(".")
    return (
        [f"{family}.{each}" for each in INSTANCE_SIZES[INSTANCE_SIZES.index(size) + 1 :]]
        if size in INSTANCE_SIZES
        else []
    )


# --- discovery


def find_resources(pair: str) -> Plan:
    """Return a cluster's replacement resources, keyed as in AWS responses.

    Groups are queried only if there is a launch template, which every group needs. The result includes the resources of
    a Terraform cluster with the same name.
    """
    tag_filter = {f"tag:{PAIR_TAG}": pair}
    queries = {
        RETAINED_ENIS_KEY: query("describe_network_interfaces", {f"tag:{HOST_TAG}": pair}),
        "Images": query("describe_images", tag_filter, {"Owners": ["self"]}),
        "Snapshots": query("describe_snapshots", tag_filter, {"OwnerIds": ["self"]}),
        "LaunchTemplates": query("describe_launch_templates", tag_filter),
    }
    answers = yield [*queries.values()]
    found = {kind: answer.get(kind, []) for kind, answer in zip(queries, answers)}
    operation = "describe_auto_scaling_groups"
    groups = (
        (yield Step("", "autoscaling", operation, describe_parameters(operation, tag_filter)))
        if found["LaunchTemplates"]
        else {}
    )
    return {**found, "AutoScalingGroups": groups.get("AutoScalingGroups", [])}


def find(pair: str, revisions: Mapping[str, str]) -> Plan:
    """Return a Host for each name in `revisions` or, if that is empty, for each host with replacement resources."""
    found = yield from find_resources(pair)
    filters = {f"tag:{PAIR_TAG}": pair, "instance-state-name": [*LIVE_STATES]}
    found, _terraform = split({**found, "Instances": instances_in((yield query("describe_instances", filters)))})
    known = {each["LaunchTemplateName"] for each in found["LaunchTemplates"]}
    known |= {name_of(each) for each in (*found["Images"], *found["AutoScalingGroups"])}
    hosts = []
    for name in revisions or sorted(known):
        template: AwsObject = next(
            (each for each in found["LaunchTemplates"] if each["LaunchTemplateName"] == name), {}
        )
        host = Host(
            name=name,
            revision=revisions.get(name, ""),
            instance=next((each for each in found["Instances"] if name_of(each) == name), {}),
            images=[each for each in found["Images"] if name_of(each) == name],
            snapshots=[each for each in found["Snapshots"] if name_of(each) == name],
            template=template,
            template_data=(yield from _read_template(template)) if template else {},
            group=next((each for each in found["AutoScalingGroups"] if each["AutoScalingGroupName"] == name), {}),
            interfaces=[each for each in found[RETAINED_ENIS_KEY] if name_of(each) == name + HOST_NAME_SUFFIX],
        )
        hosts.append(host)
    return hosts


def _read_template(template: AwsObject) -> Plan:
    parameters = {"LaunchTemplateId": template["LaunchTemplateId"], "Versions": ["$Default"]}
    answer = yield Step("", "ec2", "describe_launch_template_versions", parameters)
    return answer["LaunchTemplateVersions"][0]["LaunchTemplateData"]


# --- enabling replacement


def enable_replacement(wanted: ReplacementSettings, host: Host) -> Plan:
    """Create or update the resources that replace this host if it is lost, and delete outdated ones."""
    image = yield from _ensure_image(wanted, host)
    if image is None:
        return
    interface = primary_interface(host.instance)
    yield from _keep_interface(wanted, host, interface)
    yield from _ensure_template(wanted, host, interface, image)
    yield from _ensure_group(wanted, host)
    yield from _ensure_membership(host)
    old = [each for each in host.unused_images() if each["ImageId"] != image.get("ImageId")]
    yield from _remove_images(host, old)
    yield from _remove_snapshots(host, [image, *(each for each in host.images if each not in old)])
    for each in host.interfaces:
        if each["Status"] == "available" and each["NetworkInterfaceId"] != interface.get("NetworkInterfaceId"):
            text = f"delete {each['NetworkInterfaceId']}, which an earlier {host.name} had"
            yield Step(text, "ec2", "delete_network_interface", {"NetworkInterfaceId": each["NetworkInterfaceId"]})


def _ensure_image(wanted: ReplacementSettings, host: Host) -> Plan:
    """Return an AMI of the current disk, creating it if needed. Return None if there is neither AMI nor revision."""
    usable = [each for each in host.images if each["State"] not in FAILED_IMAGE_STATES]
    same = [each for each in usable if host.revision in ("", tags_of(each).get(REVISION_TAG))]
    newest = max(same, key=lambda each: str(each["CreationDate"]), default=None)
    if newest and newest["State"] == "available":
        return newest
    if not newest:
        if not host.revision and host.instance:
            return None
        name = f"{host.name} {host.revision}"
        yield from _remove_images(host, [each for each in host.images if each["Name"] == name])  # one that failed
        tags = {**wanted.tags, PAIR_TAG: wanted.pair, "Name": host.name, REVISION_TAG: host.revision}
        arguments = {
            "InstanceId": host.instance.get("InstanceId"),
            "Name": name,
            "Description": f"The NAT host {host.name}, for the next one if it is lost",
            "NoReboot": True,
            "TagSpecifications": tag_specifications(tags, "image", "snapshot"),
        }
        # A retry finds the AMI already there if the first response was lost.
        known = ("InvalidAMIName.Duplicate",)
        # The nat_replacement action recognizes this step by the start of its text.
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
        seconds=WAIT_TIMEOUT_SECONDS,
    )
    if not answer.get("Images"):
        return newest or {}
    created: AwsObject = answer["Images"][0]
    if created["State"] != "available":
        why = created.get("StateReason", {}).get("Message", "it gives no reason")
        raise Refused(f"EC2 could not create an image of {host.name}: {why}")
    return created


def _keep_interface(wanted: ReplacementSettings, host: Host, interface: AwsObject) -> Plan:
    """Tag the primary ENI and retain it on termination, so that a replacement inherits it and its addresses."""
    attachment, own = interface.get("Attachment", {}), interface.get("NetworkInterfaceId", "")
    tags = {HOST_TAG: wanted.pair, "Name": host.name + HOST_NAME_SUFFIX}
    text = f"retain the primary ENI of {host.name} for its replacement"
    found: Mapping[str, str] = next(
        (tags_of(each) for each in host.interfaces if each["NetworkInterfaceId"] == own), {}
    )
    if not tags.items() <= found.items():
        yield Step(text, "ec2", "create_tags", {"Resources": [own], "Tags": tag_list(tags)})
        text = ""
    if attachment.get("DeleteOnTermination", True):
        yield _on_termination(text, interface, deletes=False)


def _on_termination(text: str, interface: AwsObject, deletes: bool) -> Step:
    attachment = {
        "AttachmentId": interface.get("Attachment", {}).get("AttachmentId"),
        "DeleteOnTermination": deletes,
    }
    place = {"NetworkInterfaceId": interface.get("NetworkInterfaceId"), "Attachment": attachment}
    return Step(text, "ec2", "modify_network_interface_attribute", place)


def _ensure_template(wanted: ReplacementSettings, host: Host, interface: AwsObject, image: AwsObject) -> Plan:
    data = _template_data(wanted, host, interface, image)
    name = {"LaunchTemplateName": host.name}
    if not host.template:
        more = {"TagSpecifications": tag_specifications(_tags(wanted, host), "launch-template")}
        yield Step(
            f"create the launch template {host.name}",
            "ec2",
            "create_launch_template",
            {**name, "LaunchTemplateData": data, **more},
            tolerates=("InvalidLaunchTemplateName.AlreadyExistsException",),
        )
    elif (
        not _includes(host.template_data, data)
        or host.template_data.keys() & OPTIONAL_KEYS != data.keys() & OPTIONAL_KEYS
    ):
        text = f"update the launch template {host.name}"
        created = yield Step(text, "ec2", "create_launch_template_version", {**name, "LaunchTemplateData": data})
        version = str(created.get("LaunchTemplateVersion", {}).get("VersionNumber", ""))
        yield Step("", "ec2", "modify_launch_template", {**name, "DefaultVersion": version})


def _template_data(wanted: ReplacementSettings, host: Host, interface: AwsObject, image: AwsObject) -> dict[str, Any]:
    """Return the launch template data. It has no key pair: the key is on the disk, and a deleted one fails launches."""
    instance = host.instance
    options = instance.get("MetadataOptions", {})
    return {
        "ImageId": image.get("ImageId", ""),
        "InstanceType": wanted.instance_type,
        "IamInstanceProfile": {"Arn": instance.get("IamInstanceProfile", {}).get("Arn", "")},
        "MetadataOptions": {key: options[key] for key in METADATA_KEYS if key in options},
        "NetworkInterfaces": [
            {
                "DeviceIndex": 0,
                "NetworkInterfaceId": interface.get("NetworkInterfaceId", ""),
                "DeleteOnTermination": False,
            }
        ],
        "TagSpecifications": tag_specifications(_tags(wanted, host), "instance", "volume"),
        **(
            {"InstanceMarketOptions": SPOT_MARKET_OPTIONS}
            if host.name in wanted.spot and _changes_market(wanted, host)
            else {}
        ),
    }


def _changes_market(wanted: ReplacementSettings, host: Host) -> bool:
    """Return whether the replacement switches between On-Demand and Spot.

    In that case the launch template sets the purchase option. If the group set it, the group would try to replace the
    instance at once and fail, because it launches the new instance first and that needs the same ENI.
    """
    return bool(host.instance) and host.is_spot != (host.name in wanted.spot)


def _ensure_group(wanted: ReplacementSettings, host: Host) -> Plan:
    """Create or update the Auto Scaling group. It starts empty; the running instance is attached afterwards."""
    changes = _changes_market(wanted, host)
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
        size = {"MinSize": 0, "MaxSize": 1, "DesiredCapacity": 0, "HealthCheckGracePeriod": GRACE_SECONDS}
        text, operation = f"create the Auto Scaling group {host.name}", "create_auto_scaling_group"
        yield from _with_types(text, operation, {**name, **size, **place, "Tags": listed}, types, is_spot)
        return
    if not tags.items() <= tags_of(host.group).items() or host.group["AvailabilityZones"] != [zone]:
        text, operation = f"change the Auto Scaling group {host.name}", "update_auto_scaling_group"
        yield from _with_types(text, operation, {**name, **place}, types, is_spot)
        yield Step("", "autoscaling", "create_or_update_tags", {"Tags": listed})
    suspended = [each["ProcessName"] for each in host.group.get("SuspendedProcesses", [])]
    if suspended:
        text = f"resume the Auto Scaling group {host.name}"
        yield Step(text, "autoscaling", "resume_processes", {**name, "ScalingProcesses": suspended})


def _with_types(text: str, operation: str, arguments: AwsObject, types: Sequence[str], is_spot: bool) -> Plan:
    """Create or update a group with a prioritized list of instance types, falling back to the plain template.

    AWS does not document that a mixed instances policy works with an existing ENI, so it may reject the call.
    """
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
        refusals = ("ValidationError", "InvalidQueryParameter", ALREADY_EXISTS_CODE)
        answer = yield Step(text, "autoscaling", operation, several, tolerates=refusals)
        if answer.get("code", ALREADY_EXISTS_CODE) == ALREADY_EXISTS_CODE:
            return
        text = ""
    yield Step(text, "autoscaling", operation, plain, tolerates=(ALREADY_EXISTS_CODE,))


def _ensure_membership(host: Host) -> Plan:
    member = _member(host)
    own = {"AutoScalingGroupName": host.name, "InstanceIds": [host.instance.get("InstanceId")]}
    if member.get("LifecycleState") == "Standby":
        # The instance has passed verification, so it has been running for a while.
        text = f"move {host.name} out of Standby in its Auto Scaling group"
        yield Step(text, "autoscaling", "exit_standby", own, tolerates=("ValidationError",))
    elif not member:
        text = f"attach {host.name} to its Auto Scaling group"
        answer = yield Step(text, "autoscaling", "attach_instances", own, tolerates=("ValidationError",))
        error = answer.get("refused", "")
        if error and not ("already" in error and host.name in error):  # "already": a retry after a lost response
            raise Unfinished(
                f"{host.name} would not be replaced if lost, because its Auto Scaling group rejected it:"
                f" {error.rstrip('.')}. If the AMI that it was started from is gone, terminate this host while the"
                " others are running, and run site again."
            )


def _member(host: Host) -> AwsObject:
    """Return the instance's entry in its Auto Scaling group, or an empty mapping."""
    own = host.instance.get("InstanceId")
    return next((each for each in host.group.get("Instances", []) if each["InstanceId"] == own), {})


# --- disabling replacement


def disable_replacement(host: Host) -> Plan:
    """Delete a host's replacement resources and leave its instance running."""
    name = {"AutoScalingGroupName": host.name}
    if host.group:
        text = f"delete the Auto Scaling group {host.name}, and leave the host running"
        members = [each["InstanceId"] for each in host.group["Instances"]]
        if members:
            more = {"InstanceIds": members, "ShouldDecrementDesiredCapacity": True}
            yield Step(text, "autoscaling", "detach_instances", {**name, **more}, tolerates=("ValidationError",))
            text = ""
        yield Step(
            text, "autoscaling", "delete_auto_scaling_group", name, awaits=BUSY_ERRORS, seconds=WAIT_TIMEOUT_SECONDS
        )
    if host.template:
        text = f"delete the launch template {host.name}"
        yield Step(text, "ec2", "delete_launch_template", {"LaunchTemplateName": host.name})
    yield from _remove_images(host, host.unused_images())
    yield from _remove_snapshots(host, [each for each in host.images if each not in host.unused_images()])
    interface = primary_interface(host.instance)
    if interface and not interface["Attachment"].get("DeleteOnTermination", True):
        yield _on_termination(f"delete the primary ENI of {host.name} on termination", interface, deletes=True)


def _remove_images(host: Host, images: Iterable[AwsObject]) -> Plan:
    gone = ("InvalidAMIID.Unavailable", "InvalidAMIID.NotFound")
    for each in images:
        text = f"delete the image {each['ImageId']} of {host.name}"
        yield Step(text, "ec2", "deregister_image", {"ImageId": each["ImageId"]}, tolerates=gone)


def _remove_snapshots(host: Host, images: Iterable[AwsObject]) -> Plan:
    """Delete the host's snapshots except those of `images`. EC2 keeps the snapshots of a deregistered AMI."""
    used = {snapshot for each in images for snapshot in snapshots_of(each)}
    for each in host.snapshots:
        if each["SnapshotId"] not in used:
            gone, more = {"SnapshotId": each["SnapshotId"]}, ("InvalidSnapshot.NotFound",)
            yield Step("", "ec2", "delete_snapshot", gone, tolerates=more, awaits=("InvalidSnapshot.InUse",))


def snapshots_of(image: AwsObject) -> list[str]:
    mappings = image.get("BlockDeviceMappings", [])
    return [each["Ebs"]["SnapshotId"] for each in mappings if each.get("Ebs", {}).get("SnapshotId")]


def _tags(wanted: ReplacementSettings, host: Host) -> dict[str, str]:
    return {**wanted.tags, PAIR_TAG: wanted.pair, "Name": host.name}


def _includes(found: Any, wanted: Any) -> bool:
    """Return whether `found` contains all of `wanted`, ignoring list order and the defaults that AWS adds."""
    if isinstance(wanted, Mapping):
        return isinstance(found, Mapping) and all(_includes(found.get(key), value) for key, value in wanted.items())
    if isinstance(wanted, (list, tuple)):
        pairs = zip(sorted(found or (), key=_as_text), sorted(wanted, key=_as_text))
        return len(found or ()) == len(wanted) and all(_includes(*each) for each in pairs)
    return bool(found == wanted)


def _as_text(value: Any) -> str:
    return json.dumps(value, sort_keys=True, default=str)


# --- teardown


def suspend_launches(found: TeardownScope) -> Iterator[Step]:
    """Stop the groups from replacing the instances that teardown terminates."""
    for each in found.of("AutoScalingGroups"):
        yield _group_step("suspend_processes", each, ScalingProcesses=["Launch"])


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    yield from (
        _group_step("delete_auto_scaling_group", each, ForceDelete=True) for each in found.of("AutoScalingGroups")
    )
    for each in found.of("LaunchTemplates"):
        yield ec2("delete_launch_template", LaunchTemplateId=each["LaunchTemplateId"])
    yield from (ec2("deregister_image", ImageId=each["ImageId"]) for each in found.of("Images"))
    yield from (ec2("delete_snapshot", SnapshotId=each["SnapshotId"]) for each in found.of("Snapshots"))
    for each in found.retained_interfaces:
        if not (each.get("Attachment") or {}).get("DeleteOnTermination"):  # otherwise EC2 deletes it
            yield ec2("delete_network_interface", NetworkInterfaceId=each["NetworkInterfaceId"])


def _group_step(operation: str, group: AwsObject, **parameters: Any) -> Step:
    return call("autoscaling", operation, {"AutoScalingGroupName": group["AutoScalingGroupName"], **parameters})


def removal_summary(found: TeardownScope) -> Iterator[str]:
    yield from (f"Auto Scaling group {each['AutoScalingGroupName']}" for each in found.of("AutoScalingGroups"))
    yield from (f"launch template {each['LaunchTemplateName']}" for each in found.of("LaunchTemplates"))
    yield from (f"{each['ImageId']} ({each['Name']})" for each in found.of("Images"))
    yield from (each["SnapshotId"] for each in found.of("Snapshots"))
