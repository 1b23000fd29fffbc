# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test external patching of all nodes at once, as by Systems Manager, a cron job or Ansible's apt module."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from tests.support.e2e.pair_under_test import PairUnderTest

# What their upgrade ends with: the packages' own scripts restart the services.
UPGRADED = ("dpkg-reconfigure", "--frontend", "noninteractive", "corosync", "pacemaker", "conntrackd")
WAITING = ("evernat", "policy", "waiting")


def test_a_patch_run_moves_nothing_and_the_restarts_wait_for_the_playbook(pair: PairUnderTest) -> None:
    holder, standby = pair.holder, pair.standby
    with pair.moves() as moves, pair.traffic() as traffic, ThreadPoolExecutor() as pool:
        list(pool.map(lambda host: pair.run(host, *UPGRADED, timeout=300), (holder, standby)))
        pair.wait_sound()
        record = traffic.stop()
    assert moves == []
    assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"
    assert pair.run(holder, *WAITING).split() == ["corosync.service", "pacemaker.service", "conntrackd.service"]
    assert pair.run(standby, *WAITING) == ""

    pair.playbook("upgrade")
    assert pair.run(holder, *WAITING) == ""
