# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the nat_pair_removal module on an emulated account. The EC2 call log shows the changes and their order."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Api, Ec2, Failure, Iam
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import MonotonicClock
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan import teardown

from lab.aws import Fault
from tests.support.emulator.conformance import Account, account

DEFAULT = "0.0.0.0/0"
PAIR, TRIAL = "evernat:pair", "evernat:trial"
TAGGED = {
    "network_interfaces": "NetworkInterfaces",
    "security_groups": "SecurityGroups",
    "addresses": "Addresses",
    "key_pairs": "KeyPairs",
    "route_tables": "RouteTables",
    "subnets": "Subnets",
    "internet_gateways": "InternetGateways",
    "vpcs": "Vpcs",
}


@pytest.fixture(scope="module")
def server() -> Iterator[Account]:
    with account(large_account=True, terminating_delay=0.3) as made:
        yield made


def tags(kind: str, label: str, tag: str = PAIR, pair: str = "nat") -> dict[str, Any]:
    marks = [{"Key": tag, "Value": pair}, {"Key": "Name", "Value": label}]
    return {"TagSpecifications": [{"ResourceType": kind, "Tags": marks}]}


@dataclass
class Pair:
    """A pair as the role makes it, in the account's VPC or in one that was made for it."""

    aws: Account
    hosts: list[str] = field(default_factory=list)
    interfaces: list[str] = field(default_factory=list)
    addresses: list[str] = field(default_factory=list)
    tables: list[str] = field(default_factory=list)
    groups: dict[str, str] = field(default_factory=dict)

    def make_groups(self) -> None:
        ec2 = self.aws.ec2
        for name in ("nat-hosts", "nat-nat"):
            made = ec2.create_security_group(
                GroupName=name, Description="x", VpcId=self.aws.vpc, **tags("security-group", name)
            )
            self.groups[name] = made["GroupId"]
        echo = {"IpProtocol": "icmp", "FromPort": 8, "ToPort": -1}
        named = [{"GroupId": self.groups["nat-hosts"]}]
        ec2.authorize_security_group_ingress(
            GroupId=self.groups["nat-nat"], IpPermissions=[{**echo, "UserIdGroupPairs": named}]
        )

    def make_hosts(self) -> None:
        self.aws.new_profile("nat-eu-west-1")
        marks = [{"Key": PAIR, "Value": "nat"}]
        self.aws.iam.tag_role(RoleName="nat-eu-west-1", Tags=marks)
        self.aws.iam.tag_instance_profile(InstanceProfileName="nat-eu-west-1", Tags=marks)
        self.aws.allow({"Effect": "Allow", "Action": "ec2:*", "Resource": "*"}, role="nat-eu-west-1")
        for name in ("nat-a", "nat-b"):
            wanted = {"SecurityGroupIds": [self.groups["nat-hosts"]], **tags("instance", name)}
            self.hosts += self.aws.launch(IamInstanceProfile={"Name": "nat-eu-west-1"}, **wanted)

    def make_interface(self, host: str, label: str = "nat") -> None:
        """With an Elastic IP, and a route table that leads there."""
        ec2 = self.aws.ec2
        eni = self.aws.new_interface(Groups=[self.groups["nat-nat"]], **tags("network-interface", label))
        self.aws.attach(eni, host)
        address = ec2.allocate_address(Domain="vpc", **tags("elastic-ip", label))["AllocationId"]
        ec2.associate_address(AllocationId=address, NetworkInterfaceId=eni)
        table = ec2.create_route_table(VpcId=self.aws.vpc)["RouteTable"]["RouteTableId"]
        ec2.create_route(RouteTableId=table, DestinationCidrBlock=DEFAULT, NetworkInterfaceId=eni)
        self.interfaces.append(eni)
        self.addresses.append(address)
        self.tables.append(table)

    def default_route(self, table: str) -> dict[str, Any]:
        (found,) = self.aws.ec2.describe_route_tables(RouteTableIds=[table])["RouteTables"]
        return next((route for route in found["Routes"] if route.get("DestinationCidrBlock") == DEFAULT), {})

    def left(self) -> list[str]:
        """The kinds of which something has the pair's tag, or that of its trial."""
        found = []
        for tag in (PAIR, TRIAL):
            wanted = [{"Name": f"tag:{tag}", "Values": ["nat"]}]
            for kind, name in TAGGED.items():
                more = {"MaxResults": 100} if kind == "network_interfaces" else {}
                found += [kind] * len(getattr(self.aws.ec2, f"describe_{kind}")(Filters=wanted, **more)[name])
        found += ["roles"] * len(self.aws.iam.list_roles()["Roles"])
        found += ["profiles"] * len(self.aws.iam.list_instance_profiles()["InstanceProfiles"])
        return found + [host for host in self.hosts if self.aws.state(host) != "terminated"]


@pytest.fixture
def pair(aws: Account) -> Pair:
    """Two hosts, of which the first has the interface that they share."""
    aws.aws.faults.clear()
    made = Pair(aws)
    made.make_groups()
    made.make_hosts()
    made.make_interface(made.hosts[0])
    return made


def remove(aws: Account, check_mode: bool = False, wait_timeout: float = 60, **more: Any) -> dict[str, Any]:
    clock = MonotonicClock()
    params = {"name": "nat", "elastic_ips": [], "only_trial": False, "wait_timeout": wait_timeout, **more}
    apis = {
        service: kind(lambda cap, service=service: aws.client(service), clock, clock.now() + wait_timeout)
        for kind, service in ((Ec2, "ec2"), (Iam, "iam"), (Api, "autoscaling"), (Api, "sts"))
    }
    return teardown.run(params, apis, check_mode)


def writes(aws: Account, mark: int) -> list[str]:
    return [call.action for call in aws.aws.calls.mutating(mark)]


def test_irreversible_steps_come_last(pair: Pair) -> None:
    mark = pair.aws.aws.calls.mark()
    result = remove(pair.aws)
    assert result["changed"]
    assert writes(pair.aws, mark) == [
        "DeleteRolePolicy", "TerminateInstances", "DeleteRoute", "DeleteNetworkInterface", "DeleteSecurityGroup",
        "DeleteSecurityGroup", "RemoveRoleFromInstanceProfile", "DeleteInstanceProfile", "DeleteRole",
        "ReleaseAddress",
    ]  # fmt: skip
    assert pair.left() == []
    assert pair.default_route(pair.tables[0]) == {}
    mark = pair.aws.aws.calls.mark()
    assert remove(pair.aws) == {"changed": False, "goes": [], "searched": "eu-west-1 of account 123456789012"}
    assert writes(pair.aws, mark) == []


def test_the_deletions_are_listed_first_and_check_mode_changes_nothing(pair: Pair) -> None:
    mark = pair.aws.aws.calls.mark()
    told = remove(pair.aws, check_mode=True)
    assert writes(pair.aws, mark) == []
    (address,) = pair.aws.ec2.describe_addresses()["Addresses"]
    first, second = pair.hosts
    assert told["changed"]
    assert told["goes"] == [
        f"default route of {pair.tables[0]}: these clients lose internet access",
        f"egress IP {address['PublicIp']}, permanently. To keep an address, list it in provision_elastic_ips",
        f"instances nat-a ({first}) and nat-b ({second})",
        f"network interface {pair.interfaces[0]} ({pair.aws.interface(pair.interfaces[0])['PrivateIpAddress']})",
        "security group nat-hosts, security group nat-nat, IAM role nat-eu-west-1 and instance profile nat-eu-west-1",
    ]


def protect(attribute: str) -> Callable[[Pair], str]:
    def act(pair: Pair) -> str:
        pair.aws.ec2.modify_instance_attribute(InstanceId=pair.hosts[1], **{attribute: {"Value": True}})
        return f"nat-b ({pair.hosts[1]}) is protected by {attribute[0].lower()}{attribute[1:]}"

    return act


def forbid(action: str) -> Callable[[Pair], str]:
    def act(pair: Pair) -> str:
        pair.aws.aws.faults.add(Fault("error", action=action, code="UnauthorizedOperation", status=403))
        return f"you lack the IAM permission ec2:{action} for "

    return act


def name_address(pair: Pair) -> str:
    """As for a mail server behind the pair."""
    (allocation,) = pair.addresses
    pair.aws.ec2.modify_address_attribute(AllocationId=allocation, DomainName="mail.example.com")
    return f"mail.example.com, which `aws ec2 reset-address-attribute --allocation-id {allocation} --attribute domain"


def borrow_group(pair: Pair) -> str:
    (other,) = pair.aws.launch(SecurityGroupIds=[pair.groups["nat-hosts"]])
    return f"of {other} has the cluster's security group {pair.groups['nat-hosts']} (nat-hosts)"


def name_group_in_a_rule(pair: Pair) -> str:
    other = pair.aws.ec2.create_security_group(GroupName="web", Description="x", VpcId=pair.aws.vpc)["GroupId"]
    rule = {"IpProtocol": "-1", "UserIdGroupPairs": [{"GroupId": pair.groups["nat-nat"]}]}
    pair.aws.ec2.authorize_security_group_ingress(GroupId=other, IpPermissions=[rule])
    return f"a rule of {other} (web) references one of the cluster's security groups"


def borrow_profile(pair: Pair) -> str:
    (other,) = pair.aws.launch(IamInstanceProfile={"Name": "nat-eu-west-1"})
    return f"{other} has the cluster's instance profile"


@pytest.mark.parametrize(
    "prepare",
    [
        protect("DisableApiTermination"),
        protect("DisableApiStop"),
        forbid("TerminateInstances"),
        forbid("DeleteRoute"),
        forbid("ReleaseAddress"),
        name_address,
        borrow_group,
        name_group_in_a_rule,
        borrow_profile,
    ],
    ids=["termination", "stop", "terminate", "route", "release", "reverse DNS", "group", "rule", "profile"],
)
def test_obstacles_to_the_removal_are_reported_before_any_change(pair: Pair, prepare: Callable[[Pair], str]) -> None:
    expected = prepare(pair)
    mark = pair.aws.aws.calls.mark()
    with pytest.raises(Failure) as caught:
        remove(pair.aws)
    assert expected in str(caught.value)
    assert writes(pair.aws, mark) == []


def test_all_reasons_are_reported_at_once(pair: Pair) -> None:
    expected = [prepare(pair) for prepare in (protect("DisableApiStop"), borrow_group, name_group_in_a_rule)]
    with pytest.raises(Failure) as caught:
        remove(pair.aws, check_mode=True)
    assert [text for text in expected if text not in str(caught.value)] == []


@pytest.mark.parametrize("action", ["DeleteRolePolicy", "DeleteSecurityGroup", "DeleteRole"])
def test_a_second_run_ends_what_failed_half_way_and_until_then_the_address_is_there(pair: Pair, action: str) -> None:
    pair.aws.aws.faults.add(Fault("error", action=action, code="AccessDenied", status=403))
    with pytest.raises(Failure, match=f"{action} failed: "):
        remove(pair.aws)
    assert len(pair.aws.ec2.describe_addresses()["Addresses"]) == 1
    pair.aws.aws.faults.clear()
    remove(pair.aws)
    assert pair.left() == []


def test_without_the_right_to_take_the_hosts_rights_the_clients_keep_their_way(pair: Pair) -> None:
    pair.aws.aws.faults.add(Fault("error", action="DeleteRolePolicy", code="AccessDenied", status=403))
    mark = pair.aws.aws.calls.mark()
    with pytest.raises(Failure):
        remove(pair.aws)
    assert writes(pair.aws, mark) == []


def test_the_users_addresses_stay(pair: Pair) -> None:
    """One that he put on the interface, one that he has named, and one that serves elsewhere by now."""
    ec2 = pair.aws.ec2
    pair.make_interface(pair.hosts[1], "nat-2")
    own = ec2.allocate_address(Domain="vpc")
    ec2.associate_address(
        AllocationId=own["AllocationId"], NetworkInterfaceId=pair.interfaces[1], AllowReassociation=True
    )
    named, moved = (ec2.allocate_address(Domain="vpc", **tags("elastic-ip", "nat-x")) for _number in range(2))
    other = pair.aws.new_interface()
    ec2.associate_address(AllocationId=moved["AllocationId"], NetworkInterfaceId=other)
    told = remove(pair.aws, elastic_ips=[named["PublicIp"]])["goes"]
    left = {each["PublicIp"]: each for each in ec2.describe_addresses()["Addresses"]}
    assert left.keys() == {each["PublicIp"] for each in (own, named, moved)}
    assert left[moved["PublicIp"]]["NetworkInterfaceId"] == other
    assert "AssociationId" not in left[own["PublicIp"]]
    assert all(PAIR not in {tag["Key"] for tag in each.get("Tags", [])} for each in left.values())
    assert told[-1] == f"not {', '.join(sorted(left)[:2])} and {sorted(left)[2]}: they stay yours"


def test_clients_with_another_route_keep_it(pair: Pair) -> None:
    """Also if a host takes them back while the other one goes already, as it does in two zones."""
    elsewhere = pair.aws.new_interface()
    there = {"RouteTableId": pair.tables[0], "DestinationCidrBlock": DEFAULT}
    pair.aws.ec2.replace_route(**there, NetworkInterfaceId=elsewhere)

    def take_back(call: Any) -> None:
        if call.action == "TerminateInstances" and call.mutates:
            pair.aws.ec2.replace_route(**there, NetworkInterfaceId=pair.interfaces[0])

    pair.aws.aws.hooks.call_ended, before = take_back, pair.aws.aws.hooks.call_ended
    mark = pair.aws.aws.calls.mark()
    try:
        remove(pair.aws)
    finally:
        pair.aws.aws.hooks.call_ended = before
    assert writes(pair.aws, mark).count("ReplaceRoute") == 2  # the host's, and the way back
    assert pair.default_route(pair.tables[0])["NetworkInterfaceId"] == elsewhere


def test_another_pair_in_the_same_vpc_stays(pair: Pair) -> None:
    aws, (host,) = pair.aws, pair.aws.launch(**tags("instance", "nat2-a", pair="nat2"))
    eni = aws.new_interface(**tags("network-interface", "nat2", pair="nat2"))
    address = aws.ec2.allocate_address(Domain="vpc", **tags("elastic-ip", "nat2", pair="nat2"))["AllocationId"]
    aws.ec2.associate_address(AllocationId=address, NetworkInterfaceId=eni)
    table = aws.ec2.create_route_table(VpcId=aws.vpc)["RouteTable"]["RouteTableId"]
    aws.ec2.create_route(RouteTableId=table, DestinationCidrBlock=DEFAULT, NetworkInterfaceId=eni)
    remove(aws)
    assert pair.left() == []
    assert aws.state(host) == "running"
    assert pair.default_route(table)["NetworkInterfaceId"] == eni
    assert [each["NetworkInterfaceId"] for each in aws.ec2.describe_addresses()["Addresses"]] == [eni]


def test_old_answers_of_ec2s_do_no_harm(pair: Pair) -> None:
    pair.aws.aws.settings.stale_reads = 3.0
    try:
        remove(pair.aws)
    finally:
        pair.aws.aws.settings.stale_reads = 0.0
    assert pair.left() == []


def start_trial(aws: Account) -> None:
    """What a trial has that was ended in its last step."""
    group = aws.ec2.create_security_group(
        GroupName="nat-trial", Description="x", VpcId=aws.vpc, **tags("security-group", "nat-trial", TRIAL)
    )["GroupId"]
    aws.launch(SecurityGroupIds=[group], **tags("instance", "nat-trial-server", TRIAL))
    eni = aws.new_interface(**tags("network-interface", "", TRIAL))
    address = aws.ec2.allocate_address(Domain="vpc", **tags("elastic-ip", "", TRIAL))["AllocationId"]
    aws.ec2.associate_address(AllocationId=address, NetworkInterfaceId=eni)


def test_leftovers_of_a_trial_are_removed_even_without_the_cluster(pair: Pair) -> None:
    start_trial(pair.aws)
    remove(pair.aws)
    assert pair.left() == []
    start_trial(pair.aws)
    assert remove(pair.aws)["changed"]
    assert pair.left() == []


def test_the_pair_stays_where_only_the_trial_is_meant(pair: Pair) -> None:
    before = pair.left()
    start_trial(pair.aws)
    remove(pair.aws, only_trial=True)
    assert pair.left() == before


@pytest.fixture
def own_network(pair: Pair) -> Pair:
    """As if the VPC had been made for the pair."""
    aws = pair.aws
    things = [aws.vpc, aws.subnet, aws.gateway, *pair.tables]
    aws.ec2.create_tags(Resources=things, Tags=[{"Key": PAIR, "Value": "nat"}])
    return pair


def test_a_vpc_of_its_own_goes_before_the_address(own_network: Pair) -> None:
    mark = own_network.aws.aws.calls.mark()
    remove(own_network.aws)
    assert own_network.left() == []
    assert writes(own_network.aws, mark)[-6:] == [
        "DeleteSubnet", "DeleteRouteTable", "DetachInternetGateway", "DeleteInternetGateway", "DeleteVpc",
        "ReleaseAddress",
    ]  # fmt: skip


def test_others_in_its_own_vpc_are_named(own_network: Pair) -> None:
    aws = own_network.aws
    (client,) = aws.launch()
    subnet = aws.new_subnet("10.0.9.0/24")
    endpoint = aws.ec2.create_vpc_endpoint(VpcId=aws.vpc, ServiceName="com.amazonaws.eu-west-1.s3")["VpcEndpoint"]
    mark = aws.aws.calls.mark()
    with pytest.raises(Failure) as caught:
        remove(aws)
    others = f"{aws.primary(client)} of {client}, {subnet} and {endpoint['VpcEndpointId']}"
    assert f"{aws.vpc}, which is deleted with the cluster, still contains {others}." in str(caught.value)
    assert writes(aws, mark) == []


def test_a_half_built_pair_goes(aws: Account) -> None:
    made = Pair(aws)
    aws.ec2.allocate_address(Domain="vpc", **tags("elastic-ip", "nat"))
    made.make_groups()
    aws.ec2.create_internet_gateway(**tags("internet-gateway", "nat"))
    remove(aws)
    assert made.left() == []


def test_hosts_that_do_not_end_are_named(pair: Pair) -> None:
    pair.aws.aws.settings.terminating_delay = 60.0
    told = r"not terminated within \d+ s: nat-a \(i-.*\) is shutting-down; nat-b"
    try:
        with pytest.raises(Failure, match=told):
            remove(pair.aws, wait_timeout=5)
    finally:
        pair.aws.aws.settings.terminating_delay = 0.3
    assert len(pair.aws.ec2.describe_addresses()["Addresses"]) == 1
