# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the watcher's verdicts and the OCF actions that manage its daemon."""

from __future__ import annotations

import fcntl
import io
import itertools
import os
import signal
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core import parsers
from _evernat_core.drift import Finding
from evernat.aws.endpoint import address_of, ec2_endpoint
from evernat.kernel import data_path, icmp, netlink
from evernat.pacemaker import commands, ocf
from evernat.resources import repair
from evernat.state import findings
from evernat.util import lock
from evernat.util.deadline import Deadline
from evernat.watcher import agent, heartbeat, loop
from evernat.watcher import daemon as watcher_daemon
from evernat.watcher.checks import drift_scan
from evernat.watcher.decision import (
    BARRED,
    FREE,
    PEER_FAILOVER_SECONDS,
    DetachDetector,
    Observations,
    ProbeThresholds,
    decide,
)
from evernat.watcher.heartbeat import fresh_beat, lock_holder, read_beat, write_beat
from evernat.watcher.settings import Settings
from tests.support.node.fixtures import Recorder
from tests.support.virtual_time import VirtualClock

PATIENCE = ProbeThresholds(3, 12)


@pytest.mark.parametrize(
    ("here", "silent", "host_answers", "reaches_ec2", "value"),
    [
        (True, 0, True, False, FREE),
        (True, 99, False, False, FREE),
        (False, 0, True, True, BARRED),
        (False, 0, False, False, BARRED),
        (False, 2, True, True, None),
        (False, 3, True, True, FREE),
        (False, 3, True, False, BARRED),
        (False, 3, False, True, None),
        (False, 11, False, True, None),
        (False, 11, True, True, FREE),
        (False, 12, False, True, FREE),
        (False, 12, False, False, BARRED),
        (False, 99, False, True, FREE),
    ],
)
def test_the_judgement(here: bool, silent: int, host_answers: bool, reaches_ec2: bool, value: int | None) -> None:
    verdict = decide(Observations(here, silent, host_answers), PATIENCE, lambda: reaches_ec2)
    assert (None if verdict is None else verdict.value) == value


@pytest.mark.parametrize(("host_answers", "code"), [(True, "released"), (False, "peer-down")])
def test_the_verdict_shows_whether_the_peer_responds(host_answers: bool, code: str) -> None:
    assert decide(Observations(False, 12, host_answers), PATIENCE, lambda: True).code == code


def test_the_way_is_asked_for_only_where_it_matters() -> None:
    def never() -> bool:
        raise AssertionError("no connection is needed to tell this")

    for here, silent, host_answers in ((True, 99, True), (False, 0, True), (False, 2, True), (False, 11, False)):
        decide(Observations(here, silent, host_answers), PATIENCE, never)


def test_echo_packets() -> None:
    packet = icmp.request(b"8 bytes!", 7)
    assert icmp.checksum(packet) == 0
    reply = b"\x45" + b"\0" * 19 + b"\0" + packet[1:]
    assert icmp.is_reply(reply, b"8 bytes!")
    assert not icmp.is_reply(reply, b"9 bytes!")
    assert not icmp.is_reply(b"\x45" + b"\0" * 19 + packet, b"8 bytes!")
    assert not icmp.is_reply(reply[:25], b"8 bytes!")
    assert not icmp.is_reply(b"", b"8 bytes!")


Seen = tuple[bool | None, bool, bool]  # the ENI is here, it answers, the other host answers


class Scripted:
    """In the place of Probes."""

    def __init__(self, script: list[Seen]) -> None:
        self.script = script

    def is_here(self) -> bool | None:
        return self.script[0][0]

    def ask(self, until: float) -> tuple[bool, bool]:
        return self.script[0][1:]


def verdicts_of(script: list[Seen], replica: Any = None, stopped: bool = True, **parts: Any) -> list[int]:
    verdicts: list[int] = []
    keep = {"set": lambda self, verdict: verdicts.append(verdict.value), "tick": lambda self: None}
    way: Any = type("Open", (), {"refresh": lambda self: None, "is_reachable": lambda self: True})()
    probes: Any = Scripted(script)
    loss = DetachDetector(lambda: stopped, PATIENCE)
    attribute: Any = type("Keep", (), keep)()
    parts["replica"] = replica
    made = loop.Watcher(probes, 0.1, PATIENCE, way, loss, attribute, lambda *values: None, **parts)
    while probes.script:
        made.round(time.monotonic())
        probes.script.pop(0)
    return verdicts


def test_a_watchers_day() -> None:
    script: list[Seen] = [
        (False, True, True),  # elsewhere
        (False, False, True),
        (False, False, True),
        (False, True, True),  # two probes were lost
        (False, False, True),
        (False, False, True),
        (False, False, True),  # given up
        (None, False, True),  # the kernel did not tell: nothing changes
        (True, False, True),  # taken over
        (False, False, True),  # given away: not silent yet
    ]
    assert verdicts_of(script) == [1, 1, 0, 0]


def test_an_interface_that_is_taken_is_left_to_the_other_host() -> None:
    here, silent, served = (True, False, True), (False, False, True), (False, True, True)
    assert verdicts_of([here, *[silent] * 5, served, *[silent] * 3], stopped=False) == [0, *[1] * 6, 0]
    assert verdicts_of([here, *[silent] * 3], stopped=True) == [0, 0]


def test_there_is_no_failback_to_a_node_that_ec2_would_refuse() -> None:
    """A planned move that fails has Pacemaker stop both hosts."""
    ready: list[bool] = []
    failback = type("Home", (), {"tick": lambda self, here, served, is_ready: ready.append(is_ready)})()
    for trouble in (False, True):
        check = {"tick": lambda self, here: None, "has_trouble": lambda self, is_so=trouble: is_so}
        verdicts_of([(False, True, True)], failback=failback, check=type("Check", (), check)())
    assert ready == [True, False]


def test_an_interface_that_went_away_is_free_again_after_a_while() -> None:
    now = [100.0]
    loss = DetachDetector(lambda: False, PATIENCE, lambda: now[0])
    assert [loss.tick(here, False, True) for here in (False, True, False)] == [False, False, True]
    now[0] += PEER_FAILOVER_SECONDS
    assert not loss.tick(False, False, True)


def test_a_dead_host_takes_nothing() -> None:
    loss = DetachDetector(lambda: False, PATIENCE)
    loss.tick(True, False, True)
    assert [loss.tick(False, False, False) for _unused in range(3)] == [True, True, False]


def test_a_host_that_stands_still_for_a_moment_keeps_the_interface() -> None:
    serves, silent = (False, True, True), (False, False, False)
    assert verdicts_of([serves, *[silent] * 11, serves]) == [1, 1]
    assert verdicts_of([serves, *[silent] * 12, serves]) == [1, 0, 1]


def test_a_service_that_seemed_given_up_and_answers_again_is_given_more_time() -> None:
    serves, silent = (False, True, True), (False, False, True)
    assert verdicts_of([serves, *[silent] * 3, serves, *[silent] * 11, serves]) == [1, 0, 1, 1]
    assert verdicts_of([serves, *[silent] * 3, serves, *[silent] * 12, serves]) == [1, 0, 1, 0, 1]


def test_a_node_that_returns_during_a_failover_bars_no_node_until_that_is_decided() -> None:
    serves, silent, taken = (False, True, True), (False, False, False), (True, True, True)
    starts = iter([*[True] * 5, False])
    script = [serves, *[silent] * 12, *[serves] * 6]
    assert verdicts_of(script, is_starting=lambda: next(starts)) == [1, 0, 1]
    assert verdicts_of([serves, *[silent] * 12, *[serves] * 5, taken], is_starting=lambda: True) == [1, 0, 0]
    assert verdicts_of([serves, *[silent] * 12, serves, silent], is_starting=lambda: True) == [1, 0, 0]


def test_a_service_that_starts_again_is_no_sign_of_lost_probes() -> None:
    serves, silent = (False, True, True), (False, False, True)
    assert verdicts_of([serves, *[silent] * 6, serves, *[silent] * 3, serves]) == [1, *[0] * 4, 1, 0, 1]
    assert verdicts_of([(True, False, True), serves, *[silent] * 3]) == [0, 1, 0], "nor is a planned move"


def test_a_host_that_returns_without_the_interface_has_lost_it() -> None:
    assert verdicts_of([(False, True, True), *[(False, False, False)] * 5, (False, False, True)]) == [1, 0]


def test_one_lost_probe_does_not_clear_the_active_node() -> None:
    told: list[bool] = []
    replica = type("Told", (), {"tick": lambda self, here, answers: told.append(answers)})()
    rounds = [(True, False), (False, False), (False, True), (False, False), (False, True), *[(False, False)] * 3]
    verdicts_of([(here, answered, True) for here, answered in rounds], replica)
    assert told == [False, False, True, True, True, True, True, False]


def test_the_hosts_addresses() -> None:
    assert parsers.list_of(parsers.ipv4)("10.0.1.11, 10.0.1.12") == ["10.0.1.11", "10.0.1.12"]
    with pytest.raises(ValueError, match="not an IPv4 address"):
        parsers.list_of(parsers.ipv4)("10.0.1.11,")


# the OCF actions


@pytest.fixture
def call(log: Recorder, monkeypatch: pytest.MonkeyPatch, tmp_path: Any) -> Callable[..., ocf.Call]:
    monkeypatch.setattr(heartbeat, "HEARTBEAT_FILE", str(tmp_path / "{}.watch"))
    monkeypatch.setattr(data_path, "STATE_FILE", str(tmp_path / "{}.path"))
    monkeypatch.setattr(agent, "HEARTBEAT_WAIT_SECONDS", 0.2)
    monkeypatch.setattr(heartbeat, "MAX_AGE_SECONDS", 90.0)  # the fake daemon writes only one heartbeat
    settings = {
        "mac_address": "02:00:00:00:00:01",
        "private_ip": "10.0.1.100",
        "region": "eu-west-1",
        "endpoint": None,
        "attribute": "barred",
        "interval_ms": 100,
        "probes": 3,
        "hosts": None,
        "patience_ms": 1200,
        "replication": True,
        "interface_id": None,
        "path_targets": None,
        "data_path": None,
        "repair": True,
        "peer_ip": None,
        "elastic_ip": None,
        "mark": None,
        "home_after": 0,
    }

    def make(action: str, seconds: float = 10.0, now: Any = time.monotonic, **changes: Any) -> ocf.Call:
        given = {name: value for name, value in changes.items() if name.startswith("OCF_")}
        interval = "5000" if action == "monitor" else "0"
        environ = {"OCF_RESKEY_CRM_meta_interval": interval, "OCF_RESKEY_CRM_meta_on_node": "nat-a", **given}
        values = {name: changes.get(name, value) for name, value in settings.items()}
        return ocf.Call(action, environ, Settings(values), Deadline(seconds, now), log)

    return make


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> VirtualClock:
    made = VirtualClock()
    monkeypatch.setattr(time, "sleep", made.sleep)
    return made


@pytest.fixture
def daemon(tmp_path: Any) -> Any:
    """A process that holds the lock and has written a heartbeat of a given age."""
    children = []

    def make(age: float = 0.0, value: str = "1", stubborn: bool = False) -> int:
        path = str(tmp_path / "barred.watch")
        ready, tell = os.pipe()
        child = os.fork()
        if child == 0:
            os.setpgid(0, 0)
            signal.signal(signal.SIGTERM, signal.SIG_IGN if stubborn else signal.SIG_DFL)
            file = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
            fcntl.lockf(file, fcntl.LOCK_EX)
            os.write(file, f"{time.monotonic() - age:020.3f} {value}\n".encode())
            os.write(tell, b"x")
            time.sleep(300)
            os._exit(0)
        os.read(ready, 1)
        children.append(child)
        return child

    yield make
    for child in children:
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)


class Attrd:
    """In the place of attrd_updater and cibadmin: what was asked, what the attribute daemon knows, and the CIB."""

    def __init__(self) -> None:
        self.asked: list[tuple[str, ...]] = []
        self.known: dict[str, str] = {}
        self.cib: dict[str, str] = {"barred": "1", "replica": "1"}
        self.away = False

    def __call__(self, arguments: list[str], deadline: Deadline) -> tuple[bool, str]:
        assert arguments[0] in ("--refresh", "--name")
        assert isinstance(deadline, Deadline)
        self.asked.append(tuple(arguments if arguments == ["--refresh"] else arguments[1:]))
        if self.away:
            return False, ""
        if arguments == ["--refresh"]:
            self.cib.update(self.known)
        elif arguments[2] == "--update":
            if self.known.get(arguments[1]) != arguments[3]:
                self.cib[arguments[1]] = arguments[3]
            self.known[arguments[1]] = arguments[3]
        return True, ""

    def read(self, host: str, deadline: Deadline) -> dict[str, str] | None:
        assert host == "nat-a"
        assert isinstance(deadline, Deadline)
        return None if self.away else dict(self.cib)


@pytest.fixture
def attrd(monkeypatch: pytest.MonkeyPatch) -> Attrd:
    made = Attrd()
    monkeypatch.setattr(agent, "attrd", made)
    monkeypatch.setattr(agent, "attributes_in_cib", made.read)
    monkeypatch.setattr(agent, "CIB_WRITE_SECONDS", 0.01)
    return made


PROBE = {"OCF_RESKEY_CRM_meta_interval": "0"}


def test_a_probe_reports_a_missing_or_hung_daemon(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: pytest.fail("a probe changes nothing"))
    assert agent.monitor(call("monitor", **PROBE)) == ocf.OCF_NOT_RUNNING
    child = daemon()
    assert lock_holder(agent._heartbeat_file(call("monitor"))) == child
    assert agent.monitor(call("monitor", **PROBE)) == ocf.OCF_SUCCESS
    os.kill(child, signal.SIGKILL)
    until = time.monotonic() + 30
    while agent.monitor(call("monitor", **PROBE)) != ocf.OCF_NOT_RUNNING:
        assert time.monotonic() < until
    daemon(age=100.0)
    with pytest.raises(ocf.Failure, match="hangs"):
        agent.monitor(call("monitor", **PROBE))
    assert attrd.asked == []


@pytest.fixture
def dead(call: Callable[..., ocf.Call]) -> None:
    """What a daemon that was killed has left: its last heartbeat."""
    with open(agent._heartbeat_file(call("monitor")), "w") as file:
        write_beat(file.fileno(), 1, None)


def test_a_monitor_leaves_what_was_stopped(call: Callable[..., ocf.Call], dead: None, attrd: Attrd) -> None:
    """Only a probe is asked after a stop, but by Pacemaker alone: resource-agents' ocf-tester does it otherwise."""
    assert agent.stop(call("stop")) == ocf.OCF_SUCCESS
    assert agent.monitor(call("monitor")) == ocf.OCF_NOT_RUNNING


@pytest.mark.parametrize(("hangs", "words"), [(False, "has died"), (True, "hangs")])
def test_a_monitor_replaces_a_daemon_that_is_of_no_use_and_the_attribute_stays(
    call: Callable[..., ocf.Call],
    dead: None,
    daemon: Any,
    attrd: Attrd,
    log: Recorder,
    monkeypatch: pytest.MonkeyPatch,
    hangs: bool,
    words: str,
) -> None:
    """A stop would delete it: the lone host of a cut ring would try to take the interface from who serves it."""
    if hangs:
        daemon(age=100.0)
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: daemon())
    assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
    assert attrd.asked == []
    assert words in log.last()["repaired"]
    log.lines.clear()
    assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
    assert log.lines == []


def test_a_daemon_that_hangs_before_its_first_heartbeat_is_replaced_with_the_same_parameters(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch
) -> None:
    daemon()
    monitor, spawn = call("monitor"), Mock(side_effect=lambda call, path: daemon())
    heartbeat.forget_beat(agent._heartbeat_file(monitor))
    monkeypatch.setattr(watcher_daemon, "spawn", spawn)
    assert agent.monitor(monitor) == ocf.OCF_SUCCESS
    given, path = spawn.call_args.args
    assert (given.action, given.environ, path) == ("monitor", monitor.environ, agent._heartbeat_file(monitor))


def test_a_long_timeout_does_not_extend_the_wait_for_an_unkillable_process(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(agent, "lock_holder", lambda path: 4711)
    monkeypatch.setattr(agent, "_signal", lambda pid, number: None)
    monkeypatch.setattr(agent.time, "sleep", lambda seconds: None)
    with pytest.raises(ocf.Failure, match=r"could not be stopped within 1\d s"):
        agent._end_daemon("barred.watch", Deadline(ocf.MAX_TIMEOUT_SECONDS, itertools.count(0.0, 0.5).__next__))


def test_a_daemon_that_cannot_be_replaced_is_pacemakers_concern(
    call: Callable[..., ocf.Call], dead: None, attrd: Attrd, monkeypatch: pytest.MonkeyPatch, clock: VirtualClock
) -> None:
    """Its recovery deletes the attribute, so that a stale 1 bars nobody for long."""
    monkeypatch.setattr(agent, "REPLACE_SECONDS", 0.2)
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: None)
    with pytest.raises(ocf.Failure, match="not ready within 0 s: it did not run"):
        agent.monitor(call("monitor", now=clock.now))


def test_a_monitor_has_lost_attributes_written_again(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, log: Recorder
) -> None:
    daemon(value="1 1")
    assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
    assert attrd.asked == []
    for known, cib in (({}, {}), ({}, {"barred": "0"}), ({"barred": "1"}, {}), ({"barred": "1"}, {"barred": "0"})):
        attrd.known, attrd.cib = dict(known), {"replica": "1", **cib}
        attrd.asked.clear()
        assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
        assert attrd.asked == [("barred", "--update", "1"), ("--refresh",)]
        assert attrd.cib == {"barred": "1", "replica": "1"}
        assert (log.last()["attribute"], log.last()["why"]) == ("barred", "Pacemaker had lost it")
    attrd.cib = {}
    assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
    assert attrd.cib == {"barred": "1", "replica": "1"}


@pytest.mark.parametrize("here", [True, False])
def test_a_monitor_ends_a_planned_move_whose_host_was_lost(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch, log: Recorder, here: bool
) -> None:
    """`evernat move` ran on the old host, and that one died: the request would last until the next boot."""
    daemon(value="1 1")
    monkeypatch.setattr(agent, "_is_here", lambda settings: bool(settings.mac_address) and here)
    attrd.cib["wanted"] = "1"
    assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
    assert attrd.cib["wanted"] == ("0" if here else "1")
    assert [fields["why"] for _level, fields in log.lines] == ["the switchover has finished"] * here


def test_a_monitor_writes_no_attribute_that_is_on_its_way(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch
) -> None:
    daemon(value="1 1")
    attrd.cib["barred"] = "0"
    monkeypatch.setattr(agent.time, "sleep", lambda seconds: attrd.cib.update(barred="1"))
    assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
    assert attrd.asked == []


def test_a_monitor_does_without_pacemakers_answer(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, log: Recorder
) -> None:
    daemon(value="1 1")
    attrd.away = True
    assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
    assert log.lines == []


@pytest.mark.parametrize("node", ["nat-a", ""], ids=["Pacemaker has them", "it is run by hand"])
def test_a_monitor_with_no_attribute_to_write_does_not_wait(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch, node: str
) -> None:
    daemon(value="1 1")
    monkeypatch.setattr(agent, "time", Mock())
    agent._restore_attributes(call("monitor", OCF_RESKEY_CRM_meta_on_node=node))
    assert (attrd.asked, agent.time.sleep.called) == ([], False)


def test_a_nodes_attributes_in_the_cib(monkeypatch: pytest.MonkeyPatch) -> None:
    answer = """<transient_attributes id="1">
      <nvpair id="status-1-barred-nat-b" name="barred-nat-b" value="1"/>
      <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.0"/>
    </transient_attributes>"""
    said: list[tuple[int, str]] = [(0, answer), (commands.NO_MATCH_EXIT_CODE, ""), (commands.TIMED_OUT, "late")]
    monkeypatch.setattr(commands, "begin", lambda argv: None)
    monkeypatch.setattr(commands, "end", lambda child, deadline: said.pop(0))
    seen = [commands.attributes_in_cib("nat-a", Deadline(1)) for _unused in range(3)]
    assert seen == [{"barred-nat-b": "1", "#feature-set": "3.20.0"}, {}, None]


def test_a_probe_touches_no_attribute(call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd) -> None:
    daemon()
    assert agent.monitor(call("monitor", OCF_RESKEY_CRM_meta_interval="0")) == ocf.OCF_SUCCESS
    assert attrd.asked == []


def test_start_of_what_runs_already(
    call: Callable[..., ocf.Call], daemon: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    daemon()
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: pytest.fail("a second daemon"))
    assert agent.start(call("start")) == ocf.OCF_SUCCESS


def test_start_replaces_a_daemon_that_hangs(
    call: Callable[..., ocf.Call], daemon: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    hung = daemon(age=100.0)
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: daemon())
    assert agent.start(call("start")) == ocf.OCF_SUCCESS
    assert lock_holder(agent._heartbeat_file(call("start"))) not in (None, hung)


def test_a_start_sleeps_until_the_daemon_is_ready(
    call: Callable[..., ocf.Call], daemon: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watcher_daemon, "spawn", Mock())
    monkeypatch.setattr(agent, "time", Mock(monotonic=lambda: 0.0, sleep=lambda seconds: daemon()))
    starting = call("start")
    starting.deadline = Mock(left=Mock(side_effect=[2.0, 1.0, 0.0]), spent=lambda: 2.0)
    assert agent.start(starting) == ocf.OCF_SUCCESS


@pytest.mark.parametrize(("runs", "reason"), [(False, "did not run"), (True, "could not write the attribute barred")])
def test_start_of_a_daemon_that_is_not_ready_in_time(
    call: Callable[..., ocf.Call], daemon: Any, monkeypatch: pytest.MonkeyPatch, runs: bool, reason: str
) -> None:
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: daemon(value="-") if runs else None)
    with pytest.raises(ocf.Failure, match=reason):
        agent.start(call("start", 0.5))
    assert lock_holder(agent._heartbeat_file(call("start"))) is None


def test_a_daemon_that_has_died_after_its_first_heartbeat_is_not_started(
    call: Callable[..., ocf.Call], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: Path(path).write_text(f"{time.monotonic()} 1"))
    with pytest.raises(ocf.Failure, match="did not run"):
        agent.start(call("start", 0.1))


@pytest.mark.parametrize("stubborn", [False, True])
def test_stop_ends_the_daemon_and_deletes_the_attribute(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch, stubborn: bool
) -> None:
    monkeypatch.setattr(agent, "TERM_SECONDS", 0.3)
    daemon(stubborn=stubborn)
    assert agent.stop(call("stop")) == ocf.OCF_SUCCESS
    assert lock_holder(agent._heartbeat_file(call("stop"))) is None
    assert attrd.asked == [(name, "--delete") for name in ("barred", "replica", "path")]
    assert agent.stop(call("stop")) == ocf.OCF_SUCCESS


@pytest.mark.parametrize(
    ("replication", "asked"),
    [(True, [("path", "--delete")]), (False, [("replica", "--delete"), ("path", "--delete")])],
)
def test_a_reload_replaces_the_daemon_and_keeps_the_attribute(
    call: Callable[..., ocf.Call],
    daemon: Any,
    attrd: Attrd,
    monkeypatch: pytest.MonkeyPatch,
    replication: bool,
    asked: list[Any],
) -> None:
    old = daemon()
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: daemon(value="0"))
    assert agent.reload_agent(call("reload-agent", replication=replication)) == ocf.OCF_SUCCESS
    assert lock_holder(agent._heartbeat_file(call("monitor"))) not in (None, old)
    assert attrd.asked == asked


@pytest.mark.parametrize(
    ("is_here", "as_it_was", "changes", "looked_after"),
    [
        (False, False, {}, True),
        (False, True, {}, False),
        (True, False, {}, False),  # there it is eni's
        (False, False, {"data_path": None}, False),
        (False, False, {"interface_id": None}, False),
        (False, False, {"OCF_RESKEY_CRM_meta_interval": "0"}, False),
    ],
)
def test_the_data_path_of_the_host_without_the_interface_is_looked_after(
    call: Callable[..., ocf.Call],
    daemon: Any,
    attrd: Attrd,
    monkeypatch: pytest.MonkeyPatch,
    is_here: bool,
    as_it_was: bool,
    changes: dict[str, Any],
    looked_after: bool,
) -> None:
    daemon()
    looked: list[str] = []
    mac = "02:00:00:00:00:01" if is_here else "02:00:00:00:00:02"
    monkeypatch.setattr(netlink.Netlink, "links", lambda self: [netlink.Link(3, "ens6", mac, True, True)])
    monkeypatch.setattr(data_path.DataPath, "is_unchanged", lambda self: as_it_was)
    monkeypatch.setattr(data_path.DataPath, "repair_warnings", lambda self: [])
    monkeypatch.setattr(repair, "monitor_standby", lambda call, path: looked.append(path.command) or ocf.OCF_DEGRADED)
    known = {"interface_id": "eni-0123456789abcdef0", "data_path": "/usr/local/sbin/data-path"}
    code = agent.monitor(call("monitor", **{**known, **changes}))
    assert code == (ocf.OCF_DEGRADED if looked_after else ocf.OCF_SUCCESS)
    assert looked == (["/usr/local/sbin/data-path"] if looked_after else [])


def test_stop_without_pacemaker_ends_in_time(
    call: Callable[..., ocf.Call], attrd: Attrd, log: Recorder, clock: VirtualClock
) -> None:
    attrd.away = True
    stop = call("stop", 3.0, clock.now)
    assert agent.stop(stop) == ocf.OCF_SUCCESS
    assert stop.deadline.spent() < 3.0
    assert log.last()["reason"] == "it could not be deleted"


def test_heartbeats(tmp_path: Any) -> None:
    path = tmp_path / "beat"
    assert read_beat(str(path)) is None
    path.write_text("nonsense")
    assert read_beat(str(path)) is None
    with open(path, "w") as file:
        for value, replica in ((None, None), (1, None), (0, 1), (1, 0)):
            write_beat(file.fileno(), value, replica)
            beat = read_beat(str(path))
            assert beat is not None
            assert (beat.value, beat.replica) == (value, replica)
            assert beat.age() < 10
    assert path.read_text().split()[1:] == ["1", "0", "-"], "another release may read it"


def test_a_heartbeat_that_comes_a_little_late_is_waited_for(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "beat"
    monkeypatch.setattr(heartbeat, "time", Mock(monotonic=lambda: 5.0, sleep=lambda seconds: path.write_text("5.0 1")))
    assert fresh_beat(str(path), Deadline(9.0, itertools.count().__next__)).value == 1


@pytest.mark.parametrize("text", ["inf 1", "nan 1", "-inf 1", "99999999999 1", "\u00b2 1", "\udcff", "1"])
def test_a_heartbeat_of_another_time_is_none(tmp_path: Any, text: str) -> None:
    path = tmp_path / "beat"
    path.write_bytes(text.encode(errors="surrogateescape"))
    assert fresh_beat(str(path), Deadline(0.0)) is None


@pytest.mark.parametrize("text", ["a..b:80", "x" * 64 + ":80", "a:\u00b2", "a b:80", ":80", "a:0", "a:" + "9" * 5000])
def test_a_target_that_no_resolver_takes_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="not a list of NAME:PORT"):
        parsers.server(text)


@pytest.mark.parametrize(
    ("endpoint", "address"),
    [
        (None, ("ec2.eu-west-1.amazonaws.com", 443)),
        ("http://10.0.0.1:8080/path", ("10.0.0.1", 8080)),
        ("https://vpce-1.ec2.eu-west-1.vpce.amazonaws.com", ("vpce-1.ec2.eu-west-1.vpce.amazonaws.com", 443)),
        ("http://ec2.example", ("ec2.example", 80)),
    ],
)
def test_the_endpoints_address(endpoint: str | None, address: tuple[str, int]) -> None:
    assert address_of(ec2_endpoint(endpoint, "eu-west-1")) == address


def test_an_interface_that_leaves_after_a_stop_is_no_loss(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Also if the next start here is under way by then: a host would be barred from what it is just taking."""
    monkeypatch.setattr(lock, "LOCK_FILE", str(tmp_path / "{}.lock"))
    assert watcher_daemon._may_leave(None)
    for deed in ("stop", "start"):
        with lock.Lock("eni-1", Deadline(0.0), deed):
            assert watcher_daemon._may_leave("eni-1")
        assert watcher_daemon._may_leave("eni-1") == (deed == "stop")


def test_a_stop_ends_the_wish_to_have_the_service_at_home(call: Callable[..., ocf.Call], attrd: Attrd) -> None:
    agent.stop(call("stop", home_after=60))
    assert attrd.asked[-1] == ("wanted", "--delete")


@pytest.mark.parametrize("is_outdated", [False, True])
def test_a_monitor_replaces_the_daemon_of_another_release(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch, is_outdated: bool
) -> None:
    reloaded = Mock()
    monkeypatch.setattr(agent, "_daemon_problem", lambda call: "")
    monkeypatch.setattr(heartbeat, "is_outdated", lambda path: is_outdated)
    monkeypatch.setattr(agent, "reload_agent", reloaded)
    assert agent.monitor(call("monitor")) == ocf.OCF_SUCCESS
    assert reloaded.called == is_outdated


def test_validate_all_tries_the_slow_check_and_forgets_what_is_over(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    asked = Mock(**{"dry_run.return_value": "", "scan_from_standby.return_value": drift_scan.Outcome([])})
    monkeypatch.setattr(agent, "_is_here", lambda settings: True)
    asked.find.return_value = [Finding("routes", "still so")]
    monkeypatch.setattr(drift_scan, "build_scanner", lambda settings: {"eni-1": asked}[settings.service_id])
    monkeypatch.setattr(findings, "FINDINGS_FILE", f"{tmp_path}/{{}}.{{}}")
    agent.validate_all(Mock(check_level=10, settings=Mock(service_id="eni-1")))
    assert not asked.find.called, "a standby would find that the interface is not its own"
    assert not asked.scan_from_standby.called
    findings.write("eni-1", ["over by now", "still so"])
    findings.write("eni-1", ["EC2 would refuse"], findings.EC2_ERROR)
    validation = Mock(check_level=10, settings=Mock(service_id="eni-1"))
    assert agent.validate_all(validation) == ocf.OCF_SUCCESS
    assert (findings.read("eni-1"), findings.read("eni-1", findings.EC2_ERROR)) == (["[routes] still so"], [])
    findings.write("eni-1", ["EC2 would refuse"], findings.EC2_ERROR)
    asked.scan_from_standby.return_value = drift_scan.Outcome([], "it still would")
    agent.validate_all(validation)
    assert findings.read("eni-1", findings.EC2_ERROR) == ["it still would"]
    asked.dry_run.return_value = "the clock is wrong"
    with pytest.raises(ocf.Failure, match="the clock is wrong"):
        agent.validate_all(validation)


def test_the_heartbeat_of_the_daemon_before_is_no_sign_that_the_new_one_is_ready(
    call: Callable[..., ocf.Call], daemon: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: daemon(age=100.0))
    with pytest.raises(ocf.Failure, match="not ready"):
        agent.start(call("start", 0.1))


@pytest.mark.parametrize(("left", "waited"), [(20.0, agent.TERM_SECONDS), (2.0, 1.0)])
def test_a_daemon_has_time_to_end_before_its_children_are_killed_with_it(
    monkeypatch: pytest.MonkeyPatch, left: float, waited: float
) -> None:
    now, sent = [0.0], []
    monkeypatch.setattr(agent, "lock_holder", lambda path: 4711 if len(sent) < 2 else None)
    monkeypatch.setattr(agent, "_signal", lambda pid, number: sent.append((round(now[0]), pid, number)))
    monkeypatch.setattr(agent.time, "sleep", lambda seconds: now.append(now.pop() + seconds))
    agent._end_daemon("barred.watch", Deadline(left, lambda: now[0]))
    assert sent == [(0, 4711, signal.SIGTERM), (waited, -4711, signal.SIGKILL)]


@pytest.mark.parametrize(("group", "target"), [(4711, -4711), (4700, 4711)])
def test_a_daemon_without_a_group_of_its_own_is_killed_alone(
    monkeypatch: pytest.MonkeyPatch, group: int, target: int
) -> None:
    system = Mock(**{"getpgid.return_value": group})
    monkeypatch.setattr(agent, "os", system)
    agent._signal(-4711, signal.SIGKILL)
    system.kill.assert_called_once_with(target, signal.SIGKILL)
    agent._signal(4711, signal.SIGTERM)
    system.kill.assert_called_with(4711, signal.SIGTERM)


def test_a_replaced_daemon_counts_as_a_repair_until_a_probe(
    call: Callable[..., ocf.Call], dead: None, daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = Mock()
    monkeypatch.setattr(agent, "_data_path", lambda call: path)
    monkeypatch.setattr(watcher_daemon, "spawn", lambda call, path: daemon())
    agent.monitor(call("monitor"))
    agent.monitor(call("monitor", **PROBE))
    assert [name for name, *_arguments in path.method_calls] == ["record_repair", "forget_repairs"]


def test_a_monitor_leaves_a_planned_move_alone_while_its_start_runs(
    call: Callable[..., ocf.Call], daemon: Any, attrd: Attrd, monkeypatch: pytest.MonkeyPatch
) -> None:
    daemon(value="1 1")
    monkeypatch.setattr(agent, "_is_here", lambda settings: True)
    agent.monitor(call("monitor"))  # nobody has asked for a move
    monkeypatch.setattr(agent, "is_locked", lambda service: service == "eipalloc-1")
    attrd.cib["wanted"] = "1"
    agent.monitor(call("monitor", peer_ip="10.0.3.100", elastic_ip="eipalloc-1"))
    assert attrd.asked == []


def test_a_stop_asks_again_until_the_attribute_is_deleted(
    call: Callable[..., ocf.Call], monkeypatch: pytest.MonkeyPatch, log: Recorder
) -> None:
    updater = Mock(side_effect=[(False, "busy"), (True, "")])
    monkeypatch.setattr(agent, "attrd", updater)
    monkeypatch.setattr(agent, "time", Mock())
    agent._delete(call("stop", 600.0), "barred")
    assert agent.time.sleep.call_count == 1
    assert [each.args[0] for each in updater.call_args_list] == [["--name", "barred", "--delete"]] * 2
    assert log.lines == []


def test_a_data_path_that_was_repaired_too_often_is_reported_although_it_is_intact(
    call: Callable[..., ocf.Call], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(agent, "_is_here", lambda settings: False)
    monkeypatch.setattr(data_path.DataPath, "is_unchanged", lambda self: True)
    monkeypatch.setattr(data_path.DataPath, "repair_warnings", lambda self: ["repaired 3 times"])
    monkeypatch.setattr(repair, "monitor_standby", lambda call, path: ocf.OCF_DEGRADED)
    known = call("monitor", interface_id="eni-0123456789abcdef0", data_path="/usr/local/sbin/data-path")
    assert agent._monitor_data_path(known) == ocf.OCF_DEGRADED


def test_an_interface_that_comes_back_is_not_on_its_way_to_the_other_host() -> None:
    loss = DetachDetector(lambda: False, PATIENCE)
    assert [loss.tick(here, False, True) for here in (True, False, True)] == [False, True, False]


def test_a_host_that_was_silent_before_the_interface_left_is_given_its_time() -> None:
    """The host that serves does not probe the other one."""
    loss = DetachDetector(lambda: False, PATIENCE)
    assert not any(loss.tick(True, False, False) for _unused in range(20))
    assert loss.tick(False, False, False)


@pytest.mark.parametrize("error", [OSError, data_path.PathError])
def test_a_data_path_that_cannot_be_looked_at_is_not_taken_for_whole(
    call: Callable[..., ocf.Call], monkeypatch: pytest.MonkeyPatch, error: type[Exception]
) -> None:
    monkeypatch.setattr(agent, "_is_here", lambda settings: False)
    monkeypatch.setattr(data_path.DataPath, "is_unchanged", Mock(side_effect=error("no answer")))
    monkeypatch.setattr(repair, "monitor_standby", lambda call, path: ocf.OCF_DEGRADED)
    known = call("monitor", interface_id="eni-0123456789abcdef0", data_path="/usr/local/sbin/data-path")
    assert agent._monitor_data_path(known) == ocf.OCF_DEGRADED


def test_the_data_path_has_the_memory_that_the_agent_of_the_service_keeps(call: Callable[..., ocf.Call]) -> None:
    assert agent._data_path(call("monitor", interface_id="eni-1")).file == data_path.STATE_FILE.format("eni-1")


def test_a_watcher_touches_only_the_attributes_of_its_own_service(
    call: Callable[..., ocf.Call], attrd: Attrd, monkeypatch: pytest.MonkeyPatch
) -> None:
    own = call("monitor", attribute="barred-nat-b", home_after=60, replication=False, path_targets=[("192.0.2.1", 443)])
    with open(heartbeat.HEARTBEAT_FILE.format("barred-nat-b"), "w") as file:
        write_beat(file.fileno(), 0, 1, 2)
    agent._restore_attributes(own)
    assert attrd.known == {"barred-nat-b": "0", "replica-nat-b": "1", "path-nat-b": "2"}
    attrd.asked.clear()
    monkeypatch.setattr(agent, "start", Mock())
    agent.reload_agent(own)
    agent.stop(own)
    assert attrd.asked == [(f"{name}-nat-b", "--delete") for name in ("replica", "barred", "replica", "path", "wanted")]


def test_a_lock_that_cannot_be_read_is_not_taken_for_free(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(ocf.Failure, match="cannot be read"):
        lock_holder(str(tmp_path))
    (tmp_path / "beat").touch()
    monkeypatch.setattr(heartbeat, "fcntl", Mock(F_WRLCK=fcntl.F_WRLCK, fcntl=Mock(side_effect=OSError("no locks"))))
    with pytest.raises(ocf.Failure, match="cannot be read: no locks"):
        lock_holder(str(tmp_path / "beat"))


@pytest.mark.parametrize(
    ("words", "is_outdated"), [("-I /lib/new start", False), ("-I /lib/old start", True), ("", False)]
)
def test_a_daemon_is_outdated_if_it_runs_another_library(
    monkeypatch: pytest.MonkeyPatch, words: str, is_outdated: bool
) -> None:
    lines = {"/proc/self/cmdline": "/bin/python3 -I /lib/new monitor", "/proc/4711/cmdline": f"/bin/python3 {words}"}
    monkeypatch.setattr(heartbeat, "open", lambda path: io.StringIO(lines[path].replace(" ", "\0")), raising=False)
    monkeypatch.setattr(heartbeat, "lock_holder", {"runs": 4711}.get)
    assert (heartbeat.is_outdated("runs"), heartbeat.is_outdated("ended")) == (is_outdated, False)
