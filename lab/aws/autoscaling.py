# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Auto Scaling API: request parsing, validation and responses. `scaling` implements the background activity.

"Guide" is the Amazon EC2 Auto Scaling user guide. Launch configurations, scaling policies, load balancers and warm
pools are not emulated: their calls fail with LabNotImplemented. `lifecycle_api` adds the lifecycle hooks.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

import botocore.session
from botocore import xform_name
from moto.autoscaling.responses import AutoScalingResponse
from moto.core.errors import COMMON_ERROR_CODES
from moto.core.exceptions import ServiceException
from moto.core.responses import ActionResult, EmptyResult

from lab.aws import backends, lifecycle, scaling
from lab.aws.errors import invalid, refusal
from lab.aws.scaling import NAME_TAG, PROCESSES, Group, Member, Template
from lab.aws.world import world

DEFAULTS = {
    "DefaultCooldown": 300, "HealthCheckType": "EC2", "HealthCheckGracePeriod": 0, "TerminationPolicies": ["Default"],
    "NewInstancesProtectedFromScaleIn": False, "CapacityRebalance": False,
}  # fmt: skip
DISTRIBUTION = {
    "OnDemandAllocationStrategy": "prioritized", "OnDemandBaseCapacity": 0, "OnDemandPercentageAboveBaseCapacity": 100,
    "SpotAllocationStrategy": "lowest-price", "SpotInstancePools": 2,
}  # fmt: skip
NOT_EMULATED = {
    "LaunchConfigurationName", "InstanceId", "LoadBalancerNames", "TargetGroupARNs", "TrafficSources",
    "MaxInstanceLifetime", "DeletionProtection", "InstanceLifecyclePolicy",
}  # fmt: skip


class Call:
    """One call, with the groups of its region."""

    def __init__(self, response: Any) -> None:
        self.asked: dict[str, Any] = {key: value for key, value in response._get_params().items() if value is not None}
        self.ec2 = backends.ec2(response.region, response.current_account)
        self.groups = scaling.groups_of(self.ec2)

    def group(self, name: str | None = None, include_deleting: bool = False) -> Group:
        name = name or self.asked["AutoScalingGroupName"]
        found = self.groups.get(name)
        if found is None:
            raise invalid(f"AutoScalingGroup name not found - {name}")
        if found.is_leaving and not include_deleting:
            raise invalid(f"AutoScalingGroup {name} is pending delete")
        return found

    def members(self, group: Group) -> list[Member]:
        """The instances that the call names."""
        by_id = {member.instance.id: member for member in group.members}
        for instance_id in self.asked.get("InstanceIds") or []:
            if instance_id not in by_id:
                raise invalid(f"The instance {instance_id} is not part of Auto Scaling group {group.name}.")
        return [by_id[instance_id] for instance_id in self.asked.get("InstanceIds") or []]


# --- groups ----------------------------------------------------------------------------------------------------------


def create_group(call: Call) -> None:
    asked, name = call.asked, call.asked["AutoScalingGroupName"]
    if name in call.groups:
        raise refusal("AlreadyExists", f"AutoScalingGroup by this name already exists - A group named {name} exists")
    tags, hooks = asked.pop("Tags", []), asked.pop("LifecycleHookSpecificationList", [])
    group = Group(call.ec2, name, {**DEFAULTS, "DesiredCapacity": asked.get("MinSize"), **asked})
    _settle(group, asked)
    _set_tags(group, tags)
    for hook in hooks:
        lifecycle.put(group.hooks, hook)
    call.groups[name] = group
    world().after_call(scaling.LOOK_EVERY, partial(scaling.keep, group))


def update_group(call: Call) -> None:
    """A capacity that is not named stays within the new limits."""
    group, asked = call.group(), call.asked
    new = {**group.asked, **asked}
    for template, other in (("LaunchTemplate", "MixedInstancesPolicy"), ("MixedInstancesPolicy", "LaunchTemplate")):
        if template in asked:
            new.pop(other, None)
    if "DesiredCapacity" not in asked:
        new["DesiredCapacity"] = max(new["MinSize"], min(new["MaxSize"], new["DesiredCapacity"]))
    changed = Group(call.ec2, group.name, new)
    _settle(changed, asked)
    group.asked = changed.asked


def _settle(group: Group, asked: Mapping[str, Any]) -> None:
    """Check a group's parameters, of which the call has `asked`, and fill in what AWS tells beside them."""
    settings = group.asked
    for name in NOT_EMULATED & {key for key, value in asked.items() if value}:
        raise NotImplementedError(f"{name} of an Auto Scaling group")
    if not settings.get("LaunchTemplate") and not settings.get("MixedInstancesPolicy"):
        raise invalid(
            "Valid requests must contain either LaunchTemplate, LaunchConfigurationName, InstanceId or "
            "MixedInstancesPolicy parameter."
        )
    if settings["MinSize"] > settings["MaxSize"]:
        raise invalid("Max bound must be greater than or equal to min bound")
    _check_capacity(group, settings["DesiredCapacity"])
    subnets = [call.strip() for call in (settings.get("VPCZoneIdentifier") or "").split(",") if call.strip()]
    if subnets:
        settings["AvailabilityZones"] = sorted({group.ec2.get_subnet(each).availability_zone for each in subnets})
    elif not settings.get("AvailabilityZones"):
        raise invalid("At least one Availability Zone or VPC Subnet is required.")
    _name_templates(group)
    for template, instance_type in scaling.candidates(settings):
        _check_template(group, template, instance_type, subnets)


def _check_capacity(group: Group, desired: int) -> None:
    least, most = group.asked["MinSize"], group.asked["MaxSize"]
    if not least <= desired <= most:
        raise invalid(f"Desired capacity:{desired} must be between the specified min size:{least} and max size:{most}")


def _name_templates(group: Group) -> None:
    """AWS tells a template's id and its name, whichever was given, and all of a distribution."""
    policy = group.asked.get("MixedInstancesPolicy")
    if not policy:
        group.asked["LaunchTemplate"] = _named(group.ec2, group.asked["LaunchTemplate"])
        return
    policy["InstancesDistribution"] = {**DISTRIBUTION, **(policy.get("InstancesDistribution") or {})}
    inner = policy["LaunchTemplate"]
    for holder in (inner, *(inner.get("Overrides") or [])):
        if holder.get("LaunchTemplateSpecification"):
            holder["LaunchTemplateSpecification"] = _named(group.ec2, holder["LaunchTemplateSpecification"])


def _named(ec2: Any, template: Template) -> dict[str, str]:
    found = scaling.find_template(ec2, template)
    version = {"Version": template["Version"]} if template.get("Version") else {}
    return {"LaunchTemplateId": found.id, "LaunchTemplateName": found.name, **version}


def _check_template(group: Group, template: Template, instance_type: str | None, subnets: list[str]) -> None:
    """What a group refuses of a launch template: guide, "Change the default network interface settings"."""
    data = scaling.template_data(group.ec2, template)
    nics = data.get("NetworkInterfaces") or []
    existing = [nic for nic in nics if nic.get("NetworkInterfaceId")]
    indexes = [int(nic.get("DeviceIndex") or 0) for nic in nics]
    for is_wrong, message in (
        (
            data.get("InstanceMarketOptions") and group.asked.get("MixedInstancesPolicy"),
            "Incompatible launch template: You cannot use a launch template that is set to request Spot Instances "
            "(InstanceMarketOptions) when you configure an Auto Scaling group with a mixed instances policy. Add a "
            "different launch template to the group and try again.",
        ),
        (
            nics and (data.get("SecurityGroupIds") or data.get("SecurityGroups")),
            "Invalid launch template: When a network interface is provided, the security groups must be a part of it.",
        ),
        (
            len(set(indexes)) < len(indexes),
            "Incompatible launch template: Each network interface requires a unique device index.",
        ),
        # The words of the following are not known.
        (
            any(nic.get("SecondaryPrivateIpAddressCount") or nic.get("PrivateIpAddresses") for nic in nics),
            "Incompatible launch template: Secondary private IP addresses are not supported.",
        ),
        (
            any(nic.get("DeviceIndex") for nic in existing),
            "Incompatible launch template: An existing network interface must have the device index 0.",
        ),
        (
            existing and subnets,
            "Incompatible launch template: With an existing network interface, specify the Availability Zone, "
            "but not the subnet.",
        ),
        (
            world().settings.mixed_policy_with_eni == "group-refused" and scaling.mixes_with_eni(group, data),
            scaling.NO_MIXED_POLICY,
        ),
        # The guide says that only one instance can be launched. That the group's size is checked is assumed.
        (
            existing and group.asked["MaxSize"] > 1,
            "Incompatible launch template: With an existing network interface, only one instance can be launched.",
        ),
    ):
        if is_wrong:
            raise refusal("InvalidQueryParameter", message)
    try:
        wanted = scaling.parameters(group.ec2, template, instance_type, subnets[0] if subnets else None)
        scaling.run_instances(group.ec2, wanted, dry_run=True)
    except ServiceException as refused:
        # An interface may be in use now and free later: that EC2's answer to this is ignored is assumed.
        if refused.code not in ("DryRunOperation", "InvalidNetworkInterface.InUse"):
            raise invalid(f"You must use a valid fully-formed launch template. {refused.message}") from None


def delete_group(call: Call) -> None:
    """Delete a group. With ForceDelete, the group terminates its instances after the call has returned."""
    group = call.group()
    if group.members and not call.asked.get("ForceDelete"):
        raise refusal(
            "ResourceInUse",
            "You cannot delete an AutoScalingGroup while there are instances or pending Spot instance request(s) "
            "still in the group.",
        )
    if not group.members and not world().settings.group_delete_delay:
        del call.groups[group.name]
        return
    group.deleted_at = time.monotonic()
    group.asked.update(MinSize=0, MaxSize=0, DesiredCapacity=0)


def set_capacity(call: Call) -> None:
    group = call.group()
    _check_capacity(group, call.asked["DesiredCapacity"])
    group.asked["DesiredCapacity"] = call.asked["DesiredCapacity"]


def suspend(call: Call) -> None:
    call.group().suspended |= dict.fromkeys(_processes(call), "User suspended")


def resume(call: Call) -> None:
    group = call.group()
    for process in _processes(call):
        group.suspended.pop(process, None)


def _processes(call: Call) -> set[str]:
    named = set(call.asked.get("ScalingProcesses") or PROCESSES)
    if not named <= set(PROCESSES):
        raise invalid(f"Invalid scaling process: {', '.join(sorted(named - set(PROCESSES)))}")
    return named


# --- a group's instances ---------------------------------------------------------------------------------------------


def attach(call: Call) -> None:
    """Guide, "Attach EC2 instances to your Auto Scaling group", has the criteria; AWS's words are not known."""
    group, ids = call.group(), call.asked.get("InstanceIds") or []
    if not group.may("Launch"):
        raise invalid(f"Instances can't be attached while the process Launch of {group.name} is suspended.")
    holders = {member.instance.id: other.name for other in call.groups.values() for member in other.members}
    instances = call.ec2.get_multi_instances_by_id(ids)
    for instance in instances:
        if instance.id in holders:
            raise invalid(f"Instance {instance.id} is already part of AutoScalingGroup: {holders[instance.id]}")
        if instance.state != "running":
            raise invalid(f"Instance {instance.id} is not in correct state. It must be in running state.")
        if instance.image_id not in call.ec2.amis:
            raise invalid(f"The AMI {instance.image_id} of instance {instance.id} does not exist any more.")
        if instance.availability_zone not in group.asked["AvailabilityZones"]:
            raise invalid(f"Instance {instance.id} is in no Availability Zone of the group {group.name}.")
    _resize(group, len(instances), "attach")
    # AWS's example shows the group's template with attached instances, too.
    template = scaling.resolved(call.ec2, next(iter(scaling.candidates(group.asked)))[0])
    for instance in instances:
        member = Member(instance, template, "Pending" if group.hooks else "InService")
        if group.hooks:
            cause = f"instance {instance.id} was attached in response to a user request."
            member.activity = group.begin(f"Attaching an existing EC2 instance: {instance.id}", cause)
        scaling.join(group, member)


def detach(call: Call) -> dict[str, Any]:
    group = call.group()
    members = call.members(group)
    for member in members:
        if member.state.startswith("Pending:"):
            raise invalid(f"The instance {member.instance.id} is not in InService or Standby.")
    if call.asked["ShouldDecrementDesiredCapacity"]:
        _resize(group, -len([member for member in members if member.state in scaling.SERVING]), "detach")
    for member in members:
        group.members.remove(member)
        call.ec2.delete_tags([member.instance.id], {NAME_TAG: None})
    return _done(group, members, "Detaching EC2 instance", "was detached")


def enter_standby(call: Call) -> dict[str, Any]:
    """What EC2 says of the instance doesn't matter: one that is stopping may be InService for a while (assumed)."""
    group = call.group()
    members = call.members(group)
    for member in members:
        if member.state != "InService":
            raise invalid(f"The instance {member.instance.id} is not in InService.")
    if call.asked["ShouldDecrementDesiredCapacity"]:
        _resize(group, -len(members), "place into standby")
    for member in members:
        member.state = "Standby"
    return _done(group, members, "Moving EC2 instance to Standby", "was moved to standby")


def exit_standby(call: Call) -> dict[str, Any]:
    """The instance is Pending until EC2 says that it is running: then its health counts again."""
    group = call.group()
    members = call.members(group)
    if not group.may("Launch"):
        raise invalid(f"Instances can't leave Standby while the process Launch of {group.name} is suspended.")
    for member in members:
        if member.state != "Standby":
            raise invalid(f"The instance {member.instance.id} is not in Standby.")
    _resize(group, len(members), "take out of standby")
    for member in members:
        member.state, member.down_since = "Pending", None
    return _done(group, members, "Moving EC2 instance out of Standby", "was moved out of standby")


def terminate(call: Call) -> dict[str, Any]:
    """TerminateInstanceInAutoScalingGroup."""
    instance_id = call.asked["InstanceId"]
    for group in call.groups.values():
        for member in group.members:
            if member.instance.id == instance_id and member.state != "Terminating":
                if call.asked["ShouldDecrementDesiredCapacity"] and member.state in scaling.SERVING:
                    _resize(group, -1, "terminate")
                cause = f"instance {instance_id} was taken out of service in response to a user request."
                return {"Activity": scaling.terminate(group, member, cause)}
    raise invalid(f"Instance Id not found - No managed instance found for instance ID {instance_id}")


def _resize(group: Group, by: int, verb: str) -> None:
    """The desired capacity follows the instances, within the group's limits."""
    asked = group.asked
    if not asked["MinSize"] <= asked["DesiredCapacity"] + by <= asked["MaxSize"]:
        raise invalid(
            f"AutoScalingGroup {group.name} has min-size={asked['MinSize']}, max-size={asked['MaxSize']}, and "
            f"desired-size={asked['DesiredCapacity']}. To {verb} {abs(by)} instance(s), please update the "
            "AutoScalingGroup sizes appropriately."
        )
    asked["DesiredCapacity"] += by


def _done(group: Group, members: list[Member], description: str, cause: str) -> dict[str, Any]:
    """The activities of a call that is over at once, unless a lifecycle hook is about to hold the instance."""
    done = []
    for member in members:
        why = f"instance {member.instance.id} {cause} in response to a user request."
        activity = group.begin(f"{description}: {member.instance.id}", why)
        done.append(dict(activity))
        if group.hooks and member.state == "Pending":
            member.activity = activity
        else:
            scaling.end(activity)
    return {"Activities": done}


# --- tags ------------------------------------------------------------------------------------------------------------


def _set_tags(group: Group, tags: list[dict[str, Any]]) -> None:
    """Instances that are there already don't get them (guide, "Tag your Auto Scaling groups")."""
    for tag in tags:
        if tag["Key"].lower().startswith("aws:"):
            raise invalid(f"Tag keys starting with 'aws:' are reserved for internal use: {tag['Key']}")
        group.tags[tag["Key"]] = {
            "Key": tag["Key"], "Value": tag.get("Value") or "", "PropagateAtLaunch": bool(tag.get("PropagateAtLaunch")),
            "ResourceId": group.name, "ResourceType": "auto-scaling-group",
        }  # fmt: skip


def create_tags(call: Call) -> None:
    for tag in call.asked["Tags"]:
        _set_tags(call.group(tag["ResourceId"]), [tag])


def delete_tags(call: Call) -> None:
    for tag in call.asked["Tags"]:
        call.group(tag["ResourceId"]).tags.pop(tag["Key"], None)


def describe_tags(call: Call) -> dict[str, Any]:
    names = {"auto-scaling-group": "ResourceId", "key": "Key", "value": "Value"}
    found = [tag for group in call.groups.values() for tag in group.tags.values()]
    for each in call.asked.get("Filters") or []:
        found = [tag for tag in found if str(tag[names[each["Name"]]]) in each["Values"]]
    return {"Tags": found}


# --- what is told ----------------------------------------------------------------------------------------------------


def describe_groups(call: Call) -> dict[str, Any]:
    """Names that don't exist are left out. Filters are by tags, without wildcards."""
    names = call.asked.get("AutoScalingGroupNames") or list(call.groups)
    found = [call.groups[name] for name in names if name in call.groups]
    for each in call.asked.get("Filters") or []:
        found = [group for group in found if _matches(group, each["Name"], each["Values"])]
    return {"AutoScalingGroups": [_told(group) for group in found]}


def _matches(group: Group, name: str, values: list[str]) -> bool:
    if name == "tag-key":
        return not group.tags.keys().isdisjoint(values)
    if name == "tag-value":
        return any(tag["Value"] in values for tag in group.tags.values())
    found = re.fullmatch("tag:(.+)", name)
    if not found:
        raise invalid(f"Filter type {name} is not correct. Allowed Filter types are: tag-key tag-value tag:<key>")
    return found[1] in group.tags and group.tags[found[1]]["Value"] in values


def _told(group: Group) -> dict[str, Any]:
    suspended = [{"ProcessName": name, "SuspensionReason": why} for name, why in sorted(group.suspended.items())]
    return {
        **group.asked,
        "AutoScalingGroupARN": group.arn,
        "CreatedTime": group.created,
        "Instances": [_shown(member) for member in group.members],
        "SuspendedProcesses": suspended,
        "Tags": list(group.tags.values()),
        "Status": "Delete in progress" if group.is_leaving else None,
        "VPCZoneIdentifier": group.asked.get("VPCZoneIdentifier") or "",
    }


def _shown(member: Member) -> dict[str, Any]:
    return {
        "InstanceId": member.instance.id,
        "InstanceType": member.instance.instance_type,
        "AvailabilityZone": member.instance.availability_zone,
        "LifecycleState": member.state,
        "HealthStatus": member.health,
        "LaunchTemplate": member.template,
        "ProtectedFromScaleIn": False,
    }


def describe_instances(call: Call) -> dict[str, Any]:
    """Here the health is in capitals."""
    wanted = call.asked.get("InstanceIds")
    return {
        "AutoScalingInstances": [
            {**_shown(member), "AutoScalingGroupName": group.name, "HealthStatus": member.health.upper()}
            for group in call.groups.values()
            for member in group.members
            if not wanted or member.instance.id in wanted
        ]
    }


def describe_activities(call: Call) -> dict[str, Any]:
    """The newest first, of one group or of all. Those of deleted groups are not kept."""
    names = [call.asked["AutoScalingGroupName"]] if call.asked.get("AutoScalingGroupName") else list(call.groups)
    found = [activity for name in names if name in call.groups for activity in call.groups[name].activities]
    return {"Activities": found[: call.asked.get("MaxRecords") or 100]}


ANSWERS: dict[str, Callable[[Call], dict[str, Any] | None]] = {
    "CreateAutoScalingGroup": create_group,
    "UpdateAutoScalingGroup": update_group,
    "DeleteAutoScalingGroup": delete_group,
    "DescribeAutoScalingGroups": describe_groups,
    "SetDesiredCapacity": set_capacity,
    "SuspendProcesses": suspend,
    "ResumeProcesses": resume,
    "AttachInstances": attach,
    "DetachInstances": detach,
    "EnterStandby": enter_standby,
    "ExitStandby": exit_standby,
    "TerminateInstanceInAutoScalingGroup": terminate,
    "DescribeAutoScalingInstances": describe_instances,
    "DescribeScalingActivities": describe_activities,
    "CreateOrUpdateTags": create_tags,
    "DeleteTags": delete_tags,
    "DescribeTags": describe_tags,
}


def _respond(action: str) -> Callable[[Any], ActionResult]:
    def respond(self: Any) -> ActionResult:
        if action not in ANSWERS:
            raise NotImplementedError(f"autoscaling:{action}")
        answer = ANSWERS[action](Call(self))
        return EmptyResult() if answer is None else ActionResult(answer)

    return respond


def apply() -> None:
    """Put all of this in moto's place."""
    for action in botocore.session.get_session().get_service_model("autoscaling").operation_names:
        setattr(AutoScalingResponse, xform_name(action), _respond(action))
    COMMON_ERROR_CODES.append("InvalidQueryParameter")  # moto warns of those that it doesn't know
