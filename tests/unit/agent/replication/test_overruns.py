# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the path from conntrackd's overrun counter to the problem `crowded`."""

from __future__ import annotations

import contextlib
import time
from pathlib import Path
from unittest.mock import Mock

import pytest

from evernat.health import collector, troubles
from evernat.replication import conntrackd, follower, markers, overruns
from tests.support.node.recorded import seen

RUNTIME = "netlink stats:\n\tcatch event failed:\t\t 99\n\tnetlink overrun:\t\t {}\n\tflush kernel table:\t\t 98\n"
STATISTICS = "cache external:\ncurrent active connections: 1\nUDP traffic\n2 Pckts recv"


@pytest.fixture(autouse=True)
def _marker(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(markers, "OVERRUN_FILE", str(tmp_path / "overrun"))


@pytest.mark.parametrize(
    ("readings", "is_reported"),
    [
        ([3, 4], True),
        ([3, "busy", 4], True),
        ([3, 3], False),
        ([3, 0], False),
        ([3, 0, 1], True),
        ([3, "commit", 9, 9], False),
        ([3, "commit", 9, 10], True),
        ([3, "standby", 9], False),
    ],
    ids=str,
)
def test_only_overruns_by_client_traffic_are_recorded(readings: list[int | str], is_reported: bool) -> None:
    run = Mock()
    detector = overruns.Detector(run, 2)
    for number, reading in enumerate(readings):
        run.side_effect = [conntrackd.CommandTimeout() if reading == "busy" else RUNTIME.format(reading)]
        with markers.shared(markers.LOADER_LOCK.format(2)) if reading == "commit" else contextlib.nullcontext():
            detector.step(reading != "standby", number * overruns.INTERVAL)
    assert overruns.is_recent(100.0) is is_reported


@pytest.mark.parametrize(("here", "age", "kinds"), [(True, 300, ["crowded"]), (True, 301, []), (False, 1, [])])
def test_the_active_node_warns_for_five_minutes(
    monkeypatch: pytest.MonkeyPatch, here: bool, age: int, kinds: list[str]
) -> None:
    clock = Mock(return_value=0.0)

    def wait(seconds: float) -> None:
        clock.return_value += seconds
        if clock() > 15:
            raise InterruptedError

    thread = follower.Follower(Mock(side_effect=map(RUNTIME.format, (3, 4))), lambda: None, clock)
    thread.observe(True, False)
    monkeypatch.setattr(thread._changed, "wait", wait)
    with pytest.raises(InterruptedError):
        thread._follow()

    monkeypatch.setattr(time, "monotonic", lambda: 11.0 + age)
    found = seen()
    found.here = here
    outputs = {"replication": (0, STATISTICS), "queues": (0, ""), "runtime": (0, RUNTIME.format(4))}
    collector._read_replication(found, outputs)
    assert found.overruns == 4
    assert [each.kind for each in troubles.find_all([found]) if "conntrackd" in each.text] == kinds
