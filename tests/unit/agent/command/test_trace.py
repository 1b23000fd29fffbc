# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `evernat trace` says of several services, of which some pass and some don't."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any

import pytest

from command import trace
from command.trace import BLOCKED, PASSES, UNKNOWN, CannotTry, Obstacle

DROPPED = Obstacle("a chain drops them", "remove it")


@pytest.mark.parametrize(
    ("found", "passes", "code"),
    [
        ([None, None], [True, True], PASSES),
        ([None, DROPPED], [True, False], BLOCKED),
        ([DROPPED, CannotTry("no client")], [False], BLOCKED),
        ([None, CannotTry("no client")], [True], UNKNOWN),
        ([], [], PASSES),
    ],
)
def test_one_service_that_is_blocked_is_enough(
    found: list[Any], passes: list[bool], code: int, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    outcomes = iter(found)

    def find(settings: Any, url: str) -> Obstacle | None:
        outcome = next(outcomes)
        if isinstance(outcome, Exception):
            raise outcome
        return outcome

    monkeypatch.setattr(trace.os, "geteuid", lambda: 0)
    monkeypatch.setattr(trace, "find", find)
    services = [(SimpleNamespace(name=f"nat-{place}"), None) for place, _outcome in enumerate(found)]
    monkeypatch.setattr(trace.survey, "settings_here", lambda: services)
    assert trace.main(["--json"]) == code
    assert [each["passes"] for each in json.loads(capsys.readouterr().out)] == passes
