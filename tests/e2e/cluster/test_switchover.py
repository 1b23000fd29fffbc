# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the `switchover` playbook verifies, switches once and verifies again, and refuses an unhealthy standby."""

from __future__ import annotations

import re
import time
from pathlib import Path

import pytest

from lab.topologies import ENI
from tests.support.e2e.connections import ALL, wait_until_recovered, wait_until_replicated
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH


def off_the_active_node(pair: PairUnderTest) -> tuple[str, ...]:
    """Return the README's arguments. Without them, Elastic IP failover only fails back; a floating ENI needs none."""
    return () if pair.topology == ENI else ("-e", f"switchover_from={pair.name(pair.holder)}")


def constraints(pair: PairUnderTest) -> str:
    return pair.run(pair.holder, "cibadmin", "--query", "--scope", "constraints")


def test_check_mode_reports_the_switchover_and_moves_nothing(pair: PairUnderTest) -> None:
    mark, before = pair.lab.aws.calls.mark(), constraints(pair)
    there, back = pair.name(pair.holder), pair.name(pair.standby)
    with pair.moves() as moves:
        run = pair.playbook("switchover", "--check", "--diff", *off_the_active_node(pair))
    assert f"T{pair.what[1:]} would move from {there} to {back}" in run.output
    assert moves == []
    assert pair.lab.aws.calls.mutating(mark) == []
    assert constraints(pair) == before


@BOTH
def test_it_moves_once_and_costs_no_connection(pair: PairUnderTest) -> None:
    to, before = pair.standby, constraints(pair)
    with pair.moves() as moves, pair.traffic() as traffic:
        wait_until_replicated(pair, traffic)
        began = time.monotonic()
        run = pair.playbook("switchover", *off_the_active_node(pair))
        flowing = wait_until_recovered(traffic, began)
        record = traffic.stop()
    assert moves == [to]
    assert f"T{pair.what[1:]} moved from {pair.name(pair.standby)} to {pair.name(to)}" in run.output
    if pair.topology == ENI:
        assert re.search(r"Downtime was \d+\.\d s \(.*link \d", " ".join(run.output.split()))
    else:
        assert "A node was active throughout." in " ".join(run.output.split())
        assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"
    assert record.survived(since=flowing) == ALL, record.died()
    assert constraints(pair) == before


def test_the_advice_of_a_drain_prevents_the_failback_and_allows_it_again(pair: PairUnderTest) -> None:
    home = pair.holder
    peer = pair.standby
    name = pair.name(home)

    def set_failback_delay(seconds: int) -> None:
        text = f'<nvpair id="watch-{name}-on-{name}-home_after" name="home_after" value="{seconds}"/>'
        pair.run(peer, "cibadmin", "--modify", "--scope", "resources", "--xml-text", text)

    with pair.moves() as moves, pair.traffic() as traffic:
        output = pair.run(home, "evernat", "move", "--from", name, timeout=180)
        prevent, allow = re.findall(r"run: sudo (crm_standby .*)", output)
        pair.run(home, *prevent.split())
        set_failback_delay(5)
        try:
            time.sleep(30)
            assert pair.holder == peer
            pair.run(home, *allow.split())
            pair.wait_serving(home, 180)
        finally:
            set_failback_delay(300)
        record = traffic.stop()
    assert (moves, record.lost) == ([peer, home], 0)


GROUPED = """
- import_playbook: evernat.aws.verify
- hosts: evernat_hosts
  become: true
  gather_facts: false
  tasks:
    - import_role: {name: evernat.aws.cluster, tasks_from: sort}
- {hosts: evernat_holders, gather_facts: false, tasks: [debug: {msg: "active: {{ inventory_hostname }}"}]}
- {hosts: evernat_standbys, gather_facts: false, tasks: [debug: {msg: "standby: {{ inventory_hostname }}"}]}
"""


def test_a_users_playbook_can_distinguish_the_active_node_from_the_standby(pair: PairUnderTest, tmp_path: Path) -> None:
    """Whether or not they have something to upgrade."""
    playbook = tmp_path / "mine.yml"
    playbook.write_text(GROUPED)
    run = pair.lab.operator.playbook(str(playbook), "-e", f"@{pair.lab.pair_file}")
    assert f"active: {pair.name(pair.holder)}" in run.output
    assert f"standby: {pair.name(pair.standby)}" in run.output


@pytest.mark.parametrize("playbook", ["switchover", "upgrade"])
def test_it_refuses_while_the_other_host_is_banned_by_hand(pair: PairUnderTest, playbook: str) -> None:
    """The clients were without NAT for 105 s, and the ban was gone afterwards."""
    standby = pair.standby
    pair.run(
        standby,
        "crm_resource",
        "--resource",
        pair.resource,
        "--ban",
        "--node",
        pair.name(standby),
        "--lifetime",
        "PT10M",
    )
    before = constraints(pair)
    try:
        with pair.moves() as moves, pair.traffic() as traffic:
            run = pair.playbook(playbook, *off_the_active_node(pair), check=False)
            record = traffic.stop()
        assert run.rc != 0
        assert f"{pair.name(standby)} is banned from {pair.what}, by crm_resource" in run.output
        assert f"crm_resource --resource {pair.resource} --clear" in run.output
        assert (moves, record.lost) == ([], 0)
        assert constraints(pair) == before
    finally:
        pair.run(standby, "crm_resource", "--resource", pair.resource, "--clear")


@BOTH
def test_site_keeps_a_ban_until_it_is_cleared(pair: PairUnderTest) -> None:
    standby = pair.standby
    clear = ("crm_resource", "--resource", pair.resource, "--clear")
    pair.run(standby, "crm_resource", "--resource", pair.resource, "--ban", "--node", pair.name(standby))
    before = constraints(pair)
    try:
        run = pair.playbook("site", check=False)
        assert run.rc != 0
        assert " ".join(clear) in run.output
        assert constraints(pair) == before
    finally:
        pair.run(standby, *clear)
    assert pair.playbook("site").changed == 0


@BOTH
def test_it_refuses_while_the_other_host_is_not_fit(pair: PairUnderTest) -> None:
    """A host that cannot reach EC2 could not take the interface. The holder alone passes the verification."""
    standby = pair.standby
    pair.lab.fabric.isolate(standby, ["api"])
    with pair.moves() as moves:
        run = pair.playbook("switchover", *off_the_active_node(pair), check=False)
    assert run.rc != 0
    assert f"{pair.name(standby)}: is not permitted or not able to {pair.failover_calls}" in run.output
    assert moves == []
