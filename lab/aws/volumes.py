# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The root volume of an instance: the AMI defines it, and a block device mapping overrides single values."""

from __future__ import annotations

from typing import Any

from moto.ec2.models.instances import Instance
from moto.ec2.responses.instances import InstanceResponse

from lab.aws import encryption
from lab.aws.patching import replace
from lab.aws.settings import ROOT_DEVICE, ROOT_GIB

ROOT_DEFAULTS = {"VolumeSize": ROOT_GIB, "VolumeType": "gp3", "DeleteOnTermination": True}


def parse_devices(self: Any) -> Any:
    """Return the mappings of a launch, the root device first. A mapping for any other name adds a volume."""
    get = self._get_param
    template = self.ec2_backend._get_template_from_args(get("LaunchTemplate")).data if get("LaunchTemplate") else {}
    requested = [*(template.get("BlockDeviceMappings") or ()), *(get("BlockDeviceMappings") or ())]
    by_name = {mapping.get("DeviceName"): mapping for mapping in requested}
    root = by_name.pop(ROOT_DEVICE, {}).get("Ebs") or {}
    overrides = {key: value for key, value in root.items() if value is not None}
    overrides |= encryption.of_new_volume(self.ec2_backend, get("ImageId") or template.get("ImageId", ""), root)
    mappings = [{"DeviceName": ROOT_DEVICE, "Ebs": {**ROOT_DEFAULTS, **overrides}}, *by_name.values()]
    self._get_param = lambda *_arguments: mappings
    try:
        return _parse_devices(self)
    finally:
        self._get_param = get


def add_block_device(self: Any, *arguments: Any, **more: Any) -> None:
    """Create the volume in the Availability Zone of the instance's primary interface."""
    self._placement.zone = self.nics[0].subnet.availability_zone
    _add_block_device(self, *arguments, **more)


def apply() -> None:
    """Patch moto, which names every root device /dev/sda1 and ignores the AMI's values."""
    global _parse_devices, _add_block_device
    _parse_devices = replace(InstanceResponse, "_parse_block_device_mapping", parse_devices)
    _add_block_device = replace(Instance, "add_block_device", add_block_device)


_parse_devices: Any = None
_add_block_device: Any = None
