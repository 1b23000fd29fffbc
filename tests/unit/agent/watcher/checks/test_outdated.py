# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when a node counts as outdated, and what it does about its clients. Covers revisions.py too."""

from __future__ import annotations

import os
import subprocess
import time
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.kernel import uptime
from evernat.pacemaker import commands
from evernat.pacemaker.names import Service
from evernat.state import findings, managed
from evernat.watcher.checks import outdated

ADDRESS = "203.0.113.7"
DAY, UPTIME = 86400, 7200  # seconds


class Cluster:
    """The check on nat-a, whose settings are a day old, with a fake Pacemaker and a fake peer nat-b."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.file, self.clock, self.tool = folder / "digests", 0.0, managed.SITE
        self.published: dict[str, str] = {}
        self.peer_attributes = {"replica-nat-a": "1"}
        self.has_members, self.refuses, self.writes = True, False, 0
        self.switchovers: list[float] = []
        monkeypatch.setattr(outdated, "DIGESTS_FILE", str(self.file))
        monkeypatch.setattr(outdated, "run", self._move)
        monkeypatch.setattr(findings, "FINDINGS_FILE", f"{folder}/{{}}.{{}}")
        monkeypatch.setattr(managed, "read_tool", lambda: self.tool)
        monkeypatch.setattr(uptime, "seconds", lambda: UPTIME)
        monkeypatch.setattr(commands, "attrd", self._attrd)
        monkeypatch.setattr(commands, "sees_others", lambda: self.has_members)
        monkeypatch.setattr(commands, "attributes_in_cib", lambda *_unused: self.peer_attributes)
        self.apply("old", DAY)
        node = outdated.Node("nat-a", Service("nat-a"), ADDRESS, replicates=True)
        self.check = outdated.OutdatedCheck("id", node, Mock(), lambda: self.clock)

    def apply(self, digest: str, age: int) -> None:
        self.file.write_text(f"other 203.0.113.6\n{digest} {ADDRESS}\n")
        os.utime(self.file, (0, time.time() - age))

    def peer(self, digest: str, age: int) -> None:
        self.published["nat-b"] = f"{digest}:{int(time.time()) - age}:{int(time.time()) - 3 * UPTIME}"

    def poll(self, count: int = 4, here: bool = True) -> tuple[bool, list[str], bool]:
        """Return whether nat-a may fail back, the reported nodes, and whether it has switched over."""
        for _unused in range(count):
            self.check.poll(here)
            self.clock += outdated.POLL_SECONDS
        return self.check.is_current, findings.read("id", findings.OUTDATED), bool(self.switchovers)

    def _attrd(self, arguments: list[str], _deadline: Any) -> tuple[bool, str]:
        assert arguments[:2] == ["--name", "revision-nat-a"]
        if "--update" in arguments:
            assert "--private" in arguments
            self.published["nat-a"], self.writes = arguments[3], self.writes + 1
        return True, "".join(f'name="x" host="{node}" value="{value}"\n' for node, value in self.published.items())

    def _move(self, argv: list[str], _seconds: float) -> subprocess.CompletedProcess[str]:
        assert argv[1:4] == ["move", "--from=nat-a", "--service=nat-a"]
        if "--check" not in argv:
            self.switchovers.append(self.clock)
        return subprocess.CompletedProcess(argv, int(self.refuses), "", "")


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    return Cluster(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    ("digest", "age", "expected"),
    [
        pytest.param("old", 2 * UPTIME, (True, [], False), id="same settings, applied at another time"),
        pytest.param("new", 5, (False, [], False), id="a rollout is in progress"),
        pytest.param("new", UPTIME // 2, (False, ["nat-a"], False), id="a rollout was left incomplete"),
        pytest.param("new", 2 * UPTIME, (False, ["nat-a"], True), id="back from an old image"),
        pytest.param("older", 2 * DAY, (True, ["nat-b"], False), id="the peer is back from an old image"),
    ],
)
def test_comparison_with_the_peer(cluster: Cluster, digest: str, age: int, expected: Any) -> None:
    cluster.peer(digest, age)
    assert cluster.poll() == expected


def test_applying_the_settings_repairs_a_standby(cluster: Cluster) -> None:
    cluster.peer("new", 2 * UPTIME)
    assert cluster.poll(here=False) == (False, ["nat-a"], False)
    cluster.apply("new", 0)
    assert cluster.poll(1) == (True, [], False)


def test_terraform_causes_neither_an_alert_nor_a_switchover(cluster: Cluster) -> None:
    cluster.tool = managed.TERRAFORM
    cluster.peer("new", 2 * UPTIME)
    assert cluster.poll() == (False, [], False)


@pytest.mark.parametrize(
    "attributes", [{"replica-nat-a": "0"}, {"path-nat-a": "0"}, {"path-failed-nat-a": "1"}, {"taken-back": "9"}, {}]
)
def test_an_outdated_node_keeps_the_clients_if_the_peer_is_unfit(cluster: Cluster, attributes: dict[str, str]) -> None:
    cluster.peer("new", 2 * UPTIME)
    cluster.peer_attributes.update(attributes)
    cluster.refuses = not attributes
    assert cluster.poll() == (False, ["nat-a"], False)


def test_switchover_attempts_back_off(cluster: Cluster) -> None:
    cluster.peer("new", 2 * UPTIME)
    cluster.poll(30)
    assert cluster.switchovers == [20, 70, 160]


def test_a_peer_of_an_earlier_release_only_delays_a_failback(cluster: Cluster) -> None:
    assert cluster.poll(2) == (False, [], False)
    assert cluster.poll(1) == (True, [], False)


def test_a_node_outside_the_cluster_does_not_fail_back(cluster: Cluster) -> None:
    cluster.has_members = False
    assert cluster.poll() == (False, [], False)


def test_a_router_of_an_earlier_release_is_not_compared(cluster: Cluster) -> None:
    cluster.file.unlink()
    cluster.peer("new", 2 * UPTIME)
    assert cluster.poll() == (True, [], False)


def test_the_revision_is_written_only_if_pacemaker_lacks_it(cluster: Cluster) -> None:
    cluster.poll()
    cluster.published.clear()
    cluster.poll()
    assert cluster.writes == 2


def test_a_floating_eni_has_a_digest_without_an_address(cluster: Cluster) -> None:
    cluster.file.write_text("abc\n")
    revision = outdated.Node("nat-a", Service(), "", replicates=True).revision()
    assert revision is not None
    assert revision.digest == "abc"
