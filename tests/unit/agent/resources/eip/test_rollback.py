# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what each node does after a failed switchover."""

from __future__ import annotations

from subprocess import CompletedProcess
from unittest.mock import Mock

import pytest

from evernat.pacemaker import ocf
from evernat.resources.eip import agent, migrate, mirror, rollback
from evernat.util import process
from evernat.util.deadline import Deadline
from tests.support.node.eip_bench import PARAMETERS


@pytest.fixture
def call(log):
    given = {**PARAMETERS, "CRM_meta_migrate_source": "nat-b"}
    environ = {"OCF_RESOURCE_INSTANCE": "eip-nat-a", **{f"OCF_RESKEY_{name}": given[name] for name in given}}
    return ocf.Call("stop", environ, agent.AGENT.settings_of(environ), Deadline(60), log)


@pytest.mark.parametrize("code", [0, 1])
def test_the_stop_after_a_killed_switchover_refreshes_the_source_once(monkeypatch, call, code):
    run = Mock(side_effect=lambda command, seconds: CompletedProcess(command, code, "", ""))
    monkeypatch.setattr(process, "run", run)
    monkeypatch.setattr(migrate, "migrate_from", Mock(side_effect=ocf.Terminated))
    with pytest.raises(ocf.Terminated):
        agent.migrate_from(call)
    rollback.after_stop(call)
    rollback.after_stop(call)
    assert [" ".join(each.args[0]) for each in run.call_args_list] == [
        "attrd_updater --name wanted-nat-a --delete",
        "crm_resource --refresh --resource eip-nat-a --node nat-b",
    ]
    assert len(call.log.lines) == 2 * code


@pytest.mark.parametrize("was_stopped", [False, True])
def test_a_source_that_stays_active_stops_mirroring(monkeypatch, call, was_stopped):
    monkeypatch.setattr(mirror, "enable", Mock())
    monkeypatch.setattr(mirror, "disable", Mock())
    monkeypatch.setattr(migrate, "choose_server", Mock())
    monkeypatch.setattr(migrate, "attributes", Mock())
    agent.migrate_to(call)
    if was_stopped:
        rollback.after_stop(call)
    rollback.on_source(call)
    rollback.on_source(call)
    assert mirror.disable.call_count == (not was_stopped)
