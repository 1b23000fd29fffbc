# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the preview of `site` lists the changes of the run, and what the clients will notice."""

from __future__ import annotations

import re
import time

import pytest
from ansible_collections.evernat.aws.plugins.action.nat_host_ready import may_run_user_data

from tests.support.snapshots.gateways import TOPOLOGIES, Gateways, Interruption, account, aws
from tests.support.snapshots.pairs import instance

__all__ = ["account", "aws"]


def preview_and_run(account: Gateways, is_new: bool = True) -> str:
    """Compare the steps of the preview with those of the run. Return the preview's summary."""
    first, routes = account.site(is_check=True), account.run("nat_pair", True, routes="only")
    result = account.site()
    if is_new:
        account.start_nodes()
    switched = account.switch(**account.homes)
    assert not switched.get("failed"), switched["msg"]

    def without_new_ids(steps: list[str]) -> list[str]:
        return [re.sub(r"(associate the Elastic IP) \S+", r"\1", each) for each in steps]

    assert without_new_ids(first["steps"] + routes["steps"]) == without_new_ids(result["steps"] + switched["steps"])
    return " ".join(routes["impact"])


@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_a_migration_from_a_gateway(account: Gateways, topology: str) -> None:
    gateway = account.gateway(0, *account.tables[:2])
    old = account.public_addresses()[0]
    account.describe(topology)
    assert "changes the clients' public address" in account.refusal()
    account.set(replace_default_routes=True)
    steps = account.run("nat_pair", True, routes="only")["steps"]
    assert f"0.0.0.0/0 of {account.tables[0]} from {gateway}" in steps[0]
    impact = preview_and_run(account)
    for table in account.tables[:2]:
        assert f"{table} leave {gateway}, and their public address changes from {old} to a new Elastic IP" in impact
    assert f"{account.tables[2]} get internet access" in impact
    assert preview_and_run(account, is_new=False) == "The clients keep their routes and their public addresses."


@pytest.mark.parametrize("topology", ["elastic_ip", "three_zones"])
def test_the_nodes_leave_the_first_routes_to_site(account: Gateways, topology: str) -> None:
    account.describe(topology)
    assert account.site()["cutover"] == account.tables
    account.start_nodes()
    account.switch(**account.homes)
    assert account.site()["cutover"] == []


@pytest.mark.parametrize("topology", ["elastic_ip", "floating_eni"])
def test_another_egress_ip_and_the_end_of_nat64(account: Gateways, topology: str) -> None:
    account.build(topology)
    old, new = account.public_addresses()[0], account.ec2.allocate_address()["PublicIp"]
    account.set(elastic_ips=[new], nat64=False)
    impact = preview_and_run(account, is_new=False)
    for text in (f"changes from {old} to {new}", f"{old} is released, permanently", "lose their access to IPv4"):
        assert text in impact


@pytest.mark.parametrize("topology", ["standby_elsewhere", "floating_eni"])
def test_site_deletes_the_only_gateway_last(account: Gateways, topology: str) -> None:
    gateway = account.gateway(0, *account.tables)
    addresses = account.public_addresses()
    account.describe(topology)
    account.set(elastic_ips=addresses[:1], replace_default_routes=True)
    assert f"That is the NAT gateway {gateway}" in account.refusal()
    account.set(delete_nat_gateway=True)
    assert f"would cut off 0.0.0.0/0 ({account.tables[2]})" in account.refusal(route_table_ids=account.tables[:2])
    account.fails, account.fails_dry_run = "delete_nat_gateway", True
    assert "ec2:DeleteNatGateway" in account.refusal()
    account.fails = ""
    impact = preview_and_run(account)
    assert f"keep the public address {addresses[0]}" in impact
    assert "no NAT until AWS has freed" in impact
    assert (account.public_addresses(), account.gateways()) == (addresses, {})


def test_a_run_that_ended_after_the_gateways_deletion_can_be_repeated(account: Gateways) -> None:
    account.gateway(0, *account.tables)
    addresses = account.public_addresses()
    account.describe("elastic_ip")
    account.set(elastic_ips=addresses[:1], replace_default_routes=True, delete_nat_gateway=True)
    account.site()
    account.calls_left = 1
    with pytest.raises(Interruption):
        account.switch(a="a")
    account.calls_left = float("inf")
    account.wait_for_gateways()
    result = account.site()
    assert (result["cutover"], result["warnings"]) == (account.tables, [])
    account.switch(a="a")
    assert account.public_addresses() == addresses


def test_tables_in_the_wrong_az_get_a_warning(account: Gateways) -> None:
    account.describe("three_zones")
    assert account.site(is_check=True)["warnings"] == []
    first, second, _third = account.variables["provision_hosts"]
    first["route_table_ids"], second["route_table_ids"] = second["route_table_ids"], first["route_table_ids"]
    warnings = account.site(is_check=True)["warnings"]
    assert [each.rpartition(" ")[2] for each in warnings] == ["nat-b.", "nat-a."]
    first["route_table_ids"], second["route_table_ids"] = account.tables[:2], []  # nat-b is only a standby
    assert account.site(is_check=True)["warnings"] == []


def test_a_quota_error_has_the_command_for_an_increase(account: Gateways) -> None:
    account.gateway()
    account.describe("three_zones")
    account.aws.settings.elastic_ip_quota = 5
    assert "--region eu-west-1 --service-code ec2 --quota-code L-0263D0A3 --desired-value 7`" in account.refusal()


def test_every_node_serves_a_table_that_changes_its_egress_ip_until_its_route_has_moved(account: Gateways) -> None:
    def servers(result, key: str) -> list[str]:
        """Return the egress IPs that have the last AZ's first client network."""
        services = result["hosts"][0]["variables"]["cluster_services"]
        return [each["name"] for each in services if networks[key] in each[key]]

    account.build("three_zones")
    before = account.site()
    assert before["moving_route_table_ids"] == []
    last = before["hosts"][0]["variables"]["cluster_services"][2]
    networks = {key: last[key][0] for key in ("client_cidrs", "client_ipv6_cidrs")}
    first, second, third = account.variables["provision_hosts"]
    exchanged = [{**second, "route_table_ids": account.tables[2:]}, {**third, "route_table_ids": account.tables[1:2]}]
    account.set(hosts=[first, *exchanged])
    during, after = account.site(), account.switch(**account.homes)
    assert during["moving_route_table_ids"] == [account.tables[2], account.tables[1]]
    for key in networks:
        assert (servers(during, key), servers(after, key)) == (["nat-a", "nat-b", "nat-c"], ["nat-b"])


@pytest.mark.parametrize("topology", ["elastic_ip", "floating_eni"])
def test_a_preview_does_not_connect_to_a_stopped_instance(account: Gateways, topology: str) -> None:
    account.set(replace_hosts=True)  # so that a stopped instance keeps its address
    account.build(topology)
    account.ec2.stop_instances(InstanceIds=[instance(account, "nat-b")])

    def is_marked(result: dict) -> dict[str, bool]:
        return {host["name"]: "__provision_is_stopped" in host["variables"] for host in result["hosts"]}

    preview = account.site(is_check=True)
    assert "start nat-b, which is stopped" in preview["steps"]
    assert is_marked(preview) == {"nat-a": False}
    assert sum(text.startswith("nat-b is stopped, so the preview leaves out") for text in preview["warnings"]) == 1

    account.variables["groups"] = {"evernat_hosts": ["nat-a", "nat-b"]}
    assert is_marked(account.site(is_check=True)) == {"nat-a": False, "nat-b": True}
    for result in (account.site(), account.site(is_check=True)):
        assert is_marked(result) == {"nat-a": False, "nat-b": False}
        assert "is stopped" not in " ".join(result["warnings"])


def test_the_nodes_with_user_data_get_their_launch_time(account: Gateways) -> None:
    account.describe("elastic_ip")
    account.set(user_data="#!/bin/sh\nadduser ops\n")
    assert [may_run_user_data(host["variables"], time.time()) for host in account.site()["hosts"]] == [True, True]
    account.set(user_data="")
    assert [may_run_user_data(host["variables"], time.time()) for host in account.site()["hosts"]] == [False, False]
