# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the migration from a per-zone cluster in two AZs to a floating ENI and back, following docs/migration.md.

Both clusters coexist temporarily. The tests share one VPC and run in order.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from lab.account import FLOATING_ADDRESS
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.operator import PlaybookRun
from lab.pair import Pair
from plugins.module_utils._traffic.record import Record
from tests.support.e2e.names import lab_name
from tests.support.e2e.two_clients import ALL_OF_FEW, watched

TAKE_ROUTES = ("-e", '{"provision_replace_default_routes": true}')


class TwoKinds:
    """A VPC in two zones with a client each, and a file of variables for a pair of each kind."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.zones = lab.pair_file
        self.one = lab.state / "one.json"
        zones, account = lab.account.zones, lab.account
        one = {
            "provision_name": "one",
            "provision_vpc_id": account.vpc_id,
            "provision_subnet_id": account.public_subnet_id,
            "provision_route_table_ids": [zone.private_route_table_id for zone in zones],
            "provision_eni_ip": FLOATING_ADDRESS,
            "provision_client_cidrs": [zone.private_cidr for zone in zones],
            "provision_hosts": [{"name": "a"}, {"name": "b"}],
        }
        self.one.write_text(json.dumps({**json.loads(self.zones.read_text()), **one}))

    def play(self, name: str, pair: Path, *arguments: str) -> PlaybookRun:
        return self.lab.operator.playbook(f"evernat.aws.{name}", "-e", f"@{pair}", *arguments)

    def address_of(self, name: str) -> str:
        """A pair's Elastic IP, by its name."""
        (found,) = self.lab.ec2.describe_addresses(Filters=[{"Name": "tag:Name", "Values": [name]}])["Addresses"]
        return str(found["PublicIp"])

    def watched(self, act: Callable[[], object]) -> list[Record]:
        """What the client of each zone sees."""
        first, second = self.lab.account.zones
        return watched(self.lab, (first.client, second.client), act)


@pytest.fixture(scope="module")
def kinds() -> Iterator[TwoKinds]:
    with Lab(LabSettings(name=lab_name("kinds"), zones=2, delays=QUICK_DELAYS)) as lab:
        Pair(lab).install()
        made = TwoKinds(lab)
        made.play("site", made.zones)
        yield made


def assert_moved(records: list[Record], addresses: list[list[str]]) -> None:
    """Each client was seen by these addresses, and its connections did not go along."""
    assert [record.egress_addresses() for record in records] == addresses
    assert [record.survived() for record in records] == [(0, ALL_OF_FEW[1])] * 2


def test_both_zones_move_to_the_new_pair(kinds: TwoKinds) -> None:
    records = kinds.watched(lambda: kinds.play("site", kinds.one, *TAKE_ROUTES))
    new = kinds.address_of("one")
    assert_moved(records, [[kinds.address_of("nat-a"), new], [kinds.address_of("nat-b"), new]])


def test_they_move_back_while_both_pairs_stand(kinds: TwoKinds) -> None:
    records = kinds.watched(lambda: kinds.play("site", kinds.zones, *TAKE_ROUTES))
    old = kinds.address_of("one")
    assert_moved(records, [[old, kinds.address_of("nat-a")], [old, kinds.address_of("nat-b")]])


def test_removing_the_other_cluster_causes_no_downtime(kinds: TwoKinds) -> None:
    records = kinds.watched(lambda: kinds.play("teardown", kinds.one, "-e", "teardown_wait=0"))
    assert [record.egress_addresses() for record in records] == [
        [kinds.address_of(name)] for name in ("nat-a", "nat-b")
    ]
    assert [record.survived() for record in records] == [ALL_OF_FEW] * 2
    kinds.play("verify", kinds.zones)
