# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the drift check of the NAT64 routes and of the IPv6 subnets that use them."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import pytest

from _evernat_core import drift
from evernat.state import change_marker, cutover, nat64, subnets
from evernat.watcher.checks import nat64_drift
from tests.support.node.drift_ec2 import ENI, TABLE
from tests.support.node.vpc_rules import (
    LET_IN,
    MTU,
    OPEN_ACLS,
    SPACE,
    UNTRACKED,
    account_of,
    acl,
    acls,
    groups,
    permission,
    route,
    tables,
)

PEER, CIDR = "eni-peer", "2001:db8:0:2::/64"
IPV6_ONLY = (
    f"<R {SPACE}><subnetSet><item><subnetId>subnet-2</subnetId><ipv6CidrBlockAssociationSet><item>"
    f"<ipv6CidrBlock>{CIDR}</ipv6CidrBlock><ipv6CidrBlockState><state>associated</state></ipv6CidrBlockState>"
    "</item></ipv6CidrBlockAssociationSet></item></subnetSet></R>"
)


@pytest.fixture(autouse=True)
def _turn_on(keep_off_this_machine: None) -> None:
    Path(nat64.INTERFACES_FILE).write_text(f"{ENI} {PEER}\n")
    os.utime(nat64.INTERFACES_FILE, (0, 0))


def scanner(target: str, **responses: Any) -> Any:
    prefix = route(target, "64:ff9b::/96").replace("destinationCidr", "destinationIpv6Cidr") if target else ""
    return account_of(DescribeRouteTables=tables(private=route(ENI) + prefix), **responses)


def test_the_route_is_expected_only_with_nat64() -> None:
    assert scanner(ENI).find() == []
    os.unlink(nat64.INTERFACES_FILE)
    assert scanner("").find() == []
    assert "delete the route" in scanner(ENI).find()[0].text


@pytest.mark.parametrize(
    ("target", "state"), [("", "is missing"), ("nat-1", "points to nat-1"), ("eni-other", "points to eni-other")]
)
def test_a_route_that_is_not_the_clusters_is_reported_but_never_repaired(target: str, state: str) -> None:
    (found,) = scanner(target).find()
    assert found.reason == f"[route] the NAT64 route 64:ff9b::/96 of {TABLE} {state}, and should point to {ENI}"
    assert found.repair is None


def test_a_route_to_the_peer_is_repaired_even_during_a_deployment() -> None:
    change_marker.begin()
    (found,) = scanner(PEER).find()
    assert (found.kind, *found.repair.values()) == (drift.ROUTE, "ReplaceRoute", TABLE, "64:ff9b::/96", ENI)


@pytest.mark.parametrize(
    "deploy", [change_marker.begin, lambda: cutover.begin([TABLE]), lambda: os.utime(nat64.INTERFACES_FILE)]
)
def test_a_deployment_has_time_to_create_the_route(deploy: Any) -> None:
    deploy()
    assert scanner("").find() == scanner("nat-1").find() == []


@pytest.mark.parametrize(
    ("target", "clients", "unserved"), [(ENI, [], [CIDR]), (ENI, ["2001:db8::/56"], []), ("nat-1", [], [])]
)
def test_a_routed_ipv6_subnet_must_be_a_client(target: str, clients: list[str], unserved: list[str]) -> None:
    check = scanner(target, DescribeSubnets=IPV6_ONLY)
    check._path_check.ipv6_clients = lambda: clients
    assert [each.cidr for each in check.scan().unserved] == unserved


def test_a_subnet_that_gains_ipv6_is_found() -> None:
    prefix = {"DestinationIpv6CidrBlock": "64:ff9b::/96", "NetworkInterfaceId": ENI}
    block = {"Ipv6CidrBlock": CIDR, "Ipv6CidrBlockState": {"State": "associated"}}
    subnet: dict[str, Any] = {"SubnetId": "subnet-2"}
    routed, causes = nat64_drift.RoutedIpv6Subnets(), []
    for now in (0, 72, 900):
        routed.update({"subnet-2": {"RouteTableId": TABLE, "Routes": [prefix]}}, lambda: [subnet], now)
        causes.append([each.cause for each in routed.unserved(drift.Expected(ENI, ""), [], [TABLE], now, 0)])
        subnet["Ipv6CidrBlockAssociationSet"] = [block]
    assert causes == [[], [], [subnets.NOT_APPLIED]]


def test_an_ipv6_only_subnet_may_block_ipv4() -> None:
    closed = acls(acl("acl-1", "subnet-1"), acl("acl-2", "subnet-2").replace("allow", "deny"))
    assert scanner(ENI, DescribeNetworkAcls=closed).find() != []
    assert scanner(ENI, DescribeNetworkAcls=closed, DescribeSubnets=IPV6_ONLY).find() == []


def test_a_firewall_without_ipv6_rules_is_a_warning() -> None:
    def find(**responses: str) -> list[tuple[str, bool, bool]]:
        check = scanner(ENI, DescribeSubnets=IPV6_ONLY, **responses)
        check._path_check.ipv6_clients = lambda: ["2001:db8::/56"]
        return [(each.kind, each.cuts_off, CIDR in each.text) for each in check.find()]

    assert find() == [(kind, False, True) for kind in (drift.NETWORK_ACL, drift.NETWORK_ACL, drift.SECURITY_GROUPS)]
    rule = permission("-1", f"<ipv6Ranges><item><cidrIpv6>{CIDR}</cidrIpv6></item></ipv6Ranges>")
    both = OPEN_ACLS.replace("</cidrBlock>", "</cidrBlock><ipv6CidrBlock>::/0</ipv6CidrBlock>")
    assert find(DescribeNetworkAcls=both, DescribeSecurityGroups=groups(LET_IN, UNTRACKED, MTU, rule)) == []
