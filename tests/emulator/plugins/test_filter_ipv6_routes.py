# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `site` enforces no filter that the clients' IPv6 routes go around, and that no other command minds."""

from __future__ import annotations

import pytest

from tests.support.snapshots.gateways import NAT64, Gateways, account, aws
from tests.support.snapshots.pairs import OF_SITE

__all__ = ["account", "aws"]
ENFORCE = {"mode": "enforce", "allow": ["api.github.com"]}


def refusal(account: Gateways, is_check: bool = False) -> str:
    mark = account.aws.calls.mark()
    result = account.run("nat_pair", is_check, routes="without", **OF_SITE)
    assert not account.aws.calls.mutating(mark)
    return result.get("msg", "")


def delete_default_routes(account: Gateways) -> dict[str, str]:
    """Delete each table's route for ::/0, and return their target."""
    gateway = account.targets("::/0")[0]
    for table in account.tables:
        account.ec2.delete_route(RouteTableId=table, DestinationIpv6CidrBlock="::/0")
    return {"EgressOnlyInternetGatewayId": gateway}


def test_a_new_cluster_is_refused_until_the_routes_are_deleted_or_accepted(account: Gateways) -> None:
    account.describe("elastic_ip")
    account.variables["router_egress"] = ENFORCE
    message = refusal(account)
    assert all(f"{table} sends ::/0 to eigw-" in message for table in account.tables)
    assert "add ipv6: unfiltered to router_egress" in message
    for accepted in ({**ENFORCE, "ipv6": "unfiltered"}, {"mode": "monitor"}, None):
        account.variables["router_egress"] = accepted
        assert refusal(account, is_check=True) == ""

    account.variables["router_egress"] = ENFORCE
    delete_default_routes(account)
    account.build("elastic_ip")
    assert account.targets(NAT64) == [account.eni("nat-a")] * 3
    assert refusal(account) == ""
    account.set(nat64=False)
    assert refusal(account, is_check=True) == ""


@pytest.mark.parametrize(
    ("cidr", "is_refused"),
    [("::/1", True), ("2000::/3", True), ("2600::/12", True), ("2001:db8:5::/48", False), ("fc00::/7", False)],
)
def test_only_a_route_for_the_internet_counts(account: Gateways, cidr: str, is_refused: bool) -> None:
    account.describe("elastic_ip")
    account.variables["router_egress"] = ENFORCE
    gateway = delete_default_routes(account)
    account.ec2.create_route(RouteTableId=account.tables[1], DestinationIpv6CidrBlock=cidr, **gateway)
    assert refusal(account, is_check=True).partition(" to eigw-")[0] == (
        f"Route table {account.tables[1]} sends {cidr}" if is_refused else ""
    )


def test_another_nat64_counts_unless_it_is_a_blackhole_or_in_an_unlisted_table(account: Gateways) -> None:
    account.describe("elastic_ip")
    account.set(nat64=False)
    account.variables["router_egress"] = ENFORCE
    delete_default_routes(account)
    gateway = account.gateway()
    account.ec2.create_route(RouteTableId=account.tables[2], DestinationIpv6CidrBlock=NAT64, NatGatewayId=gateway)
    assert f"sends {NAT64} to {gateway}" in refusal(account)
    account.set(route_table_ids=account.tables[:2])
    assert refusal(account, is_check=True) == ""
    account.set(route_table_ids=account.tables)
    account.delete_gateway(gateway)
    assert refusal(account, is_check=True) == ""


def test_a_later_route_is_a_warning_of_verify_and_stops_no_emergency(account: Gateways) -> None:
    account.build("elastic_ip")
    account.variables.update(
        router_egress={**ENFORCE, "allow": ["github.com/my-org"]},
        monitoring_webhook="http://user:word@hooks.example.com/",
        router_egress_verify="dns",
    )
    account.variables["__provision_routes_come_last"] = True  # as `site` sets it
    assert len(refusal(account).splitlines()) == len(account.tables) + 2  # the webhook gets only a warning
    verified = account.run("nat_pair_verify")
    assert not verified.get("failed"), verified["msg"]
    assert sum("sends ::/0 to eigw-" in text for text in verified["warnings"]) == len(account.tables)
    account.variables["router_egress"]["ipv6"] = "unfiltered"
    assert "::/0" not in str(account.run("nat_pair_verify")["warnings"])
    del account.variables["router_egress"]["ipv6"]

    account.moved(bypass_unfiltered=True)
    assert {*account.targets()} <= {*account.gateways()}
    account.moved("to_nat_gateways", bypass_unfiltered=True)
    assert {*account.targets()} <= {*account.gateways()}
