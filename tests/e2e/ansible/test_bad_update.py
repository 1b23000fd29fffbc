# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test replacements and images while an update that breaks forwarding is on offer. The tests run in order."""

from __future__ import annotations

import time

import pytest

from lab.benchmark.replacements import terminate
from lab.cluster import wait_for
from lab.lab import Lab, LabSettings
from lab.services import Services
from tests.faults.services.stage import DELAYS
from tests.support.e2e import unattended
from tests.support.e2e.elastic_ip_pair import ElasticIpPair
from tests.support.e2e.names import lab_name
from tests.support.terraform.cluster import Clients


@pytest.fixture(scope="module")
def pair():
    with Lab(LabSettings(name=lab_name("badupdate"), delays=DELAYS)) as lab:
        pair = ElasticIpPair(lab)
        pair.install()
        pair.set_variables({"provision_failover": "elastic_ip", "cluster_maintenance_window": unattended.window(86400)})
        pair.playbook("site")
        pair.elastic_ip()
        yield pair


def run_window(pair, minutes=120):
    began = time.time()
    unattended.open_next_window(pair, minutes=minutes)
    run = unattended.wait_for_run(pair, pair.holder, after=began - 1)
    unattended.wait_until_no_run_is_open(pair)
    return run


def images(pair, name):
    found = pair.lab.ec2.describe_images(Owners=["self"])["Images"]
    return {each["ImageId"] for each in found if each["Name"].startswith(name)}


def test_a_window_and_the_loss_of_each_node_leave_the_clients_with_nat(pair):
    unattended.offer(pair, "nftables", "bad", unattended.DROP_FORWARDED)
    for instance in pair.lab.pair():  # as the manual advises
        pair.run(instance, "apt-mark", "hold", "nftables")
    with Clients(pair.lab) as clients:
        clients.add("client")
        run = run_window(pair)
        assert (run["result"], "kept back the updates of nftables" in run["reason"]) == ("incomplete", True), run
        for lost in (pair.standby, pair.holder):
            before = {*pair.lab.pair()}
            terminate(Services(pair), [lost])
            [replacement] = {*pair.lab.pair()} - before
            unattended.offer(pair, "nftables", "bad", unattended.DROP_FORWARDED, [replacement])
            unattended.wait_for_result(pair, replacement)
        unattended.run_daily_job(pair)
        Services(pair).bring_home()
        [record] = clients.stop().values()
    assert (record.died(), record.outages) == ([], ())  # a node that shuts down switches over
    assert not any(unattended.has_update(pair, each, "bad", "nftables") for each in pair.lab.pair())


def test_site_names_a_standby_that_a_manual_update_has_broken_and_keeps_its_image(pair):
    standby = pair.standby
    earlier = images(pair, "nat-b")
    pair.run(standby, "apt-get", "--yes", "install", "nftables", timeout=300)
    pair.run(standby, "evernat", "move", "nat-b", timeout=300, check=False)  # it is rolled back

    def kinds():
        return {each["kind"] for each in unattended.status(pair, standby)["troubles"]} - {"patch-failed", "reboot"}

    wait_for("only the path failure remains", lambda: kinds() == {"path-failed"}, 300, lambda: str(kinds()))
    output = " ".join(pair.playbook("site").output.split())
    assert "nat-b is NOT ready" in output
    assert "is healthy" not in output
    assert images(pair, "nat-b") == earlier != set()


def test_standby_mode_keeps_a_window_from_trying_the_broken_standby(pair):
    unattended.offer(pair, "nftables", "beside", "true")
    pair.run(pair.holder, "crm_standby", "--node", "nat-b", "--update", "on")  # as the manual advises
    with Clients(pair.lab) as clients:
        clients.add("client")
        run = run_window(pair, minutes=3)
        [record] = clients.stop().values()
    assert (run["result"], record.died(), record.outages) == ("incomplete", [], ()), run
    assert not any(unattended.has_update(pair, each, "beside", "nftables") for each in pair.lab.pair())
    pair.run(pair.holder, "crm_standby", "--node", "nat-b", "--delete")


def test_otherwise_a_window_tries_it_and_does_not_blame_an_unrelated_update(pair):
    with Clients(pair.lab) as clients:
        clients.add("client")
        run = run_window(pair)
        clients.wait_flowing()
        [record] = clients.stop().values()
    downtime = sum(outage.end - outage.start for outage in record.outages)
    print(f"{downtime:.1f} s of downtime: {run['reason']}")
    assert (run["result"], record.died(), downtime <= unattended.ROLLBACK_SECONDS) == ("failed", [], True), run
    assert ("before this run" in run["reason"], "after its updates" in run["reason"]) == (True, False), run
    assert not unattended.has_update(pair, pair.holder, "beside", "nftables")


def test_the_next_window_installs_the_fixed_package(pair):
    unattended.offer(pair, "nftables", "fixed", "nft delete table inet other || true")
    with Clients(pair.lab) as clients:
        clients.add("client")
        run = run_window(pair)
        [record] = clients.stop().values()
    assert (run["result"], record.died(), record.outages) == ("succeeded", [], ()), run
    for instance in pair.lab.pair():
        assert unattended.has_update(pair, instance, "fixed", "nftables")
        assert unattended.status(pair, instance)["troubles"] == []


def test_turning_the_window_off_leaves_no_result_for_a_later_one(pair):
    query = ("attrd_updater", "--name", "evernat-patching", "--query", "--all")
    assert "succeeded" in pair.run(pair.holder, *query)
    assert "is healthy" in pair.playbook("site", "-e", "cluster_maintenance_window=").output
    assert "succeeded" not in pair.run(pair.holder, *query, check=False)
