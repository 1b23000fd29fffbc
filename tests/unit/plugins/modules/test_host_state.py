# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the module host_state finds, compares and writes, each part by itself."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.evernat.aws.plugins.modules import host_state
from ansible_collections.evernat.aws.plugins.modules.host_state import State, Unit, present_state, put, verbs

RUNNING = Unit(runs=True, is_enabled=True, is_outdated=False, since=1000.0)
STOPPED = Unit(runs=False, is_enabled=False, is_outdated=False, since=0.0)


@pytest.fixture
def access(tmp_path: Path) -> str:
    """Owner and group of what this process makes."""
    return present_state(str(tmp_path)).access.split()[0]


def test_what_was_put_is_found(tmp_path: Path, access: str) -> None:
    for name, state in (
        ("new/folder", State("directory", access=f"{access} 0750")),
        ("new/file", State("file", "a\r\nö\udcff\n", f"{access} 0640")),
        ("new/file", State("file", "b", f"{access} 0600")),
        ("new/file", State()),
        ("new", State()),
    ):
        path = str(tmp_path / name)
        put(path, state)
        assert present_state(path) == state
    assert list(tmp_path.iterdir()) == []


def test_folders_above_are_open_whatever_the_umask_is(tmp_path: Path, access: str) -> None:
    before = os.umask(0o077)
    try:
        put(str(tmp_path / "a/b/file"), State("file", "", f"{access} 0644"))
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
    put(str(tmp_path / "to-file"), State("file", "ours", f"{access} 0644"))
    assert (tmp_path / "file").read_text() == "theirs"
    assert (tmp_path / "to-file").read_text() == "ours"


def test_what_cannot_be_written_leaves_nothing_behind(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("old")
    with pytest.raises(LookupError):
        put(str(tmp_path / "file"), State("file", "new", "nobody-of-that-name:root 0644"))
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
def test_systemctl_is_told_what_is_missing_alone(unit: Unit, started: bool, newest: float, told: list[str]) -> None:
    assert verbs(unit, started, newest) == told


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
    found = host_state.UNIT.fullmatch(f"/etc/systemd/system/{path}")
    assert (found[1] if found else None) == unit
