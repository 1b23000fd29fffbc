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

# Stands for a slow installation, which lasts until the unit is stopped.
HOLD_LOCK = (
    "import fcntl, time; f = open('/var/lib/dpkg/lock-frontend', 'w'); fcntl.lockf(f, fcntl.LOCK_EX); time.sleep(90)"
)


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


@pytest.mark.parametrize(
    ("boot", "refusal"), [("always", "was not rebooted"), ("never", "has not restarted its services")]
)
def test_a_standby_that_has_taken_over_is_restarted_only_by_the_next_run(
    pair: PairUnderTest, boot: str, refusal: str
) -> None:
    active, standby = pair.holder, pair.standby
    main_pid = ("systemctl", "show", "--property=MainPID", "--value", "corosync.service")

    def running() -> tuple[str, str]:
        return pair.boot_id(standby), pair.run(standby, *main_pid).strip()

    before = running()
    pair.run(standby, "sh", "-c", f"echo corosync.service {before[1]} >/run/evernat-restarts")
    steps = []

    def on_line(line: str) -> None:
        if "Check that other nodes carry all client traffic" in line and not steps:
            steps.append("locked")
            pair.run(standby, "systemd-run", "--unit=slow-installation", "python3", "-c", HOLD_LOCK)
        elif "Upgrade Debian's packages" in line and steps == ["locked"]:
            steps.append("failed")
            pair.lab.power_cut(active)
            pair.run(standby, "systemctl", "stop", "slow-installation")

    try:
        run = pair.playbook("upgrade", "-e", f"cluster_boot={boot}", check=False, on_line=on_line)
        assert steps == ["locked", "failed"]
        assert running() == before
        assert f"This node {refusal}, because it is active" in " ".join(run.output.split())
        pair.wait_serving(standby, 25)
    finally:
        pair.lab.heal()
    pair.wait_sound()
    pair.playbook("upgrade", "-e", f"cluster_boot={boot}")
    assert running() != before
    assert pair.run(standby, "evernat", "policy", "waiting") == ""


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


def test_check_mode_passes_the_active_node_without_a_reboot(pair: PairUnderTest) -> None:
    boots = unattended.boots(pair)
    with pair.moves() as moves:
        pair.playbook("upgrade", "--check", "-e", "cluster_boot=always")
    assert (moves, unattended.boots(pair)) == ([], boots)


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
