# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each action of the eni agent calls its implementation with the right dependencies."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest

from evernat.aws import session
from evernat.pacemaker import commands
from evernat.replication import follower
from evernat.resources import dependencies, guard
from evernat.resources import start as resources_start
from evernat.resources.eni import agent, stop, validate
from evernat.resources.eni.mover import EniMover
from evernat.util import lock
from evernat.util.deadline import Deadline
from evernat.watcher.modes import eni


@pytest.fixture
def call(settings: Any) -> Any:
    return Mock(settings=settings)


def test_a_start_asks_the_other_host_and_corosync_while_it_is_loaded(
    monkeypatch: pytest.MonkeyPatch, call: Any
) -> None:
    start, connect = Mock(), Mock()
    monkeypatch.setattr(session, "ec2_client", connect)
    monkeypatch.setattr(guard, "answers", lambda settings: settings is call.settings and "it answers")
    monkeypatch.setattr(commands, "sees_others", lambda: "it sees them")
    monkeypatch.setattr(resources_start, "start", start)
    assert agent.start(call) is start.return_value
    given, used, mover = start.call_args.args
    assert (given, mover, used.answers(), used.sees_others()) == (call, EniMover, "it answers", "it sees them")
    assert used.client is connect.return_value
    connect.assert_called_once_with("eu-west-1", None, private_ip="10.0.1.100", is_urgent=True)


def test_the_metadata_service_provides_the_instance_id(monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    monkeypatch.setattr(session, "ec2_client", Mock())
    monkeypatch.setattr(dependencies, "find_instance_id", lambda metadata, timeout: "i-told")
    assert dependencies.Dependencies(settings).instance_id(1.0) == "i-told"
    settings.instance_id = "i-named"
    assert dependencies.Dependencies(settings).instance_id(1.0) == "i-named"


def test_the_other_host_is_asked_unless_that_is_under_way(monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    monkeypatch.setattr(session, "ec2_client", Mock())
    monkeypatch.setattr(guard, "answers", lambda settings: True)
    assert (
        dependencies.Dependencies(settings).answers(),
        dependencies.Dependencies(settings, lambda: False).answers(),
    ) == (
        True,
        False,
    )


def test_a_stop_ends_as_the_interfaces_stop_does(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    monkeypatch.setattr(stop, "stop", lambda given: 1 if given is call else 0)
    assert agent.stop(call) == 1


@pytest.mark.parametrize(("level", "code"), [(9, 0), (10, 6)])
def test_validate_all_asks_ec2_from_level_10_on(
    monkeypatch: pytest.MonkeyPatch, call: Any, level: int, code: int
) -> None:
    monkeypatch.setattr(validate, "validate", lambda call: 6)
    call.check_level = level
    assert agent.validate_all(call) == code


def test_the_watcher_leaves_the_replica_alone_during_a_start(monkeypatch: pytest.MonkeyPatch, call: Any) -> None:
    monkeypatch.setattr(follower, "Follower", lambda alone: alone)
    alone: Any = eni.build_components(call)[0]
    with lock.Lock(call.settings.service_id, Deadline(0.0)), alone() as is_alone:
        assert not is_alone


def test_the_replicas_commit_knows_the_command_of_the_data_path(monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    monkeypatch.setattr(session, "ec2_client", Mock())
    monkeypatch.setattr(dependencies, "Commit", dict)
    settings.data_path = "/usr/local/sbin/evernat-router"
    assert dependencies.Dependencies(settings).commit() == {"data_path": settings.data_path}


@pytest.mark.parametrize("question", ["is_alone", "has_lost_a_host", "sees_others"])
def test_each_question_about_the_cluster_is_pacemakers_own(
    monkeypatch: pytest.MonkeyPatch, settings: Any, question: str
) -> None:
    """With two hosts they have one answer, but not in a ring."""
    monkeypatch.setattr(session, "ec2_client", Mock())
    assert getattr(dependencies.Dependencies(settings), question) is getattr(commands, question)
