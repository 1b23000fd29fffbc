# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the rollout loop in simulated_rollout.py: cutovers, killed applies, a settled cluster's calls, AWS errors."""

from __future__ import annotations

import json
import re
from collections.abc import Callable

import pytest
from rollout import model, node
from rollout.commands import CommandError

from evernat.state import cutover
from lab import ROOT
from tests.support.terraform.simulated_rollout import HOOK_SECONDS, Machine, TimeIsUp, World

Scenario = Callable[[World], None]
Prepare = Callable[[Scenario], World]


def creation(world: World) -> None:
    world.begin_apply()


def settled(world: World) -> None:
    creation(world)
    world.run()


def settled_in_one_zone(world: World) -> None:
    world.homes = ("nat-a",)
    settled(world)


def new_setting(world: World) -> None:
    settled(world)
    world.begin_apply(token=2000)


def new_image(world: World) -> None:
    settled(world)
    world.begin_apply(image="ami-2")


def new_address(world: World) -> None:
    settled(world)
    world.holders["eipalloc-new"] = ""
    world.begin_apply(address="eipalloc-new")


def take_over(world: World) -> None:
    world.holders["eipalloc-a"] = world.routes["rtb-a"] = world.routes["rtb-b"] = "eni-other"
    world.begin_apply(take_over=True)


SCENARIOS = [creation, new_setting, new_image, new_address, take_over]


@pytest.fixture
def prepare(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Prepare:
    def create(scenario: Scenario) -> World:
        world = World(tmp_path_factory.mktemp("node"), monkeypatch)
        scenario(world)
        return world

    return create


def result(world: World) -> tuple[object, ...]:
    is_locked = bool(json.loads(world.objects.get("hosts/turn", [b"{}"])[-1]).get("until"))
    return world.outcome, world.lifecycle, world.writes, is_locked, "hosts/failed.json" in world.objects


def test_the_wait_for_the_routes_ends_only_when_the_peer_is_ready_again(prepare: Prepare) -> None:
    world = prepare(settled)
    world.begin_attempt("routes")
    world.is_peer_ready = False
    world.run(120)
    assert world.outcome == ""
    world.is_peer_ready = True
    world.run()
    assert world.outcome == "ready"


# --- cutovers


def test_other_zones_leave_the_old_nat_before_it_loses_its_address(prepare: Prepare) -> None:
    world = prepare(take_over)
    world.run()
    assert (world.outcome, world.writes) == ("ready", ["rtb-b", "eipalloc-a", "rtb-a"])
    assert (world.pending_at_configure[0], cutover.pending()) == (["eipalloc-a", "rtb-a", "rtb-b"], [])


def test_a_new_address_displaces_the_old_one_after_the_last_playbook(prepare: Prepare) -> None:
    world = prepare(new_address)
    world.run()
    assert (world.outcome, world.writes) == ("ready", ["eipalloc-new"])
    assert (world.pending_at_configure[-1], cutover.pending()) == (["eipalloc-new"], [])


def test_the_old_nat_keeps_everything_until_an_apply_finds_all_instances_ready(prepare: Prepare) -> None:
    world = prepare(take_over)
    world.is_peer_ready = False
    world.run()
    assert "nat-b could not take over" in world.outcome
    world.is_peer_ready = True
    world.run(until_outcome=False)
    assert world.writes == []
    world.begin_apply(take_over=True)
    world.run()
    assert (world.outcome, world.holders["eipalloc-a"]) == ("ready", "eni-a")


@pytest.mark.parametrize("denied", ["EC2: AssociateAddress", "EC2: ReplaceRoute"])
def test_a_missing_permission_stops_the_cutover_before_any_change(prepare: Prepare, denied: str) -> None:
    world = prepare(take_over)
    world.fails, world.error_code = lambda _number, name: name == denied, "UnauthorizedOperation"
    world.run()
    assert (world.outcome, world.writes) == ("nat-a: a call to EC2 failed: UnauthorizedOperation", [])


@pytest.mark.parametrize("holder", ["eni-other", ""])
@pytest.mark.parametrize("hands_over", [True, False])
def test_a_lost_address_is_not_taken_back_and_is_drift_unless_it_was_handed_over(
    prepare: Prepare, holder: str, hands_over: bool
) -> None:
    world = prepare(take_over)
    world.run()
    if hands_over:
        world.begin_apply(hand_over=True)
    world.holders["eipalloc-a"], world.routes["rtb-a"], world.writes = holder, "eni-other", []
    world.run(until_outcome=False)
    assert (world.writes, cutover.pending()) == ([], ["eipalloc-a", "rtb-a"] if hands_over else [])


REFUSAL = "cluster_token is 0: it must be from 200 to 600000 ms."


@pytest.fixture
def applied_tokens(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """The value of cluster_token in each run of the playbook, which refuses 0."""
    tokens: list[int] = []
    accept = Machine.configure

    def configure(machine: Machine, target: model.Target, *options: str) -> None:
        if target.variables["cluster_token"] == 0:
            raise CommandError("ansible-playbook", REFUSAL)
        tokens.append(target.variables["cluster_token"])
        accept(machine, target, *options)

    monkeypatch.setattr(Machine, "configure", configure)
    return tokens


def test_a_refused_setting_fails_the_first_apply_with_its_name(prepare: Prepare, applied_tokens: list[int]) -> None:
    world = prepare(lambda world: world.begin_apply(token=0))
    world.run(60)
    assert (world.outcome, applied_tokens) == (f"nat-a: {REFUSAL}", [])


def test_a_refused_setting_does_not_stop_a_hand_over(prepare: Prepare, applied_tokens: list[int]) -> None:
    world = prepare(take_over)
    world.run()
    world.begin_apply(token=0, hand_over=True)
    world.run(60, until_outcome=False)
    world.holders["eipalloc-a"], world.routes["rtb-a"], world.writes = "eni-other", "eni-other", []
    world.run(until_outcome=False)
    assert (world.writes, cutover.pending(), {*applied_tokens}) == ([], ["eipalloc-a", "rtb-a"], {1000})


@pytest.mark.parametrize("was_refused", [True, False])
def test_a_refused_setting_does_not_stop_a_replacement(
    prepare: Prepare, applied_tokens: list[int], was_refused: bool
) -> None:
    world = prepare(settled)
    world.begin_apply(token=0)
    if was_refused:
        world.run(60)
        assert world.outcome == f"nat-a: {REFUSAL}"
    (node.STATE_DIR / "report.json").unlink()
    applied_tokens.clear()
    world.exit_standby(has_rebooted=True)
    world.run(until_outcome=False)
    assert (world.lifecycle, {*applied_tokens}) == (model.IN_SERVICE, {1000})


@pytest.mark.parametrize(("scenario", "pending"), [(new_setting, []), (new_address, ["eipalloc-new"])])
def test_after_a_failed_apply_only_an_address_that_never_arrived_stays_pending(
    prepare: Prepare, scenario: Scenario, pending: list[str]
) -> None:
    world = prepare(scenario)
    world.is_peer_ready = False
    world.run()
    assert "nat-b could not take over" in world.outcome
    world.holders["eipalloc-b"] = ""
    world.run(60, until_outcome=False)
    assert cutover.pending() == pending


def test_no_address_moves_while_its_resource_is_in_maintenance_mode(prepare: Prepare) -> None:
    world = prepare(new_address)
    world.is_peer_ready = False
    world.run()
    world.is_peer_ready, world.maintained = True, ["eip-nat-a"]
    world.run(until_outcome=False)
    assert world.writes == []
    world.maintained = ["eip-nat-b"]
    world.run(until_outcome=False)
    assert world.writes == ["eipalloc-new"]


# --- a killed apply


@pytest.mark.parametrize("wait", ["instances", "routes"])
@pytest.mark.parametrize("may_delete", [True, False])
def test_the_next_attempt_is_answered_and_the_abandoned_stack_is_deleted_or_named(
    prepare: Prepare, capsys: pytest.CaptureFixture[str], wait: str, may_delete: bool
) -> None:
    world = prepare(settled)
    world.stacks = {}
    world.begin_attempt(wait)
    [abandoned] = world.stacks
    world.fails = lambda _number, name: name == "CloudFormation: signal"
    world.run(90)
    world.fails, world.error_code = lambda _number, name: "DeleteStack" in name and not may_delete, "AccessDenied"
    world.begin_attempt(wait)
    world.run(until_outcome=False)
    assert (world.outcome, abandoned in world.stacks) == ("ready", not may_delete)
    assert world.calls.count("CloudFormation: DeleteStack") == 1
    assert (f"delete-stack --stack-name {abandoned}" in capsys.readouterr().out) is not may_delete


def test_the_waits_of_an_earlier_release_are_answered(prepare: Prepare) -> None:
    world = prepare(creation)
    world.begin_attempt(is_announced=False)
    world.run()
    assert world.outcome == "ready"


# --- a settled cluster


def management_calls(world: World) -> set[str]:
    world.calls = []
    world.run(until_outcome=False)
    return {name for name in world.calls if not name.startswith("S3")}


@pytest.mark.parametrize(("scenario", "calls"), [(settled_in_one_zone, set()), (settled, {"EC2: DescribeRouteTables"})])
def test_a_settled_cluster_polls_only_for_new_subnets(prepare: Prepare, scenario: Scenario, calls: set[str]) -> None:
    assert management_calls(prepare(scenario)) == calls


def test_a_new_cidr_block_is_served_within_a_minute(prepare: Prepare) -> None:
    world = prepare(settled_in_one_zone)
    world.cidrs.append("100.64.0.0/16")
    world.run(60, until_outcome=False)
    assert (world.clients, management_calls(world)) == (["10.0.128.0/17", "100.64.0.0/16"], set())


@pytest.mark.parametrize(("main_table", "table"), [("", "rtb-a"), ("rtb-a", "")], ids=["explicit", "main table"])
def test_a_new_subnet_is_served_within_a_minute(prepare: Prepare, main_table: str, table: str) -> None:
    world = prepare(creation)
    world.main_table = main_table
    world.run()
    world.subnets["10.0.200.0/24"] = table
    world.run(60, until_outcome=False)
    assert world.clients == ["10.0.200.0/24"]


def test_a_route_to_the_standby_is_repaired_once_the_drift_check_reports_it(prepare: Prepare) -> None:
    world = prepare(settled_in_one_zone)
    world.routes["rtb-a"], world.problems = "eni-b", ["drift"]
    world.run(90, until_outcome=False)
    assert (world.routes["rtb-a"], management_calls(world)) == ("eni-a", set())


def test_no_route_is_repaired_in_maintenance_mode(prepare: Prepare) -> None:
    world = prepare(settled_in_one_zone)
    world.routes["rtb-a"], world.problems, world.maintained = "eni-b", ["drift"], ["eip-nat-a"]
    world.run(90, until_outcome=False)
    assert world.routes["rtb-a"] == "eni-b"


def test_a_new_lifecycle_state_is_reported_within_a_minute(prepare: Prepare) -> None:
    world = prepare(settled_in_one_zone)
    world.lifecycle = "Standby"
    world.run(60, until_outcome=False)
    assert json.loads(world.objects["hosts/nat-a.json"][-1])["lifecycle"] == "Standby"


@pytest.mark.parametrize(("has_rebooted", "seconds"), [(True, 90), (False, HOOK_SECONDS - 100)])
def test_the_hook_after_an_unseen_standby_is_answered(prepare: Prepare, has_rebooted: bool, seconds: int) -> None:
    world = prepare(settled_in_one_zone)
    world.exit_standby(has_rebooted)
    world.run(seconds, until_outcome=False)
    assert world.lifecycle == "InService"


def test_the_simulation_has_the_hook_timeout_of_the_module() -> None:
    assert re.search(rf"heartbeat_timeout += {HOOK_SECONDS}\n", (ROOT / "terraform/instances.tf").read_text())


# --- NAT64


def enabling_nat64(world: World) -> None:
    settled_in_one_zone(world)
    world.has_nat64 = True
    world.begin_apply()


@pytest.mark.parametrize(
    ("problems", "reason"), [(["nat64-down"], "not ready for NAT64"), ([], "the NAT64 route of rtb-a does not lead")]
)
def test_apply_waits_for_the_translator_and_then_its_route(prepare: Prepare, problems: list[str], reason: str) -> None:
    world = prepare(enabling_nat64)
    world.problems = problems
    world.run(600)
    assert reason in world.outcome


def test_a_nat64_route_to_the_standby_is_repaired_and_a_new_block_is_served(prepare: Prepare) -> None:
    world = prepare(enabling_nat64)
    world.nat64_routes["rtb-a"] = "eni-b"
    world.run()
    assert (world.outcome, world.nat64_routes) == ("ready", {"rtb-a": "eni-a"})
    world.ipv6_cidrs.append("2001:db8:2::/56")
    world.run(60, until_outcome=False)
    assert (world.ipv6_clients, management_calls(world)) == (world.ipv6_cidrs, set())


def test_known_subnets_are_not_read_again(prepare: Prepare) -> None:
    world = prepare(settled)
    world.subnets["10.0.200.0/24"] = "rtb-a"
    world.run(1800, until_outcome=False)
    world.calls = []
    world.run(until_outcome=False)
    assert "EC2: DescribeRouteTables" in world.calls
    assert "EC2: DescribeSubnets" not in world.calls


def test_a_cutover_includes_the_nat64_routes(prepare: Prepare) -> None:
    world = prepare(lambda _world: None)
    world.has_nat64, world.nat64_routes = True, dict.fromkeys(world.routes, "eni-other")
    take_over(world)
    world.run()
    assert (world.outcome, world.nat64_routes) == ("ready", world.routes)


# --- AWS errors


@pytest.mark.parametrize("scenario", SCENARIOS)
@pytest.mark.slow
def test_one_error_changes_no_result(prepare: Prepare, scenario: Scenario) -> None:
    expected = prepare(scenario)
    expected.run()
    assert result(expected)[:2] == (("", "Terminating") if scenario is new_image else ("ready", "InService"))
    for failing, name in enumerate(expected.calls):
        world = prepare(scenario)
        world.fails = lambda number, _name, failing=failing: number == failing
        world.run()
        assert result(world) == result(expected), f"call {failing}, {name}"
        assert len(world.pending_at_configure) == len(expected.pending_at_configure), f"call {failing}, {name}"


@pytest.mark.parametrize("code", ["ConnectionError", "Throttling", "UnauthorizedOperation"])
@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_failed_call_does_not_repeat_the_playbook_before_it(prepare: Prepare, code: str, is_restarted: bool) -> None:
    expected = prepare(new_address)
    expected.run()
    world = prepare(new_address)
    playbooks = len(expected.pending_at_configure)
    failed = []

    def fails(_number: int, name: str) -> bool:
        if name != "EC2: DescribeAddresses" or len(world.pending_at_configure) < playbooks or failed:
            return False
        failed.append(name)
        if is_restarted:
            raise TimeIsUp
        return True

    world.fails, world.error_code = fails, code
    world.run()
    world.run()
    assert (world.outcome, len(failed), len(world.pending_at_configure)) == ("ready", 1, playbooks)


def test_a_new_instance_frees_a_leftover_address_despite_one_error(prepare: Prepare) -> None:
    world = prepare(creation)
    world.holders["eipalloc-old"] = "eni-a"
    world.fails = lambda _number, name: name == "EC2: DisassociateAddress" and world.calls.count(name) == 1
    world.run()
    assert (world.outcome, world.holders["eipalloc-old"]) == ("ready", "")


def test_an_association_that_only_a_stale_read_shows_fails_no_change(prepare: Prepare) -> None:
    world = prepare(new_address)
    world.holders["eipalloc-old"] = "eni-a"
    world.fails = lambda _number, name: name == "EC2: DisassociateAddress"
    world.error_code = "InvalidAssociationID.NotFound"
    world.run()
    assert (world.outcome, world.calls.count("EC2: DisassociateAddress")) == ("ready", 1)


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_a_lasting_error_is_named_and_the_next_apply_succeeds(prepare: Prepare, scenario: Scenario) -> None:
    expected = prepare(scenario)
    expected.run()
    for failing in sorted({*expected.calls}):
        world = prepare(scenario)
        world.fails = lambda number, name, failing=failing: name == failing and number > 0
        world.run()
        service = failing.partition(":")[0]
        carries_the_message = service == "CloudFormation" or failing == "S3: GET attempt.json"
        if not carries_the_message and result(world)[:2] != result(expected)[:2]:
            assert f"a call to {service} failed" in world.outcome, failing
        if world.lifecycle != "Terminating":
            world.fails = lambda _number, _name: False
            world.begin_attempt()
            world.run()
            assert result(world) == result(expected), failing


@pytest.mark.slow
def test_no_lasting_error_ends_an_instance_that_has_become_active(prepare: Prepare) -> None:
    expected = prepare(creation)
    expected.run()
    for failing in sorted({*expected.calls, "S3", "EC2", "CloudFormation"}):
        world = prepare(creation)
        configured = world.pending_at_configure
        world.fails = lambda _number, name, failing=failing, runs=configured: name.startswith(failing) and bool(runs)
        world.run(HOOK_SECONDS + 100, until_outcome=False)
        assert world.lifecycle == ("Pending:Wait" if "CompleteLifecycle" in failing else "InService"), failing


@pytest.mark.parametrize(
    "failing",
    ["CloudFormation", "Auto Scaling: Describe", "S3: PUT hosts/nat-a.json", "S3: GET attempt", "S3: GET members"],
)
def test_an_instance_joins_without_the_calls_that_it_does_not_need(prepare: Prepare, failing: str) -> None:
    world = prepare(creation)
    world.fails = lambda _number, name: name.startswith(failing)
    world.run(60)
    assert world.lifecycle == "InService"


def test_a_key_that_is_briefly_invisible_is_no_intrusion(prepare: Prepare) -> None:
    world = prepare(creation)
    get, visible_at = world.get, world.now + 60
    world.get = lambda key, *more: None if "authkey" in key and world.now < visible_at else get(key, *more)
    world.run()
    assert world.outcome == "ready"
