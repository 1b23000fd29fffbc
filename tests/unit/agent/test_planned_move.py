# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""planned_move.py, by which the playbooks move the clients of a pair whose hosts know no `evernat move` yet."""

from __future__ import annotations

import json
import runpy
import subprocess
import time
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.evernat.aws.tests.unit.agent.conftest import LIBRARY
from ansible_collections.evernat.aws.tests.unit.virtual_time import VirtualClock

PROGRAM = runpy.run_path(str(LIBRARY.parents[2] / "planned_move.py"))
FAILED = None  # as a holder: nobody serves, because a start has failed


def told(holder: str | None, name: str = "", is_ready: bool = True) -> dict[str, Any]:
    hosts = [{"name": host, "ready": is_ready} for host in ("nat-a", "nat-b")]
    return {"name": name, "holder": holder, "hosts": hosts, "troubles": [{"kind": "failed"}] * (holder is FAILED)}


def in_zones(*holders: str) -> dict[str, Any]:
    return {"troubles": [], "services": [told(holder, name) for holder, name in zip(holders, ("nat-a", "nat-b"))]}


@pytest.mark.parametrize(
    ("said", "old", "service", "moves", "refused"),
    [
        (told("nat-a"), "", "", [("", "nat-a", "nat-b")], ""),
        (told("nat-a"), "nat-b", "", [], ""),
        (told("nat-a", is_ready=False), "", "", [("", "nat-a", "nat-b")], "nat-b could not take over"),
        (told(""), "", "", [], "a service has no host"),
        ({**told("nat-a"), "troubles": [{"kind": "by-hand", "text": "a ban"}]}, "nat-b", "", [], "a ban"),
        (in_zones("nat-a", "nat-b"), "", "", [], ""),
        (in_zones("nat-b", "nat-b"), "", "", [("nat-a", "nat-b", "nat-a")], ""),
        (in_zones("nat-a", "nat-b"), "nat-b", "", [("nat-b", "nat-b", "nat-a")], ""),
        (in_zones("nat-a", "nat-b"), "", "nat-a", [("nat-a", "nat-a", "nat-b")], ""),
    ],
)
def test_what_is_to_move(said: Any, old: str, service: str, moves: Any, refused: str) -> None:
    planned, why = PROGRAM["plan"](said, old, service)
    assert [(each["service"], each["from"], each["to"]) for each in planned] == moves
    assert why == (refused and f"Nothing was changed: {refused}.")


@pytest.mark.parametrize(
    ("options", "holders", "code", "text"),
    [
        ([], ["nat-a", "nat-a", "", "nat-b"], 0, "The interface went from nat-a to nat-b."),
        ([], ["nat-a"], 1, "The interface did not go to nat-b: see its journal. Served by nat-a."),
        (
            [],
            ["nat-a", *[FAILED] * 3, "nat-a"],
            1,
            "The interface did not go to nat-b: see its journal. Served by nat-a.",
        ),
        (["--check"], ["nat-a"], 0, "The interface would go from nat-a to nat-b."),
    ],
)
def test_the_constraint_goes_however_the_move_ends(
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    options: Any,
    holders: Any,
    code: int,
    text: str,
) -> None:
    clock, changes, holders = VirtualClock(), [], list(holders)

    def run(argv: tuple[str, ...], **how: Any) -> Any:
        if argv[0] == "cibadmin":
            changes.append(" ".join(argv))
        if argv[0] != "evernat":
            return SimpleNamespace(stdout="")
        return SimpleNamespace(stdout=json.dumps(told(holders.pop(0) if holders[1:] else holders[0])))

    monkeypatch.setattr(subprocess, "run", run)
    monkeypatch.setattr(time, "time", clock.now)
    monkeypatch.setattr(time, "sleep", clock.sleep)
    assert PROGRAM["main"](["--timeout=30", *options]) == code
    assert json.loads(capsys.readouterr().out)["text"] == text
    if options:
        assert changes == []
    else:
        ban, end = changes
        assert 'score="-INFINITY"' in ban
        assert 'attribute="#uname" operation="eq" value="nat-a"' in ban
        assert end == "cibadmin --delete-all --force --xpath //rsc_location[@id='eni-planned-move']"
