# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the names of a service's Pacemaker resources and attributes."""

from __future__ import annotations

from evernat.pacemaker.names import Service


def test_the_names_that_a_running_pair_has_in_its_cib() -> None:
    told = [(each.resource, each.watcher, each.forget, each.overlaps) for each in (Service(), Service("nat-a"))]
    assert told == [("eni", "watch", "--cleanup", False), ("eip-nat-a", "watch-nat-a", "--refresh", True)]
