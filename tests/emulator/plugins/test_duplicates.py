# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the error about the duplicates that two simultaneous first runs of `site` leave, and follow its advice."""

from __future__ import annotations

from typing import Any

import pytest

from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.pairs import instance, own, wait_for

__all__ = ["account", "aws"]


def billed(account: Gateways) -> set[str]:
    """Return the IDs of all instances, and all Elastic IPs."""
    instances = account.aws.snapshot().instances
    return {key for key, each in instances.items() if each.state != "terminated"} | account.elastic_ips()


def site_beside_another_run(account: Gateways, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run `site` as if the instances, ENIs and Elastic IPs that exist were created at the same time."""
    hidden = billed(account) | {*account.aws.snapshot().interfaces}
    send = account._once

    def hiding(api: Any, operation: str, timeout: float, **parameters: Any) -> Any:
        response = send(api, operation, timeout, **parameters)
        for kind in {"Reservations", "NetworkInterfaces", "Addresses"} & response.keys():
            response[kind] = [each for each in response[kind] if not any(key in str(each) for key in hidden)]
        return response

    with monkeypatch.context() as patch:
        patch.setattr(account, "_once", hiding)
        account.site()


@pytest.mark.parametrize("topology", ["floating_eni", "elastic_ip"])
def test_teardown_removes_both_clusters(account: Gateways, monkeypatch: pytest.MonkeyPatch, topology: str) -> None:
    account.set(nat64=False)
    account.describe(topology)
    account.site()
    count = len(billed(account))
    site_beside_another_run(account, monkeypatch)
    message = account.refusal()
    assert "If no client depends on the cluster yet, run teardown" in message
    assert len(billed(account)) == 2 * count
    assert [each for each in billed(account) if each not in message] == []

    assert not account.run("nat_pair_removal", name="nat", elastic_ips=[]).get("failed")
    assert billed(account) == set()
    account.site()
    assert len(billed(account)) == count


def test_a_cluster_with_clients_keeps_what_is_in_use(account: Gateways, monkeypatch: pytest.MonkeyPatch) -> None:
    account.set(nat64=False)
    account.describe("floating_eni")
    account.site()
    account.start_nodes()
    wanted = billed(account)
    enis = {*account.aws.snapshot().interfaces}
    floating = account.eni("nat")
    active = instance(account, "nat-a")
    site_beside_another_run(account, monkeypatch)
    for table in account.tables:
        account.ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=floating)
    [egress_ip] = {*account.public_addresses()}
    message = account.refusal()
    assert f"{floating} (has client routes)" in message
    assert f"{egress_ip} (on {floating})" in message
    assert floating in message.partition(f"{active} (with ")[2].partition(")")[0]

    for each in billed(account) - wanted - account.elastic_ips():
        account.ec2.terminate_instances(InstanceIds=[each])
        wait_for(account, each, "terminated")
    for each in {*account.aws.snapshot().interfaces} - enis:
        account.ec2.delete_network_interface(NetworkInterfaceId=each)
    for each in account.ec2.describe_addresses()["Addresses"]:
        if each["PublicIp"] not in wanted:
            account.ec2.release_address(AllocationId=each["AllocationId"])
    account.site()
    assert (billed(account), {*account.public_addresses()}) == (wanted, {egress_ip})


def test_only_the_duplicates_are_named(account: Gateways) -> None:
    account.set(nat64=False)
    account.build("floating_eni")
    others = billed(account)
    floating = own(account, "describe_network_interfaces", "NetworkInterfaces", "nat")
    tags = [{"ResourceType": "network-interface", "Tags": floating["TagSet"]}]
    second = account.ec2.create_network_interface(SubnetId=floating["SubnetId"], TagSpecifications=tags)
    message = account.refusal()
    assert floating["NetworkInterfaceId"] in message
    assert second["NetworkInterface"]["NetworkInterfaceId"] in message
    assert [each for each in others if each in message] == []
