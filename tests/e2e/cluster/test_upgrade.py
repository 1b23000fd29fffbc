# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the `upgrade` playbook: both nodes reboot, the floating ENI moves once, and all connections survive."""

from __future__ import annotations

import time

import pytest

from tests.support.e2e.connections import ALL, wait_until_recovered, wait_until_replicated
from tests.support.e2e.pair_under_test import PairUnderTest


@pytest.mark.ci
def test_both_hosts_boot_and_the_interface_moves_once(pair: PairUnderTest) -> None:
    to, boots = pair.standby, {instance: pair.boot_id(instance) for instance in pair.lab.pair()}
    with pair.moves() as moves, pair.traffic() as traffic:
        wait_until_replicated(pair, traffic)
        began = time.monotonic()
        pair.playbook("upgrade", "-e", "cluster_boot=always")
        flowing = wait_until_recovered(traffic, began)
        record = traffic.stop()
    assert moves == [to]
    assert all(pair.boot_id(instance) != boot for instance, boot in boots.items())
    assert record.survived(since=flowing) == ALL, record.died()


def test_nothing_moves_where_nothing_is_to_be_upgraded(pair: PairUnderTest) -> None:
    with pair.moves() as moves:
        run = pair.playbook("upgrade")
    assert moves == []
    assert run.output.count("has nothing to upgrade") == 2
