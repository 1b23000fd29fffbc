# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Record which AWS resources belong to a NAT cluster that is being torn down, and build the API calls to delete them.

plan/teardown.py creates the TeardownScope and passes it to each resource module. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Step
from ansible_collections.evernat.aws.plugins.module_utils._aws.ownership import Resources, owner_of
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import name_of, tags_of

AwsObject = Mapping[str, Any]

TERMINATED_STATES = ("shutting-down", "terminated")  # instance states
# The errors that mean that a step has nothing left to do, by EC2 operation or by service. A not-found error about any
# other resource is retried: ReleaseAddress can report an ENI that was just deleted, and keep the address
# (https://github.com/hashicorp/terraform-provider-aws/issues/49299).
GONE_ERRORS = {
    "autoscaling": ("ValidationError: *not found*",),  # this service has one code for every rejection
    "iam": ("NoSuchEntity",),
    "delete_internet_gateway": ("InvalidInternetGatewayID.NotFound",),
    "delete_key_pair": ("InvalidKeyPair.NotFound",),
    "delete_launch_template": ("InvalidLaunchTemplate*.NotFound*",),
    "delete_network_interface": ("InvalidNetworkInterfaceI[Dd].NotFound",),
    "delete_placement_group": ("InvalidPlacementGroup.Unknown",),
    "delete_route": ("InvalidRoute.NotFound", "InvalidRouteTableID.NotFound"),
    "delete_route_table": ("InvalidRouteTableID.NotFound",),
    "delete_security_group": ("InvalidGroup.NotFound",),
    "delete_snapshot": ("InvalidSnapshot.NotFound",),
    "delete_subnet": ("InvalidSubnetI[Dd].NotFound",),
    "delete_tags": ("InvalidAllocationID.NotFound", "InvalidElasticIpID.NotFound"),
    "delete_vpc": ("InvalidVpcID.NotFound",),
    "deregister_image": ("InvalidAMIID.NotFound", "InvalidAMIID.Unavailable"),
    "detach_internet_gateway": ("Gateway.NotAttached", "InvalidInternetGatewayID.NotFound"),
    "detach_network_interface": ("InvalidAttachmentID.NotFound",),
    "release_address": ("InvalidAllocationID.NotFound", "InvalidAddress.NotFound"),
    "replace_route": ("InvalidRouteTableID.NotFound",),
    "terminate_instances": ("InvalidInstanceID.NotFound",),
}
IN_USE_ERRORS = (
    "*.InUse", "ResourceInUse", "DependencyViolation", "DeleteConflict", "ResourceContention", "Incorrect*State",
    "Resource.AlreadyAssociated", "InvalidParameterValue: * in use*",
)  # fmt: skip


@dataclass(frozen=True)
class TeardownScope:
    """The resources of a cluster, or the temporary resources of a failover test, in boto3's format.

    name: the cluster's name.
    tags: tag keys. A resource is in scope if one of these tags has the cluster's name as its value.
    own: the resources in scope, grouped by their key in EC2's responses, such as "Instances".
    role, profile: the instances' IAM role and instance profile.
    """

    name: str
    tags: Sequence[str]
    own: Mapping[str, Sequence[AwsObject]]
    users_addresses: Sequence[str] = ()  # user-supplied Elastic IPs, as addresses or allocation IDs
    unknown_addresses: Sequence[str] = ()  # those of them that match no Elastic IP in the Region
    role: AwsObject = field(default_factory=dict)
    profile: AwsObject = field(default_factory=dict)
    retained_interfaces: Sequence[AwsObject] = ()  # primary ENIs retained for replacement instances
    restored: Sequence[AwsObject] = ()  # instances that have the cluster's tag, but are no nodes
    protected: Mapping[str, Sequence[str]] = field(default_factory=dict)  # protection attributes by instance ID
    all_tables: Sequence[AwsObject] = ()  # route tables of the VPCs in which the cluster has ENIs
    referring_groups: Sequence[AwsObject] = ()  # security groups whose rules reference one of the cluster's
    near: Sequence[AwsObject] = ()  # ENIs that use one of the cluster's groups or are in a VPC created for it
    vpc_dependents: Sequence[tuple[str, AwsObject]] = ()  # (ID, resource) for everything else in such a VPC
    profile_users: Sequence[AwsObject] = ()  # instances with the cluster's instance profile
    placed_instances: Sequence[AwsObject] = ()  # instances in the cluster's placement group
    reverse_names: Mapping[str, str] = field(default_factory=dict)  # reverse DNS names by allocation ID
    terraform: Resources = field(default_factory=dict)  # has the same tags, but belongs to a Terraform cluster

    def of(self, kind: str) -> Sequence[AwsObject]:
        return self.own.get(kind, ())

    def owns(self, raw: AwsObject) -> bool:
        return any(tags_of(raw).get(tag) == self.name for tag in self.tags) and not owner_of(raw)

    def owns_instance(self, instance: AwsObject) -> bool:
        return any(each["InstanceId"] == instance["InstanceId"] for each in self.of("Instances"))

    def live_instances(self) -> list[AwsObject]:
        return [each for each in self.of("Instances") if each["State"]["Name"] not in TERMINATED_STATES]

    def interface_ids(self) -> set[str]:
        return {each["NetworkInterfaceId"] for each in self.of("NetworkInterfaces")}

    def foreign_interfaces(self) -> list[AwsObject]:
        """Return the ENIs in `near` that neither belong to the cluster nor are deleted with one of its instances."""
        hosts = {each["InstanceId"] for each in self.of("Instances")}
        kept = {each["NetworkInterfaceId"] for each in self.retained_interfaces}
        found = []
        for interface in self.near:
            attachment = interface.get("Attachment") or {}
            is_deleted = attachment.get("InstanceId") in hosts and attachment.get("DeleteOnTermination")
            if not (self.owns(interface) or is_deleted or interface["NetworkInterfaceId"] in kept):
                found.append(interface)
        return found

    def restored_dependents(self) -> list[AwsObject]:
        """Return the restored instances that use the cluster's profile, security groups, placement group or VPC."""
        users = {each["InstanceId"] for each in (*self.profile_users, *self.placed_instances)}
        users |= {(each.get("Attachment") or {}).get("InstanceId") for each in self.foreign_interfaces()}
        return [each for each in self.restored if each["InstanceId"] in users]


def ec2(operation: str, **parameters: Any) -> Step:
    return call("ec2", operation, parameters)


def call(service: str, operation: str, parameters: AwsObject) -> Step:
    """Return a teardown step that succeeds if the resource is already gone and retries while it is in use."""
    gone = GONE_ERRORS[operation if service == "ec2" else service]
    step = Step("", service, operation, parameters, tolerates=gone, awaits=IN_USE_ERRORS)
    return step._replace(text=f"{operation.replace('_', ' ')} {target(step)}")


def target(step: Step) -> str:
    """Return the resource that a step acts on, which is its first parameter."""
    value = next(iter(step.parameters.values()))
    return value if isinstance(value, str) else ", ".join(value)


# --- formatting for messages


def describe_instance(instance: AwsObject) -> str:
    name = name_of(instance)
    return f"{name} ({instance['InstanceId']})" if name else str(instance["InstanceId"])


def describe_interface(interface: AwsObject) -> str:
    """Return an ENI's ID with its instance or description, if it has either."""
    owner = (interface.get("Attachment") or {}).get("InstanceId") or interface.get("Description")
    return f"{interface['NetworkInterfaceId']} of {owner}" if owner else str(interface["NetworkInterfaceId"])
