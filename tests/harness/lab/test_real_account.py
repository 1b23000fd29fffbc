# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a conformance run on real AWS removes its resources and stays within its cost limit."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.aws import access
from tests.support.emulator.conformance import Account, account, refused
from tests.support.emulator.real_account import RealAccount, note
from tests.support.emulator.scaling_group import EniGroup


@pytest.fixture
def emulated() -> Iterator[Account]:
    with account() as made:
        yield made


@pytest.fixture
def real(emulated: Account, monkeypatch: pytest.MonkeyPatch) -> RealAccount:
    endpoint = f"http://{emulated.host}:{emulated.port}"
    for name, value in access.environment(endpoint, "eu-west-1").items():
        monkeypatch.setenv(name, value)
    return RealAccount(2, endpoint)


def objects(emulated: Account) -> list[object]:
    ec2 = emulated.ec2
    left = [each["State"]["Name"] for found in ec2.describe_instances()["Reservations"] for each in found["Instances"]]
    return [
        ec2.describe_vpcs()["Vpcs"],
        ec2.describe_subnets()["Subnets"],
        ec2.describe_internet_gateways()["InternetGateways"],
        ec2.describe_security_groups()["SecurityGroups"],
        ec2.describe_network_interfaces()["NetworkInterfaces"],
        ec2.describe_addresses()["Addresses"],
        ec2.describe_launch_templates()["LaunchTemplates"],
        ec2.describe_images(Owners=["self"])["Images"],
        ec2.describe_snapshots(OwnerIds=["self"])["Snapshots"],
        ec2.describe_placement_groups()["PlacementGroups"],
        emulated.iam.list_roles()["Roles"],
        emulated.aws.groups(),
        [state for state in left if state != "terminated"],
    ]


def test_the_resources_of_a_test_are_removed(emulated: Account, real: RealAccount) -> None:
    before = objects(emulated)
    real.fill()
    real.ec2.create_placement_group(GroupName="a", Strategy="spread")
    real.attach(real.new_interface(), real.launch(Placement={"GroupName": "a"})[0])
    allocation = real.ec2.allocate_address(Domain="vpc")["AllocationId"]
    real.ec2.associate_address(AllocationId=allocation, NetworkInterfaceId=real.new_interface())
    real.ec2.create_security_group(GroupName="a", Description="a", VpcId=real.vpc)
    real.ec2.create_route_table(VpcId=real.vpc)
    assert objects(emulated) != before
    real.remove()
    assert objects(emulated) == before


def test_groups_images_and_roles_are_removed_unless_they_existed(emulated: Account, real: RealAccount) -> None:
    existing = EniGroup(emulated)
    existing.create(DesiredCapacity=0)
    before = objects(emulated)
    real.fill()
    group = EniGroup(real)
    group.create()
    real.ec2.create_image(InstanceId=group.wait_for("InService"), Name="image", NoReboot=True)
    real.role_client("ec2", {"Effect": "Allow", "Action": "ec2:DescribeVpcs", "Resource": "*"}).describe_vpcs()
    with refused("AlreadyExists"):
        group.client.create_auto_scaling_group(AutoScalingGroupName=existing.name, MinSize=0, MaxSize=0)
    real.remove()
    assert objects(emulated) == before


def test_no_more_is_launched_than_allowed(real: RealAccount) -> None:
    real.fill()
    real.launch(2)
    with pytest.raises(pytest.skip.Exception, match="were launched"):
        real.launch()
    with pytest.raises(pytest.skip.Exception, match="were launched"):
        EniGroup(real).create()


def test_resources_that_are_billed_by_the_hour_are_skipped(real: RealAccount) -> None:
    real.fill()
    with pytest.raises(pytest.skip.Exception, match="an hour's price"):
        real.ec2.create_nat_gateway(SubnetId=real.subnet, ConnectivityType="private")


def test_a_test_that_needs_the_emulator_is_skipped(real: RealAccount) -> None:
    with pytest.raises(pytest.skip.Exception, match="emulated account"):
        real.allow({"Effect": "Allow"})


def test_a_test_that_fails_on_aws_is_no_longer_confirmed(tmp_path: Path) -> None:
    file = tmp_path / "confirmed.txt"
    note(["b", "a"], [], file)
    note(["c"], ["a"], file)
    assert file.read_text() == "b\nc\n"
