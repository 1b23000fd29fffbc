# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the messages about settings under a plausible wrong name."""

from __future__ import annotations

import re

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import given_names, misnamed

from lab import ROOT
from tests.support.plugins.role_variables import judged

PAIR = {"provision_name": "nat", "provision_subnet_id": "subnet-0a", "provision_route_table_ids": ["rtb-0a"]}


@pytest.mark.parametrize(
    ("name", "value", "meant"),
    [
        ("failover", "elastic_ip", "provision_failover"),
        ("nat64", True, "provision_nat64"),
        ("placement_group", False, "provision_placement_group"),
        ("instance_types", ["t3.large"], "provision_instance_type"),
        ("egress", {"mode": "off"}, "router_egress"),
        ("eip_allocation_ids", ["eipalloc-0a"], "provision_elastic_ips"),
        ("provision_eip_allocation_ids", ["eipalloc-0a"], "provision_elastic_ips"),
    ],
)
def test_a_wrong_name_gets_one_warning(name, value, meant) -> None:
    _settings, problems, warnings = judged({**PAIR, name: value})
    assert (problems, warnings) == ([], [misnamed.warning(name, meant)])


def test_the_users_own_variables_get_none() -> None:
    own = {"vpc_id": "vpc-0a", "instance_type": "t3.large", "provision_instance_type": "{{ instance_type }}"}
    assert judged({**PAIR, **own}).warnings == []


def test_a_misspelled_variable_is_still_an_error() -> None:
    assert (
        "Did you mean provision_instance_type?" in judged({**PAIR, "provision_instance_types": "t3.large"}).problems[0]
    )


def test_a_misnamed_list_of_addresses_stops_a_removal() -> None:
    found = given_names.wrongly_named({**PAIR, "elastic_ips": ["203.0.113.7"], "failover": "elastic_ip"})
    (problem,) = misnamed.removal_problems(found)
    assert problem.startswith("elastic_ips has no effect")


@pytest.mark.parametrize("name", ["cluster_nat64", "router_nat64"])
def test_a_derived_variable_must_not_contradict_its_source(name: str) -> None:
    (problem,) = judged({**PAIR, name: "yes"}).problems
    assert f"Remove {name}, and set provision_nat64: true" in problem
    assert judged({**PAIR, name: True, "provision_nat64": True}).problems == []


def test_each_alias_is_a_name_of_the_terraform_module() -> None:
    inputs = (ROOT / "terraform/variables.tf").read_text()
    assert [name for name in misnamed.ALIASES.keys() - {"egress"} if not re.search(rf"\b{name}\b", inputs)] == []
