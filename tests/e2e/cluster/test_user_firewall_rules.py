# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test user firewall rules loaded from Debian's standard configuration file, which starts with `flush ruleset`."""

from __future__ import annotations

import json
import time

from lab.cluster import wait_for
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.problems import INSTALL
from tests.support.e2e.topologies import BOTH, ENI_ONLY

CHECK_DURING_RELOAD = """
evernat-around sh -c 'nft flush ruleset; echo flushed; sleep 2' | { read -r _ && evernat-router check; }
"""
BURST = "for each in $(seq 130); do iptables -A FORWARD -d 192.0.2.$each -p tcp --dport 25 -j DROP; sleep 0.15; done"
REMOVE_BURST = "for each in $(seq 130); do iptables -D FORWARD -d 192.0.2.$each -p tcp --dport 25 -j DROP; done"


@ENI_ONLY
def test_a_burst_of_rules_applies_without_a_failover_or_a_warning(pair: PairUnderTest) -> None:
    holder = pair.holder
    try:
        with pair.moves() as moves, pair.traffic() as traffic:
            began = pair.run(holder, "date", "+%s").strip()
            pair.run(holder, "sh", "-c", BURST, timeout=180)

            def last_rule() -> str:
                return pair.run(holder, "iptables", "-S", "FORWARD").splitlines()[-1]

            wait_for("the next monitor", lambda: last_rule() == "-A FORWARD -j evernat-accept", 30, last_rule)
            status = json.loads(pair.run(holder, "evernat", "status", "--json", check=False))
            record = traffic.stop()
        journal = pair.run(holder, "journalctl", "--since", f"@{began}", "--output", "cat")
    finally:
        pair.run(holder, "sh", "-c", REMOVE_BURST, timeout=180)
    assert (moves, record.lost, status["troubles"]) == ([], 0, [])
    assert "corrected=" in journal
    assert [line for line in journal.splitlines() if "repaired=" in line or "Unexpected result" in line] == []


@BOTH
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


@BOTH
def test_a_check_waits_for_a_firewall_reload(pair):
    """A monitor that finds the rules flushed after its repair causes a failover."""
    pair.run(pair.holder, "sh", "-c", INSTALL, timeout=180)
    assert pair.run(pair.holder, "sh", "-c", CHECK_DURING_RELOAD) == ""
