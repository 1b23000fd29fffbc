# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test queries to the router command. resources/test_repair.py covers its check and repair."""

from __future__ import annotations

import os
from pathlib import Path
from unittest.mock import Mock

import pytest

from evernat.kernel import data_path, netlink
from evernat.kernel.data_path import CheckState, DataPath
from evernat.util import process
from evernat.util.deadline import Deadline


def test_a_command_without_the_subcommand_returns_nothing(tmp_path: Path) -> None:
    command = tmp_path / "router"
    command.write_text('#!/bin/sh\necho one; echo "$1"; [ "$1" = clients ]\n')
    command.chmod(0o755)
    assert [DataPath(str(command), "eni-1").query(verb) for verb in ("clients", "new")] == [["one", "clients"], []]
    assert DataPath(None, "eni-1").query("clients") == []


@pytest.mark.parametrize(("left", "seconds"), [(60.0, data_path.APPLY_SECONDS), (2.0, 2.0)])
def test_a_repair_ends_by_the_deadline(monkeypatch: pytest.MonkeyPatch, left: float, seconds: float) -> None:
    run = Mock(return_value=Mock(returncode=0))
    monkeypatch.setattr(process, "run", run)
    DataPath("router", "eni-1").apply(Deadline(left, lambda: 0.0))
    run.assert_called_once_with(["router", "apply"], seconds)


def test_repairs_count_for_a_quarter_of_an_hour_or_until_they_were_seen(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(data_path, "time", Mock(monotonic=lambda: 1000.0))
    path = DataPath("router", "eni-1")
    path.save_state(CheckState("", [99, 100, 500, 1000]))
    assert (path.load_state().repairs, len(path.repair_warnings())) == ([100, 500, 1000], 1)
    path.forget_repairs()
    assert path.repair_warnings() == []


@pytest.mark.parametrize("name", ["forwarding", "rp_filter", "send_redirects"])
def test_a_links_switch_that_is_changed_is_noticed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, name: str) -> None:
    monkeypatch.setattr(data_path, "IPV4_SYSCTL_DIR", str(tmp_path))
    monkeypatch.setattr(netlink, "ruleset_generation", lambda: 1)
    switch = tmp_path / "conf" / "ens6" / name
    switch.parent.mkdir(parents=True)
    switch.write_text("0\n")
    assert f"{switch} 0" in data_path.fingerprint().splitlines()


def test_a_fingerprint_is_of_one_namespace_and_needs_no_tracking(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(data_path, "CONNTRACK_SYSCTL_DIR", str(tmp_path / "missing"))
    monkeypatch.setattr(netlink, "ruleset_generation", lambda: 1)
    assert f"net {os.stat('/proc/self/ns/net').st_ino}" in data_path.fingerprint().splitlines()
