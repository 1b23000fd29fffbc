# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that site refuses values beyond AWS's fixed limits before any change, and that nothing else is stopped."""

from __future__ import annotations

import json
from collections import Counter
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import commands, provisioned
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from tests.support.plugins.role_variables import context, inside
from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.pairs import REVISION, own

__all__ = ["account", "aws"]

TOPIC = "arn:aws:sns:eu-west-1:123456789012:pages"
POLICIES = "arn:aws:iam::123456789012:policy/"
POLICY = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]})
FILTER = {"mode": "enforce", "allow": ["example.com"], "ipv6": "unfiltered"}
OTHER_KEY = Ed25519PrivateKey.generate().public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode()


def tags(count: int, prefix: str = "key") -> dict[str, str]:
    return {f"{prefix}{number}": "value" for number in range(count)}


REFUSED: list[tuple[str, Any]] = [
    ("tags", tags(48)),
    ("tags", {"note": "text\n"}),
    ("tags", {"a\tb": "text"}),
    ("tags", {"AWS:team": "net"}),
    ("tags", {"k" * 129: "text"}),
    ("tags", {"note": "v" * 257}),
    ("role_path", "/my path/"),
    ("role_path", "/büro/"),
    ("role_path", "p" * 511),
    ("role_path", "/aws-service-role/nat/"),
    ("managed_policies", ["AmazonSSMManagedInstanceCore"]),
    ("managed_policies", [POLICIES.replace("policy", "role") + "nat"]),
    ("managed_policies", [POLICIES + "n" * 129]),
    ("managed_policies", ["arn:aws:iam::210987654321:policy/theirs"]),
    ("managed_policies", ["arn:aws-cn:iam::aws:policy/ReadOnlyAccess"]),
    ("managed_policies", [f"{POLICIES}p{number}" for number in range(29)]),
    ("permissions_boundary", POLICIES + "my boundary"),
    ("permissions_boundary", POLICIES + "path/"),
    ("permissions_boundary", "arn:aws:iam::210987654321:policy/theirs"),
    ("eni_ip_count", 10**12),
]


@pytest.mark.parametrize(("name", "value"), REFUSED, ids=lambda each: f"{each!a:.40}")
def test_a_value_is_refused_with_its_name(account: Gateways, name: str, value: Any) -> None:
    account.describe("floating_eni")
    account.set(eni_ip="10.0.1.20")
    message = account.refusal(**{name: value})
    assert message.startswith(f"provision_{name}")
    assert "\n" not in message


@pytest.mark.parametrize(
    "variables",
    [
        {"eni_ip_count": 100000},
        {"eni_ip_count": 255},
        {"key_name": "k" * 20000},
        {"route_table_ids": [f"rtb-{number:017x}" for number in range(3000)]},
    ],
    ids=lambda each: f"{each!a:.30}",
)
def test_the_message_stays_short(account: Gateways, variables: dict[str, Any]) -> None:
    account.describe("floating_eni")
    account.set(eni_ip="10.0.1.20")
    message = account.refusal(**variables)
    assert f"provision_{next(iter(variables))}" in message
    assert len(message) < 5000


def test_values_at_the_limits_work(account: Gateways) -> None:
    name = "a+=,.@_-" * 16
    arn = account.iam.create_policy(PolicyName=name, Path="/team/net/", PolicyDocument=POLICY)["Policy"]["Arn"]
    account.set(managed_policies=[arn], permissions_boundary=arn, role_path="~!/" + "p" * 507)
    account.set(tags={"k" * 128: "v" * 256, "Größe _.:/=+-@": "東京\u00a0\uff12", "awsome": "aws"})
    account.build("elastic_ip")


@pytest.mark.parametrize(
    ("topology", "variables", "room"),
    [
        pytest.param("floating_eni", {"provision_nat64": False}, 46, marks=pytest.mark.slow),
        ("elastic_ip", {"provision_nat64": False}, 45),
        ("elastic_ip", {"provision_alarm_topic_arn": TOPIC, "router_egress": FILTER}, 43),
    ],
)
def test_the_most_tags_leave_room_for_all_of_ours(
    account: Gateways, topology: str, variables: dict[str, Any], room: int
) -> None:
    account.describe(topology)
    account.set(replace_hosts=True)
    account.variables.update(variables)
    assert f"provision_tags has {room + 1} tags, and this cluster has room for {room}:" in account.refusal(
        tags=tags(room + 1)
    )

    account.set(tags={**tags(room), "Name": "takes no room"})
    account.build(topology)
    disks = {name: {"evernat_revision": {"revision": REVISION}} for name in ("nat-a", "nat-b")}
    results = [account.run("nat_replacement", False, disks)]
    if "router_egress" in variables:
        results += [account.run("nat_alarms"), account.run("nat_pair", routes="only", is_filtered=True)]
    assert [each["msg"] for each in results if each.get("failed")] == []
    if topology == "elastic_ip":
        claims = [{"Key": key, "Value": "nat-a"} for key in ("evernat:asked", "evernat:serves")]
        address = own(account, "describe_addresses", "Addresses", "nat-a")["AllocationId"]
        account.ec2.create_tags(Resources=[address], Tags=claims)
    account.moved("bypass", bypass_unfiltered=True)
    found = account.ec2.describe_tags()["Tags"]
    assert max(Counter(each["ResourceId"] for each in found).values()) == 50
    assert {"evernat:bypass", "evernat:bypass-routes-1"} <= {each["Key"] for each in found}


def test_tags_that_stay_on_a_resource_count_too(account: Gateways) -> None:
    account.set(nat64=False, tags=tags(30, "old"))
    account.build("elastic_ip")
    address = own(account, "describe_addresses", "Addresses", "nat-a")["AllocationId"]
    assert f"provision_tags does not fit on {address}:" in account.refusal(tags=tags(16))

    account.ec2.delete_tags(Resources=[address], Tags=[{"Key": "old0"}])
    account.set(tags=tags(16))
    account.site()


def test_the_roles_other_inline_policies_count_too(account: Gateways) -> None:
    account.build("elastic_ip")
    role = {"RoleName": "nat-eu-west-1"}
    ours = account.iam.get_role_policy(**role, PolicyName="move-the-services")["PolicyDocument"]
    room = 10240 - len("".join((json.dumps(ours) + POLICY).split()))
    padded = POLICY.replace('"Effect"', f'"Sid": "{"s" * (room - 69)}", "Effect"')  # leaves less than a table needs
    account.iam.put_role_policy(**role, PolicyName="mine", PolicyDocument=padded)
    table = account.ec2.create_route_table(VpcId=account.vpc.vpc_id)["RouteTable"]["RouteTableId"]
    message = account.refusal(route_table_ids=[*account.tables, table])
    assert "With 4 route tables (provision_route_table_ids), the instances' IAM policy" in message
    assert "inline policies mine" in message
    assert account.site()["steps"] == []


def test_too_many_route_tables_are_refused(account: Gateways) -> None:
    account.describe("elastic_ip")
    tables = [f"rtb-{number:017x}" for number in range(150)]
    assert "With 150 route tables (provision_route_table_ids)" in account.refusal(route_table_ids=tables)


def test_only_site_is_stopped(account: Gateways) -> None:
    account.build("elastic_ip")
    refused = {
        "tags": {**tags(46), "note": "text\n"},
        "role_path": "/my path/",
        "managed_policies": ["ReadOnlyAccess"],
        "permissions_boundary": POLICIES + "my boundary",
        "public_key": OTHER_KEY,
    }
    message = account.refusal(**refused)
    assert [name for name in refused if f"provision_{name}" not in message] == []

    def passes(action: str, **options: Any) -> None:
        result = account.run(action, **options)
        assert not result.get("failed"), result["msg"]

    valid = dict(account.variables)
    account.set(**refused)
    passes("nat_pair_verify")  # verify and switchover
    account.moved("bypass")
    wanted, account.variables = account.variables, valid
    account.end_bypass()
    account.variables = wanted
    account.moved("finish_bypass")
    account.moved("to_nat_gateways")
    reading = provisioned.read_own(context(), inside("provision", account.variables))
    assert commands.TEARDOWN.errors(reading.problems) == []  # the first task of teardown
    passes("nat_pair_removal", name="nat", elastic_ips=[])


def test_client_networks_are_replaced_near_the_rule_quota(account: Gateways) -> None:
    def networks(first: int, count: int) -> list[str]:
        return [f"10.0.{first + number // 8}.{number % 8 * 32}/28" for number in range(count)]

    subnets = ["10.0.2.0/24", "10.0.102.0/24", "10.0.202.0/24"]
    account.set(nat64=False, client_cidrs=[*subnets, *networks(10, 8)])
    account.build("elastic_ip")
    account.set(client_cidrs=[*subnets, *networks(20, 50)])
    account.site()
    rules = own(account, "describe_security_groups", "SecurityGroups", "nat-nat")["IpPermissions"]
    admitted = {each["CidrIp"] for rule in rules for each in rule["IpRanges"]}
    assert admitted & {*networks(10, 8), *networks(20, 50)} == {*networks(20, 50)}
