# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat move` resynchronizes connections from the old node to the new one, on whichever node it runs."""

from __future__ import annotations

from typing import Any

import pytest

from evernat.cli import move_plan, move_steps
from evernat.replication import conntrackd
from tests.support.node.recorded import seen, seen_in_zones

SEND, FETCH = "-B", "-n"  # conntrackd(8): bulk send to the other replica; request resynchronization


@pytest.fixture
def asked(monkeypatch: pytest.MonkeyPatch) -> list[tuple[list[str], int]]:
    """The options of each conntrackd command, and which conntrackd of this host it was for."""
    commands: list[tuple[list[str], int]] = []
    monkeypatch.setattr(conntrackd, "run_in_background", lambda options, link=1: commands.append((options, link)))
    return commands


@pytest.mark.parametrize(("typed_on", "option"), [("nat-a", SEND), ("nat-b", FETCH)])
def test_the_old_host_sends_and_the_new_one_fetches(typed_on: str, option: str, asked: list[Any]) -> None:
    survey = seen(typed_on)
    assert survey.settings
    survey.settings.replication, survey.settings.link = True, 2
    move_steps.send_connections([move_plan.Move(survey, "nat-a", "nat-b")])
    assert asked == [([option], survey.settings.link)]


def test_hosts_that_swap_their_clients_do_both(asked: list[Any]) -> None:
    first, second = seen_in_zones("nat-a")
    for survey in (first, second):
        assert survey.settings
        survey.settings.replication = True
    move_steps.send_connections([move_plan.Move(first, "nat-a", "nat-b"), move_plan.Move(second, "nat-b", "nat-a")])
    assert [options for options, _link in asked] == [[SEND], [FETCH]]


def test_nothing_is_sent_where_nothing_is_replicated(asked: list[Any]) -> None:
    survey = seen()
    assert survey.settings
    survey.settings.replication = False
    move_steps.send_connections([move_plan.Move(survey, "nat-a", "nat-b")])
    assert asked == []
