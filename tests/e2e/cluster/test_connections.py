# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that established connections survive each failover: 20 long TCP connections, a download and a UDP exchange."""

from __future__ import annotations

import time

import pytest

from lab.takeover import started_with
from lab.vpc.traffic import TrafficError
from plugins.module_utils._traffic.protocol import recovery_timeout
from tests.support.e2e.connections import ALL, LIMIT, wait_until_recovered, wait_until_replicated
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

pytestmark = BOTH


def test_an_account_that_refuses_unpaged_listings_passes_site_and_verify_and_fails_over(
    pair: PairUnderTest, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pair.lab.aws.settings, "needs_page_size", True)
    before, mark = pair.holder, pair.lab.aws.calls.mark()
    pair.playbook("site")
    pair.playbook("verify")
    with pair.moves() as moves, pair.traffic() as traffic:
        wait_until_replicated(pair, traffic)
        flowing = wait_until_recovered(traffic, pair.lab.power_cut(before))
        record = traffic.stop()
    assert (moves, record.survived(since=flowing)) == ([pair.lab.peer(before)], ALL), record.died()
    assert "OperationNotPermitted" in {call.outcome for call in pair.lab.aws.calls.since(mark)}


def test_a_power_cut_costs_no_connection(pair: PairUnderTest) -> None:
    before = pair.holder
    with pair.moves() as moves, pair.traffic() as traffic:
        wait_until_replicated(pair, traffic)
        fault = pair.lab.power_cut(before)
        flowing = wait_until_recovered(traffic, fault)
        record = traffic.stop()
    assert moves == [pair.lab.peer(before)]
    assert record.survived(since=flowing) == ALL, record.died()
    start = started_with(pair.journal(pair.holder, fault), fault)
    assert int(start["flows"]) >= record.survived()[0]
    assert start["whole"] == "true"


def test_a_planned_switchover_there_and_back_costs_no_connection(pair: PairUnderTest) -> None:
    first = pair.holder
    second = pair.lab.peer(first)
    with pair.moves() as moves, pair.traffic() as traffic:
        wait_until_replicated(pair, traffic)
        flowing = 0.0
        for to in (second, first):
            asked = pair.switch_over(to)
            flowing = wait_until_recovered(traffic, asked)
        record = traffic.stop()
    assert moves == [second, first]
    assert record.survived(since=flowing) == ALL, record.died()
    assert "cli-" not in pair.run(first, "cibadmin", "--query", "--scope=constraints")


def test_without_a_replica_the_switchover_succeeds_and_the_record_lists_the_lost_connections(
    pair: PairUnderTest,
) -> None:
    """What happens to each takeover of those who do not replicate."""
    before = pair.holder
    for instance_id in pair.lab.pair():
        pair.run(instance_id, "systemctl", "stop", "conntrackd")
    try:
        with pair.moves() as moves, pair.traffic() as traffic:
            pair.switch_over(pair.lab.peer(before))
            flowing = traffic.wait_until_flowing(time.monotonic() + LIMIT, since=time.monotonic())
            with pytest.raises(TrafficError, match=r"no data on .*bulk"):
                traffic.wait_for_flows(time.monotonic() + recovery_timeout(0), since=flowing)
            record = traffic.stop()
    finally:
        for instance_id in pair.lab.pair():
            pair.run(instance_id, "systemctl", "start", "conntrackd")
    assert moves == [pair.lab.peer(before)]
    dead = {flow.name for flow in record.flows if not flow.alive}
    assert dead >= {"bulk", *(f"download-{number}" for number in range(1, 11))}
    assert record.connects[-1].ok, "new connections work all the same"
