# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the repair of the NAT64 translator and the switchover that follows if it fails, on a virtual clock."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.kernel import data_path
from evernat.kernel import translator as kernel
from evernat.pacemaker import commands
from evernat.pacemaker.names import Service
from evernat.state import change_marker, nat64
from evernat.util import process
from evernat.util.background import Background
from evernat.watcher import agent
from evernat.watcher.checks import outdated, translator

HUNG = "the translator reads no packets"
NO_RULES = f"{kernel.MISSING}rules"


class Instance:
    """A node and its watcher. `kills`, `applies` and `moves` list the times of those commands."""

    def __init__(self) -> None:
        self.now = 0
        self.problem = self.missing = ""
        self.is_installed = self.is_repairable = self.is_peer_ready = True
        self.peer_attribute = "0"
        self.kills: list[int] = []
        self.applies: list[int] = []
        self.moves: list[int] = []
        self.start_watcher()

    def start_watcher(self, is_chosen: bool = True, may_repair: bool = True) -> None:
        node: Any = outdated.Node("nat-a", Service("nat-a"), "", True)
        node.may_switch_over = lambda _peer: self.is_peer_ready
        node.switch_over = lambda: self.moves.append(self.now)
        self.check = translator.TranslatorCheck(
            translator.LocalTranslator(), node, lambda: is_chosen, may_repair, Mock(), self.monotonic
        )

    def monotonic(self) -> float:
        return self.now

    def wait(self, seconds: int, here: bool = True) -> Any:
        for _unused in range(seconds):
            self.now += 1
            self.check.tick(here)
        return nat64.read_health()

    def run(self, argv: list[str], _seconds: float) -> subprocess.CompletedProcess[str]:
        if argv[1] == "kill":
            self.kills.append(self.now)
            self.problem = "" if self.is_repairable else self.problem
        if argv[1] == "apply":
            self.applies.append(self.now)
            self.missing = "" if self.is_repairable else self.missing
        return subprocess.CompletedProcess(argv, int(argv[1] == "check" and bool(self.missing)), self.missing, "")

    def attrd(self, argv: list[str], _deadline: Any) -> tuple[bool, str]:
        assert argv[1] == "nat64-down-nat-a"
        return True, f'host="nat-a" value="0"\nhost="nat-b" value="{self.peer_attribute}"'


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch) -> Instance:
    instance = Instance()
    Path(nat64.INTERFACES_FILE).write_text("eni-1 eni-2\n")
    monkeypatch.setattr(Background, "begin", lambda _self, _here, call: call())
    monkeypatch.setattr(kernel, "is_enabled", lambda: instance.is_installed)
    monkeypatch.setattr(kernel, "probe", lambda _seconds: instance.problem)
    monkeypatch.setattr(data_path, "fingerprint", lambda: f"rules {instance.missing}")
    monkeypatch.setattr(process, "run", instance.run)
    monkeypatch.setattr(commands, "attrd", instance.attrd)
    for module in (nat64, translator):
        monkeypatch.setattr(module, "time", instance)
    return instance


@pytest.fixture
def broken(node: Instance) -> Instance:
    node.problem, node.is_repairable = HUNG, False
    return node


def test_a_restart_by_systemd_is_no_fault(node: Instance) -> None:
    for problem in (HUNG, "", HUNG, ""):
        node.problem = problem
        assert node.wait(2).problem == ""
    assert node.applies == []


@pytest.mark.parametrize("here", [True, False])
def test_a_hung_translator_is_replaced_in_place(node: Instance, here: bool) -> None:
    node.problem = HUNG
    assert node.wait(4, here).problem == HUNG
    assert not node.check.may_fail_back
    assert vars(node.wait(60, here)) == {"problem": "", "since": 6, "repairs": 1, "is_unstable": False}
    assert (node.kills, node.moves, node.check.may_fail_back) == ([3], [], True)


def test_missing_rules_are_restored_without_a_restart(node: Instance) -> None:
    node.missing = NO_RULES
    assert node.wait(3).problem == NO_RULES
    assert (node.wait(3).problem, node.applies, node.kills) == ("", [3], [])


def test_repeated_repairs_are_reported_for_15_minutes(node: Instance) -> None:
    for is_unstable in (False, False, True):
        node.problem = HUNG
        assert node.wait(10).is_unstable == is_unstable
    assert not node.wait(900).is_unstable


@pytest.mark.parametrize("attribute", ["1", ""], ids=["down", "without NAT64"])
def test_nothing_moves_to_a_peer_that_is_no_better(broken: Instance, attribute: str) -> None:
    broken.wait(14)  # the peer's report is late
    broken.peer_attribute = attribute
    broken.wait(190)
    assert (broken.moves, broken.kills) == ([], [3, 8, 18, 38, 78, 138, 198])


def test_switchovers_become_rarer_if_the_fault_follows_the_traffic(broken: Instance) -> None:
    broken.wait(1000)
    assert broken.moves == [19, 319, 919]
    broken.problem = ""
    broken.wait(10, here=False)
    assert not broken.check.may_fail_back
    broken.now += 1200
    broken.wait(1, here=False)
    assert broken.check.may_fail_back


def test_only_an_active_node_switches_over_and_only_to_a_ready_peer(broken: Instance) -> None:
    broken.wait(30, here=False)
    broken.is_peer_ready = False
    broken.wait(30)
    assert broken.moves == []
    broken.is_peer_ready = True
    broken.wait(16)
    assert len(broken.moves) == 1


def test_without_repairs_the_node_still_switches_over(broken: Instance) -> None:
    broken.start_watcher(may_repair=False)
    broken.wait(20)
    assert (broken.applies, broken.moves) == ([], [19])


def test_a_second_watcher_acts_on_the_result_of_the_first(broken: Instance) -> None:
    broken.wait(4)
    broken.start_watcher(is_chosen=False)
    broken.wait(20)
    assert (broken.kills, broken.moves, broken.wait(20)) == ([3], [20], None)


def test_a_new_watcher_does_not_report_a_recovery(broken: Instance) -> None:
    broken.wait(4)
    broken.start_watcher()
    health = broken.wait(1)
    assert (health.problem, health.repairs) == (HUNG, 1)


def test_a_missing_installation_is_a_problem_except_during_a_change(node: Instance) -> None:
    node.wait(1)
    node.is_installed = False
    change_marker.begin()
    assert node.wait(10) is None
    change_marker.end()
    assert (node.wait(10).problem, node.applies) == (translator.NOT_INSTALLED, [])


def test_turning_nat64_off_ends_the_checks(broken: Instance) -> None:
    broken.wait(4)
    Path(nat64.INTERFACES_FILE).unlink()
    broken.wait(60)
    assert (broken.kills, broken.moves, broken.check.may_fail_back) == ([3], [], True)
    assert not Path(nat64.HEALTH_FILE).exists()


@pytest.mark.parametrize(
    ("problem", "known", "change"),
    [("", "", "--update 0"), (HUNG, "0", "--update 1"), (HUNG, "1", ""), (None, "0", "--delete"), (None, "", "")],
)
def test_the_monitor_publishes_the_health(
    node: Instance, monkeypatch: pytest.MonkeyPatch, problem: str | None, known: str, change: str
) -> None:
    cib, attrd = {"barred-a": "1", **({"nat64-down-a": known} if known else {})}, Mock(return_value=(True, ""))
    monkeypatch.setattr(agent, "read_beat", lambda _path: Mock(value=1, replica=None, path=None))
    monkeypatch.setattr(agent, "attributes_in_cib", lambda _host, _deadline: cib)
    monkeypatch.setattr(agent, "attrd", attrd)
    if problem is not None:
        nat64.write_health(nat64.Health(problem))
    settings = Mock(attribute="barred-a", attribute_like="{}-a".format)
    agent._restore_attributes(Mock(settings=settings, deadline=Mock(left=lambda: 0.0)))
    expected = [f"--name nat64-down-a {change}", "--refresh"] if change else []
    assert [" ".join(call.args[0]) for call in attrd.call_args_list] == expected
