# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that an action that keeps failing does not flood the notifications."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from evernat.events import alert, rate_limit, spool


@pytest.fixture
def node(monkeypatch, tmp_path):
    state = SimpleNamespace(now=1000.0, journal=[], sent=[])
    monkeypatch.setattr(spool, "FALLBACK_DIR", str(tmp_path))
    monkeypatch.setattr(spool, "enqueue_for_all", lambda event, settings: state.sent.append(event["text"]))
    monkeypatch.setattr(alert, "to_journal", state.journal.append)
    monkeypatch.setattr(rate_limit, "time", SimpleNamespace(monotonic=lambda: state.now))
    return state


def report(task, resource="eni", code="1"):
    fields = {"kind": "resource", "node": "nat-a", "rsc": resource, "task": task, "rc": code}
    alert.handle_alert({f"CRM_alert_{name}": value for name, value in fields.items()})


def test_a_failure_is_sent_three_times_an_hour_and_always_logged(node):
    for _minute in range(60):
        report("stop")
        node.now += 60
    assert (len(node.sent), len(node.journal)) == (3, 60)
    report("stop")
    assert len(node.sent) == 4


def test_other_failures_and_failovers_are_still_sent(node):
    for _attempt in range(5):
        report("stop")
        report("start", code="0")
    report("start")
    report("stop", "watch")
    assert len(node.sent) == 3 + 5 + 2


def test_a_failure_is_sent_if_it_cannot_be_counted(node, monkeypatch):
    monkeypatch.setattr(spool, "FALLBACK_DIR", "/nonexistent")
    report("stop")
    assert len(node.sent) == 1
