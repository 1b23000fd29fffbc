# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the `upgrade` playbook: both nodes reboot, and all connections survive."""

from __future__ import annotations

import json
import time

import pytest

from lab.hosts.image import MIRROR
from lab.topologies import ENI
from tests.support.e2e import unattended
from tests.support.e2e.connections import ALL, wait_until_recovered, wait_until_replicated
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH
from tests.support.terraform.cluster import Clients


@pytest.mark.ci
@BOTH
def test_both_nodes_reboot_under_traffic(pair: PairUnderTest) -> None:
    holder, standby = pair.holder, pair.standby
    boots = {instance: pair.boot_id(instance) for instance in pair.lab.pair()}
    with pair.moves() as moves, pair.traffic() as traffic:
        wait_until_replicated(pair, traffic)
        began = time.monotonic()
        pair.playbook("upgrade", "-e", "cluster_boot=always")
        flowing = wait_until_recovered(traffic, began)
        record = traffic.stop()
    if pair.topology == ENI:
        assert moves == [standby]
    else:
        assert moves == [standby, holder]  # the playbook ends with a failback
        assert record.lost == 0, f"{record.lost} of {record.sent} packets were lost"
    assert all(pair.boot_id(instance) != boot for instance, boot in boots.items())
    assert record.survived(since=flowing) == ALL, record.died()


@pytest.mark.topologies(ENI)
def test_a_maintenance_window_costs_a_floating_eni_one_switchover(pair: PairUnderTest) -> None:
    standby, boots, began = pair.standby, unattended.boots(pair), time.time()
    window = {"cluster_maintenance_window": unattended.window(starts_in=0), "cluster_boot": "always"}
    with pair.moves() as moves, Clients(pair.lab) as clients:
        clients.add("client")
        pair.playbook("site", "-e", json.dumps(window))
        run = unattended.wait_for_run(pair, standby, after=began - 120)
        [record] = clients.stop().values()
    pair.playbook("site")
    assert (run["result"], moves, record.died(), len(record.outages)) == ("succeeded", [standby], [], 1), run
    assert all(pair.boot_id(instance) != boot for instance, boot in boots.items())
    assert unattended.status(pair, standby)["patching"] is None


def test_nothing_moves_where_nothing_is_to_be_upgraded(pair: PairUnderTest) -> None:
    with pair.moves() as moves:
        run = pair.playbook("upgrade")
    assert moves == []
    assert run.output.count("has nothing to upgrade") == 2


def test_an_unfinished_node_is_repaired_first_despite_a_dead_source(pair: PairUnderTest) -> None:
    holder, standby = pair.holder, pair.standby
    unattended.offer(pair, "nftables", "a", "[ ! -e /run/fail-postinst ] || exit 1")
    break_it = f"rm -r /{MIRROR}/backports; touch /run/fail-postinst; apt-get -q update; apt-get -qy install nftables"
    pair.run(holder, "sh", "-c", f"cp -r /{MIRROR}/backports /var/tmp; {break_it}", check=False, timeout=180)
    try:
        run = pair.playbook("upgrade", check=False)
        assert "could not finish the installation of nftables" in " ".join(run.output.split())
        assert (run.rc, unattended.has_update(pair, standby, "a", "nftables")) == (2, False)
        pair.run(holder, "rm", "/run/fail-postinst")
        assert "An apt source has failed" in pair.playbook("upgrade").output
    finally:
        pair.run(holder, "mv", "/var/tmp/backports", f"/{MIRROR}")
    for instance in (holder, standby):
        assert unattended.has_update(pair, instance, "a", "nftables")
        assert pair.run(instance, "dpkg", "--audit") == ""
