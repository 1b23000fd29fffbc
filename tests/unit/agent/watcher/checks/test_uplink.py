# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the internet access check: how one node evaluates its probes. test_uplink_failover.py has two nodes."""

from __future__ import annotations

import socket
import time
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.watcher.agent import AGENT as WATCH
from evernat.watcher.checks import uplink
from evernat.watcher.decision import BARRED, Observations, ProbeThresholds, Verdict, decide
from evernat.watcher.heartbeat import read_beat, write_beat
from evernat.watcher.tcp_probe import TcpProbe
from tests.support.node.fixtures import Recorder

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
def test_the_path_state_that_follows_from_the_rounds(here: bool, rounds: str, value: int | None) -> None:
    assert health(here, rounds).value == value


@pytest.mark.parametrize(
    ("here", "rounds", "now", "may"),
    [
        (True, "+-----", HOLDDOWN, True),
        (True, "+-----", HOLDDOWN - 1, False),  # it has only just come
        (True, "-----", HOLDDOWN, True),  # the peer's record keeps a fault from bouncing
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
        self.node = Mock(service_id="eni-1", is_maintained=lambda: False, has_peer_failed=lambda: False)
        self.node.peer_state.side_effect = lambda: uplink.GOOD if self.other_is_good else None
        self.attribute: Any = FakeAttribute()
        state = uplink.UplinkState(holddown)
        self.path = uplink.UplinkCheck(state, self._ask, self.node, self.attribute, log, lambda: self.now)

    @property
    def asked_other(self) -> int:
        return self.node.peer_state.call_count

    def _ask(self, here: bool) -> bool:
        if self.trouble:
            raise self.trouble
        return self.answered

    def run(self, rounds: int, here: bool = True) -> bool:
        """Whether it is given up after so many rounds."""
        for _unused in range(rounds):
            self._tick(here)
            self.now += uplink.INTERVAL_SECONDS
        return self._tick(here)

    def _tick(self, here: bool) -> bool:
        """Also finish the round, which would otherwise see half of the test's next change."""
        releases = self.path.tick(here)
        if self.path._background.thread is not None:
            self.path._background.thread.join()
        return releases


def test_a_holder_gives_up_when_the_other_host_is_fine(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.run(3)
    rounds.answered, rounds.other_is_good = False, True
    assert not rounds.run(uplink.LOST_ROUNDS - 1)
    assert rounds.asked_other == 0
    assert rounds.run(4)
    assert rounds.asked_other >= 1
    assert [fields["action"] for _unused, fields in log.lines] == ["path"]


def test_the_release_ends_when_the_peer_has_taken_over(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.answered, rounds.other_is_good = False, True
    assert rounds.run(8)
    assert rounds.path.tick(False)
    assert not rounds.path.tick(False, peer_is_active=True)
    assert not rounds.path.tick(True), "a switchover back must not be undone"


def test_a_holder_keeps_what_answers_again_in_the_last_moment(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.run(3)
    rounds.answered = False
    rounds.run(20)
    rounds.answered = rounds.other_is_good = True
    assert not rounds.run(3)


def test_the_active_node_stays_if_no_node_is_better(log: Recorder) -> None:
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
def test_targets_that_never_respond_are_reported_once_and_move_nothing(log: Recorder, here: bool) -> None:
    rounds = Rounds(log)
    rounds.answered = False
    assert not rounds.run(50, here)
    assert rounds.attribute.settled == (uplink.FAILING if here else uplink.UNKNOWN)
    assert rounds.path.may_fail_back
    assert [(level, fields["reason"]) for level, fields in log.lines] == [
        ("warning", uplink.NEVER_REACHED_WARNINGS[here])
    ]


def test_they_are_reported_again_on_the_new_active_node(log: Recorder) -> None:
    rounds = Rounds(log)
    rounds.answered = False
    rounds.run(20, here=True)
    rounds.run(20, here=False)
    assert [fields["reason"] for _unused, fields in log.lines] == [
        uplink.NEVER_REACHED_WARNINGS[True],
        uplink.NEVER_REACHED_WARNINGS[False],
    ]


def test_the_peer_is_not_queried_while_the_own_attribute_may_still_be_good(log: Recorder) -> None:
    """The standby checks nothing until it sees the failure."""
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


def test_hung_rounds_do_not_block_the_watcher(log: Recorder) -> None:
    def hang(here: bool) -> bool:
        time.sleep(30)
        return True

    made = uplink.UplinkCheck(uplink.UplinkState(0), hang, Mock(), FakeAttribute(), log)  # type: ignore[arg-type]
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
        assert made.ask(True)
        assert uplink.Prober("02:00:00:00:00:01", "127.0.0.1", [dead], open_way).ask(True) is False
        primary = type("Primary", (), {"ip": "127.0.0.1", "link": "lo"})()
        monkeypatch.setattr(netconfig, "read_primary", lambda mac: primary)
        # A standby that cannot reach the EC2 endpoint could not take the ENI.
        assert made.ask(False) is False


def test_a_host_without_an_address_has_no_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    """It was no round at all, and a standby that lost its address stayed good."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        way = way_to(listener.getsockname()[1])
        made = uplink.Prober("02:00:00:00:00:01", "127.0.0.1", [way], way)
        primary = type("Primary", (), {"ip": "127.0.0.1", "link": "lo"})()
        monkeypatch.setattr(netconfig, "read_primary", lambda mac: primary)
        assert made.ask(False) is True
        monkeypatch.setattr(netconfig, "read_primary", lambda mac: None)
        assert made.ask(False) is False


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


def test_the_source_address_is_the_probes_own() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        assert way_to(listener.getsockname()[1]).answers("127.0.0.7")
        assert listener.accept()[1][0] == "127.0.0.7"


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


def test_the_state_of_the_other_path_is_forgotten_when_the_eni_arrives() -> None:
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
    ask, attribute, now = Mock(return_value=True), Mock(), [0.0]
    path = uplink.UplinkCheck(uplink.UplinkState(0.0), ask, Mock(), attribute, log, lambda: now[0])
    for now[0] in range(100, 110):
        path.tick(True)
        if path._background.thread is not None:
            path._background.thread.join()
    assert (ask.call_count, attribute.tick.call_count) == (10 / uplink.INTERVAL_SECONDS, 10)
