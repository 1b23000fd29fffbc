# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when a path failure moves the traffic: the forwarding check, path check and failback of two nodes together."""

from __future__ import annotations

import math
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.state import cutover, findings, path_failure
from evernat.util.background import Background
from evernat.watcher.checks import forwarding, uplink
from evernat.watcher.failback import Failback

STEP = 0.5
TRACE_SECONDS, CHECK_SECONDS = 5.0, 5.0  # of a failing trace, and of the standby's check
MOVE_SECONDS = 11.0  # Pacemaker, three EC2 writes of 1 s each, and 5 s of propagation
BOTH_MODES = pytest.mark.parametrize("has_targets", [False, True])


class Attribute:
    written = settled = None

    def set(self, verdict: Any) -> None:
        self.written = self.settled = verdict.value

    def tick(self) -> None:
        pass


class Node:
    """A node with default timers. `forwards` and `has_internet` are the states of its NAT and primary links."""

    peer: Node

    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster, self.service_id = cluster, name
        self.forwards = self.has_internet = self.can_trace = True
        self.some_clients_work = False  # even if it does not forward
        self.asked = self.answered = self.checks = 0
        self.boot()

    def boot(self) -> None:
        cluster = self.cluster
        self.log = log = Mock()
        ask = (lambda here: self.forwards if here else self.has_internet) if cluster.has_targets else None
        state = uplink.UplinkState(600)
        self.path = uplink.UplinkCheck(state, ask, self, Attribute(), log, cluster.now, cluster.fails_over)
        self.forwarding = forwarding.Forwarding(self.service_id, self.count, self.trace, log, cluster.now)
        self.failback = Failback(300, Attribute(), cluster.now, is_maintained=self.is_maintained, is_starting=bool)

    def count(self) -> str:
        return f"asked={self.asked} left=0 answered={self.answered}"

    def trace(self) -> list[str] | None:
        if not self.can_trace:
            return None
        self.cluster.busy += 0 if self.forwards else TRACE_SECONDS
        return [] if self.forwards else ["not-forwarding: no replies", "fix it"]

    def peer_state(self) -> int | None:
        return self.peer.path.attribute.settled if self.cluster.is_joined else None

    def has_peer_failed(self) -> bool:
        return bool(path_failure.read(self.peer.service_id))

    def has_standby(self) -> bool:
        return self.cluster.is_joined

    def is_maintained(self) -> bool:
        return self.cluster.is_maintained

    def objection(self, is_traced: bool) -> str:
        self.checks += 1
        self.cluster.busy += CHECK_SECONDS
        return self.cluster.objection if self.has_internet else "no internet"


class Cluster:
    """Two nodes, of which `a` is preferred. A background call runs at once, and its result is due after `busy` s."""

    def __init__(self, has_targets: bool = False, fails_over: bool = True) -> None:
        self.has_targets, self.fails_over = has_targets, fails_over
        self.time = self.busy = self.downtime = 0.0
        self.is_joined = self.servers_respond = self.has_clients = self.can_move = True
        self.is_maintained, self.objection, self.moves = False, "", 0
        self.a, self.b = Node(self, "a"), Node(self, "b")
        self.a.peer, self.b.peer, self.active = self.b, self.a, self.a

    def now(self) -> float:
        return self.time

    def begin(self, background: Background, here: bool, call: Callable[[], Any]) -> None:
        self.busy = 0.0
        background._here, background._result = here, call()
        background.thread = Job(self, self.time + self.busy)

    def run(self, seconds: float) -> int:
        """Advance the clock, and return the number of automatic moves so far."""
        for _unused in range(math.ceil(seconds / STEP)):
            self.time += STEP
            self.downtime += 0 if self.active.forwards else STEP
            if self.has_clients and self.time % 2 == 0:
                self.active.asked += 1
                self.active.answered += self.active.forwards and self.servers_respond
                self.active.answered += self.active.some_clients_work and self.time % 8 == 0
            for node in (self.a, self.b):
                here = node is self.active
                releases = node.path.tick(here, node.forwarding.diagnosis, False, node.forwarding.stage)
                node.forwarding.tick(here)
                node.failback.tick(here, not here, node is self.a and node.path.may_fail_back)
                if self.can_move and (releases if here else node.failback.attribute.written):
                    self.active, self.moves = self.active.peer, self.moves + 1
        return self.moves


class Job:
    def __init__(self, cluster: Cluster, end: float) -> None:
        self.is_alive = lambda: cluster.time < end


Start = Callable[..., Cluster]


@pytest.fixture
def start(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Start:
    monkeypatch.setattr(findings, "FINDINGS_FILE", str(tmp_path / "{}.{}"))

    def start(has_targets: bool = False, **options: bool) -> Cluster:
        cluster = Cluster(has_targets, **options)

        def begin(background, here, call):
            cluster.begin(background, here, call)

        monkeypatch.setattr(Background, "begin", begin)
        cluster.run(620 if has_targets else 20)
        return cluster

    return start


def test_a_healthy_cluster_checks_and_publishes_nothing(start: Start) -> None:
    cluster = start()
    assert cluster.run(100) == 0
    assert [(each.checks, each.path.attribute.written) for each in (cluster.a, cluster.b)] == [(0, None)] * 2


@pytest.mark.parametrize("servers_respond", [True, False])
@pytest.mark.parametrize("phase", range(0, 21, 3))
def test_a_gray_failure_costs_less_than_a_minute(start: Start, phase: int, servers_respond: bool) -> None:
    cluster = start()
    cluster.servers_respond = servers_respond
    cluster.run(phase)
    cluster.a.forwards = False
    assert cluster.run(100) == 1
    assert cluster.downtime + MOVE_SECONDS <= (52 if servers_respond else 58)


def test_lost_targets_move_idle_clients_within_14_seconds(start: Start) -> None:
    cluster = start(True)
    cluster.a.forwards = cluster.has_clients = False
    assert cluster.run(14) == cluster.run(700) == 1


@BOTH_MODES
def test_neither_time_nor_a_reboot_resumes_failback(start: Start, has_targets: bool) -> None:
    cluster = start(has_targets)
    cluster.a.forwards = False
    assert cluster.run(700) == 1
    cluster.a.boot()
    assert cluster.run(700) == 1


def test_a_replacement_gets_the_failback(start: Start) -> None:
    cluster = start()
    cluster.a.forwards = False
    assert cluster.run(60) == 1
    Path(path_failure.INSTANCE_ID_FILE).write_text("i-2\n", encoding="ascii")
    cluster.a.forwards = True
    assert cluster.run(320) == 2


@pytest.mark.parametrize("can_trace", [True, False])
def test_only_proven_traffic_clears_the_record(start: Start, can_trace: bool) -> None:
    cluster = start()
    cluster.a.forwards = False
    cluster.run(100)
    cluster.active, cluster.a.forwards, cluster.a.can_trace = cluster.a, True, can_trace
    cluster.run(10)
    assert bool(path_failure.read("a")) != can_trace


def test_the_opt_out_moves_nothing_but_a_drain_still_suspends_failback(start: Start) -> None:
    cluster = start(fails_over=False)
    cluster.a.forwards = False
    assert cluster.run(100) == 0
    cluster.active = cluster.b
    assert cluster.run(700) == 0


@BOTH_MODES
def test_a_fault_that_follows_the_traffic_moves_it_ever_more_rarely(start: Start, has_targets: bool) -> None:
    cluster = start(has_targets)
    cluster.a.forwards = cluster.b.forwards = False
    assert cluster.run(80) == 1
    moves = cluster.run(1920)
    assert moves <= 9
    assert 3 <= cluster.run(3000) - moves <= 5  # every ten minutes


@BOTH_MODES
def test_a_node_that_has_failed_is_tried_again(start: Start, has_targets: bool) -> None:
    cluster = start(has_targets)
    cluster.a.forwards = False
    assert cluster.run(600) == 1
    cluster.a.forwards, cluster.b.forwards = True, False
    assert (cluster.run(60), cluster.run(2000), cluster.active) == (2, 2, cluster.a)


@pytest.mark.parametrize(("has_targets", "seconds"), [(False, 45), (True, 610)])
def test_a_node_that_has_never_worked_releases(start: Start, has_targets: bool, seconds: int) -> None:
    cluster = start(has_targets)
    cluster.a.failback.tick = Mock()
    cluster.active, cluster.b.forwards, cluster.has_clients = cluster.b, False, not has_targets
    assert cluster.run(seconds) == 1


@BOTH_MODES
@pytest.mark.parametrize("lag", [-3, 0, 3])
@pytest.mark.parametrize("seconds", [3, 8, 11, 30, 41, 300])
def test_a_shared_outage_moves_nothing(start: Start, has_targets: bool, seconds: int, lag: int) -> None:
    cluster = start(has_targets)
    links = [(cluster.a, "forwards"), (cluster.b, "has_internet")][:: -1 if lag < 0 else 1]
    for works in (False, True):
        for link in links:
            setattr(*link, works)
            cluster.run(abs(lag))
        cluster.run(seconds)
        cluster.has_clients = False  # no reply ends the diagnosis
    assert (cluster.run(60), path_failure.read("a")) == (0, "")


def test_dead_servers_move_nothing(start: Start) -> None:
    cluster = start()
    cluster.servers_respond = False
    assert (cluster.run(300), path_failure.read("a")) == (0, "")


@BOTH_MODES
@pytest.mark.parametrize(("name", "value"), [("is_maintained", True), ("objection", "a bypass"), ("is_joined", False)])
def test_the_failover_waits_for_an_obstacle_to_end(start: Start, has_targets: bool, name: str, value: Any) -> None:
    cluster = start(has_targets)
    before, cluster.a.forwards = getattr(cluster, name), False
    setattr(cluster, name, value)
    assert cluster.run(600) == 0
    assert cluster.b.checks < 40
    assert bool(path_failure.read("a")) == cluster.is_joined
    setattr(cluster, name, before)
    assert cluster.run(40) == 1


def test_a_cutover_moves_and_records_nothing(start: Start) -> None:
    cluster = start()
    cutover.begin(["rtb-1"])
    cluster.a.forwards = False
    assert (cluster.run(100), path_failure.read("a")) == (0, "")


def test_a_peer_of_an_earlier_release_gets_nothing(start: Start) -> None:
    cluster = start()
    cluster.b.path.tick, cluster.a.forwards = lambda *_unused: False, False
    assert cluster.run(100) == 0


def test_releases_that_move_nothing_back_off(start: Start) -> None:
    cluster = start()
    give_up = cluster.a.path._health.give_up = Mock(wraps=cluster.a.path._health.give_up)
    cluster.a.forwards = cluster.can_move = False
    cluster.run(1200)
    assert give_up.call_count == 5


def test_a_node_that_has_recovered_is_soon_tried_again_after_its_next_failure(start: Start) -> None:
    cluster = start()
    cluster.a.forwards = cluster.b.forwards = False
    cluster.run(2000)
    cluster.a.forwards = True
    moves = cluster.run(1500)
    cluster.a.forwards = False
    assert cluster.run(180) >= moves + 2


def stay_warnings(node: Node) -> int:
    return sum("the standby has an earlier path failure" in str(call) for call in node.log.call_args_list)


@pytest.mark.parametrize(("has_targets", "has_clients"), [(False, True), (True, True), (True, False)])
def test_the_active_node_logs_once_for_each_failure_that_the_standbys_record_keeps_it(
    start: Start, has_targets: bool, has_clients: bool
) -> None:
    cluster = start(has_targets)
    cluster.a.forwards = False
    assert cluster.run(100) == 1
    cluster.a.forwards = cluster.b.some_clients_work = True
    cluster.has_clients = has_clients
    for failures in (1, 2):
        cluster.run(1200)
        assert stay_warnings(cluster.b) == failures - 1
        cluster.b.forwards = False
        assert (cluster.run(2000), stay_warnings(cluster.b)) == (1, failures)
        cluster.b.forwards = True
    assert stay_warnings(cluster.a) == 0


def test_the_record_is_not_named_if_it_does_not_keep_the_node(start: Start) -> None:
    cluster = start()
    cluster.a.forwards = False
    cluster.run(600)
    cluster.a.forwards, cluster.b.forwards = True, False
    assert (cluster.run(600), stay_warnings(cluster.a), stay_warnings(cluster.b)) == (2, 0, 0)
