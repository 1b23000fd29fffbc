# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the scan of the VPC as subnets are added, removed and blocked, with derived client lists and the user's own."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core import drift
from evernat.state import findings, managed, subnets
from evernat.watcher.checks.drift import MIN_DELAY_SECONDS, DriftCheck
from evernat.watcher.checks.drift_scan import Outcome
from evernat.watcher.checks.routed_subnets import SELF_UPDATE_SECONDS
from evernat.watcher.checks.subnet_baseline import EXPIRY_SECONDS
from evernat.watcher.checks.vpc_path import VpcPath

BLOCKS = ["10.0.0.0/16", "100.64.0.0/16"]
TARGETS = {"public": "igw-1", "clients": "eni-1", "unlisted": "eni-1", "other": "nat-1", "isolated": ""}


class Vpc:
    """A VPC in which subnet N has 10.0.N.0/24. Subnet 1 is the cluster's, and its network ACL blocks `blocked`."""

    def __init__(self) -> None:
        self.table_of = {1: "public", 2: "clients"}
        self.clients: list[str] | None = ["10.0.2.0/24"]
        self.blocked: list[str] = []
        self.denied: list[str] = []
        self.path = VpcPath(lambda: self.clients)

    def read(self, action: str, _filters: Any) -> list[Any]:
        rules = [*((cidr, "deny") for cidr in self.blocked), ("0.0.0.0/0", "allow")]
        entries = [
            {"RuleNumber": number, "Protocol": "-1", "CidrBlock": cidr, "RuleAction": verdict, "Egress": egress}
            for number, (cidr, verdict) in enumerate(rules)
            for egress in (True, False)
        ]
        answers: dict[str, list[Any]] = {
            "DescribeNetworkAcls": [{"NetworkAclId": "acl-1", "Entries": entries, "Associations": [{"SubnetId": "1"}]}],
            "DescribeSubnets": [{"SubnetId": str(each), "CidrBlock": f"10.0.{each}.0/24"} for each in self.table_of],
        }
        return answers.get(action, [])

    def drift(self, now: float = 0.0) -> list[str]:
        local = [{"DestinationCidrBlock": cidr, "GatewayId": "local"} for cidr in BLOCKS]
        tables = [
            {
                "RouteTableId": name,
                "Routes": local + [{"DestinationCidrBlock": "0.0.0.0/0", "GatewayId": target}] * bool(target),
                "Associations": [{"SubnetId": str(each)} for each, table in self.table_of.items() if table == name],
            }
            for name, target in TARGETS.items()
        ]
        seen = drift.Observed(False, "", "", False, "", (), {}, "vpc-1", "1", tables)
        reader: Any = self
        return drift.reasons(self.path.evaluate(reader, drift.Expected("eni-1", "", tables=["clients"]), seen, now))

    def unserved(self, now: float = 0.0) -> list[tuple[str, str, bool]]:
        assert self.drift(now) == []
        subnets.write_unserved("id", self.path.unserved)
        return [(each.cidr, each.cause, each.alerts) for each in subnets.read_unserved("id")]


@pytest.fixture
def vpc(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Vpc:
    monkeypatch.setattr(findings, "FINDINGS_FILE", f"{tmp_path}/{{}}.{{}}")
    monkeypatch.setattr(subnets, "AUTO_TABLES_FILE", str(tmp_path / "tables"))
    monkeypatch.setattr(subnets, "ACCEPTED_FILE", str(tmp_path / "accepted"))
    return Vpc()


@pytest.mark.parametrize("more", [[], ["10.0.3.0/25"]])
def test_with_a_derived_list_the_alert_lasts_until_the_subnet_is_a_client(vpc: Vpc, more: list[str]) -> None:
    Path(subnets.AUTO_TABLES_FILE).write_text("another clients\n")
    vpc.table_of.update({3: "clients", 4: "other"})
    vpc.clients = ["10.0.2.0/24", *more]
    assert vpc.unserved() == vpc.unserved(2 * EXPIRY_SECONDS) == [("10.0.3.0/24", subnets.NOT_APPLIED, True)]
    vpc.clients = BLOCKS
    assert vpc.unserved() == []


@pytest.mark.parametrize(("table", "cause"), [("clients", subnets.NOT_LISTED), ("unlisted", subnets.UNKNOWN_TABLE)])
@pytest.mark.parametrize("is_accepted", [False, True])
def test_with_the_users_list_only_a_new_subnet_alerts(vpc: Vpc, table: str, cause: str, is_accepted: bool) -> None:
    vpc.table_of.update({3: table, 4: "other"})
    assert vpc.unserved() == [("10.0.3.0/24", cause, False)]
    vpc.table_of[4] = table
    assert vpc.unserved(60) == [("10.0.3.0/24", cause, False), ("10.0.4.0/24", cause, True)]
    if is_accepted:
        Path(subnets.ACCEPTED_FILE).touch()
    assert vpc.unserved(120 if is_accepted else 60 + EXPIRY_SECONDS)[1] == ("10.0.4.0/24", cause, False)


def test_terraforms_nodes_get_time_to_add_a_subnet(vpc: Vpc, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(managed, "read_tool", lambda: managed.TERRAFORM)
    vpc.drift()
    vpc.table_of[3] = "clients"
    assert [vpc.unserved(now)[0][2] for now in (60, 60 + SELF_UPDATE_SECONDS)] == [False, True]


@pytest.mark.parametrize(("clients", "count"), [(None, 0), (["10.0.2.7/32"], 0), ([], 1)])
def test_unknown_partial_and_empty_client_lists(vpc: Vpc, clients: list[str] | None, count: int) -> None:
    vpc.clients = clients
    assert len(vpc.unserved()) == count


def test_a_network_acl_may_block_an_unused_cidr_block(vpc: Vpc) -> None:
    vpc.clients, vpc.blocked = BLOCKS, BLOCKS[1:]
    assert vpc.drift() == []
    vpc.blocked = BLOCKS
    assert "from the clients 10.0.0.0/16" in vpc.drift()[0]


@pytest.mark.parametrize("clients", [BLOCKS, ["10.0.2.0/23", "10.0.4.0/22"]])
def test_a_derived_list_is_checked_subnet_by_subnet(vpc: Vpc, clients: list[str]) -> None:
    Path(subnets.AUTO_TABLES_FILE).write_text("clients\n")
    vpc.table_of[3] = "clients"
    vpc.clients, vpc.blocked = clients, ["10.0.3.0/24", "10.0.4.0/22"]
    assert "from the clients 10.0.3.0/24" in vpc.drift()[0]


def test_site_accepts_a_subnet_that_was_removed_on_purpose(vpc: Vpc) -> None:
    vpc.table_of[3] = "clients"
    vpc.drift()
    vpc.table_of[3] = "isolated"
    assert len(vpc.drift()) == 1
    Path(subnets.ACCEPTED_FILE).touch()
    assert vpc.drift() == []
    vpc.table_of[2] = "isolated"
    assert len(vpc.drift()) == 1


@pytest.mark.usefixtures("vpc")
def test_a_playbook_run_triggers_a_scan_whose_result_ends_with_a_failover() -> None:
    outcome = Outcome([], unserved=[subnets.Unserved("3", "10.0.3.0/24", "clients", subnets.NOT_LISTED, True)])
    clock = Mock(return_value=0.0)
    check = DriftCheck("id", 300, lambda: outcome, Mock(), Mock(), clock)
    Path(subnets.ACCEPTED_FILE).touch()
    check.tick(True)
    clock.return_value = MIN_DELAY_SECONDS
    check.tick(True)
    assert check._background.thread is not None
    check._background.thread.join()
    check.tick(True)
    assert len(subnets.read_unserved("id")) == 1
    check.tick(False)
    assert subnets.read_unserved("id") == []
