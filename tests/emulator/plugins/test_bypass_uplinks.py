# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which gateways a bypass chooses if some subnets do not lead straight to the internet, and what it reports."""

from __future__ import annotations

import re

import pytest

from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.migration import DEFAULT
from tests.support.snapshots.uplinks import (
    ADDED,
    add_subnet,
    deny,
    fill_quota,
    firewall,
    internet,
    reroute,
    table,
    transit,
    vpn,
)

__all__ = ["account", "aws"]


def assert_silent(account: Gateways, number: int, **options: str) -> None:
    """Run a bypass, and check that all clients use a gateway in this subnet without a warning."""
    assert (account.moved(**options)["warnings"], account.zones_in_use()) == ([], [number] * len(account.tables))


def assert_warns(account: Gateways, number: int, next_hop: dict[str, str], **options: str) -> str:
    """Run a bypass, check that it uses this subnet and names the next hop, and return the subnet that it advises."""
    warning = account.moved(**options)["warnings"][-1]
    assert account.zones_in_use() == [number] * len(account.tables)
    assert f"{account.targets()[0]} sends 0.0.0.0/0 to {''.join(next_hop.values())}," in warning
    return re.search(r"-e bypass_subnet_ids=(\S+)", warning)[1]


# --- subnets without a default route


def test_an_ipv6_route_does_not_make_a_subnet_public(account: Gateways) -> None:
    account.build("elastic_ip")
    gateway = account.gateway(0)
    reroute(account, 0, internet(account), "::/0")
    assert "which is no public subnet" in account.refused_move(bypass_subnet_ids=account.subnets[0])
    assert "which is no working public NAT gateway" in account.refused_move(bypass_gateway_ids=gateway)
    assert account.moved()["warnings"] == []
    assert 0 not in account.zones_in_use()


def test_a_repeated_bypass_leaves_a_gateway_that_has_only_an_ipv6_route_left(account: Gateways) -> None:
    account.build("elastic_ip")
    assert_silent(account, 0)
    account.gateway(1)
    reroute(account, 0, internet(account), "::/0")
    assert_silent(account, 1)


def test_two_halves_cover_the_internet(account: Gateways) -> None:
    for number in range(3):
        reroute(account, number, internet(account), "0.0.0.0/1", "128.0.0.0/1")
    account.build("elastic_ip")
    gateway = account.gateway(0)
    assert_silent(account, 0)
    assert_silent(account, 0, bypass_gateway_ids=gateway)


def test_a_gateway_for_a_few_networks_is_avoided_or_named(account: Gateways) -> None:
    account.build("elastic_ip")
    narrow = account.gateway(add_subnet(account, internet(account), destination="198.51.100.0/24"))
    assert_silent(account, 0)
    [warning] = account.moved(bypass_gateway_ids=narrow)["warnings"]
    assert f"{narrow} has no route for 0.0.0.0/0" in warning
    assert warning.endswith(f"-e bypass_subnet_ids={account.subnets[0]} instead of bypass_gateway_ids")


# --- transit gateways and VPNs


@pytest.mark.parametrize("kind", [transit, vpn])
@pytest.mark.parametrize("working", [0, 2], ids=["new gateway", "existing gateway"])
def test_a_gateway_for_the_premises_gets_no_clients(account: Gateways, kind, working: int) -> None:
    account.build("elastic_ip")
    account.gateway(add_subnet(account, kind(account)))
    if working:
        account.gateway(working)
    assert_silent(account, working)
    assert_silent(account, working)


@pytest.mark.parametrize("kind", [transit, vpn])
def test_a_named_subnet_is_used_with_a_warning_whose_advice_lasts(account: Gateways, kind) -> None:
    account.build("elastic_ip")
    next_hop = kind(account)
    add_subnet(account, next_hop)
    subnet = account.subnets[ADDED]
    [preview] = account.move(is_check=True, bypass_subnet_ids=subnet)["warnings"]
    assert f"a new NAT gateway in {subnet} sends 0.0.0.0/0 to" in preview
    assert_warns(account, ADDED, next_hop, bypass_subnet_ids=subnet)
    advised = assert_warns(account, ADDED, next_hop)  # a repetition keeps the user's choice
    assert_silent(account, 0, bypass_subnet_ids=advised)

    account.add_table(NetworkInterfaceId=account.eni("nat-a"))
    assert_silent(account, 0)


def test_a_misrouted_cluster_subnet_is_named_with_a_way_out(account: Gateways) -> None:
    account.build("elastic_ip")
    working, next_hop = account.gateway(2), transit(account)
    reroute(account, 0, next_hop, "0.0.0.0/0")
    advised = assert_warns(account, 0, next_hop)
    fill_quota(account)
    assert next_hop["TransitGatewayId"] in account.moved(bypass_subnet_ids=advised)["question"]
    account.moved(bypass_subnet_ids=advised, bypass_unfiltered=True)
    assert account.targets() == [working] * 3


def test_correcting_the_route_table_as_advised_ends_the_warning(account: Gateways) -> None:
    account.build("elastic_ip")
    next_hop = transit(account)
    reroute(account, 0, next_hop, "0.0.0.0/0")
    assert_warns(account, 0, next_hop)
    gateways = account.targets()
    reroute(account, 0, internet(account), "0.0.0.0/0")
    assert_silent(account, 0)
    assert account.targets() == gateways


def test_a_cluster_behind_a_transit_gateway_stays_behind_that_one(account: Gateways) -> None:
    next_hop = transit(account)
    reroute(account, 0, next_hop, "0.0.0.0/0")
    account.build("elastic_ip")
    account.gateway(1)
    account.gateway(add_subnet(account, transit(account)))
    assert_warns(account, 0, next_hop)
    assert_warns(account, 0, next_hop, bypass_subnet_ids=account.subnets[0])


def test_an_existing_gateway_behind_the_clusters_transit_gateway_is_used(account: Gateways) -> None:
    next_hop = transit(account)
    reroute(account, 0, next_hop, "0.0.0.0/0")
    account.build("elastic_ip")
    account.gateway(add_subnet(account, next_hop, "b"))
    assert_warns(account, ADDED, next_hop)


def remove_default_routes(account: Gateways) -> None:
    for number in range(3):
        reroute(account, number, {})


@pytest.mark.parametrize(
    "obstacle",
    [fill_quota, remove_default_routes, deny("AllocateAddress"), deny("CreateNatGateway")],
    ids=["quota", "no public subnet", "no address", "no gateway"],
)
def test_a_gateway_behind_a_transit_gateway_is_the_last_resort(account: Gateways, obstacle) -> None:
    account.build("elastic_ip")
    next_hop = transit(account)
    account.gateway(add_subnet(account, next_hop))
    obstacle(account)
    assert account.move(bypass_subnet_ids=account.subnets[1])["failed"], "it never replaces the user's choice"
    assert_warns(account, ADDED, next_hop)


def test_at_a_full_quota_the_way_out_reuses_the_bypasss_address(account: Gateways) -> None:
    account.build("elastic_ip")
    next_hop = transit(account)
    add_subnet(account, next_hop)
    advised = assert_warns(account, ADDED, next_hop, bypass_subnet_ids=account.subnets[ADDED])
    fill_quota(account)
    assert_silent(account, 0, bypass_subnet_ids=advised)


def test_a_gateway_that_was_deleted_for_its_address_is_no_last_resort(account: Gateways) -> None:
    account.build("elastic_ip")
    add_subnet(account, transit(account))
    account.moved(bypass_subnet_ids=account.subnets[ADDED])
    account.end_bypass()
    fill_quota(account)
    deny("CreateNatGateway")(account)
    assert "No route was changed" in account.move()["msg"]
    assert account.targets() == [account.eni("nat-a")] * 3


# --- regional gateways


def regional_gateway(account: Gateways, monkeypatch: pytest.MonkeyPatch, table_id: str = "") -> str:
    """Create a gateway that has the route table of subnet 2, and no subnet. The emulator has only zonal gateways."""
    gateway_id = account.gateway(2)
    own_table = {"AvailabilityMode": "regional", "RouteTableId": table_id or table(account, 2)}
    answer = Gateways._answer

    def answer_as_regional(*arguments):
        response = answer(*arguments)
        for each in response.get("NatGateways", ()):
            if each["NatGatewayId"] == gateway_id:
                del each["SubnetId"]
                each.update(own_table)
        return response

    monkeypatch.setattr(Gateways, "_answer", answer_as_regional)
    return gateway_id


@pytest.mark.parametrize("layout", ["default route", "two halves", "firewall", "table not listed"])
def test_a_regional_gateway_that_works_is_used(account: Gateways, monkeypatch, layout: str) -> None:
    account.build("elastic_ip")
    gateway = regional_gateway(account, monkeypatch, "rtb-unlisted" if layout == "table not listed" else "")
    if layout == "two halves":
        reroute(account, 2, internet(account), "0.0.0.0/1", "128.0.0.0/1")
    elif layout == "firewall":
        reroute(account, 2, firewall(account), "0.0.0.0/0")
    for options in ({}, {}, {"bypass_gateway_ids": gateway}):
        assert account.moved(**options)["warnings"] == []
        assert (account.targets(), [*account.gateways()]) == ([gateway] * 3, [gateway])


@pytest.mark.parametrize("fault", ["no route", "only IPv6", "deleted gateway", "deleted firewall"])
def test_a_regional_gateway_without_an_internet_route_gets_no_clients(account: Gateways, monkeypatch, fault) -> None:
    account.build("elastic_ip")
    gateway = regional_gateway(account, monkeypatch)
    if fault == "no route":
        reroute(account, 2, {})
    elif fault == "only IPv6":
        reroute(account, 2, internet(account), "::/0")
    elif fault == "deleted gateway":
        deleted = account.gateway(1)
        reroute(account, 2, {"NatGatewayId": deleted}, "0.0.0.0/0")
        account.delete_gateway(deleted)
    else:
        endpoint = firewall(account)
        reroute(account, 2, endpoint, "0.0.0.0/0")
        account.ec2.delete_vpc_endpoints(VpcEndpointIds=[endpoint["VpcEndpointId"]])
    assert "which is no working public NAT gateway" in account.refused_move(bypass_gateway_ids=gateway)
    assert_silent(account, 0)
    assert_silent(account, 0)


def test_a_repeated_bypass_leaves_a_regional_gateway_that_has_lost_its_route(account: Gateways, monkeypatch) -> None:
    account.build("elastic_ip")
    regional_gateway(account, monkeypatch)
    assert_silent(account, 2)
    reroute(account, 2, {})
    assert_silent(account, 0)


def test_a_dead_regional_gateway_is_no_success_at_a_full_quota(account: Gateways, monkeypatch) -> None:
    account.build("elastic_ip")
    gateway = regional_gateway(account, monkeypatch)
    reroute(account, 2, {})
    fill_quota(account)
    for _attempt in range(2):
        assert "reached its Elastic IP quota" in account.move()["msg"]
        assert account.targets() == [account.eni("nat-a")] * 3

    account.ec2.create_route(RouteTableId=table(account, 2), **DEFAULT, **internet(account))
    account.moved()
    assert account.targets() == [gateway] * 3


# --- firewalls


def test_a_cluster_that_has_lost_its_route_to_the_firewall_uses_a_gateway_behind_it(account: Gateways) -> None:
    endpoint = firewall(account)
    reroute(account, 0, endpoint, "0.0.0.0/0")
    account.build("elastic_ip")
    account.gateway(add_subnet(account, endpoint, "b"))
    reroute(account, 0, {})
    assert_silent(account, ADDED)


def test_the_only_gateway_is_behind_a_firewall_and_the_quota_is_full(account: Gateways) -> None:
    account.build("elastic_ip")
    account.gateway(add_subnet(account, firewall(account), "b"))
    fill_quota(account)
    assert_silent(account, ADDED)


def test_a_transit_gateway_is_no_substitute_for_the_clusters_firewall(account: Gateways) -> None:
    reroute(account, 0, firewall(account), "0.0.0.0/0")
    account.build("elastic_ip")
    account.gateway(1)
    account.gateway(add_subnet(account, transit(account)))
    assert_silent(account, 0)
