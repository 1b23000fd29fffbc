# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a single-AZ cluster with alarms, a maintenance window and Session Manager. The tests run in order."""

from __future__ import annotations

import subprocess
import time

import pytest

from lab.cluster import wait_for
from lab.lab import Lab, LabSettings
from lab.webhook import URL, Webhook
from tests.faults.services.stage import DELAYS
from tests.support.e2e import unattended
from tests.support.e2e.elastic_ip_pair import ElasticIpPair
from tests.support.e2e.names import lab_name
from tests.support.terraform.cluster import Clients

VARIABLES = {
    "provision_failover": "elastic_ip",
    "monitoring_alarm_topic_arn": unattended.TOPIC,
    "monitoring_webhook": URL,
    "cluster_session_manager": True,
    "cluster_boot_timeout": 180,
}
ALERT_SECONDS = 300.0
SSM_AGENT = "/amazon-ssm-eu-west-1/latest/debian_amd64/amazon-ssm-agent.deb"
# A package script that makes a command part of the next boot only.
AT_NEXT_BOOT = r"""
printf '[Unit]\nDefaultDependencies=no\nBefore=sysinit.target\n[Service]\nType=oneshot\nExecStart=%s\nExecStart=%s\n' \
    'rm /etc/systemd/system/sysinit.target.wants/broken.service' '{}' >/etc/systemd/system/broken.service
ln -sf ../broken.service /etc/systemd/system/sysinit.target.wants/
"""


@pytest.fixture(scope="module")
def pair():
    with Lab(LabSettings(name=lab_name("alone"), delays=DELAYS)) as lab:
        pair = ElasticIpPair(lab)
        pair.webhook = Webhook(lab)
        pair.install()
        pair.set_variables({**VARIABLES, "cluster_maintenance_window": unattended.window(starts_in=86400)})
        pair.playbook("site")
        pair.elastic_ip()
        yield pair
        pair.webhook.close()


@pytest.fixture
def clients(pair):
    pair.restore()
    pair.prepare()
    with Clients(pair.lab) as clients:
        clients.add("client")
        yield clients


def assert_unharmed(clients):
    [record] = clients.stop().values()
    assert (record.died(), record.outages) == ([], ())


def wait_for_alert(pair, words):
    def is_sent():
        return any(each.get("kind") == "patch-failed" and words in each["text"] for each in pair.webhook.told)

    wait_for("the alert is sent", lambda: is_sent() or time.sleep(1), ALERT_SECONDS, lambda: str(pair.webhook.told))


def test_the_nodes_serve_without_the_ssm_agent_and_install_it_when_they_can(pair, clients, tmp_path):
    instance, package = pair.standby, tmp_path / "agent.deb"
    assert pair.run(instance, "systemctl", "is-failed", "evernat-session-manager", check=False) == "failed\n"
    files = {
        "DEBIAN/control": (
            "Package: amazon-ssm-agent\nVersion: 1\nArchitecture: all\nMaintainer: lab\nDescription: a stand-in\n"
        ),
        "usr/bin/amazon-ssm-agent": "",
        "usr/lib/systemd/system/amazon-ssm-agent.service": (
            "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
        ),
    }
    for name, text in files.items():
        tmp_path.joinpath("tree", name).parent.mkdir(parents=True, exist_ok=True)
        tmp_path.joinpath("tree", name).write_text(text)
    subprocess.run(["dpkg-deb", "--build", tmp_path / "tree", package], check=True, capture_output=True, timeout=60)
    pair.lab.aws.settings.public_objects[SSM_AGENT] = str(package)
    for each in pair.lab.pair():  # as the timer does every five minutes
        pair.run(each, "systemctl", "start", "evernat-session-manager", timeout=180, check=False)
        log = pair.lab.hosts[each].journal("--unit=evernat-session-manager", "--lines=20")
        assert pair.run(each, "systemctl", "is-active", "amazon-ssm-agent", check=False) == "active\n", log
    assert_unharmed(clients)


def test_a_window_patches_and_reboots_both_nodes_and_pages_nobody(pair, clients):
    holder, standby, before, began = pair.holder, pair.standby, unattended.boots(pair), time.time()
    unattended.offer_update(pair, "a")
    pair.set_variables({"cluster_maintenance_window": unattended.window(starts_in=0)})
    with pair.moves() as moves:
        pair.playbook("site")
        assert unattended.boots(pair) == before, "nothing begins during a deployment"
        run = unattended.wait_for_run(pair, holder, after=began - 120)
    assert (run["result"], moves) == ("succeeded", [standby, holder]), run
    assert all(unattended.has_update(pair, each, "a") and pair.boot_id(each) != before[each] for each in before)
    assert_unharmed(clients)
    assert "Last patch run: " in pair.run(standby, "evernat", "status")
    assert (len(unattended.alarm_states(pair.lab)), unattended.pages(pair.lab)) == (2, [])
    assert [each["text"] for each in pair.webhook.told if each["event"] == "trouble"] == []
    assert "Starting" not in pair.lab.hosts[holder].journal("--unit=evernat-metrics")


def test_an_update_that_breaks_forwarding_spares_the_working_node_and_alarms(pair):
    pair.restore()
    pair.prepare()
    unattended.check_bad_update(pair, spared=pair.holder, first=pair.standby)
    wait_for_alert(pair, "after its updates")
    assert [each["text"] for each in pair.webhook.told if each.get("level") == "critical"] == []


def test_a_fixed_package_heals_the_cluster_in_the_next_window(pair):
    holder, standby, began = pair.holder, pair.standby, time.time()
    unattended.offer(pair, "nftables", "fixed", "nft delete table inet other || true")
    with Clients(pair.lab) as clients, pair.moves() as moves:
        clients.add("client")
        unattended.open_next_window(pair)
        run = unattended.wait_for_run(pair, holder, after=began - 1)
        assert run["result"] == "succeeded", run
        unattended.wait_for_alarms(pair.lab, "OK", "", unattended.ALARM_SECONDS)
        assert_unharmed(clients)
    assert moves == [standby, holder]
    for instance in (holder, standby):
        assert unattended.has_update(pair, instance, "fixed", "nftables")
        assert unattended.status(pair, instance)["troubles"] == []


def test_an_update_that_does_not_boot_spares_the_working_node(pair, clients):
    holder, boot = pair.holder, pair.boot_id(pair.holder)
    unattended.offer_update(pair, "b", AT_NEXT_BOOT.replace("{}", "systemctl --force poweroff"))
    run = unattended.patch_now(pair, holder)
    assert (run["result"], "nat-b has not returned" in run["reason"]) == ("failed", True), run
    wait_for_alert(pair, "nat-b has not returned")
    assert (pair.holder, pair.boot_id(holder), unattended.has_update(pair, holder, "b")) == (holder, boot, False)
    assert_unharmed(clients)


def test_nothing_is_patched_in_a_partition(pair, clients):
    unattended.wait_until_no_run_is_open(pair)
    before, began = unattended.boots(pair), time.time()
    unattended.offer_update(pair, "d")
    pair.lab.cut_ring()
    unattended.open_next_window(pair, minutes=2)
    for instance in before:
        run = unattended.wait_for_run(pair, instance, after=began - 1)
        assert run["result"] == "incomplete", run
        assert not unattended.has_update(pair, instance, "d")
    wait_for_alert(pair, "has not patched all nodes")
    assert unattended.boots(pair) == before
    assert_unharmed(clients)


def test_the_loss_of_both_nodes_alarms(pair):
    pair.restore()
    assert unattended.count_pages(pair.lab) == 1  # for the standby that could not forward
    unattended.check_total_outage(pair.lab)


def test_teardown_deletes_the_alarms(pair):
    pair.playbook("teardown", "-e", "teardown_wait=0")
    assert unattended.alarm_states(pair.lab) == {}
