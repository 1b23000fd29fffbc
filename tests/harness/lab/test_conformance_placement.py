# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conformance tests for placement groups and the other launch options that both tools set."""

from __future__ import annotations

import pytest

from lab.aws.settings import DEBIAN_OWNER_ID
from tests.support.emulator.conformance import Account, refused, unique_name
from tests.support.emulator.scaling_group import EniGroup

UNLIMITED = {"CreditSpecification": {"CpuCredits": "unlimited"}}


def new_group(aws: Account) -> dict[str, str]:
    named = {"GroupName": unique_name()}
    aws.ec2.create_placement_group(**named, Strategy="spread")
    return named


def credit_option(aws: Account, instance: str) -> str:
    found = aws.ec2.describe_instance_credit_specifications(InstanceIds=[instance])
    return found["InstanceCreditSpecifications"][0]["CpuCredits"]


def test_a_group_has_a_unique_name_and_outlasts_its_instances(aws: Account) -> None:
    """Source: EC2's API reference, CreatePlacementGroup and DeletePlacementGroup. The codes are unconfirmed."""
    group = new_group(aws)
    with refused("InvalidPlacementGroup.Duplicate"):
        aws.ec2.create_placement_group(**group, Strategy="spread")
    (instance,) = aws.launch(Placement=group)
    with refused("InvalidPlacementGroup.InUse"):
        aws.ec2.delete_placement_group(**group)
    aws.ec2.terminate_instances(InstanceIds=[instance])
    aws.wait(lambda: aws.state(instance) == "terminated", "the instance is terminated")
    aws.ec2.delete_placement_group(**group)
    with refused("InvalidPlacementGroup.Unknown"):
        aws.launch(Placement=group)


@pytest.mark.parametrize(("racks", "fitting"), [(1, 1), (20, 7)])
def test_each_instance_needs_a_rack(aws: Account, monkeypatch: pytest.MonkeyPatch, racks: int, fitting: int) -> None:
    """Source: EC2's user guide, "Placement strategies": at most seven in each AZ. The code is unconfirmed."""
    monkeypatch.setattr(aws.aws.settings, "racks", racks)
    group = new_group(aws)
    aws.launch(fitting, Placement=group)
    with refused("InsufficientInstanceCapacity"):
        aws.launch(Placement=group)
    aws.launch(Placement=group, SubnetId=aws.new_subnet("10.0.9.0/24", "eu-west-1b"))


@pytest.mark.parametrize("market", [None, "spot"])
def test_auto_scaling_combines_these_options_with_an_existing_eni(aws: Account, market: str | None) -> None:
    """Unconfirmed: AWS documents each option, but not the combination."""
    placement, group = new_group(aws), EniGroup(aws)
    spot = {"InstanceMarketOptions": {"MarketType": market}} if market else {}
    group.create({"Placement": placement, **UNLIMITED, **spot})
    found = aws.instance(group.wait_for("InService"))
    assert (found["Placement"]["GroupName"], found.get("InstanceLifecycle")) == (placement["GroupName"], market)
    assert credit_option(aws, found["InstanceId"]) == "unlimited"


def test_the_credit_option_overrides_the_accounts_default(aws: Account, monkeypatch: pytest.MonkeyPatch) -> None:
    """Source: EC2's API reference, ModifyDefaultCreditSpecification."""
    monkeypatch.setattr(aws.aws.settings, "default_cpu_credits", "standard")
    assert [credit_option(aws, *aws.launch(**more)) for more in ({}, UNLIMITED)] == ["standard", "unlimited"]


def test_only_a_burstable_type_can_be_unlimited(aws: Account) -> None:
    """Source: https://github.com/terraform-aws-modules/terraform-aws-ec2-instance/pull/35, of 2018."""
    with refused("InstanceCreditSpecification.NotSupported"):
        aws.launch(InstanceType="c6a.large", **UNLIMITED)


def test_a_withdrawn_image_is_neither_listed_nor_launched(aws: Account) -> None:
    """Source: EC2's API reference, DeregisterImage. Running instances are not affected."""
    withdraw = aws.aws.withdraw_image
    (instance,) = aws.launch()
    withdraw(aws.image)
    by_id = [{"Name": "image-id", "Values": [aws.image]}]
    assert aws.ec2.describe_images(Filters=by_id, IncludeDeprecated=True)["Images"] == []
    with refused("InvalidAMIID.Unavailable"):
        aws.launch()
    assert aws.state(instance) == "running"


def test_debian_keeps_images_that_predate_debian_13(aws: Account) -> None:
    """Unconfirmed. terraform/image.tf uses one as a placeholder, so that a withdrawn AMI does not block destroy."""
    old = [{"Name": "name", "Values": ["debian-12-amd64-2023*", "debian-12-amd64-2024*"]}]
    assert aws.ec2.describe_images(Owners=[DEBIAN_OWNER_ID], Filters=old, IncludeDeprecated=True)["Images"]
