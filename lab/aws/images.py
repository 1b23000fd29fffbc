# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate AMIs: the account's own and Debian's, including a deprecated one that EC2 lists only on request."""

from __future__ import annotations

import re
from datetime import timedelta
from functools import partial
from typing import Any

import moto.ec2.models.amis as amis
from moto.core.parse import default_timestamp_parser
from moto.core.responses import ActionResult
from moto.core.utils import utcnow
from moto.ec2.models.amis import AmiBackend
from moto.ec2.responses.amis import AmisResponse
from moto.ec2.responses.elastic_block_store import ElasticBlockStore

from lab.aws import encryption
from lab.aws.errors import refusal
from lab.aws.patching import replace
from lab.aws.settings import (
    DEBIAN_12_AMI,
    DEBIAN_12_ARM_AMI,
    DEBIAN_13_AMI,
    DEBIAN_13_ARM_AMI,
    DEBIAN_OWNER_ID,
    ROOT_DEVICE,
    ROOT_GIB,
)
from lab.aws.world import world

DEPRECATED_AMI = "ami-0d12deb12a0000001"
PUBLIC_FOR = timedelta(days=730)  # then a public image is deprecated, unless its owner says otherwise
NAME = re.compile(r"[a-zA-Z0-9()\[\] ./'@_-]{3,128}")  # by the API reference of CreateImage


def debian_image(ami_id: str, release: str, architecture: str, date: str) -> dict[str, Any]:
    name = f"debian-{release}-{architecture}-{date}"
    return {
        "ami_id": ami_id, "name": name, "description": f"Debian {release} ({date})", "owner_id": DEBIAN_OWNER_ID,
        "public": True, "virtualization_type": "hvm", "state": "available",
        "architecture": "x86_64" if architecture == "amd64" else architecture,
        "platform": None, "image_type": "machine", "hypervisor": "xen", "root_device_name": ROOT_DEVICE,
        "root_device_type": "ebs", "sriov": "simple",
        "creation_date": f"{date[:4]}-{date[4:6]}-{date[6:8]}T00:00:00.000Z",
        "image_location": f"{DEBIAN_OWNER_ID}/{name}",
    }  # fmt: skip


IMAGES = [
    debian_image(DEBIAN_13_AMI, "13", "amd64", "20260112-2355"),
    debian_image(DEBIAN_12_AMI, "12", "amd64", "20260112-2356"),
    debian_image(DEBIAN_13_ARM_AMI, "13", "arm64", "20260112-2355"),
    debian_image(DEBIAN_12_ARM_AMI, "12", "arm64", "20260112-2356"),
    debian_image(DEPRECATED_AMI, "12", "amd64", "20230711-1438"),
]


def load_amis(backend: Any) -> None:
    """Debian's images, as their owner names them, in place of moto's long list of others."""
    for image in (each for each in IMAGES if each["architecture"] in world().settings.architectures):
        publish(backend, image)


def respond_describe(self: Any) -> ActionResult:
    """A deprecated image is shown to its owner, to whoever gives its id as ImageIds, and with IncludeDeprecated."""
    self.error_on_dryrun()
    backend, ids = self.ec2_backend, self._get_param("ImageIds", [])
    found = backend.describe_images(
        ami_ids=ids,
        filters=self._filters_from_querystring(),
        exec_users=self._get_param("ExecutableUsers", []),
        owners=self._get_param("Owners", []),
    )
    shows_all = ids or str(self._get_param("IncludeDeprecated")).lower() == "true"
    return ActionResult({"Images": [image for image in found if shows_all or not _is_hidden(backend, image)]})


def _is_hidden(backend: Any, image: Any) -> bool:
    until = getattr(image, "deprecation_time", None)
    return until is not None and until < utcnow() and image.owner_id != backend.account_id


# --- images of the account's own instances ---------------------------------------------------------------------------


def respond_create(self: Any) -> ActionResult:
    """CreateImage: `pending` until the disk is copied."""
    get, backend = self._get_param, self.ec2_backend
    instance, name = backend.get_instance(get("InstanceId")), get("Name")
    if not NAME.fullmatch(name):
        raise refusal("InvalidAMIName.Malformed", f"AMI name '{name}' is malformed")
    for image in backend.amis.values():
        if (image.name, image.owner_id) == (name, backend.account_id):
            raise refusal("InvalidAMIName.Duplicate", f"AMI name {name} is already in use by AMI {image.id}")
    if instance.state not in ("running", "stopped"):
        raise refusal("IncorrectState", f"Instance '{instance.id}' is not in the 'running' or 'stopped' state.")
    tags: dict[str, dict[str, str]] = {"image": {}, "snapshot": {}}
    for named in get("TagSpecifications") or []:
        if named["ResourceType"] not in tags:
            raise refusal("InvalidParameterValue", f"'{named['ResourceType']}' is not a valid taggable resource type.")
        tags[named["ResourceType"]].update({tag["Key"]: tag.get("Value", "") for tag in named["Tags"]})
    world().end_dry_run()
    image = backend.create_image(instance.id, name, get("Description") or "", tag_specifications=[])
    image.state = "pending"
    image.source_image_id = instance.image_id
    image.root_device_name, image.root_device_type = ROOT_DEVICE, "ebs"
    image.ebs_snapshot.volume.size = ROOT_GIB
    image.root_key = encryption.key_of_instance(instance)
    image.add_tags(tags["image"])
    image.ebs_snapshot.add_tags(tags["snapshot"])
    if instance.state == "running" and not get("NoReboot"):
        backend.reboot_instances([instance.id])
    delay = world().settings.image_delay
    world().after_call(delay, partial(_finish, image, instance.id, delay))
    return ActionResult({"ImageId": image.id})


def _finish(image: Any, instance_id: str, delay: float) -> None:
    here = world()
    here.hook(here.hooks.image_create, image.id, instance_id)
    here.wait_or_hold(delay, "image_delay")
    with here.changing():
        if image.state == "pending":
            image.state = "available"


def copy(backend: Any, source_image_id: str, *arguments: Any, **more: Any) -> Any:
    """CopyImage: the copy names its source image, but no instance."""
    image = _copy(backend, source_image_id, *arguments, **more)
    image.source_image_id = source_image_id
    return image


def check_available(backend: Any, image_id: str) -> None:
    """Refuse to launch an image that is not complete yet, or is gone."""
    image = backend.amis.get(image_id)
    if image_id in backend.deleted_amis or (image is not None and image.state != "available"):
        state = image.state if image is not None else "deregistered"
        raise refusal("InvalidAMIID.Unavailable", f"The image ID '{image_id}' is not available: it is {state}.")


def deregister(backend: Any, image_id: str) -> None:
    """Its snapshot stays. Instances that were launched from it go on."""
    image = backend.amis.get(image_id)
    if image is not None and image.owner_id != backend.account_id:
        raise refusal("AuthFailure", f"Not authorized for image {image_id}")
    _deregister(backend, image_id)
    here = world()
    here.after_call(0, partial(here.hook, here.hooks.image_remove, image_id))


def withdraw(backend: Any, image_id: str) -> None:
    """Deregister an image as its owner, who may be another account."""
    _deregister(backend, image_id)


def publish(backend: Any, image: dict[str, Any]) -> None:
    """Add a public image, as debian_image() describes it."""
    made = default_timestamp_parser(image["creation_date"])
    found = amis.Ami(backend, **{**image, "creation_date": made})
    found.deprecation_time = made + PUBLIC_FOR  # type: ignore[attr-defined]
    backend.amis[image["ami_id"]] = found


def block_devices(image: Any) -> list[dict[str, Any]]:
    disk = {"SnapshotId": image.ebs_snapshot.id, "VolumeSize": ROOT_GIB, "VolumeType": "gp3"}
    disk.update(DeleteOnTermination=True, Encrypted=bool(encryption.key_of_image(image)))
    return [{"DeviceName": image.root_device_name, "Ebs": disk}]


def respond_snapshots(self: Any) -> ActionResult:
    """DescribeSnapshots: of the owners that are named."""
    owners = {self.current_account if owner == "self" else owner for owner in self._get_param("OwnerIds") or []}
    found = _respond_snapshots(self).result["Snapshots"]
    return ActionResult({"Snapshots": [each for each in found if not owners or each.owner_id in owners]})


def apply() -> None:
    """Put all of this in moto's place."""
    global _copy, _deregister, _respond_snapshots
    replace(AmiBackend, "_load_amis", load_amis)
    replace(AmisResponse, "describe_images", respond_describe)
    # An image of an instance has a name of its own, takes time, and tags its snapshot, too.
    replace(AmisResponse, "create_image", respond_create)
    _copy = replace(AmiBackend, "copy_image", copy)
    _deregister = replace(AmiBackend, "deregister_image", deregister)
    replace(amis.Ami, "block_device_mappings", property(block_devices))
    _respond_snapshots = replace(ElasticBlockStore, "describe_snapshots", respond_snapshots)


_copy: Any = None
_deregister: Any = None
_respond_snapshots: Any = None
