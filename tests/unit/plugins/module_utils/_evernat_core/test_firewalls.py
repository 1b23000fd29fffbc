# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the detection of network ACLs and security groups that block NAT traffic."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import firewalls

ANY, VPC, CLIENTS = "0.0.0.0/0", "10.0.0.0/16", ["10.0.2.0/24"]
TCP, UDP, ALL = "6", "17", "-1"
Entry = dict[str, Any]


def entry(way: str, protocol: str = ALL, cidr: str = ANY, ports: tuple[int, int] | None = None, **more: Any) -> Entry:
    span = {"PortRange": {"From": ports[0], "To": ports[1]}} if ports else {}
    return {"Egress": way == "out", "Protocol": protocol, "CidrBlock": cidr, "RuleAction": "allow", **span, **more}


def acl(*entries: Entry) -> list[dict[str, Any]]:
    numbered = [{"RuleNumber": number, **each} for number, each in enumerate(entries, 100)]
    last = [{**entry(way, RuleAction="deny"), "RuleNumber": 32767} for way in ("in", "out")]
    subnets = [{"SubnetId": "subnet-0"}, {"SubnetId": "subnet-1"}]
    return [
        {"NetworkAclId": "acl-0"},
        {"NetworkAclId": "acl-1", "Associations": subnets, "Entries": [*last, *numbered]},
    ]


def pair(*entries: Entry) -> list[str]:
    found = firewalls.acl_of_cluster("subnet-1", acl(*entries), CLIENTS)
    return [gap.text.removeprefix("the network ACL acl-1 of subnet-1 blocks ") for gap in found]


OUT, LOCAL = entry("out"), entry("in", cidr=VPC)
ANSWERS = (1024, 65535)
LINUX = (32768, 65535)
HALVES = ((1024, 40000), (40001, 65535))


@pytest.mark.parametrize(
    "entries",
    [
        pytest.param([OUT, entry("in")], id="EC2's own"),
        pytest.param([OUT, LOCAL, entry("in", TCP, ports=ANSWERS), entry("in", UDP, ports=ANSWERS)], id="answers"),
        pytest.param(
            [entry("out", TCP, ports=(443, 443)), entry("out", cidr=VPC), LOCAL, entry("in", TCP, ports=ANSWERS)],
            id="HTTPS alone is let out, so nobody waits for UDP",
        ),
        pytest.param(
            [entry("in", cidr="198.51.100.0/24", RuleAction="deny"), entry("in", cidr="64.0.0.0/4", RuleAction="deny"),
             entry("in"), OUT],
            id="some countries are kept away",
        ),
        pytest.param(
            [entry(way, cidr=cidr) for way in ("in", "out") for cidr in ("203.0.113.0/24", VPC)], id="partners alone",
        ),
        pytest.param(
            [OUT, LOCAL, *(entry("in", ports=span, protocol=kind) for kind in (TCP, UDP) for span in HALVES)],
            id="in two parts",
        ),
        pytest.param(
            [*(entry("in", cidr=f"203.0.113.{last}/32", RuleAction="deny") for last in range(30)), entry("in"), OUT],
            id="many single addresses are kept away",
        ),
        pytest.param([entry("in", cidr="10.0.2.0/25", RuleAction="deny"), entry("in"), OUT], id="some clients alone"),
        pytest.param(
            [*(entry("in", cidr=cidr, RuleAction="deny") for cidr in ("32.0.0.0/4", "64.0.0.0/3")), entry("in"), OUT],
            id="a fifth of the internet is kept away",
        ),
        pytest.param([entry("in", CidrBlock=None, RuleAction="deny"), entry("in"), OUT], id="no IPv6"),
        pytest.param([entry("in"), entry("out", cidr="10.0.0.0/7")], id="a network that is half private"),
        pytest.param([entry("in", ports=(0, 0)), OUT], id="a rule for all protocols has no ports"),
    ],
)  # fmt: skip
def test_an_acl_that_lets_all_pass_that_the_pair_needs(entries: list[Entry]) -> None:
    assert pair(*entries) == []


@pytest.mark.parametrize(
    ("entries", "told"),
    [
        (
            [OUT, LOCAL, entry("in", TCP, ports=LINUX), entry("in", UDP, ports=LINUX)],
            ["TCP and UDP replies to the ports 1024-32767: NAT uses the source ports 1024-65535"],
        ),
        ([OUT, LOCAL, entry("in", TCP, ports=(443, 443))], ["TCP and UDP replies from the internet"]),
        (
            [OUT, LOCAL, entry("in", TCP, ports=ANSWERS)],
            ["UDP replies from the internet: allow them, or deny outbound UDP too"],
        ),
        ([OUT, LOCAL, entry("in", UDP, ports=ANSWERS)], ["TCP replies from the internet"]),
        (
            [entry("in", TCP, ports=(3389, 3389), RuleAction="deny"), entry("in"), OUT],
            ["TCP replies to the ports 3389: NAT uses the source ports 1024-65535"],
        ),
        (
            [OUT, LOCAL, entry("in", UDP), entry("in", TCP, "203.0.113.0/24", LINUX)],
            ["TCP replies from the internet"],
        ),
        ([entry("in"), entry("out", cidr=VPC)], ["outbound TCP to the internet"]),
        ([entry("in"), entry("out", cidr=CLIENTS[0])], ["outbound TCP to the internet"]),
        ([entry("in"), entry("out", TCP, ports=(443, 443))], ["replies to the clients 10.0.2.0/24"]),
        (
            [*(entry("in", cidr=cidr, RuleAction="deny") for cidr in ("64.0.0.0/3", "128.0.0.0/2")), entry("in"), OUT],
            ["TCP and UDP replies from the internet"],
        ),
        (
            [OUT, LOCAL, entry("in", TCP, ports=LINUX)],
            [
                "TCP replies to the ports 1024-32767: NAT uses the source ports 1024-65535",
                "UDP replies from the internet: allow them, or deny outbound UDP too",
            ],
        ),
        ([entry("in"), entry("out", UDP), entry("out", cidr=VPC)], ["outbound TCP to the internet"]),
        (
            [OUT, entry("in", cidr="10.0.2.0/24", RuleAction="deny"), entry("in")],
            ["inbound traffic from the clients 10.0.2.0/24"],
        ),
        (
            [entry("in"), entry("out", TCP, cidr=VPC, RuleAction="deny"), OUT],
            ["replies to the clients 10.0.2.0/24"],
        ),
        (
            [],
            [
                "outbound TCP to the internet",
                "inbound traffic from the clients 10.0.2.0/24",
                "replies to the clients 10.0.2.0/24",
            ],
        ),
    ],
)
def test_traffic_that_an_acl_blocks_is_named(entries: list[Entry], told: list[str]) -> None:
    assert pair(*entries) == told


def test_the_first_rule_that_matches_decides() -> None:
    late = [entry("in", RuleAction="deny", RuleNumber=200), entry("in", RuleNumber=90), OUT]
    assert pair(*late) == []
    as_text = [{**each, "RuleNumber": str(each["RuleNumber"])} for each in late[:2]]  # as in EC2's XML
    assert pair(*as_text, OUT) == []
    assert pair(entry("in", RuleAction="deny", RuleNumber=80), entry("in", RuleNumber=90), OUT) != []


def test_clients_send_from_fewer_ports() -> None:
    windows = (49152, 65535)
    for ports, told in ((windows, []), ((1024, 49151), ["TCP replies from the internet"])):
        found = firewalls.acl_of_clients("subnet-1", acl(entry("out", TCP), entry("in", TCP, ports=ports)))
        assert [gap.text.partition(" blocks ")[2] for gap in found] == told
    assert firewalls.acl_of_clients("subnet-9", acl()) == [], "EC2 has not shown it"


def group(*into: dict[str, Any], out: Any = ("-1",)) -> dict[str, Any]:
    egress = [{"IpProtocol": each, "IpRanges": [{"CidrIp": ANY}]} for each in out]
    return {"GroupId": "sg-1", "IpPermissions": [*into], "IpPermissionsEgress": egress}


def rule(protocol: str, *cidrs: str, **more: Any) -> dict[str, Any]:
    span = {} if protocol == "-1" else {"FromPort": 0, "ToPort": 65535}
    return {"IpProtocol": protocol, **span, "IpRanges": [{"CidrIp": cidr} for cidr in cidrs], **more}


OPEN = [rule("tcp", ANY), rule("udp", ANY)]
OF_SITE = {"Tags": [{"Key": "Name", "Value": "nat"}, {"Key": "evernat:pair", "Value": "nat"}]}
ECHO = {"IpProtocol": "icmp", "FromPort": 8, "ToPort": -1, "UserIdGroupPairs": [{"GroupId": "sg-hosts"}]}


@pytest.mark.parametrize(
    ("groups", "told"),
    [
        ([group(rule("-1", *CLIENTS), ECHO, *OPEN)], []),
        ([group(rule("-1", VPC))], []),
        ([group(rule("-1", "10.0.3.0/24", *CLIENTS))], []),
        ([group({"IpProtocol": "tcp", "IpRanges": [{"CidrIp": VPC}]})], []),
        ([group(rule("tcp", VPC, FromPort="", ToPort=""))], []),
        (
            [group(), {**group(), "GroupId": "sg-2"}],
            [("the security groups sg-1, sg-2 block inbound traffic from the clients 10.0.2.0/24", True)],
        ),
        ([group(rule("-1", "10.0.2.0/25", "10.0.2.128/25"))], []),
        ([group(ECHO), {**group(rule("-1", *CLIENTS)), "GroupId": "sg-2"}], []),
        ([group(rule("-1", UserIdGroupPairs=[{"GroupId": "sg-apps"}]))], []),
        ([group(rule("tcp", PrefixListIds=[{"PrefixListId": "pl-1"}]))], []),
        (
            [group(rule("udp", VPC))],
            [("the security group sg-1 blocks inbound traffic from the clients 10.0.2.0/24", True)],
        ),
        ([{**group(*OPEN), "Tags": OF_SITE["Tags"][:1]}], []),
        ([group(ECHO)], [("the security group sg-1 blocks inbound traffic from the clients 10.0.2.0/24", True)]),
        (
            [group(rule("-1", "10.0.3.0/24"))],
            [("the security group sg-1 blocks inbound traffic from the clients 10.0.2.0/24", True)],
        ),
        (
            [{**group(*OPEN), **OF_SITE}],
            [("the security group sg-1 blocks some of the traffic from the clients 10.0.2.0/24", False)],
        ),
        ([group(rule("tcp", "10.0.2.0/28"))], []),  # as somebody else wants it
        (
            [{**group(*OPEN), **OF_SITE}, {**group(), "GroupId": "sg-2"}],
            [("the security groups sg-1, sg-2 block some of the traffic from the clients 10.0.2.0/24", False)],
        ),
        ([{**group(*OPEN), **OF_SITE}, group(rule("-1", *CLIENTS))], []),
        ([group(ECHO, rule("-1", UserIdGroupPairs=[{"GroupId": "sg-apps"}]))], []),
        ([group(rule("-1", *CLIENTS), out=())], [("the security group sg-1 blocks all outbound traffic", True)]),
        (
            [group({**ECHO, "IpProtocol": "-1"}, out=())],
            [("the security group sg-1 blocks all outbound traffic", True)],
        ),
    ],
)  # fmt: skip
def test_traffic_that_the_security_groups_block_is_named(groups: list[Any], told: list[tuple[str, bool]]) -> None:
    assert [tuple(gap) for gap in firewalls.groups_of_interface(groups, CLIENTS)] == told


def test_all_that_the_security_groups_keep_back_is_named() -> None:
    clients = [*CLIENTS, "10.0.3.0/24", "10.0.4.0/24"]
    (gap,) = firewalls.groups_of_interface([group(rule("-1", *CLIENTS))], clients)
    assert gap.text.endswith("inbound traffic from the clients 10.0.3.0/24, 10.0.4.0/24")
    assert (
        firewalls.non_client_networks([group(rule("-1", *clients), {**ECHO, "IpProtocol": "-1"})], CLIENTS)
        == clients[1:]
    )
    (gap,) = firewalls.groups_of_hosts([group()], ["10.0.1.5"])
    assert "blocks Corosync (UDP 5405) and echo requests (ICMP) from" in gap.text
    assert not gap.cuts_off


@pytest.mark.parametrize(
    ("spans", "text"),
    [
        ([], ""),
        ([(22, 22)], "22"),
        ([(1024, 32767), (65535, 65535), (0, 0)], "0, 1024-32767, 65535"),
        ([(0, 65535)], "0-65535"),
    ],
)
def test_ports_are_written_as_people_write_them(spans: list[tuple[int, int]], text: str) -> None:
    assert firewalls.format_ports(sum(firewalls.ports(*span) for span in spans)) == text


@pytest.mark.parametrize("whom", [{"IpRanges": [{"CidrIp": VPC}]}, {"UserIdGroupPairs": [{"GroupId": "sg-hosts"}]}])
@pytest.mark.parametrize(
    ("protocol", "port", "gaps"), [("udp", 5405, 0), ("udp", 5404, 1), ("udp", 5406, 1), ("tcp", 5405, 1)]
)
def test_corosync_needs_its_protocol_and_its_port(whom: dict[str, Any], protocol: str, port: int, gaps: int) -> None:
    another = rule("udp", "10.0.9.0/24")
    groups = [group({**ECHO, "ToPort": 0}, another, rule(protocol, FromPort=port, ToPort=port, **whom))]
    told = "the security group sg-1 blocks Corosync (UDP 5405) from the other node"
    assert [gap.text for gap in firewalls.groups_of_hosts(groups, ["10.0.1.5"])] == [told] * gaps


@pytest.mark.parametrize(
    ("groups", "told"),
    [
        ([{**group(*OPEN), **OF_SITE}], ""),
        ([{**group(rule("tcp", ANY, FromPort=22, ToPort=22)), **OF_SITE}], ""),
        ([{**group(OPEN[0]), **OF_SITE}], "AWS leaves TCP untracked, and should leave TCP and UDP"),
        ([{**group(), **OF_SITE}, group(OPEN[0])], ""),
        ([{**group(OPEN[0]), **OF_SITE}, group()], "AWS leaves TCP untracked, and should leave TCP and UDP"),
        ([{**group(OPEN[0]), **OF_SITE}, group(*OPEN)], ""),
        (
            [{**group(rule("tcp", ANY, FromPort=22, ToPort=22), rule("icmp", ANY)), **OF_SITE}],
            "AWS leaves nothing untracked, and should leave TCP and UDP",
        ),
    ],
)
def test_groups_that_site_has_made_leave_all_flows_untracked_or_none(groups: list[Any], told: str) -> None:
    assert firewalls.tracking_problem(groups).partition(":")[0] == told


def test_flows_that_are_to_be_tracked_are_not_left_untracked() -> None:
    assert "TCP and UDP untracked, and should leave nothing" in firewalls.tracking_problem([group(*OPEN)], False)


@pytest.mark.parametrize(
    ("leads_to", "state", "is_stopped"),
    [("igw-1", "create-complete", False), ("igw-1", "delete-complete", True), ("", "delete-complete", True),
     ("tgw-1", "delete-complete", False), ("igw-1", "create-in-progress", False), ("igw-1", "update-complete", False),
     ("igw-1", "update-in-progress", False), ("igw-1", "", False), ("vpce-1", "delete-complete", True)],
)  # fmt: skip
def test_whom_vpc_block_public_access_stops(leads_to: str, state: str, is_stopped: bool) -> None:
    subnet = {"SubnetId": "subnet-1", "BlockPublicAccessStates": {"InternetGatewayBlockMode": "block-ingress"}}
    made = {"ResourceArn": "arn:subnet/subnet-1", "InternetGatewayExclusionMode": "allow-bidirectional", "State": state}
    another = {**made, "ResourceArn": "arn:subnet/subnet-2"}
    assert bool(firewalls.block_public_access(subnet, leads_to, [another, made])) is is_stopped


IPV6_CLIENTS = ["2001:db8:0:2::/64", "2001:db8:0:3::/64"]
IPV6_CASES = [
    (["::/0"], []),
    (["2001:db8::/56"], []),
    (IPV6_CLIENTS[:1], IPV6_CLIENTS[1:]),
    ([], IPV6_CLIENTS),
]


@pytest.mark.parametrize(("allowed", "blocked"), IPV6_CASES)
def test_ipv6_clients_need_ipv6_rules_in_the_acl(allowed: list[str], blocked: list[str]) -> None:
    sources = [{"CidrBlock": "0.0.0.0/0"}, *({"Ipv6CidrBlock": cidr} for cidr in allowed)]
    entries = [
        {"RuleNumber": number, "Protocol": "-1", "RuleAction": "allow", "Egress": egress, **source}
        for number, source in enumerate(sources)
        for egress in (False, True)
    ]
    acls = [{"NetworkAclId": "acl-1", "Associations": [{"SubnetId": "subnet-1"}], "Entries": entries}]
    found = firewalls.acl_of_cluster("subnet-1", acls, [*CLIENTS, *IPV6_CLIENTS])
    assert [gap.text.partition("the clients ")[2] for gap in found] == [", ".join(blocked)] * 2 * bool(blocked)


@pytest.mark.parametrize(("allowed", "blocked"), IPV6_CASES)
def test_ipv6_clients_need_ipv6_rules_in_the_security_group(allowed: list[str], blocked: list[str]) -> None:
    groups = [group({**rule("-1", *CLIENTS), "Ipv6Ranges": [{"CidrIpv6": cidr} for cidr in allowed]})]
    found = firewalls.groups_of_interface(groups, [*CLIENTS, *IPV6_CLIENTS], is_of_site=True)
    assert [gap.text.partition("the clients ")[2] for gap in found] == [", ".join(blocked)] * bool(blocked)
    assert firewalls.non_client_networks(groups, [*CLIENTS, *IPV6_CLIENTS]) == []


def test_an_ipv6_rule_admits_no_ipv4_client() -> None:
    (gap,) = firewalls.groups_of_interface([group({"IpProtocol": "-1", "Ipv6Ranges": [{"CidrIpv6": "::/0"}]})], CLIENTS)
    assert gap.cuts_off
