# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An Auto Scaling group of one instance, for the conformance tests of the features that build on it."""

from __future__ import annotations

import contextlib
import dataclasses
from collections.abc import Iterator
from typing import Any

from conformance import Account, until

from lab.aws import DEBIAN_13_AMI

NAME = "nat-a"
LAUNCHING = "autoscaling:EC2_INSTANCE_LAUNCHING"


@contextlib.contextmanager
def restored_settings(aws: Account) -> Iterator[None]:
    """Undo the changes that the block makes to the emulator's settings."""
    before = dataclasses.asdict(aws.aws.settings)
    try:
        yield
    finally:
        vars(aws.aws.settings).update(before)


class Group:
    """The group `nat-a`. Its instances have the role `node`."""

    def __init__(self, aws: Account) -> None:
        self.aws = aws
        self.client = aws.client("autoscaling")
        aws.new_profile()

    def create(self, data: dict[str, Any] | None = None, **more: Any) -> None:
        """Create the group. `data` is added to its launch template."""
        base = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.micro", "IamInstanceProfile": {"Name": "node"}}
        self.aws.ec2.create_launch_template(LaunchTemplateName=NAME, LaunchTemplateData={**base, **(data or {})})
        defaults = {
            "MinSize": 0, "MaxSize": 1, "DesiredCapacity": 1, "VPCZoneIdentifier": self.aws.subnet,
            "LaunchTemplate": {"LaunchTemplateName": NAME, "Version": "1"},
        }  # fmt: skip
        self.call("create_auto_scaling_group", **{**defaults, **more})

    def call(self, operation: str, **parameters: Any) -> Any:
        return getattr(self.client, operation)(AutoScalingGroupName=NAME, **parameters)

    def members(self) -> dict[str, str]:
        """Return the lifecycle state of each instance."""
        instances = self.client.describe_auto_scaling_instances()["AutoScalingInstances"]
        return {each["InstanceId"]: each["LifecycleState"] for each in instances}

    def wait_for(self, state: str, other_than: str = "") -> str:
        """Wait for an instance in this lifecycle state and return its ID."""
        found = until(lambda: [key for key, now in self.members().items() if now == state and key != other_than], state)
        return str(found[0])

    def activities(self) -> list[dict[str, Any]]:
        """Return the scaling activities, the oldest first."""
        return list(reversed(self.call("describe_scaling_activities")["Activities"]))
