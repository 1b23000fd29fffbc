# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the plan refuses a filter that IPv6 or a path would widen, but no webhook's secret in clear text."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.terraform.deployment import Deployment, Expression, Network, deployment
from tests.support.terraform.tofu import Missing

ENFORCE = {"mode": "enforce", "allow": ["https://api.github.com/"]}
EXPOSED = {
    "router_egress": {"mode": "enforce", "allow": ["github.com/my-org"]},
    "monitoring_webhook": "http://hooks.example.com/",
    "monitoring_webhook_token": Expression('sensitive("word-of-the-webhook")'),
}
ROUTE = """
resource "aws_route" "ipv6_default" {{
  route_table_id              = "{table}"
  destination_ipv6_cidr_block = "::/0"
  egress_only_gateway_id      = "{gateway}"
}}
"""
HARMLESS_ROUTES = """
resource "aws_route" "to_partner" {{
  route_table_id              = "{table}"
  destination_ipv6_cidr_block = "2001:db8:5::/48"
  egress_only_gateway_id      = "{gateway}"
}}
resource "aws_route" "of_other_clients" {{
  route_table_id              = "{other_table}"
  destination_ipv6_cidr_block = "::/0"
  egress_only_gateway_id      = "{gateway}"
}}
"""


@pytest.fixture(params=["terraform", pytest.param("tofu", marks=pytest.mark.slow)])
def root(installed: None, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Deployment]:
    with deployment(tmp_path) as root:
        try:
            root.tofu = root.tofu.as_terraform() if request.param == "terraform" else root.tofu
        except Missing as why:
            pytest.skip(str(why))
        yield root


def ipv6_gateway(root: Deployment, net: Network) -> str:
    made = root.ec2.create_egress_only_internet_gateway(VpcId=net.vpc_id)
    return str(made["EgressOnlyInternetGateway"]["EgressOnlyInternetGatewayId"])


def filtered_table_ids(root: Deployment, mark: int) -> set[str]:
    """Return the values of all filters `route-table-id` since the mark."""
    return {
        value
        for call in root.aws.calls.since(mark)
        if call.params.get("Filter.1.Name") == "route-table-id"
        for name, value in call.params.items()
        if name.startswith("Filter.1.Value.")
    }


def test_the_plan_refuses_each_until_it_is_corrected(root: Deployment) -> None:
    net = root.create_network()
    target = {"EgressOnlyInternetGatewayId": ipv6_gateway(root, net)}
    for number, cidr in ((0, "::/0"), (0, "2001:db8:5::/48"), (0, "8000::/1"), (1, "2000::/3"), (2, "::/0")):
        root.ec2.create_route(RouteTableId=net.tables[number], DestinationIpv6CidrBlock=cidr, **target)
    other_nat = root.ec2.create_network_interface(SubnetId=net.public[0])["NetworkInterface"]["NetworkInterfaceId"]
    root.ec2.create_route(
        RouteTableId=net.tables[1], DestinationIpv6CidrBlock="64:ff9b::/96", NetworkInterfaceId=other_nat
    )
    root.write(nat={"zones": net.zones("ab"), "settings": EXPOSED})
    errors = root.plan().errors
    assert len(errors) == 2
    text = " ".join(errors)
    for number, cidr in ((0, "::/0"), (1, "2000::/3"), (1, "64:ff9b::/96")):
        assert f"{net.tables[number]} has a route for {cidr}" in text
    assert text.count("has a route for") == 3
    assert "allows every path" in text
    assert "word-of-the-webhook" not in text

    root.ec2.create_tags(Resources=[other_nat], Tags=[{"Key": "evernat:pair", "Value": "nat"}])  # as its own ENI has
    root.write(nat={"zones": net.zones("ab"), "settings": {"router_egress": ENFORCE}})
    [error] = root.plan().errors
    assert "64:ff9b::/96" not in error

    corrected = {"router_egress": {**ENFORCE, "ipv6": "unfiltered"}}
    root.write(nat={"zones": net.zones("ab"), "settings": {**EXPOSED, **corrected}})
    mark = root.aws.calls.mark()
    assert root.plan().errors == []
    assert {*net.tables[:2]} <= filtered_table_ids(root, mark) <= root.aws.snapshot().route_tables.keys()


@pytest.mark.slow
def test_the_route_is_deleted_as_advised_and_never_blocks_a_hand_over_or_destroy(root: Deployment) -> None:
    net = root.create_network()
    gateway = ipv6_gateway(root, net)
    cluster = {"zones": net.zones("a"), "rollout_timeout": 0}
    root.write(ROUTE.format(table=net.tables[0], gateway=gateway), nat=cluster)
    root.apply()

    root.write(nat={**cluster, "settings": {"router_egress": ENFORCE}})
    [error] = root.plan().errors
    assert "terraform apply -target=ADDRESS" in error
    root.apply("-target=aws_route.ipv6_default")
    root.apply()
    assert root.configuration()["evernat_hosts"]["vars"]["router_egress"] == ENFORCE
    assert "::/0" not in [route.cidr for route in root.aws.snapshot().route_tables[net.tables[0]].routes]

    root.ec2.create_route(
        RouteTableId=net.tables[0], DestinationIpv6CidrBlock="::/0", EgressOnlyInternetGatewayId=gateway
    )
    root.write(nat={**cluster, "settings": EXPOSED, "hand_over": True})
    assert root.plan().errors == []
    root.write(nat={**cluster, "settings": EXPOSED})
    assert len(root.plan().errors) == 2
    root.destroy()
    assert root.leftovers() == {}


@pytest.mark.slow
def test_an_apply_fails_if_it_creates_such_a_route_itself(root: Deployment) -> None:
    net = root.create_network()
    gateway = ipv6_gateway(root, net)
    default = ROUTE.format(table=net.tables[0], gateway=gateway)
    wide = ROUTE.format(table=net.tables[1], gateway=gateway).replace("::/0", "2000::/3").replace("default", "wide")
    harmless = HARMLESS_ROUTES.format(table=net.tables[1], other_table=net.tables[2], gateway=gateway)
    cluster = {"zones": net.zones("ab"), "settings": {"router_egress": ENFORCE}}
    root.write(default + wide + harmless, nat=cluster)
    error = " ".join(root.apply(codes=(1,)).partition("Error:")[2].split())
    assert f"{net.tables[0]} has a route for ::/0 and {net.tables[1]} has a route for 2000::/3, so" in error
    assert error.count("a route for") == 2
    assert "terraform apply -target=ADDRESS" in error

    root.write(harmless, nat=cluster)
    root.apply("-target=aws_route.ipv6_default", "-target=aws_route.ipv6_wide")
    assert root.plan(refresh=True).destructive() == set()
    root.apply()

    for accepted in ({**ENFORCE, "ipv6": "unfiltered"}, {"mode": "monitor"}):
        root.write(default + harmless, nat={**cluster, "settings": {"router_egress": accepted}})
        root.apply()
    root.write(default + wide + harmless, nat={**cluster, "hand_over": True})
    assert root.plan().errors == []
    root.write(default + harmless, nat=cluster)
    root.destroy()
    assert root.leftovers() == {}
