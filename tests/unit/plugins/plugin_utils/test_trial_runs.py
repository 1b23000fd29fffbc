# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the placement of a trial's clients and the records of their measurements."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._trial_runs import places, runs

SUBNETS = [{"subnet_id": f"subnet-{letter}"} for letter in "dcba"]


def table(name: str, *subnets: str, main: bool = False) -> dict[str, Any]:
    own = [{"subnet_id": f"subnet-{each}", "main": False} for each in subnets]
    return {"id": name, "associations": [*own, *([{"main": True}] if main else [])]}


TABLES = [table("rtb-main", main=True), table("rtb-1", "b", "a"), table("rtb-2", "c")]


@pytest.mark.parametrize(
    ("clients", "named", "expected"),
    [
        ({"": ["rtb-1"]}, "", {"": "subnet-a"}),
        ({"": ["rtb-main"]}, "", {"": "subnet-d"}),  # the one without a table of its own
        ({"": ["rtb-1"]}, "subnet-x", {"": "subnet-x"}),
        ({"": ["rtb-3"]}, "", {"": ""}),
        ({"nat-a": ["rtb-1"], "nat-b": ["rtb-2"]}, "subnet-b", {"nat-a": "subnet-b", "nat-b": "subnet-c"}),
    ],
)
def test_each_home_has_a_client(clients: dict[str, list[str]], named: str, expected: dict[str, str]) -> None:
    assert {each["home"]: each["subnet_id"] for each in places(SUBNETS, TABLES, clients, named)} == expected


def test_the_main_table_serves_the_subnets_without_one_whatever_else_it_serves() -> None:
    tables = [table("rtb-1", "c"), table("rtb-2", "d"), table("rtb-main", "x", main=True)]
    assert places(SUBNETS, tables, {"nat-a": ["rtb-main"]}, "subnet-b") == [{"home": "nat-a", "subnet_id": "subnet-b"}]


def test_an_ipv6_only_subnet_is_not_chosen() -> None:
    subnets = [{"subnet_id": "subnet-a", "ipv6_native": True}, {"subnet_id": "subnet-b", "ipv6_native": False}]
    assert places(subnets, TABLES, {"": ["rtb-1"]}, "") == [{"home": "", "subnet_id": "subnet-b"}]


FAULT = {"fault": "crash", "from": "nat-a", "to": "nat-b", "home": "", "phases": {"attach": 2.0}}


def test_a_run_has_what_the_client_saw_and_nothing_of_ansible() -> None:
    (run,) = runs([{"home": ""}], [{"outage_ms": 6000, "item": "http://10.0.2.9", "changed": False}], [], FAULT)
    assert run == {
        "fault": "crash",
        "from": "nat-a",
        "to": "nat-b",
        "phases": {"attach": 2.0},
        "traffic": {"outage_ms": 6000},
    }


def test_the_clients_that_the_fault_hit_come_first() -> None:
    services = [{"name": f"nat-{letter}", "public_ip": f"198.51.100.{letter}"} for letter in "ab"]
    homes = [{"home": "nat-a"}, {"home": "nat-b"}]
    first, other = runs(homes, [{"outage_ms": 0}, {"outage_ms": 6000}], services, {**FAULT, "home": "nat-b"})
    assert (first["home"], first["is_other"], first["phases"]) == ("nat-b", False, {"attach": 2.0})
    assert (other["home"], other["is_other"], other["phases"]) == ("nat-a", True, {})
    assert first["elastic_ips"] == ["198.51.100.b"]
