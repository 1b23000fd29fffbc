# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a cluster in three AZs with alarms and a maintenance window. The tests run in order."""

from __future__ import annotations

import math
import time
from unittest import mock

import pytest

from lab.services import Services
from tests.support.docs import tutorial
from tests.support.e2e import unattended
from tests.support.terraform.cluster import Clients, cluster_on_lab, dead_connections

pytestmark = pytest.mark.usefixtures("installed")


def settings(starts_in):
    return {"cluster_maintenance_window": unattended.window(starts_in)}


@pytest.fixture(scope="module")
def cluster(installed, tmp_path_factory):
    with cluster_on_lab("tfalone", tmp_path_factory.mktemp("module"), zones=3) as cluster:
        cluster.set(alarm_topic_arns=[unattended.TOPIC])
        cluster.apply(zones={key: cluster.zone(number) for number, key in enumerate("abc")}, settings=settings(86400))
        yield cluster


def test_a_window_patches_and_reboots_every_node_and_pages_nobody(cluster):
    before, began = unattended.boots(cluster), time.time()
    unattended.offer_update(cluster, "a")
    with Clients(cluster.lab) as clients:
        clients.add(*(zone.client for zone in cluster.lab.account.zones))
        cluster.apply(settings=settings(0))
        run = unattended.wait_for_run(cluster, cluster.instances()["nat-a"], after=began - 120)
        records = clients.stop()
    assert run["result"] == "succeeded", run
    assert {*cluster.lab.pair()} == {*before}
    assert all(unattended.has_update(cluster, each, "a") and cluster.boot_id(each) != before[each] for each in before)
    assert dead_connections(records) == {}
    assert {name: record.outages for name, record in records.items() if record.outages} == {}
    assert (len(unattended.alarm_states(cluster.lab)), unattended.pages(cluster.lab)) == (6, [])


def test_a_failover_by_the_api_alone_pages_nobody_and_the_replacement_installs_no_update(cluster):
    """Run the manual's commands for a failover test and for the status."""
    lab, lost = cluster.lab, cluster.instances()["nat-a"]
    bucket = lab.client("s3").list_buckets()["Buckets"][0]["Name"]
    show = f"python3 ../terraform/show_status.py {bucket} # needs aws "
    [chain] = (step.command for step in tutorial.steps("terraform") if "--skip-os-shutdown" in step.command)
    _ip, find, stop = chain.split(" &&\n")
    find = f'ip={cluster.tofu.outputs()["nat_public_ips"][0]}\n{find}\necho "$active"'

    def shows_only_the_loss():
        """A report from the middle of the failover is critical until the next one replaces it."""
        shown = cluster.tofu.shell(f'{show}\necho "exit code $?"')
        assert shown.split()[-1] in ("0", "1", "2"), shown
        return f"{lost}  STALE" in shown and "exit code 1" in shown

    with Clients(lab) as clients:
        clients.add("client")
        assert cluster.tofu.shell(show).count("active, up to date") == 3
        assert cluster.tofu.shell(find).strip() == lost
        # In the lab, a replacement can overwrite the report before a peer has written its next one.
        with mock.patch.object(lab.aws.settings, "scaling_delay", math.inf):
            cluster.tofu.shell(f"active={lost}\n{stop}")
            clients.wait_flowing()
            assert cluster.tofu.shell(find).strip() == cluster.instances()["nat-b"]
            cluster.wait_until("the status is a warning about the lost instance", shows_only_the_loss)
        cluster.wait_until("a replacement runs", lambda: cluster.instances().get("nat-a") in lab.hosts.keys() - {lost})
        new = cluster.instances()["nat-a"]
        cluster.wait_until("it has its packages", lambda: "corosync" in cluster.run(new, "ls", "/usr/sbin"))
        unattended.offer_update(cluster, "a", instances=[new])
        boot = cluster.boot_id(new)
        unattended.wait_for_result(cluster, new)
        Services(cluster).bring_home()
        records = clients.stop()
    assert (unattended.has_update(cluster, new, "a"), cluster.boot_id(new)) == (False, boot)
    assert (dead_connections(records), unattended.pages(lab)) == ({}, [])


def test_the_loss_of_all_instances_alarms(cluster):
    unattended.check_total_outage(cluster.lab)


def test_destroy_deletes_the_alarms(cluster):
    cluster.destroy()
    assert (cluster.leftovers(), unattended.alarm_states(cluster.lab)) == ({}, {})
