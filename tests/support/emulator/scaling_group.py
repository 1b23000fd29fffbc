# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An Auto Scaling group of one instance, for the conformance tests of the features that build on it."""

from __future__ import annotations

import contextlib
import dataclasses
from collections.abc import Iterator
from typing import Any

from lab.aws import DEBIAN_13_AMI
from tests.support.emulator.conformance import Account, unique_name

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
        self.name = NAME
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
        return getattr(self.client, operation)(AutoScalingGroupName=self.name, **parameters)

    def describe(self) -> dict[str, Any]:
        """Return the group's description, which is empty if it does not exist."""
        found = self.client.describe_auto_scaling_groups(AutoScalingGroupNames=[self.name])["AutoScalingGroups"]
        return dict(found[0]) if found else {}

    def members(self) -> dict[str, str]:
        """Return the lifecycle state of each instance."""
        instances = self.describe().get("Instances", [])
        return {each["InstanceId"]: each["LifecycleState"] for each in instances}

    def wait_for(self, state: str, other_than: str = "") -> str:
        """Wait for an instance in this lifecycle state and return its ID."""
        found = self.aws.wait(
            lambda: [key for key, now in self.members().items() if now == state and key != other_than], state
        )
        return str(found[0])

    def replace(self, instance: str) -> None:
        """Terminate a member in EC2, so that the group launches another one."""
        self.aws.spend(1)
        self.aws.ec2.terminate_instances(InstanceIds=[instance])

    def activities(self) -> list[dict[str, Any]]:
        """Return the scaling activities, the oldest first."""
        return list(reversed(self.call("describe_scaling_activities")["Activities"]))

    def first_result(self) -> dict[str, Any]:
        """Wait until a scaling activity has ended, and return the oldest one that has."""
        return dict(self.aws.wait(lambda: [each for each in self.activities() if "EndTime" in each], "an activity")[0])


class EniGroup(Group):
    """A group whose launch template names an existing ENI and no role. It also works in a real account."""

    def __init__(self, aws: Account) -> None:
        self.aws = aws
        self.client = aws.tracked_client("autoscaling")
        self.name = unique_name()
        self.interface = aws.new_interface()

    def create(self, data: dict[str, Any] | None = None, **more: Any) -> None:
        nics = [{"DeviceIndex": 0, "NetworkInterfaceId": self.interface}]
        base = {"ImageId": self.aws.image, "InstanceType": "t3.micro", "NetworkInterfaces": nics}
        self.aws.ec2.create_launch_template(LaunchTemplateName=self.name, LaunchTemplateData={**base, **(data or {})})
        zone = self.aws.interface(self.interface)["AvailabilityZone"]
        defaults = {"MinSize": 0, "MaxSize": 1, "DesiredCapacity": 1, "AvailabilityZones": [zone]}
        if "MixedInstancesPolicy" not in more:
            defaults["LaunchTemplate"] = self.template()
        self.call("create_auto_scaling_group", **{**defaults, **more})

    def template(self, version: str = "1") -> dict[str, str]:
        return {"LaunchTemplateName": self.name, **({"Version": version} if version else {})}

    def mixed_policy(self, version: str = "1") -> dict[str, Any]:
        overrides = [{"InstanceType": "t3.micro"}, {"InstanceType": "t3a.micro"}]
        return {"LaunchTemplate": {"LaunchTemplateSpecification": self.template(version), "Overrides": overrides}}
