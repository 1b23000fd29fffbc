# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the bypass through NAT gateways, the way back and the cleanup, against the emulator."""

from __future__ import annotations

import itertools

import pytest

from lab.aws import AwsSettings, Fault
from tests.support.snapshots.gateways import NAT64, TOPOLOGIES, Gateways, Interruption, account, aws
from tests.support.snapshots.migration import DEFAULT

__all__ = ["account", "aws"]


def marked(account: Gateways) -> list[str]:
    tags = account.ec2.describe_tags(Filters=[{"Name": "key", "Values": ["evernat:bypass"]}])["Tags"]
    return sorted(each["ResourceId"].partition("-")[0] for each in tags)


@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_the_life_of_a_bypass_under_the_shipped_policies(account: Gateways, topology: str) -> None:
    account.build(topology)
    account.limit_to("operator-policy", "bypass-policy")
    enis, egress_ips, allocated = account.targets(), account.public_addresses(), account.elastic_ips()
    planned = account.move(is_check=True)
    assert account.targets() == enis

    result = account.moved()
    gateways = account.targets()
    assert len(result["steps"]) == len(planned["steps"])
    assert account.targets(NAT64) == gateways
    zones = {"three_zones": [0, 1, 2], "standby_elsewhere": [0, 1, 0]}.get(topology, [0, 0, 0])
    assert [account.gateways()[each]["SubnetId"] for each in gateways] == [account.subnets[each] for each in zones]
    for text in (*account.public_addresses(), "provision_end_bypass=true", "finish_bypass"):
        assert text in " ".join(result["summary"])
    assert not account.moved()["changed"]
    assert "would lose" in account.refused_move("finish_bypass")

    account.set(replace_default_routes=True)
    assert "These routes stay" in " ".join(account.site()["warnings"])
    assert account.switch(**account.homes)["steps"] == []
    verified = account.run("nat_pair_verify")
    assert not verified.get("failed"), verified["msg"]
    assert gateways[0] in " ".join(verified["warnings"])
    assert account.targets() == account.targets(NAT64) == gateways

    account.set(replace_default_routes=False)
    account.end_bypass()
    assert account.targets() == account.targets(NAT64) == enis
    assert "finish_bypass" in " ".join(account.site()["warnings"])
    account.moved("finish_bypass")
    assert (account.gateways(), account.elastic_ips(), marked(account)) == ({}, allocated, [])
    assert account.public_addresses() == egress_ips
    assert not account.moved("finish_bypass")["changed"]


@pytest.mark.slow
def test_each_interrupted_call_can_be_repeated(account: Gateways) -> None:
    account.build("three_zones")
    account.limit_to("operator-policy", "bypass-policy")
    allocated = account.elastic_ips()

    def interrupt(operation: str, calls: int) -> bool:
        account.calls_left = calls
        try:
            account.move(operation)
        except Interruption:
            return True
        finally:
            account.calls_left = float("inf")
        return False

    for calls in itertools.count(1):
        was_interrupted = interrupt("bypass", calls)
        account.moved()
        assert sorted(account.targets()) == sorted(account.targets(NAT64)) == sorted(account.gateways())
        assert (len(account.elastic_ips() - allocated), marked(account)) == (3, ["eipalloc"] * 3 + ["eni"] * 3)
        account.end_bypass()
        was_interrupted |= interrupt("finish_bypass", calls)
        account.moved("finish_bypass")
        assert (account.gateways(), account.elastic_ips(), marked(account)) == ({}, allocated, [])
        if not was_interrupted:
            break
    assert calls > 13  # three addresses, the tag, three gateways and six routes


@pytest.mark.parametrize("action", ["AllocateAddress", "CreateNatGateway", "CreateTags", "ReplaceRoute"])
def test_a_lost_response_creates_nothing_twice(account: Gateways, action: str) -> None:
    account.build("elastic_ip")
    allocated = account.elastic_ips()
    account.aws.faults.add(Fault("drop-after", action, count=1))
    account.moved()
    assert len(account.ec2.describe_nat_gateways()["NatGateways"]) == len(account.elastic_ips() - allocated) == 1


def test_a_lagging_ec2_costs_no_gateway(account: Gateways, monkeypatch) -> None:
    account.build("elastic_ip")
    monkeypatch.setattr(account.aws.settings, "unseen", AwsSettings().unseen)
    assert account.moved()["warnings"] == []
    assert all(account.public_addresses())


def test_the_users_gateway_is_used_and_never_deleted(account: Gateways) -> None:
    account.build("three_zones")
    gateway = account.gateway(1)
    account.moved()
    assert account.targets() == [gateway] * 3
    assert "stays bypassed" in account.moved("finish_bypass")["summary"][0]
    assert marked(account)
    account.end_bypass()
    account.moved("finish_bypass")
    assert ([*account.gateways()], marked(account)) == ([gateway], [])


def test_the_quota_limits_the_number_of_gateways(account: Gateways) -> None:
    account.build("three_zones")
    account.aws.settings.elastic_ip_quota = 6
    result = account.move()
    assert "--quota-code L-0263D0A3 --desired-value 9" in result["msg"]
    assert not marked(account)
    account.aws.settings.elastic_ip_quota = 7
    assert "allows no gateway" in account.moved()["warnings"][0]
    assert account.targets() == [*account.gateways()] * 3


def test_the_clients_of_a_failed_az_use_another_gateway(account: Gateways) -> None:
    account.build("three_zones")
    account.aws.faults.add(Fault("error", "CreateNatGateway", count=1, code="NotAvailableInZone"))
    assert "No NAT gateway could be created" in account.moved()["warnings"][0]
    assert all(account.public_addresses())
    account.end_bypass()
    account.moved("finish_bypass")
    assert len(account.elastic_ips()) == 6


def test_a_failing_tag_api_does_not_hold_up_the_routes(account: Gateways) -> None:
    account.build("elastic_ip")
    account.fails = "create_tags"
    assert "could undo the bypass" in account.moved()["warnings"][0]
    assert account.targets() == [*account.gateways()] * 3
    account.fails = ""
    assert account.moved()["steps"] == ["tag the cluster as bypassed"]


def test_a_failure_names_what_is_billed(account: Gateways) -> None:
    account.build("elastic_ip")
    account.fails = "replace_route"
    message = account.move()["msg"]
    assert all(text in message for text in ("ec2:ReplaceRoute", *account.gateways(), "finish_bypass"))


def test_a_route_that_a_node_takes_back_is_written_again(account: Gateways, monkeypatch) -> None:
    account.build("elastic_ip")
    taken_back = {"RouteTableId": account.table, "NetworkInterfaceId": account.eni("nat-b"), **DEFAULT}
    after_last_route(account, monkeypatch, lambda: account.ec2.replace_route(**taken_back))
    account.moved()
    assert account.targets() == [*account.gateways()] * 3


@pytest.mark.parametrize("operation", ["bypass", "to_nat_gateways"])
def test_a_gateway_that_dies_before_the_read_back_is_reported(account: Gateways, monkeypatch, operation: str) -> None:
    account.build("elastic_ip")
    after_last_route(account, monkeypatch, lambda: account.delete_gateway(*account.gateways()))
    assert "no NAT" in account.move(operation)["msg"].splitlines()[0]


def after_last_route(account: Gateways, monkeypatch, event) -> None:
    """Cause an event as soon as all default and NAT64 routes are written, whether or not the action reads them back."""
    answer, writes = account._answer, itertools.count(1)

    def with_event(api, operation, timeout, parameters):
        response = answer(api, operation, timeout, parameters)
        if operation == "replace_route" and next(writes) == 2 * len(account.tables):
            event()
        return response

    monkeypatch.setattr(account, "_answer", with_event)


@pytest.mark.parametrize("has_gateway", [False, True])
def test_a_bypass_goes_around_a_firewall_only_on_request_and_says_so(account: Gateways, has_gateway: bool) -> None:
    """The cluster's subnet sends to a firewall endpoint. The other public subnets reach the internet directly."""
    ec2, vpc_id = account.ec2, account.vpc.vpc_id
    endpoint = ec2.create_vpc_endpoint(
        VpcId=vpc_id, VpcEndpointType="GatewayLoadBalancer", ServiceName="firewall", SubnetIds=[account.subnets[1]]
    )["VpcEndpoint"]["VpcEndpointId"]
    table = account.aws.snapshot().subnets[account.subnets[0]].route_table_id
    ec2.delete_route(RouteTableId=table, **DEFAULT)
    ec2.create_route(RouteTableId=table, VpcEndpointId=endpoint, **DEFAULT)
    account.build("elastic_ip")
    direct = account.gateway(1)
    if has_gateway:
        account.gateway(0)

    assert (account.moved()["warnings"], account.zones_in_use(), len(account.gateways())) == ([], [0] * 3, 2)
    accepted = {"bypass_gateway_ids": direct, "bypass_unfiltered": True}
    for options in (accepted, {"bypass_subnet_ids": account.subnets[2]}, {}):
        assert f"through {endpoint}, but" in account.moved(**options)["warnings"][0]
    assert (account.moved(bypass_subnet_ids=account.subnets[0])["warnings"], account.zones_in_use()) == ([], [0] * 3)


def test_a_cluster_whose_eni_was_deleted(account: Gateways) -> None:
    account.describe("floating_eni")
    account.site()
    account.switch()
    account.ec2.delete_network_interface(NetworkInterfaceId=account.eni("nat"))
    account.moved()
    assert all(account.public_addresses())
    assert account.targets(NAT64) == account.targets()


def test_the_name_alone_finds_the_cluster_and_its_filter(account: Gateways) -> None:
    account.build("elastic_ip")
    account.run("nat_pair", routes="only", is_filtered=True)
    account.variables = {"provision_name": "nat"}
    mark = account.aws.calls.mark()
    assert "egress filter of nat" in account.move()["question"]
    assert "would ask" in account.move(is_check=True)["summary"][-1]
    assert not account.aws.calls.mutating(mark)
    account.moved(bypass_unfiltered="yes")
    assert account.targets() == [*account.gateways()] * 3


def test_the_variables_reveal_the_filter_of_an_untagged_cluster(account: Gateways) -> None:
    account.build("elastic_ip")
    assert "question" in account.move(router_egress={"mode": "enforce", "allow": ["example.com"]})
    assert "question" not in account.moved(router_egress={"mode": "monitor"}, provision_instance_typ="a typo")


def test_bad_input_changes_nothing(account: Gateways) -> None:
    account.build("elastic_ip")
    private = account.vpc.private_subnet_id
    for variables, message in (
        ({"bypass_gateway_id": "nat-1"}, "Did you mean bypass_gateway_ids"),
        ({"bypass_gateway_ids": private}, "that is a subnet, not a NAT gateway"),
        ({"bypass_gateway_ids": "nat-0123456789abcdef0"}, "Omit the variable to create one"),
        ({"bypass_subnet_ids": [private]}, "no public subnet"),
        ({"bypass_unfiltered": "perhaps"}, "bypass_unfiltered"),
        ({"provision_name": "other", "provision_route_table_ids": []}, "There is no cluster other in eu-west-1"),
        ({"provision_name": ""}, "No cluster is defined"),
    ):
        assert message in account.refused_move(**variables)
    account.moved(bypass_subnet_ids=f" {account.subnets[2].upper()} ")
    assert [each["SubnetId"] for each in account.gateways().values()] == account.subnets[2:]


def test_teardown_leaves_and_names_the_gateways(account: Gateways) -> None:
    account.build("elastic_ip")
    kept = account.public_addresses()[:1]
    account.moved()
    addresses = account.public_addresses()
    assert account.targets()[0] in account.run("nat_pair_removal", name="nat", elastic_ips=kept)["notes"][0]
    assert account.public_addresses() == addresses
    assert "change their routes" in account.refused_move("finish_bypass")
    for table in account.tables:
        account.ec2.delete_route(RouteTableId=table, **DEFAULT)
        account.ec2.delete_route(RouteTableId=table, DestinationIpv6CidrBlock=NAT64)
    account.variables = {"provision_name": "nat"}
    account.moved("finish_bypass")
    assert (account.gateways(), account.elastic_ips(), marked(account)) == ({}, {*kept}, [])
