# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how two nodes write and read claims in EC2 during a network partition, and test failback."""

from __future__ import annotations

import random
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from evernat.pacemaker import membership
from evernat.replication import conntrackd, markers
from evernat.replication.conntrackd import ReplicaError
from evernat.replication.follower import MultiServiceFollower
from evernat.resources.eip.association import HERE, WITH_PEER, Association
from evernat.state.flags import HELD, PEER_UP, Flag
from evernat.util import background
from evernat.watcher.attributes import Attribute
from evernat.watcher.decision import BARRED, CLAIMED, FREE, LOST, UNKNOWN, Observations, ProbeThresholds, decide
from evernat.watcher.failback import REQUEST_TIMEOUT_SECONDS, Failback
from evernat.watcher.partition.claim_reader import (
    CONFIRM_SECONDS,
    CONFIRMATIONS,
    FIRST_QUERY_SECONDS,
    MAX_QUERY_SECONDS,
    MIN_QUERY_SECONDS,
)
from evernat.watcher.partition.claim_writer import CLAIM_SECONDS, RENEW_SECONDS, SILENT_SECONDS, WITHDRAW_SECONDS
from evernat.watcher.partition.claims import Claims
from evernat.watcher.partition.eip_witness import ClaimReading
from evernat.watcher.partition.late_write_guard import RETURN_SECONDS
from evernat.watcher.partition.queries import MAX_RETRY_SECONDS
from evernat.watcher.partition.reconciler import DRIFT_PASS_SECONDS, MAX_PASS_SECONDS, Reconciler

# Where ansible-test runs this, conftest.py makes the agents' library known.
from tests.support.node.fixtures import Recorder


class World:
    """A clock and a fake witness that records the queries and claims. tests/simulation runs two real nodes.

    others: the seconds left on the peer's claim. lost: the peer has the Elastic IP.
    stalls: new queries do not finish until `resume()`.
    """

    def __init__(self, log: Recorder) -> None:
        self.time = 100.0
        self.others, self.lost, self.answers, self.is_member = 0.0, False, True, True
        self.claimed: list[float] = []
        self.asked: list[str] = []
        self.starting = self.stalls = False
        self._here: bool | None = None
        self._stalled: list[Any] = []
        settings = SimpleNamespace(service_id="eipalloc-1", hosts=["10.0.1.1", "10.0.1.2"])
        self.claims = Claims(settings, self, lambda: self.starting, log, lambda: self.time)

    def thread(self, target, args, daemon):
        run = partial(target, *args)
        start = partial(self._stalled.append, run) if self.stalls else run
        return SimpleNamespace(start=start, is_alive=lambda: run in self._stalled)

    def resume(self) -> None:
        self.stalls = False
        while self._stalled:
            self._stalled.pop()()

    def claim(self, seconds: float, is_wanted) -> None:
        self.claimed.append(seconds)
        self._answer("claim")

    def reconcile_address(self, unconfirmed: bool, may_reclaim: bool) -> str:
        self._answer("doubt" if unconfirmed else "sure")
        return WITH_PEER if self.lost else HERE

    def reconcile_routes(self) -> bool:
        return True

    def record_disturbance(self) -> None:
        pass

    def peek(self) -> Association:
        if not self.answers:
            raise OSError("no answer")
        return Association("eipalloc-1")

    def read_claim(self) -> ClaimReading:
        self._answer("others")
        return ClaimReading(self.others, False)

    def _answer(self, question: str) -> None:
        self.asked.append(question)
        if not self.answers:
            raise OSError("no answer")

    def rounds(
        self, seconds: float, here: bool, answers: bool = False, host_answers: bool = False, missed: bool = False
    ) -> bool:
        """Ten a second, each with the look that it began done."""
        if here and self._here is False:  # as the start action does
            Flag("eipalloc-1", HELD).set()
        lost, self._here = False, here
        for _unused in range(round(seconds * 10)):
            lost = self.claims.tick(here, answers, host_answers, missed)
            self.time += 0.1
        return lost


@pytest.fixture
def world(log: Recorder, monkeypatch: pytest.MonkeyPatch) -> World:
    made = World(log)
    monkeypatch.setattr(background, "threading", SimpleNamespace(Thread=made.thread))
    monkeypatch.setattr(membership, "are_members", lambda hosts: made.is_member)
    return made


def test_a_settled_cluster_is_checked_once_when_the_watcher_starts(world: World) -> None:
    world.rounds(60, here=True, host_answers=True)
    world.rounds(60, here=False, answers=True, host_answers=True)
    assert world.asked == ["sure"]


def test_the_active_node_claims_as_soon_as_its_peer_is_silent(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.rounds(SILENT_SECONDS, here=True)
    assert world.claimed == []
    world.rounds(0.2, here=True)
    assert world.asked == ["sure", "claim"]  # a question would take its time, and an old answer would be wrong
    assert world.claimed == [CLAIM_SECONDS] == [12.0]
    world.rounds(3600, here=True)
    assert set(world.claimed) == {CLAIM_SECONDS}
    assert len(world.asked) < 3600 * 0.3
    assert set(world.asked[1:]) == {"sure", "claim"}
    world.rounds(WITHDRAW_SECONDS - 0.1, here=True, host_answers=True)
    assert world.claimed[-1] != 0
    world.rounds(0.2, here=True, host_answers=True)
    assert world.claimed[-1] == 0  # the other host need not be told any more
    world.rounds(1, here=True)
    assert world.claimed[-1] == CLAIM_SECONDS


def test_the_first_claim_is_short_however_long_the_nodes_were_connected(world: World) -> None:
    world.rounds(600, here=True, host_answers=True)
    world.rounds(1, here=True)
    assert world.claimed == [CLAIM_SECONDS]


def test_a_claim_that_ec2_refuses_is_made_again_before_the_other_host_asks(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.answers = False
    world.rounds(SILENT_SECONDS + 0.2, here=True)
    world.answers = True
    world.rounds(FIRST_QUERY_SECONDS - SILENT_SECONDS - 0.2, here=True)
    assert world.asked == ["sure", "claim", "claim"]


def test_the_standby_queries_ec2_before_it_may_take_over(world: World) -> None:
    world.rounds(FIRST_QUERY_SECONDS, here=False)
    assert world.claims.is_claimed()
    world.rounds(0.3, here=False)
    assert world.asked == ["others"] * 2  # the second one takes no time: the cluster still waits for the other host
    assert not world.claims.is_claimed()
    world.others = 12
    world.rounds(3, here=False)
    assert world.claims.is_claimed()


def test_in_a_long_cut_ec2_is_asked_less_often(world: World) -> None:
    world.rounds(600, here=False)
    assert 600 / MAX_QUERY_SECONDS <= len(world.asked) <= 600 / MAX_QUERY_SECONDS + 30


def test_a_claimed_address_is_queried_again_when_the_claim_expires(world: World) -> None:
    world.others = 60
    world.rounds(59, here=False)
    assert world.asked == ["others"]
    world.others = 0  # the host that claimed it is lost
    world.rounds(2.5, here=False)
    assert world.asked == ["others"] * 2
    assert not world.claims.is_claimed()


def seconds_until_free(world: World) -> float:
    """From now on the other host is lost."""
    lost_at = world.time
    while world.claims.is_claimed():
        world.rounds(0.1, here=False)
    return world.time - lost_at


def test_an_outage_of_ec2_that_is_over_delays_no_takeover(world: World) -> None:
    """The hosts had not heard each other for 3 s, a minute ago. This host kept the errors, and waited 2.5 s longer."""
    world.rounds(5, here=False, answers=True, host_answers=True)
    world.answers = False
    world.rounds(3, here=False)
    world.answers = True
    world.rounds(60, here=False, answers=True, host_answers=True)
    world.rounds(0.1, here=False)
    assert seconds_until_free(world) <= FIRST_QUERY_SECONDS + 0.3


def test_a_claim_waits_for_no_pause_after_old_errors(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.answers = False
    world.rounds(20, here=True)
    world.rounds(60, here=True, host_answers=True)
    world.asked.clear()
    world.rounds(SILENT_SECONDS + 0.5, here=True)
    assert len(world.asked) >= 2


@pytest.mark.parametrize("begins", range(10))
def test_the_end_of_a_claim_is_noticed_at_once(world: World, monkeypatch: pytest.MonkeyPatch, begins: int) -> None:
    """EC2's clock tells whole seconds, so a claim seems to hold for a while. The next question came 2 s later."""
    world.rounds(1 + begins / 10, here=False, answers=True, host_answers=True)
    end = int(world.time) + 12
    monkeypatch.setattr(world, "read_claim", lambda: ClaimReading(max(0.0, end - int(world.time + 0.1)), False))
    world.rounds(2, here=False)
    assert world.claims.is_claimed() == CLAIMED
    seconds_until_free(world)
    assert 0 <= world.time - end <= 1.3


def test_one_response_is_not_enough_while_ec2_has_errors(world: World) -> None:
    """The same trouble may hold up the other host's claim."""
    world.answers = False
    world.rounds(FIRST_QUERY_SECONDS + 0.2, here=False)
    world.answers = True
    asked = len(world.asked)
    world.rounds(CONFIRM_SECONDS, here=False)
    assert len(world.asked) > asked
    assert world.claims.is_claimed() == UNKNOWN
    assert seconds_until_free(world) <= CONFIRMATIONS * (CONFIRM_SECONDS + 0.2)
    assert len(world.asked) - asked >= 1 + CONFIRMATIONS


def test_a_node_that_may_have_overwritten_a_claim_waits_for_one_renewal(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.rounds(0.5, here=True)
    world.lost = True
    assert world.rounds(1, here=True, missed=True)
    world.rounds(0.1, here=False)
    assert RENEW_SECONDS < seconds_until_free(world) < CLAIM_SECONDS


def test_a_peer_outside_the_cluster_is_treated_as_silent(world: World) -> None:
    world.is_member, world.others = False, 12
    world.rounds(2, here=False, host_answers=True)
    assert world.claims.is_claimed() == CLAIMED
    world.rounds(1, here=True, host_answers=True)
    assert world.claimed == [CLAIM_SECONDS]


@pytest.mark.parametrize(("primary_only", "is_flagged"), [(0.1, False), (0.3, True)])
def test_one_late_reply_does_not_make_a_start_wait(world: World, primary_only: float, is_flagged: bool) -> None:
    world.rounds(1, here=False, answers=True, host_answers=True)
    world.rounds(primary_only, here=False, host_answers=True)
    world.rounds(0.5, here=False)
    assert Flag("eipalloc-1", PEER_UP).is_set() == is_flagged
    world.rounds(1, here=False)
    assert not Flag("eipalloc-1", PEER_UP).is_set()


def test_a_stopped_node_is_the_holder_until_the_peer_has_taken_over(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.rounds(60, here=False, host_answers=True)
    assert world.claims.is_holder
    world.rounds(4, here=False, answers=True, host_answers=True)
    assert not world.claims.is_holder


@pytest.mark.parametrize("primary_only", [0.0, 0.1, 5.0])
def test_the_source_of_a_switchover_writes_no_claim_when_the_target_fails(world: World, primary_only: float) -> None:
    """A claim would delay its own failover by 12 s. `primary_only`: seconds that only the primary address replies."""
    world.rounds(1, here=True, host_answers=True)
    world.lost = True
    assert world.rounds(1, here=True, answers=True, host_answers=True)
    world.rounds(primary_only, here=True, host_answers=True)
    assert world.rounds(3, here=True)
    assert world.claimed == []
    world.rounds(FIRST_QUERY_SECONDS + 0.3, here=False)
    assert not world.claims.is_claimed()


@pytest.mark.parametrize(("is_source_now", "claimed"), [(False, [CLAIM_SECONDS]), (True, [])])
def test_the_target_of_a_switchover_claims_without_a_check_until_it_is_a_source(
    world: World, monkeypatch: pytest.MonkeyPatch, is_source_now: bool, claimed: list[float]
) -> None:
    world.rounds(5, here=False, answers=True, host_answers=True)
    world.rounds(5, here=True, answers=True, host_answers=True)
    if is_source_now:
        world.rounds(60, here=True, host_answers=True)
        world.rounds(1, here=True, answers=True, host_answers=True)
    monkeypatch.setattr(Reconciler, "tick", lambda *_arguments: None)  # no check ends from now on
    world.rounds(FIRST_QUERY_SECONDS - 0.2, here=True)
    assert world.claimed == claimed


def test_an_elastic_ip_that_returned_unnoticed_is_claimed_before_the_peer_checks(world: World) -> None:
    world.lost = True
    assert world.rounds(1, here=True, answers=True, host_answers=True)
    world.rounds(5, here=True, host_answers=True)
    world.lost = False
    world.rounds(FIRST_QUERY_SECONDS - 0.2, here=True)
    assert world.claimed == [CLAIM_SECONDS]


def test_an_address_that_returns_during_a_partition_is_claimed_at_once(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.lost = True
    world.rounds(1, here=True, answers=True, host_answers=True)
    assert world.rounds(1, here=True)
    world.lost = False
    assert not world.rounds(MIN_QUERY_SECONDS, here=True)
    assert world.claimed == [CLAIM_SECONDS]


def test_a_claim_needs_one_good_answer(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    """It needed two in a row, so a busy EC2 had the other host take what was served."""
    world.rounds(1, here=True, host_answers=True)
    world.rounds(1, here=True)

    def fails(*_arguments: bool) -> bool:
        raise OSError("EC2 throttles")

    monkeypatch.setattr(world, "reconcile_address", fails)
    world.rounds(20, here=True)
    assert len(world.claimed) == 1 + 20 // RENEW_SECONDS
    assert not world.rounds(0.1, here=True, answers=True, host_answers=True)  # its ownership is confirmed


@pytest.mark.parametrize("here", [True, False])
def test_a_bad_way_between_the_zones_is_no_reason_to_ask_all_the_time(world: World, here: bool) -> None:
    """A third of the packets is lost, each way: of two calls a claim, less than half a call a second."""
    dice = random.Random(1)
    for _unused in range(6000):
        world.rounds(0.1, here, answers=not here, host_answers=dice.random() < (2 / 3) ** 2)
    assert bool(world.claimed) == here
    assert len(world.asked) <= 2 * 600 / RENEW_SECONDS
    assert 0 not in world.claimed


def test_a_claim_that_did_not_reach_ec2_is_made_again_at_the_next_silence(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.answers = False
    world.rounds(0.5, here=True)
    world.rounds(0.5, here=True, host_answers=True)
    world.rounds(0.5, here=True)
    assert world.claimed == [CLAIM_SECONDS] * 2


def test_without_a_response_from_ec2_the_state_is_unknown(world: World, log: Recorder) -> None:
    world.answers = False
    world.rounds(10, here=False)
    assert world.claims.is_claimed()
    assert len(world.asked) <= 10 / MAX_RETRY_SECONDS + 4
    assert len(log.lines) == 1


def test_a_host_learns_that_it_has_lost_it(world: World) -> None:
    assert not world.rounds(1, here=True, host_answers=True)
    world.lost = True
    assert world.rounds(0.3, here=True, answers=True, host_answers=True)
    assert not world.rounds(0.2, here=False, answers=True, host_answers=True)


def test_an_address_that_an_operator_has_given_to_the_peer_is_lost(world: World) -> None:
    """The hosts hear each other, and only the slow check has seen that the Elastic IP is gone."""
    world.lost = True
    assert not world.rounds(RETURN_SECONDS, here=True, host_answers=True, missed=True)  # the peer may return it
    assert world.rounds(2, here=True, host_answers=True, missed=True)
    assert not world.rounds(0.2, here=False, host_answers=True)


def test_an_elastic_ip_that_comes_back_is_not_lost(world: World) -> None:
    world.lost = True
    assert world.rounds(RETURN_SECONDS + 2, here=True, host_answers=True, missed=True)
    world.lost = False
    assert not world.rounds(2.2, here=True, host_answers=True)


def test_connected_nodes_do_not_keep_calling_an_unavailable_ec2(world: World) -> None:
    world.answers = False
    world.rounds(300, here=True, host_answers=True, missed=True)
    assert len(world.asked) <= 300 / MAX_PASS_SECONDS + 8


def test_an_unassociated_address_is_not_lost(world: World) -> None:
    assert not world.rounds(300, here=True, host_answers=True, missed=True)
    assert set(world.asked) == {"sure"}
    assert len(world.asked) <= 5 + 300 / DRIFT_PASS_SECONDS


def test_lasting_drift_does_not_hide_a_later_move_to_the_peer(world: World) -> None:
    world.rounds(100, here=True, host_answers=True, missed=True)
    world.lost = True
    assert world.rounds(DRIFT_PASS_SECONDS + 1, here=True, host_answers=True, missed=True)


def test_a_node_that_returns_and_has_a_peer_yields_at_once(world: World) -> None:
    """The hosts' clusters join before EC2 has answered, and one of the two is stopped then."""
    world.answers = False
    assert not world.rounds(20, here=True)
    assert world.rounds(0.1, here=True, answers=True, host_answers=True)
    assert world.rounds(0.1, here=True, host_answers=True)  # one answer was lost
    world.answers = True
    assert not world.rounds(3, here=True, answers=True, host_answers=True)  # it is the other one that has lost it


def test_a_node_that_has_taken_over_does_not_yield(world: World) -> None:
    world.rounds(5, here=False)
    assert not world.rounds(20, here=True)
    assert not world.rounds(5, here=True, answers=True, host_answers=True)


def test_a_node_that_has_only_just_taken_over_does_not_yield(world: World) -> None:
    """The other host is back before EC2 was asked again. Both gave way, and the clients had no NAT for 6 s."""
    world.rounds(4, here=False)
    world.answers = False
    assert not world.rounds(0.4, here=True)
    assert not any(world.rounds(0.1, here=True, answers=True, host_answers=True) for _unused in range(50))


def test_a_node_that_has_taken_over_claims_at_once(world: World) -> None:
    """The lost host may come back, and be cut off from this one still."""
    world.rounds(4, here=False)
    world.rounds(0.1, here=True)
    assert world.asked[-1] == "claim"


@pytest.mark.parametrize("here", [True, False])
def test_a_claim_waits_for_no_other_query(world: World, here: bool) -> None:
    world.stalls = True
    world.rounds(1.5, here=here, host_answers=here)
    world.stalls = False
    world.rounds(SILENT_SECONDS + 0.2, here=True)
    assert world.claimed == [CLAIM_SECONDS]


def test_a_response_from_an_earlier_silence_does_not_count(world: World) -> None:
    world.stalls = True
    world.rounds(1.5, here=False)
    world.rounds(0.5, here=False, answers=True, host_answers=True)
    world.rounds(0.1, here=False)
    world.resume()
    world.rounds(0.5, here=False)
    assert (world.asked, world.claims.is_claimed()) == (["others"], UNKNOWN)


def test_a_claim_that_is_on_its_way_serves_the_next_silence_too(world: World) -> None:
    world.stalls = True
    for heard in (True, False, True, False):
        world.rounds(RENEW_SECONDS, here=True, host_answers=heard)
    world.resume()
    assert world.claimed == [CLAIM_SECONDS]


def test_a_node_that_paused_during_a_partition_trusts_no_stale_response(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.time += 8
    world.rounds(1, here=True)
    assert world.asked == ["sure", "doubt", "claim"]


def test_a_node_that_returns_and_is_the_only_active_one_continues(world: World) -> None:
    world.answers = False
    world.rounds(20, here=True)
    assert not world.rounds(20, here=True, host_answers=True)


def test_a_node_that_paused_yields_at_once(world: World) -> None:
    assert not world.rounds(5, here=True, host_answers=True)
    world.time += 8
    world.lost = True
    assert world.rounds(0.1, here=True, answers=True, host_answers=True)
    assert world.rounds(5, here=True, answers=True, host_answers=True)


def test_a_node_that_paused_and_is_alone_queries_the_association(world: World) -> None:
    """Otherwise the node would give way when a switchover begins."""
    assert not world.rounds(5, here=True, host_answers=True)
    world.time += 2
    assert not world.rounds(5, here=True, host_answers=True)
    assert world.asked.count("doubt") == 1
    world.answers = False
    assert not world.rounds(0.1, here=True, answers=True, host_answers=True)


@pytest.mark.parametrize(("heard", "missed"), [(0.0, False), (0.5, False), (0.5, True)])
def test_a_claim_that_holds_leaves_no_doubt(world: World, heard: float, missed: bool) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.rounds(3, here=True)
    world.rounds(heard, here=True, host_answers=True, missed=missed)
    world.time += 5  # it stands still, and the other host reads its claim
    assert not world.rounds(0.1, here=True, answers=True, host_answers=True)


def test_a_node_that_released_the_address_and_takes_it_back_has_not_lost_it(world: World) -> None:
    """The new host lost its power as a planned move ended. The old one took over, and stopped again at once."""
    world.rounds(1, here=True, host_answers=True)
    world.lost = True
    assert world.rounds(2, here=True, answers=True, host_answers=True)
    assert world.rounds(2, here=True)
    world.rounds(0.8, here=False)
    world.answers = False
    assert not any(world.rounds(0.1, here=True) for _unused in range(5))


def test_a_start_asks_for_itself(world: World) -> None:
    world.rounds(3, here=False)
    world.starting = True
    asked = len(world.asked)
    world.rounds(20, here=False)
    assert len(world.asked) == asked


def test_a_node_in_doubt_waits_for_ec2s_confirmation(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    """EC2 takes its claim, and does not tell who has the Elastic IP."""

    def fails(*_arguments: bool) -> bool:
        raise OSError("EC2 throttles")

    world.rounds(1, here=True, host_answers=True)
    world.time += 8  # it stands still
    monkeypatch.setattr(world, "reconcile_address", fails)
    world.rounds(5, here=True)
    assert world.claimed
    assert world.rounds(0.1, here=True, answers=True, host_answers=True)


def test_a_start_that_is_under_way_has_lost_nothing(world: World) -> None:
    world.lost, world.starting = True, True
    assert not world.rounds(10, here=True, answers=True, host_answers=True)


def test_ec2_decides_if_both_nodes_are_silent() -> None:
    patience = ProbeThresholds(3, 12)

    def verdict(lease: str = "", **observed: Any) -> tuple[int, str]:
        seen = Observations(False, 12, False)
        vars(seen).update(observed)
        found = decide(seen, patience, lambda: True, lambda: lease)
        return found.value, found.code

    assert verdict() == (FREE, "peer-down")
    assert verdict(CLAIMED) == (BARRED, CLAIMED)
    assert verdict(UNKNOWN, host_answers=True) == (BARRED, UNKNOWN)
    assert verdict(CLAIMED, is_holder=True) == (FREE, "holder")
    assert verdict(here=True) == (FREE, "active")
    assert verdict(here=True, has_lost_address=True) == (BARRED, LOST)


class Request(Attribute):
    """Without Pacemaker: each write succeeds at once."""

    def tick(self) -> None:
        if self._verdict is not None and self._verdict.value != self.written:
            self.written = self._verdict.value
            self.writes = [*getattr(self, "writes", []), self.written]


def test_a_service_is_asked_back_once_its_home_has_been_well_for_long_enough(log: Recorder) -> None:
    time = [0.0]
    request = Request("wanted-nat-a", log)
    home = Failback(300, request, lambda: time[0], is_maintained=lambda: False, is_starting=lambda: False)

    def after(seconds: float, here: bool = False, served: bool = True, ready: bool = True) -> int | None:
        time[0] += seconds
        home.tick(here, served, ready)
        if home._query.thread:
            home._query.thread.join()
            home.tick(here, served, ready)
        return request.written

    assert after(0) is None
    assert after(299) is None
    assert after(0.5, ready=False) is None  # from the beginning
    assert after(300) is None
    assert after(0.5, served=False) is None  # nobody serves: a takeover is no way home
    assert after(1) is None
    assert after(299) is None
    assert after(2) == 1
    assert after(REQUEST_TIMEOUT_SECONDS - 1) == 1
    assert after(2) == 0  # Pacemaker has forgotten it, or could not fulfil it
    assert after(599) == 0
    assert after(2) == 1
    assert after(1, here=True) == 0
    assert after(1) == 0  # it has left again: from the beginning


def test_only_the_connections_of_the_service_are_cleared(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for name in ("START_TIME_FILE", "REPLICA_COMPLETE_FILE"):
        monkeypatch.setattr(markers, name, str(tmp_path / name))
    asked: list[str] = []

    def run(argv: Any, seconds: float) -> str:
        asked.append(" ".join(argv))
        if argv[0] == "conntrack":
            raise ReplicaError("0 flow entries have been deleted")
        return f"cache external:\ncurrent active connections: 5\nUDP traffic:\n {len(asked)} Pckts recv\n"

    follower = MultiServiceFollower("eipalloc-1", "198.51.100.1", lambda: nullcontext(True), run)
    monkeypatch.setattr(follower, "_daemon", lambda: 1)
    time = [1000.0]
    monkeypatch.setattr(follower, "_now", lambda: time[0])
    clear = "conntrack -D -f ipv4 --reply-dst 198.51.100.1"

    def seconds(number: int) -> int:
        for _unused in range(number):
            time[0] += 1
            follower.step()
        return asked.count(clear)

    follower.observe(here=False, answers=True)
    assert seconds(10) == 0
    markers.record_start_time(time[0], "eipalloc-2")  # another service was taken, with the connections of all
    assert seconds(10) == 1
    assert seconds(10) == 1
    assert f"{conntrackd.COMMAND} -F" not in asked


def test_ownership_is_unconfirmed_if_the_watcher_starts_in_a_partition(world: World) -> None:
    """Its host may have stood still. The cluster replaces the watcher then."""
    world.answers = False
    world.rounds(0.2, here=True)
    assert world.rounds(0.1, here=True, answers=True, host_answers=True)


def test_a_node_in_doubt_does_not_yield_during_its_own_start(world: World) -> None:
    world.answers, world.starting = False, True
    world.rounds(5, here=True)
    assert not world.rounds(1, here=True, answers=True, host_answers=True)


def test_a_standby_has_lost_nothing(world: World) -> None:
    world.lost = True
    assert not world.rounds(60, here=False, answers=True, host_answers=True, missed=True)
    assert world.asked == []


def test_where_both_serve_ec2_is_asked_at_once_and_then_now_and_then(world: World) -> None:
    world.rounds(1, here=True, host_answers=True, missed=True)
    world.asked.clear()
    world.rounds(0.1, here=True, answers=True, host_answers=True)
    assert world.asked == ["doubt"]
    world.rounds(2.5 * MIN_QUERY_SECONDS, here=True, answers=True, host_answers=True)
    assert world.asked == ["doubt"] * 3


def test_a_node_that_is_the_only_active_one_again_has_lost_nothing(world: World) -> None:
    """A planned move has failed, and the new host has given up."""
    world.rounds(1, here=True, host_answers=True)
    world.lost = True
    assert world.rounds(1, here=True, answers=True, host_answers=True)
    world.lost = False
    assert not world.rounds(MIN_QUERY_SECONDS, here=True, host_answers=True)


def test_a_node_that_lost_the_address_in_a_partition_polls_and_trusts_no_stale_response(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.lost = True
    world.rounds(1, here=True, answers=True, host_answers=True)
    world.asked.clear()
    world.rounds(2 * MIN_QUERY_SECONDS, here=True)
    assert world.asked == ["doubt"] * 2


def test_the_end_of_a_claim_is_one_call(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.rounds(1, here=True)
    world.rounds(60, here=True, host_answers=True)
    assert world.claimed == [CLAIM_SECONDS, 0.0]


def test_a_node_that_takes_the_address_back_claims_it_again(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.rounds(0.5, here=True)
    world.rounds(3.2, here=False, answers=True, host_answers=True)
    world.rounds(0.5, here=True, host_answers=True)
    world.rounds(SILENT_SECONDS + 0.2, here=True)
    assert world.claimed == [CLAIM_SECONDS] * 2


def test_each_outage_of_ec2_is_logged(world: World, log: Recorder) -> None:
    for world.answers in (False, True, False):
        world.rounds(5, here=False)
    assert len(log.lines) == 2


def test_only_the_first_error_of_a_silence_makes_a_host_ask_again(world: World) -> None:
    """Otherwise an EC2 that throttles every second call would keep it from taking over for ever."""
    world.rounds(FIRST_QUERY_SECONDS - 0.1, here=False)
    for _unused in range(100):
        world.answers = len(world.asked) % 2 == 1
        world.rounds(0.1, here=False)
        if not world.claims.is_claimed():
            break
    assert not world.claims.is_claimed()


@pytest.mark.parametrize("here", [True, False])
def test_a_missing_claim_in_an_earlier_partition_allows_no_failover(world: World, here: bool) -> None:
    world.rounds(3, here=False)
    assert not world.claims.is_claimed()
    world.lost = True
    world.rounds(1, here=here, host_answers=not here)
    world.rounds(0.5, here=False)
    assert world.claims.is_claimed() == UNKNOWN


def test_where_ec2_has_trouble_a_claim_that_has_ended_is_asked_for_thrice(world: World) -> None:
    """The same trouble may hold up its renewal."""
    world.answers = False
    world.rounds(FIRST_QUERY_SECONDS + 0.2, here=False)
    world.answers = True
    world.rounds(CONFIRM_SECONDS, here=False)
    world.others = 12
    world.rounds(3, here=False)
    world.others, world.asked = 0, []
    seconds_until_free(world)
    assert len(world.asked) == 3


def test_a_node_that_stopped_in_a_partition_gives_its_peer_time_to_claim(world: World) -> None:
    world.rounds(3, here=True)
    world.rounds(FIRST_QUERY_SECONDS - 0.1, here=False)
    assert "others" not in world.asked


def test_a_claim_that_is_about_to_end_is_asked_for_again_within_half_a_second(world: World) -> None:
    world.others = 0.1
    world.rounds(FIRST_QUERY_SECONDS + 0.3, here=False)
    world.others = 0
    assert 0 < seconds_until_free(world) <= 0.5
    assert len(world.asked) <= 3


def test_a_claim_that_is_about_to_end_is_not_asked_for_in_each_round(world: World) -> None:
    world.others = 0.1
    world.rounds(FIRST_QUERY_SECONDS + 3, here=False)
    assert len(world.asked) <= 10


def test_where_both_serve_a_question_that_failed_is_asked_again_at_once(world: World) -> None:
    world.rounds(1, here=True, host_answers=True)
    world.answers = False
    world.rounds(0.5, here=True, answers=True, host_answers=True)
    assert len(world.asked) >= 2


def test_a_confirmed_node_does_not_yield_to_an_unconfigured_replacement(world: World) -> None:
    """DHCP gives the replacement the probed address, so it appears active."""
    world.rounds(30, here=True, host_answers=True)
    world.is_member = False
    world.rounds(10, here=True, host_answers=True)
    assert not any(world.rounds(0.1, here=True, answers=True, host_answers=True) for _unused in range(1200))
    world.time, world.stalls = world.time + 30, True
    assert world.rounds(0.1, here=True, answers=True, host_answers=True), "a pause voids the confirmation"
