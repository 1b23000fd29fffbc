# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the AWS resources of the input `nat64` in each topology, without booting instances. The tests run in order."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import security_groups

from lab import ROOT
from tests.support.terraform.deployment import Deployment, Network, deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
PREFIX, VPC_BLOCK = "64:ff9b::/96", "2001:db8:1::/56"


def write(root: Deployment, net: Network, nat64: bool | None, extra: str = "") -> None:
    clusters = {
        "single": {"zones": {"a": net.zone(2)}, "failover": "elastic_ip"},
        "floating": {"subnet_ids": net.public[:1], "route_table_ids": net.tables[3:], "untracked_flows": False},
        "multi": net.lists(2),
    }
    root.write(extra, **{label: {**each, "rollout_timeout": 0, "nat64": nat64} for label, each in clusters.items()})


def nat64_routes(root: Deployment) -> dict[str, str]:
    tables = root.aws.snapshot().route_tables.values()
    return {table.id: route.target_id for table in tables for route in table.routes if route.cidr == PREFIX}


def ipv6_rules(root: Deployment, label: str, key: str) -> set[tuple[Any, ...]]:
    group_id = root.state(label)["aws_security_group.nat"]["id"]
    [group] = root.ec2.describe_security_groups(GroupIds=[group_id])["SecurityGroups"]
    return {
        (rule["IpProtocol"], rule.get("ToPort") or None, each["CidrIpv6"])
        for rule in group[key]
        for each in rule["Ipv6Ranges"]
    }


def address_count(root: Deployment) -> int:
    return sum(len(each.ipv6_addresses) for each in root.aws.snapshot().interfaces.values())


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Deployment]:
    with deployment(tmp_path_factory.mktemp("nat64"), elastic_ip_quota=50) as root:
        shutil.copy(ROOT / "terraform/nat64_warnings.tofu", root.tofu.folder.parent / "terraform")
        yield root


@pytest.fixture(scope="module")
def net(root: Deployment) -> Network:
    return root.create_network()


def test_subnets_without_ipv6_are_refused(root: Deployment, net: Network) -> None:
    write(root, net, True)
    errors = root.plan().errors
    assert ["has no IPv6 CIDR block" in each for each in errors] == [True] * 4, errors


def test_only_an_ipv6_only_subnet_without_dns64_gets_a_warning(root: Deployment, net: Network) -> None:
    root.ec2.associate_vpc_cidr_block(VpcId=net.vpc_id, AmazonProvidedIpv6CidrBlock=True)
    for number, subnet in enumerate([*net.public, *net.private[:2]], 1):
        root.ec2.associate_subnet_cidr_block(SubnetId=subnet, Ipv6CidrBlock=f"2001:db8:1:{number}::/64")
    root.ec2.modify_subnet_attribute(SubnetId=net.private[0], EnableDns64={"Value": True})
    block = {"VpcId": net.vpc_id, "Ipv6CidrBlock": "2001:db8:1:20::/64", "Ipv6Native": True}
    ipv6_only = root.ec2.create_subnet(**block)["Subnet"]["SubnetId"]
    association = root.ec2.associate_route_table(SubnetId=ipv6_only, RouteTableId=net.tables[0])["AssociationId"]
    [warning] = root.plan().warnings
    assert f"DNS64 is disabled in {ipv6_only}, so" in warning
    root.ec2.disassociate_route_table(AssociationId=association)
    root.ec2.delete_subnet(SubnetId=ipv6_only)


def test_new_clusters_get_addresses_routes_and_the_rules_of_site(root: Deployment, net: Network) -> None:
    root.apply()
    assert (nat64_routes(root), address_count(root)) == (root.routes(), 5)
    for label, untracked in (("single", True), ("floating", False)):
        assert root.configuration(label)["evernat_hosts"]["vars"]["cluster_nat64"] is True
        inbound = security_groups.nat64_rules({"untracked_flows": untracked, "rules_per_group": 60}, [VPC_BLOCK])
        for key, rules in (("IpPermissions", inbound), ("IpPermissionsEgress", [security_groups.NAT64_EGRESS_RULE])):
            assert ipv6_rules(root, label, key) == {(each.protocol, each.last, *each.sources) for each in rules}


def test_a_failover_leaves_the_plan_empty(root: Deployment, net: Network) -> None:
    root.activate("nat-a", on="nat-b", label="single")
    standby = root.interface("nat-b", "single").id
    root.ec2.replace_route(RouteTableId=net.tables[2], DestinationIpv6CidrBlock=PREFIX, NetworkInterfaceId=standby)
    plan = root.plan(refresh=True)
    assert (plan.errors, plan.actions) == ([], {})


def apply_without_touching_ipv4(root: Deployment) -> None:
    before, mark = root.routes(), root.aws.calls.mark()
    root.apply()
    calls = [each for each in root.aws.calls.mutating(mark) if each.service != "s3"]
    assert [each for each in calls if "Ipv6" not in str(each.params) or ".IpRanges." in str(each.params)] == []
    assert root.routes() == before


def test_disabling_removes_everything(root: Deployment, net: Network) -> None:
    write(root, net, False)
    apply_without_touching_ipv4(root)
    assert (nat64_routes(root), address_count(root)) == ({}, 0)
    assert ipv6_rules(root, "single", "IpPermissions") == ipv6_rules(root, "single", "IpPermissionsEgress") == set()
    assert "nat64" not in str(root.configuration("single"))


def test_enabling_can_take_over_the_route_of_a_nat_gateway(root: Deployment, net: Network) -> None:
    created = root.ec2.create_nat_gateway(SubnetId=net.public[0], ConnectivityType="private")
    route = f"""
        resource "aws_route" "old" {{
          route_table_id              = "{net.tables[0]}"
          destination_ipv6_cidr_block = "{PREFIX}"
          nat_gateway_id              = "{created["NatGateway"]["NatGatewayId"]}"
        }}"""
    write(root, net, None, route)
    assert "1 added, 0 changed, 0 destroyed" in root.apply()
    write(root, net, True, 'moved {\n from = aws_route.old\n to = module.multi.aws_route.nat64["0"]\n}')
    apply_without_touching_ipv4(root)
    assert (nat64_routes(root), address_count(root)) == (root.routes(), 5)


def test_destroy_removes_the_routes_and_addresses(root: Deployment) -> None:
    root.tofu.destroy()
    assert (nat64_routes(root), address_count(root)) == ({}, 0)
