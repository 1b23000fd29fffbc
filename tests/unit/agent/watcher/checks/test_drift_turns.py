# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the drift checks of a node's egress IPs take turns."""

from __future__ import annotations

import threading
from unittest.mock import Mock

import pytest

from evernat.watcher.checks import drift
from evernat.watcher.checks.drift_scan import Outcome

TIMEOUT = 60.0


class SlowScan:
    """The standby's scan for one egress IP. It is due at once, and lasts until `may_end` is set."""

    def __init__(self, service_id):
        self.has_begun, self.may_end = threading.Event(), threading.Event()
        now = Mock(return_value=0.0)
        check = drift.DriftCheck(service_id, 10, Mock(), self._scan, Mock(), now)
        check.tick(False)
        now.return_value = 10.0
        check.tick(False)

    def _scan(self):
        self.has_begun.set()
        self.may_end.wait(2 * TIMEOUT)
        return Outcome([])


@pytest.fixture
def first():
    scan = SlowScan("eipalloc-1")
    assert scan.has_begun.wait(TIMEOUT)
    yield scan
    scan.may_end.set()


def test_a_scan_waits_for_the_one_in_progress(first, monkeypatch):
    monkeypatch.setattr(drift, "MAX_TURN_WAIT_SECONDS", 2 * TIMEOUT)  # independent of the machine's load
    second = SlowScan("eipalloc-2")
    second.may_end.set()
    assert not second.has_begun.wait(0.3)
    first.may_end.set()
    assert second.has_begun.wait(TIMEOUT)


def test_a_scan_that_hangs_does_not_prevent_the_others(first):
    second = SlowScan("eipalloc-2")
    second.may_end.set()
    assert second.has_begun.wait(TIMEOUT)
