# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what `verify` reports about a subnet whose route table leads to the cluster, but is not listed."""

from __future__ import annotations

import pytest

from tests.support.snapshots.gateways import Gateways, account, aws

__all__ = ["account", "aws"]

CUT_OFF = "would have no internet"


def add_unlisted_table(account: Gateways, topology: str) -> str:
    account.build(topology)
    return account.add_table(NetworkInterfaceId=account.eni("nat" if topology == "floating_eni" else "nat-a"))


def warnings_of_verify(account: Gateways) -> str:
    result = account.run("nat_pair_verify")
    assert not result.get("failed"), result["msg"]
    return " ".join(result.get("warnings", ()))


def test_an_admitted_subnet_is_only_reported_as_not_failing_over(account: Gateways) -> None:
    table = add_unlisted_table(account, "elastic_ip")
    warnings = warnings_of_verify(account)
    assert CUT_OFF not in warnings
    assert f"Route table {table} sends 0.0.0.0/0 to" in warnings


@pytest.mark.parametrize("topology", ["floating_eni", pytest.param("elastic_ip", marks=pytest.mark.slow)])
def test_a_subnet_that_is_left_out_is_reported(account: Gateways, topology: str) -> None:
    account.set(client_cidrs=[zone.private_cidr for zone in account.vpc.zones])
    add_unlisted_table(account, topology)
    assert CUT_OFF in warnings_of_verify(account)


@pytest.mark.slow
def test_a_network_acl_that_blocks_an_admitted_subnet_is_a_warning(account: Gateways) -> None:
    add_unlisted_table(account, "floating_eni")
    assert warnings_of_verify(account) == ""
    ec2 = account.ec2
    (acl,) = ec2.describe_network_acls(Filters=[{"Name": "vpc-id", "Values": [account.vpc.vpc_id]}])["NetworkAcls"]
    rule = {"RuleNumber": 1, "Protocol": "-1", "RuleAction": "deny", "Egress": False, "CidrBlock": "10.0.53.0/24"}
    ec2.create_network_acl_entry(NetworkAclId=acl["NetworkAclId"], **rule)
    assert "10.0.53.0/24" in warnings_of_verify(account)
