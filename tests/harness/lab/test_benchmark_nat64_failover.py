# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the targets of the NAT64 failover benchmark."""

from __future__ import annotations

import pytest

from lab.benchmark.nat64_failover import IPV4, NAT64, Run, evaluate
from lab.benchmark.runs import POWER_CUT, SWITCHOVER
from lab.services import Seen


@pytest.mark.parametrize(
    ("fault", "downtime", "survived", "failure"),
    [
        (POWER_CUT, 3500, 100, None),
        (POWER_CUT, 3501, 100, "NAT64 adds 501 ms"),
        (SWITCHOVER, 3501, 100, None),
        (SWITCHOVER, 3000, 99, "lost a connection"),
    ],
)
def test_targets(fault: str, downtime: int, survived: int, failure: str | None) -> None:
    measured = [(IPV4, 3000, 100), (NAT64, 2000, 100), (NAT64, downtime, survived), (NAT64, 9000, 100)]
    runs = [Run("eni", fault, family, Seen(ms, alive, 100, ("198.51.100.7",), 0)) for family, ms, alive in measured]
    assert [str(failure) in text for text in evaluate(runs)["failures"]] == ([True] if failure else [])
