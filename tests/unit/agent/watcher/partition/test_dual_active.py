# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that two active nodes mirror client packets until one of them stops."""

from __future__ import annotations

import threading

import pytest

from evernat.watcher.partition.dual_active import DualActive

ROUND = 0.1


class Host:
    def __init__(self) -> None:
        self.now = 100.0
        self.done: list[bool] = []
        self.told: list[str] = []
        self.problem = ""
        self.sharing = DualActive(self.share, self.log, lambda: self.now)  # type: ignore[arg-type]

    def log(self, level: str, **values: str) -> None:
        self.told.append(values["reason"])

    def share(self, begins: bool) -> str:
        self.done.append(begins)
        return self.problem

    def see(self, here: bool, answers: bool, seconds: float = ROUND) -> None:
        for _round in range(round(seconds / ROUND)):
            self.sharing.tick(here, answers)
            if self.sharing._background.thread is not None:
                self.sharing._background.thread.join()
            self.now += ROUND


@pytest.fixture
def host() -> Host:
    return Host()


def test_one_that_serves_alone_shares_nothing(host: Host) -> None:
    host.see(True, False, 5)
    host.see(False, True, 5)
    assert host.done == []


def test_both_serve_until_the_other_has_stopped(host: Host) -> None:
    host.see(True, True)
    assert host.done == [True]
    host.see(True, False, 0.8)  # some probes were lost
    host.see(True, True)
    assert host.done == [True]
    host.see(True, False, 2)
    assert host.done == [True, False]


def test_it_ends_once_this_host_has_stopped(host: Host) -> None:
    """Its stop ends it, too, but may have come while it began."""
    host.see(True, True)
    host.see(False, True, 2)
    assert host.done == [True, False]


def test_nothing_is_shared_with_a_host_that_served_only_before(host: Host) -> None:
    host.see(False, True)
    host.see(True, False, 2)
    assert host.done == []


def test_an_error_is_logged_once(host: Host) -> None:
    host.problem = "no table"
    host.see(True, True, 5)
    assert host.told == ["no table"]
    host.see(True, False, 2)
    assert host.told == ["no table"] * 2, "and so is what went wrong at the end"


def test_the_end_waits_for_a_beginning_that_still_runs(host: Host) -> None:
    may_end = threading.Event()
    host.sharing._share = lambda begins: host.share(begins) if not begins or may_end.wait(30) else ""
    host.sharing.tick(True, True)
    first = host.sharing._background.thread
    host.sharing.tick(False, True)
    assert host.sharing._background.thread is first
    may_end.set()
    host.see(False, True, 1)
    assert host.done == [True, False]
