# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the internet access check: how one node evaluates its probes, and when two nodes fail over."""

from __future__ import annotations

import random
import socket
import subprocess
import time
from typing import Any, Callable
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.tests.unit.agent.conftest import Recorder

from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.names import PATH
from evernat.watcher.agent import AGENT as WATCH
from evernat.watcher.checks import uplink
from evernat.watcher.decision import BARRED, Observations, ProbeThresholds, Verdict, decide
from evernat.watcher.heartbeat import read_beat, write_beat
from evernat.watcher.tcp_probe import TcpProbe

HOLDDOWN = 600.0


def health(here: bool, rounds: str, now: float = 0.0) -> uplink.UplinkState:
    """A host after some rounds: "+" was answered, "-" was not."""
    made = uplink.UplinkState(HOLDDOWN)
    made.place(here, now)
    for answered in rounds:
        made.count(answered == "+")
    return made


@pytest.mark.parametrize(
    ("here", "rounds", "value"),
    [
        (True, "", None),
        (True, "+", uplink.GOOD),
        (True, "+----", uplink.GOOD),  # not for long enough
        (True, "+-----", uplink.LOST),
        (True, "+-----+", uplink.GOOD),
        (True, "+----+----", uplink.GOOD),
        (True, "-----", uplink.UNKNOWN),  # what never was cannot be lost
        (False, "", None),
        (False, "++++", uplink.UNKNOWN),  # it rises late
        (False, "+++++", uplink.GOOD),
        (False, "+++++-", uplink.LOST),  # and falls at once
        (False, "+++++-++++", uplink.LOST),
        (False, "+++++-+++++", uplink.GOOD),
        (False, "----------", uplink.UNKNOWN),  # a primary link that has no internet is not broken
    ],
)
def test_what_a_host_makes_of_its_rounds(here: bool, rounds: str, value: int | None) -> None:
    assert health(here, rounds).value == value


@pytest.mark.parametrize(
    ("here", "rounds", "now", "may"),
    [
        (True, "+-----", HOLDDOWN, True),
        (True, "+-----", HOLDDOWN - 1, False),  # it has only just come
        (True, "-----", HOLDDOWN, False),  # the fault came with it
        (True, "+----", HOLDDOWN, False),
        (True, "+-----+", HOLDDOWN, False),
        (False, "+++++-----", HOLDDOWN, False),  # there is nothing to give up
    ],
)
def test_when_a_host_asks_how_the_other_one_is(here: bool, rounds: str, now: float, may: bool) -> None:
    assert health(here, rounds).may_give_up(now) is may


def test_it_is_given_up_once_and_for_a_while() -> None:
    made = health(True, "+-----")
    made.give_up(700.0)
    assert made.is_giving_up(700.0)
    assert not made.may_give_up(710.0)
    end = 730.0
    assert not made.is_giving_up(end)
    assert not made.may_give_up(end + HOLDDOWN - 1)  # nobody took it: it serves on, and the hold-down begins anew
    assert made.may_give_up(end + HOLDDOWN)


def test_giving_up_goes_on_when_the_interface_has_left() -> None:
    made = health(True, "+-----")
    made.give_up(700.0)
    made.place(False, 701.0)
    assert made.is_giving_up(702.0)


def test_the_judgement_of_a_host_that_gives_up() -> None:
    patience = ProbeThresholds(3, 12)
    for here, silent in ((True, 0), (False, 0), (False, 99)):
        seen = Observations(here, silent, True)
        seen.lacks_internet = True
        verdict = decide(seen, patience, lambda: True)
        assert verdict is not None
        assert verdict.value == BARRED


@pytest.mark.parametrize(
    ("output", "good"),
    [
        ('name="path" host="nat-a" value="0"\nname="path" host="nat-b" value="1"\n', True),
        ('name="path" host="nat-a" value="0"\nname="path" host="nat-b" value="2"\n', False),
        ('name="path" host="nat-a" value="0"\n', False),  # the ring is cut: nothing is known of the other host
        ('name="path" host="nat-a" value="0"\nname="path" host="nat-b" value="10"\n', False),
        ("", False),
    ],
)
def test_the_other_hosts_attribute(output: str, good: bool) -> None:
    assert uplink.is_any_good(output) is good


# two hosts


class Pair:
    """Two hosts' healths, the attributes as Pacemaker has them, and an ENI that goes where it is free to go."""

    ATTRIBUTE_SECONDS = 1.0  # from a host's finding to the other one's knowledge

    def __init__(self, seed: int, answers: Callable[[str, bool, float], bool], ring_is_cut: bool = False) -> None:
        self.answers = answers  # of a host, by the ENI or by the primary link, at a time
        self.ring_is_cut = ring_is_cut
        self.holder = "a"
        self.moves = 0
        self.healths = {host: uplink.UplinkState(HOLDDOWN) for host in "ab"}
        self.told: dict[str, list[tuple[float, int]]] = {host: [] for host in "ab"}
        phase = random.Random(seed)
        self.due = {host: phase.uniform(0, uplink.INTERVAL_SECONDS) for host in "ab"}

    def run(self, seconds: float) -> None:
        step = 0.25
        for tick in range(int(seconds / step)):
            for each in "ab":
                self._work(each, tick * step)

    def _work(self, host: str, now: float) -> None:
        here, health = host == self.holder, self.healths[host]
        health.place(here, now)
        if now < self.due[host]:
            return
        self.due[host] = now + uplink.INTERVAL_SECONDS
        asks = health.may_give_up(now)
        answered = self.answers(host, here, now)
        health.count(answered)
        if health.value is not None:
            self.told[host].append((now, health.value))
        other = "b" if host == "a" else "a"
        if asks and not answered and health.may_give_up(now) and self._is_known_good(other, now):
            health.give_up(now)
            self.holder = other
            self.moves += 1

    def _is_known_good(self, host: str, now: float) -> bool:
        known = (value for at, value in reversed(self.told[host]) if at <= now - self.ATTRIBUTE_SECONDS)
        return not self.ring_is_cut and next(known, None) == uplink.GOOD


def moves(answers: Callable[[str, bool, float], bool], seconds: float = 4000.0, **more: Any) -> list[int]:
    """For several phases between the two hosts' rounds."""
    found = []
    for seed in range(12):
        pair = Pair(seed, answers, **more)
        pair.run(seconds)
        found.append(pair.moves)
    return found


def test_a_path_that_one_host_alone_has_lost_is_one_move() -> None:
    assert set(moves(lambda host, by_eni, now: host == "b" or not by_eni or now < 1000)) == {1}


@pytest.mark.parametrize("lasts", [1.0, 3.0, 8.0, 11.0, 30.0, 300.0])
def test_an_outage_that_both_see_moves_nothing(lasts: float) -> None:
    assert set(moves(lambda host, by_eni, now: not 1000 <= now < 1000 + lasts, 1500)) == {0}


@pytest.mark.parametrize("late", [-3.0, 3.0])
def test_nor_does_one_that_begins_and_ends_elsewhere_first(late: float) -> None:
    def answers(host: str, by_eni: bool, now: float) -> bool:
        shift = late if host == "b" else 0.0
        return not 1000 + shift <= now < 1100 + shift

    assert set(moves(answers, 1500)) == {0}


def test_a_fault_that_follows_the_interface_is_one_move_and_no_bouncing() -> None:
    assert set(moves(lambda host, by_eni, now: not by_eni or now < 1000, 10000)) == {1}


def test_nothing_is_given_up_soon_after_it_came() -> None:
    assert set(moves(lambda host, by_eni, now: host == "b" or now < 100, 500)) == {0}


def test_a_standby_without_internet_on_its_primary_link_gets_nothing() -> None:
    assert set(moves(lambda host, by_eni, now: by_eni and now < 1000)) == {0}


def test_with_the_ring_cut_nothing_is_given_up() -> None:
    assert set(moves(lambda host, by_eni, now: host == "b" or now < 1000, ring_is_cut=True)) == {0}


# the rounds


class FakeAttribute:
    """In the place of Attribute: written at once."""

    def __init__(self) -> None:
        self.settled: int | None = None

    def set(self, verdict: Verdict) -> None:
        self.settled = verdict.value

    def tick(self) -> None:
        pass


class Rounds:
    """A Path whose rounds end at once, on a clock of the test's."""

    def __init__(self, log: Recorder, holddown: float = 0.0) -> None:
        self.now = 1000.0
        self.answered = True
        self.other_is_good = False
        self.trouble: Exception | None = None
        self.asked_other = 0
        self.attribute = FakeAttribute()
        self.path = uplink.UplinkCheck(uplink.UplinkState(holddown), self._ask, self.attribute, log, lambda: self.now)  # type: ignore[arg-type]

    def _ask(self, here: bool, ask_other: bool) -> uplink.Round:
        self.asked_other += ask_other
        if self.trouble:
            raise self.trouble
        return uplink.Round(here, self.answered, ask_other and self.other_is_good)

    def run(self, rounds: int, here: bool = True) -> bool:
        """Whether it is given up after so many rounds."""
        for _unused in range(rounds):
            self.path.tick(here)
            if self.path._background.thread is not None:
                self.path._background.thread.join()
            self.now += uplink.INTERVAL_SECONDS
        return self.path.tick(here)


def test_a_holder_gives_up_when_the_other_host_is_fine(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.run(3)
    rounds.answered, rounds.other_is_good = False, True
    assert not rounds.run(uplink.LOST_ROUNDS - 1)
    assert rounds.asked_other == 0
    assert rounds.run(4)
    assert rounds.asked_other >= 1
    assert [fields["action"] for _unused, fields in log.lines] == ["path"]


def test_a_holder_keeps_what_answers_again_in_the_last_moment(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.run(3)
    rounds.answered = False
    rounds.run(20)
    rounds.answered = rounds.other_is_good = True
    assert not rounds.run(3)


def test_a_holder_keeps_what_nobody_could_serve_better(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.run(3)
    rounds.answered = False
    assert not rounds.run(100)
    assert rounds.asked_other > 10
    assert rounds.attribute.settled == uplink.LOST


def test_a_fault_of_ours_leaves_no_standby_good(log: Recorder) -> None:
    """Its attribute stayed 1 for good, and a holder would have taken it for fine."""
    rounds = Rounds(log)
    rounds.run(uplink.GOOD_ROUNDS, here=False)
    assert rounds.attribute.settled == uplink.GOOD
    rounds.trouble = RuntimeError("can't start new thread")
    rounds.run(3, here=False)
    assert rounds.attribute.settled == uplink.LOST
    assert [fields["reason"] for _unused, fields in log.lines] == ["RuntimeError: can't start new thread"]


@pytest.mark.parametrize("here", [True, False])
def test_targets_that_never_answer_are_told_once_and_move_nothing(log: Recorder, here: bool) -> None:
    rounds = Rounds(log)
    rounds.answered, rounds.other_is_good = False, True
    assert not rounds.run(50, here)
    assert rounds.attribute.settled == uplink.UNKNOWN
    assert rounds.asked_other == 0
    assert [(level, fields["reason"]) for level, fields in log.lines] == [
        ("warning", uplink.NEVER_REACHED_WARNINGS[here])
    ]


def test_they_are_told_again_where_the_interface_went(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.answered = False
    rounds.run(20, here=True)
    rounds.run(20, here=False)
    assert [fields["reason"] for _unused, fields in log.lines] == [
        uplink.NEVER_REACHED_WARNINGS[True],
        uplink.NEVER_REACHED_WARNINGS[False],
    ]


def test_while_the_own_attribute_may_still_be_good_nobody_is_asked(log: Recorder) -> None:
    """It would be taken for the other host's."""
    rounds = Rounds(log)
    rounds.run(3)
    rounds.answered, rounds.other_is_good = False, True
    rounds.attribute.set = lambda verdict: None  # type: ignore[method-assign]
    assert not rounds.run(20)
    assert rounds.asked_other == 0


def test_a_round_that_was_asked_elsewhere_does_not_count(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.path.tick(True)
    assert rounds.path._background.thread is not None
    rounds.path._background.thread.join()
    rounds.path.tick(False)
    assert rounds.attribute.settled is None


def test_rounds_that_hang_hold_up_nobody(log: Recorder) -> None:
    def hang(here: bool, ask_other: bool) -> uplink.Round:
        time.sleep(30)
        return uplink.Round(here, True, False)

    made = uplink.UplinkCheck(uplink.UplinkState(0), hang, FakeAttribute(), log)  # type: ignore[arg-type]
    began = time.monotonic()
    for _unused in range(20):
        assert not made.tick(True)
    assert time.monotonic() - began < 10


# the probes


def way_to(port: int) -> TcpProbe:
    way = TcpProbe("127.0.0.1", port)
    way._resolve()
    return way


def test_any_target_that_answers_will_do(monkeypatch: pytest.MonkeyPatch) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.create_server(("127.0.0.1", 0)) as closed:
        open_way, dead = way_to(listener.getsockname()[1]), way_to(closed.getsockname()[1])
        closed.close()
        made = uplink.Prober("02:00:00:00:00:01", "127.0.0.1", [dead, open_way], dead)
        assert vars(made.ask(True, False)) == vars(uplink.Round(here=True, answered=True))
        assert uplink.Prober("02:00:00:00:00:01", "127.0.0.1", [dead], open_way).ask(True, False).answered is False
        primary = type("Primary", (), {"ip": "127.0.0.1", "link": "lo"})()
        monkeypatch.setattr(netconfig, "read_primary", lambda mac: primary)
        # A standby that cannot reach the EC2 endpoint could not take the ENI.
        assert made.ask(False, False).answered is False


def test_a_host_without_an_address_has_no_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    """It was no round at all, and a standby that lost its address stayed good."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        way = way_to(listener.getsockname()[1])
        made = uplink.Prober("02:00:00:00:00:01", "127.0.0.1", [way], way)
        primary = type("Primary", (), {"ip": "127.0.0.1", "link": "lo"})()
        monkeypatch.setattr(netconfig, "read_primary", lambda mac: primary)
        assert made.ask(False, False).answered is True
        monkeypatch.setattr(netconfig, "read_primary", lambda mac: None)
        assert made.ask(False, False).answered is False


def test_a_target_that_has_moved_is_not_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    """Its old addresses were kept for five minutes: it counted as lost on the host that had them."""
    now = [1000.0]
    with socket.create_server(("127.0.0.1", 0)) as old, socket.create_server(("127.0.0.1", 0)) as new:
        ports = [old.getsockname()[1]]
        resolved: list[int] = []

        def resolve(way: TcpProbe) -> None:
            resolved.append(ports[0])
            way._addresses, way._port = ["127.0.0.1"], ports[0]

        monkeypatch.setattr(TcpProbe, "_resolve", resolve)
        way = TcpProbe("target.example", 443, lambda: now[0])

        def round_of() -> bool:
            way.refresh()
            if way._thread is not None:
                way._thread.join()
            return way.answers("127.0.0.1")

        assert round_of()
        now[0] += 50.0
        assert round_of()
        assert len(resolved) == 1
        ports[0] = new.getsockname()[1]
        old.close()
        rounds = []
        for _unused in range(uplink.LOST_ROUNDS):
            rounds.append(round_of())
            now[0] += uplink.INTERVAL_SECONDS
        assert rounds == [False, True, True, True, True]
        assert len(resolved) == 2


def test_a_path_that_has_just_come_back_is_not_given_up(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(uplink, "_query", lambda name: 'name="path" host="nat-b" value="1"')
    with socket.create_server(("127.0.0.1", 0)) as listener:
        way = way_to(listener.getsockname()[1])
        made = uplink.Prober("02:00:00:00:00:01", "127.0.0.1", [way], way)
        assert not made.ask(True, True).other_is_good
    assert made.ask(True, True).other_is_good
    assert not made.ask(True, False).other_is_good


def test_the_source_address_is_the_probes_own() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        assert way_to(listener.getsockname()[1]).answers("127.0.0.7")
        assert listener.accept()[1][0] == "127.0.0.7"


@pytest.mark.parametrize("failure", [FileNotFoundError(2, "no"), subprocess.TimeoutExpired("attrd_updater", 2.0)])
def test_an_attribute_daemon_that_is_away_tells_of_nobody(monkeypatch: pytest.MonkeyPatch, failure: Exception) -> None:
    def fail(*arguments: Any, **options: Any) -> None:
        raise failure

    monkeypatch.setattr(subprocess, "run", fail)
    assert uplink._query(PATH) == ""


# in the agent


def value_of(name: str, text: str) -> Any:
    (parameter,) = [each for each in WATCH.parameters if each.name == name]
    return parameter.value({f"OCF_RESKEY_{name}": text})


def test_the_targets() -> None:
    assert value_of("path_targets", "checkip.amazonaws.com:443, 192.0.2.1:80") == [
        ("checkip.amazonaws.com", 443),
        ("192.0.2.1", 80),
    ]
    assert value_of("path_targets", "") is None
    for wrong in ("checkip.amazonaws.com", ":443", "https://example.com:443", "a:0", "a:b", "a:443,"):
        with pytest.raises(ocf.Failure, match="NAME:PORT"):
            value_of("path_targets", wrong)


def test_the_heartbeat_carries_all_three_attributes(tmp_path: Any) -> None:
    file = tmp_path / "beat"
    with file.open("wb", buffering=0) as out:
        write_beat(out.fileno(), 1, None, 2)
    beat = read_beat(str(file))
    assert beat is not None
    assert (beat.value, beat.replica, beat.path) == (1, None, 2)


def test_what_was_known_of_the_other_path_is_forgotten_when_the_interface_comes() -> None:
    made = uplink.UplinkState(0.0)
    made.place(False, 0.0)
    for answered in [True] + [False] * 9:
        made.count(answered)
    made.place(True, 1.0)
    assert made.value is None
    mute = []
    for _unused in range(uplink.LOST_ROUNDS):
        made.count(False)
        mute.append(made.is_mute)
    assert (made.value, mute) == (uplink.UNKNOWN, [False] * 4 + [True])


def test_the_targets_are_asked_once_in_an_interval_and_the_attribute_is_looked_after_each_time(log: Recorder) -> None:
    ask, attribute, now = Mock(return_value=uplink.Round(True, True)), Mock(), [0.0]
    path = uplink.UplinkCheck(uplink.UplinkState(0.0), ask, attribute, log, lambda: now[0])
    for now[0] in range(100, 110):
        path.tick(True)
        if path._background.thread is not None:
            path._background.thread.join()
    assert (ask.call_count, attribute.tick.call_count) == (10 / uplink.INTERVAL_SECONDS, 10)


@pytest.mark.parametrize(("value", "is_good"), [(0, False), (1, True)])
def test_pacemaker_tells_how_the_other_host_is(monkeypatch: pytest.MonkeyPatch, value: int, is_good: bool) -> None:
    attrd, silent = Mock(return_value=(True, f'name="path" host="nat-b" value="{value}"')), Mock()
    silent.answers.return_value = False
    monkeypatch.setattr(uplink, "attrd", attrd)
    assert uplink.Prober("02:00:00:00:00:01", "127.0.0.1", [silent], silent).ask(True, True).other_is_good == is_good
    assert (attrd.call_args.args[0], silent.refresh.call_count) == (["--name", "path", "--query", "--all"], 2)
    assert attrd.call_args.args[1].left() <= uplink.QUERY_SECONDS
    attrd.return_value = False, attrd.return_value[1]
    assert uplink._query(PATH) == "", "what a query that failed has printed counts for nothing"
