# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `plan` refuses what exceeds a fixed limit of AWS, and nothing else."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import route_record
from botocore.exceptions import ClientError

from tests.support.terraform.deployment import Deployment, Expression, Network, deployment, hcl
from tests.support.terraform.tofu import Missing

pytestmark = pytest.mark.usefixtures("installed")
UNKNOWN = Expression("terraform_data.later.id")
AFTER_LATER = [Expression("terraform_data.later")]
LATER = 'resource "terraform_data" "later" {}\n'
POLICY_LIMIT = 10240
ALLOW_ALL = '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}'
ENFORCE = {"router_egress": {"mode": "enforce", "allow": ["example.com"]}}
LONGEST_TAG = {"ü" * 128: "Zürich 東京 _.:/=+-@".ljust(256, "é")}


def tags(count: int, prefix: str = "Key") -> dict[str, str]:
    return {f"{prefix}{number}": str(number) for number in range(count)}


def provider(default_tags: dict[str, str]) -> str:
    return f'provider "aws" {{\n  default_tags {{\n    tags = {hcl(default_tags)}\n  }}\n}}\n'


@pytest.fixture(params=["terraform", pytest.param("tofu", marks=pytest.mark.slow)])
def root(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Deployment]:
    with deployment(tmp_path) as root:
        root.aws.settings.unseen = ()
        try:
            root.tofu = root.tofu.as_terraform() if request.param == "terraform" else root.tofu
        except Missing as why:
            pytest.skip(str(why))
        yield root


only_terraform = pytest.mark.parametrize("root", ["terraform"], indirect=True)
only_tofu = pytest.mark.parametrize("root", ["tofu"], indirect=True)


def assert_errors(
    root: Deployment, net: Network, cases: list[tuple[dict[str, Any], list[str]]], extra: str = ""
) -> None:
    """Plan a cluster for each case, which has its arguments and a part of each of its errors."""
    root.write(LATER + extra, **{f"case{number}": {**net.lists(1), **case[0]} for number, case in enumerate(cases)})
    expected = [text for _, texts in cases for text in texts]
    found = [next((text for text in expected if text in error), error) for error in root.plan().errors]
    assert Counter(found) == Counter(expected)


def test_the_plan_names_each_input_that_exceeds_a_limit(root: Deployment) -> None:
    arguments = {
        "failover": "elastic_ip",
        "route_table_ids": [UNKNOWN] * 150,
        "tags": {**tags(60), "Owner": "Smith, J."},
        "iam_path": "p" * 511,
        "iam_policy_arns": {"agent": "CloudWatchAgentServerPolicy"},
        "iam_permissions_boundary": "arn:aws:iam::123456789012:role/boundary",
    }
    errors = [
        "route_table_ids has 150 route tables",
        "tags has 61 keys other than Name",
        'tags has invalid values for ["Owner"]',
        "iam_path has 513 characters",
        'iam_policy_arns has {"agent":"CloudWatchAgentServerPolicy"}',
        'iam_permissions_boundary is "arn:aws:iam::123456789012:role/boundary"',
    ]
    assert_errors(root, root.create_network(), [({**arguments, "depends_on": AFTER_LATER}, errors)])


@pytest.mark.slow
@only_terraform
def test_one_input_on_each_side_of_the_rules_for_tags(root: Deployment) -> None:
    eip = {"failover": "elastic_ip"}
    cases = [
        ({"tags": {**tags(44), **LONGEST_TAG, "Name": ""}}, []),
        ({"tags": tags(46)}, ["tags has 46 keys other than Name, but the limit is 45"]),
        ({"tags": tags(45), **eip}, ["tags has 45 keys other than Name, but the limit is 44"]),
        ({"tags": tags(47), "settings": ENFORCE}, ["tags has 47 keys other than Name, but the limit is 44"]),
        ({"tags": tags(45), "route_table_ids": [UNKNOWN] * 11}, []),
        ({"tags": tags(48), "route_table_ids": [UNKNOWN] * 12}, ["has 48 keys other than Name, but the limit is 44"]),
        ({"tags": {"k" * 129: "", "v": "v" * 257}}, [f'has the keys ["{"k" * 129}"]', 'invalid values for ["v"]']),
        ({"tags": {"": "a", "a,b": "", "Build": UNKNOWN}}, ['has the keys ["","a,b"]. Use 1 to 128 letters']),
        ({"tags": {"AWS:team": "", "aws-team": "aws:"}}, ['has the keys ["AWS:team"]. AWS reserves']),
        ({"tags": {"evernat:bypass": "x", "evernat:team": ""}}, ['has the keys ["evernat:bypass"]. The cluster sets']),
        ({"tags": {"Env": "", "env": "", "name": ""}}, ['has the keys ["Env","env"]. IAM takes']),
        ({"tags": Expression('sensitive({ file = "text\\n", none = null })')}, ['invalid values for ["file","none"]']),
    ]
    assert_errors(root, root.create_network(), cases)


@pytest.mark.slow
@only_tofu
def test_the_default_tags_count(root: Deployment) -> None:
    cases = [
        ({"tags": {**tags(5), "Company0": "overridden"}}, []),
        ({"tags": {**tags(6), "Company0": ""}}, ["default_tags, has 46 keys other than Name, but the limit is 45"]),
        ({"tags": {"company1": "", "Company0": ""}}, ['default_tags, has the keys ["Company1","company1"]']),
        ({}, ['default_tags, has invalid values for ["Company0"]']),
    ]
    net = root.create_network()
    default_tags = provider({**tags(40, "Company"), "Company0": "R&D"})
    assert_errors(root, net, cases, default_tags)

    root.write(LATER + default_tags, nat={**net.lists(1), "depends_on": AFTER_LATER})
    assert "invalid values" in root.apply(codes=(1,))
    assert root.leftovers() == {}


@pytest.mark.slow
def test_the_policy_is_measured_in_a_vpc_that_does_not_exist_yet(root: Deployment) -> None:
    def plan(count: int) -> list[str]:
        tables = {f"table{number}": UNKNOWN for number in range(count)}
        zones = {"a": {"subnet_id": UNKNOWN, "route_tables": tables}, "b": {"subnet_id": UNKNOWN}}
        root.write(LATER, nat={"zones": zones})
        return root.plan().errors

    [error] = plan(150)
    assert "zones has 150 route tables" in error
    fitting = 150 - excess(error)
    assert plan(fitting) == []
    assert [excess(each) for each in plan(fitting + 1)] == [1]


def excess(error: str) -> int:
    [number] = re.findall(r"Remove at least (\d+)", error)
    return int(number)


@pytest.mark.slow
@only_tofu
def test_the_largest_cluster_that_the_plan_accepts_is_the_largest_that_aws_accepts(root: Deployment) -> None:
    net, iam = root.create_network(), root.client("iam")
    tables = [root.ec2.create_route_table(VpcId=net.vpc_id)["RouteTable"]["RouteTableId"] for _ in range(120)]
    arn = iam.create_policy(PolicyName="a+=,.@-_1", Path="/a/b/", PolicyDocument=ALLOW_ALL)["Policy"]["Arn"]

    def write(count: int, tag_count: int, topic_length: int) -> None:
        topic = f"arn:aws:sns:eu-west-1:123456789012:{'t' * topic_length}"
        arguments = {
            "subnet_ids": net.public[:2], "route_table_ids": tables[:count], "rollout_timeout": 0,
            "tags": {**tags(tag_count - 1), **LONGEST_TAG}, "iam_path": "p" * 510,
            "iam_policy_arns": {"own": arn}, "iam_permissions_boundary": arn,
            "settings": {**ENFORCE, "monitoring_topic_arn": topic, "cluster_session_manager": True},
        }  # fmt: skip
        root.write(nat=arguments)

    count = len(tables)
    write(count, 1, 1)
    while errors := root.plan().errors:
        count -= excess(*errors)
        write(count, 1, 1)
    record = route_record.as_tags((table, "0.0.0.0/0") for table in tables[:count:2])
    tag_count = 45 - len(record)
    write(count, tag_count, 1)
    root.apply()
    role = root.state()["aws_iam_role.hosts"]["name"]
    room = POLICY_LIMIT - len(root.state()["aws_iam_role_policy.hosts"]["policy"])

    write(count, tag_count, 1 + room)
    root.apply()
    policy = root.state()["aws_iam_role_policy.hosts"]["policy"]
    with pytest.raises(ClientError, match="LimitExceeded"):
        iam.put_role_policy(RoleName=role, PolicyName="hosts", PolicyDocument=policy.replace(":t", ":tt", 1))

    interface = root.interface("nat-a").id
    later = [{"Key": key, "Value": value} for key, value in {"evernat:bypass": "1", **record}.items()]
    root.ec2.create_tags(Resources=[interface], Tags=later)
    with pytest.raises(ClientError, match="TagLimitExceeded"):
        root.ec2.create_tags(Resources=[interface], Tags=[{"Key": "another", "Value": ""}])

    write(count, tag_count + 1, 2 + room)
    of_tables, of_tags = sorted(root.plan().errors)
    assert (excess(of_tables), of_tags.endswith("Remove 1.")) == (1, True)


@pytest.mark.slow
@only_terraform
def test_no_limit_and_no_derived_setting_stops_a_hand_over_or_destroy(root: Deployment) -> None:
    """The last release has applied these inputs."""
    net = root.create_network()
    settings = {"cluster_authkey": "k" * 256, "router_sync_peer": "10.0.0.9"}
    cluster = {"zones": net.zones("ab"), "rollout_timeout": 0, "tags": tags(46), "settings": settings}
    root.use_module("04dfcc98")
    root.write(nat=cluster)
    root.apply()

    root.use_module()
    assert len(root.plan().errors) == 2
    root.write(nat={**cluster, "hand_over": True})
    root.apply()
    assert root.configuration()["options"]["hand_over"] is True
    root.write(nat=cluster)
    root.destroy()
    assert root.leftovers() == {}
