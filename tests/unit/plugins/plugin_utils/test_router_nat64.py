# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the NAT64 settings and transit addresses. tests/support/netns/nat64_cases.py sends packets."""

from __future__ import annotations

from ipaddress import IPv6Network
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils import _router_nat64 as nat64
from ansible_collections.evernat.aws.plugins.plugin_utils._egress import plan as egress
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.settings import MAX_CLIENTS
from ansible_collections.evernat.aws.plugins.plugin_utils._router_plan import plan
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.nat64 import problems

from tests.support.plugins.router_variables import SHARED, in_ring

GROUPS = {
    "all": {"clients": ["0.0.0.0/0"]},
    "ci": {"clients": ["2001:db8::/64"]},
    "vpc": {"clients": ["2001:db8::/56", "10.0.2.0/24"]},
}


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"client_ipv6_cidrs": ["10.0.2.0/24"]}, "router_client_ipv6_cidrs: 10.0.2.0/24 is not an IPv6 CIDR"),
        ({"client_ipv6_cidrs": ["2001:db8::"]}, "is not an IPv6 CIDR"),
        ({"services": [{"client_ipv6_cidrs": ["2001:db8::1/64"]}]}, "Use 2001:db8::/64"),
        ({"nat64": True, "services": [{"mark": 70}, {"mark": 86}]}, "the marks [70, 86]"),
    ],
)
def test_invalid_settings(settings: dict[str, Any], message: str) -> None:
    assert [message in each.text for each in problems(settings)] == [True]


def test_the_settings_have_no_effect_while_nat64_is_off() -> None:
    settings = {**SHARED, "nat64": False, "client_ipv6_cidrs": ["2001:db8::/64"]}
    assert plan(settings) == plan(SHARED)
    assert plan({**settings, "nat64": True})["digests"] != plan(SHARED)["digests"]


def test_all_nodes_derive_the_same_addresses_and_revision() -> None:
    nodes = [
        plan({**in_ring(f"nat-{name}"), "nat64": True, "eni_mac": SHARED["eni_mac"]})["assigned"] for name in "abc"
    ]
    blocks = {(service["mark"], service["transit"]) for services in nodes for service in services}
    assert blocks == {(70, "0.176.0.0/13"), (71, "0.184.0.0/13"), (72, "0.192.0.0/13")}
    plans = [egress.plan({"mode": "enforce", "groups": GROUPS}, services) for services in (*nodes, [])]
    assert len({each["policy"]["revision"] for each in plans}) == 1


def test_the_largest_list_gets_distinct_pools() -> None:
    numbers = nat64.pool_numbers([*IPv6Network("2001:db8::/54").subnets(10)][:MAX_CLIENTS])
    assert len({*numbers.values()} & {*range(1, nat64.POOLS)}) == MAX_CLIENTS


def test_a_group_has_the_pools_of_the_networks_inside_its_own() -> None:
    """The numbers must not change, because they are part of replicated connections."""
    found = egress.plan({"mode": "enforce", "groups": GROUPS}, plan({**SHARED, "nat64": True})["services"])
    everyone, ci, vpc = found["policy"]["lists"][1:]
    assert everyone["clients"].count("0.0.0.0/9") == 1
    assert ci["clients"] == ["0.131.96.0/25", "0.131.96.128/25"]
    assert vpc["clients"] == ["10.0.2.0/24", "0.131.96.0/24", "0.128.113.0/25", "0.128.113.128/25"]
    assert vpc["configured_clients"] == ["10.0.2.0/24", "2001:db8::/56"]
    assert [cidr for cidr, _pool in found["pools"]["0.128.0.0/13"]] == ["2001:db8::/64", "2001:db8::/56"]


def test_an_ipv6_group_has_no_rules_without_nat64() -> None:
    found = egress.plan({"mode": "enforce", "groups": GROUPS}, plan(SHARED)["services"])
    assert [each["clients"] for each in found["lists"][1:]] == [["0.0.0.0/0"], ["10.0.2.0/24"]]


def test_the_link_local_address() -> None:
    assert nat64.link_local("02:57:76:C9:bd:8c") == "fe80::57:76ff:fec9:bd8c"
