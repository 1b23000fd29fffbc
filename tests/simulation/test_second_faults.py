# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate particular second faults during a move, which need other conditions or tighter limits than the sweep's."""

import pytest

from tests.simulation.scenario import Fault, Scenario
from tests.simulation.search import describe
from tests.simulation.sweep import JITTER_SECONDS, MOMENT, MOVES, SWITCHOVER, Sweep, time_of
from tests.simulation.world import FIRST_FAULT_AT, World

LEASE = "evernat:serves"
SLOW_ASSOCIATION = (("AssociateAddress", 2.0),)


def run(*faults, **options):
    world = World(Scenario(faults, **options))
    assert not world.rules.violation, describe(world)
    return world


def needless_leases(world):
    """Return the leases that a node wrote while the other one had the Elastic IP."""
    first_owner = {}
    for _at, state in world.services["a"].history:
        first_owner.setdefault(state["tags"].get(LEASE), state["eni"])
    return [lease for lease, owner in first_owner.items() if lease and not lease.startswith(f"{owner} ")]


@pytest.mark.parametrize("seed", range(8))
def test_the_source_writes_no_lease_if_the_target_fails_as_soon_as_it_has_the_address(seed):
    sweep = Sweep(MOVES["switchover"], seed=seed, latency=0.03, effect_at=0.1)
    world = sweep.run(Fault("crash", "b"), time_of(sweep.plain, "b AssociateAddress") + MOMENT)
    assert not needless_leases(world), describe(world)
    assert world.rules.downtime["a"] < 6


def test_a_throttled_lease_is_given_up_with_the_address():
    throttled = Fault("api", "a", 7, failure="throttled", action=LEASE)
    world = run(throttled, SWITCHOVER, Fault("crash", "b", after=1.3), durations=SLOW_ASSOCIATION, effect_at=0.9)
    assert not needless_leases(world), describe(world)


@pytest.mark.parametrize("delay", [MOMENT, 0.5, 3.0])
@pytest.mark.parametrize("profile", ["default", "adverse"])
def test_the_target_writes_no_lease_if_the_source_fails_after_a_rollback(profile, delay):
    sweep = Sweep(MOVES["rollback"], profile=profile)
    world = sweep.run(Fault("crash"), sweep.begins_at + delay)
    assert not needless_leases(world), describe(world)


@pytest.mark.parametrize("seconds", [0.1, 0.7])
def test_packet_loss_does_not_end_the_wait_for_a_rollback(seconds):
    sweep = Sweep(MOVES["rollback of a route"], propagation=5)
    world = sweep.run(Fault("link cut", seconds=seconds), sweep.begins_at + 0.5)
    assert time_of(world, "b stop") == pytest.approx(sweep.ends_at, abs=1.0), describe(world)


def test_a_target_that_cannot_return_the_address_keeps_it_in_a_partition():
    sweep = Sweep(MOVES["rollback of a route"])
    before_the_call = sweep.begins_at - sweep.scenario.latency - FIRST_FAULT_AT
    no_return = Fault("api", "b", 20, after=before_the_call, failure="refused", action="AssociateAddress")
    world = run(*sweep.scenario.faults, no_return, Fault("partition", seconds=30, after=30), propagation=2)
    assert world.services["a"].moves == 1, describe(world)
    assert "/run/evernat-a.returning" not in world.nodes["b"].files  # it would suppress leases during later actions


def test_a_resumed_node_does_not_claim_the_address_of_a_successor_that_fails():
    world = run(Fault("pause", seconds=4), Fault("crash", "b", after=7), profile="adverse", propagation=2)
    assert not needless_leases(world), describe(world)
    assert world.rules.downtime["a"] < 25


@pytest.mark.parametrize("after", [0.2, 0.3, 0.4])
def test_a_live_source_keeps_its_address_in_a_partition_after_migrate_to(after):
    """Its lease must not wait for a check of the address, which takes longer than the standby waits."""
    faults = SWITCHOVER, Fault("partition", seconds=30, after=after)
    world = run(*faults, durations=SLOW_ASSOCIATION)
    assert time_of(world, "a migrate_to") < time_of(world, "FAULT: partition")
    assert world.services["a"].moves == 0, describe(world)


@pytest.mark.parametrize("after", [3.5, 4.5, 5.5])
def test_a_new_watcher_on_the_target_does_not_undo_a_switchover(after):
    world = run(SWITCHOVER, Fault("kill watcher", "b", after=after), profile="adverse", propagation=2)
    assert world.services["a"].moves == 1, describe(world)


def test_a_new_watcher_does_not_trust_an_address_that_its_node_had_before_a_pause():
    world = run(Fault("pause", seconds=8), Fault("replace watcher", after=7), profile="adverse")
    assert world.services["a"].moves == 1, describe(world)


@pytest.mark.parametrize("subject", ["evernat:asked", "DescribeAddresses"])
@pytest.mark.parametrize("seconds", [3.5, 6.0])
def test_a_lost_request_to_a_slow_api_costs_less_than_its_timeout(seconds, subject):
    action = subject if subject.startswith("Describe") else "CreateTags"
    lost = Fault("api", "b", 30, failure="no request", action=subject, once=True)
    plain = run(Fault("crash"), durations=((action, seconds),))
    world = run(lost, Fault("crash"), durations=((action, seconds),))
    # The repetition follows after 1.5 s, and after a lost call the standby reads the lease twice more.
    fresh_read = seconds + 0.1
    limit = 1.5 + 2 * (0.8 + fresh_read + JITTER_SECONDS)
    assert world.rules.downtime["a"] - plain.rules.downtime["a"] < limit, describe(world)
