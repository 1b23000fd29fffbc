# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Authorize a call: evaluate the role's policies for each resource, with the request context."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from lab.aws import backends, cloudwatch, placement, policy, s3, scaling, stacks
from lab.aws.authentication import Caller, Denied
from lab.aws.settings import ACCOUNT_ID, AwsSettings
from lab.aws.validation import request_tags

Parameters = Mapping[str, str]
ACTIONS_OF = {"monitoring": "cloudwatch"}  # a policy's word for a service, where its calls are signed for another
KEPT = 100  # states of the policies


@dataclass(frozen=True)
class Resource:
    """One resource that a call touches, with its condition keys."""

    arn: str
    keys: dict[str, list[str]] = field(default_factory=dict)


@dataclass(frozen=True)
class Origin:
    """The connection that a call came in on."""

    address: str
    is_secure: bool


class Policies:
    """The policies in force: a change of IAM's takes `iam_delay` until it counts. The caller holds the lock."""

    def __init__(self, settings: AwsSettings) -> None:
        self._settings = settings
        self._history: list[tuple[float, dict[str, list[dict[str, Any]]]]] = []

    def clear(self) -> None:
        self._history.clear()

    def learn(self) -> None:
        """A write of IAM's is over: note how things are now."""
        roles = backends.iam(ACCOUNT_ID).roles.values()
        self._history.append((time.monotonic(), {role.arn: role_policies(role.arn) for role in roles}))
        del self._history[:-KEPT]

    def of(self, role_arn: str) -> list[dict[str, Any]]:
        moment = time.monotonic() - self._settings.iam_delay
        if self._settings.iam_delay <= 0:
            return role_policies(role_arn)
        past = [roles for learnt, roles in self._history if learnt <= moment]
        return past[-1].get(role_arn, []) if past else []


def authorize(
    caller: Caller,
    documents: list[dict[str, Any]],
    service: str,
    action: str,
    parameters: Parameters,
    backend: Any,
    origin: Origin,
) -> None:
    """Raises Denied unless the documents, policies of the caller's role, allow the action on all of its resources."""
    if (service, action) == ("sts", "GetCallerIdentity"):
        return
    common = _common_context(caller, action, parameters, backend, origin)
    boundary = role_boundary(caller.session.role_arn)
    for name, resource in demands(service, action, parameters, backend):
        context = {**common, **resource.keys}
        limits = [documents, boundary] if boundary else [documents]
        if not all(policy.is_allowed(each, name, resource.arn, context) for each in limits):
            raise _denial(service, caller.arn, name, resource.arn)


def _denial(service: str, arn: str, action: str, resource: str) -> Denied:
    reason = (
        f"User: {arn} is not authorized to perform: {action} on resource: {resource} "
        f"because no identity-based policy allows the {action} action"
    )
    if service == "ec2":
        return Denied("UnauthorizedOperation", f"You are not authorized to perform this operation. {reason}", 403)
    return Denied("AccessDenied", reason, 403)


def role_policies(role_arn: str) -> list[dict[str, Any]]:
    """The documents of a role: its inline policies and those attached to it."""
    iam = backends.iam(ACCOUNT_ID)
    role = iam.get_role(role_arn.rsplit("/", 1)[-1])
    documents = [iam.get_role_policy(role.name, name)[1] for name in iam.list_role_policies(role.name)]
    attached = iam.list_attached_role_policies(role.name)
    for managed in attached:
        documents.append(next(version.document for version in managed.versions if version.is_default))
    return [json.loads(document) for document in documents]


def role_boundary(role_arn: str) -> list[dict[str, Any]]:
    """The permissions boundary of a role: what it may do at most, whatever its policies say. Empty without one."""
    iam = backends.iam(ACCOUNT_ID)
    arn = iam.get_role(role_arn.rsplit("/", 1)[-1]).permissions_boundary_arn
    if not arn:
        return []
    versions = iam.get_policy(arn).versions
    return [json.loads(next(version.document for version in versions if version.is_default))]


def _common_context(
    caller: Caller, action: str, parameters: Parameters, backend: Any, origin: Origin
) -> dict[str, list[str]]:
    """The keys that every call of a role has."""
    region = backend.region_name
    session = caller.session
    now = datetime.now(UTC)
    context = {
        "ec2:region": [region],
        "aws:requestedregion": [region],
        "aws:principalarn": [session.role_arn],
        "aws:principalaccount": [ACCOUNT_ID],
        "aws:principaltype": ["AssumedRole"],
        "aws:userid": [session.user_id],
        "aws:sourceip": [origin.address],
        "aws:securetransport": [str(origin.is_secure).lower()],
        "aws:viaawsservice": ["false"],
        "aws:currenttime": [now.strftime("%Y-%m-%dT%H:%M:%SZ")],
        "aws:epochtime": [str(int(now.timestamp()))],
        "aws:sourceaccount": [ACCOUNT_ID],
    }
    for key, value in _role_tags(session.role_arn).items():
        context[f"aws:principaltag/{key}"] = [value]
    if caller.is_instance:
        context["ec2:sourceinstancearn"] = [_arn(backend, "instance", caller.host)]
        context["ec2:roledelivery"] = ["2.0"]  # its keys came by IMDSv2
    if action in ("CreateTags", "DeleteTags"):  # others name those of each kind that they make
        context.update(_tag_keys(request_tags(parameters)))
    context.update(_attributes(action, parameters))
    if action == "PutMetricData":
        context["cloudwatch:namespace"] = [parameters.get("Namespace", "")]
    return context


def _tag_keys(tags: Mapping[str, str]) -> dict[str, list[str]]:
    """aws:RequestTag/KEY and aws:TagKeys."""
    keys = {f"aws:requesttag/{key}": [value] for key, value in tags.items()}
    return {**keys, "aws:tagkeys": list(tags)} if tags else {}


def _role_tags(role_arn: str) -> dict[str, str]:
    role = backends.iam(ACCOUNT_ID).get_role(role_arn.rsplit("/", 1)[-1])
    return {tag["Key"]: tag["Value"] for tag in role.tags}


def _attributes(action: str, parameters: Parameters) -> dict[str, list[str]]:
    """ec2:Attribute and ec2:Attribute/Name of the Modify...Attribute calls.

    Only plain values and objects with the single member Value have these keys:
    https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/iam-policies-for-amazon-ec2.html#attribute-key
    """
    if not re.fullmatch(r"(Modify|Reset)\w+Attribute", action):
        return {}
    found = {
        name.split(".")[0]: value
        for name, value in parameters.items()
        if re.fullmatch(r"\w+(\.Value)?", name)
        and name not in ("Action", "Version", "DryRun", "NetworkInterfaceId", "InstanceId")
    }
    keys = {f"ec2:attribute/{name}": [value] for name, value in found.items()}
    return {**keys, "ec2:attribute": list(found)} if found else {}


# --- what a call needs -----------------------------------------------------------------------------------------------


def demands(service: str, action: str, parameters: Parameters, backend: Any) -> Iterator[tuple[str, Resource]]:
    """Each right that a call needs, with the resource on which: the call's own, and those that AWS asks for with it."""
    if service == "s3":
        yield from ((name, Resource(arn, keys)) for name, arn, keys in s3.demands(parameters))
        return
    name = f"{ACTIONS_OF.get(service, service)}:{action}"
    for resource in resources(service, action, parameters, backend):
        yield name, resource
    if service == "ec2" and action != "CreateTags":
        for kind in {value for key, value in parameters.items() if key.endswith(".ResourceType")}:
            resource = _new(kind, parameters, backend)
            yield "ec2:CreateTags", Resource(resource.arn, {**resource.keys, "ec2:createaction": [action]})
    if service == "autoscaling" and action in ("CreateAutoScalingGroup", "UpdateAutoScalingGroup"):
        yield from _launches(parameters, backend)
    if service == "iam" and action.startswith("Create") and _member_tags(parameters):
        for resource in iam_resources(action, parameters):
            yield action.replace("Create", "iam:Tag", 1), resource
    if action == "PutMetricAlarm" and _member_tags(parameters):
        yield from (("cloudwatch:TagResource", each) for each in resources(service, action, parameters, backend))
    for role in _passed_roles(parameters, action):
        yield "iam:PassRole", Resource(role, {"iam:passedtoservice": ["ec2.amazonaws.com"]})


def _launches(parameters: Parameters, backend: Any) -> Iterator[tuple[str, Resource]]:
    """Yield the permissions to launch a group's template: the one that the call names, or else its current one.

    Source: https://docs.aws.amazon.com/autoscaling/ec2/userguide/ec2-auto-scaling-launch-template-permissions.html
    """
    group = scaling.groups_of(backend).get(parameters.get("AutoScalingGroupName", ""))
    current = group.asked if group else {}
    asked = scaling.asked_of(parameters) or current
    if not asked:
        return
    subnet = parameters.get("VPCZoneIdentifier") or current.get("VPCZoneIdentifier")
    for template, instance_type in scaling.candidates(asked):
        wanted = scaling.parameters(backend, template, instance_type, subnet)
        launch = {key: str(value) for key, value in scaling.on_the_wire(wanted).items()}
        identifier = scaling.find_template(backend, template).id
        yield from demands("ec2", "RunInstances", {**launch, "LaunchTemplate.LaunchTemplateId": identifier}, backend)


def _passed_roles(parameters: Parameters, action: str) -> Iterator[str]:
    """The roles that EC2 gets by a call. Without its role, an instance profile hands over none."""
    iam = backends.iam(ACCOUNT_ID)
    if action == "AddRoleToInstanceProfile":
        yield iam.get_role(parameters["RoleName"]).arn
    for key in ("IamInstanceProfile.Name", "IamInstanceProfile.Arn"):
        if key in parameters:
            yield from (role.arn for role in iam.get_instance_profile(parameters[key].rsplit("/", 1)[-1]).roles)


def resources(service: str, action: str, parameters: Parameters, backend: Any) -> list[Resource]:
    """What a call touches, as the Service Authorization Reference lists it; "*" where there is no resource level."""
    if service == "sns":
        return [Resource(parameters.get("TopicArn", "*"))]
    if (service, action) == ("sts", "AssumeRole"):
        return [Resource(parameters.get("RoleArn", "*"))]
    if service == "monitoring":
        names = [value for key, value in parameters.items() if key.partition(".")[0] in ("AlarmName", "AlarmNames")]
        arns = [cloudwatch.arn_of(backend.region_name, name) for name in names] or [parameters.get("ResourceARN", "*")]
        return [*map(Resource, arns)]
    if service == "iam":
        return iam_resources(action, parameters) or [Resource("*")]
    if service == "autoscaling":
        return list(_groups(action, parameters, backend)) or [Resource("*")]
    if service == "cloudformation":
        return [_stack(parameters, backend)]
    finder = FINDERS.get(action) if service == "ec2" else None
    found = list(finder(parameters, backend)) if finder else []
    return found or [Resource("*")]


# --- IAM -------------------------------------------------------------------------------------------------------------


def iam_resources(action: str, parameters: Parameters) -> list[Resource]:
    """The role or the instance profile that a call of IAM's names, with the keys of both."""
    iam, path = backends.iam(ACCOUNT_ID), parameters.get("Path", "/")
    if "InstanceProfileName" in parameters:  # AddRoleToInstanceProfile names a role, too, and asks for PassRole on it
        name = parameters["InstanceProfileName"]
        found = next((each for each in iam.instance_profiles.values() if each.name == name), None)
        kind, keys = "instance-profile", {}
    elif "RoleName" in parameters:
        name = parameters["RoleName"]
        found = next((each for each in iam.roles.values() if each.name == name), None)
        kind, keys = "role", _role_keys(action, parameters, found)
    else:
        return []
    keys.update(_tag_keys(_member_tags(parameters)))
    if found is None or action.startswith("Create"):
        return [Resource(f"arn:aws:iam::{ACCOUNT_ID}:{kind}{path}{name}", keys)]
    tags = {tag["Key"]: tag["Value"] for tag in getattr(found, "tags", None) or []}
    for prefix in ("aws", "iam"):
        keys.update({f"{prefix}:resourcetag/{key}": [value] for key, value in tags.items()})
    return [Resource(found.arn, keys)]


def _role_keys(action: str, parameters: Parameters, role: Any) -> dict[str, list[str]]:
    """iam:PermissionsBoundary is the one that a call gives, and else the one that the role has."""
    boundary = parameters.get("PermissionsBoundary") or getattr(role, "permissions_boundary_arn", None)
    keys = {"iam:permissionsboundary": boundary, "iam:policyarn": parameters.get("PolicyArn")}
    return {key: [value] for key, value in keys.items() if value and not action.startswith(("Get", "List", "Tag"))}


def _member_tags(parameters: Parameters) -> dict[str, str]:
    """The tags that a call of IAM's or Auto Scaling's names."""
    return {
        value: parameters.get(key.removesuffix("Key") + "Value", "")
        for key, value in parameters.items()
        if re.fullmatch(r"Tags\.member\.\d+\.Key", key)
    }


# --- Auto Scaling ----------------------------------------------------------------------------------------------------


def _groups(action: str, parameters: Parameters, backend: Any) -> Iterator[Resource]:
    """The groups that a call names, with their tags; a new one has those of the call. Reads have no resource."""
    if action.startswith("Describe"):
        return
    known = scaling.groups_of(backend)
    names = {
        value for key, value in parameters.items() if re.fullmatch(r"AutoScalingGroupName|Tags.*\.ResourceId", key)
    }
    names |= {
        group.name
        for group in known.values()
        for member in group.members
        if action == "TerminateInstanceInAutoScalingGroup" and member.instance.id == parameters.get("InstanceId")
    }
    keys = {**_tag_keys(_member_tags(parameters)), **_launch_keys(parameters)}
    for name in sorted(names):
        group = known.get(name)
        tags = {key: tag["Value"] for key, tag in group.tags.items()} if group else _member_tags(parameters)
        of_group = dict(keys)
        for prefix in ("aws", "autoscaling"):
            of_group.update({f"{prefix}:resourcetag/{key}": [value] for key, value in tags.items()})
        place = f"{backend.region_name}:{ACCOUNT_ID}"
        arn = group.arn if group else f"arn:aws:autoscaling:{place}:autoScalingGroup:*:autoScalingGroupName/{name}"
        yield Resource(arn, of_group)


def _launch_keys(parameters: Parameters) -> dict[str, list[str]]:
    """Return the condition keys of the launch configuration or the launch templates that a call names."""
    keys = {}
    if "LaunchConfigurationName" in parameters:
        keys["autoscaling:launchconfigurationname"] = [parameters["LaunchConfigurationName"]]
    if asked := scaling.asked_of(parameters):
        is_numbered = all(template.get("Version", "").isdigit() for template, _type in scaling.candidates(asked))
        keys["autoscaling:launchtemplateversionspecified"] = [str(is_numbered).lower()]
    return keys


# --- CloudFormation --------------------------------------------------------------------------------------------------


def _stack(parameters: Parameters, backend: Any) -> Resource:
    """Return the stack that a call names. A stack that does not exist has a wildcard for its ID, and no tags."""
    name = parameters.get("StackName", "*")
    stack = stacks.find(backend, name)
    if stack is not None:
        return Resource(stack.id, {f"aws:resourcetag/{key}": [value] for key, value in stack.tags.items()})
    prefix = f"arn:aws:cloudformation:{backend.region_name}:{ACCOUNT_ID}:stack"
    return Resource(name if name.startswith("arn:") else f"{prefix}/{name}/*")


# --- EC2 -------------------------------------------------------------------------------------------------------------


def _arn(backend: Any, kind: str, identifier: str) -> str:
    account = "" if kind in ("image", "snapshot") else ACCOUNT_ID
    return f"arn:aws:ec2:{backend.region_name}:{account}:{kind}/{identifier}"


def _listed(parameters: Parameters, name: str) -> list[str]:
    return [value for key, value in parameters.items() if re.fullmatch(rf"{name}(\.\d+)?", key)]


def _with_tags(backend: Any, kind: str, identifier: str, keys: Mapping[str, str | None]) -> Resource:
    """A resource with its own keys and both spellings of its tags'."""
    tags = backend.tags.get(identifier, {})
    context = {key: [value] for key, value in keys.items() if value is not None}
    for name in ("aws", "ec2"):
        context.update({f"{name}:resourcetag/{key}": [value] for key, value in tags.items()})
    return Resource(_arn(backend, kind, identifier), context)


def interface(backend: Any, identifier: str) -> Resource:
    eni = backend.enis.get(identifier)
    keys: dict[str, str | None] = {"ec2:networkinterfaceid": identifier}
    if eni is not None:
        keys.update(
            {
                "ec2:subnet": _arn(backend, "subnet", eni.subnet.id),
                "ec2:vpc": _arn(backend, "vpc", eni.subnet.vpc_id),
                "ec2:availabilityzone": eni.subnet.availability_zone,
            }
        )
    return _with_tags(backend, "network-interface", identifier, keys)


def instance(backend: Any, identifier: str) -> Resource:
    found = backend.get_instance_by_id(identifier)
    keys: dict[str, str | None] = {"ec2:instanceid": identifier}
    if found is not None:
        keys.update(
            {
                "ec2:availabilityzone": found.availability_zone,
                "ec2:instancetype": found.instance_type,
                "ec2:instanceprofile": (found.iam_instance_profile or {}).get("Arn"),
                "ec2:metadatahttpendpoint": found.metadata_options.http_endpoint,
                "ec2:metadatahttptokens": found.metadata_options.http_tokens,
                "ec2:metadatahttpputresponsehoplimit": str(found.metadata_options.http_put_response_hop_limit),
                "ec2:tenancy": "default",
                "ec2:rootdevicetype": "ebs",
            }
        )
    return _with_tags(backend, "instance", identifier, keys)


def _attachment(parameters: Parameters, backend: Any) -> Iterable[Resource]:
    """Of DetachNetworkInterface: the interface and the instance behind an attachment id."""
    for eni in backend.enis.values():
        if eni.attachment_id == parameters.get("AttachmentId"):
            yield interface(backend, eni.id)
            yield instance(backend, eni.instance.id)
            return
    yield Resource(_arn(backend, "network-interface", "*"))  # EC2 can't tell which: only an unrestricted policy passes
    yield Resource(_arn(backend, "instance", "*"))


def _with_holder(*parts: tuple[str, Callable[[Any, str], Resource]]) -> Callable[[Parameters, Any], Iterable[Resource]]:
    """What the parameters name, and the instance that has the interface: the reference lists it for these calls."""

    def find(parameters: Parameters, backend: Any) -> Iterable[Resource]:
        yield from _named(*parts)(parameters, backend)
        eni = backend.enis.get(parameters.get("NetworkInterfaceId"))
        if eni is not None and eni.instance is not None:
            yield instance(backend, eni.instance.id)

    return find


def _association(parameters: Parameters, backend: Any) -> Iterable[Resource]:
    for eip in backend.addresses:
        if parameters.get("AssociationId", parameters.get("PublicIp", "")) in (eip.association_id, eip.public_ip):
            yield elastic_ip(backend, eip.allocation_id)
            if eip.eni:
                yield interface(backend, eip.eni.id)
            return
    yield Resource(_arn(backend, "elastic-ip", "*"))  # an association that is over: as with attachments


def elastic_ip(backend: Any, identifier: str) -> Resource:
    address = next((eip.public_ip for eip in backend.addresses if eip.allocation_id == identifier), None)
    keys = {"ec2:allocationid": identifier, "ec2:publicipaddress": address, "ec2:domain": "vpc"}
    return _with_tags(backend, "elastic-ip", identifier, keys)


def subnet(backend: Any, identifier: str) -> Resource:
    found = next((item for item in backend.describe_subnets() if item.id == identifier), None)
    keys: dict[str, str | None] = {"ec2:subnetid": identifier}
    if found is not None:
        keys.update({"ec2:availabilityzone": found.availability_zone, "ec2:vpc": _arn(backend, "vpc", found.vpc_id)})
    return _with_tags(backend, "subnet", identifier, keys)


def _in_vpc(kind: str, key: str, find: Callable[[Any, str], Any]) -> Callable[[Any, str], Resource]:
    def resource(backend: Any, identifier: str) -> Resource:
        found = find(backend, identifier)
        vpc = _arn(backend, "vpc", found.vpc_id) if found is not None else None
        return _with_tags(backend, kind, identifier, {key: identifier, "ec2:vpc": vpc})

    return resource


route_table = _in_vpc("route-table", "ec2:routetableid", lambda backend, key: backend.route_tables.get(key))
security_group = _in_vpc(
    "security-group", "ec2:securitygroupid", lambda backend, key: backend.get_security_group_from_id(key)
)


def _plain(kind: str, key: str) -> Callable[[Any, str], Resource]:
    return lambda backend, identifier: _with_tags(backend, kind, identifier, {key: identifier})


vpc = _plain("vpc", "ec2:vpcid")
internet_gateway = _plain("internet-gateway", "ec2:internetgatewayid")
image = _plain("image", "ec2:imageid")
volume = _plain("volume", "ec2:volumeid")
snapshot = _plain("snapshot", "ec2:snapshotid")
nat_gateway = _plain("natgateway", "ec2:natgatewayid")


def launch_template(backend: Any, name: str) -> Resource:
    """By its id or its name."""
    identifier = backend.launch_template_name_to_ids.get(name, name)
    return _with_tags(backend, "launch-template", identifier, {})


def key_pair(backend: Any, name: str) -> Resource:
    """By its name or its id. Its ARN has the name."""
    found = next((each for each in backend.key_pairs.values() if name in (each.key_name, each.id)), None)
    resource = _with_tags(backend, "key-pair", found.id if found else name, {})
    return Resource(_arn(backend, "key-pair", found.key_name if found else name), resource.keys)


def placement_group(backend: Any, name: str) -> Resource:
    """Return a group by its name or ID. Its ARN has the name."""
    found = next((each for each in placement.groups_of(backend).values() if name in (each.name, each.id)), None)
    resource = _with_tags(backend, placement.KIND, found.id if found else name, {})
    return Resource(_arn(backend, placement.KIND, found.name if found else name), resource.keys)


BY_PREFIX: dict[str, Callable[[Any, str], Resource]] = {
    "eni": interface, "i": instance, "subnet": subnet, "rtb": route_table, "sg": security_group, "vpc": vpc,
    "igw": internet_gateway, "eipalloc": elastic_ip, "ami": image, "vol": volume, "key": key_pair,
    "snap": snapshot, "lt": launch_template, "pg": placement_group, "nat": nat_gateway,
}  # fmt: skip


def _named(*parts: tuple[str, Callable[[Any, str], Resource]]) -> Callable[[Parameters, Any], Iterable[Resource]]:
    """The resources that a call's parameters name."""

    def find(parameters: Parameters, backend: Any) -> Iterable[Resource]:
        for name, make in parts:
            for identifier in _listed(parameters, name):
                yield make(backend, identifier)

    return find


def _tagged(parameters: Parameters, backend: Any) -> Iterable[Resource]:
    for identifier in _listed(parameters, "ResourceId"):
        make = BY_PREFIX.get(identifier.rsplit("-", 1)[0])
        yield make(backend, identifier) if make else Resource(_arn(backend, "*", identifier))


def _new(kind: str, parameters: Parameters, backend: Any) -> Resource:
    """What a call is about to make, with the tags that it gives it."""
    return Resource(_arn(backend, kind, "*"), _tag_keys(request_tags(parameters, kind)))


def _making(
    kind: str, *parts: tuple[str, Callable[[Any, str], Resource]]
) -> Callable[[Parameters, Any], Iterable[Resource]]:
    """What a call makes, and what its parameters name beside that."""

    def find(parameters: Parameters, backend: Any) -> Iterable[Resource]:
        yield _new(kind, parameters, backend)
        yield from _named(*parts)(parameters, backend)

    return find


def _launch(parameters: Parameters, backend: Any) -> Iterable[Resource]:
    """Of RunInstances: what it uses, and what it is about to make."""
    of_interface = r"NetworkInterface\.\d+\."
    yield from _named(
        ("ImageId", image), ("SubnetId", subnet), ("SecurityGroupId", security_group), ("KeyName", key_pair),
        (f"{of_interface}SubnetId", subnet), (f"{of_interface}NetworkInterfaceId", interface),
        (f"{of_interface}SecurityGroupId", security_group), ("LaunchTemplate.LaunchTemplateId", launch_template),
        ("Placement.GroupName", placement_group),
    )(parameters, backend)  # fmt: skip
    made = _new("instance", parameters, backend)
    yield Resource(made.arn, {**made.keys, "ec2:instancetype": [parameters.get("InstanceType", "m1.small")]})
    for kind in ("network-interface", "volume"):
        yield _new(kind, parameters, backend)


def _table_association(parameters: Parameters, backend: Any) -> Iterable[Resource]:
    """Of DisassociateRouteTable: the table and the subnet."""
    for table in backend.route_tables.values():
        for association in table.associations:
            if association["RouteTableAssociationId"] == parameters.get("AssociationId"):
                yield route_table(backend, table.id)
                yield subnet(backend, association.get("SubnetId", ""))


def _new_image(parameters: Parameters, backend: Any) -> Iterable[Resource]:
    """Of CreateImage: the instance, and what becomes of its disk."""
    yield from _INSTANCES(parameters, backend)
    yield _new("image", parameters, backend)
    yield _new("snapshot", parameters, backend)


_TEMPLATE = _named(("LaunchTemplateId", launch_template), ("LaunchTemplateName", launch_template))
_INSTANCES = _named(("InstanceId", instance))
_ROUTE = _named(("RouteTableId", route_table))
_GROUP = _named(("GroupId", security_group))

FINDERS: dict[str, Callable[[Parameters, Any], Iterable[Resource]]] = {
    "AttachNetworkInterface": _named(("NetworkInterfaceId", interface), ("InstanceId", instance)),
    "DetachNetworkInterface": _attachment,
    "DeleteNetworkInterface": _named(("NetworkInterfaceId", interface)),
    "ModifyNetworkInterfaceAttribute": _with_holder(
        ("NetworkInterfaceId", interface), ("SecurityGroupId", security_group)
    ),
    "ResetNetworkInterfaceAttribute": _named(("NetworkInterfaceId", interface)),
    "AssignPrivateIpAddresses": _named(("NetworkInterfaceId", interface)),
    "UnassignPrivateIpAddresses": _named(("NetworkInterfaceId", interface)),
    "AssignIpv6Addresses": _named(("NetworkInterfaceId", interface)),
    "UnassignIpv6Addresses": _named(("NetworkInterfaceId", interface)),
    "CreateNetworkInterface": _making("network-interface", ("SubnetId", subnet), ("SecurityGroupId", security_group)),
    "AllocateAddress": _making("elastic-ip"),
    "CreateNatGateway": _making("natgateway", ("SubnetId", subnet), ("AllocationId", elastic_ip)),
    "DeleteNatGateway": _named(("NatGatewayId", nat_gateway)),
    "CreateInternetGateway": _making("internet-gateway"),
    "CreateRouteTable": _making("route-table", ("VpcId", vpc)),
    "CreateSecurityGroup": _making("security-group", ("VpcId", vpc)),
    "CreateSubnet": _making("subnet", ("VpcId", vpc)),
    "CreateVpc": _making("vpc"),
    "CreatePlacementGroup": _making(placement.KIND),
    "DeletePlacementGroup": _named(("GroupName", placement_group)),
    "ImportKeyPair": _making("key-pair"),
    "DeleteKeyPair": _named(("KeyName", key_pair), ("KeyPairId", key_pair)),
    "AttachInternetGateway": _named(("InternetGatewayId", internet_gateway), ("VpcId", vpc)),
    "DetachInternetGateway": _named(("InternetGatewayId", internet_gateway), ("VpcId", vpc)),
    "DeleteInternetGateway": _named(("InternetGatewayId", internet_gateway)),
    "ModifySubnetAttribute": _named(("SubnetId", subnet)),
    "ModifyVpcAttribute": _named(("VpcId", vpc)),
    "DisassociateRouteTable": _table_association,
    "ModifyInstanceAttribute": _named(("InstanceId", instance), ("GroupId", security_group)),
    "DescribeInstanceAttribute": _INSTANCES,
    "ModifyInstanceMetadataOptions": _INSTANCES,
    "CreateImage": _new_image,
    "DeregisterImage": _named(("ImageId", image)),
    "DeleteSnapshot": _named(("SnapshotId", snapshot)),
    "CreateLaunchTemplate": _making("launch-template"),
    "CreateLaunchTemplateVersion": _TEMPLATE,
    "ModifyLaunchTemplate": _TEMPLATE,
    "DeleteLaunchTemplate": _TEMPLATE,
    "DeleteLaunchTemplateVersions": _TEMPLATE,
    "StartInstances": _INSTANCES,
    "StopInstances": _INSTANCES,
    "RebootInstances": _INSTANCES,
    "TerminateInstances": _INSTANCES,
    "GetConsoleOutput": _INSTANCES,
    "RunInstances": _launch,
    "AssociateAddress": _with_holder(
        ("AllocationId", elastic_ip), ("NetworkInterfaceId", interface), ("InstanceId", instance)
    ),
    "DisassociateAddress": _association,
    "ReleaseAddress": _named(("AllocationId", elastic_ip)),
    "CreateRoute": _ROUTE,
    "ReplaceRoute": _ROUTE,
    "DeleteRoute": _ROUTE,
    "DeleteRouteTable": _ROUTE,
    "AssociateRouteTable": _named(("RouteTableId", route_table), ("SubnetId", subnet)),
    "AuthorizeSecurityGroupIngress": _GROUP,
    "AuthorizeSecurityGroupEgress": _GROUP,
    "RevokeSecurityGroupIngress": _GROUP,
    "RevokeSecurityGroupEgress": _GROUP,
    "UpdateSecurityGroupRuleDescriptionsIngress": _GROUP,
    "UpdateSecurityGroupRuleDescriptionsEgress": _GROUP,
    "DeleteSecurityGroup": _GROUP,
    "DeleteSubnet": _named(("SubnetId", subnet)),
    "DeleteVpcEndpoints": _named(("VpcEndpointId", _plain("vpc-endpoint", "ec2:vpceid"))),
    "DeleteVpc": _named(("VpcId", vpc)),
    "CreateTags": _tagged,
    "DeleteTags": _tagged,
}
