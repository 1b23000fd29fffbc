# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that invalid variables cause no follow-up errors when the remaining ones are checked against AWS."""

from __future__ import annotations

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.checks import preflight
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import discovery_filters
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.account import Account, ControlNode
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import invalid_variables
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import provision

from tests.support.plugins.sample_pair import PLACE, WANTED
from tests.support.plugins.variable_cases import (
    CASES,
    own_network,
    problems_of,
)

MORE = {
    "no name": {"name": ""},
    "an address that is none": {"eni_ip": "soon"},
    "no host at all": {"hosts": []},
    "a zone that is none": own_network(cidr="10.0.0.0"),
    "nothing but a name": {"subnet_id": "", "route_table_ids": [], "eni_ip": ""},
}


# What these have beside their mistake is not in the account, and the sentence says so.
ABSENT = (
    "There is no subnet subnet-",
    "There is no subnet rtb-01234567 (provision_hosts)",  # this sentence keeps later judges from a subnet that is none
    "There is no route table rtb-",
    "provision_subnet_tags: Name=public must match",
)


@pytest.mark.parametrize("case", [*CASES, *MORE])
def test_a_mistake_is_reported_once_and_the_rest_is_validated(case: str) -> None:
    wanted = {**WANTED, **(MORE.get(case) or CASES[case][0]), "instance_type": "t3.smal"}
    problems = problems_of(wanted)
    invalid = invalid_variables(problems)
    known = provision.without_invalid(wanted, invalid)
    assert discovery_filters(known)["InstanceTypes"] == [{"instance-type": "t3.smal"}]
    refused, _warned = preflight.problems(
        Account(build_cluster(known, {**PLACE, "types": []}), ControlNode("192.0.2.50")), invalid
    )
    more = [each for each in refused if not each.startswith(ABSENT)]
    assert problems
    assert more == ["There is no instance type t3.smal (provision_instance_type) in eu-west-1."]
