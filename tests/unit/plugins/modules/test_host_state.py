# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the module host_state reads, compares and changes files and services."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.modules import host_state
from ansible_collections.evernat.aws.plugins.modules.host_state import (
    State,
    Unit,
    apply_state,
    present_state,
    systemctl_commands,
)

from tests.support.plugins.fake_module import Module

RUNNING = Unit(runs=True, is_enabled=True, is_outdated=False, since=1000.0)
STOPPED = Unit(runs=False, is_enabled=False, is_outdated=False, since=0.0)


@pytest.fixture
def access(tmp_path: Path) -> str:
    """Owner and group of what this process makes."""
    return present_state(str(tmp_path)).access.split()[0]


def test_installed_state_is_found_again(tmp_path: Path, access: str) -> None:
    for name, state in (
        ("new/folder", State("directory", access=f"{access} 0750")),
        ("new/file", State("file", "a\r\nö\udcff\n", f"{access} 0640")),
        ("new/file", State("file", "b", f"{access} 0600")),
        ("new/file", State()),
        ("new", State()),
    ):
        path = str(tmp_path / name)
        apply_state(path, state)
        assert present_state(path) == state
    assert list(tmp_path.iterdir()) == []


def test_folders_above_are_open_whatever_the_umask_is(tmp_path: Path, access: str) -> None:
    before = os.umask(0o077)
    try:
        apply_state(str(tmp_path / "a/b/file"), State("file", "", f"{access} 0644"))
    finally:
        os.umask(before)
    assert [present_state(str(tmp_path / name)).access for name in ("a", "a/b")] == [f"{access} 0755"] * 2


def test_a_link_to_a_folder_stays_and_one_to_a_file_is_replaced(tmp_path: Path, access: str) -> None:
    (tmp_path / "folder").mkdir()
    (tmp_path / "file").write_text("theirs")
    for name in ("folder", "file"):
        (tmp_path / f"to-{name}").symlink_to(name)
    assert present_state(str(tmp_path / "to-folder")).kind == "directory"
    assert present_state(str(tmp_path / "to-file")).kind == "other"
    apply_state(str(tmp_path / "to-file"), State("file", "ours", f"{access} 0644"))
    assert (tmp_path / "file").read_text() == "theirs"
    assert (tmp_path / "to-file").read_text() == "ours"
    apply_state(str(tmp_path / "to-folder"), State())
    assert [path.name for path in tmp_path.glob("*folder")] == ["folder"]


def test_a_failed_write_leaves_nothing_behind(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("old")
    with pytest.raises(LookupError):
        apply_state(str(tmp_path / "file"), State("file", "new", "nobody-of-that-name:root 0644"))
    assert [(path.name, path.read_text()) for path in tmp_path.iterdir()] == [("file", "old")]


@pytest.mark.parametrize(
    ("unit", "started", "newest", "told"),
    [
        (RUNNING, True, 999.0, []),
        (RUNNING, True, 1001.0, ["restart"]),
        (STOPPED, True, 1001.0, ["enable", "start"]),
        (RUNNING._replace(is_enabled=False), True, 0.0, ["enable"]),
        (RUNNING, False, 1001.0, ["disable", "stop"]),
        (STOPPED, False, 1001.0, []),
    ],
)
def test_systemctl_is_called_only_for_the_missing_changes(
    unit: Unit, started: bool, newest: float, told: list[str]
) -> None:
    assert systemctl_commands(unit, started, newest) == told


@pytest.fixture
def far_east() -> Iterator[None]:
    with mock.patch.dict(os.environ, TZ="JST-9"):
        time.tzset()
        yield
    time.tzset()


@pytest.mark.usefixtures("far_east")
def test_the_answer_of_systemd_is_read() -> None:
    shown = """ActiveState=active
UnitFileState=enabled
NeedDaemonReload=yes
ActiveEnterTimestamp=Thu 1970-01-01 00:16:40.500000 UTC

ActiveState=inactive
UnitFileState=
NeedDaemonReload=no
ActiveEnterTimestamp=
"""
    assert host_state.read_units(shown, ["a.service", "b.timer"]) == {
        "a.service": Unit(runs=True, is_enabled=True, is_outdated=True, since=1000.5),
        "b.timer": STOPPED,
    }


@pytest.mark.parametrize(
    ("path", "unit"),
    [
        ("a.service", "a.service"),
        ("apt-daily-upgrade.service.d/evernat.conf", "apt-daily-upgrade.service"),
        ("policy-routes@.service.d/evernat.conf", None),
    ],
)
def test_a_unit_is_known_by_the_paths_of_its_files(path: str, unit: str | None) -> None:
    found = host_state.UNIT_PATH_PATTERN.fullmatch(f"/etc/systemd/system/{path}")
    assert (found[1] if found else None) == unit


def shown(state: str = "active", outdated: str = "no") -> str:
    """Of an enabled unit that was started 1000 s after the epoch."""
    since = "ActiveEnterTimestamp=Thu 1970-01-01 00:16:40.000000 UTC"
    return f"ActiveState={state}\nUnitFileState=enabled\nNeedDaemonReload={outdated}\n{since}\n\n"


SYSTEMD, BROKEN = {"systemctl show": (0, shown(), "")}, (2, "", "broken")


@pytest.fixture
def item(tmp_path: Path, access: str) -> dict[str, Any]:
    """Of a file that is there as described, and older than any unit's start."""
    path = tmp_path / "a.conf"
    apply_state(str(path), State("file", "old text", f"{access} 0644"))
    os.utime(path, (1, 1))
    return {"path": str(path), "content": "old text", **dict(zip(("owner", "group"), access.split(":")))}


def test_a_secret_is_in_no_diff_and_no_log(item: dict[str, Any]) -> None:
    module = Module({})
    result = module.run(host_state, files=[{**item, "secret": "new text"}])
    assert Path(item["path"]).read_text(encoding="utf-8") == "new text"
    assert (result["changed"], result["diff"][0]["after"]["secret"]) == (True, "another one")
    assert "old text" not in str(result)
    assert "new text" not in str([result, module.params])
    assert module.no_log


def test_the_diff_shows_the_text_or_else_the_mode(item: dict[str, Any], access: str) -> None:
    (diff,) = Module({}, check_mode=True).run(host_state, files=[{**item, "content": "new text"}])["diff"]
    assert (diff["before"], diff["after"]) == ("old text", "new text")
    assert diff["before_header"] == diff["after_header"] == item["path"]
    (diff,) = Module({}).run(host_state, files=[{**item, "mode": "0600"}])["diff"]
    assert diff["after"] == {"path": item["path"], "state": "file", "access": f"{access} 0600"}
    assert diff["before"] == {**diff["after"], "access": f"{access} 0644"}


def test_each_item_is_made_and_the_same_again_changes_nothing(item: dict[str, Any], tmp_path: Path) -> None:
    folder, inside = ({**item, "path": str(tmp_path / name)} for name in ("new", "new/b.conf"))
    for files in (
        [{**folder, "state": "directory"}, inside],
        [{**each, "state": "absent"} for each in (folder, inside)],
    ):
        assert [len(Module({}).run(host_state, files=files)["files"]) for _run in range(2)] == [2, 0]


def test_a_folder_is_open_to_all_unless_it_has_a_mode(item: dict[str, Any], tmp_path: Path, access: str) -> None:
    Module({}).run(host_state, files=[{**item, "path": str(tmp_path), "state": "directory"}])
    assert present_state(str(tmp_path)).access == f"{access} 0755"


@pytest.mark.parametrize(("more", "texts"), [({"content": "new text"}, ["new text"]), ({"mode": "0600"}, [])])
def test_a_new_text_is_validated(item: dict[str, Any], more: dict[str, str], texts: list[str]) -> None:
    module, seen = Module({}), []
    module.run_command = lambda argv: seen.append(Path(argv[1]).read_text(encoding="utf-8")) or (0, "", "")
    module.run(host_state, files=[{**item, **more, "validate": "check %s"}])
    assert seen == texts


@pytest.mark.parametrize(
    ("more", "counts"), [({"when": False}, False), ({"if_exists": "/nowhere"}, False), ({"if_exists": "/"}, True)]
)
def test_an_item_counts_only_on_its_conditions(item: dict[str, Any], more: dict[str, Any], counts: bool) -> None:
    assert Module({}).run(host_state, files=[{**item, "state": "absent", **more}])["changed"] is counts


@pytest.mark.parametrize(("program", "is_refused"), [(sys.executable, True), ("/nowhere", False)], ids=["is", "is not"])
def test_check_mode_validates_with_what_is_installed(
    item: dict[str, Any], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, program: str, is_refused: bool
) -> None:
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    module = Module({program: BROKEN}, check_mode=True)
    files = [{**item, "content": "", "validate": f"{program} %s"}]
    assert ("failed" in module.run(host_state, files=files)) is is_refused
    assert [path.name for path in tmp_path.iterdir()] == ["a.conf"]


@pytest.mark.parametrize("command", ["reload", "systemctl show", "systemctl restart"])
def test_a_command_that_fails_fails_the_task(item: dict[str, Any], command: str) -> None:
    files, services = [{**item, "content": "", "then": "reload"}], [{"name": "a", "restart_for": [item["path"]]}]
    assert Module({**SYSTEMD, command: BROKEN}).run(host_state, files=files, services=services)["msg"] == "broken"


def test_a_file_that_cannot_be_written_fails_the_task(item: dict[str, Any]) -> None:
    assert "no such user" in Module({}).run(host_state, files=[{**item, "owner": "nobody-of-that-name"}])["msg"]
    assert "NotADirectoryError" in Module({}).run(host_state, files=[{**item, "path": f"{item['path']}/b"}])["msg"]


@pytest.mark.parametrize(("content", "restarted"), [("old text", []), ("new text", ["a"])])
def test_check_mode_reports_the_restart_for_a_file(item: dict[str, Any], content: str, restarted: list[str]) -> None:
    given = {"files": [{**item, "content": content}], "services": [{"name": "a", "restart_for": [item["path"]]}]}
    module = Module(SYSTEMD, check_mode=True)
    assert module.run(host_state, **given)["services"] == restarted
    assert {command.split()[1] for command in module.commands} == {"show"}


@pytest.mark.parametrize(
    ("state", "code", "changed"),
    [("activating", 0, False), ("reloading", 0, False), ("active", 1, True), ("active", 2, None), ("failed", 2, True)],
)
def test_a_running_unit_is_restarted_if_its_check_ends_with_1(state: str, code: int, changed: bool | None) -> None:
    """Another code fails the task. A unit that does not run is started without it."""
    module = Module({"systemctl show": (0, shown(state), ""), "check": (code, "", "")})
    assert module.run(host_state, services=[{"name": "a", "check": "check"}]).get("changed") is changed


@pytest.mark.parametrize(("written", "told"), [(999, "check exited with 2: broken"), (1001, None)])
def test_a_unit_is_checked_only_if_no_file_restarts_it(item: dict[str, Any], written: int, told: str | None) -> None:
    os.utime(item["path"], (written, written))
    services = [{"name": "a", "check": "check", "restart_for": [item["path"]]}]
    assert Module({**SYSTEMD, "check": BROKEN}).run(host_state, services=services).get("msg") == told


@pytest.mark.parametrize("outdated", ["yes", "no"])
def test_one_outdated_unit_has_systemd_read_again(outdated: str) -> None:
    module = Module({"systemctl show": (0, shown() + shown(outdated=outdated), "")})
    module.run(host_state, services=[{"name": "a"}, {"name": "b"}])
    assert ("systemctl daemon-reload" in module.commands) is (outdated == "yes")


def test_each_missing_package_is_named() -> None:
    assert Module({"dpkg-query": (1, "b installed\n", "")}).run(host_state, packages=[*"abc"])["missing"] == ["a", "c"]
    removed = Module({"dpkg-query": (0, "a config-files\nb installed\nc half-installed\n", "")})
    assert removed.run(host_state, packages=[*"abc"])["missing"] == ["a", "c"]


def test_each_command_after_a_change_runs_once(item: dict[str, Any]) -> None:
    module = Module({})
    module.run(host_state, files=[{**item, "path": f"{item['path']}{at}", "then": it} for at, it in enumerate("aab")])
    assert module.commands == ["a", "b"]


def test_each_service_that_is_not_wanted_is_stopped() -> None:
    module = Module({"systemctl show": (0, shown() * 2, "")})
    assert module.run(host_state, services=[{"name": name, "started": False} for name in "ab"])["services"] == [*"ab"]


def test_systemd_is_asked_about_each_unit_of_the_files() -> None:
    module = Module({"systemctl show": (0, shown() * 2, "")}, check_mode=True)
    module.run(host_state, files=[{"path": f"/etc/systemd/system/{name}.timer", "state": "absent"} for name in "ab"])
    assert module.commands[0].endswith(" a.timer b.timer")
