# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a command never takes the cluster of another VPC or account for the one that its settings describe."""

from __future__ import annotations

from typing import Any

from lab.account import make_subnet
from tests.support.snapshots.gateways import Gateways, Interruption, account, aws
from tests.support.snapshots.migration import DEFAULT

__all__ = ["account", "aws"]
GONE_SUBNET, GONE_TABLE = "subnet-0123456789abcdef0", "rtb-0123456789abcdef0"


class OtherVpc:
    def __init__(self, account: Gateways) -> None:
        self.ec2 = ec2 = account.ec2
        self.id = ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
        self.subnet, public_table = make_subnet(ec2, self.id, "10.9.1.0/24", "eu-west-1a")
        self.table = make_subnet(ec2, self.id, "10.9.2.0/24", "eu-west-1a")[1]
        gateway = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        ec2.attach_internet_gateway(InternetGatewayId=gateway, VpcId=self.id)
        ec2.create_route(RouteTableId=public_table, GatewayId=gateway, **DEFAULT)

    def add_cluster(self, owner: str) -> None:
        tags = {"evernat:pair": "nat", **({"evernat:owner": owner} if owner else {})}
        tagged = {"ResourceType": "network-interface", "Tags": [{"Key": key, "Value": tags[key]} for key in tags]}
        eni = self.ec2.create_network_interface(SubnetId=self.subnet, TagSpecifications=[tagged])["NetworkInterface"]
        self.ec2.create_route(RouteTableId=self.table, NetworkInterfaceId=eni["NetworkInterfaceId"], **DEFAULT)


def teardown(account: Gateways, **options: Any) -> dict[str, Any]:
    return account.run("nat_pair_removal", name="nat", **options)


def refusals(account: Gateways) -> list[str]:
    """Return the error of each command that removes or reroutes. None may write."""
    mark = account.aws.calls.mark()
    moves = [account.move(each) for each in ("bypass", "finish_bypass", "to_nat_gateways")]
    messages = [account.refusal(), *(each["msg"] for each in (account.switch(), teardown(account), *moves))]
    assert not account.aws.calls.mutating(mark)
    return messages


def test_settings_of_another_place_change_nothing(account: Gateways) -> None:
    account.build("elastic_ip")
    other = OtherVpc(account)
    account.ec2.create_tags(Resources=[other.subnet, other.table], Tags=[{"Key": "stage", "Value": "test"}])
    by_tags = {"subnet_tags": {"stage": "test"}, "route_table_tags": {"stage": "test"}}
    own = {**account.variables}
    for settings, evidence in (
        ({"subnet_id": other.subnet, "route_table_ids": [other.table]}, f"(provision_subnet_id) is in {other.id}"),
        ({"route_table_ids": [account.table, other.table]}, f"{other.table} (provision_route_table_ids) is in"),
        ({"subnet_id": "", "route_table_ids": [], **by_tags}, f"provision_subnet_tags is in {other.id}"),
        ({"subnet_id": GONE_SUBNET, "route_table_ids": [GONE_TABLE]}, "Check your AWS profile"),
    ):
        account.variables = {**own}
        account.set(**settings)
        for message in refusals(account):
            assert f"nat in eu-west-1 of account 123456789012 is in {account.vpc.vpc_id}" in message
            assert (evidence in message, "another provision_name" in message, "teardown" in message) == (
                True,
                True,
                False,
            )


def test_matching_tags_do_not_excuse_a_setting_that_matches_nothing(account: Gateways) -> None:
    """Staging's settings, with production's credentials. Both accounts tag their subnets alike."""
    account.build("elastic_ip")
    shared, staging = {"tier": "nat"}, {"stage": "staging"}
    account.ec2.create_tags(Resources=[account.subnets[0], *account.tables], Tags=[{"Key": "tier", "Value": "nat"}])
    account.set(subnet_id="", route_table_ids=[], subnet_tags=shared, route_table_tags=shared)
    own = {**account.variables}
    for name, value in (("vpc_id", "vpc-0123456789abcdef0"), ("vpc_tags", staging), ("subnet_tags", staging)):
        account.variables = {**own, f"provision_{name}": value}
        for message in refusals(account):
            assert f"provision_{name}" in message.partition("Check your AWS profile")[0]
            assert "set provision_vpc_id" in message
    account.set(vpc_id=account.vpc.vpc_id)  # the advice, for a subnet that has been deleted
    assert (teardown(account)["changed"], account.elastic_ips()) == (True, set())


def test_a_name_of_two_clusters_is_refused_until_the_user_chooses(account: Gateways) -> None:
    account.build("elastic_ip")
    other = OtherVpc(account)
    other.add_cluster("nat-1")
    before, account.variables = account.targets(), {"provision_name": "nat"}
    for message in (account.refused_move(), account.refused_move("finish_bypass"), teardown(account)["msg"]):
        assert f"-e provision_vpc_id={account.vpc.vpc_id}" in message
        assert f"{other.id} (-e evernat_owner=nat-1)" in message
    assert f"is in {other.id}" in account.refused_move(
        provision_vpc_id=account.vpc.vpc_id, bypass_route_table_ids=other.table
    )

    for choice in ({"bypass_route_table_ids": other.table}, {"evernat_owner": "nat-1"}):
        assert account.moved(**choice)["cluster"].startswith(f"Terraform cluster nat (nat-1) in {other.id}, eu-west-1")
    assert account.targets() == before
    result = account.moved(provision_vpc_id=account.vpc.vpc_id)
    assert result["cluster"] == f"cluster nat in {account.vpc.vpc_id}, eu-west-1 of account 123456789012"
    assert account.zones_in_use() == [0] * 3


def test_teardown_removes_nothing_while_another_vpc_has_the_same_tags(account: Gateways) -> None:
    account.build("elastic_ip")
    other = OtherVpc(account)
    other.add_cluster(owner="")
    assert f"resources in {other.id} have the same tag" in teardown(account)["msg"]
    assert all(account.public_addresses())


def test_teardown_continues_with_a_deleted_subnet_and_keeps_a_listed_address(account: Gateways) -> None:
    account.build("elastic_ip")
    kept = account.public_addresses()[:1]
    account.set(subnet_id=GONE_SUBNET)
    for calls in (1, 6):
        account.calls_left = calls
        try:
            teardown(account, elastic_ips=kept if calls == 1 else [])
        except Interruption:
            account.calls_left = float("inf")
        assert account.calls_left == float("inf")
    assert account.vpc.vpc_id in teardown(account)["cluster"]
    assert account.elastic_ips() == {*kept}
    account.set(route_table_ids=[GONE_TABLE])
    assert teardown(account)["searched"] == "eu-west-1 of account 123456789012"
