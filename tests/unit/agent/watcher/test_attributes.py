# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that node attributes are written once per change, and again if a write may have been lost."""

from __future__ import annotations

import subprocess
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.watcher.attributes import INCOMPLETE_GRACE_SECONDS, UPDATE_SECONDS, Attribute, Replica
from evernat.watcher.decision import Verdict
from tests.support.node.fixtures import Recorder


class FakeChild:
    """An attrd_updater: `code` None while it runs."""

    def __init__(self, command: list[str], code: int | None) -> None:
        self.command = command
        self.code = code
        self.killed = self.is_reaped = False

    def poll(self) -> int | None:
        return self.code

    def kill(self) -> None:
        self.killed = True

    def wait(self) -> None:
        self.is_reaped = self.killed


class Updates:
    """In the place of subprocess.Popen."""

    def __init__(self) -> None:
        self.children: list[FakeChild] = []
        self.code: int | None = 0

    def __call__(self, command: list[str], **options: Any) -> FakeChild:
        self.children.append(FakeChild(command, self.code))
        return self.children[-1]


@pytest.fixture
def updates(monkeypatch: pytest.MonkeyPatch) -> Updates:
    made = Updates()
    monkeypatch.setattr(subprocess, "Popen", made)
    return made


def attribute_of(log: Recorder) -> tuple[Attribute, list[float]]:
    now = [100.0]
    return Attribute("barred", log, lambda: now[0]), now  # type: ignore[arg-type]


def test_the_attribute_is_written_only_when_it_changes(updates: Updates, log: Recorder) -> None:
    attribute, _unused = attribute_of(log)
    for value in (1, 1, 1, 0, 0):
        attribute.set(Verdict(value, "so"))
        attribute.tick()
        attribute.tick()
    assert [child.command for child in updates.children] == [
        ["attrd_updater", "--name", "barred", "--update", "1"],
        ["attrd_updater", "--name", "barred", "--update", "0"],
    ]
    assert attribute.written == 0
    assert [fields["value"] for _unused, fields in log.lines] == [1, 0]


def test_a_write_that_fails_is_tried_again_and_logged_once(updates: Updates, log: Recorder) -> None:
    attribute, now = attribute_of(log)
    updates.code = 1
    attribute.set(Verdict(1, "so"))
    for _unused in range(100):
        attribute.tick()
        now[0] += 0.25
    assert 20 <= len(updates.children) <= 26
    assert len(log.lines) == 1
    assert attribute.written is None
    updates.code = 0
    for _unused in range(10):
        attribute.tick()
        now[0] += 0.25
    assert attribute.written == 1


def test_a_write_that_hangs_is_ended(updates: Updates, log: Recorder) -> None:
    attribute, now = attribute_of(log)
    updates.code = None
    attribute.set(Verdict(1, "so"))
    attribute.tick()
    now[0] += UPDATE_SECONDS - 0.1
    attribute.tick()
    assert not updates.children[0].killed
    now[0] += 0.2
    attribute.tick()
    assert updates.children[0].is_reaped
    assert attribute.written is None
    assert log.last()["reason"] == "attrd_updater did not finish within 5 s"


@pytest.mark.parametrize("code", [None, 1])
def test_a_write_of_unknown_fate_is_made_good_though_the_verdict_went_back(
    updates: Updates, log: Recorder, code: int | None
) -> None:
    """Pacemaker may have heard the 1: it would stay for ever if 0 were taken for written."""
    attribute, now = attribute_of(log)
    attribute.set(Verdict(0, "so"))
    attribute.tick()
    attribute.tick()
    updates.code = code
    attribute.set(Verdict(1, "not so"))
    attribute.tick()
    attribute.set(Verdict(0, "so"))
    updates.code = 0
    for _unused in range(30):
        now[0] += 0.25
        attribute.tick()
    assert [child.command[-1] for child in updates.children] == ["0", "1", "0"]
    assert attribute.written == 0


def test_the_heartbeat_has_no_value_while_one_is_being_written(updates: Updates, log: Recorder) -> None:
    """The monitor would take what Pacemaker has just heard for a loss, and write the old value over it."""
    attribute, _unused = attribute_of(log)
    attribute.set(Verdict(1, "so"))
    attribute.tick()
    attribute.tick()
    assert attribute.settled == 1
    updates.code = None
    attribute.set(Verdict(0, "not so"))
    attribute.tick()
    assert attribute.settled is None
    updates.children[-1].code = 0
    attribute.tick()
    assert attribute.settled == 0


def test_a_verdict_that_changed_meanwhile_is_written_next(updates: Updates, log: Recorder) -> None:
    attribute, _unused = attribute_of(log)
    updates.code = None
    attribute.set(Verdict(1, "so"))
    attribute.tick()
    attribute.set(Verdict(0, "not so"))
    updates.children[0].code = updates.code = 0
    attribute.tick()
    attribute.tick()
    assert [child.command[-1] for child in updates.children] == ["1", "0"]
    assert attribute.written == 0


def test_no_attrd_updater_is_logged_once(monkeypatch: pytest.MonkeyPatch, log: Recorder) -> None:
    def missing(*arguments: Any, **options: Any) -> None:
        raise FileNotFoundError(2, "No such file or directory", "attrd_updater")

    monkeypatch.setattr(subprocess, "Popen", missing)
    attribute, now = attribute_of(log)
    attribute.set(Verdict(1, "so"))
    for _unused in range(20):
        attribute.tick()
        now[0] += 1.0
    assert len(log.lines) == 1


def test_the_next_trouble_is_logged_again(updates: Updates, log: Recorder) -> None:
    attribute, now = attribute_of(log)
    for value, updates.code in ((1, 1), (1, 0), (0, 1)):
        attribute.set(Verdict(value, "so"))
        now[0] += 2
        attribute.tick()
        attribute.tick()
    assert [level for level, _fields in log.lines] == ["warning", "notice", "warning"]


def test_the_reason_belongs_to_the_value_that_pacemaker_has(updates: Updates, log: Recorder) -> None:
    attribute, _now = attribute_of(log)
    attribute.tick()  # the first rounds may have no verdict
    attribute.close()
    attribute.set(Verdict(1, "first", "one"))
    attribute.tick()
    attribute.tick()
    assert (attribute.code, log.last()["why"]) == ("one", "first")
    attribute.set(Verdict(1, "second", "two"))
    attribute.set(Verdict(0, "not written yet"))
    assert attribute.code == "two"


def test_a_replica_with_a_short_gap_stays_whole(updates: Updates, log: Recorder) -> None:
    attribute, now = attribute_of(log)
    follower = Mock(why="so")
    replica = Replica(follower, attribute, lambda: now[0])
    written = []
    for follower.whole, seconds in ((False, 0), (True, 1), (False, INCOMPLETE_GRACE_SECONDS - 1), (False, 2)):
        now[0] += seconds
        replica.tick(False, True)
        replica.tick(False, True)
        written.append(attribute.written)
    assert written == [0, 1, 1, 0]
    assert log.last()["why"] == "so"
    follower.observe.assert_called_with(False, True)
