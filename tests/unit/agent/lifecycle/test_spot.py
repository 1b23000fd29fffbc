# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a Spot interruption triggers a switchover and that both nodes report it."""

from __future__ import annotations

import subprocess
import time
from typing import Any
from unittest.mock import ANY, Mock

import pytest

from _evernat_core.api import ApiError
from evernat.aws.imds import NoSuchItem
from evernat.cli import status
from evernat.health import troubles
from evernat.lifecycle import handover, spot
from tests.support.node.fixtures import Recorder
from tests.support.node.recorded import MONITOR, seen

AT = 1797542520  # 2026-12-17T21:22:00Z
NOTICE = '{"action": "terminate", "time": "2026-12-17T21:22:00Z"}'
MISSING = NoSuchItem("NoCredentials", "the metadata service has no such item")
NO_ANSWER = ApiError("Timeout", "no answer in time")


class Host:
    """The metadata service, and the programs that run. answers: of the metadata service, one a call."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *answers: str | ApiError, moves: int = 0) -> None:
        self.answers = list(answers)
        self.asked: list[str] = []
        self.ran: list[list[str]] = []
        self.events: list[dict[str, str]] = []
        self._code = moves
        monkeypatch.setattr(spot, "run", self._run)
        monkeypatch.setattr(handover, "run", self._run)
        self.pauses: list[float] = []
        self.sent: list[tuple[str, dict[str, Any]]] = []
        monkeypatch.setattr(spot.time, "sleep", self.pauses.append)
        monkeypatch.setattr(spot.spool, "read_settings", lambda: {"pair": "nat", "topic": "alerts"})
        monkeypatch.setattr(spot.spool, "enqueue", lambda event, to: self.sent.append((to, event)))
        monkeypatch.setattr(spot.alert, "to_journal", self.events.append)

    def item(self, name: str, timeout: float) -> str:
        self.asked.append(name)
        answer = self.answers.pop(0)
        if isinstance(answer, ApiError):
            raise answer
        return answer

    def _run(self, argv: list[str], seconds: float) -> subprocess.CompletedProcess[str]:
        self.ran.append(argv)
        assert "move" not in argv or seconds >= 60  # a planned move waits for its effect
        is_name = argv == handover.NODE_NAME_COMMAND
        return subprocess.CompletedProcess(argv, 0 if is_name else self._code, "nat-a\n" if is_name else "", "")


@pytest.mark.parametrize("answers", [["on-demand"], [MISSING], [NO_ANSWER, "scheduled"]])
def test_other_instances_are_not_asked_again(
    answers: list[Any], monkeypatch: pytest.MonkeyPatch, log: Recorder
) -> None:
    host: Any = Host(monkeypatch, *answers)
    spot.follow(host, log)
    assert set(host.asked) == {"instance-life-cycle"}
    assert host.pauses == [spot.POLL_SECONDS] * answers.count(NO_ANSWER)
    assert (host.ran, log.lines) == ([], [])


@pytest.mark.parametrize("answer", [MISSING, NO_ANSWER])
def test_without_a_notice_nothing_moves(answer: ApiError, monkeypatch: pytest.MonkeyPatch, log: Recorder) -> None:
    host: Any = Host(monkeypatch, answer, answer)
    assert spot.poll_notice(host, log, "") == ""
    assert spot.poll_notice(host, log, NOTICE) == NOTICE  # or it would be news again
    assert host.ran == []


def test_the_notice_is_a_planned_move(monkeypatch: pytest.MonkeyPatch, log: Recorder) -> None:
    """It is told once, and the move is asked for again: a service may have come back."""
    host: Any = Host(monkeypatch, NOTICE, NOTICE)
    told = spot.poll_notice(host, log, "")
    move = ["/usr/local/bin/evernat", "move", "--from", "nat-a"]
    note = ["attrd_updater", "--name", "taken-back", "--update", str(AT)]
    assert host.ran == [handover.NODE_NAME_COMMAND, note, move]
    assert spot.poll_notice(host, log, told) == told
    assert host.ran[3:] == [handover.NODE_NAME_COMMAND, move]
    assert len(host.events) == len(log.lines) == 1
    assert "AWS reclaims nat-a at" in host.events[0]["MESSAGE"]
    assert {*host.events[0].values()} >= {"evernat", "taken-back", "nat-a", "5"}
    event = {"pair": "nat", "at": ANY, "event": "taken-back", "host": "nat-a", "text": host.events[0]["MESSAGE"]}
    assert host.sent == [("topic", event)]
    assert host.asked == ["spot/instance-action"] * 2


def test_a_refused_switchover_is_reported(monkeypatch: pytest.MonkeyPatch, log: Recorder) -> None:
    host: Any = Host(monkeypatch, NOTICE, moves=1)
    spot.poll_notice(host, log, "")
    assert (log.lines[0][0], "ended with 1" in log.last()["reason"]) == ("warning", True)


@pytest.mark.parametrize(
    ("notice", "at"), [(NOTICE, AT), ("", 5), ("[]", 5), ("{}", 5), ('{"time": 7}', 5), ('{"time": "soon"}', 5)]
)
def test_when_it_ends(notice: str, at: int) -> None:
    """In whatever time zone the host is."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", "JST-9")
        time.tzset()
        found = spot.interruption_time(notice, 5.4)
    time.tzset()
    assert found == at


@pytest.mark.parametrize("name", ["nat-a", "nat-b"])
def test_both_nodes_report_the_interruption(name: str) -> None:
    """Nobody is called for it."""
    attributes = f'<node name="{name}">\n      <attribute name="barred"'
    assert MONITOR.count(attributes) == 1
    note = attributes.replace("<attribute", f'<attribute name="taken-back" value="{AT}"/><attribute')
    for here in ("nat-a", "nat-b"):
        found = seen(here, MONITOR.replace(attributes, note))
        (trouble,) = troubles.find(found)
        assert (trouble.kind, trouble.host, trouble.level) == ("host-lost", name, "info")
        assert trouble.text.startswith(f"AWS reclaims {name} at ")
        assert status.exit_code(found, [trouble]) == 0


def test_a_spot_instance_keeps_polling_and_remembers_the_reported_notice(
    monkeypatch: pytest.MonkeyPatch, log: Recorder
) -> None:
    host: Any = Host(monkeypatch, "spot")
    look, sleep = Mock(side_effect=["told", KeyboardInterrupt]), Mock()
    monkeypatch.setattr(spot, "poll_notice", look)
    monkeypatch.setattr(spot.time, "sleep", sleep)
    with pytest.raises(KeyboardInterrupt):
        spot.follow(host, log)
    assert [each.args for each in look.call_args_list] == [(host, log, ""), (host, log, "told")]
    sleep.assert_called_once_with(spot.POLL_SECONDS)
