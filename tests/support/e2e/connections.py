# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for the client's long-lived connections before and after a failover."""

from __future__ import annotations

import time

from lab.vpc.traffic import Traffic
from plugins.module_utils._traffic.protocol import recovery_timeout
from tests.support.e2e.pair_under_test import PairUnderTest

LIMIT = 60.0  # seconds; generous: figures are the benchmark's business
ALL = (22, 22)


def wait_until_replicated(pair: PairUnderTest, traffic: Traffic) -> None:
    traffic.wait_until_established(time.monotonic() + LIMIT)
    pair.wait_replicated()


def wait_until_recovered(traffic: Traffic, since: float) -> float:
    """Wait until probes get replies, and every long connection has had data. Return the time from which that counts.

    Only data after this call counts, because a switchover of an Elastic IP has no outage that would mark its end.
    """
    called = time.monotonic()
    flowing = traffic.wait_until_flowing(called + LIMIT, since=since)
    resumed = max(flowing, called)
    traffic.wait_for_flows(time.monotonic() + recovery_timeout(flowing - since), since=resumed)
    return resumed
