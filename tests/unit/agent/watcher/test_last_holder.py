# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the node that last took over a service is recorded in the cluster configuration."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest

from evernat.pacemaker import commands
from evernat.util.deadline import Deadline
from evernat.watcher.last_holder import RETRY_SECONDS, HolderRecorder
from evernat.watcher.last_holder import write as write_holder
from tests.support.node.fixtures import Recorder


class Written:
    """A holder whose name is written at once, and the time."""

    def __init__(self, log: Recorder) -> None:
        self.time = 100.0
        self.problems: list[str] = []
        self.count = 0
        self.holder = HolderRecorder(self.write, log, lambda: self.time)  # type: ignore[arg-type]

    def write(self, replaces: bool) -> str:
        self.count += replaces
        return self.problems.pop(0) if self.problems else ""

    def after(self, seconds: float, here: bool, answers: bool = False) -> int:
        """How often it was written in that time."""
        before = self.count
        for _unused in range(round(seconds * 10)):
            self.time += 0.1
            self.holder.tick(here, answers)
            thread = self.holder._background.thread
            if thread is not None:
                thread.join()
        return self.count - before


def test_the_host_that_takes_a_service_is_written_down(log: Recorder) -> None:
    written = Written(log)
    assert written.after(60, here=False) == 0
    assert written.after(60, here=True) == 1
    assert [written.after(10, here=False), written.after(10, here=True, answers=True)] == [0, 1]


def test_a_node_that_paused_does_not_record_itself_as_the_holder(log: Recorder) -> None:
    """Nor does a watcher that has just been started there."""
    written = Written(log)
    assert written.after(60, here=True) == 0
    assert written.after(5, here=True, answers=True) == 0  # another one has it by now
    assert written.after(60, here=False, answers=True) == 0


def test_a_watcher_that_starts_where_the_service_is_writes_only_what_is_missing(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The host may just have stood still, and its watcher been replaced for that."""
    known: dict[str, str] = {}

    def end(argv: Any, deadline: Deadline) -> tuple[int, str]:
        *program, name = argv[:5]
        assert isinstance(deadline, Deadline)
        assert program == ["crm_attribute", "--type", "rsc_defaults", "--name"]
        if argv[-1] == "--query":
            return (0, "") if name in known else (6, "")
        assert argv[-2] == "--update"
        known[name] = argv[-1]
        return 0, ""

    monkeypatch.setattr(commands, "begin", lambda argv: argv)
    monkeypatch.setattr(commands, "end", end)
    for host_name, replaces in (("nat-a", False), ("nat-b", False)):
        assert write_holder("holder", host_name, replaces) == ""
        assert known == {"holder": "nat-a"}
    write_holder("holder", "nat-b", True)
    assert known == {"holder": "nat-b"}


def test_a_planned_move_that_fails_leaves_the_old_host_written_down(log: Recorder) -> None:
    written = Written(log)
    assert written.after(5, here=True) == written.after(5, here=True, answers=True) == 0
    assert written.after(2.5, here=True) == 0  # some probes were lost
    assert [written.after(1, here=True), written.after(60, here=True)] == [1, 0]


def test_a_rejected_name_is_written_again_and_logged_once(log: Recorder) -> None:
    written = Written(log)
    written.problems = ["no DC"] * 3
    written.after(1, here=False)
    assert written.after(RETRY_SECONDS, here=True) == 1
    assert written.after(10 * RETRY_SECONDS, here=True) == 3
    assert [fields["reason"] for _unused, fields in log.lines] == ["no DC"]


def test_a_watcher_that_starts_where_the_service_is_replaces_no_name(log: Recorder) -> None:
    write = Mock(return_value="")
    holder = HolderRecorder(write, log)
    holder.tick(True, False)
    holder._background.thread.join()
    write.assert_called_once_with(False)


def test_a_host_that_has_lost_the_service_does_not_write_its_name_late(log: Recorder) -> None:
    written = Written(log)
    written.problems = ["no DC"]
    written.after(1, here=False)
    assert [written.after(0.5, here=True), written.after(60, here=False)] == [1, 0]


def test_a_write_that_pacemaker_refuses_reports_the_reason(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(commands, "begin", lambda argv: argv)
    monkeypatch.setattr(commands, "end", lambda argv, deadline: (102, "not connected\n"))
    assert write_holder("holder", "nat-a", False) == "crm_attribute exited with code 102: not connected"
