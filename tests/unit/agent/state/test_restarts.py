# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the list of units that need a restart. lifecycle/test_policy_rc.py covers how they are recorded."""

from __future__ import annotations

from pathlib import Path

import pytest

from evernat.state import restarts


def test_a_unit_waits_while_its_noted_process_runs(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(restarts, "RESTARTS_FILE", str(tmp_path / "restarts"))
    monkeypatch.setattr(restarts, "_name_of", {"7": "conntrackd", "8": "corosync", "9": "sshd"}.get)
    assert restarts.waiting() == []
    for unit, process in (("conntrackd-2", "7"), ("corosync", "8"), ("pacemaker", "9"), ("ssh", "9"), ("half", "")):
        restarts.record(f"{unit}.service", process)
    assert restarts.waiting() == ["conntrackd-2.service", "corosync.service"]
