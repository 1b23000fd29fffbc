# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the `upgrade` playbook: both nodes reboot, and all connections survive."""

from __future__ import annotations

import time

import pytest

from lab.topologies import ENI
from tests.support.e2e.connections import ALL, wait_until_recovered, wait_until_replicated
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH


@pytest.mark.ci
@BOTH
def test_both_nodes_reboot_under_traffic(pair: PairUnderTest) -> None:
    holder, standby = pair.holder, pair.standby
    boots = {instance: pair.boot_id(instance) for instance in pair.lab.pair()}
    with pair.moves() as moves, pair.traffic() as traffic:
        wait_until_replicated(pair, traffic)
        began = time.monotonic()
        pair.playbook("upgrade", "-e", "cluster_boot=always")
        flowing = wait_until_recovered(traffic, began)
        record = traffic.stop()
    if pair.topology == ENI:
        assert moves == [standby]
    else:
        assert moves == [standby, holder]  # the playbook ends with a failback
        assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"
    assert all(pair.boot_id(instance) != boot for instance, boot in boots.items())
    assert record.survived(since=flowing) == ALL, record.died()


def test_nothing_moves_where_nothing_is_to_be_upgraded(pair: PairUnderTest) -> None:
    with pair.moves() as moves:
        run = pair.playbook("upgrade")
    assert moves == []
    assert run.output.count("has nothing to upgrade") == 2
