# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the conntrackd commands of the standby, and the detection of a complete replica."""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import Mock, call

import pytest
from hypothesis import given

from evernat.replication import conntrackd, markers
from evernat.replication.follower import Follower, MultiServiceFollower, is_resync_complete
from evernat.util import process
from evernat.watcher.attributes import Attribute, Replica
from tests.support.node.fixtures import Recorder
from tests.support.node.malformed import broken, outcome
from tests.support.node.recorded import STATISTICS
from tests.support.virtual_time import Over


def sample(at: float, flows: int, received: int = 1000) -> conntrackd.Sample:
    return conntrackd.Sample(at, flows, received)


class Conntrackd:
    """Two daemons' worth of conntrackd: what this one tells, and what it was asked."""

    def __init__(self) -> None:
        self.now = 100.0
        self.number: int | None = 1  # another one after a restart; None: it does not run
        self.flows = 0
        self.peer_runs = True
        self.received = 50
        self.asked: list[str] = []
        self.errors: dict[str, str] = {}
        self.starting = False
        self.before_clearing: Callable[[], object] = lambda: None
        self.follower = Follower(self, lambda: self.number, lambda: self.now, self.alone)
        self.follower.observe(here=False, answers=False)

    @contextmanager
    def alone(self) -> Iterator[bool]:
        self.before_clearing()
        yield not self.starting

    def __call__(self, argv: Sequence[str], seconds: float) -> str:
        assert argv[0] == "conntrackd"
        option = argv[1]
        assert list(argv[2:]) == (["external"] if option == "-f" else [])  # the internal cache is this host's own
        if option in self.errors:
            raise conntrackd.ReplicaError(self.errors[option])
        if option == "-s":
            return STATISTICS.format(flows=self.flows, received=self.received)
        self.asked.append(option)
        return ""

    def steps(self, seconds: int, grow: int = 0) -> None:
        """So many seconds pass, in each of which the table grows by so much."""
        for _unused in range(seconds):
            self.now += 1
            self.flows += grow
            self.received += 1 if self.peer_runs else 0
            self.follower.step()


@pytest.fixture
def daemon() -> Conntrackd:
    return Conntrackd()


# What conntrackd tells


def test_the_cache_and_the_traffic_are_read() -> None:
    found = conntrackd.parse_statistics(STATISTICS.format(flows=20480, received=79), 5.0)
    assert (found.at, found.flows, found.received) == (5.0, 20480, 79)


def test_errors_of_all_kinds_are_added_up() -> None:
    text = STATISTICS.format(flows=7, received=79)
    for count, name in ((1, "Error send"), (20, "Error recv"), (300, "Malformed"), (4000, "Lost")):
        text = text.replace(f"0 {name}", f"{count} {name}")
    assert conntrackd.read_statistics(text).errors == 4321


@pytest.mark.parametrize(
    "text",
    [
        "",
        STATISTICS.partition("UDP traffic")[0],
        STATISTICS.partition("cache external")[0],
        STATISTICS.partition("Pckts sent")[0],
        STATISTICS.partition("UDP traffic")[0] + "UDP traffic Pckts recv",
    ],
)
def test_no_number_is_made_up(text: str) -> None:
    with pytest.raises(conntrackd.ReplicaError, match="printed no cache or traffic"):
        conntrackd.parse_statistics(text.replace("{flows:12d}", "7"), 5.0)


@pytest.mark.parametrize("number", ["\u00b2", "\uff11", "9" * 5000, "-1", "many"])
def test_a_value_that_is_not_a_number_is_none(number: str) -> None:
    """isdigit() takes more than int() does, and the thread of the follower must outlive that."""
    text = STATISTICS.format(flows=7, received=79).replace("           7\n", f"{number}\n")
    with pytest.raises(conntrackd.ReplicaError, match="printed no cache or traffic"):
        conntrackd.parse_statistics(text, 5.0)


@given(broken(STATISTICS.format(flows=20480, received=79).encode()))
def test_any_conntrackd_output_is_parsed_or_refused(output: bytes) -> None:
    found = outcome(conntrackd.ReplicaError, lambda: conntrackd.parse_statistics(output.decode(errors="replace"), 5.0))
    assert isinstance(found, (conntrackd.Sample, conntrackd.ReplicaError))


def test_output_and_files_of_any_bytes_are_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert conntrackd.run_command(["printf", "a\\377"], 5.0) == "a\ufffd"
    monkeypatch.setattr(markers, "REPLICA_COMPLETE_FILE", str(tmp_path / "state"))
    Path(markers.REPLICA_COMPLETE_FILE).write_bytes(b"\xff\xfe1")
    assert markers.is_replica_complete() is False


@pytest.mark.parametrize("text", ["nan", "inf", "-inf", "1e300", "\ufeff", ""])
def test_a_mark_of_another_time_keeps_no_connections(daemon: Conntrackd, text: str) -> None:
    Path(markers.START_TIME_FILE).write_text(text)
    daemon.steps(5)
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(12)
    assert daemon.asked.count("-F") == 1


@pytest.mark.parametrize("clears", ["-F", "-D"], ids=["one service", "several"])
def test_a_mark_that_can_be_neither_read_nor_removed_keeps_none_either(
    daemon: Conntrackd, monkeypatch: pytest.MonkeyPatch, clears: str
) -> None:
    run = Mock(side_effect=lambda *_unused: STATISTICS.format(flows=1, received=daemon.received))
    monkeypatch.setattr(conntrackd, "socket_identity", lambda link=1: link)
    daemon.follower = (
        Follower(run) if clears == "-F" else MultiServiceFollower("eipalloc-1", "198.51.100.1", daemon.alone, run)
    )
    monkeypatch.setattr(daemon.follower, "_now", lambda: daemon.now)
    Path(markers.START_TIME_FILE).mkdir()
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(5)
    assert clears in [each.args[0][1] for each in run.call_args_list]


# The judgement


@pytest.mark.parametrize(
    ("asked", "before", "now", "whole"),
    [
        # An empty table, once the other host was heard.
        (sample(0, 0, 10), sample(2, 0, 12), sample(3, 0, 13), True),
        (sample(0, 0, 10), sample(2, 0, 10), sample(3, 0, 10), False),
        # Too early: the request may have got lost, and conntrackd sees to that within two seconds.
        (sample(0, 0, 10), sample(1, 0, 11), sample(2, 0, 12), False),
        (sample(100, 0, 10), sample(101, 0, 11), sample(102, 0, 12), False),
        (sample(0, 0, 10), sample(3, 0, 12), sample(3, 0, 13), False),
        # The answer is coming in, and has come.
        (sample(0, 0), sample(2, 100_000, 3000), sample(3, 300_000, 9000), False),
        (sample(0, 0), sample(3, 300_000, 9000), sample(4, 300_000, 9001), True),
        # Everyday business: few in a small table, more in a large one.
        (sample(0, 500), sample(3, 600, 2000), sample(4, 690, 2090), True),
        (sample(0, 500), sample(3, 600, 2000), sample(4, 710, 2110), False),
        (sample(0, 300_000), sample(3, 300_000, 2000), sample(4, 302_000, 4000), True),
        (sample(0, 300_000), sample(3, 300_000, 2000), sample(4, 290_000, 4000), True),
        (sample(0, 0), sample(3, 300_000, 2000), sample(4, 302_000, 4000), True),
        (sample(0, 500), sample(3, 600, 2000), sample(6, 870, 2270), True),  # a step that came late
        (sample(0, 0, 10), sample(2, 0, 10), sample(3, 0, 11), True),
        # A table that grows for a minute grows by itself.
        (sample(0, 0), sample(59, 59_000, 59_000), sample(60, 60_000, 60_000), False),
        (sample(0, 0), sample(60, 60_000, 60_000), sample(61, 61_000, 61_000), True),
    ],
)
def test_when_a_replica_is_whole(
    asked: conntrackd.Sample, before: conntrackd.Sample, now: conntrackd.Sample, whole: bool
) -> None:
    assert is_resync_complete(asked, before, now) is whole


# The follower


def test_a_rejoined_host_asks_and_is_whole_once_the_answer_is_there(daemon: Conntrackd) -> None:
    daemon.steps(1)
    assert daemon.asked == ["-n"]
    daemon.steps(5, grow=60_000)
    assert not daemon.follower.whole
    assert not markers.is_replica_complete()
    daemon.steps(1)
    assert daemon.follower.whole
    assert markers.is_replica_complete()
    daemon.steps(60)
    assert daemon.asked == ["-n"]


def test_nothing_is_requested_until_the_active_node_is_known(daemon: Conntrackd) -> None:
    daemon.follower = Follower(daemon, lambda: daemon.number, lambda: daemon.now)
    daemon.steps(5)
    assert daemon.asked == []


def test_a_request_without_an_answer_is_repeated(daemon: Conntrackd) -> None:
    daemon.peer_runs = False
    daemon.steps(12)
    assert daemon.asked == ["-n", "-n"]
    assert not daemon.follower.whole
    daemon.peer_runs = True
    daemon.steps(4)
    assert daemon.follower.whole


def test_a_restarted_daemon_starts_over(daemon: Conntrackd) -> None:
    daemon.steps(5)
    assert daemon.follower.whole
    daemon.number = None
    daemon.steps(1)
    assert (daemon.follower.whole, daemon.follower.why) == (False, "conntrackd is not running")
    daemon.number = 2
    daemon.steps(1)
    assert daemon.asked == ["-n", "-n"]
    daemon.steps(4)
    assert daemon.follower.whole


@pytest.mark.parametrize(("number", "errors"), [(2, {}), (1, {"-s": "can't connect"})])
def test_all_is_asked_for_again_after_a_quick_restart_or_an_error(
    daemon: Conntrackd, number: int, errors: dict[str, str]
) -> None:
    daemon.steps(5)
    daemon.number, daemon.errors = number, errors
    daemon.steps(1)
    daemon.errors = {}
    daemon.steps(1)
    assert (daemon.asked, daemon.follower.whole) == (["-n", "-n"], False)


def test_it_follows_in_the_background_each_second_and_at_a_change(
    daemon: Conntrackd, monkeypatch: pytest.MonkeyPatch
) -> None:
    threads = Mock()
    changed = threads.Event.return_value
    changed.wait.side_effect = [True, Over]
    monkeypatch.setattr("evernat.replication.follower.threading", threads)
    monkeypatch.setattr(conntrackd, "run_command", daemon)
    monkeypatch.setattr(conntrackd, "socket_identity", lambda: 1)
    follower = Follower()
    follower.observe(here=False, answers=True)
    follower.start()
    threads.Thread.return_value.start.assert_called_once()
    assert threads.Thread.call_args.kwargs["daemon"]
    with pytest.raises(Over):
        threads.Thread.call_args.kwargs["target"]()
    assert changed.mock_calls == [call.set(), call.wait(1.0), call.clear(), call.wait(1.0)]
    assert daemon.asked == ["-n"]


def test_each_change_wakes_it_and_nothing_else(monkeypatch: pytest.MonkeyPatch) -> None:
    threads = Mock()
    monkeypatch.setattr("evernat.replication.follower.threading", threads)
    follower = Follower()
    for here, answers in ((False, True), (False, True), (False, False), (True, False)):
        follower.observe(here, answers)
    assert threads.Event.return_value.set.call_count == 3


def test_a_peer_that_responds_again_is_asked_at_once_for_a_resync(daemon: Conntrackd) -> None:
    daemon.flows = 20
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(5)
    for silence, asked in ((5, ["-n"]), (13, ["-n", "-n", "-f", "-n"])):
        daemon.peer_runs = False
        daemon.steps(silence)
        daemon.peer_runs = True
        daemon.steps(1)
        assert daemon.asked == asked
    daemon.steps(5)
    assert (daemon.asked, daemon.follower.whole) == (asked, True)


def test_a_peer_that_falls_silent_is_noticed_and_asked_again_when_it_is_back(daemon: Conntrackd) -> None:
    daemon.steps(5)
    daemon.peer_runs = False
    daemon.steps(10)
    assert daemon.follower.whole
    daemon.steps(1)
    assert not daemon.follower.whole
    assert daemon.follower.why == "the peer's conntrackd has been silent for 10 s"
    daemon.peer_runs = True
    daemon.steps(15)
    assert daemon.follower.whole
    assert daemon.asked[-1] == "-n"


@pytest.mark.parametrize("serves", [True, False])
def test_stale_entries_are_flushed_unless_this_replica_is_the_only_copy(daemon: Conntrackd, serves: bool) -> None:
    """A host that was fenced is back with an empty table before the other one takes the interface."""
    daemon.follower.observe(here=False, answers=serves)
    daemon.steps(5)
    daemon.peer_runs = False
    daemon.steps(30)
    assert "-f" not in daemon.asked
    daemon.peer_runs = True
    daemon.steps(15)
    assert daemon.follower.whole
    assert daemon.asked.count("-f") == serves


def test_the_holder_is_whole_and_sends_all_after_a_restart_of_its_daemon(daemon: Conntrackd) -> None:
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(5)
    daemon.follower.observe(here=True, answers=False)
    daemon.peer_runs = False  # its host has lost power
    daemon.steps(60)
    assert daemon.follower.whole
    assert daemon.asked == ["-n"]
    daemon.number = 2
    daemon.steps(2)
    assert daemon.asked == ["-n", "-B"]
    daemon.number = None
    daemon.steps(1)
    daemon.number, daemon.errors = 3, {"-B": "can't connect"}
    daemon.steps(1)
    assert (daemon.asked, daemon.follower.whole) == (["-n", "-B"], True)


def test_the_resend_is_repeated_once_after_the_handshake(daemon):
    daemon.follower.observe(here=True, answers=False)
    daemon.steps(60)
    assert daemon.asked == ["-B", "-B"]


def test_a_failed_resend_is_retried(daemon):
    daemon.follower.observe(here=True, answers=False)
    daemon.errors = {"-B": "can't connect"}
    daemon.steps(2)
    daemon.errors = {}
    daemon.steps(3)
    assert daemon.asked == ["-B"]


def test_a_conntrackd_restart_during_a_failover_is_followed_by_a_resend(daemon):
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(5)
    daemon.follower.observe(here=False, answers=False)
    daemon.number = 2
    daemon.steps(1)
    daemon.follower.observe(here=True, answers=False)
    daemon.steps(3)
    assert daemon.asked.count("-B") == 1


def test_a_node_that_has_lost_the_eni_requests_a_resync_at_once(daemon: Conntrackd) -> None:
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(5)
    daemon.follower.observe(here=True, answers=False)
    daemon.steps(5)
    daemon.follower.observe(here=False, answers=False)
    daemon.steps(1)
    assert daemon.asked == ["-n", "-n"]
    assert not daemon.follower.whole
    daemon.steps(4)
    assert daemon.follower.whole


def test_a_new_holder_is_asked_once_it_answers(daemon: Conntrackd) -> None:
    """What it was asked before, it answered before its commit: with nothing."""
    daemon.steps(5)
    assert daemon.follower.whole
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(1)
    assert daemon.asked == ["-n", "-n"]
    assert not daemon.follower.whole
    daemon.steps(20)
    assert daemon.follower.whole
    assert daemon.asked == ["-n", "-n"]


@pytest.mark.parametrize(("silence", "asked"), [(3, ["-n", "-f", "-n"]), (1, ["-n", "-n"])])
def test_the_connections_of_a_holder_are_forgotten_only_if_it_may_have_booted(
    daemon: Conntrackd, silence: int, asked: list[str]
) -> None:
    """Then its table is new, and old connections would be in the way. One that stutters may be about to fail."""
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(5)
    daemon.follower.observe(here=False, answers=False)
    daemon.steps(silence)
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(1)
    assert daemon.asked == asked
    daemon.steps(4)
    assert daemon.follower.whole


def test_the_time_as_holder_is_no_silence_of_the_other_host(daemon: Conntrackd) -> None:
    for here, answers in ((False, True), (False, False), (True, False), (False, True)):
        daemon.follower.observe(here, answers)
        daemon.steps(5)
    assert "-f" not in daemon.asked


def test_connections_of_an_old_holder_are_cleared_once_the_other_host_serves(daemon: Conntrackd) -> None:
    Path(markers.START_TIME_FILE).write_text("50.0")
    daemon.steps(5)
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(2)
    assert "-F" not in daemon.asked
    daemon.steps(10)
    assert daemon.asked.count("-F") == 1


@pytest.mark.parametrize("here", [False, True])
def test_the_other_host_must_serve_without_a_break_before_they_are_cleared(daemon: Conntrackd, here: bool) -> None:
    Path(markers.START_TIME_FILE).write_text("50.0")
    for seen, seconds in (((False, True), 1), ((here, False), 5), ((False, True), 1)):
        daemon.follower.observe(*seen)
        daemon.steps(seconds)
    assert "-F" not in daemon.asked


@pytest.mark.parametrize(("in_rules", "has_nat64"), [(None, False), ("198.51.100.9", True)])
def test_of_several_services_those_whose_answers_go_to_its_elastic_ip_are_cleared(
    daemon: Conntrackd, monkeypatch: pytest.MonkeyPatch, in_rules: str | None, has_nat64: bool
) -> None:
    monkeypatch.setattr("evernat.kernel.translator.is_enabled", lambda: has_nat64)
    monkeypatch.setattr("evernat.kernel.netconfig.tracked_address", {70: in_rules}.get)
    run = Mock(side_effect=lambda *_unused: STATISTICS.format(flows=1, received=daemon.received))
    monkeypatch.setattr(conntrackd, "run_command", run)
    monkeypatch.setattr(conntrackd, "socket_identity", lambda link: link)
    daemon.follower = MultiServiceFollower("eipalloc-1", "198.51.100.1", daemon.alone, link=2, mark=70)
    monkeypatch.setattr(daemon.follower, "_now", lambda: daemon.now)
    markers.record_start_time(50.0, "eipalloc-1")
    daemon.follower.observe(here=False, answers=True)
    daemon.starting = True
    daemon.steps(10)
    assert all(each.args[0][0] == "conntrackd" for each in run.call_args_list)
    daemon.starting = False
    daemon.steps(10)
    others = [each.args[0] for each in run.call_args_list if each.args[0][:-1] != conntrackd.command(2)]
    assert others[0] == ["conntrack", "-D", "-f", "ipv4", "--reply-dst", in_rules or "198.51.100.1"]
    assert others[1:] == [["conntrack", "-D", "-f", "ipv6", "--mark", "70"]] * has_nat64


@pytest.mark.parametrize(
    ("service", "began", "times"),
    [("eipalloc-1", 50.0, 1), ("eipalloc-1", 102.0, 0), ("eipalloc-2", 102.0, 1), ("", "", 1)],
)
def test_of_several_services_one_is_cleared_after_any_start_but_its_own_that_has_just_begun(
    daemon: Conntrackd, monkeypatch: pytest.MonkeyPatch, service: str, began: Any, times: int
) -> None:
    """conntrack fails where there is nothing to delete."""
    delete = Mock(side_effect=conntrackd.ReplicaError("0 flow entries have been deleted"))
    monkeypatch.setattr(conntrackd, "socket_identity", lambda link: link)
    daemon.follower = MultiServiceFollower(
        "eipalloc-1",
        "198.51.100.1",
        daemon.alone,
        lambda argv, seconds: {"conntrack": delete}.get(argv[0], daemon)(argv, seconds),
    )
    monkeypatch.setattr(daemon.follower, "_now", lambda: daemon.now)
    markers.record_start_time(began, service)
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(3)
    assert (delete.call_count, daemon.follower.why) == (0, "requested a resync from the peer")
    daemon.steps(2)
    assert delete.call_count == times
    assert (markers.is_replica_complete("eipalloc-1"), markers.is_replica_complete()) == (True, False)


def test_late_responses_from_the_old_active_node_do_not_clear_a_commit(daemon: Conntrackd) -> None:
    """A planned move: the start begins before three probes in a row were lost."""
    daemon.before_clearing = Mock()
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(60)
    markers.record_start_time(daemon.now)
    daemon.steps(3)
    assert "-F" not in daemon.asked
    daemon.before_clearing.assert_not_called()  # nor is a start held up
    daemon.follower.observe(here=True, answers=False)
    daemon.steps(60)
    daemon.follower.observe(here=False, answers=False)
    daemon.steps(1)
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(5)
    assert "-F" in daemon.asked


def test_nothing_is_cleared_while_a_start_is_under_way(daemon: Conntrackd) -> None:
    """The old holder came back for some seconds after the commit, and lost the interface all the same."""
    daemon.steps(5)
    markers.record_start_time(daemon.now)
    daemon.starting = True
    daemon.steps(2)
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(10)
    assert "-F" not in daemon.asked
    daemon.starting = False
    daemon.steps(1)
    assert "-F" in daemon.asked


def test_a_start_that_came_in_between_keeps_what_it_has_committed(daemon: Conntrackd) -> None:
    """Both hosts are busy, and the interface comes back at once."""
    Path(markers.START_TIME_FILE).write_text("50.0")
    daemon.steps(5)
    daemon.before_clearing = lambda: markers.record_start_time(daemon.now)
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(10)
    assert markers.read_start_time() > 100
    assert "-F" not in daemon.asked


def test_the_commit_of_a_refused_start_is_cleared_eventually(daemon: Conntrackd) -> None:
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(5)
    markers.record_start_time(daemon.now)
    daemon.steps(600)
    assert "-F" not in daemon.asked
    daemon.steps(2)
    assert "-F" in daemon.asked


def test_connections_are_kept_while_no_node_or_this_node_is_active(daemon: Conntrackd) -> None:
    Path(markers.START_TIME_FILE).write_text("50.0")
    daemon.steps(20)
    daemon.follower.observe(here=True, answers=False)
    daemon.steps(20)
    assert "-F" not in daemon.asked


def test_a_write_that_failed_on_a_full_run_directory_is_repeated(
    daemon: Conntrackd, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as full:
        full.setattr(markers, "write", _no_room)
        daemon.follower.observe(here=True, answers=False)
        daemon.steps(1)
        assert daemon.follower.whole
        Path(markers.REPLICA_COMPLETE_FILE).write_text("")  # what is left of it
    daemon.steps(1)
    assert markers.is_replica_complete()


def _no_room(path: str, text: str) -> None:
    raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


def test_an_unresponsive_daemon_is_reported(daemon: Conntrackd) -> None:
    daemon.steps(5)
    daemon.errors["-s"] = "conntrackd -s did not end within 2.0 s"
    daemon.steps(1)
    assert (daemon.follower.whole, daemon.follower.why) == (False, "conntrackd -s did not end within 2.0 s")


# The attribute


def test_a_moment_without_it_is_not_written(daemon: Conntrackd, log: Recorder) -> None:
    told: list[int] = []
    attribute = Attribute("replica", log)
    attribute.set = lambda verdict: told.append(verdict.value)  # type: ignore[method-assign]
    attribute.tick = lambda: None  # type: ignore[method-assign]
    kept = Replica(daemon.follower, attribute, lambda: daemon.now)
    kept.tick(here=False, answers=True)
    assert told == []
    daemon.steps(1)
    kept.tick(here=False, answers=True)
    assert told == [0]
    for whole, seconds in ((True, 1.0), (False, 8.0)):
        daemon.follower.whole = whole
        kept.tick(here=False, answers=True)
        daemon.now += seconds
    assert told == [0, 1]
    daemon.now += 3
    kept.tick(here=False, answers=True)
    assert told == [0, 1, 0]


# During a commit


def fall_silent_and_return(daemon: Conntrackd) -> None:
    for answers in (True, False):
        daemon.follower.observe(here=False, answers=answers)
        daemon.steps(5)
    daemon.follower.observe(here=False, answers=True)


def test_nothing_is_flushed_or_cleared_until_a_commit_ends(daemon: Conntrackd) -> None:
    fall_silent_and_return(daemon)
    markers.record_start_time(daemon.now)
    with markers.shared(markers.LOADER_LOCK.format(1)):
        daemon.steps(8)
        assert set(daemon.asked) == {"-n"}
    daemon.steps(1)
    assert daemon.asked[-3:] == ["-F", "-f", "-n"]


def test_a_standby_requests_a_resync_after_a_late_commit(daemon: Conntrackd) -> None:
    with markers.shared(markers.LOADER_LOCK.format(1)):
        daemon.steps(5)
    daemon.steps(5)
    assert daemon.asked == ["-n", "-n"]


def test_the_replica_is_kept_if_the_peer_fails_while_conntrackd_is_slow(daemon: Conntrackd) -> None:
    def slow(argv: Sequence[str], seconds: float) -> str:
        daemon.follower.observe(here=False, answers=False)
        return daemon(argv, seconds)

    fall_silent_and_return(daemon)
    daemon.follower._run = slow
    daemon.steps(5)
    assert "-f" not in daemon.asked


@pytest.mark.parametrize(("peer_runs", "entries", "seconds"), [(False, 3, 122), (True, 250_000, 27)])
def test_deletions_do_not_overtake_the_peers_commit(
    daemon: Conntrackd, peer_runs: bool, entries: int, seconds: int
) -> None:
    daemon.peer_runs = peer_runs
    daemon.follower._run = lambda argv, seconds: daemon(argv, seconds).replace(" 3\n", f" {entries}\n")
    markers.record_start_time(50.0)
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(seconds)
    assert "-F" not in daemon.asked
    daemon.steps(2)
    assert "-F" in daemon.asked


def test_a_deletion_that_times_out_is_continued_while_it_makes_progress(
    daemon: Conntrackd, monkeypatch: pytest.MonkeyPatch
) -> None:
    def shrinking(argv: Sequence[str], seconds: float) -> str:
        return daemon(argv, seconds).replace(" 3\n", f" {(9000, 8000, 7001)[delete.call_count]}\n")

    delete = Mock(return_value=Mock(returncode=process.TIMED_OUT, stderr="slow"))
    monkeypatch.setattr(process, "run", delete)
    monkeypatch.setattr(conntrackd, "socket_identity", lambda link: link)
    commands = {"conntrack": conntrackd.run_command, "conntrackd": shrinking}
    daemon.follower = MultiServiceFollower(
        "eipalloc-1", "198.51.100.1", daemon.alone, lambda argv, seconds: commands[argv[0]](argv, seconds)
    )
    daemon.follower._now = lambda: daemon.now
    markers.record_start_time(50.0, "eipalloc-1")
    daemon.follower.observe(here=False, answers=True)
    daemon.steps(10)
    assert delete.call_count == 2


def test_a_mark_that_cannot_even_be_made_fails_no_start(monkeypatch: pytest.MonkeyPatch) -> None:
    Path(markers.START_TIME_FILE).touch()
    monkeypatch.setattr(markers, "write", _no_room)
    markers.record_start_time(50.0)
    assert markers.read_start_time() is None


@pytest.mark.parametrize(
    ("argv", "reason"),
    [
        (["/nowhere/evernat-no-such-command"], "evernat-no-such-command: .*No such file"),
        (["sh", "-c", "echo is conntrackd running >&2; exit 1"], "ended with 1: is conntrackd running"),
        (["sleep", "20"], "did not end within 0.2 s"),
    ],
)
def test_a_failed_command_is_reported(argv: list[str], reason: str) -> None:
    with pytest.raises(conntrackd.ReplicaError, match=reason):
        conntrackd.run_command(argv, 0.2 if argv[0] == "sleep" else 60.0)
