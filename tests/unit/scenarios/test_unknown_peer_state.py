# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that cannot read its peer's state from EC2 waits, and the journal and `evernat status` give the error."""

from __future__ import annotations

import itertools
import re
import subprocess
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core.api import ApiError
from _evernat_core.eni_plan import Attachment, Interface
from evernat.aws import imds, session
from evernat.cli import status
from evernat.health import collector, troubles
from evernat.lifecycle import lone_start
from evernat.pacemaker import commands
from evernat.state import peer_errors
from evernat.watcher import decision
from evernat.watcher.heartbeat import Heartbeat
from evernat.watcher.partition import eip_witness, eni_witness
from evernat.watcher.partition.hold_off import HoldOff
from evernat.watcher.partition.queries import Queries
from tests.support.node.fake_host import Host
from tests.support.node.fixtures import Recorder
from tests.support.node.recorded import CIB, MONITOR, RECORDED, ZONES_CIB, ZONES_MONITOR

EMPTY = "BadAnswer"  # stands for a response without the instance
CODES = pytest.mark.parametrize("code", ["UnauthorizedOperation", "RequestLimitExceeded", "Timeout", EMPTY])
CLAIMS = re.compile(r"reports it as running|nat-b is running|nat-b is active|cannot reach, is active|stop it in EC2")


class Ec2:
    """EC2, in which the peer has the floating ENI. `replies` are the peer's states or error codes, in turn."""

    def __init__(self, patch: pytest.MonkeyPatch, replies: Iterable[str]) -> None:
        self.replies = itertools.cycle(replies)
        self.shows_eni = True
        self._numbers = itertools.count()
        patch.setattr(session, "ec2_client", lambda *_arguments, **_options: self)
        patch.setattr(imds, "find_instance_id", lambda *_arguments: "i-0a")

    def describe(self, interface_id: str, timeout: float) -> Interface:
        if not self.shows_eni:
            raise ApiError(next(self.replies))
        return Interface(interface_id, "in-use", Attachment("eni-attach-1", "i-0b", 1, "attached"))

    def attached_for(self, attachment_id: str) -> None:
        return None

    def ask(self, parameters: dict[str, str], timeout: float) -> ElementTree.Element:
        reply = next(self.replies)
        if reply == EMPTY:
            return ElementTree.fromstring("<r><instanceStatusSet/></r>")
        if reply.islower():
            return ElementTree.fromstring(f"<r><instanceState><name>{reply}</name></instanceState></r>")
        raise ApiError(reply, f"encoded message {next(self._numbers)}")  # as on AWS, it differs for each call


def without_peer(monitor: str) -> str:
    """Return crm_mon's output for nat-a, after it has lost nat-b and runs no resource."""
    root = ElementTree.fromstring(monitor)
    root.find("./nodes/node[@name='nat-b']").set("online", "false")
    for resource in root.iterfind("./resources/resource"):
        resource.attrib.update(role="Stopped", active="false")
        resource[:] = []
    return ElementTree.tostring(root, encoding="unicode")


def without_member(cib: str) -> str:
    return re.sub(r'"nat-b" in_ccm="\w+"', '"nat-b" in_ccm="0"', cib)


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Host:
    node = Host(monkeypatch, tmp_path)
    node.serves = False
    node.outputs[" ".join(commands.CRM_MON_COMMAND)] = (0, without_peer(MONITOR))
    node.outputs[" ".join(commands.CIB)] = (0, without_member(CIB))
    return node


def lose_quorum(host: Host) -> None:
    monitor = without_peer(MONITOR).replace('with_quorum="true"', 'with_quorum="false"')
    host.outputs[" ".join(commands.CRM_MON_COMMAND)] = (0, monitor)


def set_verdict(host: Host, code: str) -> None:
    host.beat = Heartbeat(time.monotonic() + 1, decision.BARRED, 1, None, code)


def status_text() -> str:
    """Return the headline and the problems of the last service."""
    seen = collector.take(True)[-1]
    seen.uptime = 3600.0
    problems = (f"{each.kind}: {each.text}. Fix: {each.remedy}" for each in troubles.find(seen))
    return "\n".join([status.headline(seen, seen.at), *problems])


def boot_alone(patch: pytest.MonkeyPatch, seconds: float = 500.0) -> tuple[bool, list[str]]:
    """Run `evernat alone` for that long. Return whether it ended Corosync's wait, and its journal."""
    clock, cancellations, log = [0.0], [], Recorder()

    def run(argv: list[str], timeout: float) -> Any:
        if argv == lone_start.CANCEL_WAIT_FOR_ALL:
            cancellations.append(argv)
        return subprocess.CompletedProcess(argv, 0, f"status = {int(clock[0] < seconds)}", "")

    fake_time = Mock(monotonic=lambda: clock[0], sleep=lambda pause: clock.insert(0, clock[0] + pause))
    patch.setattr(lone_start, "time", fake_time)
    patch.setattr(lone_start, "run", run)
    patch.setattr(lone_start, "CIB_FILE", str(RECORDED / "cib.xml"))
    patch.setattr(lone_start, "Log", lambda *_arguments: log)
    patch.setattr(lone_start, "_is_here", lambda mac: False)
    assert lone_start.main() == 0
    return bool(cancellations), reasons(log)


def hold_off(seconds: int = 500) -> tuple[bool, list[str]]:
    """Lose the floating ENI to an unreachable peer. Return whether this node still waits, and its journal."""
    settings, log, now = collector.take(True)[0].settings, Recorder(), 1000.0
    ask = eni_witness.connect(settings, settings.interface_id)
    component = HoldOff(lambda: False, ask, lambda: False, log, lambda: now)
    waits = component.tick(True, False)
    for _second in range(seconds):
        now += 1
        waits = component.tick(False, False)
        if thread := component._background.thread:
            thread.join()
    return waits, reasons(log)


def reasons(log: Recorder) -> list[str]:
    return [fields["reason"] for _level, fields in log.lines]


@CODES
@pytest.mark.parametrize("action", ["DescribeInstanceStatus", "DescribeNetworkInterfaces"])
def test_a_lone_node_waits_and_gives_the_error(
    host: Host, monkeypatch: pytest.MonkeyPatch, code: str, action: str
) -> None:
    lose_quorum(host)
    Ec2(monkeypatch, [code]).shows_eni = action == "DescribeInstanceStatus"
    has_started, journal = boot_alone(monkeypatch)
    assert (has_started, len(journal)) == (False, 1)
    for text in (journal[0], status_text()):
        assert f"ec2:{action} failed: {code}" in text
        assert not CLAIMS.search(text)


def test_a_lone_node_starts_once_the_permission_is_granted(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    lose_quorum(host)
    Ec2(monkeypatch, ["UnauthorizedOperation"] * 3 + ["stopped"])
    assert boot_alone(monkeypatch)[0]
    assert "UnauthorizedOperation" not in status_text()


def test_a_peer_that_ec2_reports_as_running_is_to_be_stopped(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    lose_quorum(host)
    Ec2(monkeypatch, ["running"])
    assert boot_alone(monkeypatch) == (False, [f"waiting for the peer: {eni_witness.PEER_RUNNING}"])
    assert "stop it in EC2" in status_text()


@CODES
@pytest.mark.parametrize("action", ["DescribeInstanceStatus", "DescribeNetworkInterfaces"])
def test_a_node_that_lost_the_eni_waits_and_gives_the_error(
    host: Host, monkeypatch: pytest.MonkeyPatch, code: str, action: str
) -> None:
    Ec2(monkeypatch, [code]).shows_eni = action == "DescribeInstanceStatus"
    waits, journal = hold_off()
    set_verdict(host, decision.PARTITIONED)
    assert waits
    assert sum(f"ec2:{action} failed: {code}" in line for line in journal) == 1
    assert f"ec2:{action} failed: {code}" in status_text()
    assert not CLAIMS.search(status_text())


def test_a_peer_that_took_the_eni_and_runs_is_active(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    Ec2(monkeypatch, ["Timeout"] + ["running"] * 100)
    assert hold_off()[0]
    set_verdict(host, decision.PARTITIONED)
    assert "nat-b is active" in status_text()
    assert "Timeout" not in status_text()


@pytest.mark.parametrize("wait", [boot_alone, lambda _patch: hold_off()], ids=["lone start", "hold-off"])
def test_errors_that_come_and_go_do_not_flood_the_journal(
    host: Host, monkeypatch: pytest.MonkeyPatch, wait: Callable[..., tuple[bool, list[str]]]
) -> None:
    Ec2(monkeypatch, ["Timeout", "running", "RequestLimitExceeded"])
    _outcome, journal = wait(monkeypatch)
    assert [sum(code in line for line in journal) for code in ("Timeout", "RequestLimitExceeded")] == [2, 2]
    assert len(journal) <= 6


def test_an_error_is_forgotten_once_the_peer_responds_or_the_wait_is_long_over(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    Ec2(monkeypatch, ["Timeout"])
    hold_off(3)
    set_verdict(host, decision.ELSEWHERE)
    assert "Timeout" not in status_text()
    later = time.monotonic() + 400
    monkeypatch.setattr(time, "monotonic", lambda: later)
    set_verdict(host, decision.PARTITIONED)
    assert "Timeout" not in status_text()


@CODES
@pytest.mark.parametrize("verdict", [decision.UNKNOWN, decision.CLAIMED])  # CLAIMED: an earlier read showed a lease
def test_a_lease_that_cannot_be_read_is_unknown(
    host: Host, monkeypatch: pytest.MonkeyPatch, code: str, verdict: str
) -> None:
    host.outputs[" ".join(commands.CRM_MON_COMMAND)] = (0, without_peer(ZONES_MONITOR))
    host.outputs[" ".join(commands.CIB)] = (0, without_member(ZONES_CIB))
    set_verdict(host, verdict)
    service_ids = [seen.settings.service_id for seen in collector.take(True)]
    witnesses = [eip_witness.Witness(Mock(service_id=each, elastic_ip=each), Recorder()) for each in service_ids]
    client = Mock(now=lambda: 0.0)
    client.describe_consistent.side_effect = client.call_with_retries.side_effect = ApiError(code)
    monkeypatch.setattr(eip_witness.Witness, "_connect", lambda *_arguments: client)
    monkeypatch.setattr(eip_witness, "_instance_id", lambda: "i-0a")
    monkeypatch.setattr(eip_witness, "UNMARKED_SECONDS", 0.0)
    for witness in witnesses:
        with pytest.raises(ApiError):
            witness.read_claim()
    assert f"may not take over: the peer's lease could not be read from EC2: {code}" in status_text()
    assert not CLAIMS.search(status_text())
    client.describe_consistent.side_effect = None
    witnesses[-1].read_claim()
    assert code not in status_text()


def test_a_fence_agent_that_cannot_read_the_state_has_its_error_in_the_status(host: Host) -> None:
    peer_errors.record(peer_errors.FENCING, "ec2:DescribeInstances failed: Timeout")
    (seen,) = collector.take(True)
    seen.cluster.fencing.append("nat-b")
    (problem,) = [each for each in troubles.find(seen) if each.kind == "fencing"]
    assert "its state is unknown, because ec2:DescribeInstances failed: Timeout" in problem.text


def test_each_kind_of_error_about_the_lease_is_logged_without_a_flood() -> None:
    log = Recorder()
    queries: Queries[bool] = Queries("claim", log)
    outcomes = [ApiError("Timeout")] * 20 + [ApiError("UnauthorizedOperation")] * 20 + [True, ApiError("Timeout")] * 20
    for second, outcome in enumerate(outcomes):
        queries.begin(Mock(side_effect=[outcome]), second)
        queries._background.thread.join()
        queries.take()
    assert reasons(log) == [f"ApiError: {code}" for code in ("Timeout", "UnauthorizedOperation", "Timeout")]
