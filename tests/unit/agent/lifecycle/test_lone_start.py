# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when a node whose Corosync starts without the peer may stop waiting for it."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from evernat.kernel.netlink import Link, Netlink
from evernat.lifecycle import lone_start
from evernat.watcher.partition.eni_witness import (
    ATTACHED_HERE,
    PEER_IMPAIRED,
    PEER_RUNNING,
    PEER_STOPPED,
    PEER_UNKNOWN,
    UNATTACHED,
    UNKNOWN,
    Observation,
)
from tests.support.node.fixtures import Recorder
from tests.support.node.recorded import RECORDED

CIB = RECORDED / "cib.xml"


class Machine:
    """A host on a clock of its own, with a Corosync that waits."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.at, self.waits, self.cancelled_at = 0.0, True, 0.0
        self.here, self.who = False, PEER_RUNNING
        self.refusals: list[str] = []
        self.pauses: list[float] = []
        self.log = Recorder()
        wanted = {each.get("name"): each.get("value") for each in ElementTree.parse(CIB).iter("nvpair")}
        monkeypatch.setattr(lone_start, "CIB_FILE", str(CIB))
        monkeypatch.setattr(lone_start, "run", self._run)
        monkeypatch.setattr(lone_start, "Log", lambda *_unused: self.log)
        monkeypatch.setattr(lone_start, "_is_here", lambda mac: self.here and mac == wanted["mac_address"])
        asks = {wanted["interface_id"]: lambda: Observation(self.who)}
        monkeypatch.setattr(lone_start.eni_witness, "connect", lambda settings, interface_id: asks[interface_id])
        monkeypatch.setattr(lone_start.time, "monotonic", lambda: self.at)
        monkeypatch.setattr(lone_start.time, "sleep", self._sleep)

    def _run(self, argv: list[str], seconds: float) -> Any:
        if " ".join(argv) != "corosync-cmapctl -g runtime.votequorum.wait_for_all_status":
            assert " ".join(argv) == "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1"
            if self.refusals:
                return subprocess.CompletedProcess(argv, 1, "", self.refusals.pop())
            self.waits, self.cancelled_at = False, self.at
        return subprocess.CompletedProcess(argv, 0, f"runtime.x (u8) = {int(self.waits)}\n", "")

    def _sleep(self, seconds: float) -> None:
        self.at += seconds
        self.pauses.append(seconds)
        if self.at > 100:
            self.waits = False  # the other host has come


@pytest.fixture
def machine(monkeypatch: pytest.MonkeyPatch) -> Machine:
    return Machine(monkeypatch)


@pytest.mark.parametrize("who", [UNATTACHED, ATTACHED_HERE, PEER_STOPPED, PEER_IMPAIRED])
def test_it_starts_once_the_peer_had_its_time_if_ec2_shows_that_to_be_safe(machine: Machine, who: str) -> None:
    machine.who = who
    assert (lone_start.main(), machine.cancelled_at) == (0, lone_start.JOIN_SECONDS)
    assert who in machine.log.last()["reason"]


@pytest.mark.parametrize("who", [PEER_UNKNOWN, UNKNOWN])
def test_without_ec2_it_waits(machine: Machine, who: str) -> None:
    machine.who = who
    assert (lone_start.main(), machine.cancelled_at) == (0, 0)


def test_a_host_that_has_the_interface_serves_at_once(machine: Machine) -> None:
    machine.here = True
    assert lone_start.main() == 0
    assert not machine.waits
    assert machine.cancelled_at == 0


def test_a_free_interface_is_taken_when_the_other_host_had_its_time(machine: Machine) -> None:
    machine.who, machine.at = UNATTACHED, 30.0
    assert lone_start.main() == 0
    assert machine.cancelled_at == pytest.approx(30.0 + lone_start.JOIN_SECONDS)
    assert [level for level, _fields in machine.log.lines] == ["notice"]


def test_it_waits_for_a_running_peer_and_logs_that_once(machine: Machine) -> None:
    assert lone_start.main() == 0
    assert machine.cancelled_at == 0
    assert len(machine.log.lines) == 1
    assert PEER_RUNNING in machine.log.last()["reason"]
    assert machine.pauses[:12] == [1.0] * 10 + [10.0] * 2  # EC2 is asked seldom


def test_a_corosync_that_refuses_is_asked_again(machine: Machine) -> None:
    machine.here, machine.refusals = True, ["CS_ERR_TRY_AGAIN"]
    assert (lone_start.main(), machine.cancelled_at) == (0, 1.0)
    (_unused, refused), (_unused, done) = machine.log.lines
    assert "CS_ERR_TRY_AGAIN" in refused["reason"]
    assert ATTACHED_HERE in done["reason"]


def test_a_host_without_a_cluster_does_nothing(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lone_start, "CIB_FILE", "/nowhere/cib.xml")
    assert lone_start.main() == 0
    assert machine.at == 0


@pytest.mark.parametrize("text", ["<cib", "<cib/>"], ids=["half written", "without the interface"])
def test_nor_does_one_whose_cluster_is_being_made(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, text: str
) -> None:
    (tmp_path / "cib.xml").write_text(text)
    monkeypatch.setattr(lone_start, "CIB_FILE", str(tmp_path / "cib.xml"))
    assert (lone_start.main(), machine.at) == (0, 0)


def test_the_interface_is_here_only_if_the_kernel_shows_its_link(monkeypatch: pytest.MonkeyPatch) -> None:
    links = [Link(3, "ens6", "02:00:00:00:00:01", True, True)]
    monkeypatch.setattr(Netlink, "links", Mock(side_effect=[links, links, OSError("no buffer space")]))
    assert [lone_start._is_here(f"02:00:00:00:00:0{last}") for last in (1, 2, 1)] == [True, False, False]
