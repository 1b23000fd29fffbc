# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the OCF layer: parameters, meta-data, exit codes and reasons, logging and deadlines."""

from __future__ import annotations

import os
import signal
import socket
from pathlib import Path
from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core import parsers
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Action, Agent, Failure, parameter
from evernat.resources.eip.agent import AGENT as EIP
from evernat.resources.eni.agent import AGENT as ENI
from evernat.util import lock
from evernat.util.deadline import Deadline
from evernat.util.lock import Lock, is_locked, last_action
from evernat.util.log import MAX_REASON_CHARS, Log
from evernat.watcher.agent import AGENT as WATCH


class Counted(ocf.Settings):
    count: int = parameter("A count.", parsers.integer(1, 9), default="3")


class Quoted(ocf.Settings):
    p: str = parameter("&", str, default='"')


def agent_of(handler: Any) -> Agent:
    return Agent("toy", "short", "long", Counted, [Action("start", 10, handler), Action("stop", 10, handler)])


@pytest.mark.parametrize(
    ("parse", "text", "value"),
    [
        (parsers.integer(1, 31), "31", 31),
        (parsers.boolean, "Yes", True),
        (parsers.boolean, "0", False),
        (parsers.ipv4, "10.0.1.100", "10.0.1.100"),
        (parsers.ipv4_subnet, "10.0.1.0/24", ("10.0.1.0", 24)),
        (parsers.mac, "02-AB-00-00-00-01", "02:ab:00:00:00:01"),
        (parsers.aws_id("eni"), "eni-0123456789abcdef0", "eni-0123456789abcdef0"),
        (parsers.aws_id("i"), "i-12345678", "i-12345678"),
        (parsers.region, "us-gov-west-1", "us-gov-west-1"),
        (parsers.http_url, "https://ec2.example:8443/", "https://ec2.example:8443"),
        (parsers.http_url, "https://ec2.example", "https://ec2.example"),
        (parsers.words, ["--to=a=b", "c=d"], ["--to", "a=b", "c=d"]),
    ],
)
def test_good_values(parse: Any, text: str, value: Any) -> None:
    assert parse(text) == value


@pytest.mark.parametrize(
    ("parse", "text"),
    [
        (parsers.integer(1, 31), "0"),
        (parsers.integer(1, 31), "32"),
        (parsers.integer(1, 31), "-1"),
        (parsers.integer(1, 31), "²"),
        (parsers.boolean, "maybe"),
        (parsers.ipv4, "10.0.1"),
        (parsers.ipv4, "10.0.1.256"),
        (parsers.ipv4_subnet, "10.0.1.0"),
        (parsers.ipv4_subnet, "10.0.1.0/33"),
        (parsers.ipv4_subnet, "10.0.1.5/24"),
        (parsers.mac, "02:00:00:00:01"),
        (parsers.mac, "02:00:00:00:00:zz"),
        (parsers.aws_id("eni"), "eni-xyz"),
        (parsers.aws_id("eni"), "i-0123456789abcdef0"),
        (parsers.region, "eu west"),
        (parsers.http_url, "ftp://ec2.example"),
        (parsers.http_url, "https://user:secret@ec2.example"),
        (parsers.http_url, "http://["),
        (parsers.http_url, "http://"),
        (parsers.http_url, "http://:80"),
        (parsers.http_url, "http://ec2.example:99999"),
        (parsers.http_url, "http://ec2..example"),
        (parsers.http_url, "http://ec2.example/\u00e9"),
        (parsers.http_url, "http://ec2.example:8\u00b2"),
        (parsers.host_name, "a" * 64),
        (parsers.integer(1, 31), "9" * 5000),
        (parsers.ipv4, "10.0.1.1\0"),
        (parsers.ipv4, "\ud800"),
        (parsers.ipv4_subnet, "10.0.1.0/" + "9" * 5000),
    ],
)
def test_bad_values(parse: Any, text: str) -> None:
    with pytest.raises(ValueError, match=r"not|neither"):
        parse(text)


def test_a_missing_and_a_bad_parameter_are_configuration_errors(environ: dict[str, str]) -> None:
    del environ["OCF_RESKEY_private_ip"]
    assert ENI.main(["validate-all"], environ) == ocf.OCF_ERR_CONFIGURED
    environ["OCF_RESKEY_private_ip"] = "10.0.1.300"
    assert ENI.main(["monitor"], environ) == 6


def test_an_empty_value_is_the_default(environ: dict[str, str]) -> None:
    environ["OCF_RESKEY_device_index"] = " "
    settings = ENI.settings_of(environ)
    assert settings.device_index == 1
    assert settings.endpoint is None


def test_the_reason_is_one_line_of_bounded_length(capsys: pytest.CaptureFixture[str]) -> None:
    ocf.exit_reason("first\nsecond\t\x1b[1m " + "x" * 500)
    line = capsys.readouterr().err
    assert line.startswith("ocf-exit-reason:first second [1m x")
    assert line.count("\n") == 1
    assert line.endswith("x...\n")
    assert len(line) <= len("ocf-exit-reason:") + MAX_REASON_CHARS + 1


def test_an_unexpected_error_is_a_generic_failure_with_a_reason(capsys: pytest.CaptureFixture[str]) -> None:
    def broken(call: ocf.Call) -> int:
        raise RuntimeError("two\nlines")

    assert agent_of(broken).main(["start"], {"HA_LOGFACILITY": "none"}) == ocf.OCF_ERR_GENERIC
    assert capsys.readouterr().err == "ocf-exit-reason:start failed: RuntimeError: two lines\n"


def test_not_running_needs_no_reason(capsys: pytest.CaptureFixture[str]) -> None:
    agent = agent_of(Mock(side_effect=Failure("no link", ocf.OCF_NOT_RUNNING)))
    assert (agent.main(["start"], {"HA_LOGFACILITY": "none"}), capsys.readouterr().err) == (7, "")


def test_sigterm_ends_an_action_with_a_reason(capsys: pytest.CaptureFixture[str]) -> None:
    def slow(call: ocf.Call) -> int:
        os.kill(os.getpid(), signal.SIGTERM)
        return ocf.OCF_SUCCESS

    assert agent_of(slow).main(["start"], {"HA_LOGFACILITY": "none"}) == ocf.OCF_ERR_GENERIC
    assert "ended by SIGTERM" in capsys.readouterr().err


def test_stop_goes_on_with_a_bad_parameter() -> None:
    seen = {}

    def handler(call: ocf.Call) -> int:
        seen.update(vars(call.settings))
        return ocf.OCF_SUCCESS

    environ = {"OCF_RESKEY_count": "many", "HA_LOGFACILITY": "none"}
    assert agent_of(handler).main(["start"], environ) == ocf.OCF_ERR_CONFIGURED
    assert agent_of(handler).main(["stop"], environ) == ocf.OCF_SUCCESS
    assert seen == {"count": 3}
    assert Agent("toy", "", "", ENI.settings_type, [Action("stop", 10, handler)]).main(["stop"], environ) == 0
    assert seen["mac_address"] is None


@pytest.mark.parametrize(
    ("arguments", "code"),
    [(["nonsense"], 3), (["promote"], 3), ([], 2), (["start", "now"], 2), (["usage"], 0), (["help"], 0)],
)
def test_unknown_actions(arguments: list[str], code: int, capsys: pytest.CaptureFixture[str]) -> None:
    assert ENI.main(arguments, {}) == code
    assert "usage: eni {start|stop|monitor|reload-agent|validate-all|meta-data}\n" in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    ("timeout", "seconds"),
    [
        *[("20000", 18.0), ("180000", 177.0), ("1000", 0.9), ("", 57.0), ("0", 57.0), ("soon", 57.0)],
        *[("\u00b2", 57.0), ("\uff11", 57.0), ("9" * 320, 57.0), ("9" * 5000, 57.0), ("9" * 18, 86397.0)],
    ],
)
def test_the_deadline_is_pacemakers_timeout_less_a_margin(timeout: str, seconds: float) -> None:
    environ = {"OCF_RESKEY_CRM_meta_timeout": timeout}
    assert ocf.action_seconds(environ, advertised=60) == pytest.approx(seconds)


def test_a_reason_that_cannot_be_printed_is_none(capsys: pytest.CaptureFixture[str]) -> None:
    assert ocf.degraded(["\u202e", ""]) == ocf.OCF_SUCCESS
    assert capsys.readouterr().err == ""


def test_an_action_has_the_time_that_pacemaker_gives() -> None:
    left = []

    def handler(call: ocf.Call) -> int:
        left.append(call.deadline.left())
        return ocf.OCF_SUCCESS

    agent_of(handler).main(["start"], {"OCF_RESKEY_CRM_meta_timeout": "20000", "HA_LOGFACILITY": "none"})
    assert 0.0 < left[0] <= 18.0


@pytest.mark.parametrize("level", ["\u00b2", "9" * 5000, "ten", "-1", ""])
def test_a_check_level_that_is_no_number_is_level_0(level: str) -> None:
    call = ocf.Call("validate-all", {"OCF_CHECK_LEVEL": level}, {}, Deadline(1.0), Log("toy", {}))
    assert call.check_level == 0


def test_the_name_of_a_resource_does_not_break_a_log_line() -> None:
    assert Log("eni(a\nb)", {}).tag == "eni(a b)"


def test_a_part_of_a_deadline_ends_no_later() -> None:
    now = [100.0]
    deadline = Deadline(10.0, lambda: now[0])
    assert deadline.part(3.0).at == 103.0
    assert deadline.part(30.0).at == 110.0
    now[0] = 111.0
    assert deadline.left() == 0.0
    assert deadline.spent() == 11.0


def test_log_lines_are_key_value_on_one_line(tmp_path: Any) -> None:
    device = str(tmp_path / "log")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as syslog:
        syslog.bind(device)
        log = Log("eni(eni)", {"HA_LOGFACILITY": "daemon", "HA_debug": "0"}, device)
        log("debug", action="start")
        Log("eni", {"HA_LOGFACILITY": "user", "HA_debug": "1"}, device)("debug", action="start")
        assert syslog.recv(1000, socket.MSG_DONTWAIT).startswith(b"<15>eni[")
        log("notice", action="start", reason='a "b"\nc', seconds=1.5, none=None)
        line = syslog.recv(1000).decode()
    assert line == f"<29>eni(eni)[{os.getpid()}]: action=start reason=\"a 'b' c\" seconds=1.500"


def test_a_full_or_absent_syslog_does_not_hold_up(tmp_path: Any) -> None:
    device = str(tmp_path / "log")
    log = Log("eni(eni)", {}, device)
    log("error", reason="nobody listens")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as syslog:
        syslog.bind(device)
        for _unused in range(2000):
            log("error", reason="nobody reads")


def test_an_empty_value_is_quoted_and_a_long_one_is_logged_whole(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Log, "_send", sent := Mock())
    log = Log("eni", {"HA_debug": ""})
    log("notice", told="", reason="x" * 1000)
    log("debug", step="look")
    assert [each.args[0].partition(": ")[2] for each in sent.call_args_list] == [f'told="" reason={"x" * 1000}']


def test_the_lock_is_exclusive_and_bounded(monkeypatch: pytest.MonkeyPatch, tmp_path: Any) -> None:
    monkeypatch.setattr(lock, "LOCK_FILE", str(tmp_path / "{}.lock"))
    with Lock("eni-1", Deadline(1.0)) as first, Lock("eni-1", Deadline(0.1)) as second:
        assert (first, second) == (True, False)
    with Lock("eni-1", Deadline(0.0)) as again, Lock("eni-2", Deadline(0.0)) as other:
        assert (again, other) == (True, True)
    monkeypatch.setattr(lock, "LOCK_FILE", "/nowhere/{}")
    with Lock("eni-1", Deadline(0.0)) as nowhere:
        assert not nowhere


@pytest.mark.parametrize("agent", [EIP, ENI, WATCH], ids=["eip", "eni", "watch"])
def test_meta_data_is_well_formed_and_complete(agent: Agent) -> None:
    root = ElementTree.fromstring(agent.meta_data().partition("?>")[2].partition(">")[2])
    assert root.get("name") == agent.name
    assert root.findtext("version") == "1.1"
    assert [item.get("name") for item in root.iter("parameter")] == [each.name for each in agent.parameters]
    assert {item.get("name") for item in root.iter("action")} == {*agent.actions, "meta-data"}
    assert all(str(item.get("timeout")).endswith("s") for item in root.iter("action"))
    for each in agent.parameters:
        assert each.default == "" or each.parse(each.default) is not None
        assert not (each.required and each.default)


def test_pacemaker_learns_each_parameters_type_and_whether_a_change_needs_a_stop(capsys: Any) -> None:
    class Mixed(Counted):
        on: bool = parameter("On.", parsers.boolean, reloadable=False)
        name: str = parameter("A name.", str, required=True)

    assert Agent("toy", "short", "long", Mixed, []).main(["meta-data"], {}) == 0
    found = ElementTree.fromstring(capsys.readouterr().out).iter("parameter")
    told = {each.get("name"): (each[2].get("type"), each.get("reloadable")) for each in found}
    assert told == {"on": ("boolean", None), "name": ("string", None), "count": ("integer", "1")}


def test_meta_data_describes_the_agent_and_its_parameters() -> None:
    class Named(ocf.Settings):
        name: str = parameter("A name. Any.", str, required=True)
        mark: str = parameter("A mark.", str, default="x", unique=True)

    root = ElementTree.fromstring(Agent("toy", "short", "long", Named, []).meta_data())
    assert (root.get("name"), root.findtext("longdesc").strip()) == ("toy", "long")
    assert [(each.attrib, each[1].text, each[2].get("default")) for each in root.iter("parameter")] == [
        ({"name": "name", "unique": "0", "required": "1"}, "A name", None),
        ({"name": "mark", "unique": "1", "required": "0", "reloadable": "1"}, "A mark.", "x"),
    ]


@pytest.mark.parametrize("end", [0, Failure("no link")])
def test_a_late_sigterm_does_not_replace_the_result(monkeypatch: pytest.MonkeyPatch, log: Any, end: Any) -> None:
    monkeypatch.setattr(ocf, "Log", lambda *_unused: log)
    monkeypatch.setenv("OCF_RESKEY_count", "7")
    handler = Mock(side_effect=[end])
    assert agent_of(handler).main(["start"]) == bool(end)
    assert (signal.getsignal(signal.SIGTERM), handler.call_args.args[0].settings.count) == (signal.SIG_IGN, 7)
    assert log.lines == [("error", {"action": "start", "rc": 1, "reason": "no link"})] * bool(end)
    assert (handler.call_args.args[0].action, handler.call_args.args[0].environ) == ("start", os.environ)


def test_meta_data_escapes_xml() -> None:
    agent = Agent("toy", "a < b", 'say "x" & y', Quoted, [])
    root = ElementTree.fromstring(agent.meta_data().partition("?>")[2].partition(">")[2])
    assert root.findtext("shortdesc") == "a < b"
    assert root.find("parameters/parameter/content").get("default") == '"'


def test_failure_has_a_generic_code_by_default() -> None:
    assert Failure("x").code == ocf.OCF_ERR_GENERIC


def test_a_lock_records_its_last_action(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(lock, "LOCK_FILE", str(tmp_path / "{}.lock"))
    assert last_action("eni-1") == ""
    assert not is_locked("eni-1")
    for deed, told in (("start", "start"), ("stop", "stop"), ("", "stop")):
        with Lock("eni-1", Deadline(0.0), deed):
            assert last_action("eni-1") == told
            assert is_locked("eni-1")
        assert not is_locked("eni-1")
    assert last_action("eni-1") == "stop"


def test_a_full_disk_does_not_prevent_locking(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "ftruncate", Mock(side_effect=OSError(28, "No space left on device")))
    with Lock("eni-1", Deadline(0.0), "stop") as locked:
        assert locked
