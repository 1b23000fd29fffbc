# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the path check reads its peer's attributes."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from evernat.pacemaker.names import Service
from evernat.util.deadline import Deadline
from evernat.util.lock import Lock, MonitorLock
from evernat.watcher.checks import uplink_node
from evernat.watcher.settings import Settings

SETTINGS = Settings({"attribute": "barred-nat-b", "peer_ip": "10.0.1.101", "elastic_ip": "eipalloc-1"})
NODE = uplink_node.UplinkNode("nat-a", Service("nat-b"), SETTINGS)
OWN = 'name="x" host="nat-a" value="1"\n'


@pytest.mark.parametrize(
    ("succeeded", "peer", "value"),
    [(True, "1", 1), (True, "0", 0), (True, "10", 10), (True, "", None), (False, "1", None)],
)
def test_only_the_peer_counts(monkeypatch: pytest.MonkeyPatch, succeeded: bool, peer: str, value: int | None) -> None:
    attrd = Mock(return_value=(succeeded, f'{OWN}name="x" host="nat-b" value="{peer}"'))
    monkeypatch.setattr(uplink_node, "attrd", attrd)
    assert (NODE.peer_state(), NODE.has_standby()) == (value, value == 1)
    asked = [" ".join(each.args[0]) for each in attrd.call_args_list]
    assert asked == ["--name path-nat-b --query --all", "--name barred-nat-b --query --all"]
    assert (NODE.has_peer_failed(), attrd.call_args.args[0][1]) == (value == 1, "path-failed-nat-b")
    with Lock("eipalloc-1", Deadline(1), "start"):
        assert not NODE.has_standby()


def test_a_monitor_that_hangs_in_a_repair_prevents_no_failover(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(uplink_node, "attrd", Mock(return_value=(True, 'name="x" host="nat-b" value="1"')))
    with MonitorLock("eipalloc-1") as is_locked:
        assert is_locked
        assert NODE.has_standby()
        with Lock("eipalloc-1", Deadline(0), "start") as starts, MonitorLock("eipalloc-1") as repairs:
            assert not starts
            assert not repairs
