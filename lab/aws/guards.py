# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate restrictions imposed by an account, an organization or a VPC owner.

These are VPC Block Public Access, Allowed AMIs, encryption controls, and VPCs shared by another account (`vpc_owner`).
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from moto.core.responses import ActionResult
from moto.ec2.models import EC2Backend
from moto.ec2.models.amis import AmiBackend
from moto.ec2.models.instance_types import INSTANCE_TYPES
from moto.ec2.models.route_tables import RouteTable
from moto.ec2.models.subnets import Subnet
from moto.ec2.models.vpcs import VPC
from moto.ec2.responses import EC2Response

from lab.aws import quotas, zones
from lab.aws.errors import refusal
from lab.aws.patching import add, replace
from lab.aws.settings import ACCOUNT_ID
from lab.aws.world import world

# "VPC owners are responsible for creating, managing, and deleting" these. Participants may look at those that are
# attached to the subnets shared with them.
OF_THE_OWNER = {
    "AssociateRouteTable", "AttachInternetGateway", "CreateRoute", "CreateRouteTable", "CreateSubnet", "DeleteRoute",
    "DeleteRouteTable", "DeleteSubnet", "DeleteVpc", "DisassociateRouteTable", "ReplaceRoute",
}  # fmt: skip


@dataclass
class Guards:
    """What is in force in one region."""

    block_mode: str = "off"
    exclusions: list[dict[str, str]] = field(default_factory=list)
    image_state: str = "disabled"
    image_providers: set[str] = field(default_factory=set)
    encryption: dict[str, dict[str, str]] = field(default_factory=dict)  # by the VPC's id


def guards(backend: Any) -> Guards:
    """They are kept with moto's own state, and forgotten with it."""
    found: Guards = backend.__dict__.setdefault("guards", Guards())
    return found


def check(action: str) -> None:
    """Refuse what only a VPC's owner may do."""
    if world().settings.vpc_owner and action in OF_THE_OWNER:
        raise refusal("UnauthorizedOperation", "You are not authorized to perform this operation.")


def check_launch(backend: Any, get: Any) -> None:
    """Refuse a launch that one of them forbids."""
    image = backend.amis.get(get("ImageId"))
    if image is not None and not _is_allowed(backend, image):
        raise refusal("InvalidAMIID.NotFound", f"The image id '[{image.id}]' does not exist")
    if not (world().is_dry_run or get("InstanceMarketOptions")):
        running = [each for each in backend.all_instances() if each.state in ("pending", "running")]
        used = sum(_vcpus(each.instance_type) for each in running if not each.lifecycle)
        quotas.check_launch(world().settings, used, _vcpus(get("InstanceType") or "m1.small"))
    nics = get("NetworkInterfaces") or [{"SubnetId": get("SubnetId"), "Groups": get("SecurityGroupIds")}]
    for nic in (nic for nic in nics if nic.get("SubnetId")):
        control = guards(backend).encryption.get(backend.get_subnet(nic["SubnetId"]).vpc_id, {})
        offers = INSTANCE_TYPES[get("InstanceType") or "m1.small"]["NetworkInfo"].get("EncryptionInTransitSupported")
        if control.get("Mode") == "enforce" and not offers:
            raise refusal(
                "UnsupportedOperation", f"{get('InstanceType')} does not support the VPC's encryption in transit."
            )
        zone, kind = backend.get_subnet(nic["SubnetId"]).availability_zone, get("InstanceType") or "m1.small"
        # Whether a dry run tells this isn't known.
        if not world().is_dry_run and not zones.offers(backend, zone, kind):
            raise refusal(
                "Unsupported",
                f"Your requested instance type ({kind}) is not supported in your requested Availability Zone ({zone}).",
            )
        if world().settings.vpc_owner and not nic.get("Groups"):
            raise refusal("UnauthorizedOperation", "The default security group belongs to the owner of the VPC.")


def _vcpus(instance_type: str) -> int:
    return int(INSTANCE_TYPES.get(instance_type, {}).get("VCpuInfo", {}).get("DefaultVCpus", 0))


def _is_allowed(backend: Any, image: Any) -> bool:
    here = guards(backend)
    return here.image_state != "enabled" or image.owner_id in here.image_providers | {ACCOUNT_ID}


def describe_images(backend: Any, *arguments: Any, **more: Any) -> list[Any]:
    return [image for image in _describe_images(backend, *arguments, **more) if _is_allowed(backend, image)]


def describe_route_tables(backend: Any, *arguments: Any, **more: Any) -> list[Any]:
    """A participant sees those that are attached to a subnet, and not the main one."""
    found = _describe_route_tables(backend, *arguments, **more)
    return [table for table in found if not world().settings.vpc_owner or table._associations]


# --- the calls that moto lacks --------------------------------------------------------------------------------


def modify_block_options(self: Any) -> ActionResult:
    here = guards(self.ec2_backend)
    here.block_mode = self._get_param("InternetGatewayBlockMode")
    return ActionResult({"VpcBlockPublicAccessOptions": {"InternetGatewayBlockMode": here.block_mode}})


def describe_block_options(self: Any) -> ActionResult:
    mode = guards(self.ec2_backend).block_mode
    return ActionResult({"VpcBlockPublicAccessOptions": {"InternetGatewayBlockMode": mode}})


def create_exclusion(self: Any) -> ActionResult:
    here, get = guards(self.ec2_backend), self._get_param
    kind, identifier = ("subnet", get("SubnetId")) if get("SubnetId") else ("vpc", get("VpcId"))
    made = {
        "ExclusionId": f"vpcbpa-exclude-{len(here.exclusions):017x}",
        "InternetGatewayExclusionMode": get("InternetGatewayExclusionMode"),
        "ResourceArn": f"arn:aws:ec2:{self.region}:{ACCOUNT_ID}:{kind}/{identifier}",
        "State": "create-complete",
    }
    here.exclusions.append(made)
    return ActionResult({"VpcBlockPublicAccessExclusion": made})


def describe_exclusions(self: Any) -> ActionResult:
    ids, size = self._get_param("ExclusionIds"), self._get_param("MaxResults")
    if not ids and size is None:
        raise refusal("MissingParameter", "Either ExclusionIds or MaxResults must be provided.")
    if size is not None and not 5 <= int(size) <= 1000:
        raise refusal("InvalidParameterValue", f"Value ({size}) for parameter maxResults is invalid.")
    found = [each for each in guards(self.ec2_backend).exclusions if not ids or each["ExclusionId"] in ids]
    start = int(self._get_param("NextToken") or 0)
    end = start + int(size or len(found))
    token = str(end) if end < len(found) else None
    return ActionResult({"VpcBlockPublicAccessExclusions": found[start:end], "NextToken": token})


def enable_allowed_images(self: Any) -> ActionResult:
    here = guards(self.ec2_backend)
    here.image_state = self._get_param("AllowedImagesSettingsState")
    return ActionResult({"AllowedImagesSettingsState": here.image_state})


def replace_image_criteria(self: Any) -> ActionResult:
    criteria = self._get_param("ImageCriteria") or []
    guards(self.ec2_backend).image_providers = {name for each in criteria for name in each.get("ImageProviders") or []}
    return ActionResult({"ReturnValue": True})


def create_encryption_control(self: Any) -> ActionResult:
    here, vpc_id = guards(self.ec2_backend), self._get_param("VpcId")
    identifier = f"vpcec-{len(here.encryption):017x}"
    made = {"VpcId": vpc_id, "VpcEncryptionControlId": identifier, "Mode": "monitor", "State": "available"}
    here.encryption[vpc_id] = made
    return ActionResult({"VpcEncryptionControl": made})


def modify_encryption_control(self: Any) -> ActionResult:
    wanted = self._get_param("VpcEncryptionControlId")
    for control in guards(self.ec2_backend).encryption.values():
        if control["VpcEncryptionControlId"] == wanted:
            control["Mode"] = self._get_param("Mode") or control["Mode"]
            return ActionResult({"VpcEncryptionControl": control})
    raise refusal("InvalidVpcEncryptionControlId.NotFound", f"The VPC encryption control '{wanted}' does not exist")


def describe_encryption_controls(self: Any) -> ActionResult:
    return ActionResult({"VpcEncryptionControls": list(guards(self.ec2_backend).encryption.values())})


def apply() -> None:
    """Put all of this in moto's place."""
    global _describe_images, _describe_route_tables
    _describe_images = replace(AmiBackend, "describe_images", describe_images)
    _describe_route_tables = replace(EC2Backend, "describe_route_tables", describe_route_tables)
    for kind in (Subnet, VPC, RouteTable):
        replace(kind, "owner_id", property(lambda self: world().settings.vpc_owner or ACCOUNT_ID))
    # Every subnet shows the region's mode. Whether one that is excluded shows `off`, the reference does not say.
    mode = property(lambda self: {"InternetGatewayBlockMode": guards(self.ec2_backend).block_mode})
    add(Subnet, "block_public_access_states", mode)
    for name, answer in (
        ("modify_vpc_block_public_access_options", modify_block_options),
        ("describe_vpc_block_public_access_options", describe_block_options),
        ("create_vpc_block_public_access_exclusion", create_exclusion),
        ("describe_vpc_block_public_access_exclusions", describe_exclusions),
        ("enable_allowed_images_settings", enable_allowed_images),
        ("replace_image_criteria_in_allowed_images_settings", replace_image_criteria),
        ("create_vpc_encryption_control", create_encryption_control),
        ("modify_vpc_encryption_control", modify_encryption_control),
        ("describe_vpc_encryption_controls", describe_encryption_controls),
    ):
        add(EC2Response, name, answer)


_describe_images: Any = None
_describe_route_tables: Any = None
