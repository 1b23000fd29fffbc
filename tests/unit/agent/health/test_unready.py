# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the reports of a standby that cannot take over: an unfit ENI, a failed stop, and a full /run."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.cli import move_plan
from evernat.health import collector, troubles
from evernat.pacemaker import commands
from tests.support.node.fake_host import Host
from tests.support.node.recorded import MONITOR, seen, seen_in_zones

REASON = "eni-2 has its source/destination check on"
FAILED_STOP = '<failures><failure op_key="eni_stop_0" node="nat-b" exitcode="1" exitreason="no link"/></failures>'


@pytest.mark.parametrize("node", ["nat-a", "nat-b"])
def test_either_node_reports_an_unfit_standby_and_refuses_to_move(node: str) -> None:
    state: Any = seen_in_zones(node)[0]
    if node == "nat-b":
        state.unfit = [REASON]
    else:
        state.cluster.hosts["nat-b"].monitor_message = f"unready: {REASON}"
    (problem,) = troubles.find(state)
    assert (problem.kind, problem.level, problem.host) == ("unready", "warning", "nat-b")
    for is_drain in (False, True):
        (blocker,) = move_plan.find_blockers(move_plan.Move(state, "nat-a", "nat-b"), is_drain)
        assert blocker.startswith(f"nat-b could not carry client traffic: {REASON}. Fix: run ansible-playbook")


@pytest.mark.parametrize("is_forwarding", [True, False])
def test_a_failed_stop_is_not_maintenance_mode(is_forwarding: bool) -> None:
    monitor = MONITOR.replace('managed="true" failed="false"', 'managed="false" failed="true"', 1)
    state = seen(monitor=monitor.replace("<bans>", f"{FAILED_STOP}<bans>"))
    state.here = is_forwarding
    found = troubles.find(state)
    assert [each.kind for each in found] == (["failed"] if is_forwarding else ["unserved", "failed"])
    assert all("could not stop the floating ENI on nat-b: no link" in each.text for each in found)


def test_an_unmanaged_resource_has_its_own_fix() -> None:
    (problem,) = troubles.find(seen(monitor=MONITOR.replace('managed="true"', 'managed="false"', 1)))
    assert (problem.kind, problem.message) == ("maintenance", "Pacemaker does not manage the floating ENI")
    assert problem.remedy.endswith("crm_resource --resource eni --meta --delete-parameter is-managed")


@pytest.mark.parametrize(("blocks", "inodes", "is_full"), [(0, 9, True), (9000, 0, True), (9000, 9, False)])
def test_a_full_run_directory_is_named(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, blocks: int, inodes: int, is_full: bool
) -> None:
    Host(monkeypatch, tmp_path).outputs[" ".join(commands.SIMULATE_COMMAND)] = (1, "")
    monkeypatch.setattr(os, "statvfs", lambda path: Mock(f_bavail=blocks, f_frsize=4096, f_files=99, f_favail=inodes))
    (blocker,) = move_plan.find_blockers(move_plan.Move(collector.take(True)[0], "nat-a", "nat-b"))
    assert ("/run is full on nat-a" in blocker, "Pacemaker" in blocker) == (is_full, not is_full)
