# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test teardown with stale EC2 responses and with resources that do not belong to the cluster."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.teardown import (
    _iam_resources,
    blockers,
    remove_rest,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.teardown_scope import TeardownScope

TAGS = [{"Key": "evernat:pair", "Value": "nat"}]
ENI = {"NetworkInterfaceId": "eni-1", "VpcId": "vpc-1", "PrivateIpAddress": "10.0.1.100", "TagSet": TAGS, "Groups": []}
FIRST = {"NetworkInterfaceId": "eni-0", "Attachment": {"DeviceIndex": 0}}
HOST = {"InstanceId": "i-a", "State": {"Name": "running"}, "NetworkInterfaces": [FIRST], "Tags": TAGS}


def found(**own: Any) -> TeardownScope:
    """By EC2's names of the kinds. Other names are of what is beside the pair."""
    beside = {name: own.pop(name) for name in [*own] if name.islower()}
    return TeardownScope("nat", ["evernat:pair"], own, **beside)


def held_by(instance: str, index: int) -> dict[str, Any]:
    held = {"AttachmentId": "eni-attach-1", "InstanceId": instance, "DeviceIndex": index, "DeleteOnTermination": False}
    return {**ENI, "Attachment": held}


def table(**target: str) -> list[dict[str, Any]]:
    route = {"DestinationCidrBlock": "0.0.0.0/0", **target}
    return [{"RouteTableId": "rtb-1", "Routes": [{"DestinationCidrBlock": "10.0.0.0/16", "GatewayId": "local"}, route]}]


def test_an_address_that_ec2_still_shows_on_a_host_is_released() -> None:
    """The host is gone, and EC2 does not tell of its interface any more."""
    address = {"PublicIp": "198.51.100.1", "AllocationId": "eipalloc-1", "NetworkInterfaceId": "eni-0"}
    steps = remove_rest(found(Addresses=[address]), found(Instances=[HOST], Addresses=[address]))
    assert [(step.operation, step.parameters) for step in steps] == [
        ("release_address", {"AllocationId": "eipalloc-1"})
    ]


@pytest.mark.parametrize(
    ("elsewhere", "back"),
    [
        ({"NatGatewayId": "nat-1"}, {"NatGatewayId": "nat-1"}),
        ({"GatewayId": "igw-1"}, {"GatewayId": "igw-1"}),
        ({"TransitGatewayId": "tgw-1"}, {"TransitGatewayId": "tgw-1"}),
        ({"InstanceId": "i-x", "InstanceOwnerId": "1", "NetworkInterfaceId": "eni-x"}, {"NetworkInterfaceId": "eni-x"}),
        ({"NetworkInterfaceId": "eni-1"}, None),
    ],
    ids=["nat gateway", "internet gateway", "transit gateway", "instance", "pair"],
)
def test_a_route_that_a_host_took_goes_back_where_it_led(
    elsewhere: dict[str, str], back: dict[str, str] | None
) -> None:
    now = found(NetworkInterfaces=[ENI], all_tables=table(NetworkInterfaceId="eni-1"))
    first, *_others = remove_rest(now, found(NetworkInterfaces=[ENI], all_tables=table(**elsewhere)))
    wanted = {"RouteTableId": "rtb-1", "DestinationCidrBlock": "0.0.0.0/0"}
    expected = ("replace_route", {**wanted, **back}) if back else ("delete_route", wanted)
    assert (first.operation, first.parameters) == expected


def test_the_interface_is_taken_off_a_machine_of_others() -> None:
    lent = found(NetworkInterfaces=[held_by("i-x", 1)])
    assert [(step.operation, step.parameters) for step in remove_rest(lent, lent)] == [
        ("detach_network_interface", {"AttachmentId": "eni-attach-1", "Force": True}),
        ("delete_network_interface", {"NetworkInterfaceId": "eni-1"}),
    ]
    assert blockers(lent) == []


def test_an_interface_that_such_a_machine_was_started_with_is_an_obstacle() -> None:
    assert blockers(found(NetworkInterfaces=[held_by("i-x", 0)])) == [
        "eni-1 of i-x is a primary ENI, which cannot be detached"
    ]


def test_a_nodes_primary_eni_is_deleted_with_it_even_if_it_was_tagged() -> None:
    tagged = found(Instances=[HOST], NetworkInterfaces=[held_by("i-a", 0)])
    assert remove_rest(tagged, tagged) == []
    assert blockers(tagged) == []


def test_the_default_resources_of_a_vpc_are_no_dependents() -> None:
    made = [
        ("rtb-0", {"Associations": [{"Main": True}]}),
        ("sg-0", {"GroupName": "default"}),
        ("acl-0", {"IsDefault": True}),
        ("subnet-1", {"Tags": TAGS}),
    ]
    vpc = {"VpcId": "vpc-1", "Tags": TAGS}
    assert blockers(found(Vpcs=[vpc], vpc_dependents=made)) == []
    others = [*made, *((f"acl-{number}", {"IsDefault": False}) for number in range(1, 8))]
    assert blockers(found(Vpcs=[vpc], vpc_dependents=others)) == [
        "vpc-1, which is deleted with the cluster, still contains acl-1, acl-2, acl-3, acl-4, acl-5 and 2 more"
    ]


@pytest.mark.parametrize(("pair", "kinds"), [("nat", ["role", "profile"]), ("other", [])])
def test_the_role_of_another_pair_stays(pair: str, kinds: list[str]) -> None:
    told = {"role": {"Tags": TAGS}, "profile": {"Tags": TAGS}, "policies": {}, "managed": []}
    assert [*_iam_resources(Mock(**{"role.return_value": told}), "nat-eu-west-1", pair)] == kinds
