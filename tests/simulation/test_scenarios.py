# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate particular sequences of faults. Those that version 0.4.0 fails also show that the rules can fail."""

import statistics

import pytest

from lab.released import NoHistory
from tests.simulation.ec2 import FOREIGN
from tests.simulation.sandbox import CURRENT, load
from tests.simulation.scenario import FOREVER, Fault, Scenario
from tests.simulation.search import describe, power_cut_downtime
from tests.simulation.world import World
from tests.support.simulated_clusters import INTERRUPTED_MOVES, ROUTE_REFUSED, TOPOLOGIES

from . import checks


@pytest.fixture
def release():
    try:
        load("4feba8cc")
    except NoHistory as error:
        pytest.skip(str(error))
    return "4feba8cc"


def downtime(*faults, **options):
    """Return the downtime of the first service in a run that must break no rule."""
    world = World(Scenario(faults, **options))
    assert not world.rules.violation, describe(world)
    return world.rules.downtime["a"]


@pytest.mark.parametrize("topology", TOPOLOGIES)
@pytest.mark.parametrize("name", INTERRUPTED_MOVES)
def test_an_interrupted_move_converges(name, topology):
    faults, seconds, _rule = INTERRUPTED_MOVES[name]
    assert downtime(*faults, **TOPOLOGIES[topology]) <= seconds


@pytest.mark.parametrize("name", INTERRUPTED_MOVES)
def test_the_rules_detect_the_faults_of_version_0_4(release, name):
    faults, _seconds, rule = INTERRUPTED_MOVES[name]
    assert World(Scenario(faults, versions=(release,))).rules.violation == rule


@pytest.mark.parametrize("latency", [1, 2, 5, 7, 10, 20])
def test_a_slow_api_delays_a_failover_in_proportion(latency):
    assert power_cut_downtime(latency, seed=0) <= 5 + 8 * latency


@pytest.mark.parametrize("effect_at", [0.1, 1.0])
@pytest.mark.parametrize("latency", [1, 2, 5, 10])
def test_a_slow_api_does_not_break_the_lease(latency, effect_at):
    assert not downtime(Fault("api", "ab", 200, latency=latency), Fault("partition", seconds=200), effect_at=effect_at)


def test_a_long_partition_does_not_prolong_the_lease():
    assert downtime(Fault("partition", seconds=FOREVER), Fault("crash", after=400)) < 14


@pytest.mark.parametrize("write_seconds", [1.1, 3.0])
def test_a_node_that_has_lost_the_address_stops_repeating_its_lease(write_seconds):
    """The lease's first request is lost, and each repetition is replaced before EC2 answers it."""
    lost = Fault("api", "a", 30, failure="no request", action="evernat:serves", once=True)
    faults = lost, Fault("switchover"), Fault("crash", "b", after="AssociateAddress")
    assert downtime(*faults, durations=(("CreateTags", write_seconds),)) < 30


def test_an_active_node_keeps_repeating_its_lease():
    lost = Fault("api", "a", 60, failure="no response", action="evernat:serves")
    assert not downtime(lost, Fault("partition", seconds=60))


@pytest.mark.parametrize("seconds", [half / 2 for half in range(14, 28)])
def test_a_partition_at_the_end_of_a_switchover_moves_nothing_back(seconds):
    faults = Fault("switchover"), Fault("partition", seconds=8, after=seconds)
    world = World(Scenario(faults, effect_at=0.9, propagation=0.5, profile="adverse"))
    assert world.services["a"].moves == 1, describe(world)


@pytest.mark.parametrize("gap", [0.1, 0.25, 0.7])
@pytest.mark.parametrize("seconds", [3.25, 3.5, 3.75])
def test_lost_probes_before_that_partition_move_nothing_back(seconds, gap):
    loss = Fault("link cut", seconds=gap, after=6.5)
    faults = Fault("switchover"), loss, Fault("partition", seconds=8, after=seconds)
    world = World(Scenario(faults, effect_at=0.9, propagation=0.5, profile="adverse"))
    assert world.services["a"].moves == 1, describe(world)


def test_a_lone_node_restarts_without_ec2():
    outage = Fault("api", "a", FOREVER, failure="unreachable")
    assert downtime(Fault("crash", "b"), outage, Fault("kill agent", after=30)) < 2.5


def test_a_settled_cluster_makes_no_calls(monkeypatch):
    monkeypatch.setattr(checks, "FIRST_DRY_RUN_SECONDS", FOREVER)  # apart from those of the drift check
    world = World(Scenario((Fault("pause", seconds=5),), duration=300))
    assert world.calls[-1][0] < 50


@pytest.mark.parametrize(
    ("faults", "parameters"),
    [
        ((), {"peer_interface_id": None}),
        ((Fault("api", "ab", FOREVER, failure="refused", action="DescribeRouteTables"),), {"check_interval": 0}),
    ],
    ids=["CIB", "IAM role"],
)
def test_a_route_is_completed_with_the_configuration_of_an_earlier_release(faults, parameters):
    assert downtime(*faults, *ROUTE_REFUSED, parameters=tuple(parameters.items())) < 4


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(
    "faults",
    [
        (Fault("crash"),),
        (Fault("switchover"),),
        (Fault("partition", seconds=400),),
        (Fault("partition", seconds=600), Fault("pause", seconds=50, after=400)),
        (Fault("partition", seconds=600), Fault("api", seconds=50, after=400, failure="unreachable")),
    ],
    ids=lambda faults: faults[-1].kind,
)
def test_mixed_versions_respect_each_others_leases(release, faults, order):
    assert downtime(*faults, versions=(release, CURRENT)[::order]) < 40


def test_a_route_to_the_standby_is_repointed_after_the_next_drift_check():
    assert not downtime(Fault("route to", "b"), duration=80)


@pytest.mark.parametrize(
    ("faults", "eni", "route"),
    [
        ((Fault("operator frees address"),), "", "a"),
        ((Fault("pause", seconds=5), Fault("operator frees address", after=45)), "", "b"),
        ((Fault("crash", "b"), Fault("operator moves address")), FOREIGN, "a"),
        ((Fault("crash"), Fault("operator moves route", after=3)), "b", FOREIGN),
        ((Fault("operator moves route"), Fault("kill agent")), "a", FOREIGN),
    ],
)
def test_an_operators_change_stays(faults, eni, route):
    state = World(Scenario(faults, duration=200)).services["a"].state
    assert (state["eni"], *state["routes"].values()) == (eni, route)


@pytest.mark.parametrize("age", [0, 1, 2, 5, 8])
def test_stale_reads_delay_a_failover_but_cause_none(age):
    assert not downtime(Fault("partition", seconds=40), stale=(age, age))
    assert downtime(Fault("crash"), stale=(age, age)) < 2.5 + 1.5 * age


@pytest.mark.parametrize("age", [0, 2, 5])
@pytest.mark.parametrize("failure", ["unavailable", "unreachable"])
@pytest.mark.parametrize("seconds", [4.0, 4.3, 4.6, 4.9, 20, 90, 91, 92])
def test_the_active_node_claims_first_when_ec2_returns(seconds, failure, age):
    faults = Fault("api", "ab", seconds, failure=failure), Fault("partition", seconds=seconds + 20)
    assert not downtime(*faults, stale=(age, age))


@pytest.mark.parametrize(
    ("failure", "share"),
    [("throttled", share) for share in (0.1, 0.3, 0.5, 0.7, 0.8, 0.9)]
    + [(failure, 0.25) for failure in ("request lost", "response lost", "no request", "no response")],
)
def test_api_errors_during_a_partition_cause_no_failover(failure, share):
    faults = Fault("api", "ab", 25, failure=failure, share=share), Fault("partition", seconds=25)
    assert [seed for seed in range(12) if downtime(*faults, seed=seed, stale=(0, 1))] == []


@pytest.mark.parametrize(("share", "median"), [(0.0, 3), (0.2, 7), (0.5, 12), (0.8, 35)])
def test_throttling_does_not_prevent_a_failover(share, median):
    faults = Fault("api", "ab", 100, failure="throttled", share=share), Fault("crash")
    assert statistics.median(downtime(*faults, seed=seed, stale=(0, 1)) for seed in range(12)) < median
