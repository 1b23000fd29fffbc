# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a shutdown triggers a switchover and a restart of the unit does not."""

from __future__ import annotations

from collections.abc import Sequence
from subprocess import CompletedProcess
from typing import Any

import pytest

from evernat.lifecycle import handover
from tests.support.node.fixtures import Recorder


@pytest.mark.parametrize(
    ("state", "code", "level"), [("stopping", 0, "notice"), ("stopping", 1, "warning"), ("running", 0, "")]
)
def test_only_a_shutdown_moves_what_the_host_serves(
    state: str, code: int, level: str, monkeypatch: pytest.MonkeyPatch, log: Recorder
) -> None:
    moved: list[Any] = []

    def run(argv: Sequence[str], seconds: float) -> CompletedProcess[str]:
        if argv == ["systemctl", "is-system-running"]:
            return CompletedProcess(argv, 1, f"{state}\n", "")
        if argv[0] == "crm_node":
            return CompletedProcess(argv, 0, "nat-a\n", "")
        moved.append((*argv, seconds))
        return CompletedProcess(argv, code, "", "nat-b is not ready")

    monkeypatch.setattr(handover, "run", run)
    monkeypatch.setattr(handover, "Log", lambda *_unused: log)
    assert handover.main() == 0  # a shutdown goes on in any case
    assert moved == ([("/usr/local/bin/evernat", "move", "--from", "nat-a", 20.0)] if state == "stopping" else [])
    assert [line[0] for line in log.lines] == ([level] if level else [])
    assert code == 0 or "nat-b is not ready" in log.last()["reason"]
