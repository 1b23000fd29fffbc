# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which attachment may be ended while the interface's address answers."""

from __future__ import annotations

import pytest
from ansible_collections.evernat.aws.tests.unit.virtual_time import VirtualClock

from module_utils._eni_plan import Attachment
from service.guard import HolderGuard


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
    assert guard(Attachment("eni-attach-1", "i-other", 1, "attached")) == "it answers on the interface's address"
    assert clock.now() == 1002.0
