# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the egress filter on clusters that `site` deploys, in both topologies."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from dataclasses import replace

import pytest
import yaml

from lab.benchmark.replacements import terminate
from lab.lab import QUICK_DELAYS, LabSettings
from lab.services import REPLICATED_SECONDS
from lab.vpc.traffic import Traffic
from tests.support.e2e.egress_cluster import CDN, ENFORCED, LISTED, UNIT, UNLISTED, Cluster
from tests.support.e2e.egress_sites import RESET, SECONDS, Connections, attempt, sites
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import build
from tests.support.e2e.trials import Killed
from tests.support.e2e.two_clients import ALL_OF_FEW, FEW, SILENCE
from tests.support.netns.egress_cases import CASES, REACHED, REFUSED, curl

CAP_NET_ADMIN = 1 << 12
# Without public IPs, a node can check certificates only through its Elastic IP.
FLOATING_ENI = LabSettings(release="bookworm", private=True, delays=QUICK_DELAYS)
# The routes move later than the Elastic IP, so the clients' packets also take the tunnel.
MULTI_AZ = LabSettings(zones=2, delays=replace(QUICK_DELAYS, association=1.0, route=2.0))
OFF = {"mode": "off"}
TOPOLOGIES = [
    pytest.param(FLOATING_ENI, id="floating-eni"),
    pytest.param(MULTI_AZ, id="multi-az"),
]


@pytest.fixture(scope="module", params=TOPOLOGIES)
def deployed(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    settings = replace(request.param, name=lab_name("egress"))
    with build(settings, "-e", json.dumps({"router_egress": ENFORCED})) as pair, sites(pair.lab):
        pair.set_variables({"router_egress": ENFORCED})
        yield Cluster(pair)


@pytest.fixture
def cluster(deployed: Cluster) -> Cluster:
    deployed.wait_settled()
    return deployed


def test_the_25_cases_are_decided_and_reported(cluster: Cluster) -> None:
    assert {c.title: attempt(cluster.lab, c.argv) for c in CASES} == {c.title: c.expected for c in CASES}
    node, client = cluster.active, cluster.lab.account.zones[0].client_address
    line = f"verdict=refused reason=not_listed client={client} name=bad.example"
    cluster.wait_for_output(node, "journalctl -t evernat-egress", line)
    # If DNS failed in the daemon's sandbox, the certificate would have to prove all the names.
    cluster.wait_for_output(node, "evernat metrics", 'verdict="allowed",reason="certificate"} 2\n')
    with Connections(cluster.lab, "b.files.example").open(2):
        cluster.wait_for_output(node, "evernat top --seconds 2", "b.files.example")


def test_a_second_run_changes_nothing(cluster: Cluster) -> None:
    assert not cluster.pair.playbook("site").changed_tasks()


def test_check_mode_leaves_the_filter_on(cluster: Cluster) -> None:
    changed = cluster.pair.playbook("site", "--check", "-e", json.dumps({"router_egress": OFF})).changed_tasks()
    assert any("Remove the egress filter" in task for task in changed)
    cluster.assert_filtering()


def test_a_forgotten_variable_leaves_the_filter_on(cluster: Cluster) -> None:
    run = cluster.pair.playbook("site", "-e", json.dumps({"router_egress": {}}), check=False)
    assert "router_egress is unset or empty" in run.output
    assert run.changed_tasks() == []
    cluster.assert_filtering()


def test_refusals_are_not_a_health_problem(cluster: Cluster) -> None:
    """The watcher suspects a node that receives SYNs and forwards none."""
    node = cluster.active
    for _ in range(10):
        assert attempt(cluster.lab, curl("--rate 10/s http://bad.example:8443/[1-20]")) == REFUSED
        assert cluster.problems(node) == set()
    assert cluster.active == node


def test_100_connections_survive_a_switchover(cluster: Cluster) -> None:
    cluster.assert_filtering()
    with Connections(cluster.lab, LISTED).open(100) as held:
        cluster.switch_over()
        assert held.finish() == {REACHED: 100}
    cluster.assert_filtering()


def test_connections_opened_during_a_switchover_are_filtered(cluster: Cluster) -> None:
    listed, cdn, unlisted = (Connections(cluster.lab, name) for name in (LISTED, CDN, UNLISTED))
    with listed, cdn, unlisted, listed.opening(0.05), cdn.opening(0.2), unlisted.opening(0.2):
        cluster.switch_over()
    outcomes = [each.finish() for each in (listed, cdn, unlisted)]
    assert list(map(set, outcomes)) == [{REACHED}, {REACHED}, {REFUSED}], outcomes


def test_100_connections_survive_a_power_cut_and_the_failback(cluster: Cluster) -> None:
    lab, node = cluster.lab, cluster.active
    cluster.assert_filtering()
    with Connections(lab, LISTED).open(100) as held, Connections(lab, LISTED).open(10) as longer:
        time.sleep(REPLICATED_SECONDS)
        lab.power_cut(node)
        assert held.finish() == {REACHED: 100}
        cluster.assert_filtering()
        cluster.wait_settled()
        if cluster.active != node:
            cluster.switch_over()
        assert longer.finish() == {REACHED: 10}
    cluster.assert_filtering()


def test_connections_survive_a_rolling_reboot(cluster: Cluster) -> None:
    with Connections(cluster.lab, LISTED).open(10) as held:
        cluster.pair.playbook("upgrade", "-e", "cluster_boot=always")
        assert held.finish() == {REACHED: 10}
    cluster.assert_filtering()


def test_the_daemon_is_unprivileged_and_restarted_if_it_hangs(cluster: Cluster) -> None:
    node = cluster.active
    pid = cluster.daemon_pid(node)
    status = dict(line.split(":", 1) for line in cluster.pair.run(node, "cat", f"/proc/{pid}/status").splitlines())
    assert "0" not in status["Uid"].split()
    assert [int(status[key], 16) for key in ("CapEff", "NoNewPrivs", "Seccomp")] == [CAP_NET_ADMIN, 1, 2]
    with Connections(cluster.lab, LISTED).open(4) as held:
        cluster.pair.run(node, "kill", "-STOP", pid)
        cluster.wait("systemd restarts the daemon", lambda: cluster.daemon_pid(node) not in (pid, "0"))
        cluster.assert_filtering()
        assert held.finish() == {REACHED: 4}
    assert cluster.active == node


def test_a_stopped_daemon_holds_back_only_new_connections(cluster: Cluster) -> None:
    node = cluster.active
    with Connections(cluster.lab, LISTED).open(4) as held:
        cluster.pair.run(node, "systemctl", "stop", UNIT)
        try:
            assert attempt(cluster.lab, curl(f"-m 3 https://{UNLISTED}")).startswith("exit code 28")  # a timeout
            cluster.wait("status reports the daemon", lambda: "egress-down" in cluster.problems(node))
            assert held.finish() == {REACHED: 4}
        finally:
            cluster.pair.run(node, "systemctl", "start", UNIT)
    cluster.assert_filtering()


def test_no_switchover_goes_to_a_node_without_the_daemon(cluster: Cluster) -> None:
    node, standby = cluster.active, cluster.standby
    cluster.pair.run(standby, "systemctl", "stop", UNIT)
    try:
        cluster.wait("the peer reports it", lambda: not all(each["ready"] for each in cluster.said(node)["hosts"]))
        refusal = cluster.lab.hosts[node].run(cluster.move_command(standby), timeout=2 * SECONDS)
        assert (refusal.returncode, cluster.active) == (1, node)
        assert "egress" in refusal.stdout + refusal.stderr
    finally:
        cluster.pair.run(standby, "systemctl", "start", UNIT)


def test_flushed_rules_are_restored_without_a_gap_in_the_filter(cluster: Cluster) -> None:
    node = cluster.active
    with Connections(cluster.lab, UNLISTED) as unlisted, unlisted.opening(0.1):
        cluster.pair.run(node, "nft", "flush ruleset")
        cluster.wait_for_output(node, "evernat-router check", "")
        cluster.assert_filtering()
    assert set(unlisted.finish()) == {REFUSED}


def kill_during_removal(line: str) -> None:
    if "Unload the egress filter's rules" in line:
        raise Killed


def test_a_trial_passes_and_leaves_the_filter_as_it_was(cluster: Cluster) -> None:
    cluster.assert_trial_passes("planned_move")


def test_the_life_cycle_under_traffic(cluster: Cluster) -> None:
    """This test leaves the filter off, so it comes last."""
    lab, revoked_name, added_name = cluster.lab, "a.files.example", "b.files.example"
    cluster.apply(OFF)
    cluster.apply({})
    assert cluster.pair.playbook("site", "--check", "-e", json.dumps({"router_egress": ENFORCED})).changed_tasks()
    assert cluster.fetch(UNLISTED) == [REACHED]
    traffic = Traffic(lab.fabric, lab.state / "egress.jsonl", settings=replace(FEW, maximum=3600.0))
    kept, unlisted, revoked = (Connections(lab, name) for name in (LISTED, UNLISTED, revoked_name))
    with traffic, kept, unlisted, revoked:
        traffic.start(time.monotonic() + SECONDS)
        traffic.wait_until_open(time.monotonic() + SECONDS)
        kept.open(10)

        with kept.opening(2.0):
            cluster.apply({"mode": "monitor"})
        assert cluster.fetch(LISTED, CDN, UNLISTED) == [REACHED] * 3
        for connections in (kept, unlisted, revoked):
            connections.open(10)
        cluster.wait_for_output(cluster.active, "evernat egress list", revoked_name)
        printed = cluster.pair.run(cluster.active, "evernat", "egress", "list")
        # The lab's traffic sends HTTP without a name, so its entry is commented out.
        egress = yaml.safe_load(re.sub(r'# (- "[0-9.]+ tcp/80")', r"\1", printed))["router_egress"]

        # From here on, only the replicated marks identify the connections.
        switchover = time.monotonic()
        cluster.switch_over()
        switched = traffic.wait_until_flowing(time.monotonic() + SECONDS, since=time.monotonic())

        with kept.opening(2.0):
            egress["mode"] = "enforce"
            egress["allow"].remove(UNLISTED)
            cluster.apply(egress)
            assert unlisted.finish() == {RESET: 10}
            assert cluster.fetch(revoked_name, added_name) == [REACHED, REFUSED]
            revoked.open(10)

            egress["allow"].remove(revoked_name)
            egress["allow"].append("https://B.files.example./")
            cluster.apply(egress)
            assert revoked.finish() == {RESET: 20}
            assert cluster.fetch(revoked_name, added_name) == [REFUSED, REACHED]

        lost, survivor, replacement = cluster.active, cluster.standby, time.monotonic()
        terminate(cluster, [lost])
        if cluster.active == survivor:
            cluster.switch_over()
        replaced = traffic.wait_until_flowing(time.monotonic() + SECONDS, since=time.monotonic())
        assert cluster.fetch(revoked_name, added_name) == [REFUSED, REACHED]
        cluster.assert_filtering()

        with kept.opening(2.0):
            with pytest.raises(Killed):
                cluster.apply(OFF, on_line=kill_during_removal)
            cluster.apply(OFF)
        assert cluster.fetch(UNLISTED) == [REACHED]
        assert set(kept.finish()) == {REACHED}, kept.finish()
        traffic.wait_until_flowing(time.monotonic() + SECONDS, since=replaced, probes=SILENCE)
        record = traffic.stop(minimum_gap=0.0)

    assert record.survived(since=replaced) == ALL_OF_FEW
    for outage in record.outages:
        assert switchover - 1 < outage.start < switched or replacement - 1 < outage.start < replaced
    for node in lab.pair():
        remains = "nft list ruleset; ps -eo args; ls /etc/evernat /var/lib /var/lib/private; ls -R /etc/systemd"
        assert "egress" not in cluster.pair.run(node, "sh", "-c", remains)
