# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how `site` moves Elastic IPs, routes and clients to a cluster, by running its actions against the emulator."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from lab.account import PRIVATE_CIDR
from lab.aws import Aws, AwsSettings
from tests.support.snapshots.migration import DEFAULT, Migration
from tests.support.snapshots.pairs import further_clients, own
from tests.support.snapshots.single_az import NETWORK, clients

METHODS = pytest.mark.parametrize("failover", ["elastic_ip", "floating_eni"])


@pytest.fixture(scope="module")
def aws() -> Iterator[Aws]:
    with Aws(AwsSettings(unseen=(), elastic_ip_quota=10)) as emulator:
        yield emulator


@pytest.fixture
def account(aws: Aws, monkeypatch: pytest.MonkeyPatch) -> Migration:
    created = Migration(aws, monkeypatch)
    created.begin()
    created.set(put_routes=False)
    return created


@METHODS
def test_address_and_route_leave_a_nat_instance_together_and_last(account: Migration, failover: str) -> None:
    address = account.nat_instance()
    before = account.holder(address), account.target()
    account.set(failover=failover, elastic_ips=[address["PublicIp"]], replace_default_routes=True)
    assert len(account.run("nat_pair", True, routes="only")["steps"]) == 2
    assert account.site()["cutover"] == [address["AllocationId"], account.table]
    account.fails, account.fails_dry_run = "replace_route", True
    assert "ec2:ReplaceRoute" in account.switch(a="b")["msg"]
    assert (account.holder(address), account.target()) == before
    account.fails_dry_run = False
    assert account.switch(a="b")["failed"]
    account.fails = ""
    assert account.site()["cutover"] == [account.table]
    account.switch(a="b")
    assert account.holder(address) == account.target() == account.eni("nat-b" if failover == "elastic_ip" else "nat")
    account.assert_converged()


def test_an_address_that_others_need_is_refused(account: Migration) -> None:
    account.set(elastic_ips=[account.nat_instance()["PublicIp"]])
    assert "=true to move it" in account.refusal()
    account.set(replace_default_routes=True)
    other = further_clients(account, account.vpc.vpc_id, "10.0.9.0/24")
    assert "Disassociate it there first" in account.refusal(route_table_ids=[other])
    account.ec2.create_route(RouteTableId=other, NetworkInterfaceId=account.target(), **DEFAULT)
    assert f"would cut off the clients of {other}" in account.refusal()
    assert f"would cut off the clients of {other}" in account.switch()["msg"]


@METHODS
def test_the_old_cluster_loses_access_until_a_rollback(account: Migration, failover: str) -> None:
    account.variables["cluster_repair_drift"] = ["route", "elastic_ip"]
    address, policy = account.deploy(failover), account.policy()
    account.set(name="nat-2", failover="elastic_ip", elastic_ips=[address["PublicIp"]], replace_default_routes=True)
    account.site()
    assert account.policy() == policy
    assert account.switch(a="a")["warnings"] == []
    assert account.holder(address) == account.target() == account.eni("nat-2-a")
    for each in (address["AllocationId"], account.table):
        assert each in policy
        assert each not in account.policy()
    account.set(name="nat", failover=failover)
    assert "run teardown for nat" in account.refusal(replace_default_routes=False)
    account.site()
    account.fails = "put_role_policy"
    assert "Remove that cluster now" in account.switch(a="a")["warnings"][0]
    assert account.policy() == policy
    assert not account.run("nat_pair_removal", name="nat-2").get("failed")
    assert account.holder(address) == account.target() == address["NetworkInterfaceId"]


@METHODS
def test_a_replaced_address_stays_usable_until_the_switch(account: Migration, failover: str) -> None:
    account.variables["cluster_repair_drift"] = ["elastic_ip"]
    old = account.deploy(failover)
    for fate in ("released", "free"):
        new = account.ec2.allocate_address()
        account.set(elastic_ips=[new["AllocationId"]])
        assert account.site()["cutover"] == [new["AllocationId"]]
        assert account.holder(old) == account.target()
        assert all(each["AllocationId"] in account.policy() for each in (old, new))
        account.switch()
        assert (account.holder(old), account.holder(new)) == (fate, account.target())
        account.assert_converged()
        old = new


def test_a_failover_during_the_change_leaves_no_address_on_the_standby(account: Migration) -> None:
    old, new = account.deploy("elastic_ip"), account.ec2.allocate_address()
    account.limit_to("operator-policy")
    for each in (old, new):
        account.set(elastic_ips=[each["PublicIp"]])
        account.site()
    account.ec2.associate_address(AllocationId=new["AllocationId"], NetworkInterfaceId=account.eni("nat-b"))
    account.switch(a="b")
    assert (account.holder(old), account.holder(new)) == ("free", account.eni("nat-b"))


def test_other_zones_leave_the_old_nat_before_its_address_does(account: Migration) -> None:
    address, (first, second) = account.nat_instance(), account.zones(2)
    account.ec2.create_route(RouteTableId=second, NetworkInterfaceId=account.target(), **DEFAULT)
    account.set(elastic_ips=[address["PublicIp"]], replace_default_routes=True)
    account.site()
    steps = account.switch(a="a", b="b")["steps"]
    assert all(name in step for name, step in zip((second, address["PublicIp"], first), steps, strict=True))
    other = account.ec2.allocate_address()["PublicIp"]
    assert "List it in position 1" in account.refusal(elastic_ips=[other, address["PublicIp"]])
    assert "more than once" in account.refusal(elastic_ips=[address["AllocationId"], address["PublicIp"]])


def test_a_table_keeps_nat_while_it_is_unlisted_or_changes_zones(account: Migration) -> None:
    (a, b, c), cidr = account.zones(3), "10.0.99.0/24"
    extra, homes = further_clients(account, account.vpc.vpc_id, cidr), {"a": "a", "b": "b", "c": "c"}
    account.assign([a, extra], [b], [c])
    account.site()
    account.switch(**homes)
    account.assign([a], [b], [c])
    assert account.site()["hosts"][0]["variables"]["cluster_services"][0]["client_cidrs"] == [PRIVATE_CIDR, cidr]
    assert "does not fail over" in " ".join(account.run("nat_pair_verify", must_be_sound=False)["warnings"])
    account.assign([a], [b, extra], [c])
    account.switch(**homes)
    assert account.target(extra) == account.eni("nat-b")
    account.assign([a], [b], [c])
    account.ec2.delete_route(RouteTableId=extra, **DEFAULT)
    assert cidr not in clients(account.site())


def test_one_egress_ip_admits_the_vpc_in_either_notation(account: Migration) -> None:
    account.deploy("elastic_ip")
    single = clients(account.site())
    account.assign([account.table], [])
    assert clients(account.site()) == single
    assert account.problems() == ""


@pytest.mark.parametrize("zones", [1, 2])
def test_shared_clients_are_added_to_every_egress_ip(account: Migration, zones: int) -> None:
    spokes = ["172.16.0.0/16", "172.17.0.0/16"]
    account.set(failover="elastic_ip", shared_client_cidrs=spokes)
    if zones > 1:
        account.zones(zones)
    assert "provision_shared_client_cidrs" in account.refusal(shared_client_cidrs=["172.16.0.0/33"])
    assert spokes[0] in account.refusal()  # no return route
    gateway = account.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]
    public = own(account, "describe_route_tables", "RouteTables", "public")["RouteTableId"]
    account.ec2.create_route(RouteTableId=public, DestinationCidrBlock="172.16.0.0/12", TransitGatewayId=gateway)
    services = account.site()["hosts"][0]["variables"]["cluster_services"]
    assert [each["client_cidrs"][-2:] for each in services] == [spokes] * zones
    assert services[0]["client_cidrs"][0] == PRIVATE_CIDR
    assert "security group" not in account.problems()


def test_a_dedicated_vpc_survives_teardown_without_its_tags(account: Migration) -> None:
    account.set(subnet_id="", route_table_ids=[], network=NETWORK)
    account.deploy("floating_eni")
    kinds = {"Name": "resource-type", "Values": ["vpc", "subnet", "route-table", "internet-gateway"]}
    tags = account.ec2.describe_tags(Filters=[kinds, {"Name": "key", "Values": ["evernat:pair"]}])["Tags"]
    account.ec2.delete_tags(Resources=[each["ResourceId"] for each in tags], Tags=[{"Key": "evernat:pair"}])
    assert not account.run("nat_pair_removal", name="nat").get("failed")
    assert own(account, "describe_subnets", "Subnets", "nat-public")


@pytest.mark.parametrize("slip", ["{}/32", "-{}", "{}1", "eipalloc-0123456789abcdef0"])
def test_teardown_releases_no_egress_ip_while_an_entry_matches_nothing(account: Migration, slip: str) -> None:
    address = account.deploy("elastic_ip")
    entry, mark = slip.format(address["PublicIp"]), account.aws.calls.mark()
    message = account.run("nat_pair_removal", name="nat", elastic_ips=[entry])["msg"]
    assert f"provision_elastic_ips has {entry}," in message
    assert not account.aws.calls.mutating(mark)
    assert not account.run("nat_pair_removal", name="nat", elastic_ips=[entry, address["PublicIp"]]).get("failed")
    assert account.holder(address) == "free"
    assert "  says nat: 1/" in account.text()
    assert account.run("nat_pair_removal", name="nat")["searched"] == "eu-west-1 of account 123456789012"


def test_the_verification_of_a_new_cluster_waits_until_ec2_shows_its_routes(account, aws, monkeypatch):
    account.set(failover="floating_eni")
    created = account.site()
    instance = created["hosts"][0]["variables"]["evernat_instance_id"]
    interface = created["hosts"][0]["variables"]["cluster_eni_id"]
    account.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=instance, DeviceIndex=1)
    monkeypatch.setattr(aws.settings, "stale_reads", 2.0)
    assert "0.0.0.0/0" in account.run("nat_pair_verify")["msg"]  # the emulator delays only requests that it has seen

    account.run("nat_pair", routes="only")

    assert account.run("nat_pair_verify", follows_change=True)["troubles"] == []
