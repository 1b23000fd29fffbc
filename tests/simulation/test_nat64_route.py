# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate the route for 64:ff9b::/96 in failovers and switchovers."""

import pytest

from tests.simulation.ec2 import CLUSTER, DEFAULT_ROUTE, FOREIGN, NAT64_PREFIX
from tests.simulation.scenario import FOREVER, Fault, Scenario
from tests.simulation.search import describe
from tests.simulation.world import World
from tests.support.simulated_clusters import INTERRUPTED_MOVES, TOPOLOGIES

CRASH = Fault("crash")
JITTER_SECONDS = 0.06  # the calls of two runs differ by their random latencies


def run(*faults, nat64=(CLUSTER,), **options):
    world = World(Scenario(faults, nat64=nat64, **options))
    assert not world.rules.violation, describe(world)
    return world


def written_at(world, destination):
    return max(at for at, words in world.lines if words[1:] == ("ReplaceRoute", destination))


def ipv4_ready_at(world):
    return max(written_at(world, DEFAULT_ROUTE), world.services["a"].owner.active_since)


@pytest.mark.parametrize("topology", TOPOLOGIES)
@pytest.mark.parametrize("kind", ["crash", "switchover"])
def test_only_the_clusters_own_route_moves(kind, topology):
    world = run(Fault(kind), tables=3, nat64=(CLUSTER, FOREIGN, ""), **TOPOLOGIES[topology])
    assert world.services["a"].state["nat64"] == {"a/0": "b", "a/1": FOREIGN}


@pytest.mark.parametrize("latency", [0.03, 0.1, 1, 5])
@pytest.mark.parametrize("kind", ["crash", "switchover"])
def test_the_route_closely_follows_the_default_route(kind, latency):
    world = run(Fault("api", "ab", 40, latency=latency), Fault(kind), tables=3, latency=0.03)
    head_start = latency if kind == "crash" else 0  # a failover sends the default routes with the Elastic IP
    assert 0 < written_at(world, NAT64_PREFIX) - written_at(world, DEFAULT_ROUTE) < 0.25 + head_start


@pytest.mark.parametrize("failure", ["no request", "throttled", "refused"])
@pytest.mark.parametrize("action", ["DescribeRouteTables", NAT64_PREFIX])
def test_a_failing_call_does_not_delay_ipv4_and_is_repeated_later(action, failure):
    faults = Fault("api", "b", 20, failure=failure, action=action), CRASH
    world = run(*faults)
    assert ipv4_ready_at(world) < ipv4_ready_at(run(*faults, nat64=())) + JITTER_SECONDS
    assert written_at(world, NAT64_PREFIX) > 20


def test_a_throttled_default_route_goes_first():
    world = run(Fault("api", "b", 4, failure="throttled", action=DEFAULT_ROUTE), CRASH, latency=0.03)
    assert 7 < written_at(world, DEFAULT_ROUTE) < written_at(world, NAT64_PREFIX) < 8


@pytest.mark.parametrize("name", INTERRUPTED_MOVES)
def test_an_interrupted_move_converges_with_both_routes(name):
    faults, seconds, _rule = INTERRUPTED_MOVES[name]
    assert run(*faults).rules.downtime["a"] <= seconds


def test_a_route_that_is_deleted_after_the_read_stays_deleted():
    world = run(CRASH, Fault("operator deletes nat64 routes", after="DisassociateAddress"))
    assert world.services["a"].state["nat64"] == {}


def test_a_slow_failover_reads_the_route_again():
    outage = Fault("api", "b", 20, failure="throttled", action="AssociateAddress")
    world = run(outage, CRASH, Fault("operator moves nat64 route", after=8))
    assert world.services["a"].state["nat64"] == {"a/0": FOREIGN}


def test_a_route_that_is_created_for_the_standby_is_repointed():
    assert run(Fault("nat64 route to", "b"), nat64=("",), duration=80).services["a"].state["nat64"] == {"a/0": "a"}


def test_without_nat64_a_route_to_the_peer_stays():
    assert run(Fault("nat64 route to"), CRASH, nat64=()).services["a"].state["nat64"] == {"a/0": "a"}


@pytest.mark.parametrize(("after", "target"), [(0, "a"), (150, "b")])
def test_an_unreadable_route_moves_only_if_it_was_last_known_as_the_clusters(after, target):
    outage = Fault("api", "ab", FOREVER, after, "throttled", action="DescribeRouteTables")
    world = World(Scenario((outage, CRASH), tables=2, nat64=(CLUSTER, FOREIGN)))
    assert world.services["a"].state["nat64"] == {"a/0": target, "a/1": FOREIGN}
