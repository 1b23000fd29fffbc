# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test user firewall rules loaded from Debian's standard configuration file, which starts with `flush ruleset`."""

from __future__ import annotations

import time

from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.problems import INSTALL
from tests.support.e2e.topologies import BOTH

pytestmark = BOTH

CHECK_DURING_RELOAD = """
evernat-around sh -c 'nft flush ruleset; echo flushed; sleep 2' | { read -r _ && evernat-router check; }
"""


def test_the_pairs_rules_are_there_whatever_is_done_to_nftables(pair: PairUnderTest) -> None:
    holder = pair.holder
    pair.run(holder, "sh", "-c", INSTALL, timeout=180)
    assert "flush ruleset" in pair.run(holder, "cat", "/etc/nftables.conf")
    with pair.moves() as moves, pair.traffic() as traffic:
        for verb in ("start", "reload", "restart", "stop"):
            # At once: a monitor puts them back within 5 s, and the connections would be reset by then.
            pair.run(holder, "sh", "-c", f"systemctl {verb} nftables && evernat-router check")
        loaded = time.monotonic()
        traffic.wait_for_flows(loaded + 30, since=loaded)
        record = traffic.stop()
    assert moves == []
    survived, made = record.survived(since=loaded)
    assert survived == made, record.died()


def test_a_check_waits_for_a_firewall_reload(pair):
    """A monitor that finds the rules flushed after its repair causes a failover."""
    pair.run(pair.holder, "sh", "-c", INSTALL, timeout=180)
    assert pair.run(pair.holder, "sh", "-c", CHECK_DURING_RELOAD) == ""
