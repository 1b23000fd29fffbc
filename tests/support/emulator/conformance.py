# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for the conformance tests: a small emulated account, and assertions for API errors.

Each test cites an issue or page that shows EC2's response, or is marked "unconfirmed" if it was written from memory.
ERRORS is EC2's list of error codes; REFERENCE is the API reference as included in botocore's model.
"""

from __future__ import annotations

import contextlib
import json
import math
import time
import uuid
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

import pytest
from botocore.config import Config
from botocore.exceptions import ClientError

from lab.aws import ACCOUNT_ID, DEBIAN_13_AMI, Aws, AwsSettings, Hooks, access

ERRORS = "EC2's list of error codes"
REFERENCE = "EC2's API reference"
UNCONFIRMED = "unconfirmed"

TRUST = json.dumps(
    {
        "Version": "2012-10-17",
        "Statement": [{"Effect": "Allow", "Principal": {"Service": "ec2.amazonaws.com"}, "Action": "sts:AssumeRole"}],
    }
)


def until(condition: Callable[[], Any], what: str, timeout: float = 30.0, pause: float = 0.01) -> Any:
    """Poll until the condition holds and return its value. Fails with the last one seen."""
    deadline = time.monotonic() + timeout
    while not (seen := condition()):
        assert time.monotonic() < deadline, f"{what}: not within {timeout:g} s, last seen {seen!r}"
        time.sleep(pause)
    return seen


@contextlib.contextmanager
def refused(code: str, message: str = "") -> Iterator[None]:
    """Assert that the block raises this error code, with a message that contains this text."""
    with pytest.raises(ClientError) as caught:
        yield
    error = caught.value.response["Error"]
    assert error["Code"] == code, error
    assert message in error["Message"], error


def succeeds(call: Callable[..., Any], **parameters: Any) -> Any:
    """Return the response of a call, or None while a new role or policy is not in force yet."""
    try:
        return call(**parameters)
    except ClientError as error:
        if error.response["Error"]["Code"] not in ("AccessDenied", "UnauthorizedOperation", "AuthFailure"):
            raise
        return None


def unique_name() -> str:
    """Return a name that no other resource in a real account has."""
    return f"evernat-conformance-{uuid.uuid4().hex[:12]}"


def policy(*statements: dict[str, Any]) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": list(statements)})


class Account:
    """An account with a VPC, an internet gateway and a subnet; boto3 clients; and short forms of common calls."""

    image = DEBIAN_13_AMI

    def __init__(self, aws: Aws) -> None:
        self.aws = aws
        self.host, self.port = aws.listen("127.0.0.1", 0)
        self.ec2 = self.client("ec2")
        self.iam = self.client("iam")

    def client(self, service: str, credentials: dict[str, str] | None = None, **config: Any) -> Any:
        """Return a client with the operator's credentials, or with credentials from IMDS."""
        once = Config(retries={"total_max_attempts": 1}, **config)
        endpoint = f"http://{self.host}:{self.port}"
        return access.client(service, endpoint, self.aws.settings.region, credentials, once, is_observer=False)

    def tracked_client(self, service: str, credentials: dict[str, str] | None = None) -> Any:
        """Return a client for a test that may also create groups and roles in a real account."""
        return self.client(service, credentials)

    def role_client(self, service: str, *statements: dict[str, Any]) -> Any:
        """Return a client with the credentials of a new role that has these statements."""
        iam, sts, name = self.tracked_client("iam"), self.tracked_client("sts"), unique_name()
        principal = {"AWS": f"arn:aws:iam::{sts.get_caller_identity()['Account']}:root"}
        trust = policy({"Effect": "Allow", "Principal": principal, "Action": "sts:AssumeRole"})
        arn = iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust)["Role"]["Arn"]
        iam.put_role_policy(RoleName=name, PolicyName="p", PolicyDocument=policy(*statements))
        session = self.wait(lambda: succeeds(sts.assume_role, RoleArn=arn, RoleSessionName=name), "a role session")
        return self.tracked_client(service, {**session["Credentials"], "Token": session["Credentials"]["SessionToken"]})

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        """Poll at a pace that suits the account."""
        return until(condition, what)

    @contextlib.contextmanager
    def holding(self, setting: str, value: object = math.inf) -> Iterator[None]:
        """Keep the transitions that this setting delays from finishing until the block ends."""
        with mock.patch.object(self.aws.settings, setting, value):
            yield

    def spend(self, launches: int) -> None:
        """Count launches against the limit of a real account."""

    def fill(self) -> None:
        """Reset the account and create the network."""
        self.aws.reset()
        self.vpc = self.ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        self.subnet = self.new_subnet("10.0.1.0/24")
        self.gateway = self.ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        self.ec2.attach_internet_gateway(InternetGatewayId=self.gateway, VpcId=self.vpc)

    def new_subnet(self, cidr: str, zone: str = "") -> str:
        where = zone or self.aws.settings.zone
        made = self.ec2.create_subnet(VpcId=self.vpc, CidrBlock=cidr, AvailabilityZone=where)
        return made["Subnet"]["SubnetId"]

    def new_interface(self, **more: Any) -> str:
        made = self.ec2.create_network_interface(**{"SubnetId": self.subnet, **more})
        return made["NetworkInterface"]["NetworkInterfaceId"]

    def launch(self, count: int = 1, **more: Any) -> list[str]:
        """Launch instances and return their ids."""
        wanted = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.micro", "MinCount": count, "MaxCount": count, **more}
        if "NetworkInterfaces" not in wanted:
            wanted.setdefault("SubnetId", self.subnet)
        return [instance["InstanceId"] for instance in self.ec2.run_instances(**wanted)["Instances"]]

    def attach(self, interface: str, instance: str, index: int = 1, **more: Any) -> str:
        made = self.ec2.attach_network_interface(
            NetworkInterfaceId=interface, InstanceId=instance, DeviceIndex=index, **more
        )
        return made["AttachmentId"]

    def interface(self, interface: str) -> dict[str, Any]:
        found = self.ec2.describe_network_interfaces(NetworkInterfaceIds=[interface])
        return found["NetworkInterfaces"][0]

    def status(self, interface: str) -> tuple[str, str | None]:
        """Return the status of the ENI and of its attachment."""
        found = self.interface(interface)
        return found["Status"], found.get("Attachment", {}).get("Status")

    def instance(self, instance: str) -> dict[str, Any]:
        return self.ec2.describe_instances(InstanceIds=[instance])["Reservations"][0]["Instances"][0]

    def state(self, instance: str) -> str:
        return self.instance(instance)["State"]["Name"]

    def primary(self, instance: str) -> str:
        """Return the ID of an instance's primary ENI."""
        interfaces = self.instance(instance)["NetworkInterfaces"]
        return next(item["NetworkInterfaceId"] for item in interfaces if item["Attachment"]["DeviceIndex"] == 0)

    def arn(self, kind: str, identifier: str) -> str:
        return f"arn:aws:ec2:{self.aws.settings.region}:{ACCOUNT_ID}:{kind}/{identifier}"

    def new_profile(self, name: str = "node") -> str:
        """Create a role and an instance profile with this name."""
        self.iam.create_role(RoleName=name, AssumeRolePolicyDocument=TRUST)
        self.iam.create_instance_profile(InstanceProfileName=name)
        self.iam.add_role_to_instance_profile(InstanceProfileName=name, RoleName=name)
        return name

    def allow(self, *statements: dict[str, Any], role: str = "node") -> None:
        """Give the role one inline policy with these statements."""
        self.iam.put_role_policy(RoleName=role, PolicyName="p", PolicyDocument=policy(*statements))


@contextlib.contextmanager
def account(hooks: Hooks | None = None, **settings: Any) -> Iterator[Account]:
    """Start a separate emulator with a small, strongly consistent account that has a network."""
    with Aws(AwsSettings(**{"unseen": (), "large_account": False, **settings}), hooks) as aws:
        made = Account(aws)
        made.fill()
        yield made


def allocate(aws: Account) -> tuple[str, str]:
    made = aws.ec2.allocate_address(Domain="vpc")
    return made["AllocationId"], made["PublicIp"]


def table(aws: Account) -> str:
    return aws.ec2.create_route_table(VpcId=aws.vpc)["RouteTable"]["RouteTableId"]


def default_route(aws: Account, table_id: str) -> dict[str, Any]:
    found = aws.ec2.describe_route_tables(RouteTableIds=[table_id])["RouteTables"][0]["Routes"]
    return next(route for route in found if route["DestinationCidrBlock"] == "0.0.0.0/0")
