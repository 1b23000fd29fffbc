# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the wrappers for Pacemaker's commands handle any output."""

from __future__ import annotations

import subprocess
from pathlib import Path
from unittest import mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from evernat.pacemaker import commands
from evernat.util import process
from evernat.util.deadline import Deadline
from tests.support.node.malformed import broken

CIB = b'<instance_attributes>\n<nvpair id="1" name="barred" value="0"/>\n<nvpair id="2" name="path" value="1"/>'


@given(st.integers(0, 1), broken(b"1 nat-a member\n2 nat-b lost\n", b"nat-a nat-b \n", b"S_IDLE\n", CIB))
def test_whatever_is_printed_is_an_answer(code: int, output: bytes) -> None:
    text = output.decode(errors="replace")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(process, "run", lambda argv, seconds: subprocess.CompletedProcess(argv, code, text))
        patch.setattr(commands, "begin", lambda argv: None)
        patch.setattr(commands, "end", lambda child, deadline: (code, text))
        for ask in (commands.is_alone, commands.has_lost_a_host):
            assert isinstance(ask(1.0), bool)
        assert isinstance(commands.sees_others(), bool)
        assert isinstance(commands.is_idle(), bool)
        assert isinstance(commands.attributes_in_cib("nat-a", Deadline(1.0)), dict if code == 0 else type(None))


def test_waiting_for_a_command_neither_ends_it_nor_loses_its_output(tmp_path: Path) -> None:
    marker = tmp_path / "marker"
    child = commands.begin(["sh", "-c", 'echo one; until [ -e "$0" ]; do sleep 0.01; done; echo two', str(marker)])
    assert not commands.wait(child, Deadline(0.1))
    marker.touch()
    assert commands.wait(child, Deadline(60.0))
    assert commands.end(child, Deadline(60.0)) == (0, "one\ntwo\n")


def test_the_lost_nodes_are_named(monkeypatch: pytest.MonkeyPatch) -> None:
    listed = subprocess.CompletedProcess([], 0, "1 nat-a member\n2 nat-b lost\n3 nat-c lost\n")
    monkeypatch.setattr(process, "run", lambda argv, seconds: listed)
    assert commands.lost_nodes(1.0) == {"nat-b", "nat-c"}


def test_a_command_that_hangs_is_ended_at_the_deadline() -> None:
    child = commands.begin(["sleep", "600"])
    assert commands.end(child, Deadline(0.0))[0] == commands.TIMED_OUT
    assert child is not None
    assert child.returncode == -9


def test_a_command_that_is_not_installed_is_reported() -> None:
    assert commands.end(commands.begin(["no-such-command"]), Deadline(1.0)) == (commands.NOT_RUN, "it is not installed")


AWAY = 102, ""  # Pacemaker does not run
LATE = process.TIMED_OUT, ""


def answer(monkeypatch: pytest.MonkeyPatch, said: dict[str, tuple[int, str]]) -> list[float]:
    """said: the exit code and the output of each command. Returns the seconds that they are given."""
    given_seconds = []

    def run(argv: list[str], seconds: float) -> subprocess.CompletedProcess[str]:
        given_seconds.append(seconds)
        return subprocess.CompletedProcess(argv, *said[" ".join(argv)])

    monkeypatch.setattr(process, "run", run)
    return given_seconds


@pytest.mark.parametrize(
    ("said", "is_alone", "sees_others"),
    [
        ((0, "nat-a\n"), True, False),
        ((0, "nat-a \n"), True, False),
        ((0, "nat-b nat-a\n"), False, True),
        ((0, "nat-a nat-b nat-c \n"), False, True),
        ((0, ""), False, False),  # it has not joined yet
        ((1, "error: Could not connect to controller\n"), False, False),
        (AWAY, False, False),
        (LATE, False, False),
    ],
)
def test_a_host_that_cannot_ask_pacemaker_is_neither_alone_nor_in_company(
    monkeypatch: pytest.MonkeyPatch, said: tuple[int, str], is_alone: bool, sees_others: bool
) -> None:
    """One that is alone takes the other host for fenced."""
    answer(monkeypatch, {"crm_node -p": said})
    assert (commands.is_alone(1.0), commands.sees_others()) == (is_alone, sees_others)


@pytest.mark.parametrize(
    ("said", "has_lost"),
    [((0, "1 nat-a member\n2 nat-b lost\n"), True), ((0, "1 nat-a member\n2 lost member\n"), False), (AWAY, False)],
)
def test_a_node_is_lost_if_pacemaker_reports_that(
    monkeypatch: pytest.MonkeyPatch, said: tuple[int, str], has_lost: bool
) -> None:
    answer(monkeypatch, {"crm_node -l": said})
    assert commands.has_lost_a_host(1.0) is has_lost


@pytest.mark.parametrize(
    ("who", "state", "is_idle"),
    [
        ((0, "Designated Controller is: nat-b\n"), (0, "Controller on nat-b in state S_IDLE: ok\n"), True),
        ((0, "Designated Controller is: nat-b\n"), (0, "Controller on nat-b in state S_POLICY_ENGINE: ok\n"), False),
        ((0, "Designated Controller is: nat-b\n"), LATE, False),
        (AWAY, AWAY, False),
    ],
)
def test_pacemaker_is_idle_if_its_dc_reports_that(
    monkeypatch: pytest.MonkeyPatch, who: tuple[int, str], state: tuple[int, str], is_idle: bool
) -> None:
    answer(monkeypatch, {"crmadmin -D": who, "crmadmin -S nat-b": state})
    assert commands.is_idle() is is_idle


@pytest.mark.parametrize(("left", "seconds"), [(1.0, 1.0), (600.0, commands.ATTRD_SECONDS)])
def test_a_question_takes_neither_more_time_than_is_left_nor_all_of_it(
    monkeypatch: pytest.MonkeyPatch, left: float, seconds: float
) -> None:
    said = {"crm_node -p": LATE, "crm_node -l": LATE, "attrd_updater --refresh": LATE, "attrd_updater -Q": (0, "so")}
    given_seconds, deadline = answer(monkeypatch, said), Deadline(left, lambda: 0.0)
    assert not commands.is_alone(left)
    assert not commands.has_lost_a_host(left)
    assert [commands.attrd([option], deadline) for option in ("--refresh", "-Q")] == [(False, ""), (True, "so")]
    assert given_seconds == [seconds] * 4


def test_a_hosts_attributes_are_what_cibadmin_prints_without_its_warnings(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    asked = "--query --xpath //node_state[@uname='nat-a']/transient_attributes"
    warning = """echo '<nvpair id="3" name="ignored" value="1"/>' >&2"""
    (tmp_path / "cibadmin").write_text(f"""#!/bin/sh\n[ "$*" = "{asked}" ] && {warning} && echo '{CIB.decode()}'\n""")
    (tmp_path / "cibadmin").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert commands.attributes_in_cib("nat-a", Deadline(60.0, lambda: 0.0)) == {"barred": "0", "path": "1"}


def test_a_slow_command_has_its_time_and_its_complaint_is_kept() -> None:
    child = commands.begin(["sh", "-c", "echo no DC >&2; exit 102"])
    assert child is not None
    with mock.patch.object(child, "communicate", wraps=child.communicate) as waits:
        assert commands.end(child, Deadline(60.0, lambda: 0.0)) == (102, "no DC\n")
    assert waits.call_args.kwargs["timeout"] == 60.0


@pytest.mark.parametrize(
    ("argv", "asked"),
    [
        (commands.SIMULATE_COMMAND, "crm_simulate --run --output-as=xml --xml-pipe"),
        (commands.CRM_MON_COMMAND, "crm_mon -1 --output-as=xml"),
        (commands.NODE_NAME_COMMAND, "crm_node --name"),
    ],
)
def test_a_command_is_found_in_sbin_speaks_english_and_gets_its_input(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, argv: list[str], asked: str
) -> None:
    program = tmp_path / asked.split()[0]
    program.write_text('#!/bin/sh\nread in; printf "${0##*/} $* $LC_ALL $CIB_shadow_dir $CIB_user $in \\377"\n')
    program.chmod(0o755)
    monkeypatch.setattr(commands, "os", mock.Mock(environ={"PATH": "/nowhere", "LC_ALL": "de_DE", "CIB_user": "ann"}))
    monkeypatch.setattr(commands, "PATH", str(tmp_path))
    said = commands.end(commands.begin(argv, takes_input=True), Deadline(600.0), "<cib/>\n")
    assert said == (0, f"{asked} C /run ann <cib/> \ufffd")


def test_a_user_who_may_not_write_to_run_keeps_pacemakers_shadow_directory(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(commands, "os", mock.Mock(environ={}, access=lambda path, mode: False))
    assert "CIB_shadow_dir" not in commands._environment()
