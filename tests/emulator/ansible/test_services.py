# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a per-zone cluster in two AZs from creation to teardown. The tests share one account and run in order."""

from __future__ import annotations

import json
from typing import Any

import pytest

from lab.account import OF_ONE_INTERFACE, make_account
from lab.aws import ACCOUNT_ID
from lab.aws.faults import Fault
from tests.support.emulator.emulated_site import Site, groups_of, rules


@pytest.fixture(scope="module")
def zones(site: Site) -> Site:
    """The account as a user has it before: public and private subnets in two availability zones."""
    site.aws.reset()
    region = site.aws.settings.region
    site.account = make_account(site.ec2, site.aws.settings.zone, site.public_key, [f"{region}b"])
    return site


def hosts_in(site: Site) -> list[dict[str, Any]]:
    return [
        {"name": name, "subnet_id": zone.public_subnet_id, "route_table_ids": [zone.private_route_table_id]}
        for name, zone in zip("ab", site.account.zones)
    ]


def pair(site: Site, **more: Any) -> dict[str, Any]:
    return {**dict.fromkeys(OF_ONE_INTERFACE), "provision_hosts": hosts_in(site), **more}


def interfaces_of(site: Site) -> dict[str, dict[str, Any]]:
    found = site.ec2.describe_network_interfaces(Filters=[{"Name": "tag:evernat:pair", "Values": ["nat"]}])
    return {tag["Value"]: each for each in found["NetworkInterfaces"] for tag in each["TagSet"] if tag["Key"] == "Name"}


def addresses_of(site: Site) -> dict[str, dict[str, Any]]:
    """The account's Elastic IPs by their names: those of the services, and those of the hosts."""
    found = site.ec2.describe_addresses()["Addresses"]
    return {tag["Value"]: each for each in found for tag in each["Tags"] if tag["Key"] == "Name"}


def host_named(site: Site, name: str) -> dict[str, Any]:
    (found,) = (host for host in site.hosts() if {"Key": "Name", "Value": name} in host["Tags"])
    return found


def primary_interface_of(host: dict[str, Any]) -> dict[str, Any]:
    (found,) = (each for each in host["NetworkInterfaces"] if each["Attachment"]["DeviceIndex"] == 0)
    return found


@pytest.mark.parametrize(
    ("change", "complaint"),
    [
        (lambda hosts: hosts[1].pop("subnet_id"), "provision_hosts: b has no subnet_id"),
        (lambda hosts: hosts[1].update(route_table_ids=hosts[0]["route_table_ids"]), "a route table is named twice"),
    ],
)
def test_hosts_that_are_not_described_in_full_are_named(zones: Site, change: Any, complaint: str) -> None:
    hosts = hosts_in(zones)
    change(hosts)
    mark = zones.aws.calls.mark()
    run = zones.provision(check=False, **pair(zones, provision_hosts=hosts))
    assert run.rc != 0
    assert complaint in " ".join(run.output.split())
    assert zones.writes(mark) == []


def test_floating_eni_settings_are_refused(zones: Site) -> None:
    run = zones.provision(check=False, **pair(zones, provision_eni_ip="10.0.1.100"))
    assert "provision_eni_ip is for a single-AZ cluster" in " ".join(run.output.split())


def test_check_mode_writes_nothing(zones: Site) -> None:
    mark = zones.aws.calls.mark()
    run = zones.provision("--check", "--diff", **pair(zones))
    assert zones.writes(mark) == []
    assert "would create the forwarding ENI of nat-b" in run.output
    assert "would associate an Elastic IP with the primary ENI of nat-b" in run.output


def test_a_quota_that_is_too_small_is_named_before_anything_is_made(zones: Site) -> None:
    settings, mark = zones.aws.settings, zones.aws.calls.mark()
    usual, settings.elastic_ip_quota = settings.elastic_ip_quota, 3
    run = zones.provision(check=False, **pair(zones))
    settings.elastic_ip_quota = usual
    told = " ".join(run.output.split())
    assert "nat needs 4 more Elastic IPs, and the account has room for 3 in eu-west-1" in told
    assert zones.writes(mark) == []


def test_a_quota_that_is_used_up_is_named(zones: Site) -> None:
    fault = zones.aws.faults.add(Fault("error", action="AllocateAddress", code="AddressLimitExceeded"))
    run = zones.provision(check=False, **pair(zones))
    zones.aws.faults.remove(fault)
    told = " ".join(run.output.split())
    assert "This account has reached its Elastic IP quota in eu-west-1, and the cluster lacks 4 of 4" in told
    assert zones.left_of_pair() == []


def test_each_host_gets_an_interface_in_its_own_zone(zones: Site) -> None:
    zones.provision(**pair(zones))
    hosts = {tag["Value"]: host for host in zones.hosts() for tag in host["Tags"] if tag["Key"] == "Name"}
    interfaces = interfaces_of(zones)
    assert sorted(interfaces) == sorted(hosts) == ["nat-a", "nat-b"]
    for name, zone in zip(("nat-a", "nat-b"), zones.account.zones):
        assert interfaces[name]["SubnetId"] == zone.public_subnet_id
        assert interfaces[name]["Attachment"]["InstanceId"] == hosts[name]["InstanceId"]
        assert interfaces[name]["Attachment"]["DeleteOnTermination"] is False
        assert interfaces[name]["SourceDestCheck"] is False
        assert len(interfaces[name]["PrivateIpAddresses"]) == 2  # one for each service


def test_each_host_has_an_address_that_it_keeps(zones: Site) -> None:
    addresses = addresses_of(zones)
    assert sorted(addresses) == ["nat-a", "nat-a host", "nat-b", "nat-b host"]
    for name in ("nat-a", "nat-b"):
        interface = primary_interface_of(host_named(zones, name))
        assert addresses[f"{name} host"]["NetworkInterfaceId"] == interface["NetworkInterfaceId"]
        assert "AssociationId" not in addresses[name]  # the hosts' business


def test_the_groups_let_the_hosts_hand_packets_over(zones: Site) -> None:
    groups = groups_of(zones)
    assert ("udp", 4789, 4789, groups["nat-hosts"]["GroupId"]) in rules(groups["nat-hosts"])
    clients = {(zone.private_cidr) for zone in zones.account.zones}
    assert {source for protocol, _from, _to, source in rules(groups["nat-nat"]) if protocol == "-1"} == clients


def test_the_role_may_move_these_addresses_and_routes_and_no_others(zones: Site) -> None:
    (role,) = zones.iam.list_roles()["Roles"]
    policy = zones.iam.get_role_policy(RoleName=role["RoleName"], PolicyName="move-the-services")["PolicyDocument"]
    statements = policy["Statement"] if isinstance(policy, dict) else json.loads(policy)["Statement"]
    by_name = {each["Sid"]: each for each in statements}
    prefix = f"arn:aws:ec2:{zones.aws.settings.region}:{ACCOUNT_ID}:"
    addresses = [f"{prefix}elastic-ip/{addresses_of(zones)[name]['AllocationId']}" for name in ("nat-a", "nat-b")]
    interfaces = [f"{prefix}network-interface/{each['NetworkInterfaceId']}" for each in interfaces_of(zones).values()]
    tables = [f"{prefix}route-table/{zone.private_route_table_id}" for zone in zones.account.zones]
    assert sorted(by_name["FailOver"]["Resource"]) == sorted([*addresses, *interfaces])
    assert sorted(by_name["MoveRoutes"]["Resource"]) == sorted(tables)
    assert sorted(by_name["RecordTheActiveInstance"]["Resource"]) == sorted(addresses)
    keys = {"aws:TagKeys": ["evernat:asked", "evernat:serves"]}
    assert by_name["RecordTheActiveInstance"]["Condition"] == {
        "ForAllValues:StringEquals": keys,
        "Null": {"aws:ResourceTag/evernat:owner": "true"},
    }


def test_a_second_run_changes_nothing(zones: Site) -> None:
    mark = zones.aws.calls.mark()
    run = zones.provision(**pair(zones))
    assert zones.writes(mark) == []
    assert run.changed == 0


def test_a_pair_whose_hosts_have_no_address_of_their_own_gets_them(zones: Site) -> None:
    for name in ("nat-a host", "nat-b host"):
        address = addresses_of(zones)[name]
        zones.ec2.disassociate_address(AssociationId=address["AssociationId"])
        zones.ec2.release_address(AllocationId=address["AllocationId"])
    assert not any("PublicIpAddress" in host for host in zones.hosts())  # each has two interfaces
    mark = zones.aws.calls.mark()
    zones.provision(**pair(zones))
    assert sorted(zones.writes(mark)) == ["AllocateAddress"] * 2 + ["AssociateAddress"] * 2
    test_each_host_has_an_address_that_it_keeps(zones)


def test_a_new_host_gets_a_new_address(zones: Site) -> None:
    """Whoever logs in there has the old host's key for the old one."""
    before = {name: address["PublicIp"] for name, address in addresses_of(zones).items()}
    zones.ec2.terminate_instances(InstanceIds=[host_named(zones, "nat-b")["InstanceId"]])
    zones.provision(**pair(zones))
    after = {name: address["PublicIp"] for name, address in addresses_of(zones).items()}
    assert {name for name in after if after[name] != before[name]} == {"nat-b host"}
    test_each_host_has_an_address_that_it_keeps(zones)


def test_an_address_that_the_user_gave_a_host_stays(zones: Site) -> None:
    interface = primary_interface_of(host_named(zones, "nat-a"))["NetworkInterfaceId"]
    own = zones.ec2.allocate_address(Domain="vpc")["AllocationId"]
    zones.ec2.associate_address(AllocationId=own, NetworkInterfaceId=interface, AllowReassociation=True)
    zones.provision(**pair(zones))
    interface_after = primary_interface_of(host_named(zones, "nat-a"))
    assert (
        interface_after["Association"]["PublicIp"]
        == zones.ec2.describe_addresses(AllocationIds=[own])["Addresses"][0]["PublicIp"]
    )
    test_a_second_run_changes_nothing(zones)
    (association,) = (each["AssociationId"] for each in zones.ec2.describe_addresses(AllocationIds=[own])["Addresses"])
    zones.ec2.disassociate_address(AssociationId=association)
    zones.ec2.release_address(AllocationId=own)


def test_an_elastic_ip_of_the_users_replaces_that_of_a_service(zones: Site) -> None:
    """At once, on the host that serves. The pair's own is released."""
    interface = interfaces_of(zones)["nat-b"]
    place = {
        "NetworkInterfaceId": interface["NetworkInterfaceId"],
        "PrivateIpAddress": interface["PrivateIpAddress"],
    }
    zones.ec2.associate_address(AllocationId=addresses_of(zones)["nat-a"]["AllocationId"], **place)
    own = zones.ec2.allocate_address(Domain="vpc")
    zones.provision(**pair(zones, provision_elastic_ips=[own["PublicIp"]]))
    (seen,) = zones.ec2.describe_addresses(AllocationIds=[own["AllocationId"]])["Addresses"]
    assert {name: seen[name] for name in place} == place
    assert len(zones.ec2.describe_addresses()["Addresses"]) == 4  # with that of the other service, and the hosts'


def test_a_pair_does_not_become_one_of_the_other_kind(zones: Site) -> None:
    run = zones.provision(check=False)
    assert "has a host per zone" in " ".join(run.output.split())


def test_the_teardown_leaves_nothing(zones: Site) -> None:
    (own,) = (each for each in zones.ec2.describe_addresses()["Addresses"] if not each.get("Tags"))
    zones.play("evernat.aws.teardown", **pair(zones), teardown_wait=0)
    zones.ec2.release_address(AllocationId=own["AllocationId"])  # it was the user's, and is free
    assert zones.left_of_pair() == []
    assert zones.rights_that_no_guide_names() == []
