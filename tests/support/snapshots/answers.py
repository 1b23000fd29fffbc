# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Canned AWS responses for the playbooks and modules that run without an emulated account."""

from __future__ import annotations

from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Step

from tests.support.plugins.sample_pair import ACCOUNT, FOUND

OPEN = {"IpPermissionsEgress": [{"IpProtocol": "-1", "IpRanges": [{"CidrIp": "0.0.0.0/0"}]}]}  # the default rule
# Responses for an existing cluster.
MADE = {
    **{key: FOUND[key] for key in ("addresses", "tables", "groups")},
    "instances": [{**each, "PublicIpAddress": "203.0.113.10"} for each in FOUND["instances"]],
    "interfaces": [{**each, "Description": ""} for each in FOUND["interfaces"]],
}


class Answers:
    """Fake AWS responses with sequential IDs."""

    def __init__(self) -> None:
        self._count = 0
        self._instances: list[dict[str, Any]] = []

    def to(self, step: Step) -> dict[str, Any]:
        if not step.operation.startswith(("describe", "create", "allocate", "run")):
            return {}
        if step.operation == "describe_instances":
            # Initially, no instance has this name.
            is_for_one = any(each["Name"] == "tag:Name" for each in step.parameters["Filters"])
            return {"Reservations": [] if is_for_one else [{"Instances": self._instances}]}
        self._count += 1
        number = self._count
        if step.operation == "run_instances":
            self._instances.append(_instance(number, step.parameters["TagSpecifications"][0]["Tags"]))
        return {
            "SecurityGroups": [{"GroupId": f"sg-{number}", **OPEN}],
            "NetworkInterface": {"NetworkInterfaceId": f"eni-{number}", "PrivateIpAddress": f"10.0.1.{100 + number}"},
            "PublicIp": f"198.51.100.{number}",
            "AllocationId": f"eipalloc-{number}",
            "Instances": self._instances[-1:],
        }


def _instance(number: int, tags: list[dict[str, str]]) -> dict[str, Any]:
    (name,) = (each["Value"] for each in tags if each["Key"] == "Name")
    first = {"NetworkInterfaceId": f"eni-of-{name}", "SourceDestCheck": True, "Attachment": {"DeviceIndex": 0}}
    return {
        "InstanceId": f"i-{number}",
        "Tags": tags,
        "State": {"Name": "running"},
        "IamInstanceProfile": {"Arn": f"arn:aws:iam::{ACCOUNT}:instance-profile/nat-eu-west-1"},
        "PublicIpAddress": f"203.0.113.{number}",
        "PrivateIpAddress": f"10.0.1.{number}",
        "NetworkInterfaces": [first],
    }
