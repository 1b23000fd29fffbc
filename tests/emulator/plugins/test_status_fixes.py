# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Change a cluster in AWS, and follow the fix that the nodes' status prints, with the operator's permissions."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from _evernat_core.drift import REPAIRABLE_KINDS
from _evernat_core.fix_phrases import SITE_DEPLOY
from tests.support.emulator.node_status import ACTIVE, STANDBY, Nodes
from tests.support.snapshots.gateways import NAT64, Gateways, account, aws
from tests.support.snapshots.migration import DEFAULT
from tests.support.snapshots.pairs import own, wait_for
from tests.support.snapshots.uplinks import internet

__all__ = ["account", "aws"]
BOTH = ("elastic_ip", "floating_eni")
HTTPS = {"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "IpRanges": [{"CidrIp": "192.168.0.0/16"}]}
PING = {"IpProtocol": "icmp", "FromPort": 8, "ToPort": -1, "IpRanges": [{"CidrIp": "0.0.0.0/0"}]}
Build = Callable[..., Nodes]


@pytest.fixture
def build(account: Gateways, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Build:
    def build_cluster(topology: str, **variables: Any) -> Nodes:
        account.set(**variables)
        account.limit_to("operator-policy")
        account.build(topology)
        return Nodes(account, tmp_path, monkeypatch)

    return build_cluster


def messages(nodes: Nodes) -> list[str]:
    return [each.message for each in nodes.status()]


def assert_healthy(nodes: Nodes) -> None:
    assert messages(nodes) == []
    assert nodes.account.problems() == ""
    assert nodes.site() == []


def new_group(nodes: Nodes, *rules: dict[str, Any]) -> str:
    ec2 = nodes.account.ec2
    group = ec2.create_security_group(GroupName="other", Description="Other", VpcId=nodes.account.vpc.vpc_id)["GroupId"]
    if rules:
        ec2.authorize_security_group_ingress(GroupId=group, IpPermissions=[*rules])
    return group


def groups_by_eni(nodes: Nodes) -> dict[str, list[str]]:
    found = nodes.account.ec2.describe_network_interfaces()["NetworkInterfaces"]
    return {each["NetworkInterfaceId"]: sorted(group["GroupId"] for group in each["Groups"]) for each in found}


def add_everywhere(nodes: Nodes, group: str) -> None:
    for eni, groups in groups_by_eni(nodes).items():
        nodes.account.ec2.modify_network_interface_attribute(NetworkInterfaceId=eni, Groups=[group, *groups])


def modify(nodes: Nodes, name: str, **attribute: Any) -> None:
    eni = nodes.eni(name)["interface_id"]
    nodes.account.ec2.modify_network_interface_attribute(NetworkInterfaceId=eni, **attribute)


def attachment(nodes: Nodes, name: str) -> str:
    found = nodes.account.ec2.describe_network_interfaces(NetworkInterfaceIds=[nodes.eni(name)["interface_id"]])
    return found["NetworkInterfaces"][0]["Attachment"]["AttachmentId"]


def revoke(nodes: Nodes, name: str, *protocols: str) -> None:
    group = own(nodes.account, "describe_security_groups", "SecurityGroups", name)
    rules = [each for each in group["IpPermissions"] if each["IpProtocol"] in protocols]
    nodes.account.ec2.revoke_security_group_ingress(GroupId=group["GroupId"], IpPermissions=rules)


# --- an added security group


@pytest.mark.parametrize("topology", BOTH)
def test_an_added_group_is_no_problem_and_stays(build: Build, topology: str) -> None:
    nodes = build(topology)
    nodes.repairs = REPAIRABLE_KINDS
    add_everywhere(nodes, new_group(nodes, HTTPS))
    before = groups_by_eni(nodes)
    assert_healthy(nodes)
    assert groups_by_eni(nodes) == before

    revoke(nodes, "nat-nat", "udp", "-1")  # nor does it hide changes to the cluster's own group
    [message] = messages(nodes)
    assert "some of the traffic from the clients" in message
    assert "AWS leaves TCP untracked" in message


@pytest.mark.slow
def test_an_added_group_that_admits_pings_is_no_sign_of_untracked_flows(build: Build) -> None:
    nodes = build("elastic_ip", untracked_flows=False)
    add_everywhere(nodes, new_group(nodes, PING))
    assert_healthy(nodes)


def test_the_checks_of_the_rules_read_an_added_group(build: Build) -> None:
    nodes = build("elastic_ip", untracked_flows=False)
    ec2, everything = nodes.account.ec2, {"IpProtocol": "-1", "IpRanges": [{"CidrIp": "0.0.0.0/0"}]}
    group = new_group(nodes, everything)
    add_everywhere(nodes, group)
    problems = nodes.account.problems()
    advice = f"Limit the rule in the added group {group}"
    assert re.search(f"also admits 0.0.0.0/0, .*{advice}", problems)
    assert re.search(f"AWS leaves TCP and UDP untracked, .*{advice}", problems)
    assert messages(nodes) == []  # so the maintenance window still installs updates

    ec2.revoke_security_group_ingress(GroupId=group, IpPermissions=[everything])
    ec2.authorize_security_group_ingress(GroupId=group, IpPermissions=[HTTPS])
    assert nodes.account.problems() == ""


# --- a missing security group


@pytest.mark.parametrize("topology", [*BOTH, pytest.param("three_zones", marks=pytest.mark.slow)])
def test_site_restores_the_group_of_every_eni(build: Build, topology: str) -> None:
    nodes = build(topology)
    before, other = groups_by_eni(nodes), new_group(nodes)
    for eni in before:
        nodes.account.ec2.modify_network_interface_attribute(NetworkInterfaceId=eni, Groups=[other])
    assert all(each.remedy.startswith(SITE_DEPLOY) for each in nodes.status())
    assert "blocks inbound traffic from the clients" in str(messages(nodes))

    preview = nodes.account.site(is_check=True)["steps"]
    assert groups_by_eni(nodes) == {eni: [other] for eni in before}
    assert nodes.site() == preview
    assert [each.endswith(f"in place of {other}") for each in preview] == [True] * len(before)
    assert groups_by_eni(nodes) == before
    assert_healthy(nodes)


@pytest.mark.slow
@pytest.mark.parametrize("topology", BOTH)
def test_site_restores_the_group_of_an_eni_that_awaits_a_replacement(build: Build, topology: str) -> None:
    nodes = build(topology, replace_hosts=True)
    account, before = nodes.account, groups_by_eni(nodes)
    revisions = {name: {"evernat_revision": {"revision": "3f0c9a1be27d"}} for name in (ACTIVE, STANDBY)}
    assert not account.run("nat_replacement", False, revisions).get("failed")
    eni, lost = nodes.primary_eni(STANDBY)["NetworkInterfaceId"], nodes.instance(STANDBY)["InstanceId"]
    account.ec2.modify_network_interface_attribute(NetworkInterfaceId=eni, Groups=[new_group(nodes)])
    account.scaling.suspend_processes(AutoScalingGroupName=STANDBY, ScalingProcesses=["Launch"])
    account.ec2.terminate_instances(InstanceIds=[lost])
    wait_for(account, lost, "terminated")
    account.site()
    assert groups_by_eni(nodes)[eni] == before[eni]


# --- the other changes


def egress_ip(nodes: Nodes) -> dict[str, Any]:
    return nodes.account.ec2.describe_addresses(AllocationIds=[nodes.service["allocation_id"]])["Addresses"][0]


def disassociate(nodes: Nodes) -> None:
    nodes.account.ec2.disassociate_address(AssociationId=egress_ip(nodes)["AssociationId"])


def release(nodes: Nodes) -> None:
    disassociate(nodes)
    nodes.account.ec2.release_address(AllocationId=nodes.service["allocation_id"])


def replace_address(nodes: Nodes) -> Callable[[], object]:
    disassociate(nodes)
    other = nodes.account.ec2.allocate_address()["AllocationId"]
    made = nodes.account.ec2.associate_address(AllocationId=other, NetworkInterfaceId=nodes.eni(ACTIVE)["interface_id"])
    return lambda: nodes.account.ec2.disassociate_address(AssociationId=made["AssociationId"])


def take_address(nodes: Nodes) -> Callable[[], object]:
    ec2 = nodes.account.ec2
    other = ec2.create_network_interface(SubnetId=nodes.account.subnets[0])["NetworkInterface"]["NetworkInterfaceId"]
    ec2.associate_address(
        AllocationId=nodes.service["allocation_id"], NetworkInterfaceId=other, AllowReassociation=True
    )
    return lambda: disassociate(nodes)


def point(nodes: Nodes, **route: str) -> None:
    nodes.account.ec2.replace_route(RouteTableId=nodes.account.tables[0], **route)


def to_gateway(nodes: Nodes) -> None:
    point(nodes, NatGatewayId=nodes.account.gateway(), **DEFAULT)


def to_deleted_gateway(nodes: Nodes) -> None:
    to_gateway(nodes)
    nodes.account.delete_gateway(nodes.account.targets()[0])


def delete_route(nodes: Nodes, **route: str) -> None:
    nodes.account.ec2.delete_route(RouteTableId=nodes.account.tables[0], **route)


def add_route(nodes: Nodes) -> Callable[[], object]:
    route = {"RouteTableId": nodes.account.tables[0], "DestinationCidrBlock": "192.168.0.0/16"}
    nodes.account.ec2.create_route(NetworkInterfaceId=nodes.eni(ACTIVE)["interface_id"], **route)
    return lambda: nodes.account.ec2.delete_route(**route)


def delete_table(nodes: Nodes) -> Callable[[], object]:
    ec2, table = nodes.account.ec2, nodes.account.tables[2]
    for each in ec2.describe_route_tables(RouteTableIds=[table])["RouteTables"][0]["Associations"]:
        ec2.disassociate_route_table(AssociationId=each["RouteTableAssociationId"])
    ec2.delete_route_table(RouteTableId=table)
    return lambda: nodes.account.set(route_table_ids=nodes.account.tables[:2])


def close_outbound(nodes: Nodes) -> None:
    group = own(nodes.account, "describe_security_groups", "SecurityGroups", "nat-nat")
    nodes.account.ec2.revoke_security_group_egress(GroupId=group["GroupId"], IpPermissions=group["IpPermissionsEgress"])


def delete_group(nodes: Nodes) -> None:
    other = new_group(nodes)
    for name in (ACTIVE, STANDBY):
        modify(nodes, name, Groups=[other])
    nodes.account.ec2.delete_security_group(GroupId=nodes.variables["cluster_security_group_ids"][0])


def remove_permission(nodes: Nodes) -> None:
    iam, role = nodes.account.iam, {"RoleName": "nat-eu-west-1"}
    [name] = iam.list_role_policies(**role)["PolicyNames"]
    document = json.loads(nodes.account.policy().replace("ec2:DescribeNetworkAcls", "ec2:DescribeTags"))
    iam.put_role_policy(**role, PolicyName=name, PolicyDocument=json.dumps(document))


def delete_with(nodes: Nodes, name: str) -> None:
    modify(nodes, name, Attachment={"AttachmentId": attachment(nodes, name), "DeleteOnTermination": True})


# Each change, and words of the problem that it causes.
CHANGES: dict[str, tuple[Callable[[Nodes], Any], str]] = {
    "source/dest check": (lambda nodes: modify(nodes, ACTIVE, SourceDestCheck={"Value": True}), "check is on"),
    "DeleteOnTermination": (lambda nodes: delete_with(nodes, ACTIVE), "DeleteOnTermination is on"),
    "disassociated address": (disassociate, "has no Elastic IP"),
    "released address": (release, "has no Elastic IP"),
    "missing route": (lambda nodes: delete_route(nodes, **DEFAULT), "is missing"),
    "blackhole": (to_deleted_gateway, "a blackhole"),
    "route to a NAT gateway": (to_gateway, "points to nat-"),
    "route to the internet": (lambda nodes: point(nodes, **internet(nodes.account), **DEFAULT), "points to igw-"),
    "missing NAT64 route": (lambda nodes: delete_route(nodes, DestinationIpv6CidrBlock=NAT64), "the NAT64 route"),
    "other NAT64 route": (
        lambda nodes: point(nodes, NatGatewayId=nodes.account.gateway(), DestinationIpv6CidrBlock=NAT64),
        "the NAT64 route",
    ),
    "no inbound rule": (lambda nodes: revoke(nodes, "nat-nat", "-1", "tcp", "udp"), "blocks inbound traffic"),
    "no outbound rule": (close_outbound, "all outbound traffic"),
    "tracked flows": (lambda nodes: revoke(nodes, "nat-nat", "udp"), "AWS leaves TCP untracked"),
    "no rule for Corosync": (lambda nodes: revoke(nodes, "nat-hosts", "udp"), "Corosync"),
    "deleted group": (delete_group, "the security groups are"),
    "missing permission": (remove_permission, "may not call"),
}
# A route to the standby is not listed, because the active node's reconciler repoints it.
OF_OWN_ENIS: dict[str, tuple[Callable[[Nodes], Any], str]] = {
    "standby's check": (lambda nodes: modify(nodes, STANDBY, SourceDestCheck={"Value": True}), "check on"),
    "standby's DeleteOnTermination": (lambda nodes: delete_with(nodes, STANDBY), "DeleteOnTermination is on"),
    "standby's ENI detached": (
        lambda nodes: nodes.account.ec2.detach_network_interface(AttachmentId=attachment(nodes, STANDBY)),
        "is not attached",
    ),
}
ALL_CHANGES = {**CHANGES, **OF_OWN_ENIS}
CASES = [
    *((topology, name) for topology in BOTH for name in CHANGES),
    *(("elastic_ip", name) for name in OF_OWN_ENIS),
    ("three_zones", "disassociated address"),
]
IN_CI = [("floating_eni", "DeleteOnTermination"), ("elastic_ip", "disassociated address")]


@pytest.mark.parametrize(
    ("topology", "name"), [pytest.param(*each, marks=[] if each in IN_CI else [pytest.mark.slow]) for each in CASES]
)
def test_site_corrects_a_change_as_the_status_says(build: Build, topology: str, name: str) -> None:
    nodes = build(topology)
    change, words = ALL_CHANGES[name]
    change(nodes)
    found = nodes.status()
    assert words in str([each.message for each in found])
    for trouble in found:
        assert SITE_DEPLOY in trouble.remedy
        nodes.account.variables.update(dict.fromkeys(re.findall(r"-e (\w+)=true", trouble.remedy), True))
    nodes.site()
    assert_healthy(nodes)


@pytest.mark.slow
@pytest.mark.parametrize("topology", BOTH)
@pytest.mark.parametrize(
    ("change", "advice"),
    [
        (add_route, "delete that route"),
        (delete_table, "remove that route table"),
        (take_address, "disassociate that"),
        (replace_address, "disassociate that"),
    ],
)
def test_the_status_names_the_step_that_site_leaves_to_the_user(build: Build, topology: str, change, advice) -> None:
    nodes = build(topology)
    follow_advice = change(nodes)
    assert advice in str([each.remedy for each in nodes.status()])
    follow_advice()
    nodes.site()
    assert_healthy(nodes)


@pytest.mark.slow
@pytest.mark.parametrize("topology", BOTH)
def test_site_serves_a_new_subnet_as_the_status_says(build: Build, topology: str) -> None:
    nodes = build(topology, client_cidrs=["10.0.2.0/24"])
    [trouble] = nodes.status()
    assert (
        f"add the CIDR to provision_client_cidrs or the instance's client_cidrs, then {SITE_DEPLOY}" in trouble.remedy
    )
    nodes.account.set(client_cidrs=["10.0.2.0/24", *re.findall(r"[\d.]+/24", trouble.message)])
    nodes.site()
    assert_healthy(nodes)


@pytest.mark.slow
def test_site_replaces_a_standbys_lost_private_ip(build: Build) -> None:
    nodes = build("three_zones")
    eni = nodes.variables["cluster_services"][2]["hosts"][ACTIVE]
    named = {"NetworkInterfaceId": eni["interface_id"], "PrivateIpAddresses": [eni["private_ip"]]}
    nodes.account.ec2.unassign_private_ip_addresses(**named)
    assert f"assign a secondary private IP to the ENI of {ACTIVE}" in nodes.site()
    assert_healthy(nodes)
