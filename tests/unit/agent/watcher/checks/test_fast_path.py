# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the detection of a fast path that drops packets, from counters of incoming and outgoing traffic."""

from __future__ import annotations

import os
from pathlib import Path
from unittest.mock import Mock

import pytest

from evernat.kernel.netlink import EGRESS, INGRESS
from evernat.watcher.checks import fast_path
from evernat.watcher.checks.fast_path import (
    BROKEN,
    INTERVAL_SECONDS,
    OFF,
    ON,
    RECHECK_ARGUMENT,
    REPAIR_SECONDS,
    RETEST_SECONDS,
    RULES_SECONDS,
    WINDOW_SAMPLES,
    Election,
    FastPath,
    Sample,
    StallDetector,
)

PACKET = 1000


class Traffic:
    """Looks at a link, by which so many packets come and leave between two of them. slow: of these, the rules see."""

    def __init__(self) -> None:
        self.evaluate = StallDetector()
        self.came = self.left = self.slow = self.looks = 0

    def look(self, came: int, left: int, times: int = 1, slow: int = 0) -> str:
        """What the last look wants."""
        for _unused in range(times):
            self.came, self.left, self.slow = self.came + came, self.left + left, self.slow + slow
            self.looks += 1
            look = Sample(self.came, self.came * PACKET, self.left * PACKET, self.slow, [self.came, self.slow])
            wanted = self.evaluate.take(look, self.looks * INTERVAL_SECONDS)
        return wanted


@pytest.fixture
def traffic() -> Traffic:
    made = Traffic()
    assert made.look(100, 100, WINDOW_SAMPLES) == ""
    return made


@pytest.mark.parametrize(("came", "left", "slow"), [(100, 100, 2), (100, 60, 40), (0, 0, 0), (100, 0, 100)])
def test_ordinary_traffic_causes_no_change(traffic: Traffic, came: int, left: int, slow: int) -> None:
    """So are packets that strangers send, which nobody forwards."""
    assert {traffic.look(came, left, slow=slow) for _unused in range(20)} == {""}


def test_a_moment_without_answers_wants_nothing(traffic: Traffic) -> None:
    for _unused in range(5):
        assert traffic.look(100, 0, WINDOW_SAMPLES - 1) == ""
        assert traffic.look(100, 100, WINDOW_SAMPLES) == ""


def test_a_few_bytes_that_leave_hide_nothing(traffic: Traffic) -> None:
    assert traffic.look(100, 10, WINDOW_SAMPLES) == OFF


def test_one_connection_that_is_silent_for_longer_each_time_is_enough(traffic: Traffic) -> None:
    traffic.look(0, 0, WINDOW_SAMPLES)
    assert OFF in [traffic.look(came, 0) for came in (2, 1, 0, 1)]


def test_it_is_tried_without_and_found_to_be_broken_if_packets_leave_then(traffic: Traffic) -> None:
    assert traffic.look(100, 0, WINDOW_SAMPLES) == OFF
    assert traffic.look(100, 100, slow=100) == ""
    assert traffic.look(100, 100, slow=100) == BROKEN


def test_it_stays_off_until_something_comes(traffic: Traffic) -> None:
    assert traffic.look(100, 0, WINDOW_SAMPLES) == OFF
    assert {traffic.look(0, 0) for _unused in range(20)} == {""}
    assert BROKEN in [traffic.look(1, 1) for _unused in range(2)]


def test_it_comes_back_if_it_was_not_to_blame_and_is_left_alone_for_a_while(traffic: Traffic) -> None:
    assert traffic.look(100, 0, WINDOW_SAMPLES) == OFF
    assert traffic.look(100, 0, WINDOW_SAMPLES + 1) == ON
    quiet = int(RETEST_SECONDS / INTERVAL_SECONDS)
    assert {traffic.look(100, 0) for _unused in range(quiet - 1)} == {""}
    assert traffic.look(100, 0) == OFF


class World:
    """A host with the fast path. `told` are the words that evernat-router was given."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.counters, self.given_up = folder / "dev", folder / "given-up"
        monkeypatch.setattr(fast_path, "FAST_PATH_RULES_FILE", str(folder / "rules"))
        monkeypatch.setattr(fast_path, "COUNTERS_FILE", str(self.counters))
        monkeypatch.setattr(fast_path, "DISABLED_FILE", str(self.given_up))
        monkeypatch.setattr(fast_path, "ELECTION_LOCK_FILE", str(folder / "chosen"))
        monkeypatch.setattr(fast_path.netlink, "counters", self.count)
        self.rules = 1
        monkeypatch.setattr(fast_path.netlink, "ruleset_generation", lambda: self.rules)
        monkeypatch.setattr(fast_path.netlink, "seen_by_filters", lambda link, place: self.seen[place])
        self.own: dict[str, int] = {}  # of the host itself
        self.seen: dict[int, int | None] = {}
        (folder / "rules").touch()
        self.came = self.left = 0
        self.time = 0.0
        self.told: list[str] = []
        self.log: list[str] = []
        self.part = FastPath(
            lambda: "ens6",
            self.told.append,
            lambda *_unused, **values: self.log.append(values["found"]),
            lambda: self.time,
        )

    def count(self, table: str) -> dict[str, int]:
        return {"slow": 0, **self.own}

    def look(self, came: int, left: int, here: bool = True) -> None:
        self.came, self.left, self.time = self.came + came, self.left + left, self.time + INTERVAL_SECONDS
        numbers = f"{self.came * PACKET} {self.came} 0 0 0 0 0 0 {self.left * PACKET} {self.left} 0"
        self.counters.write_text(f"Inter-|   Receive\n face |bytes\n  ens5: 1 1\n  ens6: {numbers}\n")
        self.part.tick(here)
        thread = self.part._background.thread
        if thread is not None:
            thread.join(60)


@pytest.fixture
def world(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> World:
    return World(tmp_path, monkeypatch)


def test_each_new_link_is_named(world: World) -> None:
    for here in (False, True, True, False, True):
        world.look(100, 100, here)
    assert world.told == ["", ""]


def test_a_broken_one_stays_off_until_the_operator_wants_it_again(world: World) -> None:
    def swallow() -> None:
        for _unused in range(WINDOW_SAMPLES + 2):
            world.look(100, 0)

    world.look(0, 0)
    swallow()
    assert (world.told, fast_path.why_off()) == (["", OFF], "")
    world.look(100, 100)
    world.look(100, 100)
    assert world.log == [fast_path.why_off()] != [""]
    told = [*world.told]
    swallow()
    assert world.told == told
    world.given_up.unlink()
    swallow()
    assert world.told == [*told, OFF]


def test_a_new_link_is_not_blamed_for_what_the_last_one_swallowed(world: World) -> None:
    for _unused in range(WINDOW_SAMPLES + 2):
        world.look(100, 0)
    for here in (False, True, True, True):
        world.look(100, 100, here)
    assert (world.told, fast_path.why_off()) == (["", OFF, ""], "")


def test_the_router_is_asked_again_when_rules_have_changed(world: World) -> None:
    """Somebody may have loaded some that are to see all packets."""
    world.look(1, 1)
    world.look(1, 1)
    assert world.told == [""]
    for _unused in range(2):
        world.rules += 1
        for _again in range(int(RULES_SECONDS / INTERVAL_SECONDS) + 1):
            world.look(1, 1)
    assert world.told == ["", RECHECK_ARGUMENT, RECHECK_ARGUMENT]


def test_rules_that_change_just_after_the_link_has_come_are_noticed(world: World) -> None:
    for _unused in range(int(RULES_SECONDS / INTERVAL_SECONDS) + 2):
        world.look(1, 1)
        world.rules = 2
    assert world.told == ["", RECHECK_ARGUMENT]


def test_rules_that_change_all_the_time_are_no_burden(world: World) -> None:
    for _unused in range(int(3 * RULES_SECONDS / INTERVAL_SECONDS)):
        world.rules += 1
        world.look(1, 1)
    assert world.told == ["", RECHECK_ARGUMENT, RECHECK_ARGUMENT]


def test_nothing_is_done_if_the_fast_path_is_off(world: World) -> None:
    Path(fast_path.FAST_PATH_RULES_FILE).unlink()
    for _unused in range(2 * WINDOW_SAMPLES):
        world.look(100, 0)
    assert world.told == []


@pytest.fixture
def shared_link(world: World) -> World:
    """The host has packets of its own on the link: 3 came, and 4 left."""
    world.own = {"own_in": 3, "own_out": 4}
    world.seen = {INGRESS: 10, EGRESS: 9}
    return world


def test_packets_of_the_host_itself_are_not_counted(shared_link: World) -> None:
    look = fast_path.read_counters("ens6")
    assert look is not None
    assert (look.packets, look.received, look.sent, look.slow) == (7, 7, 5, 0)


def test_a_dedicated_link_is_evaluated_by_its_bytes(world: World) -> None:
    world.own = {"slow": 2}
    world.look(7, 5)
    assert vars(fast_path.read_counters("ens6")) == vars(Sample(7, 7 * PACKET, 5 * PACKET, 2, [7, 2]))


@pytest.mark.parametrize("place", [INGRESS, EGRESS])
def test_lost_filters_are_recreated_at_once_a_limited_number_of_times(shared_link: World, place: int) -> None:
    """Without them, packets of the fast path leave with a wrong address."""
    shared_link.look(1, 1)
    shared_link.seen[place] = None
    shared_link.look(1, 1)
    assert shared_link.told == ["", ""]
    for _unused in range(int(REPAIR_SECONDS / INTERVAL_SECONDS) - 1):
        shared_link.look(1, 1)
    assert shared_link.told == ["", ""]
    shared_link.look(1, 1)
    assert shared_link.told == ["", "", ""]


def test_one_of_several_watchers_manages_the_fast_path_whichever_is_active(world: World) -> None:
    mine = [True, True, False, True]
    world.part._is_chosen = lambda: mine.pop(0)
    for here in (False, True, True, False):
        world.look(100, 100, here)
    assert world.told == ["", ""]
    assert Election().is_mine()


@pytest.mark.parametrize("counted", [[0, 100], [400, 0], [150, 100]])
def test_a_counter_reset_gives_no_rate_for_the_time_before(counted: list[int]) -> None:
    judge = StallDetector()
    for number in range(1, WINDOW_SAMPLES + 1):
        judge.take(Sample(100 * number, PACKET * number, 0, 0, [100 * number, 100]), number)
    assert judge.take(Sample(400, 4 * PACKET, 0, 0, counted), WINDOW_SAMPLES + 1) == ""


def test_one_packet_that_leaves_without_it_is_no_proof(traffic: Traffic) -> None:
    assert traffic.look(100, 0, WINDOW_SAMPLES) == OFF
    assert [traffic.look(0, 0), traffic.look(1, 1)] == ["", ""]


def test_old_foreign_packets_hide_nothing(traffic: Traffic) -> None:
    traffic.look(1000, 1000, WINDOW_SAMPLES, slow=1000)
    assert traffic.look(100, 0, WINDOW_SAMPLES) == OFF


def test_it_is_looked_at_once_in_an_interval(world: World) -> None:
    world.look(0, 0)
    for _unused in range(2 * WINDOW_SAMPLES):
        world.time -= INTERVAL_SECONDS
        world.look(100, 0)
    assert world.told == [""]


def test_a_fast_path_that_is_enabled_again_gets_its_link(world: World) -> None:
    world.look(1, 1)
    Path(fast_path.FAST_PATH_RULES_FILE).unlink()
    world.look(1, 1)
    Path(fast_path.FAST_PATH_RULES_FILE).touch()
    world.look(1, 1)
    assert world.told == ["", ""]


def test_a_standby_does_nothing(world: World) -> None:
    for _unused in range(2 * int(RULES_SECONDS)):
        world.rules += 1
        world.look(100, 0, here=False)
    assert world.told == []


def test_a_second_watcher_is_not_chosen(world: World) -> None:
    assert Election().is_mine()
    child = os.fork()
    if not child:
        try:
            os._exit(Election().is_mine())
        finally:
            os._exit(2)
    assert os.waitpid(child, 0)[1] == 0


def test_packets_that_come_seldom_add_up_while_it_is_tried(traffic: Traffic) -> None:
    assert traffic.look(100, 0, WINDOW_SAMPLES) == OFF
    assert [traffic.look(0, 0), traffic.look(1, 1), traffic.look(0, 0, 20), traffic.look(1, 1)] == ["", "", "", BROKEN]


def test_counters_that_cannot_be_read_change_nothing(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fast_path.netlink, "counters", lambda table: {})
    for _unused in range(2 * WINDOW_SAMPLES):
        world.look(100, 0)
    assert world.told == [""]


def test_reloaded_rules_are_noticed_although_the_filters_keep_counting(shared_link: World) -> None:
    before = fast_path.read_counters("ens6")
    shared_link.own = {"own_in": 0, "own_out": 0}
    assert fast_path.read_counters("ens6").was_reset(before)


@pytest.mark.parametrize("place", [INGRESS, EGRESS])
def test_a_recreated_filter_is_noticed(shared_link: World, place: int) -> None:
    before = fast_path.read_counters("ens6")
    shared_link.seen[place] = 0
    assert fast_path.read_counters("ens6").was_reset(before)


@pytest.mark.parametrize("error", [OSError, ValueError])
def test_rules_that_cannot_be_read_have_not_changed(monkeypatch: pytest.MonkeyPatch, error: type[Exception]) -> None:
    monkeypatch.setattr(fast_path.netlink, "ruleset_generation", Mock(side_effect=[1, error, 2]))
    rules = fast_path.RulesetMonitor()
    assert [rules.have_changed(number * RULES_SECONDS) for number in range(3)] == [False, False, True]


def test_a_slow_router_command_gets_no_second_request(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    thread = Mock()  # it never ends
    monkeypatch.setattr("evernat.util.background.threading", Mock(Thread=thread))
    for _unused in range(2 * WINDOW_SAMPLES):
        world.look(100, 0)
    assert thread.call_count == 1
