# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the baseline of client subnets with internet access. test_vpc_path.py covers blocking network ACLs."""

from __future__ import annotations

from typing import Any

from evernat.health import reports
from evernat.watcher.checks.subnet_baseline import EXPIRY_SECONDS, SubnetBaseline

NOWHERE = {"RouteTableId": "rtb-closed", "Routes": []}
OURS = {"RouteTableId": "rtb-ours", "Routes": []}


def found(before: SubnetBaseline, table: dict[str, Any] | None, now: float) -> list[tuple[str, bool]]:
    """With subnet-1 behind this table; None: the subnet is deleted."""
    tables = [{**table, "Associations": [{"SubnetId": "subnet-1"}]}] if table else []
    return [(each.text, each.cuts_off) for each in before.evaluate(tables, [], ["rtb-ours"], 1e6 + now)]


def test_a_subnet_that_was_routed_away_is_reported_for_a_day() -> None:
    before = SubnetBaseline()
    assert found(before, NOWHERE, 0) == found(before, OURS, 1) == []
    text = (
        "subnet-1, whose clients used the cluster, is now associated with rtb-closed, which has no route for 0.0.0.0/0"
    )
    assert found(before, NOWHERE, EXPIRY_SECONDS) == [(text, True)]
    assert reports.needs_manual_fix(text)
    assert found(before, NOWHERE, EXPIRY_SECONDS + 2) == []


def test_a_subnet_that_was_deleted_is_forgotten() -> None:
    before = SubnetBaseline()
    assert found(before, OURS, 0) == found(before, None, 1) == found(before, NOWHERE, 2) == []


def test_a_subnet_whose_route_table_is_not_shown_was_not_led_away() -> None:
    before, acls = SubnetBaseline(), [{"NetworkAclId": "acl-1", "Associations": [{"SubnetId": "subnet-1"}]}]
    assert found(before, OURS, 0) == before.evaluate([], acls, ["rtb-ours"], 1e6 + 1) == []


def test_a_subnet_behind_the_main_route_table_is_known_by_its_network_acl() -> None:
    before, acls = (
        SubnetBaseline(),
        [{"NetworkAclId": "acl-1", "Entries": [], "Associations": [{"SubnetId": "subnet-1"}]}],
    )
    told = before.evaluate([{**OURS, "Associations": [{"Main": True}]}], acls, ["rtb-ours"], 0.0)
    assert told
    assert all("acl-1 of subnet-1" in each.text for each in told)


def test_all_subnets_of_a_route_table_are_remembered() -> None:
    before, both = SubnetBaseline(), {"Associations": [{"SubnetId": "subnet-1"}, {"SubnetId": "subnet-2"}]}
    before.evaluate([{**OURS, **both}], [], ["rtb-ours"], 0.0)
    gone = {"DestinationCidrBlock": "0.0.0.0/0", "NatGatewayId": "nat-1", "State": "blackhole"}
    told = before.evaluate([{**NOWHERE, **both, "Routes": [gone]}], [], ["rtb-ours"], 1.0)
    assert [each.text.partition("rtb-closed, ")[2] for each in told] == ["which points to nat-1 (a blackhole)"] * 2
