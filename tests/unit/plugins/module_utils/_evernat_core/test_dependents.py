# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test which networks outside the VPC count as a NAT's clients."""

from __future__ import annotations

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import dependents

VPC = "10.0.0.0/16"


def table(*destinations: str, **target: str) -> dict:
    def key(destination: str) -> str:
        if destination.startswith("pl-"):
            return "DestinationPrefixListId"
        return "DestinationIpv6CidrBlock" if ":" in destination else "DestinationCidrBlock"

    remote = [{key(each): each, **(target or {"TransitGatewayId": "tgw-1"})} for each in destinations]
    return {"Routes": [{"DestinationCidrBlock": VPC, "GatewayId": "local"}, *remote]}


@pytest.mark.parametrize(
    ("nat_table", "expected"),
    [
        (table("172.16.0.0/12", "pl-1", "fd00::/8", "0.0.0.0/0"), ["172.16.0.0/12", "pl-1"]),
        (table("172.16.0.0/12", CoreNetworkArn="arn:core"), ["172.16.0.0/12"]),
        (table("172.16.0.0/12", TransitGatewayId="tgw-1", State="blackhole"), []),
        (table("172.16.0.0/12", VpcPeeringConnectionId="pcx-1"), []),
    ],
)
def test_a_gateway_serves_every_network_that_it_routes_back_to(nat_table: dict, expected: list[str]) -> None:
    assert dependents.remote_clients([nat_table]) == expected


@pytest.mark.parametrize("destination", ["10.0.0.0/8", "pl-1"])
def test_a_cluster_serves_only_those_that_it_admits(destination: str) -> None:
    assert dependents.remote_clients([table(destination)], [VPC, "10.20.0.0/16"]) == ["10.20.0.0/16"]


def test_the_vpc_itself_needs_no_admission() -> None:
    clients = ["10.0.0.0/15", "172.16.0.0/12", "pl-1", "pl-2"]
    assert dependents.not_admitted(clients, ["10.1.0.0/16", "172.16.0.0/13", "pl-2"], [VPC]) == [
        "172.16.0.0/12",
        "pl-1",
    ]


def test_a_return_route_must_cover_the_whole_network() -> None:
    clients = ["172.16.0.0/12", "10.20.0.0/16"]
    assert dependents.without_return_route(clients, table("172.16.0.0/13", "10.0.0.0/8")) == ["172.16.0.0/12"]
