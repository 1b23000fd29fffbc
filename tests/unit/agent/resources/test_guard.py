# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which attachments may be detached while the floating ENI's address answers pings."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.eni_plan import Attachment
from evernat.kernel import icmp, netconfig
from evernat.resources import guard as resources_guard
from evernat.resources.guard import HolderGuard
from tests.support.virtual_time import VirtualClock


@pytest.mark.parametrize(
    ("holder", "status", "is_dead", "may"),
    [("i-other", "detaching", False, False), ("i-other", "attached", True, True), ("i-own", "attached", False, True)],
)
def test_an_answer_protects_the_other_host_unless_it_was_fenced(
    holder: str, status: str, is_dead: bool, may: bool
) -> None:
    guard = HolderGuard("i-own", 10.0, lambda: True, lambda attachment: 60.0, is_dead, VirtualClock(), 2000.0)
    assert (guard(Attachment("eni-attach-1", holder, 1, status)) is True) is may


def test_the_holder_is_asked_each_second_of_the_holddown() -> None:
    clock = VirtualClock()
    guard = HolderGuard("i-own", 10.0, lambda: clock.now() > 1001.5, lambda attachment: 0.0, False, clock, 2000.0)
    assert (
        guard(Attachment("eni-attach-1", "i-other", 1, "attached")) == "that node answers probes on the ENI's address"
    )
    assert clock.now() == 1002.0


@pytest.mark.parametrize(("status", "may"), [("attached", False), ("detaching", True)])
def test_a_holder_that_is_back_keeps_it_unless_ec2_has_begun_the_detach(status: str, may: bool) -> None:
    """The first detach may have been throttled."""
    answers = [True, False]
    guard = HolderGuard("i-own", 10.0, answers.pop, lambda attachment: 60.0, False, VirtualClock(), 2000.0)
    assert guard(Attachment("eni-attach-1", "i-other", 1, "attached")) is True
    assert (guard(Attachment("eni-attach-1", "i-other", 1, status)) is True) is may


@pytest.mark.parametrize(("source", "answers"), [("primary", True), (None, False), (OSError(), False)])
def test_the_other_host_is_asked_from_this_ones_primary_interface(
    monkeypatch: pytest.MonkeyPatch, settings: Any, source: Any, answers: bool
) -> None:
    """Where that cannot be done nobody answers, and the start goes on."""
    ping = Mock(return_value=True)
    monkeypatch.setattr(netconfig, "read_primary", Mock(side_effect=[source]))
    monkeypatch.setattr(icmp, "answers", ping)
    assert resources_guard.answers(settings) is answers
    netconfig.read_primary.assert_called_once_with(settings.mac_address)
    assert [each.args[:2] for each in ping.call_args_list] == [("primary", "10.0.1.100")] * answers
