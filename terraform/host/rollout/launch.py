# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a NAT instance must be replaced because Terraform has changed its launch template. No I/O.

"Launch values" are the Terraform inputs that a running instance cannot change, such as its AMI (see instances.tf).
"""

from __future__ import annotations

from typing import NamedTuple

from rollout.model import Config, Json


class Instance(NamedTuple):
    """The running EC2 instance, as the instance metadata service describes it."""

    id: str
    type: str
    image_id: str
    key_name: str | None  # the EC2 key pair


def changed_inputs(instance: Instance, launched_with: Json, config: Config) -> list[str]:
    """Return the inputs that have changed since the launch.

    If EC2 lacked capacity and launched a fallback instance type, that counts only once the preferred type changes.
    """
    changed = [name for name, value in config.launch.items() if launched_with.get(name) != value]
    prefers_other_type = "instance_type" in changed and instance.type != config.launch["instance_type"]
    other_inputs = [name for name in changed if name != "instance_type"]
    return other_inputs + (
        ["instance_types"] if prefers_other_type or instance.type not in config.instance_types else []
    )


def would_launch_the_same(instance: Instance, group: Json) -> bool:
    """Return whether the Auto Scaling group would replace this instance with an identical one.

    This checks the group itself, because the configuration in S3 (pair.json) may lag behind it.
    """
    policy = (group.get("MixedInstancesPolicy") or {}).get("LaunchTemplate") or {}
    wanted = policy.get("LaunchTemplateSpecification") or group.get("LaunchTemplate") or {}
    types = [override.get("InstanceType") for override in policy.get("Overrides") or ()]
    members = [member for member in group.get("Instances") or () if member["InstanceId"] == instance.id]
    if not members:  # a stale response must not get a new instance terminated
        return True
    current = members[0].get("LaunchTemplate") or {}
    is_same_template = all(current.get(key) == wanted.get(key) for key in ("LaunchTemplateId", "Version"))
    return is_same_template and (not types or instance.type in types)
