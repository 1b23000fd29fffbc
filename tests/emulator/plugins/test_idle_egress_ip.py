# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what becomes of an egress IP when its instance loses its last route table."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

import pytest

from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.migration import DEFAULT
from tests.support.snapshots.pairs import OF_SITE, own

__all__ = ["account", "aws"]

RELEASE_COMMAND = re.compile(r"`aws ec2 release-address --region eu-west-1 --allocation-id (eipalloc-\w+)`")


@pytest.fixture
def cluster(account: Gateways) -> Gateways:
    """Three instances with a route table each, managed with the operator's permissions."""
    account.set(nat64=False)
    account.limit_to("operator-policy", "bypass-policy")
    account.describe("three_zones")
    site(account)
    return account


def assign(account: Gateways, *tables: list[str] | None) -> None:
    places = zip("abc", account.subnets, tables)
    account.set(hosts=[{"name": name, "subnet_id": subnet, "route_table_ids": each} for name, subnet, each in places])


def move_last_table(account: Gateways) -> None:
    first, second, third = account.tables
    assign(account, [first, third], [second], [])


def start(account: Gateways, service: dict[str, Any], host: str, pending: Sequence[str] = ()) -> None:
    """Make a node active for an egress IP, as its agent does, unless it is active already."""
    target = {"NetworkInterfaceId": service["hosts"][host]["interface_id"]}
    private_ip = service["hosts"][host]["private_ip"]
    [address] = account.ec2.describe_addresses(AllocationIds=[service["allocation_id"]])["Addresses"]
    if address.get("PrivateIpAddress") == private_ip:
        return
    account.ec2.associate_address(
        AllocationId=service["allocation_id"], PrivateIpAddress=private_ip, AllowReassociation=True, **target
    )
    routed = [table for table, current in zip(account.tables, account.targets()) if current]
    for table in service["route_table_ids"]:
        if table in routed and table not in pending:
            account.ec2.replace_route(RouteTableId=table, **DEFAULT, **target)


def site(account: Gateways, is_check: bool = False) -> dict[str, Any]:
    """Run both stages of the playbook, and return their steps and warnings together."""
    created = account.run("nat_pair", is_check, routes="without", **OF_SITE)
    assert not created.get("failed"), created["msg"]
    services = created["hosts"][0]["variables"]["cluster_services"]
    for service in services if not is_check else ():
        if service["allocation_id"] not in created["cutover"]:
            start(account, service, service["home"], created["cutover"])
    account.services = {each["name"]: each for each in services}
    homes = {each["name"]: each["home"] for each in services}
    routed = account.run("nat_pair", is_check, routes="only", active_nodes=homes)
    assert not routed.get("failed"), routed["msg"]
    return {key: [*created[key], *routed[key]] for key in ("steps", "warnings", "impact")}


def egress_ip(account: Gateways, name: str) -> dict[str, Any]:
    return own(account, "describe_addresses", "Addresses", name)


def offered_for_release(result: dict[str, Any]) -> list[str]:
    return RELEASE_COMMAND.findall(" ".join(result["warnings"]))


@pytest.mark.parametrize("edit", ["moved", "blank", "moved after a failover"])
def test_the_address_is_kept_and_disassociated(cluster: Gateways, edit: str) -> None:
    address = egress_ip(cluster, "nat-c")
    first, second, _third = cluster.tables
    if edit == "moved after a failover":
        start(cluster, cluster.services["nat-c"], "nat-a")
    if edit == "blank":
        assign(cluster, [first], [second], None)
    else:
        move_last_table(cluster)
    result = site(cluster)
    assert cluster.holder(address) == "free"
    assert egress_ip(cluster, "nat-c")["Tags"] == address["Tags"]
    assert offered_for_release(result) == [address["AllocationId"]]
    assert address["AllocationId"] not in cluster.policy()
    assert site(cluster)["steps"] == []
    assert cluster.problems() == ""


def test_the_preview_announces_it(cluster: Gateways) -> None:
    address = egress_ip(cluster, "nat-c")
    move_last_table(cluster)
    mark = cluster.aws.calls.mark()
    preview = site(cluster, is_check=True)
    assert not cluster.aws.calls.mutating(mark)
    assert offered_for_release(preview) == [address["AllocationId"]]
    assert "released" not in " ".join(preview["impact"])
    assert preview["steps"] == site(cluster)["steps"]


def test_the_neighbor_can_fail_over_to_the_instance(cluster: Gateways) -> None:
    first, second, third = cluster.tables
    assign(cluster, [], [second, first], [third])
    site(cluster)
    neighbor = egress_ip(cluster, "nat-c")
    cluster.ec2.disassociate_address(AssociationId=neighbor["AssociationId"])
    standby = cluster.services["nat-c"]["hosts"]["nat-a"]
    slot = {"NetworkInterfaceId": standby["interface_id"], "PrivateIpAddress": standby["private_ip"]}
    cluster.ec2.associate_address(AllocationId=neighbor["AllocationId"], AllowReassociation=False, **slot)
    assert cluster.holder(neighbor) == cluster.eni("nat-a")


def test_putting_the_table_back_gives_the_same_address(cluster: Gateways) -> None:
    before = cluster.public_addresses()
    move_last_table(cluster)
    site(cluster)
    cluster.aws.settings.elastic_ip_quota = len(cluster.elastic_ips())
    cluster.describe("three_zones")
    assert offered_for_release(site(cluster)) == []
    assert cluster.public_addresses() == before
    assert egress_ip(cluster, "nat-c")["AllocationId"] in cluster.policy()


def test_the_printed_command_releases_it(cluster: Gateways) -> None:
    address = egress_ip(cluster, "nat-c")
    move_last_table(cluster)
    [allocation_id] = offered_for_release(site(cluster))
    cluster.client("ec2").release_address(AllocationId=allocation_id)
    assert cluster.holder(address) == "released"
    result = site(cluster)
    assert (result["steps"], offered_for_release(result)) == ([], [])


@pytest.mark.slow
def test_it_may_be_used_elsewhere(cluster: Gateways) -> None:
    address = egress_ip(cluster, "nat-c")
    move_last_table(cluster)
    site(cluster)
    other = cluster.ec2.create_network_interface(SubnetId=cluster.subnets[0])["NetworkInterface"]["NetworkInterfaceId"]
    cluster.ec2.associate_address(AllocationId=address["AllocationId"], NetworkInterfaceId=other)
    result = site(cluster)
    assert (result["steps"], offered_for_release(result)) == ([], [])
    assert cluster.holder(address) == other


@pytest.mark.slow
def test_teardown_releases_it_after_a_move_to_nat_gateways(cluster: Gateways) -> None:
    address = egress_ip(cluster, "nat-c")
    move_last_table(cluster)
    site(cluster)
    in_use = cluster.public_addresses()
    cluster.moved("to_nat_gateways")
    assert cluster.holder(address) == "free"
    result = cluster.run("nat_pair_removal", name="nat", elastic_ips=[])
    assert not result.get("failed"), result["msg"]
    assert cluster.elastic_ips() == {*in_use}
    assert cluster.public_addresses() == in_use


def test_only_the_deletion_of_the_entry_releases_it(cluster: Gateways) -> None:
    address = egress_ip(cluster, "nat-c")
    first, second, third = cluster.tables
    cluster.ec2.disassociate_address(AssociationId=address["AssociationId"])  # the node is drained
    cluster.variables["provision_hosts"][-1]["state"] = "absent"
    cluster.site()
    move_last_table(cluster)
    cluster.variables["provision_hosts"][-1]["state"] = "absent"
    assert offered_for_release(site(cluster)) == [address["AllocationId"]]
    assign(cluster, [first, third], [second])
    site(cluster)
    assert cluster.holder(address) == "released"


def test_an_instance_that_never_had_a_table_gets_no_address_and_no_position(account: Gateways) -> None:
    first, second, third = account.tables
    users = [account.ec2.allocate_address() for _each in range(2)]
    account.set(nat64=False, elastic_ips=[each["PublicIp"] for each in users])
    assign(account, [first, second], [], [third])
    assert offered_for_release(site(account)) == []
    assert [account.holder(each) for each in users] == [account.eni("nat-a"), account.eni("nat-c")]
    assert len(account.elastic_ips()) == len(users) + len("abc")  # each instance has one for its own traffic


def test_a_listed_address_does_not_slip_into_the_next_position(cluster: Gateways) -> None:
    first, second, third = cluster.tables
    listed, kept, last = (egress_ip(cluster, f"nat-{name}") for name in "abc")
    cluster.set(elastic_ips=[listed["PublicIp"]])
    site(cluster)
    assign(cluster, [], [second, first], [third])
    assert f"with {kept['PublicIp']} in position 1" in cluster.refusal()
    cluster.set(elastic_ips=[kept["PublicIp"], last["PublicIp"]])
    site(cluster)
    assert cluster.public_addresses() == [kept["PublicIp"], kept["PublicIp"], last["PublicIp"]]
    assert cluster.holder(listed) == "free"


def test_a_listed_address_does_not_replace_the_kept_one(cluster: Gateways) -> None:
    first, second, third = cluster.tables
    before = cluster.public_addresses()
    assign(cluster, [], [second, first], [third])
    site(cluster)
    cluster.set(elastic_ips=before[1:])
    site(cluster)
    cluster.describe("three_zones")
    assert f"with {before[0]} in position 1" in cluster.refusal()
    cluster.set(elastic_ips=before)
    site(cluster)
    assert cluster.public_addresses() == before


def test_a_list_in_the_wrong_order_is_still_refused(cluster: Gateways) -> None:
    first, second, third = cluster.public_addresses()
    assert f"{second} is the egress IP of nat-b" in cluster.refusal(elastic_ips=[second, first, third])


@pytest.mark.slow
def test_a_new_address_still_replaces_one_beside_a_standby(cluster: Gateways) -> None:
    replaced, new = egress_ip(cluster, "nat-a"), cluster.ec2.allocate_address()
    move_last_table(cluster)
    site(cluster)
    cluster.set(elastic_ips=[new["PublicIp"]])
    site(cluster)
    assert (cluster.holder(new), cluster.holder(replaced)) == (cluster.eni("nat-a"), "released")


@pytest.mark.slow
def test_two_instances_can_change_to_the_single_az_settings(account: Gateways) -> None:
    account.set(nat64=False)
    first, second = account.tables[:2]
    account.subnets = [account.subnets[0]] * 2
    assign(account, [first], [second])
    site(account)
    address = egress_ip(account, "nat-b")
    single_az = {"subnet_id": account.subnets[0], "route_table_ids": [first, second], "failover": "elastic_ip"}
    single_az["hosts"] = [{"name": "a"}, {"name": "b"}]
    assert f"nat-b has the egress IP {address['PublicIp']}" in account.refusal(**single_az)
    assign(account, [first, second], [])
    site(account)
    account.set(**single_az)
    assert offered_for_release(account.site()) == [address["AllocationId"]]
    assert account.holder(address) == "free"
