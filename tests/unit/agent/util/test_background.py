# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test slow calls that run in a thread alongside the watcher's main loop."""

from __future__ import annotations

import itertools
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.state import findings
from evernat.util import background
from evernat.watcher import last_holder
from evernat.watcher.checks import forwarding, throttling, uplink
from evernat.watcher.partition import hold_off

HERE = [(True,)] * 5
PARTS = {
    "forwarding": (lambda now: forwarding.Forwarding("eni-1", Mock(), Mock(), Mock(), now), HERE),
    "holder": (lambda now: last_holder.HolderRecorder(Mock(), Mock(), now), [(True, False), (False, False)] * 2),
    "path": (lambda now: uplink.UplinkCheck(uplink.UplinkState(0), Mock(), Mock(), Mock(), now), HERE),
    "throttling": (lambda now: throttling.Throttling(Mock(), now), HERE),
    "unheard": (lambda now: hold_off.HoldOff(Mock(), Mock(), Mock(), Mock(), now, True), [(False, False)] * 5),
}


@pytest.mark.parametrize(("make", "rounds"), PARTS.values(), ids=PARTS)
def test_a_call_that_hangs_is_not_begun_again_and_keeps_no_daemon_from_ending(
    monkeypatch: pytest.MonkeyPatch, make: Any, rounds: list[Any]
) -> None:
    thread = Mock()
    monkeypatch.setattr(background, "threading", Mock(Thread=thread))
    monkeypatch.setattr(findings, "write", Mock())
    part = make(itertools.count(1000, 60).__next__)
    for seen in rounds:
        part.tick(*seen)
    assert [each.kwargs["daemon"] for each in thread.call_args_list] == [True]
