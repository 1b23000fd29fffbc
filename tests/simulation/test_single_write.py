# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate a failover's one write of the Elastic IP when it is slow, refused or late, and with an earlier peer."""

from collections import Counter

import pytest

from evernat.aws.hedging import HEDGE_SECONDS
from lab.profiles import PROFILES
from lab.released import NoHistory
from tests.simulation.ec2 import FOREIGN
from tests.simulation.rules import TAKEN_FROM_HEALTHY
from tests.simulation.sandbox import CURRENT, MODELS, load
from tests.simulation.scenario import NO_MARKS, WRITES, Fault, Scenario
from tests.simulation.search import PROPAGATION_SECONDS, describe
from tests.simulation.world import World

CRASH, PAUSE = Fault("crash"), Fault("pause", seconds=5)
EACH_PROFILE = pytest.mark.parametrize("profile", PROFILES)


def run(*faults, **options):
    world = World(Scenario(faults, **{"effect_at": 1.0, "propagation": PROPAGATION_SECONDS, **options}))
    assert not world.rules.violation, describe(world)
    return world


def place(world):
    """Return the targets of the Elastic IP and its routes."""
    state = world.services["a"].state
    return [state["eni"], *state["routes"].values()]


def actions(world):
    """Return the resource agent's actions that make a node active, with their times."""
    return [(at, *words) for at, words in world.lines if words[1:] in (("start",), ("migrate_from",))]


def failing(failure, seconds=120):
    return Fault("api", "ab", seconds, failure=failure, action="AssociateAddress")


@pytest.mark.parametrize("tables", [1, 10])
@pytest.mark.parametrize(("write", "limit"), [(1, 6.0), (2, 8.0)])
def test_a_power_cut_costs_two_writes(monkeypatch, write, limit, tables):
    monkeypatch.setitem(PROFILES, "slow", PROFILES["default"]._replace(write_seconds=write - 0.1))
    world = run(CRASH, profile="slow", tables=tables)
    assert world.rules.downtime["a"] <= limit
    calls = Counter(action for _at, _node, action in world.calls)
    assert calls["DisassociateAddress"] == 0
    assert calls["ReplaceRoute"] == tables * (2 if write > HEDGE_SECONDS[0] else 1)  # an overdue one is repeated


@EACH_PROFILE
@pytest.mark.parametrize("seconds", [5, 25])
@pytest.mark.parametrize("failure", ["throttled", "refused"])
def test_a_failing_write_does_not_prolong_a_pause(profile, failure, seconds):
    world = run(failing(failure), PAUSE._replace(seconds=seconds), profile=profile)
    assert world.rules.downtime["a"] <= seconds + 5
    assert {state["eni"] for _at, state in world.services["a"].history} == {"a"}


@EACH_PROFILE
@pytest.mark.parametrize("fault", [CRASH, PAUSE._replace(seconds=100)], ids=str)
def test_a_refused_write_leaves_the_routes_with_the_address(profile, fault):
    """The peer cannot repair them."""
    service = run(failing("refused", 40), fault, profile=profile, tables=2).services["a"]
    routes = [{*state["routes"].values()} for at, state in service.history if at < 40]
    assert {"b"} in routes
    assert routes[-1] == {"a"}


def test_the_routes_are_not_returned_over_an_operators_change():
    change = Fault("operator moves route", after=4)
    world = run(failing("throttled"), PAUSE._replace(seconds=8), change, tables=2)
    assert place(world) == ["a", FOREIGN, "a"]


def test_returning_the_routes_does_not_forget_an_operators_route():
    """The next failover cannot read the routes, and relies on their last known state."""
    unreadable = Fault("api", "b", 60, after=8.5, failure="unavailable", action="DescribeRouteTables")
    pause = PAUSE._replace(seconds=8, after=10)
    world = run(
        Fault("operator moves route"), failing("throttled", 20), pause, unreadable, CRASH._replace(after=5), tables=2
    )
    assert any(state["eni"] == "a" and "b" in state["routes"].values() for _at, state in world.services["a"].history)
    assert place(world) == ["b", FOREIGN, "b"]


@EACH_PROFILE
def test_a_read_without_a_mark_keeps_the_compare_and_swap(profile):
    world = run(NO_MARKS, CRASH, profile=profile)
    assert [state["eni"] for _at, state in world.services["a"].history][:3] == ["a", "", "b"]


@EACH_PROFILE
@pytest.mark.parametrize("latency", [60, 240, 420])
@pytest.mark.parametrize("pause", [4.5, 15], ids=["the peer returns first", "a failover and a failback"])
def test_a_late_write_causes_no_failover(profile, pause, latency):
    late = Fault("api", "b", 4, latency=latency, action="AssociateAddress")
    world = run(late, PAUSE._replace(seconds=pause), profile=profile, duration=latency + 60)
    failbacks = [at for at, words in world.lines if "requests failback" in words]
    assert len(actions(world)) == 1 + len(failbacks), describe(world)
    assert world.rules.downtime["a"] < pause + 15


@EACH_PROFILE
@pytest.mark.parametrize("write", [3, 4, 6, 8])
@pytest.mark.parametrize("slow", [WRITES, WRITES[1:], WRITES[1:3], WRITES[3:]], ids=" ".join)
def test_slow_writes_only_delay_a_move(profile, write, slow):
    options = {"profile": profile, "durations": tuple((action, write) for action in slow)}
    for pause in (4, 8):
        assert run(PAUSE._replace(seconds=pause), **options).services["a"].moves <= 1
    assert place(run(Fault("switchover"), **options)) == ["b", "b"]
    spread = PROFILES[profile].flow_spread_seconds + PROFILES[profile].move_gap_seconds
    assert run(CRASH, **options).rules.downtime["a"] <= 4.2 + 2 * write + spread


def test_an_address_that_a_bypass_frees_after_an_unanswered_disassociation_stays_free():
    lost = Fault("api", "b", 20, failure="no request", action="DisassociateAddress")
    changes = Fault("operator bypasses", after=80), Fault("operator frees address", after=10)
    assert place(World(Scenario((NO_MARKS, lost, PAUSE._replace(seconds=11), *changes))))[0] == ""


@pytest.mark.parametrize(
    "change", ["nothing", "operator frees address", "operator moves address", "operator bypasses", "maintenance"]
)
def test_a_late_write_is_undone_only_if_no_operator_has_stepped_in(change):
    late = Fault("api", "b", 4, latency=120, action="AssociateAddress")
    world = World(Scenario((late, PAUSE, Fault(change, seconds=90, after=60)), effect_at=1.0))
    is_returned = any(words[:2] == ("b", "AssociateAddress") and "for" in words for _at, words in world.lines)
    assert is_returned == (change == "nothing")


def test_the_watch_for_a_late_write_ends_when_ec2_would_reject_it():
    world = run(Fault("api", "b", 4, failure="no request", action="AssociateAddress"), PAUSE, duration=1000)
    reads = [at for at, node, action in world.calls if (node, action) == ("b", "DescribeAddresses")]
    assert 900 < max(reads) < 930


def test_a_late_write_excuses_no_takeover_from_a_healthy_node(monkeypatch):
    monkeypatch.setattr(MODELS["evernat.resources.guard"], "answers", lambda _settings: False)
    late = Fault("api", "b", 4, latency=240, action="AssociateAddress")
    assert World(Scenario((late, PAUSE._replace(seconds=3)))).rules.violation == TAKEN_FROM_HEALTHY


def test_a_switchover_expects_that_the_repetition_of_a_throttled_write_takes_effect():
    throttled = Fault("api", "b", 25, "ReplaceRoute (dry run)", "throttled", share=0.7, action="AssociateAddress")
    slow = Fault("api", "ab", 25, latency=2, action="AssociateAddress")
    for seed in range(12):
        assert not run(Fault("switchover"), throttled, slow, seed=seed, effect_at=0.1).rules.downtime["a"]


@pytest.mark.parametrize(("change", "eni"), [("operator frees address", ""), ("operator moves address", FOREIGN)])
def test_an_operators_change_stays_after_an_unanswered_write(change, eni):
    lost = Fault("api", "b", 4, failure="no request", action="AssociateAddress")
    world = World(Scenario((lost, PAUSE._replace(seconds=4), Fault(change, after=60))))
    assert place(world)[0] == eni


@EACH_PROFILE
@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(
    ("fault", "node"), [(CRASH, "b"), (PAUSE, "b"), (Fault("partition", seconds=60), "a")], ids=str
)
@pytest.mark.parametrize("release", ["660631d7", "0a3eb19e"])
def test_a_node_of_the_last_release_is_a_safe_peer(release, profile, order, fault, node):
    try:
        load(release)
    except NoHistory as error:
        pytest.skip(str(error))
    world = run(fault._replace(seconds=fault.seconds * 2), versions=(release, CURRENT)[::order], profile=profile)
    assert place(world) == [node, node]
    assert world.rules.downtime["a"] <= (0 if node == "a" else 12)
