# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Usability of `evernat`: help, suggestions for typos, and the details that identify each node."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat import __version__, main
from evernat.cli import events, move, status, top, usage
from evernat.cli.measure import command
from evernat.events import delivery, spool
from evernat.events.delivery import Refused
from evernat.health import collector, troubles
from tests.support.node.recorded import seen

FILES = Path(__file__).parents[4] / "roles" / "cluster" / "files"


@pytest.mark.parametrize(
    ("typed", "said"),
    [
        (["stat"], "There is no command 'stat'. Did you mean: evernat status\n"),
        (["st"], "There is no command 'st'. Did you mean: evernat status\n"),
        (["mvoe"], "There is no command 'mvoe'. Did you mean: evernat move\n"),
        (["STATUS"], "There is no command 'STATUS'. Did you mean: evernat status\n"),
        (["frobnicate"], "There is no command 'frobnicate'.\n"),
        (["status", "--jsn"], "evernat status does not take '--jsn'.\n"),
        (["metrics", "a", "b"], "evernat metrics does not take 'a b'.\n"),
        (["metrics", "--json"], "evernat metrics does not take '--json'.\n"),
        ([], "usage: "),
    ],
)
def test_a_mistyped_argument_is_named(typed: list[str], said: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert status.main(typed) == 3
    told = capsys.readouterr()
    assert told.err.startswith(said)
    assert told.err.endswith(usage.USAGE)
    assert told.out == ""


@pytest.mark.parametrize(
    ("program", "typed", "said"),
    [
        (move.main, ["--form", "nat-a"], "There is no option '--form'. Did you mean: --from\n"),
        (move.main, ["--chekc"], "There is no option '--chekc'. Did you mean: --check\n"),
        (top.main, ["--secnds=5"], "There is no option '--secnds'. Did you mean: --seconds\n"),
        (top.main, ["--count=5", "--jsn"], "There is no option '--jsn'. Did you mean: --json\n"),
        (move.main, ["nat-a", "nat-b"], "usage: evernat move"),
        (events.main, ["--tset"], "evernat events does not take '--tset'.\n"),
    ],
)
def test_so_is_an_option(program: Any, typed: list[str], said: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert program(typed) == 3
    assert capsys.readouterr().err.startswith(said)


@pytest.mark.parametrize("typed", ["--version", "-V", "version"])
def test_it_prints_its_version(typed: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert status.main([typed]) == 0
    assert capsys.readouterr().out == f"evernat.aws {__version__}\n"
    assert status.as_data([seen()], [])["version"] == __version__


@pytest.mark.parametrize("program", [status.main, move.main, top.main, command.main])
@pytest.mark.parametrize("typed", ["--help", "-h"])
def test_help_is_no_mistake(program: Any, typed: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert program([typed]) == 0
    assert capsys.readouterr().out.startswith("usage: evernat")


@pytest.mark.parametrize("name", usage.COMMANDS)
def test_each_command_has_help(name, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)  # `metrics` takes the name of a file
    monkeypatch.setattr("sys.argv", ["evernat", name, "--help"])
    assert main.main() == 0
    assert capsys.readouterr().out.startswith("usage: evernat")


def test_each_command_is_completed() -> None:
    script = (FILES / "share" / "evernat.bash-completion").read_text()
    (words,) = re.findall(r'\|\| words="(.*)"', script)
    assert set(words.split()) == {*usage.COMMANDS, "help"}


def test_critical_is_red_on_a_terminal_alone(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    found = seen()
    found.faults, found.crowding = ["link ens6 is down"], ["nearly full"]
    named = troubles.find(found)
    red = "\n".join(status.format_lines([found], named, 0.0, in_colour=True))
    assert "\033[31mCRITICAL\033[0m broken: " in red
    assert "\nWARNING crowded" in red
    assert "\033" not in "\n".join(status.format_lines([found], named, 0.0))
    monkeypatch.setattr(collector, "take", lambda is_root, pings_members=False: [found])
    for terminal, environment, likes in (
        (True, {}, True), (False, {}, False), (True, {"NO_COLOR": "1"}, False), (True, {"TERM": "dumb"}, False),
    ):  # fmt: skip
        monkeypatch.setattr(status.sys.stdout, "isatty", lambda terminal=terminal: terminal, raising=False)
        monkeypatch.setattr(status.os, "environ", environment)
        assert status._use_color() == likes
        assert (status.main(["status"]), status.RED in capsys.readouterr().out) == (2, likes)


def test_the_other_host_can_be_found_from_here(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(collector, "HOSTS_FILE", str(tmp_path / "hosts.json"))
    assert collector._read_machines() == {}
    for broken in ("", "{}", "[1]", '[{"address": "10.0.1.10"}]'):
        (tmp_path / "hosts.json").write_text(broken)
        assert collector._read_machines() == {}
    hosts = [
        {"name": "nat-a", "address": "10.0.1.10", "instance_id": "i-1", "zone": "eu-west-1a", "second_address": ""}
    ]
    (tmp_path / "hosts.json").write_text(json.dumps(hosts))
    found = seen()
    found.machines = collector._read_machines()
    lines = list(status.format_lines([found], [], 0.0))
    assert "  nat-a        active for the floating ENI (10.0.1.10, eu-west-1a, i-1)" in lines
    assert "  nat-b        ready to take over the floating ENI" in lines
    first, second = status.as_data([found], [])["hosts"]
    assert (first["address"], first["zone"], first["instance_id"]) == ("10.0.1.10", "eu-west-1a", "i-1")
    assert (second["address"], second["zone"], second["instance_id"]) == (None, None, None)


def test_status_explains_that_foreign_rules_disable_the_fast_path() -> None:
    found = seen("nat-a")
    found.fast_path_yields_to = ["ip filter FORWARD"]
    text = "\n".join(status.format_lines([found], troubles.find(found), 0.0))
    assert "The fast path is off so that your firewall rules see all packets (ip filter FORWARD)." in text
    assert "Nothing needs attention." in text
    assert status.as_data([found], [])["fast_path_gives_way_to"] == ["ip filter FORWARD"]


@pytest.fixture
def settings(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setattr(events.os, "geteuid", lambda: 0)
    monkeypatch.setattr(spool, "SETTINGS_FILE", str(tmp_path / "events.json"))
    monkeypatch.setattr(spool, "SPOOL_DIR", str(tmp_path))
    monkeypatch.setattr(events.diagnosis, "find", list)
    return tmp_path / "events.json"


SECRET = "https://hooks.example.com/services/T000/SECRET"


def test_a_test_event_reports_whether_it_arrived(
    settings: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert events.main(["--test"]) == 1
    assert "monitoring_webhook" in capsys.readouterr().out
    settings.write_text(json.dumps({"pair": "nat", "host": "nat-a", "webhook": SECRET, "topic": "arn:aws:sns:x:1:ops"}))
    sent: list[Any] = []

    def refuse(event: Any, known: Any) -> None:
        raise Refused("the webhook answered HTTP 404")

    monkeypatch.setitem(delivery.SENDERS, spool.TOPIC, lambda event, known: sent.append(event))
    monkeypatch.setitem(delivery.SENDERS, spool.WEBHOOK, refuse)
    assert events.main(["--test"]) == 1
    told = capsys.readouterr()
    assert told.out == "The SNS topic accepted the test event.\n"
    assert told.err == "The webhook did not accept the test event: the webhook answered HTTP 404\n"
    assert (sent[0]["event"], sent[0]["pair"], sent[0]["host"]) == ("test", "nat", "nat-a")
    assert (type(sent[0]["at"]), sent[0]["text"]) == (int, "This is a test from nat-a. Nothing is wrong")
    for error in (ApiError("Timeout"), OSError("no route to host")):
        monkeypatch.setitem(delivery.SENDERS, spool.WEBHOOK, Mock(side_effect=error))
        assert events.main(["--test"]) == 1
        assert capsys.readouterr().err == f"The webhook did not accept the test event: {error}\n"
    monkeypatch.setitem(delivery.SENDERS, spool.WEBHOOK, lambda event, known: sent.append(event))
    assert events.main(["--test"]) == 0
    assert events.main([]) == 0
    assert events.main(["--tset"]) == 3
    told = capsys.readouterr()
    assert "SECRET" not in told.out + told.err


@pytest.mark.parametrize(
    "url", ["http://local host/SECRET", "https://localhost/SECRET\x01", "http://localhost:port/SECRET"]
)
def test_no_error_has_the_webhooks_url(url: str) -> None:
    """It often is the secret itself."""
    with pytest.raises((Refused, ApiError)) as error:
        delivery._post({}, {"webhook": url})
    assert "SECRET" not in str(error.value)


def test_root_alone_is_shown_where_events_go_and_nothing_is_sent_for_that(
    settings: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    nobody = (
        "No notification target is configured."
        " Set monitoring_webhook or monitoring_topic_arn in pair.yml, and run site.\n"
    )
    assert (events.main([]), capsys.readouterr().out) == (0, nobody)
    settings.write_text(json.dumps({"webhook": SECRET}))
    monkeypatch.delitem(delivery.SENDERS, spool.WEBHOOK)
    assert (events.main([]), capsys.readouterr().out) == (0, "Events are sent to the webhook. 0 are waiting.\n")
    monkeypatch.setattr(events.os, "geteuid", lambda: 1000)
    assert events.main([]) == 3
    assert "sudo evernat events" in capsys.readouterr().err
