# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The egress filter's condition in problems, switchovers, `evernat status` and the metrics."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest

from evernat.cli import cloudwatch, move_plan, status
from evernat.egress import condition, daemon, files
from evernat.health import collector, metrics, troubles
from evernat.watcher import agent
from tests.support.node.fake_egress import STATUS
from tests.support.node.recorded import seen, seen_in_zones


def read(name="nat-a"):
    found = seen(name)
    found.egress = condition.read()
    return found


def problems(found):
    return [(each.kind, each.level, each.host) for each in troubles.find(found)]


def samples():
    lines = (line for line in metrics.lines([read()]) if line.startswith("evernat_egress_"))
    return {line.strip().removeprefix("evernat_egress_").replace('pair="nat"', "") for line in lines}


def test_a_filter_that_is_off_shows_nowhere():
    assert (problems(read()), samples(), status.as_data([read()], [])["egress"]) == ([], set(), None)


def test_status_shows_the_mode_and_the_counts(egress_filter):
    assert problems(read()) == []
    expected = {"mode": "enforce", "running": True, "exempts": True, "allowed": 6, "refused": 39}
    assert status.as_data([read()], [])["egress"] == expected
    egress_filter.monitor()
    line = "Egress filter (mode monitor): 6 connections allowed and 39 would be refused here in 2 min."
    assert line in status.format_lines([read()], [], 0.0)


def test_the_snapshot_has_the_condition(egress_filter, monkeypatch):
    monkeypatch.setattr(collector, "_ask_all", lambda deadline: dict.fromkeys(collector.COMMANDS, (1, "")))
    assert collector.take(is_root=True)[0].egress.status == STATUS


def test_a_stopped_daemon_is_critical_only_where_clients_depend_on_it(egress_filter):
    egress_filter.stop()
    Path(files.POLICY_FILE).write_text("{")
    assert problems(read()) == [("egress-down", "critical", "nat-a")]
    assert problems(read("nat-b")) == [("egress", "warning", "nat-b")]
    assert not troubles.is_ready(read("nat-b"), "nat-b")
    egress_filter.monitor()
    assert problems(read()) == [("egress", "warning", "nat-a")]
    assert troubles.is_ready(read("nat-b"), "nat-b")


def test_a_restart_is_no_problem(egress_filter, monkeypatch):
    egress_filter.stop()
    monkeypatch.setattr(condition, "RESTART_SECONDS", 600.0)
    monkeypatch.setattr(condition.time, "sleep", lambda seconds: egress_filter.start())
    assert problems(read()) == []


def test_an_unloadable_policy_is_a_warning(egress_filter):
    egress_filter.start(policy_failed=1)
    (trouble,) = troubles.find(read())
    assert (trouble.kind, "evernat.aws.site" in trouble.remedy) == ("egress", True)


def test_three_crashes_are_a_warning_until_a_clean_restart(egress_filter, monkeypatch, log):
    reported = []

    def run():
        reported.append(len(problems(read())))
        if len(reported) <= 3:
            raise MemoryError

    monkeypatch.setattr(daemon, "Daemon", lambda log: Mock(run=run))
    files.write_starts([1, 2, 3])  # long ago
    for _crash in range(3):
        with pytest.raises(MemoryError):
            daemon.main(log)
    assert [daemon.main(log), daemon.main(log)] == [0, 0]
    assert reported == [0, 0, 0, 1, 0]


@pytest.mark.parametrize(
    ("is_stopped", "known", "written"), [(False, None, None), (True, None, 1), (True, "1", None), (False, "1", 0)]
)
def test_the_monitor_publishes_a_stall(egress_filter, monkeypatch, is_stopped, known, written):
    cib = {"barred-a": "1", **({"stalled-a": known} if known else {})}
    monkeypatch.setattr(agent, "read_beat", lambda path: Mock(value=1, replica=None, path=None))
    monkeypatch.setattr(agent, "attributes_in_cib", lambda host, deadline: cib)
    if is_stopped:
        egress_filter.stop()
    call = Mock(settings=Mock(attribute="barred-a", attribute_like="{}-a".format))
    assert agent._missing_attributes(call).get("stalled-a") == written


@pytest.mark.parametrize("take", [seen, lambda name: seen_in_zones(name)[0]])
def test_a_stalled_peer_is_reported_and_gets_no_switchover(take):
    active, standby = take("nat-a"), take("nat-b")
    active.cluster.hosts["nat-b"].attributes["stalled"] = standby.cluster.hosts["nat-a"].attributes["stalled"] = "1"
    assert problems(standby) == [("egress-down", "critical", "nat-a")]
    assert move_plan.find_blockers(move_plan.Move(standby, "nat-a", "nat-b")) == []
    (blocker,) = move_plan.find_blockers(move_plan.Move(active, "nat-a", "nat-b"))
    assert "daemon on nat-b is stopped or hung" in blocker


def test_prometheus_metrics(egress_filter):
    assert samples() > {
        'up{,mode="enforce"} 1',
        'connections_total{,verdict="allowed",reason="certificate"} 2',
        'connections_total{,verdict="refused",reason="unverified"} 7',
        "pending_connections{} 11",
        'overload_packets_total{,reason="memory"} 12',
        'unlogged_total{,reason="quota"} 13',
        'overload_packets_total{,reason="rate"} 14',
        'unlogged_total{,reason="rate"} 15',
        'overload_packets_total{,reason="queue"} 33',
        'overload_packets_total{,reason="checks"} 18',
    }
    egress_filter.stop()
    assert samples() == {'up{,mode="enforce"} 0'}


def test_cloudwatch_counts_each_connection_once():
    meter = cloudwatch.EgressMeter(condition.Condition("enforce", STATUS))
    later = STATUS._replace(connections={**STATUS.connections, "dns": 3, "port": 11})
    readings = [meter.take(condition.Condition("enforce", each)) for each in (None, later, later._replace(started=300))]
    assert [list(each.values()) for each in readings] == [[0], [1, 2, 3], [1, 8, 42]]
    assert meter.take(None) == {}
