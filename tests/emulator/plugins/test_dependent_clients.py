# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each move takes all clients: unlisted tables, other destinations, and networks behind a transit gateway."""

from __future__ import annotations

import re
import shlex

import pytest

from tests.support.snapshots.gateways import SPOKES, Gateways, account, aws

__all__ = ["account", "aws"]
PARTNER = "198.18.0.0/15"
# The topology, and the ENI to which a user routes further tables.
CLUSTERS = [("floating_eni", "nat"), pytest.param("three_zones", "nat-b", marks=pytest.mark.slow)]


def add_unlisted_routes(account: Gateways, eni: str) -> None:
    account.add_table(PARTNER, NetworkInterfaceId=eni)
    account.add_table(NetworkInterfaceId=eni)


def unlisted_targets(account: Gateways) -> list[str]:
    return [account.targets(PARTNER)[-2], account.targets()[-1]]


@pytest.mark.parametrize(("topology", "name"), CLUSTERS)
def test_unlisted_routes_leave_and_return_with_the_others(account: Gateways, topology: str, name: str) -> None:
    account.build(topology)
    eni = account.eni(name)
    add_unlisted_routes(account, eni)
    gateway = account.gateway(1)
    account.moved()
    assert unlisted_targets(account) == [gateway] * 2
    clients = account.site()["hosts"][1]["variables"]["router_client_cidrs"]
    assert {"10.0.54.0/24", "10.0.0.0/16"} & {*clients}
    account.end_bypass()
    assert unlisted_targets(account) == [eni] * 2
    assert "Nothing of the bypass" in account.moved("finish_bypass")["summary"][0]
    assert "evernat:bypass" not in str(account.ec2.describe_network_interfaces())


@pytest.mark.parametrize(("topology", "name"), CLUSTERS)
def test_unlisted_routes_keep_their_address_on_the_way_back(account: Gateways, topology: str, name: str) -> None:
    account.build(topology)
    add_unlisted_routes(account, account.eni(name))
    address = account.public_addresses()[-1]
    account.moved("to_nat_gateways")
    assert (account.public_addresses()[-1], len({*unlisted_targets(account)})) == (address, 1)


def test_finish_bypass_has_the_commands_for_routes_that_terraform_does_not_return(account: Gateways) -> None:
    account.build("floating_eni")
    eni = account.eni("nat")
    add_unlisted_routes(account, eni)
    account.moved()
    for table in account.tables[:3]:
        for destination in ({"DestinationCidrBlock": "0.0.0.0/0"}, {"DestinationIpv6CidrBlock": "64:ff9b::/96"}):
            account.ec2.replace_route(RouteTableId=table, NetworkInterfaceId=eni, **destination)
    for options in re.findall(
        r"^aws ec2 replace-route --region eu-west-1 (.*)", account.refused_move("finish_bypass"), re.M
    ):
        words = shlex.split(options)
        account.ec2.replace_route(
            **{key.title().replace("-", ""): value for key, value in zip(words[::2], words[1::2])}
        )
    account.moved("finish_bypass")
    assert (unlisted_targets(account), account.gateways()) == ([eni] * 2, {})


def test_a_table_that_is_added_during_a_bypass_does_not_end_it(account: Gateways) -> None:
    account.build("floating_eni")
    account.gateway(1)
    account.moved()
    account.add_table(NetworkInterfaceId=account.eni("nat"))
    result = account.moved("finish_bypass")
    assert (result["changed"], "stays bypassed" in result["summary"][0]) == (False, True)


def test_site_repairs_an_unlisted_route_that_verify_finds_without_its_gateway(account: Gateways) -> None:
    account.build("floating_eni")
    eni = account.eni("nat")
    add_unlisted_routes(account, eni)
    gateway = account.gateway(1)
    account.moved()
    account.delete_gateway(gateway)
    assert f"NAT gateway for {PARTNER} ({account.tables[-2]}) and" in str(account.run("nat_pair_verify"))
    account.site()
    account.switch(**account.homes)
    assert unlisted_targets(account) == [eni] * 2
    assert "is gone" not in str(account.run("nat_pair_verify"))


def test_spokes_in_a_prefix_list_are_admitted_as_the_refusal_advises(account: Gateways) -> None:
    account.gateway(0, *account.tables)
    entries = [{"Cidr": SPOKES}]
    created = account.ec2.create_managed_prefix_list(
        PrefixListName="spokes", Entries=entries, MaxEntries=1, AddressFamily="IPv4"
    )
    prefix_list = created["PrefixList"]["PrefixListId"]
    account.add_spokes(0, destination=prefix_list)
    account.describe("elastic_ip")
    account.set(replace_default_routes=True)
    assert re.fullmatch(f"{prefix_list} can use nat-.* and its ID in the second.", account.refusal())
    account.set(shared_client_cidrs=[SPOKES], ignored_cidrs=[prefix_list])
    assert SPOKES in account.site()["hosts"][0]["variables"]["router_client_cidrs"]


def test_a_cutover_does_not_forget_the_spokes(account: Gateways) -> None:
    account.gateway(0, *account.tables)
    account.add_spokes(0)
    account.describe("elastic_ip")
    account.set(replace_default_routes=True)
    for variables in ({}, {"shared_client_cidrs": ["172.16.0.0/16"]}):
        assert re.search(f"{SPOKES} can use nat-.* provision_shared_client_cidrs", account.refusal(**variables))
    assert "provision_ignored_cidrs: 172.16 is not" in account.refusal(ignored_cidrs=["172.16"])
    account.set(ignored_cidrs=[SPOKES])
    assert account.site(is_check=True)["changed"]
    account.set(ignored_cidrs=[], shared_client_cidrs=[SPOKES])
    assert SPOKES in account.site()["hosts"][0]["variables"]["router_client_cidrs"]


def test_a_second_cluster_needs_only_the_spokes_that_the_first_admits(account: Gateways) -> None:
    account.add_spokes(0, destination="10.0.0.0/8")
    account.set(shared_client_cidrs=["10.20.0.0/16"])
    account.build("floating_eni")
    account.set(name="second", replace_default_routes=True)
    assert account.refusal(shared_client_cidrs=[]).startswith("10.20.0.0/16 can use eni-")
    assert account.site(is_check=True)["changed"]


def test_a_bypass_uses_only_gateways_that_reach_the_spokes(account: Gateways) -> None:
    account.add_spokes(0)
    account.set(shared_client_cidrs=[SPOKES])
    account.build("elastic_ip")
    gateway = account.gateway(1)
    account.variables = {"provision_name": "nat"}
    for option in ({"bypass_gateway_ids": gateway}, {"bypass_subnet_ids": account.subnets[1]}):
        assert f"no route back to the clients {SPOKES}" in account.refused_move(**option)
    account.moved()
    assert account.zones_in_use() == [0] * 3
    account.add_spokes(1)
    account.moved(bypass_gateway_ids=gateway)
    assert account.targets() == [gateway] * 3


def test_teardown_lists_every_route_that_it_breaks(account: Gateways) -> None:
    account.build("elastic_ip")
    table = account.add_table("198.18.0.0/15", NetworkInterfaceId=account.eni("nat-a"))
    assert f"route 198.18.0.0/15 of {table}:" in str(account.run("nat_pair_removal", True, name="nat")["goes"])
