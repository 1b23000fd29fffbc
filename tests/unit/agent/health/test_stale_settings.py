# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the problems that `evernat status` reports for outdated nodes and for subnets without NAT."""

from __future__ import annotations

import pytest

from _evernat_core import fix_phrases
from evernat.health import fixes, troubles
from evernat.state.managed import CONFIGURE, SITE, TERRAFORM
from evernat.state.subnets import NOT_APPLIED, NOT_LISTED, UNKNOWN_TABLE, Unserved
from tests.support.node.recorded import changed


def subnet(number: int, cause: str, alerts: bool) -> Unserved:
    return Unserved(f"subnet-{number}", f"10.0.{number}.0/24", "rtb-1", cause, alerts)


def test_an_outdated_node_is_reported_and_remains_the_last_resort() -> None:
    seen = changed(outdated_nodes=["nat-b", "not-of-this-service"])
    (found,) = troubles.find(seen)
    assert (found.kind, found.host, found.level, found.remedy) == (
        "outdated",
        "nat-b",
        "warning",
        fix_phrases.SITE_DEPLOY,
    )
    assert troubles.is_ready(seen, "nat-b")


@pytest.mark.parametrize(
    ("tool", "cause", "fix"),
    [
        (SITE, NOT_LISTED, "provision_client_cidrs"),
        (CONFIGURE, NOT_LISTED, "router_client_cidrs"),
        (TERRAFORM, UNKNOWN_TABLE, "route_tables"),
    ],
)
def test_an_omitted_subnet_is_information(tool: str, cause: str, fix: str) -> None:
    (found,) = troubles.find(changed(tool=tool, unserved_subnets=[subnet(3, cause, False)]))
    assert (found.kind, found.level) == ("no-nat", "info")
    assert fix in found.remedy
    assert found.remedy.endswith(fixes.RECONFIGURE[tool])


def test_a_warning_names_only_the_subnets_that_cause_it() -> None:
    subnets = [subnet(2, NOT_LISTED, False), *(subnet(number, NOT_APPLIED, True) for number in range(3, 10))]
    (found,) = troubles.find(changed(unserved_subnets=subnets))
    assert (found.level, found.remedy) == ("warning", fix_phrases.SITE_DEPLOY)
    assert found.text.startswith("no NAT for subnet-3 (10.0.3.0/24, rtb-1), ")
    assert " and 2 more: " in found.text


def test_an_omitted_ipv6_subnet_belongs_in_the_ipv6_list() -> None:
    omitted = Unserved("subnet-3", "2001:db8:0:3::/64", "rtb-1", NOT_LISTED, False)
    (found,) = troubles.find(changed(tool=CONFIGURE, unserved_subnets=[omitted]))
    assert ("router_client_ipv6_cidrs" in found.remedy, "router_client_cidrs" in found.remedy) == (True, False)
