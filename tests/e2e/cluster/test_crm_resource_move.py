# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what the manual says about `crm_resource --move` with real watchers, which tests/debian only models."""

from __future__ import annotations

from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH


@BOTH
def test_only_a_move_without_a_node_moves_the_traffic(pair: PairUnderTest) -> None:
    active, standby = pair.holder, pair.standby
    command = ("crm_resource", "--resource", pair.resource)
    try:
        with pair.moves() as moves:
            pair.run(active, *command, "--move", "--node", pair.name(standby), "--lifetime", "PT1H")
            pair.run(active, "crm_resource", "--wait", "--timeout", "60s", timeout=90)
            status = pair.run(active, "evernat", "status", check=False)
        assert moves == []
        assert f"{pair.name(standby)} is preferred by crm_resource, which does not move {pair.what} now" in status

        pair.run(active, *command, "--clear")
        pair.run(active, *command, "--move")
        pair.wait_serving(standby, 180)
    finally:
        pair.run(active, *command, "--clear")
    pair.wait_sound()
    assert pair.holder == standby
