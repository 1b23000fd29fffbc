# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the conformance tests against a real AWS account instead of the emulator.

`CONFORMANCE_LAUNCHES=60 ./tests/run tests/harness/lab/test_conformance_attachment.py` runs a file in eu-west-1 with
your credentials. It launches at most that many t3.micro instances and terminates them. Each costs 0.02 US cents per
minute. Tests that modify the emulator or need a resource billed by the hour are skipped. Each test starts in a new VPC.

Start with the acceptance command, which asks the questions that the product depends on. Continue with
test_conformance_placement.py (five launches) and test_conformance_delays.py (none). Tests may create and remove Auto
Scaling groups, launch templates, placement groups, AMIs, buckets and IAM roles, all named evernat-conformance-*.

confirmed.txt, next to this file, records the tests that have passed on AWS.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Any, NoReturn

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import ClientError

from lab.aws import DEBIAN_13_AMI
from lab.aws.settings import DEBIAN_OWNER_ID
from tests.support.emulator.conformance import Account, until

REGION, ZONE = "eu-west-1", "eu-west-1a"  # hard-coded in the tests
TAG = {"Key": "evernat:conformance", "Value": "test"}
BY_THE_HOUR = ("CreateNatGateway", "CreateVpcEndpoint", "CreateTransitGateway")
PATIENCE = 900.0  # the timeout of each state transition, in seconds
CONFIRMED = Path(__file__).with_name("confirmed.txt")


class RealAccount(Account):
    """An account that tracks new resources, and deletes them before the next test and at the end."""

    def __init__(self, launches: int, endpoint: str | None = None) -> None:
        """Allow `launches` instances in total. `endpoint` selects an emulator, for testing this class."""
        self.launches = launches
        self._endpoint = endpoint
        self._removals = contextlib.ExitStack()  # the newest resource first, and all of them even if one fails
        self._addresses: list[str] = []
        self._placement_groups: list[str] = []
        self.vpc = ""
        self.ec2 = self.client("ec2")
        newest = {"Owners": [DEBIAN_OWNER_ID], "Filters": [{"Name": "name", "Values": ["debian-13-amd64-2*"]}]}
        images = self.ec2.describe_images(**newest)["Images"]
        self.image = max(images, key=lambda image: image["CreationDate"])["ImageId"]

    def __getattr__(self, name: str) -> NoReturn:
        """Skip a test that uses the emulator's settings, hooks, sockets or roles."""
        pytest.skip(f"it needs the emulated account ({name})")

    def client(self, service: str, credentials: Any = None, **config: Any) -> Any:
        if credentials or service != "ec2":
            pytest.skip("it needs a role's credentials, or another service")
        return self.tracked_client(service, **config)

    def tracked_client(self, service: str, credentials: dict[str, str] | None = None, **config: Any) -> Any:
        once, keys = Config(retries={"total_max_attempts": 1}, **config), credentials or {}
        made = boto3.client(
            service, REGION, endpoint_url=self._endpoint, config=once, aws_access_key_id=keys.get("AccessKeyId"),
            aws_secret_access_key=keys.get("SecretAccessKey"), aws_session_token=keys.get("Token"),
        )  # fmt: skip
        made.meta.events.register("after-call", partial(self._track, made))
        made.meta.events.register("provide-client-params.auto-scaling.CreateAutoScalingGroup", self._count_group)
        made.meta.events.register("provide-client-params.ec2.RunInstances", self._count)
        made.meta.events.register("after-call.ec2.AllocateAddress", self._note_address)
        for operation in BY_THE_HOUR:
            made.meta.events.register(f"provide-client-params.ec2.{operation}", self._refuse)
        return made

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        return super().wait(condition, what) if self._endpoint else until(condition, what, PATIENCE, pause=1.0)

    @contextlib.contextmanager
    def holding(self, setting: str, value: object = None) -> Iterator[None]:
        """Do nothing: AWS has its own delays."""
        yield

    def spend(self, launches: int) -> None:
        self.launches -= launches
        if self.launches < 0:
            pytest.skip("CONFORMANCE_LAUNCHES instances were launched")

    def _count_group(self, params: dict[str, Any], context: dict[str, Any], **_unused: Any) -> None:
        self.spend(params.get("DesiredCapacity", params["MinSize"]))
        context["group"] = params["AutoScalingGroupName"]  # the response lacks it

    def _track(self, client: Any, model: Any, parsed: dict[str, Any], context: dict[str, Any], **_unused: Any) -> None:
        """Schedule the removal of a new resource that belongs to no VPC."""
        if "Error" in parsed:
            return
        later = self._removals.callback
        if model.name == "CreateAutoScalingGroup":
            later(self._remove_group, client, context["group"])
        elif model.name == "CreateLaunchTemplate":
            template = parsed["LaunchTemplate"]["LaunchTemplateId"]
            later(self._drop, self.ec2.delete_launch_template, LaunchTemplateId=template)
        elif model.name == "CreateImage":
            later(self._remove_image, parsed["ImageId"])
        elif model.name == "CreatePlacementGroup":
            self._placement_groups.append(parsed["PlacementGroup"]["GroupName"])
        elif model.name == "CreateRole":
            later(_remove_role, client, parsed["Role"]["RoleName"])

    def _count(self, params: dict[str, Any], **_unused: Any) -> dict[str, Any]:
        self.spend(params["MaxCount"])
        image = self.image if params["ImageId"] == DEBIAN_13_AMI else params["ImageId"]
        return {**params, "ImageId": image}

    def _note_address(self, parsed: dict[str, Any], **_unused: Any) -> None:
        self._addresses += [parsed["AllocationId"]] if "AllocationId" in parsed else []

    def _refuse(self, **_unused: Any) -> NoReturn:
        pytest.skip("AWS wants an hour's price for it")

    def fill(self) -> None:
        self.remove()
        named = [{"ResourceType": "vpc", "Tags": [TAG]}]
        self.vpc = self.ec2.create_vpc(CidrBlock="10.0.0.0/16", TagSpecifications=named)["Vpc"]["VpcId"]
        self._removals.callback(self._remove_network)
        self.subnet = self.new_subnet("10.0.1.0/24")
        self.gateway = self.ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        self.ec2.attach_internet_gateway(InternetGatewayId=self.gateway, VpcId=self.vpc)

    def new_subnet(self, cidr: str, zone: str = "") -> str:
        made = self.ec2.create_subnet(VpcId=self.vpc, CidrBlock=cidr, AvailabilityZone=zone or ZONE)
        return made["Subnet"]["SubnetId"]

    def launch(self, count: int = 1, **more: Any) -> list[str]:
        made = super().launch(count, **more)
        self.wait(lambda: all(self.state(each) == "running" for each in made), f"{made} run")
        return made

    def attach(self, interface: str, instance: str, index: int = 1, **more: Any) -> str:
        made = super().attach(interface, instance, index, **more)
        self.wait(lambda: self.status(interface)[1] == "attached", f"{interface} is attached")
        return made

    def remove(self) -> None:
        """Delete all created resources that still exist."""
        self._removals.close()

    def _remove_group(self, client: Any, name: str) -> None:
        def find() -> Any:
            return client.describe_auto_scaling_groups(AutoScalingGroupNames=[name])["AutoScalingGroups"]

        if any("Status" not in group for group in find()):
            client.delete_auto_scaling_group(AutoScalingGroupName=name, ForceDelete=True)
        self.wait(lambda: not find(), f"{name} is deleted")

    def _remove_image(self, image_id: str) -> None:
        def find() -> Any:
            return self.ec2.describe_images(Filters=[{"Name": "image-id", "Values": [image_id]}])["Images"]

        # A pending image may not list its snapshots yet.
        self.wait(lambda: all(image["State"] != "pending" for image in find()), f"{image_id} is complete")
        for image in find():
            self.ec2.deregister_image(ImageId=image_id)
            for mapping in image["BlockDeviceMappings"]:
                if snapshot := mapping.get("Ebs", {}).get("SnapshotId"):
                    self._drop(self.ec2.delete_snapshot, SnapshotId=snapshot)

    def _remove_network(self) -> None:
        here = [{"Name": "vpc-id", "Values": [self.vpc]}]
        reservations = self.ec2.describe_instances(Filters=here)["Reservations"]
        instances = [each["InstanceId"] for found in reservations for each in found["Instances"]]
        if instances:
            self.ec2.terminate_instances(InstanceIds=instances)
            self.wait(lambda: all(self.state(each) == "terminated" for each in instances), "they are gone")
        while self._placement_groups:
            self._drop(self.ec2.delete_placement_group, GroupName=self._placement_groups.pop())
        for each in self.ec2.describe_network_interfaces(Filters=here)["NetworkInterfaces"]:
            self._drop(self.ec2.delete_network_interface, NetworkInterfaceId=each["NetworkInterfaceId"])
        while self._addresses:  # deleting the ENIs has disassociated them
            self._drop(self.ec2.release_address, AllocationId=self._addresses.pop())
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
        """Try to delete a resource. Resources that refer to each other need a second attempt."""

        def is_gone() -> bool:
            try:
                call(**what)
            except ClientError as error:
                code = error.response["Error"]["Code"]
                is_lagging = "AllocationId" in what and "NetworkInterface" in code  # the address still exists
                return ("NotFound" in code or code.endswith(".Unknown")) and not is_lagging
            return True

        self.wait(is_gone, f"{what} is removed")


def _remove_role(iam: Any, name: str) -> None:
    for policy in iam.list_role_policies(RoleName=name)["PolicyNames"]:
        iam.delete_role_policy(RoleName=name, PolicyName=policy)
    iam.delete_role(RoleName=name)


def note(passed: Iterable[str], failed: Iterable[str], file: Path = CONFIRMED) -> None:
    """Record the tests that passed on AWS, and remove those that failed."""
    known = set(file.read_text().splitlines()) if file.exists() else set()
    file.write_text("".join(f"{test}\n" for test in sorted((known | set(passed)) - set(failed))))
