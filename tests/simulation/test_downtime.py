# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bound the downtime of a path failure and of a crash, and test that the short timers cause no needless failover."""

import pytest

from tests.simulation import checks
from tests.simulation.ec2 import CLUSTER, FOREIGN
from tests.simulation.scenario import FOREVER, Fault, Scenario
from tests.simulation.search import describe
from tests.simulation.world import World
from tests.support.simulated_clusters import TOPOLOGIES

# Starts of a fault, spread over the times between the counter readings and between the standby's rounds.
STARTS = 8.0, 8.5, 9.0, 9.5, 10.0, 12.0, 14.0, 15.5
CLUSTERS = {**TOPOLOGIES, "NAT64": {"nat64": (CLUSTER,)}}


def run(*faults, **options):
    world = World(Scenario(faults, propagation=2.0, **options))
    assert not world.rules.violation, describe(world)
    return world


def has_moved(world):
    return any(action == "AssociateAddress" and node != "a" for _at, node, action in world.calls)


def path_attributes(world):
    return [member.attributes.get("path") for member in world.services["a"].members]


@pytest.fixture
def one_unanswered_client(monkeypatch):
    """Leave one client, whose server is down. It sends a SYN every second."""

    def tick(path):
        path._asked = int(path._world.clock.now)

    monkeypatch.setattr(checks.Path, "tick", tick)


@pytest.mark.parametrize("cluster", ["single-AZ", "two AZs", "NAT64"])
def test_a_path_failure_costs_at_most_19_seconds(cluster):
    worlds = [run(Fault("path failure", seconds=FOREVER, after=start), **CLUSTERS[cluster]) for start in STARTS]
    assert max(world.rules.downtime["a"] for world in worlds) <= 19


@pytest.mark.parametrize("start", STARTS)
def test_a_one_sided_fault_of_8_seconds_moves_nothing(start):
    assert not has_moved(run(Fault("path failure", seconds=8, after=start)))


@pytest.mark.parametrize("start", STARTS[:5])
@pytest.mark.parametrize(("seconds", "moves"), [(8, False), (20, True)])
def test_a_trace_that_fails_at_once_does_not_shorten_that_time(monkeypatch, start, seconds, moves):
    monkeypatch.setattr(checks, "TRACE_SYN_DELAYS", (0.2,))
    monkeypatch.setattr(checks, "TRACE_TIMEOUT_SECONDS", 0.0)
    assert has_moved(run(Fault("path failure", seconds=seconds, after=start))) == moves


@pytest.mark.parametrize("start", [8.0, 9.0, 10.0])
@pytest.mark.parametrize("seconds", [4, 6, 8, 10, 13, 17, 40])
def test_an_outage_of_both_nodes_moves_nothing(seconds, start):
    assert not has_moved(run(Fault("internet outage", seconds=seconds, after=start)))


def test_a_failure_is_recorded_before_the_second_trace(monkeypatch):
    real_trace = checks.Path.trace
    has_record = []

    def trace(path):
        has_record.append(any("path-failure" in name for name in path._member.node.files))
        return real_trace(path)

    monkeypatch.setattr(checks.Path, "trace", trace)
    run(Fault("path failure", seconds=FOREVER, after=8))
    assert has_record == [False, True]


@pytest.mark.usefixtures("one_unanswered_client")
def test_one_unanswered_client_does_not_even_involve_the_standby():
    world = run(Fault("nothing"), duration=70)
    assert not has_moved(world)
    assert path_attributes(world) == [None, None]


@pytest.mark.usefixtures("one_unanswered_client")
def test_a_slow_trace_that_passes_is_withdrawn(monkeypatch):
    monkeypatch.setattr(checks, "TRACE_SYN_DELAYS", (8.0,))
    world = run(Fault("nothing"), duration=29)
    unknown = world.nodes["a"].library["evernat.watcher.checks.uplink"].UNKNOWN
    assert not has_moved(world)
    assert path_attributes(world) == [unknown, unknown]
    assert not any("path-failure" in path for path in world.nodes["a"].files)


@pytest.mark.parametrize("latency", [0.2, 0.3, 0.5])
def test_a_failover_sends_its_route_with_the_address(latency):
    sent = {action: at for at, _node, action in reversed(run(Fault("crash"), latency=latency).calls)}
    assert sent["ReplaceRoute"] - sent["AssociateAddress"] < 0.2 * latency + 0.01


def test_the_routes_that_a_start_read_before_a_bypass_do_not_undo_it():
    world = World(
        Scenario(
            (
                Fault("crash"),
                Fault("api", "b", 12, after=1.35, failure="throttled", action="DescribeAddresses"),
                Fault("api", "b", 40, after=3, failure="no request", action="DescribeRouteTables"),
                Fault("operator bypasses", after=1),
            )
        )
    )
    assert has_moved(world)
    assert world.services["a"].state["routes"] == {"a/0": FOREIGN}
