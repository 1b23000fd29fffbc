# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate lasting EC2 faults, gray failures and operators' changes, in each profile and with default settings."""

import itertools

import pytest
import yaml

from lab import ROOT
from lab.profiles import PROFILES
from tests.simulation.ec2 import DELETED, FOREIGN
from tests.simulation.scenario import FOREVER, Fault, Scenario
from tests.simulation.search import PROPAGATION_SECONDS, describe
from tests.simulation.world import World

CRASH, SWITCHOVER, BYPASS = Fault("crash"), Fault("switchover"), Fault("operator moves route")
GRAY = Fault("path failure", seconds=FOREVER)
FAILURES = ("refused", "throttled", "unavailable", "no request", "response lost")


def lasting(action, failure, after=0.0):
    return Fault("api", "ab", FOREVER, after, failure, action=action)


@pytest.fixture(params=PROFILES)
def run(request):
    def simulate(*faults, checks_rules=True, **options):
        world = World(Scenario(faults, profile=request.param, propagation=PROPAGATION_SECONDS, **options))
        assert not (checks_rules and world.rules.violation), describe(world)
        return world

    return simulate


def downtime(world):
    return world.rules.downtime["a"]


def owners(world):
    """Return the nodes that have had the Elastic IP, in order."""
    return "".join({state["association"]: state["eni"] for _at, state in world.services["a"].history}.values())


def routes(world):
    return [*world.services["a"].state["routes"].values()]


def report(world):
    return world.nodes["b"].members["a"].attributes


def test_the_failback_delay_is_the_shipped_one():
    defaults = yaml.safe_load((ROOT / "roles/cluster/defaults/main.yml").read_text())
    assert Scenario(()).home_after == defaults["cluster_home_after"]


# --- lasting EC2 faults


@pytest.mark.parametrize("stale", [(11, 11), (12, 12), (13, 13), (14, 14), (20, 20), (30, 30), (120, 120), (0, 60)])
def test_lagging_reads_prevent_no_failover(run, stale):
    assert downtime(run(CRASH, stale=stale)) < 60


@pytest.mark.parametrize("lag", [14, 25])
def test_lagging_reads_cause_no_failover_in_a_partition(run, lag):
    assert owners(run(Fault("partition", seconds=150), stale=(lag, lag))) == "a"


@pytest.mark.parametrize("failure", FAILURES)
@pytest.mark.parametrize("action", ["CreateTags", "DescribeRouteTables"])
def test_a_failing_action_prevents_no_failover(run, action, failure):
    assert downtime(run(lasting(action, failure), CRASH)) < 60


def test_partitioned_nodes_that_cannot_write_a_lease_slow_down(run):
    world = run(lasting("CreateTags", "throttled"), Fault("partition", seconds=900))
    assert len(owners(world)) <= 7


@pytest.mark.parametrize("latency", [0.1, 2])
def test_thirty_routes_follow_soon_after_ec2_recovers(run, latency):
    outage = Fault("api", "b", 30, failure="unavailable", action="ReplaceRoute")
    assert downtime(run(outage, CRASH, tables=30, latency=latency)) < 60


@pytest.mark.parametrize("faults", [(), (Fault("operator deletes table"),)])
def test_thirty_tables_and_a_deleted_one_prevent_no_failover_or_failback(run, faults):
    world = run(*faults, Fault("reboot", seconds=30), tables=30, latency=0.4, duration=360)
    assert owners(world) == "aba"
    assert downtime(world) < 20


@pytest.mark.parametrize(
    "faults",
    [
        (SWITCHOVER,),
        (lasting("CreateTags", "refused"), Fault("crash", "b")),
        (lasting("CreateTags", "refused"), lasting("AssociateAddress", "throttled"), Fault("crash", "b")),
        (lasting("ReplaceRoute", "refused"), Fault("route to", "b")),
        (lasting("ReplaceRoute", "unavailable"), Fault("reboot", seconds=20)),
        (Fault("operator moves address"), BYPASS),
    ],
    ids=lambda faults: ", ".join(map(str, faults)),
)
def test_no_lasting_state_repeats_an_association(run, faults):
    world = run(*faults, duration=280, checks_rules=False)
    assert downtime(world) < 30
    assert not [at for at, _node, action in world.calls if action == "AssociateAddress" and at > 80]


@pytest.mark.parametrize(("seconds", "moves"), [(FOREVER, "abab"), (400, "ababa")])
def test_a_failback_moves_the_address_only_once_while_just_the_dry_runs_of_its_routes_pass(run, seconds, moves):
    outage = Fault("api", "ab", seconds, 30, "unavailable", action="ReplaceRoute", spares_dry_runs=True)
    world = run(SWITCHOVER, outage, home_after=30, duration=900, checks_rules=False)
    assert (owners(world), routes(world)) == (moves, [moves[-1]])


# --- switchovers


def test_a_switchover_costs_only_the_gap_of_aws(run):
    world = run(SWITCHOVER, duration=100)
    assert (owners(world), "refusal" in report(world)) == ("ab", False)
    assert downtime(world) <= 3.1 * world.profile.move_gap_seconds


def test_a_switchover_to_a_node_without_internet_is_rolled_back(run):
    world = run(GRAY._replace(nodes="b"), SWITCHOVER, tables=2)
    assert (owners(world), routes(world)) == ("aba", ["a", "a"])
    assert "the traffic did not arrive" in report(world)["refusal"]
    assert world.services["a"].owner.active_since < 0  # the source never stopped
    assert downtime(world) < 35


@pytest.mark.parametrize(("after", "moves"), [(0.0, "a"), ("ReplaceRoute (dry run)", "aba")])
@pytest.mark.parametrize("failure", FAILURES[:4])
def test_a_switchover_without_its_routes_fails(run, failure, after, moves):
    world = run(SWITCHOVER, lasting("ReplaceRoute", failure, after))
    assert (owners(world), routes(world)) == (moves, ["a"])
    assert "route" in report(world)["refusal"]
    assert "path" not in world.nodes["a"].members["a"].attributes  # the source has diagnosed no failure


@pytest.mark.parametrize(
    ("propagation", "faults"),
    [(12, (lasting("ReplaceRoute", "unavailable", "ReplaceRoute (dry run)"),)), (22, ())],
    ids=["for a route", "for late traffic"],
)
def test_a_rollback_costs_no_downtime_while_aws_propagates_slowly(propagation, faults):
    world = World(Scenario((SWITCHOVER, *faults), propagation=propagation, duration=120))
    assert (owners(world), downtime(world)) == ("aba", 0)


def test_a_switchover_that_cannot_be_verified_reports_that(run):
    world = run(Fault("internet outage", seconds=60), SWITCHOVER)
    assert "could not be verified" in report(world)["remark"]


# --- gray failures


@pytest.mark.parametrize("faults", [(), (Fault("reboot", seconds=20, after=90),)])
def test_a_gray_failure_moves_the_traffic_once_and_for_good(run, faults):
    world = run(GRAY, *faults, duration=480)
    assert owners(world) == "ab"
    assert downtime(world) < 60


def test_a_verified_switchover_resumes_failback(run):
    world = run(GRAY._replace(seconds=60), *(SWITCHOVER._replace(after=90),) * 2, duration=520)
    assert owners(world) == "ababa"


def test_a_failback_that_finds_no_internet_is_not_repeated(run):
    assert owners(run(SWITCHOVER, GRAY._replace(after=30), home_after=60, duration=400)) == "abab"


@pytest.mark.parametrize("kind", ["internet outage", "dead servers"])
def test_an_outage_beyond_the_cluster_moves_nothing(run, kind):
    assert owners(run(Fault(kind, "ab", 200))) == "a"


@pytest.mark.parametrize("kind", ["blocked targets", "blocked trace"])
def test_a_failing_check_moves_working_clients_once(run, kind):
    assert owners(run(Fault(kind, seconds=1300, after=30), path_holddown=600)) == "ab"


def test_an_outage_after_a_failing_check_is_still_failed_over(run):
    world = run(Fault("blocked targets", seconds=400, after=30), GRAY._replace(nodes="b", after=200), path_holddown=30)
    assert owners(world) == "aba"


def test_two_failed_nodes_are_tried_at_growing_intervals(run):
    world = run(Fault("path failure", "ab", 1000))
    moved_at = {state["association"]: at for at, state in reversed(world.services["a"].history) if at > 0}
    times = sorted(at for association, at in moved_at.items() if not association.endswith("/0"))
    intervals = [later - earlier for earlier, later in itertools.pairwise(times)]
    assert 4 <= len(times) <= 8
    assert intervals[-1] > 2 * intervals[0]


@pytest.mark.parametrize(
    "faults",
    [
        (GRAY._replace(seconds=60), GRAY._replace(nodes="b", after=200)),
        (Fault("internet outage", seconds=90), SWITCHOVER._replace(after=40), GRAY._replace(nodes="b", after=200)),
        (SWITCHOVER, Fault("internet outage", seconds=40, after="AssociateAddress"), GRAY._replace(after=200)),
    ],
    ids=["an earlier failure", "a switchover in an outage", "an outage in a switchover"],
)
def test_a_record_of_a_path_failure_prevents_no_failover(run, faults):
    is_rolled_back = faults[0] == SWITCHOVER  # its target mistakes the shared outage for its own fault
    world = run(*faults, checks_rules=not is_rolled_back)
    assert owners(world)[-1] != faults[-1].nodes
    assert downtime(world) < sum(fault.seconds for fault in faults[:-1]) + 60


# --- operators' changes


@pytest.mark.parametrize("move", [CRASH, SWITCHOVER, Fault("pause", seconds=8), Fault("reboot", "ab", 60)], ids=str)
def test_no_move_takes_a_route_from_a_gateway(run, move):
    world = run(BYPASS, move, tables=2, home_after=20)
    assert routes(world) == [FOREIGN, owners(world)[-1]]


def test_a_switchover_reports_the_route_that_it_left(run):
    assert "a/0 stays with a target outside" in report(run(BYPASS, SWITCHOVER))["remark"]


def test_a_failover_takes_a_blackhole_route(run):
    assert routes(run(Fault("operator deletes gateway"), CRASH)) == ["b"]


def test_a_blackhole_route_is_taken_after_its_write_has_failed(run):
    outage = Fault("api", "b", 20, failure="unavailable", action="ReplaceRoute")
    assert routes(run(Fault("operator deletes gateway"), outage, CRASH)) == ["b"]


def test_a_blackhole_route_is_taken_although_it_was_last_known_as_live(run):
    outage = Fault("api", "b", 20, 150, "throttled", action="DescribeRouteTables")
    assert routes(run(BYPASS, outage, Fault("operator deletes gateway"), CRASH)) == ["b"]


def test_a_gateway_that_is_deleted_after_a_failover_is_only_drift(run):
    world = run(BYPASS, CRASH, Fault("operator deletes gateway", after=60), duration=250, checks_rules=False)
    assert routes(world) == [DELETED]


def test_drift_repair_lets_a_failover_take_any_route(run):
    assert routes(run(BYPASS, CRASH, parameters=(("repair_drift", ["route"]),))) == ["b"]


@pytest.mark.parametrize("move", [CRASH, SWITCHOVER, Fault("reboot", "ab", 60)], ids=str)
def test_a_tagged_bypass_holds_against_drift_repair(run, move):
    world = run(Fault("operator bypasses"), move, tables=2, home_after=20, parameters=(("repair_drift", ["route"]),))
    assert routes(world) == [FOREIGN, owners(world)[-1]]


def test_a_tagged_bypass_holds_although_the_last_known_routes_predate_it(run):
    unreadable = Fault("api", "ab", 20, 150, "no request", action="DescribeRouteTables")
    assert routes(run(unreadable, Fault("operator bypasses"), CRASH, tables=2)) == [FOREIGN, "b"]


@pytest.mark.parametrize("failure", ["throttled", "no request"])
def test_without_a_read_the_last_known_routes_count(run, failure):
    world = run(BYPASS, lasting("DescribeRouteTables", failure, 150), CRASH, tables=2)
    assert routes(world) == [FOREIGN, "b"]
    assert downtime(world) < downtime(run(CRASH)) + 0.5


@pytest.mark.parametrize("latency", [0.7, 1.0])
def test_a_slow_read_does_not_overwrite_an_operators_route(run, latency):
    slow = Fault("api", "ab", FOREVER, 150, latency=latency, action="DescribeRouteTables")
    assert routes(run(slow, BYPASS, CRASH._replace(after=120), tables=2)) == [FOREIGN, "b"]


@pytest.mark.parametrize("change", [Fault("operator frees address"), Fault("route to", "b")], ids=str)
def test_maintenance_mode_suspends_the_reconciler(run, change):
    world = run(Fault("maintenance", seconds=100), Fault("crash", "b"), change._replace(after=10))
    assert min(at for at, _node, action in world.calls if action in ("AssociateAddress", "ReplaceRoute")) > 103


# --- the margins that shorter timers would use up


@pytest.mark.parametrize(
    "faults",
    [(Fault("pause", seconds=1.6),), (Fault("api", "a", 8, latency=1.0), Fault("partition", seconds=5))],
    ids=["pause", "latency"],
)
def test_a_short_pause_or_a_slow_lease_causes_no_failover(faults):
    assert {owners(World(Scenario(faults, seed, effect_at=1.0))) for seed in range(10)} == {"a"}
