# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a commit with its real process, locks and timeouts. A shell script replaces conntrackd."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.replication import commit as commit_module
from evernat.replication import conntrackd, loader, markers, pickup
from evernat.replication.commit import Commit
from evernat.replication.follower import Follower
from evernat.util.deadline import Deadline
from tests.support.node.recorded import STATISTICS

LIMIT = 60.0  # seconds
# The files stall-X, fail-X and once-X control the option -X.
SCRIPT = """#!/bin/sh
cd "${0%/*}"
echo $PPID >>pids
[ "$1" = -s ] || echo "$*" >>asked
for _ in $(seq 1200); do [ -e "stall$1" ] || break; sleep 0.05; done
if [ -e "fail$1" ] || rm "once$1" 2>/dev/null; then echo "can't connect" >&2; exit 1; fi
cat statistics
"""
FAILOVER = ["-c", "-R", "-f external", "-B"]


def wait_until(holds: Callable[[], object]) -> None:
    deadline = Deadline(LIMIT)
    while not holds():
        assert deadline.left() > 0
        time.sleep(0.02)


class Node:
    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def __truediv__(self, name: str) -> Path:
        return self.folder / name

    def log(self, level: str, **fields: Any) -> None:
        with open(self / "log", "a") as file:
            file.write(f"{level} {fields}\n")

    def start(self, seconds: float = LIMIT, **options: Any) -> Commit:
        commit = Commit(self.log, **options)
        commit.join(Deadline(seconds))
        return commit

    def committed(self, **options: Any) -> Commit:
        """Return a commit that has succeeded or failed, however busy this machine is."""
        commit = self.start(**options)
        wait_until(lambda: commit.join(Deadline(LIMIT)) or commit.seconds is not None or commit.error)
        return commit

    def asked(self) -> list[str]:
        return (self / "asked").read_text().splitlines()

    def all_asked(self, link: int = 1) -> list[str]:
        wait_until(lambda: not markers.is_loading(link))
        return self.asked()


def is_pickup_on() -> bool:
    return Path(pickup.SYSCTL).read_text() == "1"


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Node]:
    for name in ("conntrackd", "router"):
        (tmp_path / name).write_text(SCRIPT)
        (tmp_path / name).chmod(0o755)
    (tmp_path / "statistics").write_text(STATISTICS.format(flows=20480, received=1))
    (tmp_path / "asked").touch()
    Path(pickup.SYSCTL).write_text("1")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr(loader, "FAST_PATH_RULES_FILE", str(tmp_path / "rules"))
    yield Node(tmp_path)
    for file in tmp_path.glob("stall*"):
        file.unlink()


def test_a_commit_returns_its_count_and_duration(node: Node) -> None:
    commit = node.committed(data_path="router")
    assert (commit.flows, commit.whole, commit.error, is_pickup_on()) == (20480, False, "", True)
    assert markers.read_start_time() is not None
    commit.finish()
    assert node.all_asked() == ["-c", "connections", *FAILOVER[1:]]


def test_a_service_uses_its_own_conntrackd_and_requests_the_other_services_connections(node: Node) -> None:
    node.committed(service="eipalloc-1", link=2).finish()
    asked = [each for each in node.all_asked(2) if not each.endswith("-s")]
    assert asked == [f"-C {conntrackd.CONFIG_FILE.format(2)} {option}" for option in (*FAILOVER, "-n")]
    assert markers.read_start_time("eipalloc-1") is not None


@pytest.mark.parametrize("fault", ["stall-s", "fail-s"])
def test_the_commit_does_not_depend_on_the_count(node: Node, fault: str) -> None:
    (node / fault).touch()
    commit = node.committed()
    commit.finish()
    assert (commit.flows, commit.error, node.all_asked()) == (None, "", FAILOVER)


def test_a_stalled_commit_outlasts_the_start_without_pickup_or_flush(node: Node) -> None:
    (node / "stall-c").touch()
    commit = node.start()
    commit.finish()
    wait_until(node.asked)
    Follower().step()
    assert (commit.seconds, commit.error, node.asked(), is_pickup_on()) == (None, "", ["-c"], False)
    (node / "stall-c").unlink()
    assert (node.all_asked(), is_pickup_on()) == (FAILOVER, True)


def test_unread_reports_do_not_hide_that_the_node_is_active(node: Node) -> None:
    (node / "stall-R").touch()
    commit = Commit(node.log)
    wait_until(lambda: "-R" in node.asked())
    commit.finish()
    (node / "stall-R").unlink()
    assert node.all_asked() == FAILOVER


@pytest.mark.parametrize("is_switchover", [False, True])
def test_a_replica_that_was_not_committed_is_not_flushed(node: Node, is_switchover: bool) -> None:
    (node / "fail-c").touch()
    commit = node.committed(is_switchover=is_switchover)
    commit.finish()
    assert (commit.seconds, commit.error) == (None, "conntrackd -c ended with 1: can't connect")
    assert (set(node.all_asked()), is_pickup_on()) == ({"-c"}, True)
    assert commit.error in (node / "log").read_text()


def test_a_commit_that_is_refused_is_asked_for_again(node: Node) -> None:
    (node / "once-c").touch()
    node.committed().finish()
    assert node.all_asked() == ["-c", *FAILOVER]


def test_a_failed_start_keeps_the_replica(node: Node) -> None:
    node.committed()._loader.close()  # as when the agent exits
    assert node.all_asked() == ["-c", "-R"]


def test_a_second_start_waits_for_the_first_commit(node: Node) -> None:
    """conntrackd would report the second commit as complete at once."""
    (node / "stall-c").touch()
    node.start(0.0).finish()
    wait_until(node.asked)
    node.start().finish()
    assert node.asked() == ["-c"]
    (node / "stall-c").unlink()
    assert (sorted(node.all_asked()), is_pickup_on()) == (sorted(FAILOVER * 2), True)


def test_a_switchover_commits_the_new_connections_at_its_end(node: Node) -> None:
    commit = node.start(is_switchover=True, data_path="router")
    assert node.asked()[:2] == ["-c", "-f external"]
    commit.finish()
    assert node.all_asked()[2:] == ["connections", "-R", "-c", "connections", "-f external", "-B"]


def test_a_failure_after_the_commit_skips_no_other_step(node: Node) -> None:
    for name in ("rules", "failfast-path", "failconnections", "fail-R"):
        (node / name).touch()
    node.committed(data_path="router").finish()
    assert node.all_asked() == ["-c", "fast-path", "connections", *FAILOVER[1:]]


def test_the_follower_restores_pickup_after_a_killed_commit(node: Node) -> None:
    (node / "stall-c").touch()
    commit = Commit(node.log, is_switchover=True)
    wait_until(node.asked)
    os.kill(int((node / "pids").read_text().split()[0]), signal.SIGKILL)
    commit.join(Deadline(LIMIT))
    assert (commit.error, is_pickup_on()) == ("the commit's process ended unexpectedly", False)
    wait_until(lambda: Follower().step() or is_pickup_on())


@pytest.mark.usefixtures("node")
@pytest.mark.parametrize("configured", ["0", "1"])
def test_pickup_returns_to_its_setting_after_the_last_commit(configured: str) -> None:
    Path(pickup.SYSCTL).write_text(configured)
    with pickup.suspended():
        with pickup.suspended() as is_off:
            assert is_off
        assert not is_pickup_on()
    assert Path(pickup.SYSCTL).read_text() == configured


def test_an_unusable_run_keeps_no_connection_from_the_commit(node: Node) -> None:
    for path in (markers.START_TIME_FILE, markers.COMMIT_LOCK.format(1), pickup.LOCK_FILE, pickup.SUSPENDED_FILE):
        Path(path).mkdir()
    node.committed().finish()
    assert (node.all_asked(), is_pickup_on()) == (FAILOVER, True)


def test_a_failed_fork_fails_no_start(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "fork", Mock(side_effect=OSError("no memory")))
    commit = node.start()
    commit.finish()
    assert commit.error == "the commit could not be started: no memory"


@pytest.mark.parametrize(
    ("is_switchover", "is_protected", "deadline", "seconds"),
    [(False, "true", 90, 2), (False, "false", 90, 10), (True, "true", 90, 30), (True, "true", 7, 7)],
)
def test_a_commit_holds_a_start_up_for_some_seconds_at_most(
    monkeypatch: pytest.MonkeyPatch, is_switchover: bool, is_protected: str, deadline: int, seconds: int
) -> None:
    monkeypatch.setattr(commit_module, "detach", Mock())
    monkeypatch.setattr(commit_module, "time", Mock(monotonic=lambda: 100.0))
    commit = Commit(Mock(), is_switchover)
    commit.finish()
    commit._loader = Mock(**{"recv.side_effect": [f'{{"is_protected": {is_protected}}}', TimeoutError]})
    commit.join(Deadline(deadline, lambda: 100.0))
    commit._loader.settimeout.assert_called_with(seconds)
