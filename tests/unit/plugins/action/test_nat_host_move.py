# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how nat_host_move turns the output of `evernat move` into a task result."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action.nat_host_move import ActionModule

from tests.support.plugins.fake_host import action, said


def report(moves: int, refused: str = "") -> str:
    return "sudo: a lecture\n{a banner}\n" + json.dumps(
        {"moves": [{}] * moves, "refused": refused, "text": "It is told."}
    )


@pytest.mark.parametrize(
    ("answer", "changed", "failed"),
    [
        (said(report(1)), True, False),
        (said(report(0)), False, False),
        (said(report(1), rc=1), True, True),
        (said(report(1, "nat-b is not ready"), rc=2), False, True),
    ],
)
def test_the_exit_code_determines_the_failure(answer: dict[str, Any], changed: bool, failed: bool) -> None:
    result = action(ActionModule, [answer], command=["evernat", "move"]).run()
    assert result == {"changed": changed, "failed": failed, "msg": "It is told.", "_ansible_verbose_always": True}


@pytest.mark.parametrize("answer", [said("a lecture", stderr="not found\n"), said("not found\n", stderr="a banner")])
def test_without_a_report_it_has_failed(answer: dict[str, Any]) -> None:
    result = action(ActionModule, [answer], command=["evernat"]).run()
    assert (result["failed"], "not found" in result["msg"]) == (True, True)


def test_a_switchover_that_moves_nothing_names_the_variable_that_would() -> None:
    answer = said(json.dumps({"moves": [], "refused": "", "text": "Use --from.", "suggested_from": "nat-a"}))
    result = action(ActionModule, [answer], command=["evernat", "move"]).run()
    assert (result["changed"], result["failed"]) == (False, False)
    assert result["msg"].endswith("-e switchover_from=nat-a")


def test_a_refusal_asks_no_host() -> None:
    assert action(ActionModule, [], command=["evernat"], refusal="No.").run() == {"failed": True, "msg": "No."}


@pytest.mark.parametrize(("is_check", "command"), [(True, "evernat move --check"), (False, "evernat move")])
def test_check_mode_only_asks(is_check: bool, command: str) -> None:
    moving = action(ActionModule, [said(report(1))], is_check, command=["evernat", "move"])
    moving.run()
    moving.host.assert_called_once_with(command)
