# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each cause of undelivered events is reported, and that the report ends with its cause."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.cli import events, move_plan, status
from evernat.events import delivery, diagnosis, spool
from evernat.health import metrics, troubles
from tests.support.node.recorded import seen


class Node:
    """A node with two working targets."""

    def __init__(self, patch: pytest.MonkeyPatch, folder: Path) -> None:
        self.folder = folder
        self.units = {"evernat-events.service": "loaded failed", "evernat-metrics.service": "loaded inactive"}
        self.disk = Mock(f_flag=0, f_blocks=9, f_bavail=8, f_files=7, f_favail=6)
        self.send = Mock()
        self.settings = Path(spool.SETTINGS_FILE)
        self.settings.write_text(json.dumps({"webhook": "https://h.example/", "topic": "ops"}))
        Path(diagnosis.PATH_UNIT_FILE).touch()
        for target in spool.TARGET_LABELS:
            (folder / "spool" / target).mkdir(parents=True)
            patch.setitem(delivery.SENDERS, target, self.send)
        patch.setattr(spool, "SPOOL_DIR", str(folder / "spool"))
        patch.setattr(diagnosis, "run", self.systemctl)
        patch.setattr(diagnosis, "pwd", Mock(getpwnam=lambda name: Mock(pw_uid=os.getuid())))
        patch.setattr(os, "statvfs", lambda path: os.stat(path) and self.disk)
        patch.setattr(os, "geteuid", lambda: 0)

    def systemctl(self, argv: list[str], seconds: float) -> subprocess.CompletedProcess[str]:
        states = [self.units.get(name, "loaded active").split() for name in argv[3:]]
        return subprocess.CompletedProcess(argv, 0, "\n".join(f"LoadState={a}\nActiveState={b}\n" for a, b in states))

    def attempt(self, error: Exception | None = None, target: str = spool.WEBHOOK) -> None:
        """Queue an event, and try to send the oldest one."""
        self.send.side_effect = error
        spool.enqueue({"event": "serves"}, target)
        delivery.Target(target, self.send, Mock()).tick(spool.waiting(target), lambda: 0.0)

    def wait(self, seconds: float) -> None:
        for path in self.folder.rglob("*"):
            os.utime(path, (0, path.stat().st_mtime - seconds))


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Node:
    found = Node(monkeypatch, tmp_path)
    assert diagnosis.find() == []
    return found


def report() -> str:
    return "; ".join(f"{cause}: {text}" for cause, text in diagnosis.find())


def test_a_node_without_targets_has_no_problem() -> None:
    assert diagnosis.find(has_alert_agent=False) == []


@pytest.mark.parametrize(
    ("unit", "state", "text"),
    [
        ("evernat-events.path", "loaded inactive", "is inactive"),
        ("evernat-events.path", "loaded failed", "has failed"),
        ("evernat-metrics.timer", "loaded inactive", "is inactive"),
        ("evernat-metrics.service", "loaded failed", "has failed"),
        ("evernat-events.service", "masked inactive", "is masked"),
    ],
)
def test_a_broken_unit_is_reported_before_any_event(node: Node, unit: str, state: str, text: str) -> None:
    node.units[unit] = state
    assert report() == f"setup: {unit} {text}"
    assert (events.main([]), events.main(["--test"])) == (0, 1)


def test_a_broken_setup_is_reported(node: Node) -> None:
    assert diagnosis.find(has_alert_agent=False) == [("setup", "Pacemaker's configuration lacks the alert evernat")]
    (node.folder / "spool/topic").chmod(0o570)
    assert report() == f"setup: the user hacluster cannot access {spool.SPOOL_DIR}/topic"
    node.settings.write_text("")
    assert report() == f"setup: {node.settings} is missing or damaged"


@pytest.mark.parametrize(
    ("field", "value", "text"),
    [("f_bavail", 0, "full"), ("f_favail", 0, "full"), ("f_flag", os.ST_RDONLY, "read-only")],
)
def test_an_unwritable_disk_is_reported(node: Node, field: str, value: int, text: str) -> None:
    setattr(node.disk, field, value)
    assert report() == f"storage: the file system of {spool.SPOOL_DIR} is {text}"


def test_overdue_events_are_reported_with_the_last_error(node: Node) -> None:
    node.attempt(ApiError("AuthorizationError", "denied"), spool.TOPIC)
    assert report() == ""
    node.wait(61)
    assert report().endswith("SNS topic have waited for over 60 s (1 queued): AuthorizationError: denied")
    node.attempt(target=spool.TOPIC)
    assert report() == ""
    node.wait(61)
    assert report().endswith("evernat-events.service has not emptied the queue")


@pytest.mark.parametrize("end", ["event", "test", "settings"])
def test_a_refusal_is_reported_until_a_success_or_new_settings(node: Node, end: str) -> None:
    node.attempt(delivery.Refused("HTTP 401"))
    node.wait(86400)
    node.attempt(target=spool.TOPIC)
    assert report() == "delivery: the last event did not reach the webhook: HTTP 401"
    {"event": node.attempt, "test": lambda: events.main(["--test"]), "settings": node.settings.touch}[end]()
    assert report() == ""


def test_a_single_loss_is_reported_for_long_enough_to_raise_an_alert(node: Node) -> None:
    node.attempt(delivery.Refused("HTTP 400"))
    node.attempt()
    node.wait(180)
    assert report() == "delivery: an event for the webhook was dropped: HTTP 400"
    node.wait(121)
    assert report() == ""


def test_each_loss_in_the_queue_is_reported(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    (node.folder / "spool/webhook/0.json").write_text("7")
    node.attempt()
    assert report().endswith("its file was damaged")
    monkeypatch.setattr(spool, "MAX_FILES", 1)
    node.attempt()
    assert report().endswith("its limit of 1 events")
    assert (events.main(["--test"]), report()) == (0, "")
    (node.folder / "spool/webhook").rmdir()
    spool.enqueue({}, spool.WEBHOOK)
    assert "did not reach the webhook: cannot write to" in report()


def test_a_failed_test_reaches_status_and_metrics_and_blocks_no_switchover(node: Node) -> None:
    node.send.side_effect = ApiError("Timeout")
    assert events.main(["--test"]) == 1
    snapshot = seen("nat-b")
    snapshot.undelivered = diagnosis.find()
    (problem,) = troubles.find_all([snapshot])
    assert (problem.kind, problem.host, status.exit_code(snapshot, [problem])) == ("events", "nat-b", 1)
    assert "evernat events --test" in problem.remedy
    assert 'kind="events",level="warning"} 1\n' in "".join(metrics.lines([snapshot]))
    assert not [
        text for text in move_plan.find_blockers(move_plan.Move(snapshot, "nat-a", "nat-b")) if "events" in text
    ]
