# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the rollout beside an operator's Pacemaker ban, with the real loop of nat-a in simulated_rollout.py."""

from __future__ import annotations

import pytest
from rollout import bans, model
from rollout.bans import Ban

from lab import ROOT
from tests.support.terraform.simulated_rollout import World

OWN_BAN = Ban("cli-ban-eip-nat-b-on-nat-a", "eip-nat-b", "nat-a")
PEERS_BAN = Ban("cli-ban-eip-nat-a-on-nat-b", "eip-nat-a", "nat-b")
CLEAR = "crm_resource --resource eip-nat-b --clear --node nat-a"


@pytest.fixture
def world(tmp_path, monkeypatch):
    """A cluster that has settled."""
    world = World(tmp_path, monkeypatch)
    world.begin_apply()
    world.run()
    assert world.outcome == "ready"
    world.pending_at_configure[:] = [[]]
    return world


def playbook_runs(world):
    return len(world.pending_at_configure) - 1


def test_only_an_operators_bans_are_read():
    recorded = (ROOT / "tests/support/node/recordings/zones_crm_mon.xml").read_text()
    more = """
        <ban id="watch-nat-a-not-where-strange-nat-c" resource="watch-nat-a-clone" node="nat-c" weight="-1000000"/>
        <ban id="my-dislike" resource="eip-nat-b" node="nat-b" weight="-50"/>
        <ban id="cli-ban-eip-nat-b-on-nat-a" resource="eip-nat-b" node="nat-a" weight="-1000000"/>
    """
    assert bans.parse(recorded.replace("</bans>", f"{more}</bans>")) == [OWN_BAN]
    assert bans.parse(recorded) == bans.parse("") == []


@pytest.mark.parametrize(
    "change", [{"token": 2000}, {"address": "eipalloc-new"}, {"token": 2000, "image": "ami-2"}, {}], ids=str
)
def test_a_blocked_apply_fails_at_once_before_any_change_and_succeeds_after_the_clear(world, change):
    world.holders["eipalloc-new"] = ""
    world.bans = [OWN_BAN]
    world.begin_apply(**change)
    world.run(seconds=10 if change else 60)  # without a new revision, an idle instance polls once a minute
    assert CLEAR in world.outcome
    world.run(until_outcome=False)
    assert (playbook_runs(world), world.writes, world.lifecycle) == (0, [], model.IN_SERVICE)

    world.bans = []
    world.begin_attempt()
    world.run()
    if "image" in change:
        assert (world.outcome, world.lifecycle) == ("", model.TERMINATING)
    else:
        assert world.outcome == "ready"
    assert bool(playbook_runs(world)) == bool(change)


def test_no_change_begins_while_the_peer_is_banned(world):
    world.bans = [PEERS_BAN]
    world.begin_apply(token=2000)
    world.run(seconds=60)
    assert playbook_runs(world) == 0


def test_a_ban_from_a_watcher_blocks_too(world):
    world.bans = [Ban("cli-ban-watch-nat-b-clone-on-nat-a", "watch-nat-b-clone", "nat-a")]
    world.begin_apply(token=2000)
    world.run(seconds=10)
    assert "--resource watch-nat-b-clone --clear" in world.outcome


def test_another_constraint_gets_the_command_that_deletes_it(world):
    world.bans = [Ban("my-own", "eip-nat-b", "nat-a")]
    world.begin_apply(token=2000)
    world.run(seconds=10)
    assert "cibadmin --delete --xpath \"//rsc_location[@id='my-own'" in world.outcome


def test_a_ban_from_a_resource_that_the_node_does_not_need_blocks_nothing(world):
    world.bans = [Ban(f"cli-ban-{each}-on-nat-a", each, "nat-a") for each in ("fence", "eip-nat-c")]
    world.begin_apply(token=2000)
    world.run()
    assert (world.outcome, playbook_runs(world)) == ("ready", 1)


def test_a_banned_instance_that_is_next_in_line_is_replaced(world):
    world.bans = [OWN_BAN]
    world.begin_apply(image="ami-2")
    world.run()
    assert (world.outcome, world.lifecycle) == ("", model.TERMINATING)


def test_a_new_instance_ends_its_nodes_ban_and_enters_service_beside_another_ban(tmp_path, monkeypatch):
    world = World(tmp_path, monkeypatch)
    world.bans = [OWN_BAN, PEERS_BAN]
    world.begin_apply()
    world.run(seconds=60)
    assert (world.bans, world.lifecycle) == ([PEERS_BAN], model.IN_SERVICE)


def test_a_new_subnet_is_served_and_the_ban_stays(world):
    world.bans = [OWN_BAN]
    world.subnets["10.0.200.0/24"] = "rtb-a"
    world.run(seconds=60, until_outcome=False)
    assert "10.0.200.0/24" in world.clients
    assert world.bans == [OWN_BAN]


def test_a_ban_does_not_stop_a_hand_over(world):
    world.bans = [OWN_BAN]
    world.begin_apply(token=2000, hand_over=True)
    world.run(seconds=60, until_outcome=False)
    assert playbook_runs(world) == 1
