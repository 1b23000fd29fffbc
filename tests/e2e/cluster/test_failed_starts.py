# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a failed start is retried immediately and that the retry preserves the connections.

`lab/bench starts` covers a failure at each step.
"""

from __future__ import annotations

import pytest

from lab.benchmark import starts
from lab.benchmark.runs import POWER_CUT, SWITCHOVER
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import ENI_ONLY

pytestmark = ENI_ONLY


@pytest.mark.parametrize(
    ("step", "times", "number", "fault", "here"),
    [("killed", 3, 1, POWER_CUT, True), ("killed", 1, 2, SWITCHOVER, False)],
)
def test_the_next_start_follows_at_once_and_every_connection_lives(
    pair: PairUnderTest, step: str, times: int, number: int, fault: str, here: bool
) -> None:
    """After three of them the host was left out for a minute; in a planned move the old one was, too."""
    made = starts.play(pair, step, times, number)
    assert made.error == ""
    assert (made.fault, made.here, made.failed_starts) == (fault, here, times)
    assert made.flows_survived == made.flows == 22
    assert made.outage_ms < made.failed_ms + 15000  # the benchmark has the figures
