# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test route resolution, for any route order and for the key formats of both boto3 and amazon.aws."""

from __future__ import annotations

import copy
import itertools
from typing import Any

import pytest
from ansible.module_utils.common.dict_transformations import camel_dict_to_snake_dict
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import drift
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import routes as core_routes

LOCAL = {"DestinationCidrBlock": "10.0.0.0/16", "GatewayId": "local", "State": "active", "Origin": "CreateRouteTable"}
OURS = {"NetworkInterfaceId": "eni-1", "InstanceId": "i-1", "InstanceOwnerId": "1", "State": "active"}
PROPAGATED = {"GatewayId": "vgw-1", "State": "active", "Origin": "EnableVgwRoutePropagation"}


def default(route: dict[str, Any]) -> dict[str, Any]:
    return {"DestinationCidrBlock": "0.0.0.0/0", "Origin": "CreateRoute", **route}


@pytest.mark.parametrize(
    ("routes", "led"),
    [
        ([], ""),
        ([LOCAL], ""),
        ([LOCAL, default(OURS)], "eni-1"),
        ([LOCAL, default(PROPAGATED)], "vgw-1"),
        ([LOCAL, default(PROPAGATED), default(OURS)], "eni-1"),
        ([LOCAL, default(PROPAGATED), default({"GatewayId": "igw-1", "State": "active"})], "igw-1"),
        ([default({"CoreNetworkArn": "arn:aws:networkmanager::1:core-network/1", "State": "active"})], "arn:aws"),
        ([default({"State": "active"})], "another target"),
    ],
)
def test_a_static_route_wins_over_a_propagated_one(routes: list[dict[str, Any]], led: str) -> None:
    for order in itertools.permutations(routes):
        assert core_routes.default_route_target(order).startswith(led)
        assert bool(core_routes.default_route_target(order)) == bool(led)
        assert core_routes.default_route_target(
            [camel_dict_to_snake_dict(each) for each in order]
        ) == core_routes.default_route_target(order)


def test_a_target_that_is_gone_leads_nowhere() -> None:
    gone = copy.deepcopy(default(OURS))
    assert not core_routes.leads_nowhere(core_routes.default_route_target([gone]))
    gone["State"] = "blackhole"
    assert core_routes.leads_nowhere(core_routes.default_route_target([gone]))
    assert core_routes.leads_nowhere("")


def test_further_routes_to_an_interface_are_found() -> None:
    to_data = {**OURS, "DestinationCidrBlock": "10.0.3.0/24"}
    to_all = {**OURS, "DestinationIpv6CidrBlock": "::/0"}
    to_list = {**OURS, "DestinationPrefixListId": "pl-1"}
    to_another = {**to_data, "NetworkInterfaceId": "eni-2"}
    found = core_routes.non_default_routes([LOCAL, default(OURS), to_data, to_all, to_list, to_another], ["eni-1"])
    assert found == [("10.0.3.0/24", "eni-1"), ("::/0", "eni-1"), ("pl-1", "eni-1")]


IPV6_DEFAULT = {"DestinationIpv6CidrBlock": "::/0", "GatewayId": "igw-1"}


@pytest.mark.parametrize(
    ("routes", "said"),
    [
        ([default({"GatewayId": "igw-1"})], ""),
        ([default({"TransitGatewayId": "tgw-1"})], ""),
        ([{"DestinationCidrBlock": "0.0.0.0/1", "GatewayId": "igw-1"}], ""),
        ([{"DestinationPrefixListId": "pl-1", "GatewayId": "igw-1"}], ""),
        ([IPV6_DEFAULT, default({"GatewayId": "igw-1"})], ""),
        ([LOCAL], "has no route for 0.0.0.0/0"),
        ([IPV6_DEFAULT], "has no route for 0.0.0.0/0"),
        ([{"destination_ipv6_cidr_block": "2001:db8::/32", "gateway_id": "igw-1"}], "has no route for 0.0.0.0/0"),
        ([{"DestinationCidrBlock": "0.0.0.0/1", "GatewayId": "igw-1", "State": "blackhole"}], "has no route for"),
        ([default({"InstanceId": "i-1"})], "sends 0.0.0.0/0 to i-1, and not to an internet gateway"),
        ([default({"NatGatewayId": "nat-1"})], "sends 0.0.0.0/0 to nat-1, and not to an internet gateway"),
        (
            [default({"GatewayId": "igw-1", "State": "blackhole"})],
            "sends 0.0.0.0/0 to igw-1 (a blackhole), and not to",
        ),
    ],
)
def test_routes_that_keep_a_nat_off_the_internet(routes: list[dict[str, Any]], said: str) -> None:
    told = core_routes.internet_route_problem(routes)
    assert (told.startswith(said), bool(told)) == (True, bool(said))


def test_the_drift_check_reports_a_subnet_that_has_only_its_ipv6_route_left() -> None:
    table = {"RouteTableId": "rtb-1", "Associations": [{"SubnetId": "subnet-1"}], "Routes": [LOCAL, IPV6_DEFAULT]}
    [finding] = drift.egress_route_findings("subnet-1", [table], is_of_site=False)
    assert (finding.cuts_off, "has no route for 0.0.0.0/0" in finding.text) == (True, True)


def to(cidr: str, target: str, **more: str) -> dict[str, Any]:
    return {"DestinationCidrBlock": cidr, "GatewayId": target, **more}


@pytest.mark.parametrize(
    ("routes", "said"),
    [
        ([to("10.8.0.0/16", "tgw-1")], ""),
        ([to("10.8.1.128/25", "tgw-1")], ""),
        ([to("10.8.1.128/25", "pcx-1"), to("10.8.0.0/16", "tgw-1")], ""),
        ([to("10.8.1.0/26", "pcx-1"), to("10.8.1.128/25", "tgw-1")], ""),
        ([to("10.8.1.0/26", "pcx-1")], "routes to them through pcx-1"),
        ([to("10.8.1.0/26", "tgw-1", State="blackhole")], "because tgw-1 is a blackhole"),
        ([{"DestinationPrefixListId": f"pl-{kind}", "GatewayId": f"{kind}-1"} for kind in ("vpce", "tgw")], ""),
        ([{"DestinationPrefixListId": "pl-1", "GatewayId": "tgw-1"}], ""),
        ([{"DestinationPrefixListId": "pl-1", "GatewayId": "vpce-1"}], "has no route back to them: "),
        ([to("10.8.0.0/16", "nat-1")], "has no route back to them: "),
        ([to("10.9.0.0/16", "tgw-1")], "has no route back to them: "),
        ([to("10.8.0.0/16", "tgw-1", State="blackhole")], "because tgw-1 is a blackhole"),
        (
            [to("10.0.0.0/8", "tgw-1"), to("10.8.1.0/24", "pcx-1")],
            "routes to them through pcx-1: AWS does not support NAT for a peered VPC",
        ),
    ],
)
def test_the_closest_route_decides_whether_clients_outside_get_answers(routes: list[dict[str, Any]], said: str) -> None:
    table = [LOCAL, to("0.0.0.0/0", "igw-1"), {"DestinationIpv6CidrBlock": "::/0"}, *routes]
    told = core_routes.return_route_problem(core_routes.Cidr("10.8.1.0/24"), "vpc-1", "rtb-1", "subnet-1", table)
    assert (said in told, bool(told)) == (True, bool(said))


def test_clients_that_no_route_matches_get_no_answers() -> None:
    assert "has no route back" in core_routes.return_route_problem(
        core_routes.Cidr("10.8.1.0/24"), "vpc-1", "rtb-1", "subnet-1", [LOCAL]
    )


@pytest.mark.parametrize("yes", [True, "true"], ids=["boto3", "a host"])
def test_a_subnet_without_a_table_of_its_own_has_the_main_one(yes: Any) -> None:
    main = {"Associations": [{"Main": yes}]}
    assert (
        core_routes.table_of("subnet-1", [main, {"Associations": [{"SubnetId": "subnet-2", "Main": "false"}]}]) is main
    )
