# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the host_state module from a playbook, on a directory and with stubs for systemctl and dpkg-query."""

from __future__ import annotations

import getpass
import grp
import json
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from lab.operator import Operator, PlaybookRun

Play = Callable[..., tuple[PlaybookRun, list[dict[str, Any]]]]
SECRET = "of-two-hosts-alone"
OWN = {"owner": getpass.getuser(), "group": grp.getgrgid(os.getgid()).gr_name}
# A unit that runs since 1970, and one that does not.
SYSTEMCTL = """
[ "$1" = show ] || { echo "$@" >>CALLS; exit; }
shift 3
for unit; do
    case $unit in
    old*)
        printf '%s\\n' ActiveState=active UnitFileState=enabled "ActiveEnterTimestamp=Thu 1970-01-01 00:16:40.5 UTC" ;;
    *) printf "%s\\n" ActiveState=inactive UnitFileState=disabled ActiveEnterTimestamp= ;;
    esac
    echo NeedDaemonReload=yes
    echo
done"""


@pytest.fixture
def play(installed: Path, tmp_path: Path) -> Play:
    """Run the module with each of these arguments; returns the run, and the results."""
    for name, script in {"systemctl": SYSTEMCTL, "dpkg-query": "echo bash installed"}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script.replace('CALLS', str(tmp_path / 'calls'))}\n")
        (tmp_path / name).chmod(0o755)

    def run(*wanted: dict[str, Any], options: tuple[str, ...] = ()) -> tuple[PlaybookRun, list[dict[str, Any]]]:
        tasks: list[dict[str, Any]] = [
            {"evernat.aws.host_state": each, "register": f"result_{number}", "ignore_errors": True}
            for number, each in enumerate(wanted)
        ]
        results = f"{{{{ [{', '.join(task['register'] for task in tasks)}] | to_json }}}}"
        copy = {"content": results, "dest": str(tmp_path / "results"), "mode": "0600"}
        tasks.append({"ansible.builtin.copy": copy, "check_mode": False, "diff": False})
        book = tmp_path / "play.yml"
        book.write_text(json.dumps([{"hosts": "all", "connection": "local", "gather_facts": False, "tasks": tasks}]))
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        operator = Operator([], environment, installed, installed / "key", logs=installed / "logs")
        python = f"ansible_python_interpreter={sys.executable}"
        done = operator.playbook(str(book), "-i", "nat-a,", "-e", python, "-vvv", *options, check=False, timeout=120)
        assert done.rc == 0, done.output
        return done, json.loads((tmp_path / "results").read_text())

    return run


def test_only_what_differs_is_changed_and_a_second_run_changes_nothing(play: Play, tmp_path: Path) -> None:
    (tmp_path / "host").mkdir()
    (tmp_path / "host/gone").write_text("old")
    (tmp_path / "host/same").write_text("same\n")
    (tmp_path / "host/same").chmod(0o644)
    names = {"same": {}, "new": {"mode": "0600"}, "gone": {"state": "absent"}, "far": {"if_exists": "/no/such/folder"}}
    wanted = {
        "packages": ["bash"],
        "files": [{"path": f"{tmp_path}/host/{name}", "content": f"{name}\n", **OWN, **names[name]} for name in names],
        "services": [{"name": "new.service", "restart_for": [f"{tmp_path}/host/new"]}],
    }
    checked = play(wanted, options=("--check", "--diff"))
    assert sorted(path.name for path in (tmp_path / "host").iterdir()) == ["gone", "same"]
    assert not (tmp_path / "calls").exists()
    assert {"+new", "-old"} <= set(checked[0].output.splitlines())
    made = play(wanted, wanted)[1]
    assert sorted(path.name for path in (tmp_path / "host").iterdir()) == ["new", "same"]
    assert (tmp_path / "host/new").stat().st_mode & 0o777 == 0o600
    told = {"files": [f"{tmp_path}/host/new", f"{tmp_path}/host/gone"], "services": ["new.service"], "changed": True}
    assert [{name: result[name] for name in told} for result in (checked[1][0], made[0])] == [told, told]
    assert made[1]["files"] == []
    told_systemd = ["daemon-reload", "enable new.service", "start new.service"]
    assert (tmp_path / "calls").read_text().splitlines()[:3] == told_systemd


def test_a_file_that_an_interrupted_run_has_written_is_still_read(play: Play, tmp_path: Path) -> None:
    (tmp_path / "read").write_text("")
    service = {"name": "old.service", "restart_for": [f"{tmp_path}/read", f"{tmp_path}/none"]}
    assert play({"services": [service]})[1][0]["services"] == ["old.service"]
    assert (tmp_path / "calls").read_text().splitlines() == ["daemon-reload", "restart old.service"]


def test_a_switched_symlink_restarts_a_service_although_its_target_is_old(play: Play, tmp_path: Path) -> None:
    (tmp_path / "previous").mkdir()
    os.utime(tmp_path / "previous", (1, 1))
    link = tmp_path / "current"
    link.symlink_to("previous")
    service = {"name": "old.service", "restart_for": [str(link)]}
    [result] = play({"services": [service], "find": [f"{tmp_path}/none", str(link)]})[1]
    assert (result["services"], result["found"]) == (["old.service"], [str(link)])


def test_if_one_file_is_not_valid_none_is_changed(play: Play, tmp_path: Path) -> None:
    files = [{"path": f"{tmp_path}/host/{name}", "content": f"{name}\n", **OWN} for name in ("good", "bad")]
    files[1]["validate"] = "grep -v bad %s"
    missing = {"path": f"{tmp_path}/host/x", "validate": "no-such-program %s", "content": "x", **OWN}
    refused, unknown = play({"files": files}, {"files": [missing]})[1]
    assert refused["failed"]
    assert refused["msg"].startswith(f"{tmp_path}/host/bad would not be valid, so no file was changed")
    assert unknown["failed"]
    assert not (tmp_path / "host").exists()
    refused, unknown = play({"files": files}, {"files": [missing]}, options=("--check",))[1]
    assert refused["failed"]
    assert unknown["changed"]  # its package may be installed by then


def test_a_secret_is_in_the_file_alone(play: Play, tmp_path: Path) -> None:
    """Neither with --diff nor with -vvv."""
    file = {"path": f"{tmp_path}/secret", "secret": f"{SECRET}\n", "mode": "0600", **OWN}
    (tmp_path / "secret").write_text(f"older {SECRET}")
    run = play({"files": [file]}, {"files": [{**file, "owner": "nobody-of-that-name"}]}, options=("--diff",))[0]
    assert "nobody-of-that-name" in run.output
    assert SECRET not in run.output
    assert (tmp_path / "secret").read_text() == f"{SECRET}\n"
