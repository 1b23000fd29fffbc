# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""EBS encryption: the account's default KMS key, and the launches that Auto Scaling cannot use a key for.

Source: https://docs.aws.amazon.com/autoscaling/ec2/userguide/key-policy-requirements-EBS-encryption.html
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from moto.core.responses import ActionResult
from moto.ec2.models.instances import StateReason
from moto.ec2.responses.settings import Settings

from lab.aws.patching import add
from lab.aws.settings import AWS_MANAGED_KEY, ROOT_DEVICE
from lab.aws.world import world

KEY_ERROR = "Client.InvalidKMSKey.InvalidState"


def of_new_volume(backend: Any, image_id: str, requested: Mapping[str, Any]) -> dict[str, Any]:
    """Return the encryption of a root volume. Its key is the requested one, the image's, or the account's default."""
    inherited = key_of_image(backend.amis.get(image_id))
    if not (inherited or requested.get("Encrypted") or backend.ebs_encryption_by_default):
        return {}
    return {"Encrypted": True, "KmsKeyId": requested.get("KmsKeyId") or inherited or world().settings.ebs_default_key}


def key_of_image(image: Any) -> str | None:
    return getattr(image, "root_key", None)


def key_of_instance(instance: Any) -> str | None:
    """Return the KMS key of the root volume, or None if it is not encrypted."""
    volume = instance.ec2_backend.get_volume(instance.block_device_mapping[ROOT_DEVICE].volume_id)
    return str(volume.kms_key_id) if volume.encrypted else None


def auto_scaling_failure(instance: Any) -> StateReason | None:
    """Return why EC2 terminates an instance that Auto Scaling has just launched, or None if it can boot."""
    settings, key = world().settings, key_of_instance(instance)
    if key != settings.ebs_default_key or key == AWS_MANAGED_KEY or settings.key_allows_auto_scaling:
        return None
    return StateReason(f"{KEY_ERROR}: The KMS key provided is in an incorrect state", KEY_ERROR)


def respond_default_key(self: Any) -> ActionResult:
    self.error_on_dryrun()
    return ActionResult({"KmsKeyId": world().settings.ebs_default_key})


def apply() -> None:
    """Add GetEbsDefaultKmsKeyId to moto."""
    add(Settings, "get_ebs_default_kms_key_id", respond_default_key)
