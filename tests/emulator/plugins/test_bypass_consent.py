# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a bypass asks before its clients leave a firewall, and only then."""

from __future__ import annotations

import re
from typing import Any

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
    set_connectivity,
    table,
    transit,
    vpn,
)

__all__ = ["account", "aws"]
ENFORCE = {"mode": "enforce", "allow": ["example.com"]}
INTERNET_FIREWALL = "the VPC's Automated Internet Firewall"


def build_behind(account: Gateways, next_hop: dict[str, str]) -> str:
    """Build a cluster whose subnet sends to a middlebox, and return the middlebox's ID."""
    reroute(account, 0, next_hop, "0.0.0.0/0")
    account.build("elastic_ip")
    return "".join(next_hop.values())


def asks(account: Gateways, middlebox: str, **options: Any) -> dict[str, Any]:
    """Check that a bypass asks about a middlebox before any change, and return the option that its refusal advises."""
    mark = account.aws.calls.mark()
    result = account.moved(**options)
    assert f"go around {middlebox}:" in result["question"]
    assert result["refusal"].startswith("Nothing was changed.")
    assert (account.aws.calls.mutating(mark), result["changed"]) == ([], False)
    return advice(result)


def advice(result: dict[str, Any]) -> dict[str, Any]:
    return dict(re.findall(r"-e (\w+)=(\w+)\.$", result["refusal"]))


def goes_to(account: Gateways, number: int, **options: Any) -> dict[str, Any]:
    """Check that a bypass asks nothing, and that all clients then use a gateway in this subnet."""
    result = account.moved(**options)
    assert "question" not in result
    assert account.zones_in_use() == [number] * len(account.tables)
    return result


# --- ways around a firewall


@pytest.mark.parametrize("kind", [firewall, transit, vpn])
def test_a_named_subnet_needs_consent_once(account: Gateways, kind) -> None:
    middlebox = build_behind(account, kind(account))
    named = {"bypass_subnet_ids": account.subnets[1]}
    preview = account.move(is_check=True, **named)
    assert re.match(f"The run would ask: .*{middlebox}", preview["summary"][-1])
    assert any("point 0.0.0.0/0" in each for each in preview["steps"])
    assert account.gateways() == {}

    accepted = asks(account, middlebox, **named)
    assert middlebox in goes_to(account, 1, **named, **accepted)["warnings"][0]
    assert not goes_to(account, 1, **named)["changed"]
    assert not goes_to(account, 1)["changed"]
    goes_to(account, 2, bypass_subnet_ids=account.subnets[2])
    account.delete_gateway(account.targets()[0])
    goes_to(account, 1, **named)


def test_a_redirection_from_behind_the_firewall_needs_consent(account: Gateways) -> None:
    endpoint = build_behind(account, firewall(account))
    direct = account.gateway(1)
    goes_to(account, 0)
    goes_to(account, 1, bypass_gateway_ids=direct, **asks(account, endpoint, bypass_gateway_ids=direct))
    goes_to(account, 0, bypass_subnet_ids=account.subnets[0])
    asks(account, endpoint, bypass_gateway_ids=direct)


@pytest.mark.parametrize("is_bypassed", [False, True])
def test_a_deleted_endpoint_needs_consent(account: Gateways, is_bypassed: bool) -> None:
    endpoint = build_behind(account, firewall(account))
    account.gateway(1)
    if is_bypassed:
        goes_to(account, 0)
    account.ec2.delete_vpc_endpoints(VpcEndpointIds=[endpoint])
    goes_to(account, 1, **asks(account, endpoint))
    goes_to(account, 1)


def test_a_gateway_that_has_lost_its_route_to_the_firewall_is_no_sign_of_consent(account: Gateways) -> None:
    next_hop = firewall(account)
    endpoint = build_behind(account, next_hop)
    account.gateway(add_subnet(account, next_hop, "b"))
    goes_to(account, ADDED)
    reroute(account, ADDED, {})
    asks(account, endpoint, bypass_subnet_ids=account.subnets[1])


def test_consent_ends_with_its_bypass(account: Gateways) -> None:
    endpoint = build_behind(account, firewall(account))
    goes_to(account, 1, bypass_subnet_ids=account.subnets[1], bypass_unfiltered=True)
    account.end_bypass()
    asks(account, endpoint, bypass_subnet_ids=account.subnets[1])
    goes_to(account, 0)


@pytest.mark.parametrize(("own", "other"), [(firewall, transit), (transit, transit), (transit, firewall)])
def test_another_middlebox_is_no_substitute(account: Gateways, own, other) -> None:
    middlebox = build_behind(account, own(account))
    elsewhere = account.gateway(add_subnet(account, other(account)))
    asks(account, middlebox, bypass_gateway_ids=elsewhere)
    goes_to(account, 0)


@pytest.mark.parametrize("has_default_route", [False, True])
def test_two_half_routes_to_a_firewall_count(account: Gateways, has_default_route: bool) -> None:
    account.build("elastic_ip")
    next_hop = firewall(account)
    reroute(account, 0, next_hop, "0.0.0.0/1", "128.0.0.0/1")
    account.gateway(1)
    if has_default_route:
        account.ec2.create_route(RouteTableId=table(account, 0), **DEFAULT, **internet(account))
        goes_to(account, 0)
    asks(account, next_hop["VpcEndpointId"], bypass_subnet_ids=account.subnets[1])


def test_a_deleted_endpoint_in_front_of_the_cluster_needs_consent(account: Gateways) -> None:
    account.build("elastic_ip")
    next_hop = firewall(account)
    account.ec2.delete_route(RouteTableId=account.tables[1], **DEFAULT)
    account.ec2.create_route(RouteTableId=account.tables[1], **DEFAULT, **next_hop)
    assert "question" not in account.moved()
    assert account.targets()[1] not in account.gateways()

    account.ec2.delete_vpc_endpoints(VpcEndpointIds=[next_hop["VpcEndpointId"]])
    # The emulator keeps a replaced endpoint beside the new target, so the run cannot confirm this route.
    account.move(**asks(account, next_hop["VpcEndpointId"]))
    [route] = [
        each
        for each in account.ec2.describe_route_tables(RouteTableIds=[account.tables[1]])["RouteTables"][0]["Routes"]
        if each.get("DestinationCidrBlock") == "0.0.0.0/0"
    ]
    assert route["NatGatewayId"] in account.gateways()


def test_the_settings_reveal_the_firewall_of_a_cluster_whose_eni_was_deleted(account: Gateways) -> None:
    next_hop = firewall(account)
    reroute(account, 0, next_hop, "0.0.0.0/0")
    account.describe("floating_eni")
    account.site()
    account.switch()
    account.ec2.delete_network_interface(NetworkInterfaceId=account.eni("nat"))
    asks(account, next_hop["VpcEndpointId"], bypass_subnet_ids=account.subnets[1])
    goes_to(account, 0)


# --- the firewall at the internet gateway


def inspect(account: Gateways, *kinds: str) -> None:
    set_connectivity(account.aws.settings.region, dict(zip(account.subnets, kinds)))


@pytest.mark.parametrize("kind", ["exclude", pytest.param("az-unsupported", marks=pytest.mark.slow)])
def test_a_subnet_that_the_internet_firewall_omits_needs_consent_once(account: Gateways, kind: str) -> None:
    account.build("elastic_ip")
    inspect(account, "flexible", kind, "bidirectional")
    uninspected = {"bypass_gateway_ids": account.gateway(1)}
    accepted = asks(account, INTERNET_FIREWALL, **uninspected)
    assert goes_to(account, 0)["warnings"] == []
    goes_to(account, 2, bypass_subnet_ids=account.subnets[2])
    asks(account, INTERNET_FIREWALL, **uninspected)
    assert INTERNET_FIREWALL in goes_to(account, 1, **uninspected, **accepted)["warnings"][0]
    assert not goes_to(account, 1)["changed"]


def test_an_uninspected_gateway_is_the_last_resort(account: Gateways) -> None:
    account.build("elastic_ip")
    inspect(account, "flexible", "exclude", "flexible")
    account.gateway(1)
    fill_quota(account)
    goes_to(account, 1, **asks(account, INTERNET_FIREWALL))


@pytest.mark.slow
def test_a_transit_gateway_goes_around_the_internet_firewall(account: Gateways) -> None:
    account.build("elastic_ip")
    gateway = account.gateway(add_subnet(account, transit(account)))
    inspect(account, *["flexible"] * 4)
    asks(account, INTERNET_FIREWALL, bypass_gateway_ids=gateway)


@pytest.mark.slow
def test_leaving_one_firewall_is_no_consent_to_leave_the_other(account: Gateways) -> None:
    endpoint = build_behind(account, firewall(account))
    inspect(account, "flexible", "flexible", "exclude")
    goes_to(
        account,
        1,
        bypass_subnet_ids=account.subnets[1],
        **asks(account, endpoint, bypass_subnet_ids=account.subnets[1]),
    )
    asks(account, INTERNET_FIREWALL, bypass_subnet_ids=account.subnets[2])


def test_a_cluster_that_the_internet_firewall_omits_is_asked_nothing(account: Gateways) -> None:
    account.build("elastic_ip")
    inspect(account, "exclude", "az-unsupported", "flexible")
    account.gateway(1)
    assert goes_to(account, 1)["warnings"] == []


# --- a gateway that is chosen late


@pytest.mark.parametrize("obstacle", [fill_quota, deny("AllocateAddress")], ids=["quota", "no address"])
def test_the_last_resort_needs_consent_before_any_change(account: Gateways, obstacle) -> None:
    endpoint = build_behind(account, firewall(account))
    account.gateway(add_subnet(account, transit(account)))
    obstacle(account)
    result = account.moved()
    assert f"go around {endpoint}:" in result["question"]
    assert (result["refusal"].startswith("Nothing was changed."), result["changed"]) == (True, False)
    assert "evernat:bypass" not in str(account.ec2.describe_tags()["Tags"])
    assert account.targets() == [account.eni("nat-a")] * 3
    assert endpoint in goes_to(account, ADDED, **advice(result))["warnings"][0]
    goes_to(account, ADDED)


def test_the_last_resort_after_a_failed_gateway_needs_consent_before_any_route_moves(account: Gateways) -> None:
    endpoint = build_behind(account, firewall(account))
    account.gateway(add_subnet(account, transit(account)))
    before = account.elastic_ips()
    deny("CreateNatGateway")(account)
    result = account.moved()
    assert f"go around {endpoint}:" in result["question"]
    assert account.targets() == [account.eni("nat-a")] * 3
    [billed] = account.elastic_ips() - before
    assert re.match(f"The bypass is not complete.*AWS bills the Elastic IP {billed}", result["refusal"])
    assert result["changed"]
    goes_to(account, ADDED, **advice(result))


def test_a_named_gateway_that_only_stands_in_for_a_failed_one_needs_consent(account: Gateways) -> None:
    endpoint = build_behind(account, firewall(account))
    for each in account.ec2.describe_route_tables(RouteTableIds=account.tables[1:])["RouteTables"]:
        account.ec2.disassociate_route_table(AssociationId=each["Associations"][0]["RouteTableAssociationId"])
    account.gateway(1)
    deny("CreateNatGateway")(account)
    result = account.moved(bypass_subnet_ids=account.subnets[:2])
    assert f"go around {endpoint}:" in result["question"]
    assert account.targets() == [account.eni("nat-a")] * 3
    goes_to(account, 1, bypass_subnet_ids=account.subnets[:2], **advice(result))


def test_the_question_about_the_filter_names_all_that_a_yes_accepts(account: Gateways) -> None:
    endpoint = build_behind(account, firewall(account))
    assert endpoint not in account.moved(router_egress=ENFORCE)["question"]
    both = account.moved(router_egress=ENFORCE, bypass_subnet_ids=account.subnets[1])["question"]
    assert re.fullmatch(f"The egress filter of nat .* go around {endpoint}: .* Type yes to continue", both)
    last_resort = account.gateway(add_subnet(account, transit(account)))
    question = account.moved(router_egress=ENFORCE)["question"]
    assert re.search(f"If a better gateway .* would use {last_resort}, and go around {endpoint}:", question)


# --- no question


def test_a_cluster_without_a_filter_or_a_firewall_is_asked_nothing(account: Gateways) -> None:
    account.build("elastic_ip")
    account.gateway(add_subnet(account, firewall(account)))
    goes_to(account, ADDED)
    goes_to(account, 1, bypass_subnet_ids=account.subnets[1])


def test_a_bypass_that_stays_behind_the_firewall_asks_nothing(account: Gateways) -> None:
    build_behind(account, firewall(account))
    account.gateway(add_subnet(account, transit(account)))  # a last resort that is not needed
    assert "ask" not in str(account.move(is_check=True)["summary"])
    goes_to(account, 0)
    other_zone = add_subnet(account, firewall(account), "b")
    assert goes_to(account, other_zone, bypass_subnet_ids=account.subnets[other_zone])["warnings"] == []


def test_a_gateway_behind_another_endpoint_is_preferred_if_the_clusters_own_is_deleted(account: Gateways) -> None:
    endpoint = build_behind(account, firewall(account))
    account.gateway(add_subnet(account, firewall(account), "b"))
    account.gateway(2)
    account.ec2.delete_vpc_endpoints(VpcEndpointIds=[endpoint])
    goes_to(account, ADDED)


def test_the_cleanup_and_the_move_to_nat_gateways_ask_nothing_about_a_firewall(account: Gateways) -> None:
    build_behind(account, firewall(account))
    goes_to(account, 1, bypass_subnet_ids=account.subnets[1], bypass_unfiltered=True)
    account.end_bypass()
    account.moved("finish_bypass")
    assert account.gateways() == {}
    goes_to(account, 0, operation="to_nat_gateways")
