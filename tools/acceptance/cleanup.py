# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find and delete the resources of an acceptance run. This needs only the run's name, which is in their tags."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from botocore.exceptions import ClientError

from tools.acceptance import foreign
from tools.acceptance.account import (
    AWS_ERRORS,
    DENIED_CODES,
    RUN_TAG,
    SERVICES,
    Account,
    Json,
    code_of,
    explain,
    filters,
    tags_of,
)

# These have the cluster's name, which is the run's. The resources of `trial` and `bypass` may have no other tag.
PRODUCT_TAGS = ["evernat:pair", "evernat:host", "evernat:trial", "evernat:gateway-for"]
NAME_TAGS = [RUN_TAG, *PRODUCT_TAGS]
REVISION_TAG = "evernat:revision"  # on the run's AMIs and snapshots. A backup of an instance has only the other tags
PASS_SECONDS = 3.0
LIMIT_SECONDS = 1200.0
CLEAN_PASSES = 2  # EC2 may not list a resource that was created a moment ago
DENIED_PASSES = 5  # without progress, before giving up
BLOCKED_PASSES = 30  # the same, if a foreign resource is in the VPC. AWS removes its own ENIs with a delay
NETWORK_KINDS = ("subnet", "route table", "internet gateway", "VPC")
BILLED_KINDS = ("Auto Scaling group", "instance", "NAT gateway", "Elastic IP", "volume", "snapshot", "alarm", "bucket")


class Resource(NamedTuple):
    kind: str
    key: str  # its ID or name
    delete: Callable[[], object]
    is_busy: bool = False  # AWS is still working on it, so it cannot be deleted now
    is_product: bool = True  # the playbooks or the module created it, and not this program

    @property
    def label(self) -> str:
        return f"{self.kind} {self.key}"


Finder = Callable[[Account, str], Iterator[Resource]]


@dataclass(frozen=True)
class Ec2Kind:
    label: str
    describe: str
    path: str
    id_key: str  # in the description, and in the call that deletes it
    delete: str | Callable[[Account, Json], object]  # that call, or a function of the description
    gone_states: tuple[str, ...] = ()  # EC2 lists deleted resources for up to an hour
    busy_states: tuple[str, ...] = ()
    search_parameters: Json = field(default_factory=dict)
    can_be_backup: bool = False


def _terminate(account: Account, instance: Json) -> None:
    account.ec2.terminate_instances(InstanceIds=[instance["InstanceId"]])


def _delete_internet_gateway(account: Account, gateway: Json) -> None:
    for attachment in gateway.get("Attachments", ()):
        account.ec2.detach_internet_gateway(InternetGatewayId=gateway["InternetGatewayId"], VpcId=attachment["VpcId"])
    account.ec2.delete_internet_gateway(InternetGatewayId=gateway["InternetGatewayId"])


# In the order of their deletion.
EC2_KINDS = (
    Ec2Kind(
        "instance", "describe_instances", "Reservations[].Instances[]", "InstanceId", _terminate,
        gone_states=("terminated",), busy_states=("shutting-down",),
    ),
    Ec2Kind(
        "NAT gateway", "describe_nat_gateways", "NatGateways", "NatGatewayId", "delete_nat_gateway",
        gone_states=("deleted", "failed"), busy_states=("deleting",),
    ),
    Ec2Kind(
        "launch template", "describe_launch_templates", "LaunchTemplates", "LaunchTemplateId", "delete_launch_template"
    ),
    Ec2Kind(  # a pending AMI's snapshot may yet appear
        "AMI", "describe_images", "Images", "ImageId", "deregister_image",
        gone_states=("deregistered",), busy_states=("pending",), search_parameters={"Owners": ["self"]},
        can_be_backup=True,
    ),
    Ec2Kind(
        "snapshot", "describe_snapshots", "Snapshots", "SnapshotId", "delete_snapshot",
        search_parameters={"OwnerIds": ["self"]}, can_be_backup=True,
    ),
    Ec2Kind(
        "volume", "describe_volumes", "Volumes", "VolumeId", "delete_volume",
        gone_states=("deleted",), busy_states=("deleting",),
    ),
    Ec2Kind(
        "ENI", "describe_network_interfaces", "NetworkInterfaces", "NetworkInterfaceId", "delete_network_interface"
    ),
    Ec2Kind("Elastic IP", "describe_addresses", "Addresses", "AllocationId", "release_address"),
    Ec2Kind("key pair", "describe_key_pairs", "KeyPairs", "KeyName", "delete_key_pair"),
    Ec2Kind(
        "placement group", "describe_placement_groups", "PlacementGroups", "GroupName", "delete_placement_group",
        gone_states=("deleted",), busy_states=("deleting",),
    ),
    Ec2Kind("security group", "describe_security_groups", "SecurityGroups", "GroupId", "delete_security_group"),
    Ec2Kind("subnet", "describe_subnets", "Subnets", "SubnetId", "delete_subnet"),
    Ec2Kind("route table", "describe_route_tables", "RouteTables", "RouteTableId", "delete_route_table"),
    Ec2Kind(
        "internet gateway", "describe_internet_gateways", "InternetGateways", "InternetGatewayId",
        _delete_internet_gateway,
    ),
    Ec2Kind("VPC", "describe_vpcs", "Vpcs", "VpcId", "delete_vpc"),
)  # fmt: skip


@dataclass
class Search:
    """The resources that a search has found, and the errors that leave it incomplete."""

    resources: list[Resource] = field(default_factory=list)
    errors: dict[str, Exception] = field(default_factory=dict)


def belongs_to(name: str, tags: Mapping[str, str]) -> bool:
    """Return whether tags name a run, one of its questions (`NAME-q01`), or its bypass (`NAME in VPC`)."""
    values = [tags[key] for key in NAME_TAGS if key in tags]
    return any(value == name or value.startswith((f"{name}-", f"{name} in ")) for value in values)


def find(account: Account, name: str, services: Collection[str] = SERVICES) -> Search:
    finders: dict[str, list[Finder]] = {
        "autoscaling": [_groups],
        "cloudformation": [_stacks],
        "cloudwatch": [_alarms],
        "ec2": [partial(_ec2_resources, kind) for kind in EC2_KINDS] + [_additions],
        "iam": [_profiles, _roles],
        "s3": [_buckets],
    }
    search = Search()
    for finder in (each for service in finders if service in services for each in finders[service]):
        try:
            search.resources += finder(account, name)
        except AWS_ERRORS as error:
            cause = code_of(error) if isinstance(error, ClientError) else type(error).__name__
            search.errors.setdefault(f"Searches failed with {cause}", error)  # expired credentials fail them all
    return search


def remove_all(
    account: Account,
    name: str,
    show: Callable[[str], None] = lambda line: None,
    services: Collection[str] = SERVICES,
    keeps_network: bool = False,
) -> list[str]:
    """Delete a run's resources, and return those that may remain, each with the reason.

    Each pass tries all that remain. AWS refuses those that another one still depends on.
    """
    deadline = time.monotonic() + LIMIT_SECONDS
    clean_passes = stalled_passes = 0
    previous: list[str] = []
    while True:
        search = find(account, name, services)
        resources = [each for each in search.resources if not (keeps_network and each.kind in NETWORK_KINDS)]
        labels = [resource.label for resource in resources]
        if labels and labels != previous:
            show(f"{len(labels)} left, such as {labels[0]}")
        errors = {**search.errors, **_delete(resources)}
        clean_passes = 0 if labels or errors else clean_passes + 1
        if clean_passes == CLEAN_PASSES:
            return []
        is_waiting = labels != previous or any(resource.is_busy for resource in resources)
        stalled_passes = 0 if is_waiting else stalled_passes + 1
        is_denied = stalled_passes >= DENIED_PASSES and any(map(_is_permanent, errors.values()))
        gives_up = is_denied or time.monotonic() > deadline
        may_be_blocked = bool(labels) and (gives_up or stalled_passes >= BLOCKED_PASSES)
        blockers = _blockers(account, name, {each.key for each in resources}) if may_be_blocked else []
        if gives_up or blockers:
            reasons = {label: explain(error) for label, error in errors.items()}
            remaining = {**dict.fromkeys(labels, "AWS has not deleted it yet"), **reasons}
            return [*(f"{label}: {reason}" for label, reason in remaining.items()), *blockers]
        previous = labels
        time.sleep(PASS_SECONDS)


def describe_leftovers(search: Search) -> list[str]:
    """Return lines that say what still exists, and which of that costs money."""
    billed = [each.label for each in search.resources if each.kind in BILLED_KINDS]
    free = [each.label for each in search.resources if each.kind not in BILLED_KINDS]
    lines = []
    if billed:
        lines.append(f"These still exist, and cost money: {', '.join(billed)}.")
    if free:
        lines.append(f"These still exist, and are free: {', '.join(free)}.")
    for error in search.errors.values():
        lines.append(f"The account could not be searched: {explain(error)}")
    if search.errors:
        lines.append("Instances, Elastic IPs, volumes, snapshots and a NAT gateway may still exist.")
    return lines


def _delete(resources: list[Resource]) -> dict[str, Exception]:
    errors: dict[str, Exception] = {}
    for resource in resources:
        try:
            if not resource.is_busy:
                resource.delete()
        except AWS_ERRORS as error:
            errors[resource.label] = error
    return errors


def _is_permanent(error: Exception) -> bool:
    """Return whether waiting is useless. boto3 has already retried after network errors."""
    return not isinstance(error, ClientError) or code_of(error) in DENIED_CODES


def _ec2_resources(kind: Ec2Kind, account: Account, name: str) -> Iterator[Resource]:
    parameters = {"Filters": filters(tag_key=NAME_TAGS), **kind.search_parameters}
    for each in account.items("ec2", kind.describe, kind.path, **parameters):
        state = each["State"]["Name"] if isinstance(each.get("State"), dict) else each.get("State")
        is_backup = kind.can_be_backup and REVISION_TAG not in tags_of(each)
        if belongs_to(name, tags_of(each)) and state not in kind.gone_states and not is_backup:
            delete = partial(_delete_ec2, kind, account, each)
            is_product = not tags_of(each).keys().isdisjoint(PRODUCT_TAGS)
            yield Resource(kind.label, each[kind.id_key], delete, state in kind.busy_states, is_product)


def _delete_ec2(kind: Ec2Kind, account: Account, resource: Json) -> None:
    if isinstance(kind.delete, str):
        getattr(account.ec2, kind.delete)(**{kind.id_key: resource[kind.id_key]})
    else:
        kind.delete(account, resource)


def _vpc_ids(account: Account, name: str) -> list[str]:
    vpcs = account.items("ec2", "describe_vpcs", "Vpcs", Filters=[{"Name": f"tag:{RUN_TAG}", "Values": [name]}])
    return [each["VpcId"] for each in vpcs]


def _additions(account: Account, name: str) -> Iterator[Resource]:
    for vpc in _vpc_ids(account, name):
        for kind, key, delete in foreign.removable(account, vpc):
            yield Resource(kind, key, delete, is_product=False)


def _blockers(account: Account, name: str, own_ids: Collection[str]) -> list[str]:
    """Return a line for each foreign resource that keeps the run's VPC from being deleted.

    `own_ids` are those of the run's remaining resources. The ENI of its instance or NAT gateway may have no tags.
    """
    try:
        found = [
            (vpc, label)
            for vpc in _vpc_ids(account, name)
            for label, resource in foreign.contents(account, vpc)
            if not belongs_to(name, tags_of(resource)) and foreign.owner_of(resource) not in own_ids
        ]
    except AWS_ERRORS:
        return []  # the search has reported the error
    return [f"{label} does not belong to the run, and blocks the deletion of {vpc}. Delete it." for vpc, label in found]


def scaling_groups(account: Account, name: str) -> list[Json]:
    groups = account.items("autoscaling", "describe_auto_scaling_groups", "AutoScalingGroups")
    return [group for group in groups if belongs_to(name, tags_of(group))]


def _groups(account: Account, name: str) -> Iterator[Resource]:
    for group in scaling_groups(account, name):
        key = group["AutoScalingGroupName"]
        delete = partial(account.autoscaling.delete_auto_scaling_group, AutoScalingGroupName=key, ForceDelete=True)
        yield Resource("Auto Scaling group", key, delete, group.get("Status") == "Delete in progress")


def _stacks(account: Account, name: str) -> Iterator[Resource]:
    for stack in account.items("cloudformation", "describe_stacks", "Stacks"):
        if belongs_to(name, tags_of(stack)) and stack["StackStatus"] != "DELETE_COMPLETE":
            delete = partial(account.clients["cloudformation"].delete_stack, StackName=stack["StackId"])
            yield Resource("stack", stack["StackName"], delete, stack["StackStatus"] == "DELETE_IN_PROGRESS")


def _alarms(account: Account, name: str) -> Iterator[Resource]:
    for alarm in account.items("cloudwatch", "describe_alarms", "MetricAlarms", AlarmNamePrefix=f"evernat/{name}"):
        delete = partial(account.clients["cloudwatch"].delete_alarms, AlarmNames=[alarm["AlarmName"]])
        yield Resource("alarm", alarm["AlarmName"], delete)


def _profiles(account: Account, name: str) -> Iterator[Resource]:
    def delete(profile: Json) -> None:
        own = {"InstanceProfileName": profile["InstanceProfileName"]}
        for role in profile["Roles"]:
            account.iam.remove_role_from_instance_profile(**own, RoleName=role["RoleName"])
        account.iam.delete_instance_profile(**own)

    for key in account.items("iam", "list_instance_profiles", "InstanceProfiles[].InstanceProfileName"):
        if key.startswith(name):
            profile = account.iam.get_instance_profile(InstanceProfileName=key)["InstanceProfile"]  # with its tags
            if belongs_to(name, tags_of(profile)):
                yield Resource("instance profile", key, partial(delete, profile))


def _roles(account: Account, name: str) -> Iterator[Resource]:
    def delete(role: str) -> None:
        for policy in account.items("iam", "list_role_policies", "PolicyNames", RoleName=role):
            account.iam.delete_role_policy(RoleName=role, PolicyName=policy)
        for arn in account.items("iam", "list_attached_role_policies", "AttachedPolicies[].PolicyArn", RoleName=role):
            account.iam.detach_role_policy(RoleName=role, PolicyArn=arn)
        account.iam.delete_role(RoleName=role)

    for key in account.items("iam", "list_roles", "Roles[].RoleName"):
        if key.startswith(name) and belongs_to(name, tags_of(account.iam.get_role(RoleName=key)["Role"])):
            yield Resource("IAM role", key, partial(delete, key))


def _buckets(account: Account, name: str) -> Iterator[Resource]:
    """Yield the run's buckets. They go by their name, because Terraform may be killed before it has tagged one."""
    s3 = account.clients["s3"]

    def delete(bucket: str) -> None:
        for version in account.items("s3", "list_object_versions", "[Versions, DeleteMarkers][]", Bucket=bucket):
            s3.delete_object(Bucket=bucket, Key=version["Key"], VersionId=version["VersionId"])
        s3.delete_bucket(Bucket=bucket)

    for bucket in s3.list_buckets()["Buckets"]:
        if bucket["Name"].startswith(f"{name}-"):
            yield Resource("bucket", bucket["Name"], partial(delete, bucket["Name"]))
