# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the checks of the provision role's variables that need no AWS account."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.spot import hosts as hosts_of_spot
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Kind, texts
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import provision, topology

from tests.support.plugins.sample_pair import WANTED
from tests.support.plugins.variable_cases import ABSENT, CASES, MANY, OF_SERVICES, own_network, problems_of


@pytest.mark.parametrize(
    "changes",
    [
        {},
        OF_SERVICES,
        {**OF_SERVICES, "hosts": MANY[:8]},
        {**OF_SERVICES, "hosts": [*MANY[:2], ABSENT]},
        {"hosts": [{"name": "1"}, {"name": "2"}]},
        own_network(),
        {"eni_ip": ""},
        {"spot": True, "replace_hosts": True},
    ],
)
def test_valid_variables_have_no_problem(changes: dict[str, Any]) -> None:
    assert texts(problems_of({**WANTED, **changes})) == []


@pytest.mark.parametrize("case", CASES)
def test_a_problem_is_reported_in_one_sentence(case: str) -> None:
    changes, sentence = CASES[case]
    (problem,) = texts(problems_of({**WANTED, **changes}))
    assert sentence in problem


def test_one_mistake_hides_no_other() -> None:
    wrong = {**own_network(cidr="10.7.0.0"), "admin_cidrs": ["192.0.2.0"], "eni_ip": "soon", "eni_ip_count": 0}
    named = [each.split()[0].strip(":") for each in texts(problems_of({**WANTED, **wrong}))]
    assert named == [f"provision_{name}" for name in ("admin_cidrs", "network", "eni_ip", "eni_ip_count")]


@pytest.mark.parametrize("place", [{"subnet_id": "subnet-a"}, {"subnet_tags": {"Name": "a"}}, {"eni_ip": "10.0.1.7"}])
def test_one_location_variable_is_enough_to_search_for_a_cluster(place: dict[str, Any]) -> None:
    assert all(each.kind is Kind.UNUSABLE for each in topology.identity_problems({"name": "nat", "hosts": [], **place}))


def conflicts(clusters: dict[str, Any]) -> list[str]:
    return texts(topology.conflicts_between_clusters(clusters))


def test_values_that_clusters_share_are_named() -> None:
    one, other = {"name": "nat", "route_table_ids": ["rtb-1"]}, {"name": "nat", "route_table_ids": ["rtb-1", "rtb-2"]}
    assert conflicts({"a": one, "b": other}) == [
        "provision_name is the same for several of a, b: nat. Each cluster needs its own.",
        "provision_route_table_ids is the same for several of a, b: rtb-1. Each cluster needs its own.",
    ]
    assert conflicts({"a": one, "b": {"name": "other", "route_table_ids": ["rtb-2"]}}) == []
    assert conflicts({pair: {"route_table_tags": {"tier": "clients"}} for pair in "ab"})
    assert ": rtb-1, rtb-2. " in conflicts({"a": other, "b": other})[1]


@pytest.mark.parametrize(
    ("text", "name"),
    [("My NAT", "my-nat"), ("sg-nat", "nat"), ("Zürich_1", "zurich-1"), ("2nd", "nd"), ("", "nat"), ("暴尖", "nat")],
)
def test_a_valid_name_is_suggested(text: str, name: str) -> None:
    assert provision.usable_name(text) == name
    assert provision.PAIR_NAME_PATTERN.fullmatch(name)


def test_ids_regions_and_addresses_may_be_written_as_people_copy_them() -> None:
    copied = {
        "region": " EU_West 1",
        "subnet_id": "SUBNET-0123456789ABCDEF0 (public a)",
        "route_table_ids": ["arn:aws:ec2:eu-west-1:123456789012:route-table/rtb-01234567", "rtb-0123\u200b4568"],
        "elastic_ips": ["EIPALLOC-01234567", "203.0.113.7"],
        "admin_cidrs": ["192.0.2.50", "198.51.100.0"],
        "hosts": [{"name": "a", "subnet_id": "subnet - 01234567"}],
    }
    assert provision.normalize(copied) == {
        "region": "eu-west-1",
        "subnet_id": "subnet-0123456789abcdef0",
        "route_table_ids": ["rtb-01234567", "rtb-01234568"],
        "elastic_ips": ["eipalloc-01234567", "203.0.113.7"],
        "admin_cidrs": ["192.0.2.50/32", "198.51.100.0"],  # this one may be a network's, and is asked about
        "hosts": [{"name": "a", "subnet_id": "subnet-01234567"}],
    }


@pytest.mark.parametrize(("count", "spot"), [(2, ["nat-b"]), (3, ["nat-b"]), (4, ["nat-b", "nat-d"])])
def test_each_host_has_a_neighbour_that_aws_leaves_alone(count: int, spot: list[str]) -> None:
    wanted = {**WANTED, "hosts": [*MANY[:count], ABSENT], "spot": True}
    assert hosts_of_spot(wanted) == spot
    assert hosts_of_spot({**wanted, "spot": False}) == []
