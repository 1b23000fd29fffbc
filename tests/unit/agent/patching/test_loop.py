# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the order and the results of patch runs on simulated nodes."""

from __future__ import annotations

import json

import pytest

from _evernat_core.maintenance_window import WEEK
from evernat.state.patching import FAILED, PENDING, SKIPPED, SUCCEEDED, parse
from tests.support.node.patch_runs import Cluster, Node


@pytest.fixture(params=range(3))
def build(request, monkeypatch):
    return lambda names="ab", homes="a": Cluster(monkeypatch, names, homes, request.param)


def test_the_standby_goes_first_and_carries_traffic_before_the_next_node_begins(build):
    cluster = build()
    assert cluster.run() == {SUCCEEDED}
    assert cluster.events == ["patch b", "traffic to b", "patch a", "traffic to a"]


def test_a_floating_eni_moves_once(build):
    cluster = build(homes="")
    assert (cluster.run(), cluster.events) == ({SUCCEEDED}, ["patch b", "traffic to b", "patch a"])


def test_each_of_three_nodes_ends_with_its_own_egress_ip(build):
    cluster = build("abc", "abc")
    assert (cluster.run(), cluster.patched(), [*cluster.holders.values()]) == ({SUCCEEDED}, [*"cba"], [*"abc"])


def test_nothing_moves_without_updates_or_outside_the_window(build):
    cluster = build()
    for node in cluster.nodes.values():
        node.has_updates = False
    assert cluster.run() == {SUCCEEDED}
    cluster.nodes["a"].has_updates = True
    assert (cluster.run(), cluster.events) == ({SUCCEEDED}, [])


@pytest.mark.parametrize(("fault", "reason"), [("boot", "b has not returned"), ("forwarding", "b did not forward")])
def test_a_broken_node_ends_the_run(build, fault, reason):
    cluster = build()
    cluster.nodes["b"].fault = fault
    assert (cluster.run(), cluster.events) == ({FAILED}, ["patch b"])
    assert cluster.nodes["a"].progress.last_reason.startswith(reason)


@pytest.mark.parametrize("problem", [{"obstacle": "a bypass"}, {"is_partitioned": True}])
def test_nothing_begins_until_a_problem_is_over(build, problem):
    cluster = build()
    vars(cluster).update(problem)
    assert (cluster.run(), cluster.events) == ({SKIPPED}, [])
    cluster.now += WEEK - 4000
    cluster.run(1000)
    assert cluster.events == []
    cluster.obstacle, cluster.is_partitioned = "", False
    assert (cluster.run(), cluster.patched()) == ({SUCCEEDED}, ["b", "a"])


@pytest.mark.parametrize("fault", ["", "boot"])
def test_a_replacement_installs_nothing_until_the_next_window(build, fault):
    cluster = build()
    cluster.nodes["b"].fault = fault
    results = cluster.run()
    cluster.events.clear()
    cluster.nodes["b"] = Node("b", "i-new", progress=cluster.nodes["b"].progress)  # its image has the file
    assert (cluster.run(), cluster.events) == (results, [])
    assert (cluster.next_window(), cluster.patched()[0]) == ({SUCCEEDED}, "b")


def test_the_record_of_a_replacements_own_run_keeps_its_result_and_patches_nobody(build):
    cluster = build()
    cluster.run()
    cluster.events.clear()
    own_run = {"only": "b", "is_new": False, "is_open": True, "run": cluster.now, "until": cluster.now + 1800}
    for node in cluster.nodes.values():
        record = {**node.progress._asdict(), **own_run, "stage": PENDING, "turn": "b", "has_updates": True}
        node.progress = node.shown = parse(json.dumps(record))
        node.has_updates = True
    assert (cluster.run(), cluster.events) == ({SUCCEEDED}, [])
    assert (cluster.next_window(), cluster.patched()) == ({SUCCEEDED}, ["b", "a"])


def test_a_fixed_package_repairs_the_standby_although_it_is_not_ready(build):
    cluster = build()
    cluster.nodes["b"].fault = "forwarding"
    assert (cluster.run(), cluster.proofs) == ({FAILED}, ["b"])
    assert (cluster.next_window(), cluster.proofs, cluster.patched()) == ({FAILED}, ["b"], ["b"])
    assert "has no update that could help" in cluster.nodes["a"].progress.last_reason
    cluster.nodes["b"].fault, cluster.nodes["b"].has_updates = "", True
    assert (cluster.next_window(), cluster.patched()) == ({SUCCEEDED}, ["b", "b", "a"])


def test_a_requested_run_tests_a_standby_that_the_user_has_repaired(build):
    cluster = build()
    cluster.nodes["b"].fault = "forwarding"
    cluster.run()
    cluster.nodes["b"].fault, cluster.is_requested = "", True
    assert (cluster.run(), cluster.patched()) == ({SUCCEEDED}, ["b", "a"])


BROKEN = pytest.mark.parametrize("problem", [{"has_path_failure": True}, {"unready": "conntrackd does not run"}])


@BROKEN
@pytest.mark.parametrize(("broken", "active"), ["ab", "ba"])
def test_a_fixed_package_repairs_a_standby_that_no_run_has_broken(build, problem, broken, active):
    cluster = build()
    cluster.holders["a"] = active
    cluster.nodes[active].progress = parse(json.dumps({"instance": f"i-{active}", "is_unproven": True}))
    vars(cluster.nodes[broken]).update(problem)
    assert cluster.run() == {SUCCEEDED}
    assert cluster.events[:3] == [f"patch {broken}", f"traffic to {broken}", f"patch {active}"]


def test_an_update_that_does_not_repair_the_standby_spares_the_active_node(build):
    cluster = build()
    vars(cluster.nodes["b"]).update(has_path_failure=True, fault="forwarding")
    assert (cluster.run(), cluster.events) == ({FAILED}, ["patch b"])


@pytest.mark.parametrize("unready", ["", "conntrackd does not run"])
def test_the_updates_are_blamed_only_if_the_standby_was_ready(build, unready):
    cluster = build()
    vars(cluster.nodes["b"]).update(unready=unready, fault="readiness")
    assert (cluster.run(), cluster.events) == ({FAILED}, ["patch b"])
    reason = cluster.nodes["a"].progress.last_reason
    assert ("after its updates" in reason, "before this run" in reason) == (not unready, bool(unready))

    cluster.nodes["b"].fault, cluster.nodes["b"].has_updates = "", True
    assert cluster.next_window() == {SUCCEEDED}
    cluster.nodes["b"].fault, cluster.nodes["b"].has_updates = "readiness", True
    assert cluster.next_window() == {FAILED}
    assert "after its updates" in cluster.nodes["a"].progress.last_reason


def test_a_run_continues_with_the_progress_that_version_0_7_1_has_stored(build):
    cluster = build()
    for _round in range(200):
        if not cluster.events:
            cluster.run(5)
    assert cluster.events == ["patch b"]
    for node in cluster.nodes.values():
        stored = {key: value for key, value in node.progress._asdict().items() if key != "was_unready"}
        node.progress = parse(json.dumps(stored))
    assert (cluster.run(), cluster.patched()) == ({SUCCEEDED}, ["b", "a"])


@BROKEN
def test_a_broken_standby_without_an_update_is_an_obstacle(build, problem):
    cluster = build()
    vars(cluster.nodes["b"]).update(problem, has_updates=False)
    assert (cluster.run(), cluster.events) == ({SKIPPED}, [])


def test_a_reboot_into_the_old_kernel_spares_the_other_node(build):
    cluster = build()
    cluster.nodes["b"].fault = "kernel"
    assert (cluster.run(), cluster.events) == ({FAILED}, ["patch b"])


def test_an_incomplete_run_does_not_clear_the_suspicion_of_a_failed_one(build):
    cluster = build()
    cluster.nodes["b"].fault = "boot"
    cluster.run()
    assert cluster.next_window() == {SKIPPED}
    cluster.nodes["b"] = Node("b", "i-new")
    cluster.run()
    assert all(each.progress.suspects_updates for each in cluster.nodes.values())
    assert cluster.next_window() == {SUCCEEDED}
    assert not any(each.progress.suspects_updates for each in cluster.nodes.values())


def test_no_failback_interrupts_a_run(build):
    cluster = build()
    cluster.fails_back = True  # as with the shortest cluster_home_after
    assert cluster.run() == {SUCCEEDED}
    assert cluster.events == ["patch b", "traffic to b", "patch a", "traffic to a"]
