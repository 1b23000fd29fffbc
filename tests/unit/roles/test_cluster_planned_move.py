# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test planned_move.py, which the playbooks use for a switchover on nodes that lack `evernat move`."""

from __future__ import annotations

import json
import subprocess
import time
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from tests.support.node.fixtures import LIBRARY
from tests.support.scripts import load_script
from tests.support.virtual_time import VirtualClock

PROGRAM = load_script(LIBRARY.parent / "roles/cluster/files/planned_move.py")
FAILED = None  # as a holder: nobody serves, because a start has failed


def told(holder: str | None, name: str = "", is_ready: bool = True) -> dict[str, Any]:
    hosts = [{"name": host, "ready": is_ready} for host in ("nat-a", "nat-b")]
    said = {"holder": holder, "hosts": hosts, "troubles": [{"kind": "failed"}] * (holder is FAILED)}
    return {**said, "name": name} if name else said  # an interface has none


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
        ({**told("nat-a"), "troubles": [{"kind": "failed", "text": "a start"}]}, "nat-b", "", [], "a start"),
        ({**told("nat-a"), "troubles": [{"kind": "drift", "text": "a route"}]}, "nat-b", "", [], ""),
        (in_zones("nat-a", "nat-b"), "", "", [], ""),
        (in_zones("nat-b", "nat-b"), "", "", [("nat-a", "nat-b", "nat-a")], ""),
        (in_zones("nat-a", "nat-b"), "nat-b", "", [("nat-b", "nat-b", "nat-a")], ""),
        (in_zones("nat-a", "nat-b"), "", "nat-a", [("nat-a", "nat-a", "nat-b")], ""),
    ],
)
def test_the_planned_moves(said: Any, old: str, service: str, moves: Any, refused: str) -> None:
    planned, why = PROGRAM["plan"](said, old, service)
    assert [(each["service"], each["from"], each["to"]) for each in planned] == moves
    assert why == (refused and f"Nothing was changed: {refused}.")


@pytest.mark.parametrize(
    ("options", "holders", "code", "text"),
    [
        ([], ["nat-a", "nat-a", "", "nat-b"], 0, "The floating ENI moved from nat-a to nat-b."),
        ([], ["nat-a"], 1, "The floating ENI did not move to nat-b: see its journal. Active: nat-a."),
        (
            [],
            ["nat-a", *[FAILED] * 3, "nat-a"],
            1,
            "The floating ENI did not move to nat-b: see its journal. Active: nat-a.",
        ),
        (["--check"], ["nat-a"], 0, "The floating ENI would move from nat-a to nat-b."),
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
    is_late = holders == ["nat-a"] and not options  # else nothing is left to wait for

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
    assert (clock.now() - VirtualClock().now() >= 30) == is_late
    if options:
        assert changes == []
    else:
        ban, end = changes
        assert ban.startswith("cibadmin -C -o constraints -X <rsc_location ")
        assert 'score="-INFINITY"' in ban
        assert 'attribute="#uname" operation="eq" value="nat-a"' in ban
        assert end == "cibadmin --delete-all --force --xpath //rsc_location[@id='eni-planned-move']"


def play(patch: pytest.MonkeyPatch, capsys: Any, typed: str, *said: Any) -> tuple[int, Any, list[str]]:
    """The exit code, the answer and Pacemaker's commands. said: by `evernat status` in turn, the last one for ever."""
    clock, asked, left = VirtualClock(), [], list(said)

    def run(argv: tuple[str, ...], **how: Any) -> Any:
        assert how == {"stdout": subprocess.PIPE, "text": True, "timeout": 60, "check": False}  # troubles: exit code 1
        clock.sleep(1)
        assert clock.now() - VirtualClock().now() < 100
        if argv != ("evernat", "status", "--json"):
            asked.append(" ".join(argv))
            return SimpleNamespace(stdout="")
        return SimpleNamespace(stdout=json.dumps(left.pop(0) if left[1:] else left[0]))

    patch.setattr(subprocess, "run", run)
    patch.setattr(time, "time", clock.now)
    patch.setattr(time, "sleep", Mock(side_effect=clock.sleep))
    code = PROGRAM["main"](["--json", "--timeout=30", *typed.split()])
    assert left[1:] == []
    return code, json.loads(capsys.readouterr().out), asked


def test_the_new_host_is_wanted_for_each_service_in_turn(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    """A trouble that is no failure does not end the wait."""
    before = {**in_zones("nat-a", "nat-a"), "troubles": [{"kind": "drift"}]}
    half, after = in_zones("nat-b", "nat-a"), in_zones("nat-b", "nat-b")
    code, answer, asked = play(monkeypatch, capsys, "--from nat-a", before, before, *[half] * 3, after)
    names, changes = ("nat-a", "nat-b"), ("--update 1", "--delete")
    wishes = [f"attrd_updater --name wanted-{name} --node nat-b {change}" for name in names for change in changes]
    assert (code, asked) == (0, ["crm_resource --wait --timeout 30s", *wishes])
    assert answer == {
        "moves": [{"service": name, "from": "nat-a", "to": "nat-b", "holder": "nat-b"} for name in names],
        "refused": "",
        "text": "The clients of nat-a moved from nat-a to nat-b. The clients of nat-b moved from nat-a to nat-b.",
    }


@pytest.mark.parametrize(
    ("typed", "said", "code", "text"),
    [
        ("", in_zones("nat-a", "nat-b"), 0, "There is nothing to move."),
        ("", told("nat-a", is_ready=False), 1, "Nothing was changed: nat-b could not take over."),
        ("--check", in_zones("nat-b", "nat-a"), 0, "The clients of nat-b would move from nat-a to nat-b."),
    ],
)
def test_it_reports_why_nothing_moves(
    monkeypatch: Any, capsys: Any, typed: str, said: Any, code: int, text: str
) -> None:
    ended, answer, asked = play(monkeypatch, capsys, typed, said)
    assert (ended, asked[1:], answer["refused"]) == (code, [], text if code else "")
    assert answer["text"].endswith(text)
    assert all(each["holder"] == each["from"] for each in answer["moves"])


def test_it_ends_in_time_where_no_host_serves_any_more(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    code, answer, _asked = play(monkeypatch, capsys, "", told("nat-a"), told(FAILED))
    assert (code, answer["refused"]) == (1, "The floating ENI did not move to nat-b: see its journal. Active: no node.")
    assert time.sleep.call_count > 10  # between its looks


def test_a_move_that_fails_does_not_hide_the_next_one(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    before = in_zones("nat-a", "nat-a")
    failed = {**before, "troubles": [{"kind": "failed"}]}
    code, answer, _asked = play(monkeypatch, capsys, "--from nat-a", before, failed, in_zones("nat-a", "nat-b"))
    refused = "The clients of nat-a did not move to nat-b: see its journal. Active: nat-a."
    assert (code, answer["refused"]) == (1, refused)
    assert answer["text"] == f"{refused} The clients of nat-b moved from nat-a to nat-b."
