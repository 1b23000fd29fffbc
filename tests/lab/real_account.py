# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the conformance tests against a real AWS account instead of the emulator.

`CONFORMANCE_LAUNCHES=60 ./tests/run tests/lab/test_conformance_attachment.py` runs a file in eu-west-1 with your
credentials. It launches at most that many t3.micro instances and terminates them. Each costs 0.02 US cents per minute.
Tests that modify the emulator or need a resource billed by the hour are skipped. Each test starts in a new VPC.

tests/lab/confirmed.txt records the tests that have passed on AWS.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, NoReturn

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError
from conformance import Account, until

from lab.aws import DEBIAN_13_AMI
from lab.aws.settings import DEBIAN_OWNER_ID

REGION, ZONE = "eu-west-1", "eu-west-1a"  # the tests name them
TAG = {"Key": "evernat:conformance", "Value": "test"}
BY_THE_HOUR = ("CreateNatGateway", "CreateVpcEndpoint", "CreateTransitGateway")
PATIENCE = 180.0  # seconds, for each state that an object is to reach
CONFIRMED = Path(__file__).with_name("confirmed.txt")


class RealAccount(Account):
    """Keeps an eye on what is made, and removes it before the next test and at the end."""

    def __init__(self, launches: int, endpoint: str | None = None) -> None:
        """launches: how many instances may be started in all. endpoint: of an emulated account, for its own test."""
        self.launches = launches
        self._endpoint = endpoint
        self._addresses: list[str] = []
        self.vpc = ""
        self.ec2 = self.client("ec2")
        newest = {"Owners": [DEBIAN_OWNER_ID], "Filters": [{"Name": "name", "Values": ["debian-13-amd64-2*"]}]}
        images = self.ec2.describe_images(**newest)["Images"]
        self._image = max(images, key=lambda image: image["CreationDate"])["ImageId"]

    def __getattr__(self, name: str) -> NoReturn:
        """Settings, hooks, sockets and roles are the emulator's."""
        pytest.skip(f"it needs the emulated account ({name})")

    def client(self, service: str, credentials: Any = None, **config: Any) -> Any:
        if credentials or service != "ec2":
            pytest.skip("it needs a role's credentials, or another service")
        once = Config(retries={"total_max_attempts": 1}, **config)
        made = boto3.client(service, REGION, endpoint_url=self._endpoint, config=once)
        made.meta.events.register("provide-client-params.ec2.RunInstances", self._count)
        made.meta.events.register("after-call.ec2.AllocateAddress", self._note_address)
        for operation in BY_THE_HOUR:
            made.meta.events.register(f"provide-client-params.ec2.{operation}", self._refuse)
        return made

    def _count(self, params: dict[str, Any], **_unused: Any) -> dict[str, Any]:
        self.launches -= params["MaxCount"]
        if self.launches < 0:
            pytest.skip("CONFORMANCE_LAUNCHES instances were launched")
        image = self._image if params["ImageId"] == DEBIAN_13_AMI else params["ImageId"]
        return {**params, "ImageId": image}

    def _note_address(self, parsed: dict[str, Any], **_unused: Any) -> None:
        self._addresses += [parsed["AllocationId"]] if "AllocationId" in parsed else []

    def _refuse(self, **_unused: Any) -> NoReturn:
        pytest.skip("AWS wants an hour's price for it")

    def fill(self) -> None:
        self.remove()
        named = [{"ResourceType": "vpc", "Tags": [TAG]}]
        self.vpc = self.ec2.create_vpc(CidrBlock="10.0.0.0/16", TagSpecifications=named)["Vpc"]["VpcId"]
        self.subnet = self.new_subnet("10.0.1.0/24")
        self.gateway = self.ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        self.ec2.attach_internet_gateway(InternetGatewayId=self.gateway, VpcId=self.vpc)

    def new_subnet(self, cidr: str, zone: str = "") -> str:
        made = self.ec2.create_subnet(VpcId=self.vpc, CidrBlock=cidr, AvailabilityZone=zone or ZONE)
        return made["Subnet"]["SubnetId"]

    def launch(self, count: int = 1, **more: Any) -> list[str]:
        made = super().launch(count, **more)
        until(lambda: all(self.state(each) == "running" for each in made), f"{made} run", PATIENCE)
        return made

    def attach(self, interface: str, instance: str, index: int = 1, **more: Any) -> str:
        made = super().attach(interface, instance, index, **more)
        until(lambda: self.status(interface)[1] == "attached", f"{interface} is attached", PATIENCE)
        return made

    def remove(self) -> None:
        """All that was made. What a test has removed already is gone."""
        while self._addresses:
            self._drop(self.ec2.release_address, AllocationId=self._addresses.pop())
        if not self.vpc:
            return
        here = [{"Name": "vpc-id", "Values": [self.vpc]}]
        reservations = self.ec2.describe_instances(Filters=here)["Reservations"]
        instances = [each["InstanceId"] for found in reservations for each in found["Instances"]]
        if instances:
            self.ec2.terminate_instances(InstanceIds=instances)
            until(lambda: all(self.state(each) == "terminated" for each in instances), "they are gone", PATIENCE)
        for each in self.ec2.describe_network_interfaces(Filters=here)["NetworkInterfaces"]:
            self._drop(self.ec2.delete_network_interface, NetworkInterfaceId=each["NetworkInterfaceId"])
        for each in self.ec2.describe_subnets(Filters=here)["Subnets"]:
            self._drop(self.ec2.delete_subnet, SubnetId=each["SubnetId"])
        for each in self.ec2.describe_route_tables(Filters=here)["RouteTables"]:
            if not any(association.get("Main") for association in each["Associations"]):
                self._drop(self.ec2.delete_route_table, RouteTableId=each["RouteTableId"])
        for each in self.ec2.describe_security_groups(Filters=here)["SecurityGroups"]:
            if each["GroupName"] != "default":
                self._drop(self.ec2.delete_security_group, GroupId=each["GroupId"])
        attached = [{"Name": "attachment.vpc-id", "Values": [self.vpc]}]
        for each in self.ec2.describe_internet_gateways(Filters=attached)["InternetGateways"]:
            gateway = each["InternetGatewayId"]
            self._drop(self.ec2.detach_internet_gateway, InternetGatewayId=gateway, VpcId=self.vpc)
            self._drop(self.ec2.delete_internet_gateway, InternetGatewayId=gateway)
        self.ec2.delete_vpc(VpcId=self.vpc)
        self.vpc = ""

    def _drop(self, call: Callable[..., Any], **what: Any) -> None:
        """Objects that refer to each other go in a second try."""

        def is_gone() -> bool:
            try:
                call(**what)
            except ClientError as error:
                return "NotFound" in error.response["Error"]["Code"]
            return True

        until(is_gone, f"{what} is removed", PATIENCE)


def note(passed: Iterable[str], failed: Iterable[str], file: Path = CONFIRMED) -> None:
    """Write down what AWS has confirmed, and no longer what it contradicts."""
    known = set(file.read_text().splitlines()) if file.exists() else set()
    file.write_text("".join(f"{test}\n" for test in sorted((known | set(passed)) - set(failed))))
