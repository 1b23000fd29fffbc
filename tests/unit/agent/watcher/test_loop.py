# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the rounds and the shutdown of the watcher's loop. test_agent.py covers the verdict of a single round."""

from __future__ import annotations

import time
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.drift import ELASTIC_IP
from evernat.watcher.decision import BARRED, CLAIMED, FREE, ProbeThresholds
from evernat.watcher.loop import Watcher
from tests.support.virtual_time import VirtualClock

LOOKS = ("check", "forwarding", "throttling", "fast_path")


def watcher(beat: Any = None, **parts: Any) -> Watcher:
    loss = Mock(**{"tick.return_value": False})
    return Watcher(Mock(), 0.1, ProbeThresholds(3, 12), Mock(), loss, Mock(settled=1), beat, **parts)


def test_rounds_keep_their_beat_and_none_is_made_up_for(monkeypatch: pytest.MonkeyPatch) -> None:
    clock, ends, beats = VirtualClock(), [], []
    monkeypatch.setattr(time, "monotonic", clock.now)
    began, parts = clock.now(), {name: Mock() for name in ("replica", "path", "failback", "check", "forwarding")}
    parts["replica"].attribute.settled, parts["path"].attribute.settled = 0, 2
    loop = watcher(lambda *values: beats.append(values), **parts)

    def one_round(until: float) -> None:
        ends.append(round(until - began, 3))
        clock.sleep(5.0 if len(ends) == 2 else until - clock.now())  # the host is frozen
        loop.stopping = len(ends) == 4

    loop.round = one_round
    loop.run()
    assert ends == [0.1, 0.2, 5.1, 5.2]
    assert beats == [(1, 0, 2)] * 4
    closed = [each.attribute for each in (loop, loop.replica, loop.path, loop.failback)] + [loop.check, loop.forwarding]
    assert [each.close.call_count for each in closed] == [1] * 6


@pytest.mark.parametrize(("here", "answers"), [(True, False), (False, True)])
def test_each_component_gets_the_observations_of_a_round(here: bool, answers: bool) -> None:
    parts = {name: Mock() for name in ("holder", "dual_active", "replica", "path", "hold_off", *LOOKS)}
    loop = watcher(**parts)
    loop.probes.configure_mock(**{"is_here.return_value": here, "ask.return_value": (answers, True)})
    loop.round(time.monotonic())
    told = {name: part.tick.call_args.args for name, part in parts.items()}
    assert told.pop("path") == (here, loop.forwarding.diagnosis, answers, loop.forwarding.stage)
    assert told == {name: (here,) if name in LOOKS else (here, answers) for name in told}


@pytest.mark.parametrize("has_path", [False, True])
def test_a_node_with_a_path_failure_requests_no_failback(has_path: bool) -> None:
    loop = watcher(failback=Mock(), path=Mock(may_fail_back=has_path))
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (True, True)})
    loop.round(time.monotonic())
    assert loop.failback.tick.call_args.args == (False, True, has_path)


@pytest.mark.parametrize(
    ("written", "has_trouble", "is_ready"), [(1, False, True), (0, False, False), (1, True, False)]
)
def test_failback_goes_only_to_a_node_that_could_take_over(written: int, has_trouble: bool, is_ready: bool) -> None:
    check = Mock(**{"has_trouble.return_value": has_trouble})
    loop = watcher(failback=Mock(), replica=Mock(**{"attribute.written": written}), check=check)
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (True, True)})
    loop.round(time.monotonic())
    assert loop.failback.tick.call_args.args == (False, True, is_ready)


@pytest.mark.parametrize("is_lost", [False, True])
def test_the_host_that_serves_is_barred_once_ec2_names_the_other_one(is_lost: bool) -> None:
    check = Mock(finds=lambda kind: kind == ELASTIC_IP)
    loop = watcher(claims=Mock(**{"tick.return_value": is_lost}), check=check)
    loop.probes.configure_mock(**{"is_here.return_value": True, "ask.return_value": (False, True)})
    loop.round(time.monotonic())
    assert loop.claims.tick.call_args.args == (True, False, True, True)
    assert loop.attribute.set.call_args.args[0].value == (BARRED if is_lost else FREE)


@pytest.mark.parametrize(("claim", "value"), [("", FREE), (CLAIMED, BARRED)])
def test_a_silent_host_keeps_what_it_claims(claim: str, value: int) -> None:
    loop = watcher(claims=Mock(is_holder=False, **{"tick.return_value": False, "is_claimed.return_value": claim}))
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (False, False)})
    for _unused in range(12):
        loop.round(time.monotonic())
    assert loop.attribute.set.call_args.args[0].value == value


@pytest.mark.parametrize("here", [True, None])
def test_a_round_without_probes_takes_its_time_and_writes(monkeypatch: pytest.MonkeyPatch, here: Any) -> None:
    pauses: list[float] = []
    monkeypatch.setattr("evernat.watcher.loop.pause", pauses.append)
    loop = watcher()
    loop.probes.is_here.return_value = here
    loop.round(7.0)
    assert (pauses, loop.attribute.tick.call_count, loop.ec2.refresh.call_count) == ([7.0], 1, 1)


@pytest.mark.parametrize("part", ["path", "hold_off"])
@pytest.mark.parametrize(("says", "value"), [(False, FREE), (True, BARRED)])
def test_a_part_may_bar_a_host_from_what_is_silent(part: str, says: bool, value: int) -> None:
    loop = watcher(**{part: Mock(**{"tick.return_value": says})})
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (False, True)})
    for _unused in range(3):
        loop.round(time.monotonic())
    assert loop.attribute.set.call_args.args[0].value == value


def test_a_node_that_took_over_and_lost_the_address_is_barred_during_its_start() -> None:
    loop = watcher(claims=Mock(**{"tick.side_effect": [False] * 3 + [True]}), check=Mock(finds=lambda kind: False))
    loop.is_starting = lambda: True
    loop.probes.is_here.side_effect = [False] * 3 + [True]
    loop.probes.ask.side_effect = [(False, True)] * 3 + [(True, True)]
    for _unused in range(4):
        loop.round(time.monotonic())
    assert [each.args[0].value for each in loop.attribute.set.call_args_list] == [FREE, BARRED]
    assert loop.claims.tick.call_args.args == (True, True, True, False)


def test_a_way_that_lost_probes_is_trusted_again_after_a_minute(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = Mock()
    monkeypatch.setattr("evernat.watcher.loop.time", clock)
    loop, values = watcher(), []
    loop.probes.is_here.return_value = False
    for clock.monotonic.return_value in (100.0, 101.0, 160.0, 162.0):
        for answers in (True, False, False, False):
            loop.probes.ask.return_value = answers, True
            loop.round(0.0)
        values.append(loop.attribute.set.call_args.args[0].value)
    assert values == [FREE, BARRED, BARRED, FREE]


def test_a_node_without_a_drift_check_allows_failback_once_it_knows_the_active_node() -> None:
    loop = watcher(failback=Mock())
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.side_effect": [(False, True), (True, True)]})
    loop.round(0.0)
    loop.round(0.0)
    assert [each.args for each in loop.failback.tick.call_args_list] == [(False, False, True), (False, True, True)]


def test_no_component_is_updated_if_the_kernel_state_is_unreadable() -> None:
    loop = watcher(claims=Mock(), holder=Mock())
    loop.probes.is_here.return_value = None
    loop.round(0.0)
    assert loop.probes.ask.mock_calls == loop.holder.mock_calls == loop.attribute.set.mock_calls == []


def test_a_standby_is_no_holder_for_its_claims_though_the_other_host_answers() -> None:
    loop = watcher(claims=Mock())
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (False, True)})
    loop.round(0.0)
    assert loop.claims.tick.call_args.args == (False, False, True, False)


def test_a_host_that_gives_it_up_is_barred_while_it_still_serves() -> None:
    loop = watcher(path=Mock(**{"tick.return_value": True}))
    loop.probes.is_here.return_value = True
    loop.round(0.0)
    assert loop.attribute.set.call_args.args[0].value == BARRED


def test_a_host_that_loses_ec2_during_its_start_is_barred() -> None:
    loop = watcher()
    loop.is_starting = lambda: True
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (False, True)})
    for loop.ec2.is_reachable.return_value in (True, True, True, False):
        loop.round(0.0)
    assert [each.args[0].value for each in loop.attribute.set.call_args_list] == [FREE, BARRED]


def test_a_watcher_without_further_parts_beats_and_ends() -> None:
    loop = watcher(Mock())
    loop.round = lambda until: setattr(loop, "stopping", True)
    loop.run()
    loop.beat.assert_called_once_with(1, None, None)


@pytest.mark.parametrize("is_current", [False, True])
def test_only_a_node_with_current_settings_requests_a_failback(is_current: bool) -> None:
    loop = watcher(failback=Mock(), outdated=Mock(is_current=is_current))
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (True, True)})
    loop.round(0.0)
    assert loop.failback.tick.call_args.args == (False, True, is_current)
    assert loop.outdated.tick.call_args.args == (False,)


@pytest.mark.parametrize("translates", [False, True])
def test_only_a_node_with_working_nat64_requests_a_failback(translates: bool) -> None:
    loop = watcher(failback=Mock(), translator=Mock(may_fail_back=translates))
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (True, True)})
    loop.round(0.0)
    assert loop.failback.tick.call_args.args == (False, True, translates)
    assert loop.translator.tick.call_args.args == (False,)


def test_a_node_with_a_stalled_egress_filter_requests_no_failback(egress_filter: Any) -> None:
    loop = watcher(failback=Mock())
    loop.probes.configure_mock(**{"is_here.return_value": False, "ask.return_value": (True, True)})
    loop.round(0.0)
    egress_filter.stop()
    loop.round(0.0)
    assert [each.args[2] for each in loop.failback.tick.call_args_list] == [True, False]
