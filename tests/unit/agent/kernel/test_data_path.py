# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Questions to the data path's command. Its check and its repair are in service/test_repair.py."""

from __future__ import annotations

from pathlib import Path

import pytest

from kernel import data_path, netlink
from kernel.data_path import DataPath


def test_a_command_that_does_not_know_a_question_tells_nothing(tmp_path: Path) -> None:
    command = tmp_path / "router"
    command.write_text('#!/bin/sh\necho one; echo "$1"; [ "$1" = clients ]\n')
    command.chmod(0o755)
    assert [DataPath(str(command), "eni-1").tell(verb) for verb in ("clients", "new")] == [["one", "clients"], []]
    assert DataPath(None, "eni-1").tell("clients") == []


@pytest.mark.parametrize("name", ["forwarding", "rp_filter", "send_redirects"])
def test_a_links_switch_that_is_changed_is_noticed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, name: str) -> None:
    monkeypatch.setattr(data_path, "IPV4", str(tmp_path))
    monkeypatch.setattr(netlink, "ruleset_generation", lambda: 1)
    switch = tmp_path / "conf" / "ens6" / name
    switch.parent.mkdir(parents=True)
    switch.write_text("0\n")
    assert f"{switch} 0" in data_path.fingerprint().splitlines()
