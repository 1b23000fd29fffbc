# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the detection of cluster problems in EC2 resource descriptions."""

from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_health, pair_info
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import drift

ENI = "eni-1"
PAIR: dict[str, Any] = {
    "eni_id": ENI,
    "holder": "i-a",
    "source_dest_check": False,
    "delete_on_termination": False,
    "addresses": [{"private_ip": "10.0.1.100", "public_ip": "198.51.100.7", "allocation_id": "eipalloc-1"}],
    "hosts": [
        {"name": "nat-a", "instance_id": "i-a", "state": "running"},
        {"name": "nat-b", "instance_id": "i-b", "state": "running"},
    ],
}
EVERYONE = {"IpRanges": [{"CidrIp": "0.0.0.0/0"}]}
LOCAL = {"DestinationCidrBlock": "10.0.0.0/16", "GatewayId": "local"}
SEEN: dict[str, Any] = {
    "interfaces": [
        {"NetworkInterfaceId": "eni-a", "SubnetId": "subnet-1", "SourceDestCheck": False},
        {"NetworkInterfaceId": ENI, "SubnetId": "subnet-1", "SourceDestCheck": False},
    ],
    "tables": [
        {"RouteTableId": "rtb-1", "Routes": [{"DestinationCidrBlock": "0.0.0.0/0", "NetworkInterfaceId": ENI}, LOCAL]},
        {
            "RouteTableId": "rtb-public",
            "Associations": [{"SubnetId": "subnet-1"}],
            "Routes": [{"DestinationCidrBlock": "0.0.0.0/0", "GatewayId": "igw-1"}],
        },
    ],
    "groups": [
        {
            "GroupId": "sg-1",
            "IpPermissions": [
                {"IpProtocol": "-1", "IpRanges": [{"CidrIp": "10.0.2.0/24"}]},
                {"IpProtocol": "tcp", "FromPort": 0, "ToPort": 65535, **EVERYONE},
                {"IpProtocol": "udp", "FromPort": 0, "ToPort": 65535, **EVERYONE},
            ],
        }
    ],
}
EXPECTED: dict[str, Any] = {
    "hosts": ["nat-a", "nat-b"],
    "route_table_ids": ["rtb-1"],
    "elastic_ips": ["198.51.100.7"],
    "client_cidrs": ["10.0.2.0/24"],
    "untracked_flows": True,
}
Change = Callable[[dict[str, Any], dict[str, Any], dict[str, Any]], None]


def test_a_pair_as_it_should_be_has_none() -> None:
    assert pair_health.find(PAIR, SEEN, EXPECTED) == []
    assert pair_health.find(PAIR, SEEN, {}) == []
    assert pair_health.find(PAIR, SEEN, {"elastic_ips": ["eipalloc-1"]}) == []


CHANGES: dict[str, tuple[Change, str, str]] = {
    "a stopped host": (
        lambda pair, seen, wanted: pair["hosts"][1].update(state="stopped"), "host-lost", "nat-b is stopped",
    ),
    "a host that is gone": (lambda pair, seen, wanted: pair["hosts"].pop(), "host-lost", "nat-b is missing"),
    "nobody has it": (lambda pair, seen, wanted: pair.update(holder=None), "unserved", "is not attached"),
    "its host is stopped": (
        lambda pair, seen, wanted: pair["hosts"][0].update(state="stopped"), "unserved", "which is not running",
    ),
    "its own check": (
        lambda pair, seen, wanted: pair.update(source_dest_check=True), "cut-off", "the source/dest check is on",
    ),
    "a host's check": (
        lambda pair, seen, wanted: seen["interfaces"][0].update(SourceDestCheck=True), "cut-off", "on eni-a",
    ),
    "no route": (
        lambda pair, seen, wanted: seen["tables"][0].update(Routes=[]), "cut-off", "0.0.0.0/0 of rtb-1 is missing",
    ),
    "a route that leads elsewhere": (
        lambda pair, seen, wanted: seen["tables"][0]["Routes"][0].update(NetworkInterfaceId="eni-2"),
        "drift", "0.0.0.0/0 of rtb-1 points to eni-2",
    ),
    "a route to what is gone": (
        lambda pair, seen, wanted: seen["tables"][0]["Routes"][0].update(
            NetworkInterfaceId=None, NatGatewayId="nat-1", State="blackhole"
        ),
        "cut-off", "0.0.0.0/0 of rtb-1 points to nat-1 (a blackhole)",
    ),
    "no way to the internet for the pair": (
        lambda pair, seen, wanted: seen["tables"][1].update(Routes=[]),
        "cut-off", "rtb-public, the route table of the NAT subnet subnet-1, has no route for 0.0.0.0/0",
    ),
    "another NAT in the pair's way": (
        lambda pair, seen, wanted: seen["tables"][1]["Routes"][0].update(GatewayId="nat-1"),
        "cut-off", "sends 0.0.0.0/0 to nat-1, and not to an internet gateway",
    ),
    "a further route to the pair": (
        lambda pair, seen, wanted: seen["tables"][0]["Routes"].append(
            {"DestinationCidrBlock": "10.0.9.0/24", "NetworkInterfaceId": ENI}
        ),
        "drift", "10.0.9.0/24 of rtb-1 points to the NAT ENI eni-1",
    ),
    "two further routes to the pair": (
        lambda pair, seen, wanted: seen["tables"][0]["Routes"].extend(
            {"DestinationCidrBlock": cidr, "NetworkInterfaceId": ENI} for cidr in ("10.0.8.0/24", "10.0.9.0/24")
        ),
        "drift", "10.0.9.0/24 of rtb-1 points to the NAT ENI eni-1",
    ),
    "no Elastic IP": (
        lambda pair, seen, wanted: pair["addresses"][0].update(public_ip=None, allocation_id=None),
        "cut-off", "the interface has no Elastic IP on 10.0.1.100, and should have 198.51.100.7",
    ),
    "no second Elastic IP": (
        lambda pair, seen, wanted: pair["addresses"].append({"private_ip": "10.0.1.101", "public_ip": None}),
        "cut-off", "the interface has no Elastic IP on 10.0.1.101, and should have one",
    ),
    "a further route in a later table": (
        lambda pair, seen, wanted: (
            seen["tables"][1]["Routes"].append({"DestinationCidrBlock": "10.0.9.0/24", "NetworkInterfaceId": ENI})
            or wanted["route_table_ids"].append("rtb-public")
        ),
        "drift", "10.0.9.0/24 of rtb-public points to the NAT ENI eni-1",
    ),
    "another Elastic IP": (
        lambda pair, seen, wanted: wanted.update(elastic_ips=["eipalloc-2"]), "drift", "should be eipalloc-2",
    ),
    "clients that are not let in": (
        lambda pair, seen, wanted: wanted.update(client_cidrs=["10.0.3.0/24"]),
        "drift", "sg-1 blocks some of the traffic from the clients 10.0.3.0/24",
    ),
    "clients that nobody lets in": (
        lambda pair, seen, wanted: seen["groups"][0].update(IpPermissions=[]),
        "cut-off", "sg-1 blocks inbound traffic from the clients 10.0.2.0/24",
    ),
    "a group without any rule": (
        lambda pair, seen, wanted: seen["groups"][0].update(IpPermissions=[], IpPermissionsEgress=[]),
        "cut-off", "sg-1 blocks inbound traffic from the clients 10.0.2.0/24",
    ),
    "strangers that are let in": (
        lambda pair, seen, wanted: wanted.update(client_cidrs=["10.0.2.0/25"]),
        "drift", "also admits 10.0.2.0/24, which the cluster does not serve",
    ),
    "flows that AWS tracks": (
        lambda pair, seen, wanted: seen["groups"][0]["IpPermissions"].pop(1),
        "drift", "AWS leaves UDP untracked, and should leave TCP and UDP",
    ),
    "deleted with its host": (
        lambda pair, seen, wanted: pair.update(delete_on_termination=True), "drift", "DeleteOnTermination is on",
    ),
}  # fmt: skip


@pytest.mark.parametrize("name", CHANGES)
def test_each_trouble_has_its_kind_and_words(name: str) -> None:
    change, kind, words = CHANGES[name]
    pair, seen, expected = (copy.deepcopy(each) for each in (PAIR, SEEN, EXPECTED))
    change(pair, seen, expected)
    found = pair_health.find(pair, seen, expected)
    assert [each["kind"] for each in found if words in each["text"]] == [kind], found


def test_each_problem_of_the_eni_is_reported_once() -> None:
    seen = {**SEEN, "interfaces": [{**each, "SourceDestCheck": True} for each in reversed(SEEN["interfaces"])]}
    found = pair_health.find({**PAIR, "source_dest_check": True, "delete_on_termination": True}, seen, {})
    assert [each["kind"] for each in found] == ["cut-off", "drift", "cut-off"]
    assert found[-1]["text"].endswith(" on eni-a")


@pytest.mark.parametrize(("state", "kinds"), [("active", []), ("blackhole", ["cut-off"])])
def test_in_two_zones_a_route_to_a_lost_hosts_interface_cuts_its_clients_off(state: str, kinds: list[str]) -> None:
    """As after a takeover by a host that had no right to replace the route."""
    pair = {
        **PAIR,
        "eni_id": None,
        "services": [{"public_ip": "198.51.100.7", "allocation_id": "eipalloc-1", "eni_id": ENI}],
        "routes": [{"route_table_id": "rtb-1", "destination_cidr_block": "0.0.0.0/0", "eni_id": ENI}],
    }
    seen = copy.deepcopy(SEEN)
    seen["tables"][0]["Routes"][0]["State"] = state
    assert [each["kind"] for each in pair_health.find(pair, seen, EXPECTED)] == kinds
    checked = pair_health.find({**pair, "source_dest_check": True}, SEEN, {"elastic_ips": ["eipalloc-1"]})
    assert checked == [{"kind": "cut-off", "text": drift.SOURCE_DEST_CHECK_MESSAGE}]


def test_in_two_zones_each_subnet_needs_its_way_out() -> None:
    services = [{"public_ip": "", "allocation_id": "", "eni_id": each} for each in ("eni-a", ENI)]
    seen = copy.deepcopy(SEEN)
    seen["interfaces"][0]["SubnetId"] = "subnet-2"
    seen["tables"][1].update(Associations=[{"Main": True}], Routes=[])
    first, second = pair_health.find({**PAIR, "eni_id": None, "services": services, "routes": []}, seen, {})
    assert ("subnet-1," in first["text"], "subnet-2," in second["text"]) == (True, True)


def test_the_groups_are_read_only_if_something_is_expected_of_them() -> None:
    expected = [{}, {"client_cidrs": ["10.0.2.0/24"]}, {"untracked_flows": False}]
    assert [pair_health.needs_security_groups(each) for each in expected] == [False, True, True]


def test_a_host_that_finds_no_elastic_ip_knows_that_its_clients_are_cut_off() -> None:
    shown = drift.Observed(False, "eni-attach-1", "i-a", False, "", (), {})
    (finding,) = drift.compare(drift.Expected(ENI, "10.0.1.100", "eipalloc-1"), shown, "i-a")
    assert finding.cuts_off


def test_an_attachment_that_is_not_the_hosts_own_hides_no_other_finding() -> None:
    shown = drift.Observed(True, "", "i-b", False, "", (), {})
    found = drift.compare(drift.Expected(ENI, "10.0.1.100", ""), shown, "i-a")
    assert [each.kind for each in found] == [drift.ATTACHMENT, drift.SOURCE_DEST_CHECK]


def instance(name: str, state: str = "running", pair: str = "nat") -> dict[str, Any]:
    return {
        "InstanceId": name,
        "State": {"Name": state},
        "Tags": pair_info.tag_list({pair_info.PAIR_TAG: pair, "Name": name}),
    }


def interface(eni_id: str, holder: str, elastic_ip: str = "", is_checked: bool = False) -> dict[str, Any]:
    association = {"PublicIp": "198.51.100.7", "AllocationId": elastic_ip} if elastic_ip else None
    return {
        "NetworkInterfaceId": eni_id,
        "VpcId": "vpc-1",
        "Attachment": {"InstanceId": holder},
        "SourceDestCheck": is_checked,
        "PrivateIpAddresses": [{"PrivateIpAddress": "10.0.1.100", "Association": association}],
        "TagSet": pair_info.tag_list({pair_info.PAIR_TAG: "nat"}),
    }


@pytest.mark.parametrize(
    ("others", "kinds"),
    [([], ["drift"]), ([interface("eni-2", "i-b", is_checked=True)], ["cut-off", "cut-off"])],
    ids=["one zone", "two zones"],
)
def test_a_cluster_is_returned_with_its_own_instances_and_routes(others: list[Any], kinds: list[str]) -> None:
    """The clients of rtb-2 are led to a NAT gateway."""
    interfaces = next(iter(pair_info.by_pair([interface(ENI, "i-a", "eipalloc-1"), *others]).values()))
    instances = [instance("i-b"), instance("i-a"), instance("i-old", "terminated"), instance("i-c", pair="other")]
    elsewhere = {"RouteTableId": "rtb-2", "Routes": [{"DestinationCidrBlock": "0.0.0.0/0", "NatGatewayId": "nat-1"}]}
    of_ipv6 = {"RouteTableId": "rtb-3", "Routes": [{"DestinationIpv6CidrBlock": "::/0", "NetworkInterfaceId": ENI}]}
    tables = [{**table, "VpcId": "vpc-1"} for table in (SEEN["tables"][0], elsewhere, of_ipv6)]
    pair = pair_info.describe_with_troubles(interfaces, instances, tables, [], {"route_table_ids": ["rtb-1", "rtb-2"]})
    assert {host["name"]: host["is_holder"] for host in pair["hosts"]} == {"i-a": True, "i-b": False}
    assert [host["name"] for host in pair["hosts"]] == ["i-a", "i-b"]
    assert [route["route_table_id"] for route in pair["routes"]] == ["rtb-1"]
    assert [each["kind"] for each in pair["troubles"]] == kinds


def test_a_hosts_first_interface_is_known_by_its_index_and_not_by_its_place() -> None:
    listed = [{"Attachment": {"DeviceIndex": index}} for index in (1, 0)]
    assert pair_info.primary_interface({"NetworkInterfaces": listed}) == listed[1]
