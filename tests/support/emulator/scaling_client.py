# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create Auto Scaling groups and wait for their instances, for the conformance tests."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from lab.aws import DEBIAN_13_AMI
from tests.support.emulator.conformance import Account, until

ZONE = "eu-west-1a"


@dataclass
class Scaling:
    """An account with a kept interface, and the launch template `nat-a` that names it."""

    aws: Account
    client: Any
    interface: str

    def template(self, name: str = "nat-a", **data: Any) -> dict[str, str]:
        nic = {"DeviceIndex": 0, "NetworkInterfaceId": self.interface}
        wanted = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.micro", "NetworkInterfaces": [nic], **data}
        self.aws.ec2.create_launch_template(LaunchTemplateName=name, LaunchTemplateData=wanted)
        return {"LaunchTemplateName": name}

    def create(self, template: dict[str, str], **more: Any) -> None:
        wanted = {
            "AutoScalingGroupName": "nat-a", "MinSize": 0, "MaxSize": 1, "DesiredCapacity": 1,
            "AvailabilityZones": [ZONE], "LaunchTemplate": template, **more,
        }  # fmt: skip
        self.client.create_auto_scaling_group(**{key: value for key, value in wanted.items() if value is not None})

    def group(self) -> dict[str, Any]:
        found: list[dict[str, Any]] = self.client.describe_auto_scaling_groups()["AutoScalingGroups"]
        return found[0] if found else {}

    def members(self) -> dict[str, str]:
        """The lifecycle state of each instance."""
        return {each["InstanceId"]: each["LifecycleState"] for each in self.group().get("Instances", [])}

    def serving(self, other_than: str = "") -> str:
        """The one instance that is in service, once there is one."""

        def one() -> list[str]:
            return [key for key, state in self.members().items() if state == "InService" and key != other_than]

        return str(until(one, "an instance in service")[0])

    def attach(self, instance: str) -> None:
        self.client.attach_instances(AutoScalingGroupName="nat-a", InstanceIds=[instance])

    def standby(self, instance: str, is_in: bool = True, **more: Any) -> None:
        call = self.client.enter_standby if is_in else self.client.exit_standby
        call(AutoScalingGroupName="nat-a", InstanceIds=[instance], **more)
