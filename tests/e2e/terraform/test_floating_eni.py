# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a floating ENI cluster, from the released module to daily operation. The tests run in order."""

from __future__ import annotations

import json
import re

import pytest

from lab.vpc.fabric import OPERATOR_ADDRESS
from tests.support.terraform.cluster import RELEASED, Clients, cluster_on_lab, dead_connections

pytestmark = pytest.mark.usefixtures("installed")
SYSCTL = "net.netfilter.nf_conntrack_tcp_timeout_syn_recv"
TOKEN = "text-{{ 6 * 7 }}-not-a-template"
SETTINGS = {
    "router_conntrack": {SYSCTL.rpartition(".")[2]: 45},
    "monitoring_webhook": "https://hooks.example.com/nat",
    "monitoring_webhook_token": TOKEN,
}
SECRET = "a-vendors-key"
# The last command fails, which must block none of the operations that follow.
CLOUD_INIT = f"""#cloud-config
write_files:
  - {{path: /etc/from-the-user, content: hello}}
runcmd: [touch /etc/ran, install-agent {SECRET}]
"""
FAILED = "cloud-init has failed in scripts_user"


@pytest.fixture(scope="module")
def cluster(installed, tmp_path_factory):
    with cluster_on_lab("tffloating", tmp_path_factory.mktemp("module")) as cluster:
        cluster.create_with(RELEASED)
        yield cluster


@pytest.fixture
def clients(cluster):
    with Clients(cluster.lab) as clients:
        clients.add("client")
        yield clients


def test_the_upgrade_replaces_nothing_and_loses_no_packet(cluster, clients):
    before = cluster.identity()
    cluster.use_module()
    cluster.apply()
    [record] = clients.stop().values()
    assert cluster.identity() == before
    assert (record.died(), record.outages) == ([], ())


def test_a_setting_reaches_the_standby_first_and_loses_no_packet(cluster, clients):
    active, mark = cluster.holder, cluster.lab.aws.calls.mark()
    assert TOKEN not in cluster.apply(settings=SETTINGS)
    [record] = clients.stop().values()
    assert (record.died(), record.outages, cluster.lab.moves_since(mark)) == ([], (), [])
    changed = {}
    for instance in cluster.lab.pair():
        assert cluster.run(instance, "sysctl", "-n", SYSCTL).strip() == "45"
        assert cluster.run(instance, "grep", "-rlF", TOKEN, "/etc/evernat"), "the token has stayed text"
        changed[instance] = int(cluster.run(instance, "stat", "--format=%Y", "/etc/sysctl.d/60-evernat.conf"))
    assert changed[cluster.lab.peer(active)] < changed[active]


def test_the_status_can_be_read_from_the_bucket(cluster):
    reports = cluster.reports()
    roles = {report["instance_id"]: report["role"] for report in reports.values()}
    assert roles == {cluster.holder: "active", cluster.standby: "standby"}
    assert all(report["could_take_over"] and report["status"]["served"] for report in reports.values())
    assert TOKEN not in json.dumps(reports)


def test_new_launch_inputs_replace_the_standby_first_with_one_switchover(cluster, clients):
    active, standby, mark = cluster.holder, cluster.standby, cluster.lab.aws.calls.mark()
    cluster.apply(
        settings=None, key_name=cluster.lab.account.key_name, ssh_cidrs=[OPERATOR_ADDRESS], cloud_init=CLOUD_INIT
    )
    assert dead_connections(clients.stop()) == {}
    calls = cluster.lab.aws.calls.mutating(mark)
    terminated = [call.params["InstanceId"] for call in calls if call.action == "TerminateInstanceInAutoScalingGroup"]
    assert terminated == [standby, active]
    assert len(cluster.lab.moves_since(mark)) == 1
    for instance in cluster.lab.pair():
        assert cluster.run(instance, "cat", "/etc/from-the-user", "/etc/ran") == "hello"


def test_the_failed_cloud_init_is_a_warning_in_the_bucket(cluster):
    def is_reported():
        return all(f"{name}: {FAILED}" in " ".join(each["problems"]) for name, each in cluster.reports().items())

    cluster.wait_until("both instances report the failure", is_reported)
    assert SECRET not in json.dumps(cluster.reports())
    bucket = cluster.lab.client("s3").list_buckets()["Buckets"][0]["Name"]
    shown = cluster.tofu.shell(f"python3 ../terraform/show_status.py {bucket} # needs aws ", codes=(1,))
    assert shown.count(FAILED) == 2


def test_the_playbooks_work_from_the_output(cluster, clients):
    cluster.install()
    verified = cluster.playbook("verify")
    assert (verified.changed, FAILED in " ".join(verified.output.split())) == (0, True)
    standby = cluster.standby
    cluster.playbook("switchover")
    assert cluster.holder == standby
    boots = {cluster.boot_id(instance) for instance in cluster.lab.pair()}
    cluster.playbook("upgrade", "-e", "cluster_boot=always")
    assert boots.isdisjoint(cluster.boot_id(instance) for instance in cluster.lab.pair())
    assert dead_connections(clients.stop()) == {}
    cluster.run_stop_trial()


def test_the_failed_cloud_init_has_survived_the_reboots_and_its_fix_clears_it(cluster):
    for name, instance in cluster.instances().items():
        [fix] = [each["remedy"] for each in cluster.status(name)["troubles"] if each["kind"] == "cloud-init"]
        cluster.run(instance, *re.findall(r"run (rm \S+)", fix)[0].split())
        assert "cloud-init" not in [each["kind"] for each in cluster.status(name)["troubles"]]


def test_one_instance_restores_the_nat_when_both_are_gone(cluster):
    """The other group cannot launch, as in a shortage of capacity."""
    address, lost = cluster.lab.elastic_ip(), cluster.lab.pair()
    scaling = cluster.lab.client("autoscaling")
    [suspended] = [name for name in cluster.lab.aws.groups() if name.startswith("nat-b")]
    scaling.suspend_processes(AutoScalingGroupName=suspended, ScalingProcesses=["Launch"])
    cluster.lab.ec2.terminate_instances(InstanceIds=lost)
    cluster.wait_until("nat-a serves", lambda: "nat-a" in cluster.instances() and cluster.status("nat-a").get("served"))
    with Clients(cluster.lab) as clients:
        clients.add("client")
        assert clients.stop()["client"].egress_addresses() == [address]


def test_destroy_leaves_nothing(cluster):
    cluster.destroy()
    assert cluster.leftovers() == {}
