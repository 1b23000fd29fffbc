# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that nodes find the same VPC settings that block client traffic as the `verify` playbook does."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree
from xml.etree.ElementTree import fromstring

import pytest

from _evernat_core import drift
from _evernat_core.api import ApiError
from evernat.aws.boto_format import from_xml
from evernat.health import reports
from evernat.watcher.checks.silent_clients import ActiveClients
from evernat.watcher.checks.subnet_baseline import EXPIRY_SECONDS, SubnetBaseline
from evernat.watcher.checks.vpc_path import PrimaryInterface, Reader
from tests.support.node.drift_ec2 import ENI, HERE, TABLE, FakeEc2
from tests.support.node.vpc_rules import (
    CLIENTS,
    ECHO,
    EVERYONE,
    LET_IN,
    MTU,
    SOUND,
    SPACE,
    UNTRACKED,
    account_of,
    acl,
    acls,
    groups,
    permission,
    route,
    subnet,
    table,
    tables,
)


def told(**answers: Any) -> list[str]:
    return drift.reasons(account_of(**answers).find())


def test_a_healthy_cluster_has_no_problems() -> None:
    assert told() == []
    assert account_of().scan().lacking == ""
    assert account_of(DescribeVpcBlockPublicAccessExclusions=ApiError("UnauthorizedOperation")).scan().lacking == ""


CUTS: dict[str, tuple[dict[str, Any], str]] = {
    "a security tool takes rules off the interface's group": (
        {"DescribeSecurityGroups": groups(MTU, ECHO)}, "sg-1 blocks inbound traffic from the clients 10.0.2.0/24",
    ),
    "nothing may leave": (
        {"DescribeSecurityGroups": groups(LET_IN, UNTRACKED, out="")}, "sg-1 blocks all outbound traffic",
    ),
    "a network ACL for Linux's own ports": (
        {"DescribeNetworkAcls": acls(acl("acl-1", "subnet-1", 32768, protocol="6"))},
        "blocks TCP replies to the ports 1024-32767",
    ),
    "HTTPS alone is let in": (
        {"DescribeNetworkAcls": acls(acl("acl-1", "subnet-1", 443, 443, "6"))}, "blocks TCP and UDP replies",
    ),
    "UDP alone is let in": (
        {"DescribeNetworkAcls": acls(acl("acl-1", "subnet-1", protocol="17"))}, "blocks TCP replies",
    ),
    "the clients' own network ACL": (
        {"DescribeNetworkAcls": acls(acl("acl-1", "subnet-1"), acl("acl-2", "subnet-2", 22, 22, "6"))},
        "the network ACL acl-2 of subnet-2 blocks TCP and UDP replies from the internet",
    ),
    "the public subnet loses its route": (
        {"DescribeRouteTables": tables(public=route("local", "10.0.0.0/16"))},
        "rtb-public, the route table of the NAT subnet subnet-1, has no route for 0.0.0.0/0",
    ),
    "its internet gateway is gone": (
        {"DescribeRouteTables": tables(public=route("igw-1", state="blackhole"))}, "to igw-1 (a blackhole)",
    ),
    "the account's security team blocks public access": (
        {"DescribeSubnets": subnet("block-ingress")},
        "VPC Block Public Access (block-ingress) blocks internet access for NAT instances in subnet-1",
    ),
    "the clients' route leads to what is gone": (
        {"DescribeRouteTables": tables(private=route("eni-9", state="blackhole"))}, "points to eni-9 (a blackhole)",
    ),
}  # fmt: skip


@pytest.mark.parametrize("name", CUTS)
def test_each_block_is_reported_as_one(name: str) -> None:
    answers, words = CUTS[name]
    reasons = [reason for reason in told(**answers) if words in reason]
    assert [reports.cuts_off(reason) for reason in reasons] == [True], told(**answers)


@pytest.mark.parametrize(
    ("answers", "words"),
    [
        ({"DescribeSecurityGroups": groups(LET_IN, MTU)}, "AWS leaves nothing untracked, and should leave TCP and UDP"),
        (
            {"DescribeRouteTables": tables(private=route(ENI) + route(ENI, "10.0.9.0/24"))},
            f"10.0.9.0/24 of {TABLE} points to the NAT ENI {ENI}",
        ),
    ],
)
def test_a_difference_that_blocks_no_client_is_drift(answers: dict[str, Any], words: str) -> None:
    (reason,) = told(**answers)
    assert words in reason
    assert not reports.cuts_off(reason)


def of_hosts(*rules: str) -> str:
    """The interface's group as it should be, and the hosts' group."""
    item = f"<item><groupId>sg-9</groupId><ipPermissions>{''.join(rules)}</ipPermissions></item></securityGroupInfo>"
    return str(SOUND["DescribeSecurityGroups"]).replace("</securityGroupInfo>", item)


OWN_GROUP = "<groups><item><groupId>sg-9</groupId></item></groups>"
NEIGHBOUR = "<ipRanges><item><cidrIp>10.0.1.11/32</cidrIp></item></ipRanges>"
COROSYNC = "<item><ipProtocol>udp</ipProtocol><fromPort>5405</fromPort><toPort>5405</toPort>{}</item>"


@pytest.mark.parametrize(
    ("rules", "words"),
    [
        ([COROSYNC.format(OWN_GROUP), ECHO], ""),
        ([COROSYNC.format(NEIGHBOUR), ECHO], ""),
        ([permission("-1", OWN_GROUP)], ""),
        ([ECHO], "the security group sg-9 blocks Corosync (UDP 5405) from the other node"),
        ([], "blocks Corosync (UDP 5405) and echo requests (ICMP) from the other node"),
    ],
)
def test_the_traffic_that_the_nodes_need_between_them(rules: list[str], words: str) -> None:
    account = account_of(DescribeSecurityGroups=of_hosts(*rules))
    account._path_check.host = lambda: PrimaryInterface(["sg-9"], ["10.0.1.11"])
    reasons = drift.reasons(account.find())
    assert [words in reason and not reports.cuts_off(reason) for reason in reasons] == [True] * bool(words), reasons


def test_ec2_is_asked_for_the_groups_of_the_interface_and_of_the_host() -> None:
    account, client = account_of(), FakeEc2(**SOUND)
    account._connect = lambda: (client, lambda timeout: HERE)
    account._path_check.host = lambda: PrimaryInterface(["sg-9"], ["10.0.1.11"])
    account.find()
    asked = client.asked[client.actions().index("DescribeSecurityGroups")]
    assert [*asked.values()][1:] == ["group-id", "sg-1", "sg-2", "sg-9"]


def test_the_rules_of_the_instances_group_do_not_count_for_the_nat_eni() -> None:
    shown = of_hosts(permission("-1", EVERYONE)).replace(LET_IN + UNTRACKED, "")
    account = account_of(DescribeSecurityGroups=shown)
    account._path_check.host = lambda: PrimaryInterface(["sg-9"], ["10.0.1.11"])
    assert any("sg-1 blocks inbound traffic from the clients" in reason for reason in drift.reasons(account.find()))


def test_a_group_of_the_hosts_that_cannot_be_read_is_no_finding() -> None:
    account = account_of(DescribeSecurityGroups=ApiError("UnauthorizedOperation"))
    account._path_check.host = lambda: PrimaryInterface(["sg-9"], ["10.0.1.11"])
    assert account.find() == []


def test_a_filter_without_a_value_asks_for_nothing() -> None:
    client: Any = FakeEc2()
    assert (Reader(client, lambda: 1.0).read("DescribeSecurityGroups", {"group-id": []}), client.asked) == ([], [])


def test_exclusions_are_read_in_pages() -> None:
    page = "<R><vpcBlockPublicAccessExclusionSet><item><id>{}</id></item></vpcBlockPublicAccessExclusionSet>{}</R>"
    client, action = Mock(), "DescribeVpcBlockPublicAccessExclusions"
    client.ask.side_effect = map(fromstring, (page.format("a", "<nextToken>t</nextToken>"), page.format("b", "")))
    assert Reader(client, lambda: 1.0).read(action, {}) == [{"Id": "a"}, {"Id": "b"}]
    first = {"Action": action, "MaxResults": "1000"}
    assert [call.args[0] for call in client.ask.call_args_list] == [first, {**first, "NextToken": "t"}]


def test_an_exclusion_from_vpc_block_public_access_counts() -> None:
    arn = "arn:aws:ec2:eu-west-1:1:subnet/subnet-1"
    mode = "<internetGatewayExclusionMode>allow-bidirectional</internetGatewayExclusionMode>"
    made = f"<resourceArn>{arn}</resourceArn>{mode}"
    shown = f"<R><vpcBlockPublicAccessExclusionSet><item>{made}</item></vpcBlockPublicAccessExclusionSet></R>"
    answers = {"DescribeSubnets": subnet("block-ingress"), "DescribeVpcBlockPublicAccessExclusions": shown}
    assert told(**answers) == []
    answers["DescribeVpcBlockPublicAccessExclusions"] = ApiError("UnauthorizedOperation")  # type: ignore[assignment]
    assert told(**answers) == [], "nothing is sure"


def test_clients_that_are_answered_make_some_questions_needless() -> None:
    """VPC Block Public Access would leave nobody an answer."""
    asked = list[str]()

    class Client(FakeEc2):
        def ask(self, parameters: dict[str, str], timeout: float) -> Any:
            asked.append(parameters["Action"])
            return super().ask(parameters, timeout)

    account = account_of()
    account._connect = lambda: (Client(**SOUND), lambda timeout: HERE)  # type: ignore[assignment, return-value]
    counts = iter([(5, 5), (9, 8), (12, 8)])
    account._path_check.active_clients = ActiveClients(lambda: next(counts), tuple)
    needed = []
    for _unused in range(3):
        asked.clear()
        account.find()
        needed.append("DescribeSubnets" in asked)
    assert needed == [True, False, True]


@pytest.mark.parametrize(("attempts", "scans_until_found"), [(0, 48), (1, 0)], ids=["idle", "a client connects"])
def test_an_idle_cluster_rarely_checks_why_it_is_idle(attempts: int, scans_until_found: int) -> None:
    scanner, count = account_of(), Mock(return_value=(0, 0))
    scanner._path_check.active_clients = ActiveClients(count, tuple)
    assert [scanner.find() for _unused in range(3)] == [[], [], []]
    scanner._connect = account_of(
        DescribeSubnets=subnet("block-bidirectional"), DescribeVpcBlockPublicAccessExclusions="<R/>"
    )._connect
    count.return_value = (attempts, 0)
    assert [bool(scanner.find()) for _unused in range(60)] == [scan >= scans_until_found for scan in range(60)]


def test_clients_in_an_office_need_a_route_back() -> None:
    local, office = route("local", "10.0.0.0/16") + route("local", "10.1.0.0/16"), route("vgw-1", "10.8.0.0/16")
    local += route("local", "2001:db8::/56").replace("destinationCidrBlock", "destinationIpv6CidrBlock")
    for public, is_told in ((local + route("igw-1") + office, False), (local + route("igw-1"), True)):
        account = account_of(DescribeRouteTables=tables(public=public), DescribeSecurityGroups="<R/>")
        account._path_check.clients = lambda: [*CLIENTS, "10.8.0.0/16"]
        reasons = [reason for reason in drift.reasons(account.find()) if "has no route back to them" in reason]
        assert [reports.cuts_off(reason) for reason in reasons] == [True] * is_told
        assert len(account.find()) == is_told
    assert "10.8.0.0/16 are outside of vpc-1, and rtb-public, the route table of subnet-1, has" in reasons[0]


@pytest.mark.parametrize(("pair", "is_told"), [("nat", True), ("other", False)])
def test_an_extra_route_to_the_peer_is_reported(pair: str, is_told: bool) -> None:
    """Whoever is root there could listen. A firewall of the user's own may have such routes."""

    def interface(name: str, pair: str) -> str:
        team = "<item><key>team</key><value>ops</value></item>"
        tag = f"<tagSet><item><key>evernat:pair</key><value>{pair}</value></item>{team}</tagSet>"
        return f"<item><networkInterfaceId>{name}</networkInterfaceId>{tag}</item>"

    class Vpc(FakeEc2):
        def ask(self, parameters: dict[str, str], timeout: float) -> Any:
            if parameters.get("Filter.2.Name") == "network-interface-id":
                assert parameters["Filter.1.Value.1"] == "vpc-1"
                shown = "".join(
                    interface(*each) for each in ((ENI, "nat"), ("eni-9", pair)) if each[0] in parameters.values()
                )
                return ElementTree.fromstring(f"<R><networkInterfaceSet>{shown}</networkInterfaceSet></R>")
            return super().ask(parameters, timeout)

    account = account_of()
    answers = {**SOUND, "DescribeRouteTables": tables(private=route(ENI) + route("eni-9", "10.0.9.0/24"))}
    account._connect = lambda: (Vpc(**answers), lambda timeout: HERE)  # type: ignore[assignment, return-value]
    assert ["points to the NAT ENI eni-9" in reason for reason in drift.reasons(account.find())] == [True] * is_told
    for default in ("igw-1", "eni-9"):
        answers["DescribeRouteTables"] = tables(private=route(default) + route("eni-9", "10.0.9.0/24"))
        assert any("points to the NAT ENI eni-9" in reason for reason in drift.reasons(account.find())) == is_told
    answers["DescribeRouteTables"] = tables(private=route("eni-9") + route(ENI, "10.0.9.0/24"))
    assert any(f"points to the NAT ENI {ENI}" in reason for reason in drift.reasons(account.find()))


def test_a_firewall_before_the_pair_is_no_cut() -> None:
    """Who made the objects himself may lead the pair's subnet through one."""
    assert told(DescribeRouteTables=tables(public=route("eni-7"))) == []
    assert told(DescribeRouteTables=tables(public=route("eni-7")), DescribeSubnets=subnet("block-ingress")) == []
    assert told(DescribeRouteTables=tables(public=route("eni-7", state="blackhole"))) != []


def test_tracked_flows_are_fine_unless_untracked_ones_are_configured() -> None:
    assert told(DescribeSecurityGroups=groups(LET_IN, ECHO)) == []


def test_the_role_of_an_earlier_release_gets_a_hint_and_no_trouble_but_that() -> None:
    """And all else is still looked at."""
    denied = ApiError("UnauthorizedOperation", "no")
    rights = {"DescribeNetworkAcls": denied, "DescribeSecurityGroups": denied}
    outcome = account_of(**rights).scan()
    assert (outcome.found, outcome.trouble) == ([], "")
    assert "may not call ec2:DescribeNetworkAcls and ec2:DescribeSecurityGroups" in outcome.lacking
    assert account_of(**rights).dry_run() == ""
    assert len(told(**rights, DescribeRouteTables=tables(private=route("eni-9", state="blackhole")))) == 1


def test_a_pair_without_routes_of_its_own_needs_no_right_to_read_them() -> None:
    account = account_of(DescribeRouteTables=ApiError("UnauthorizedOperation"))
    account.expected = drift.Expected(ENI, "10.0.1.100")
    assert account.scan().trouble == ""


def test_an_ec2_that_throttles_is_no_finding() -> None:
    outcome = account_of(DescribeNetworkAcls=ApiError("RequestLimitExceeded", "slow down")).scan()
    assert outcome.found is None
    assert "RequestLimitExceeded" in outcome.trouble


def test_a_finding_names_the_tool_or_person_that_must_fix_it() -> None:
    for name, (answers, _words) in CUTS.items():
        is_sites = "group" in name or "may leave" in name or "clients' route" in name
        assert {reports.needs_manual_fix(reason) for reason in told(**answers)} == {not is_sites}, name


# --- the clients' subnets, beside what they were ---------------------------------------------------------------------


def look(before: SubnetBaseline, now: float, private: str, closed: tuple[str, ...] = (), led: str = TABLE) -> list[str]:
    """Two subnets with clients. led: the route table of the second one."""
    routes = table(TABLE, "subnet-2", route(ENI)) + table(led, "subnet-3", private)
    shown = [
        acl(f"acl-{each[-1]}", each, *((22, 22, "6") if each in closed else ())) for each in ("subnet-2", "subnet-3")
    ]
    found = from_xml(ElementTree.fromstring(f"<R><a>{routes}</a><b>{''.join(shown)}</b></R>"))
    return [finding.text for finding in before.evaluate(found["A"], found["B"], [TABLE], now)]


def test_a_subnet_that_was_always_closed_is_meant_so() -> None:
    before = SubnetBaseline()
    assert look(before, 0.0, route(ENI), ("subnet-3",)) == []
    (text,) = look(before, 90.0, route(ENI), ("subnet-2", "subnet-3"))[:1]
    assert "acl-2 of subnet-2" in text


def test_a_newly_blocked_subnet_is_reported_for_a_day() -> None:
    before = SubnetBaseline()
    assert look(before, 0.0, route(ENI)) == []
    assert "acl-3 of subnet-3" in look(before, 90.0, route(ENI), ("subnet-3",))[0]
    assert look(before, EXPIRY_SECONDS + 1, route(ENI), ("subnet-3",)) == []


def test_a_subnet_that_another_route_table_has_taken() -> None:
    before = SubnetBaseline()
    look(before, 0.0, route(ENI))
    (text,) = look(before, 90.0, route("local", "10.0.0.0/16"), led="rtb-new")
    assert (
        text
        == "subnet-3, whose clients used the cluster, is now associated with rtb-new, which has no route for 0.0.0.0/0"
    )
    assert look(before, 180.0, route("nat-1"), led="rtb-new") == [], "its clients have another way"
    assert look(before, 270.0, route("nat-1", state="blackhole"), led="rtb-new") == [], "and are no longer ours"


# --- clients that fell silent ----------------------------------------------------------------------------------------


def silent(*out: str) -> list[str]:
    """One client had connections, and begins no more. out: rules of its group."""
    client = "<groupSet><item><groupId>sg-app</groupId></item></groupSet>"
    rules = f"<ipPermissionsEgress>{''.join(out)}</ipPermissionsEgress>"
    shown = f"<R {SPACE}><securityGroupInfo><item><groupId>sg-app</groupId>{rules}</item></securityGroupInfo></R>"

    class Vpc(FakeEc2):
        def ask(self, parameters: dict[str, str], timeout: float) -> Any:
            if (parameters.get("Filter.1.Value.1"), parameters.get("Filter.2.Value.1")) == ("vpc-1", "10.0.2.10"):
                return ElementTree.fromstring(
                    f"<R><networkInterfaceSet><item>{client}</item></networkInterfaceSet></R>"
                )
            if parameters.get("Filter.1.Value.1") == "sg-app":
                return ElementTree.fromstring(shown)
            return super().ask(parameters, timeout)

    counts = iter([(5, 5), (9, 9), (9, 9)])
    account = account_of()
    account._connect = lambda: (Vpc(**SOUND), lambda timeout: HERE)  # type: ignore[assignment, return-value]
    account._path_check.active_clients = ActiveClients(lambda: next(counts), lambda: ["10.0.2.10"])
    found = [drift.reasons(account.find()) for _unused in range(3)]
    assert found[:2] == [[], []]
    return found[2]


def test_silent_clients_whose_own_groups_block_all_egress_are_reported() -> None:
    for rules in ([], [permission("-1", "<ipRanges><item><cidrIp>10.0.0.0/16</cidrIp></item></ipRanges>")]):
        (reason,) = silent(*rules)
        assert "their own security groups allow no traffic to the internet: sg-app" in reason
        assert reports.cuts_off(reason)


def test_clients_that_could_talk_only_sleep() -> None:
    assert silent(permission("-1", EVERYONE)) == []
    assert (
        silent(permission("tcp", "<prefixListIds><item><prefixListId>pl-1</prefixListId></item></prefixListIds>")) == []
    )
