# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The NAT64 translator's condition in problems, switchovers, `evernat status` and the metrics."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from _evernat_core import drift
from evernat.cli import move_plan, status
from evernat.health import collector, fixes, metrics, translator_state, troubles
from evernat.health.translator_state import TranslatorState
from evernat.kernel import netconfig, translator
from evernat.kernel.data_path import MISPLACED, DataPath
from evernat.pacemaker.names import NAT64_DOWN
from evernat.state.nat64 import Health
from evernat.util.deadline import Deadline
from tests.support.node.fixtures import but
from tests.support.node.recorded import seen, seen_in_zones

ON_ACTIVE, ON_STANDBY = ("nat64-down", "critical", "nat-a"), ("nat64", "warning", "nat-b")


def problems(state):
    return {(each.kind, each.level, each.host) for each in troubles.find(state)}


def samples(state):
    return [line.strip() for line in metrics.lines([state]) if line.startswith("evernat_nat64_")]


def test_nat64_that_is_off_shows_nowhere_and_runs_no_command(monkeypatch):
    monkeypatch.setattr(translator_state, "process", None)
    assert translator_state.read([]) is None
    assert (samples(seen()), status.as_data([seen()], [])["nat64"]) == ([], None)


@pytest.mark.parametrize("method", ["elastic_ip", "floating_eni"])
@pytest.mark.parametrize("here", ["nat-a", "nat-b"])
@pytest.mark.parametrize("expected", [set(), {ON_ACTIVE}, {ON_STANDBY}, {ON_ACTIVE, ON_STANDBY}])
def test_both_nodes_report_a_failure_and_refuse_only_a_switchover_that_would_lose_nat64(method, here, expected):
    state = seen_in_zones(here)[0] if method == "elastic_ip" else seen(here)
    down = {name for _kind, _level, name in expected}
    state.nat64 = TranslatorState("it hangs" if here in down else "")
    for name in down - {here}:
        state.cluster.hosts[name].attributes[NAT64_DOWN] = "1"
    state.cluster.accepts_move_requests = True
    assert problems(state) == expected
    assert f'evernat_nat64_up{{pair="nat"}} {here not in down:d}' in samples(state)
    blockers = move_plan.find_blockers(move_plan.Move(state, "nat-a", "nat-b"), is_drain=True)
    assert [each.startswith("NAT64 is down on nat-b") for each in blockers] == [True] * (down == {"nat-b"})


def test_a_repair_shows_without_a_problem():
    state = seen()
    state.nat64 = TranslatorState(restarts=1, repairs=2)
    assert problems(state) == set()
    assert status.as_data([state], [])["nat64"] == {"running": True, "restarts": 1, "repairs": 2}
    line = "NAT64 is running on this node. Automatic restarts: 1. Repairs: 2."
    assert line in status.format_lines([state], [], 0.0)
    assert samples(state)[1:] == [
        'evernat_nat64_restarts_total{pair="nat"} 1',
        'evernat_nat64_repairs_total{pair="nat"} 2',
    ]


@pytest.mark.parametrize(
    ("health", "crashes", "age", "warns"),
    [
        (Health(), 2, 10, False),
        (Health(), 3, 10, True),
        (Health(), 3, 61, False),
        (Health(), "", 10, False),
        (Health(since=5500, is_unstable=True), 0, 510, True),
        (Health(since=5500, is_unstable=True), 0, 561, False),
    ],
)
def test_repeated_restarts_are_a_warning(monkeypatch, health, crashes, age, warns):
    shown = f"NRestarts={crashes}\nExecMainStartTimestampMonotonic=5000000000\n"
    monkeypatch.setattr(translator_state.nat64, "read_health", lambda: health)
    monkeypatch.setattr(translator_state.process, "run", Mock(return_value=Mock(stdout=shown)))
    monkeypatch.setattr(translator_state, "time", Mock(monotonic=lambda: 5000 + age))
    state = seen()
    state.nat64 = translator_state.read([])
    assert problems(state) == ({("nat64", "warning", "nat-a")} if warns else set())


def test_missing_nat64_rules_do_not_count_as_broken_ipv4(monkeypatch):
    for name in ("read_view", "is_stopped", "faults"):
        monkeypatch.setattr(netconfig, name, Mock(return_value=[]))
    monkeypatch.setattr(DataPath, "is_unchanged", lambda self: False)
    monkeypatch.setattr(DataPath, "missing", lambda self, deadline: [f"{translator.MISSING}rules"])
    state = seen()
    collector._read_interface(state, state.settings, Deadline(60.0))
    state.nat64 = translator_state.read(state.nat64_faults)
    assert problems(state) == {ON_ACTIVE}


@pytest.mark.parametrize("repairs", [True, False])
def test_a_displaced_jump_is_a_problem_only_if_no_monitor_corrects_it(monkeypatch, repairs):
    line = f"{MISPLACED}ip6tables -t filter -A FORWARD -j evernat-accept is not the last rule"
    for name in ("read_view", "is_stopped", "faults"):
        monkeypatch.setattr(netconfig, name, Mock(return_value=[]))
    monkeypatch.setattr(DataPath, "is_unchanged", lambda self: False)
    monkeypatch.setattr(DataPath, "missing", lambda self, deadline: [line])
    state = seen()
    collector._read_interface(state, but(state.settings, repair=repairs), Deadline(60.0))
    assert (state.faults, state.nat64_faults) == ([] if repairs else [line], [])


def test_a_deployment_is_not_the_fix_for_an_acl_that_blocks_ipv6():
    state = seen()
    state.drift = [drift.Finding(drift.NETWORK_ACL, "it blocks 2001:db8::/64").reason]
    assert [(each.kind, each.remedy) for each in troubles.find(state)] == [("drift", fixes.ALLOW_IN_AWS)]
