# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test every branch of the actions of ocf:evernat:eni with a fake kernel, EC2 client and clock."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable
from typing import Any
from unittest.mock import ANY, Mock
from xml.etree import ElementTree

import pytest

from _evernat_core.api import ApiError
from _evernat_core.eni_plan import Attachment, Interface
from evernat.aws import denials, imds, session
from evernat.kernel import conntrack_stats, data_path, netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.commands import is_alone
from evernat.resources import mover, repair, start
from evernat.resources import stop as resources_stop
from evernat.resources.dependencies import Dependencies
from evernat.resources.eni import agent, stop, validate
from evernat.resources.eni import mover as eni_mover
from evernat.state import failed_starts, moves
from evernat.util import lock
from evernat.util.deadline import Deadline
from evernat.util.prefetch import VALID_SECONDS, Prefetch
from evernat.watcher.modes import eni
from evernat.watcher.partition import eni_witness
from tests.support.node.fixtures import Recorder, but
from tests.support.virtual_time import VirtualClock

ENI = "eni-0123456789abcdef0"
MAC = "02:00:00:00:00:01"
ME, PEER, STRANGER = "i-0aaaaaaaaaaaaaaaa", "i-0bbbbbbbbbbbbbbbb", "i-0cccccccccccccccc"
API_ERRORS = [
    "UnauthorizedOperation",
    "AuthFailure",
    "RequestLimitExceeded",
    "InternalError",
    "Unavailable",
    "Timeout",
    "ConnectionError",
    "BadAnswer",
    "NoCredentials",
    "InvalidNetworkInterfaceID.NotFound",
    "OperationNotPermitted",
]


class FakeHost:
    """The kernel of this host, in the place of `host`'s functions."""

    def __init__(self, clock: VirtualClock) -> None:
        self.clock = clock
        self.link: object = None
        self.configured = False
        self.missing: list[str] = []
        self.found: list[str] = []  # faults that remain after configuring
        self.lesser: list[str] = []
        self.crowded: list[str] = []
        self.unreadable = False
        self.steps: list[str] = []

    def read_view(self, wanted: netconfig.LinkConfig) -> Any:
        if self.unreadable:
            raise netconfig.HostError("the kernel's state could not be read: Cannot allocate memory")
        return self

    def is_stopped(self, view: Any, wanted: netconfig.LinkConfig) -> bool:
        assert view is self
        return not self.link or not self.configured

    def faults(self, view: Any, wanted: netconfig.LinkConfig) -> list[str]:
        assert view is self
        return self.found if self.configured else ["link ens6 is down"]

    def missing_for_start(self, wanted: netconfig.LinkConfig) -> list[str]:
        return self.missing

    def warnings(self, view: Any, wanted: netconfig.LinkConfig) -> list[str]:
        assert view is self
        return self.lesser

    def crowding(self) -> list[str]:
        return self.crowded

    def has_carrier(self, view: Any) -> bool:
        return True

    def prepare(self, wanted: netconfig.LinkConfig) -> None:
        self.steps.append("prepare")

    def configure(self, wanted: netconfig.LinkConfig) -> None:
        self.steps.append("configure")
        self.configured = True

    def tear_down(self, wanted: netconfig.LinkConfig) -> bool:
        if self.unreadable:
            raise netconfig.HostError("the link could not be taken down: Operation not permitted")
        self.steps.append("tear_down")
        self.configured = False
        return True

    def wait_for_link(self, mac: str, deadline: Deadline) -> object:
        assert mac == MAC
        self.steps.append("wait_for_link")
        if not self.link:
            self.clock.sleep(deadline.left())
        return self if self.link else None

    def wait_until_gone(self, mac: str | None, deadline: Deadline) -> bool:
        self.steps.append("wait_until_gone")
        return True

    def install(self, monkeypatch: pytest.MonkeyPatch) -> None:
        names = "read_view is_stopped faults missing_for_start warnings has_carrier prepare configure tear_down"
        for name in [*names.split(), "wait_for_link", "wait_until_gone"]:
            monkeypatch.setattr(netconfig, name, getattr(self, name))
        monkeypatch.setattr(conntrack_stats, "capacity_warnings", self.crowding)
        monkeypatch.setattr(resources_stop, "stop_locally", self.stop_locally)

    def stop_locally(self, call: ocf.Call) -> None:
        self.tear_down(call.settings.link_config())


class FakeEc2:
    """One interface. `errors` maps an action to the errors of its next calls; a detach needs `polite` reads to end."""

    def __init__(self, machine: FakeHost, holder: str | None) -> None:
        self.machine = machine
        self.errors: dict[str, list[str]] = {}
        self.denial = "says the test"
        self.calls: list[str] = []
        self.age = 3600.0
        self.stuck = False
        self.plugs = True
        self.attaches = True  # False: EC2 never gets done with it
        self.check = False
        self.interface = Interface(ENI, "available", mac_address=MAC, private_ip="10.0.1.100")
        if holder:
            self._hold(holder)

    def _hold(self, instance_id: str, status: str = "attached") -> None:
        attachment = Attachment(f"eni-attach-{instance_id}", instance_id, 1, status)
        self.interface = self.interface._replace(status="in-use", attachment=attachment)

    def _called(self, name: str) -> None:
        self.calls.append(name)
        errors = self.errors.get(name.split()[0], [])
        if errors:
            raise ApiError(errors.pop(0), self.denial)

    def describe(self, interface_id: str, timeout: float) -> Interface:
        assert interface_id == ENI
        self._called("describe")
        seen = self.interface
        if seen.attachment and seen.attachment.status == "detaching" and not self.stuck:
            self.interface = seen._replace(status="available", attachment=None)
        if seen.attachment and seen.attachment.status == "attaching" and self.attaches:
            self._hold(seen.attachment.instance_id)
        return seen._replace(source_dest_check=self.check)

    def attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> str:
        assert interface_id == ENI
        self._called(f"attach {instance_id} {device_index}")
        if self.interface.held:
            raise ApiError("InvalidParameterValue", f"Interface: [{interface_id}] in use.")
        self._hold(instance_id, "attaching")
        self.machine.link = ENI if self.plugs and instance_id == ME else None
        return f"eni-attach-{instance_id}"

    def detach(self, attachment_id: str, force: bool, timeout: float) -> None:
        self._called("detach force" if force else "detach")
        held = self.interface.attachment
        assert held is not None
        assert held.attachment_id == attachment_id
        if held.instance_id == ME:
            self.machine.link = None
        if force:
            self.interface = self.interface._replace(status="available", attachment=None)
        else:
            self.interface = self.interface._replace(attachment=held._replace(status="detaching"))

    def attached_for(self, attachment_id: str) -> float | None:
        assert attachment_id.startswith("eni-attach-")
        return self.age

    def may_attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> None:
        assert (interface_id, instance_id, device_index) == (ENI, ME, 1)
        self._called("may_attach")

    def may_detach(self, attachment_id: str, timeout: float) -> None:
        self._called("may_detach")


class FakeCommit:
    """The replica's commit; notes in the host's steps when it was begun and waited for."""

    def __init__(self, machine: FakeHost, error: str) -> None:
        machine.steps.append("commit")
        self._machine = machine
        self.flows = 20480
        self.seconds = None if error else 0.19
        self.whole = True
        self.error = error

    def join(self, deadline: Deadline) -> None:
        self._machine.steps.append("joined")

    def finish(self) -> None:
        self._machine.steps.append("finished")


class Bench:
    """All of it together."""

    def __init__(self, settings: Any, log: Recorder, holder: str | None) -> None:
        self.clock = VirtualClock()
        self.host = FakeHost(self.clock)
        self.ec2 = FakeEc2(self.host, holder)
        self.log = log
        self.settings = settings
        self.probes: list[bool] = []
        self.alone = holder == PEER  # which was lost, then
        self.id_errors: list[str] = []
        self.tools = Dependencies.__new__(Dependencies)
        self.tools.client = self.ec2
        self.tools.clock = self.clock
        self.tools.instance_id = self._instance_id
        self.tools.answers = lambda: self.probes.pop(0) if self.probes else False
        self.tools.is_alone = self.tools.has_lost_a_host = lambda timeout: self.alone
        self.tools.sees_others = lambda: not self.alone
        self.commit_error = ""
        self.tools.commit = lambda log: FakeCommit(self.host, self.commit_error)  # type: ignore[assignment,return-value]
        self.forgotten: list[str] = []  # attributes of Pacemaker's that were deleted
        self.tools.attrd = self._attrd  # type: ignore[assignment]

    def _attrd(self, arguments: list[str], deadline: Deadline) -> tuple[bool, str]:
        option, name, action = arguments
        assert (option, action) == ("--name", "--delete")
        self.forgotten.append(name)
        return True, ""

    def _instance_id(self, timeout: float) -> str:
        if self.id_errors:
            raise ApiError(self.id_errors.pop(0), "no metadata service")
        return ME

    def call(self, action: str, seconds: float = 60.0, **environ: str) -> ocf.Call:
        return ocf.Call(action, environ, self.settings, Deadline(seconds, self.clock.now), self.log)  # type: ignore[arg-type]

    def start(self, seconds: float = 60.0) -> int:
        return start.start(self.call("start", seconds), self.tools, eni_mover.EniMover)

    def stop(self, seconds: float = 60.0) -> int:
        return stop.stop(self.call("stop", seconds), self.tools)

    def writes(self) -> list[str]:
        return [call for call in self.ec2.calls if call != "describe"]


@pytest.fixture
def bench(settings: Any, log: Recorder, monkeypatch: pytest.MonkeyPatch, tmp_path: Any) -> Callable[..., Bench]:
    monkeypatch.setattr(lock, "LOCK_FILE", str(tmp_path / "{}.lock"))
    monkeypatch.setattr(data_path, "STATE_FILE", str(tmp_path / "{}.path"))
    monkeypatch.setattr(failed_starts, "COUNT_FILE", str(tmp_path / "{}.starts"))

    def make(holder: str | None = None, **changes: Any) -> Bench:
        made = Bench(but(settings, **changes), log, holder)
        made.host.install(monkeypatch)
        monkeypatch.setattr(time, "sleep", made.clock.sleep)
        return made

    return make


def test_members_of_any_bytes_are_counted(monkeypatch: pytest.MonkeyPatch) -> None:
    def told(members: bytes) -> None:
        done = subprocess.CompletedProcess([], 0, members, b"")
        monkeypatch.setattr(subprocess, "run", lambda argv, **options: done)

    told(b"host-\xff \n")
    assert is_alone(1.0)
    told(b"host-a host-\xfe \n")
    assert not is_alone(1.0)


# monitor


@pytest.mark.parametrize(
    ("action", "interval", "is_probe"),
    [("monitor", "0", True), ("monitor", None, True), ("monitor", "5000", False), ("start", None, False)],
)
def test_a_probe_is_a_monitor_without_an_interval(
    bench: Callable[..., Bench], action: str, interval: str | None, is_probe: bool
) -> None:
    """Pacemaker 3.0 gives a probe no interval: findings were told in probes, and stayed as failed actions."""
    meta = {} if interval is None else {"OCF_RESKEY_CRM_meta_interval": interval}
    assert bench().call(action, **meta).is_probe is is_probe


@pytest.mark.parametrize("meta", [{}, {"OCF_RESKEY_CRM_meta_interval": "0"}, {"OCF_RESKEY_CRM_meta_interval": "5000"}])
def test_monitor_distinguishes_absent_healthy_broken_and_degraded(
    bench: Callable[..., Bench], meta: dict[str, str], capsys: pytest.CaptureFixture[str]
) -> None:
    made = bench()
    call = made.call("monitor", **meta)
    assert agent.monitor(call) == ocf.OCF_NOT_RUNNING
    made.host.link, made.host.configured = ENI, True
    assert agent.monitor(call) == ocf.OCF_SUCCESS
    made.host.found = ["no SNAT rule to 10.0.1.100", "link ens6 is down"]
    with pytest.raises(ocf.Failure, match=r"no SNAT rule to 10.0.1.100; link ens6 is down") as caught:
        agent.monitor(call)
    assert caught.value.code == ocf.OCF_ERR_GENERIC
    made.host.found, made.host.lesser = [], ["no blackhole"]
    assert agent.monitor(call) == ocf.OCF_DEGRADED
    assert capsys.readouterr().err == "ocf-exit-reason:no blackhole\n"
    made.host.unreadable = True
    with pytest.raises(ocf.Failure, match="could not be read") as caught:
        agent.monitor(call)
    assert caught.value.code == ocf.OCF_ERR_GENERIC
    assert made.ec2.calls == []


def test_a_full_conntrack_table_is_reported_and_nothing_is_repaired(
    bench: Callable[..., Bench], capsys: pytest.CaptureFixture[str]
) -> None:
    made = bench()
    made.host.link, made.host.configured = ENI, True
    made.host.crowded = ["the conntrack table is nearly full"]
    assert agent.monitor(made.call("monitor", OCF_RESKEY_CRM_meta_interval="5000")) == ocf.OCF_DEGRADED
    assert capsys.readouterr().err == "ocf-exit-reason:the conntrack table is nearly full\n"
    assert made.host.steps == []


def test_a_probe_is_quiet(bench: Callable[..., Bench], capsys: pytest.CaptureFixture[str]) -> None:
    made = bench()
    assert agent.monitor(made.call("monitor", OCF_RESKEY_CRM_meta_interval="0")) == ocf.OCF_NOT_RUNNING
    assert made.log.lines == []
    assert capsys.readouterr().err == ""
    assert agent.monitor(made.call("monitor", OCF_RESKEY_CRM_meta_interval="5000")) == ocf.OCF_NOT_RUNNING
    assert made.log.last()["rc"] == ocf.OCF_NOT_RUNNING
    assert made.log.last()["mac"] == "on no link of this node"
    made.host.link = ENI
    agent.monitor(made.call("monitor", OCF_RESKEY_CRM_meta_interval="5000"))
    assert made.log.last()["mac"] == "here, but down"


# start


def test_start_of_a_free_interface(bench: Callable[..., Bench]) -> None:
    made = bench(data_path="/nowhere/data-path")  # nothing is missing, so it is not run
    assert made.start() == ocf.OCF_SUCCESS
    assert made.writes() == [f"attach {ME} 1"]
    assert made.host.steps == ["prepare", "wait_for_link", "configure"]
    line = made.log.last()
    assert (line["action"], line["rc"], line["previous"], line["forced"]) == ("start", 0, None, "false")
    assert {"describe", "detach", "attach", "link", "configure"} <= set(line)


def test_a_start_logs_these_fields_and_no_others(bench: Callable[..., Bench]) -> None:
    """Users' programs read them, and whoever adds one has to think of secrets: others may read the journal."""
    made = bench(PEER, replication=True)
    assert made.start() == ocf.OCF_SUCCESS
    move, phases = "eni instance previous attachment forced", "describe detach attach link connections configure"
    assert list(made.log.last()) == f"action rc {move} {phases} flows commit whole seconds".split()


def test_connections_are_there_before_the_link_comes_up(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, replication=True)
    assert made.start() == ocf.OCF_SUCCESS
    assert made.host.steps == ["prepare", "commit", "wait_for_link", "joined", "configure", "finished"]
    line = made.log.last()
    assert (line["flows"], line["commit"], line["whole"]) == (20480, 0.19, "true")
    assert "warning" not in dict(made.log.lines)


def test_a_commit_that_fails_does_not_fail_the_start(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, replication=True)
    made.commit_error = "conntrackd: No such file or directory"
    assert made.start() == ocf.OCF_SUCCESS
    assert made.host.configured
    assert ("warning", {"action": "start", "commit": "failed", "reason": made.commit_error}) in made.log.lines
    assert (made.log.last()["rc"], made.log.last()["commit"]) == (0, None)


@pytest.mark.parametrize("is_taken", [False, True])
def test_a_start_holds_the_lock_and_goes_on_without_one_that_it_cannot_get(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch, is_taken: bool
) -> None:
    made, seen = bench(), []
    monkeypatch.setattr(netconfig, "prepare", lambda wanted: seen.append((lock.is_locked(ENI), lock.last_action(ENI))))
    with lock.Lock(ENI if is_taken else "another", Deadline(0.0), "stop"):
        assert made.start() == ocf.OCF_SUCCESS
    assert seen == [(True, "stop" if is_taken else "start")]
    assert ("no lock" in str(made.log.lines)) is is_taken


def test_an_unreadable_kernel_fails_the_start_before_anything_is_moved(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.host.unreadable = True
    with pytest.raises(ocf.Failure, match="could not be read"):
        made.start()
    assert made.ec2.calls == []


@pytest.mark.parametrize(
    ("holder", "whys"),
    [(PEER, ["the peer was no longer active"]), (None, ["a switchover, or no node was active"]), (ME, [])],
)
def test_why_it_has_moved_is_remembered_and_a_start_in_place_is_no_move(
    bench: Callable[..., Bench], holder: str | None, whys: list[str]
) -> None:
    made = bench(holder)
    made.alone, made.host.link = False, ENI if holder == ME else None
    made.start()
    assert [(each["eni"], each["forced"], each["why"]) for each in moves.read()] == [(ENI, False, why) for why in whys]


def test_start_takes_it_from_a_silent_holder(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    assert made.start() == ocf.OCF_SUCCESS
    assert made.writes() == ["detach", f"attach {ME} 1"]
    assert (made.log.last()["previous"], made.log.last()["attachment"]) == (PEER, f"eni-attach-{ME}")
    assert "warning" not in [level for level, _fields in made.log.lines]


def test_a_move_is_remembered_with_what_its_steps_took(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, replication=True)
    began = made.clock.now()
    made.start()
    (move,) = moves.read()
    assert (move["previous"], move["why"], move["connections"]) == (PEER, "the peer was lost", 20480)
    took = pytest.approx(made.clock.now() - began, abs=0.01)
    assert (move["seconds"], sum(move["phases"].values()), made.log.last()["seconds"]) == (took,) * 3


def test_the_wait_for_connections_takes_at_most_half_the_timeout_and_is_logged(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch
) -> None:
    made = bench(replication=True)
    monkeypatch.setattr(FakeCommit, "join", lambda self, deadline: made.clock.sleep(deadline.left()))
    monkeypatch.setattr(netconfig, "configure", lambda wanted: made.clock.sleep(1.0) or made.host.configure(wanted))
    made.start(20.0)  # 4 s of them are kept to give it back
    (move,) = moves.read()
    assert (move["phases"]["connections"], move["phases"]["configure"]) == pytest.approx((8.0, 1.0), abs=0.1)
    assert move["at"] > 1e9  # by the wall clock


def test_start_is_done_if_it_runs_already(bench: Callable[..., Bench]) -> None:
    made = bench(ME)
    made.host.link, made.host.configured = ENI, True
    failed_starts.record_start(ENI)  # one that was killed at its very end
    assert made.start() == ocf.OCF_SUCCESS
    assert made.ec2.calls == []
    assert made.host.steps == []
    assert (made.forgotten, failed_starts.record_stop(ENI)) == (["fail-count-eni#start_0"], 0)


def test_start_never_takes_it_from_a_holder_that_answers(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.probes = [True]
    with pytest.raises(ocf.Failure, match=f"stays with {PEER}: that node answers") as caught:
        made.start()
    assert "answered" not in caught.value.reason  # no call has failed
    assert caught.value.code == ocf.OCF_ERR_GENERIC
    assert made.writes() == []


def test_an_instance_from_which_it_may_not_be_taken_is_named(
    bench: Callable[..., Bench], capsys: pytest.CaptureFixture[str]
) -> None:
    """The roles' policy names the pair's instances alone, and EC2's denial is longer than what Pacemaker shows."""
    made = bench(STRANGER)
    made.ec2.denial = f"You are not authorized to perform this operation. Encoded message: {'x' * 1000}"
    made.ec2.errors["detach"] = ["UnauthorizedOperation"] * 10
    with pytest.raises(ocf.Failure) as caught:
        made.start()
    ocf.exit_reason(caught.value.reason)
    shown = capsys.readouterr().err
    assert f"attached to {STRANGER}" in shown
    assert "DetachNetworkInterface was refused: UnauthorizedOperation" in shown
    assert made.writes() == [f"attach {ME} 1"] + ["detach"] * (1 + len(mover.RETRY_DELAY_SECONDS))


@pytest.mark.parametrize("grace", [1, 5, 30])
def test_start_forces_a_detach_once_after_the_grace(bench: Callable[..., Bench], grace: int) -> None:
    made = bench(PEER, detach_grace=grace)
    made.ec2.stuck, began = True, made.clock.now()
    assert made.start() == ocf.OCF_SUCCESS
    assert grace <= made.clock.now() - began < grace + 3
    assert made.writes() == ["detach", "detach force", f"attach {ME} 1"]
    assert made.log.last()["forced"] == "true"


def test_an_answer_after_the_polite_detach_does_not_leave_it_in_between(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.stuck = True
    made.probes = [False, True, True]
    assert made.start() == ocf.OCF_SUCCESS
    assert "detach force" in made.writes()


@pytest.mark.parametrize(
    ("fencing", "alone", "first"), [(True, True, "detach force"), (True, False, "detach"), (False, True, "detach")]
)
def test_a_fenced_holder_is_not_waited_for(bench: Callable[..., Bench], fencing: bool, alone: bool, first: str) -> None:
    made = bench(PEER, fencing=fencing)
    made.alone = alone
    assert made.start() == ocf.OCF_SUCCESS
    refused = [] if alone else [f"attach {ME} 1"]  # where the other host is there, it should have given it up
    assert made.writes()[: len(refused) + 1] == [*refused, first]


def test_an_eni_that_the_peer_has_released_is_attached_before_it_is_read(bench: Callable[..., Bench]) -> None:
    """A read would cost the clients of a planned move a tenth of a second."""
    made = bench()
    assert made.start() == ocf.OCF_SUCCESS
    assert made.ec2.calls[:2] == [f"attach {ME} 1", "describe"]
    assert made.log.last()["previous"] is None


@pytest.mark.parametrize("why", ["fenced", "failed"])
def test_after_a_fence_or_a_failed_start_it_is_read_first(bench: Callable[..., Bench], why: str) -> None:
    made = bench()
    service = eni_mover.EniMover(made.call("start"), made.tools)
    service.failed = int(why == "failed")
    service.take(why == "fenced", Deadline(60, made.clock.now))
    assert made.ec2.calls[0] == "describe"


def test_the_journal_has_each_write_and_no_other_step(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.start()
    assert [each["step"] for level, each in made.log.lines if level != "debug" and "step" in each] == [
        "detach",
        "attach",
    ]


@pytest.mark.parametrize(("holder", "is_ours"), [(ME, True), (PEER, False), (None, False)])
def test_ec2_decides_whether_a_present_link_stays(bench: Callable[..., Bench], holder: str, is_ours: bool) -> None:
    made = bench(holder)
    assert eni_mover.EniMover(made.call("start"), made.tools).is_ours() is is_ours


def test_start_waits_for_the_end_of_the_holddown(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, holddown=10)
    began = made.clock.now()
    made.ec2.attached_for = lambda attachment_id: made.clock.now() - began + 4.0  # type: ignore[method-assign]
    assert made.start() == ocf.OCF_SUCCESS
    assert made.clock.now() - began >= 6.0


def test_a_holder_that_comes_to_life_during_the_holddown_keeps_it(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, holddown=10)
    made.ec2.age = 1.0
    made.probes = [False, False, True]
    with pytest.raises(ocf.Failure, match="that node answers"):
        made.start()
    assert made.writes() == []


def test_a_holder_that_comes_back_while_ec2_throttles_keeps_it(bench: Callable[..., Bench]) -> None:
    """With random faults the detach was sent again though the holder served by then, and each connection died."""
    made = bench(PEER)
    made.ec2.errors["detach"] = ["RequestLimitExceeded"]
    made.probes = [False, True]
    with pytest.raises(ocf.Failure, match=r"DetachNetworkInterface answered RequestLimitExceeded; .*node answers"):
        made.start()
    assert made.writes() == ["detach"]


def test_an_attachment_of_unknown_age_is_no_fresh_one(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, holddown=300)
    made.ec2.attached_for = lambda attachment_id: None  # type: ignore[method-assign]
    assert made.start() == ocf.OCF_SUCCESS


@pytest.mark.parametrize("age", [0.0, 1.0])
def test_a_holddown_beyond_the_deadline_is_a_refusal(bench: Callable[..., Bench], age: float) -> None:
    made = bench(PEER, holddown=300)
    made.ec2.age, began = age, made.clock.now()
    with pytest.raises(ocf.Failure, match="attached less than 300 s ago"):
        made.start()
    assert made.clock.now() - began < 1.0  # at once
    assert made.writes() == []


def test_the_holder_is_asked_while_the_rest_is_loaded() -> None:
    clock, asked = VirtualClock(), []

    def ask() -> bool:
        asked.append(clock.now())
        return len(asked) == 1

    answer = Prefetch(ask, clock.now)
    assert answer()
    assert asked == [1000.0]
    assert not answer()
    assert len(asked) == 2


def test_an_early_answer_of_long_ago_is_asked_for_again() -> None:
    clock, heard = VirtualClock(), [False, True]
    answer = Prefetch(lambda: heard.pop(0), clock.now)
    answer._thread.join()  # type: ignore[union-attr]
    clock.sleep(VALID_SECONDS)
    assert answer()


def test_a_failed_prefetch_is_repeated() -> None:
    heard: list[str] = []

    def ask() -> str:
        heard.append("asked")
        if len(heard) == 1:
            raise ApiError("Timeout", "no answer")
        return "answer"

    assert Prefetch(ask)() == "answer"
    assert len(heard) == 2


def test_the_next_free_device_index_is_taken(bench: Callable[..., Bench]) -> None:
    made = bench(device_index=2)
    made.ec2.errors["attach"] = ["InvalidParameterValue"]

    def taken(name: str) -> None:
        made.ec2.calls.append(name)
        if name == f"attach {ME} 2":
            raise ApiError(
                "InvalidParameterValue", f"Instance '{ME}' already has an interface attached at device index '2'."
            )

    made.ec2._called = taken  # type: ignore[method-assign]
    assert made.start() == ocf.OCF_SUCCESS
    assert made.writes() == [f"attach {ME} 2", f"attach {ME} 3"]


def test_a_lost_reply_to_an_attach_that_took_effect(bench: Callable[..., Bench]) -> None:
    made = bench()
    attach = made.ec2.attach

    def lost(*arguments: Any) -> str:
        attach(*arguments)
        raise ApiError("ConnectionError", "reset")

    made.ec2.attach = lost  # type: ignore[method-assign]
    assert made.start() == ocf.OCF_SUCCESS
    assert made.writes() == [f"attach {ME} 1"]


def test_start_refuses_where_the_host_cannot_forward(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.host.missing = ["no SNAT rule to 10.0.1.100"]
    with pytest.raises(ocf.Failure, match="cannot forward: no SNAT rule"):
        made.start()
    assert made.ec2.calls == []


def test_start_repairs_what_keeps_the_host_from_forwarding(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch
) -> None:
    made = bench(data_path="/nowhere/data-path")
    made.host.missing = ["no SNAT rule to 10.0.1.100"]
    apply = Mock(side_effect=lambda call, path, missing: made.host.missing.clear())
    monkeypatch.setattr(repair, "apply_for_start", apply)
    assert made.start() == ocf.OCF_SUCCESS
    assert vars(apply.call_args.args[1]) == vars(data_path.DataPath("/nowhere/data-path", ENI))


def test_a_start_keeps_time_to_give_it_back(bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch) -> None:
    made, left = bench(), []
    made.ec2.plugs = made.ec2.attaches = False
    monkeypatch.setattr(eni_mover.EniMover, "give_back", lambda self, deadline: left.append(deadline.left()))
    with pytest.raises(ocf.Failure, match="no link with the MAC"):
        made.start(180.0)
    assert left == [pytest.approx(start.ROLLBACK_MAX_SECONDS)]


def test_a_link_that_never_comes_is_given_back(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.ec2.plugs = False
    told = [ME]
    made.tools.instance_id = lambda timeout: told.pop()  # the metadata service is needed only once
    with pytest.raises(ocf.Failure, match=r"attached, but no link with the MAC .* it was detached again"):
        made.start()
    assert made.writes() == [f"attach {ME} 1", "detach"]
    assert "configure" not in made.host.steps


def test_a_link_that_never_comes_and_cannot_be_given_back(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.ec2.plugs = False
    made.ec2.errors["detach"] = ["UnauthorizedOperation"]
    with pytest.raises(ocf.Failure, match=r"could not be detached again: .*UnauthorizedOperation"):
        made.start()


@pytest.mark.parametrize("error", [ApiError("Timeout", "no id"), ocf.Failure("no id")])
def test_why_it_cannot_be_given_back_does_not_hide_why_the_start_failed(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch, error: Exception
) -> None:
    made = bench()
    made.ec2.plugs = False
    monkeypatch.setattr(eni_mover.EniMover, "give_back", Mock(side_effect=error))
    with pytest.raises(ocf.Failure, match=r"no link with the MAC .* could not be detached again: .*no id"):
        made.start()


def test_a_configuration_that_does_not_hold_is_taken_down(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.host.found = ["rp_filter is strict on ens6"]
    time.sleep = made.clock.sleep  # restored by the fixture's monkeypatch
    with pytest.raises(ocf.Failure, match="rp_filter is strict"):
        made.start()
    assert made.host.steps[-1] == "tear_down"


def test_sigterm_while_configuring_leaves_nothing_up(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch
) -> None:
    made = bench()

    def interrupted(wanted: netconfig.LinkConfig) -> None:
        raise ocf.Terminated

    monkeypatch.setattr(netconfig, "configure", interrupted)
    with pytest.raises(ocf.Terminated):
        made.start()
    assert made.host.steps[-1] == "tear_down"


@pytest.mark.parametrize("code", ["Timeout", "UnauthorizedOperation", "RequestLimitExceeded"])
def test_a_link_that_is_here_is_configured_even_if_ec2_cannot_be_asked(bench: Callable[..., Bench], code: str) -> None:
    made = bench(ME)
    made.host.link = ENI
    made.ec2.errors["describe"] = [code] * 100
    assert made.start() == ocf.OCF_SUCCESS
    assert made.writes() == []


def test_a_link_that_is_here_is_configured_even_without_metadata_service(bench: Callable[..., Bench]) -> None:
    made = bench(ME)
    made.host.link = ENI
    made.id_errors = ["Timeout"] * 100
    assert made.start() == ocf.OCF_SUCCESS
    assert made.ec2.calls == []


def test_a_link_that_is_being_detached_is_attached_again(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.ec2._hold(ME, "detaching")
    made.host.link = ENI
    assert made.start() == ocf.OCF_SUCCESS
    assert made.writes() == [f"attach {ME} 1"]


def test_an_instance_id_that_comes_late_is_waited_for(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.id_errors = ["Timeout"] * 3
    assert made.start() == ocf.OCF_SUCCESS


def test_the_metadata_service_is_given_some_seconds_for_each_try(bench: Callable[..., Bench]) -> None:
    made, given = bench(), list[float]()

    def tell(timeout: float) -> str:
        given.append(timeout)
        return ME

    made.tools.instance_id = tell
    made.start()
    assert given == [mover.READ_SECONDS]


def test_no_instance_id_is_a_failure_with_a_reason(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.id_errors = ["ConnectionError"] * 1000
    with pytest.raises(ocf.Failure, match="could not determine this node's instance id: ConnectionError") as caught:
        made.start()
    assert caught.value.code == ocf.OCF_ERR_GENERIC


# starts that fail, and the next ones


@pytest.mark.parametrize("action", ["describe", "detach", "attach"])
@pytest.mark.parametrize("times", [1, 3])
def test_a_call_that_ec2_refuses_temporarily_is_retried(bench: Callable[..., Bench], action: str, times: int) -> None:
    made = bench(PEER)
    made.ec2.errors[action] = ["UnauthorizedOperation"] * times
    began = made.clock.now()
    assert made.start() == ocf.OCF_SUCCESS
    assert 0.99 * sum(mover.RETRY_DELAY_SECONDS[:times]) < made.clock.now() - began < 2.0
    assert made.host.configured


def test_a_link_that_does_not_come_costs_seconds_and_later_starts_are_more_patient(
    bench: Callable[..., Bench],
) -> None:
    made = bench()
    made.ec2.plugs = False
    waited = []
    for _unused in range(4):
        began = made.clock.now()
        with pytest.raises(ocf.Failure, match="no link with the MAC"):
            made.start(180.0)
        waited.append(round((made.clock.now() - began) / eni_mover.LINK_SECONDS))
    assert waited == [1, 1, 2, 4]


def test_a_link_is_waited_for_while_ec2_attaches(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.ec2.plugs = made.ec2.attaches = False
    began = made.clock.now()
    with pytest.raises(ocf.Failure, match="no link with the MAC"):
        made.start(180.0)
    assert made.clock.now() - began > 160


@pytest.mark.parametrize(("errors", "waits"), [(0, 1), (2, 3)])
def test_a_link_is_waited_for_while_ec2_is_silent_and_not_once_it_goes_to_the_other_host(
    bench: Callable[..., Bench], errors: int, waits: int
) -> None:
    made = bench()
    made.ec2._hold(PEER, "attaching")
    made.ec2.errors["describe"] = ["Timeout"] * errors
    service = eni_mover.EniMover(made.call("start"), made.tools)
    service.instance_id = ME
    assert not service.wait_until_here(Deadline(60, made.clock.now))
    assert made.host.steps == ["wait_for_link"] * waits


def test_there_is_no_wait_for_the_link_after_an_external_detach(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.ec2.describe = describe = Mock(wraps=made.ec2.describe)  # type: ignore[method-assign]
    assert not eni_mover.EniMover(made.call("start"), made.tools).wait_until_here(Deadline(60, made.clock.now))
    describe.assert_called_once_with(ENI, eni_mover.READ_SECONDS)


@pytest.mark.parametrize("seconds", [1.0, 60.0])
def test_a_link_that_cannot_be_configured_is_tried_again_for_seconds(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch, seconds: float
) -> None:
    """Such as one that is renamed meanwhile: the start failed at its first error."""
    made = bench()
    began = made.clock.now()

    def configure(wanted: netconfig.LinkConfig) -> None:
        if made.clock.now() - began < seconds:
            raise netconfig.HostError("the link could not be configured: No such file or directory")
        made.host.configured = True

    monkeypatch.setattr(netconfig, "configure", configure)
    if seconds < start.CONFIGURE_SECONDS:
        assert made.start() == ocf.OCF_SUCCESS
    else:
        with pytest.raises(ocf.Failure, match=r"could not be configured: No such file.*; it was detached again"):
            made.start()
        assert made.host.steps[-1] == "tear_down"
        assert made.writes() == [f"attach {ME} 1", "detach"]
    assert made.clock.now() - began < min(seconds, 5.0) + 0.3


def test_the_starts_that_failed_are_forgotten_by_pacemaker_once_one_serves(bench: Callable[..., Bench]) -> None:
    """Else the other host, with none, would be preferred to the one that serves."""
    made = bench()
    made.host.missing = ["net.ipv4.ip_forward is 0"]
    with pytest.raises(ocf.Failure):
        made.start()
    made.host.missing = []
    assert made.start() == ocf.OCF_SUCCESS
    assert made.forgotten == ["fail-count-eni#start_0"]
    made.stop()
    assert made.start() == ocf.OCF_SUCCESS
    assert len(made.forgotten) == 1


def test_a_persistent_failure_does_not_flood_ec2(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.errors["detach"] = ["UnauthorizedOperation"] * 1000
    seconds, calls = [], []
    for _unused in range(10):
        began, called = made.clock.now(), len(made.ec2.calls)
        with pytest.raises(ocf.Failure):
            made.start(180.0)
        seconds.append(round(made.clock.now() - began))
        calls.append(len(made.ec2.calls) - called)
    assert seconds == [0, 0, 0, 0, 1, 2, 4, 8, 10, 10]
    assert calls == [8, *[2] * 9]


def test_the_pause_after_failures_leaves_a_short_start_its_time(bench: Callable[..., Bench]) -> None:
    made = bench()
    for _unused in range(10):
        failed_starts.record_start(ENI)
    assert made.start(10.0) == ocf.OCF_SUCCESS
    assert dict(made.log.lines)["warning"]["pause"] == 4.0


@pytest.mark.parametrize(("alone", "writes"), [(True, []), (False, ["detach"])])
def test_after_a_killed_start_the_eni_stays_attached_if_no_other_node_could_take_it(
    bench: Callable[..., Bench], alone: bool, writes: list[str]
) -> None:
    made = bench(ME)
    made.alone = alone
    made.host.link = ENI
    failed_starts.record_start(ENI)
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.host.steps == ["tear_down"]  # nobody was served, so nobody waited for the link to leave
    assert made.writes() == writes


def test_a_stop_does_not_fail_if_the_membership_is_unknown(bench: Callable[..., Bench]) -> None:
    made = bench(ME)
    made.host.link = ENI
    failed_starts.record_start(ENI)

    def fail(timeout: float) -> bool:
        raise ValueError("says the test")

    made.tools.is_alone = fail
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.writes() == ["detach"]


# stop


def test_stop_detaches_without_force_serves_until_the_link_leaves_and_takes_it_down(
    bench: Callable[..., Bench],
) -> None:
    made = bench(ME)
    made.host.link, made.host.configured = ENI, True
    detach = made.ec2.detach

    def note(attachment_id: str, force: bool, timeout: float) -> None:
        made.host.steps.append("detach")
        detach(attachment_id, force, timeout)

    made.ec2.detach = note  # type: ignore[method-assign]
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.host.steps == ["detach", "wait_until_gone", "tear_down"]
    assert made.writes() == ["detach"]


def test_stop_serves_for_the_whole_grace_of_a_slow_detach_and_then_asks_no_more(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch
) -> None:
    made, waits = bench(ME, detach_grace=20), []
    monkeypatch.setattr(
        netconfig, "wait_until_gone", lambda mac, until: waits.append((mac, until.left(), made.ec2.calls[:]))
    )
    assert made.stop() == ocf.OCF_SUCCESS
    assert waits == [(MAC, pytest.approx(20.0), made.ec2.calls)]


def test_stop_never_forces(bench: Callable[..., Bench]) -> None:
    made = bench(ME)
    made.ec2.stuck = True
    began = made.clock.now()
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.writes() == ["detach"]
    assert made.clock.now() - began < 1.0  # nor does it wait for EC2's end


def test_a_host_that_served_asks_for_the_detach_again_even_if_it_is_alone(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch
) -> None:
    made = bench(ME)
    made.alone, made.id_errors = True, ["Timeout"]
    monkeypatch.setattr(stop, "Dependencies", lambda settings: made.tools)
    assert stop.stop(made.call("stop")) == ocf.OCF_SUCCESS
    assert made.writes() == ["detach"]


def test_a_metadata_service_that_hangs_does_not_hold_a_stop_up(bench: Callable[..., Bench]) -> None:
    made = bench(ME)

    def hang(timeout: float) -> str:
        made.clock.sleep(timeout)
        raise ApiError("Timeout")

    made.tools.instance_id, began = hang, made.clock.now()
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.clock.now() - began <= stop.DETACH_SECONDS + stop.DETACH_RETRY_SECONDS


def test_stop_leaves_another_hosts_attachment_alone(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.writes() == []


def test_stop_fails_if_the_link_stays_up(bench: Callable[..., Bench]) -> None:
    made = bench(ME)
    made.host.unreadable = True
    with pytest.raises((ocf.Failure, netconfig.HostError), match="could not be taken down"):
        made.stop()


def test_stop_does_not_wait_long_for_ec2_before_it_has_done_its_part(bench: Callable[..., Bench]) -> None:
    made = bench(ME)
    made.host.link, made.host.configured = ENI, True
    given = []

    def describe(interface_id: str, timeout: float) -> Interface:
        given.append((timeout, made.host.configured))
        made.clock.sleep(timeout)
        raise ApiError("Timeout", "says the test")

    made.ec2.describe = describe  # type: ignore[method-assign]
    assert made.stop() == ocf.OCF_SUCCESS
    assert sum(timeout for timeout, serves in given if serves) <= stop.DETACH_SECONDS
    assert not given[-1][1]
    assert made.host.steps == ["tear_down"]


def test_stop_without_metadata_service(bench: Callable[..., Bench]) -> None:
    made = bench(ME)
    made.id_errors = ["ConnectionError"] * 2
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.host.steps == ["tear_down"]
    warning = dict(made.log.lines)["warning"]
    assert (warning["detach"], warning["reason"]) == ("failed", "ApiError: ConnectionError: no metadata service")


def test_stop_spends_little_on_an_api_that_is_away(bench: Callable[..., Bench]) -> None:
    made = bench(ME)
    made.ec2.errors["describe"] = ["Timeout"] * 1000
    began = made.clock.now()
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.clock.now() - began <= 7.1  # the other host starts only afterwards


def test_stop_with_parameters_that_are_no_use(bench: Callable[..., Bench]) -> None:
    made = bench(ME, interface_id=None, mac_address=None, private_ip=None, subnet=None, region=None)
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.ec2.calls == []


@pytest.mark.parametrize("lacking", ["interface_id", "region"])
def test_stop_does_not_ask_ec2_without_the_interfaces_id_or_its_region(
    bench: Callable[..., Bench], lacking: str
) -> None:
    made = bench(ME, **{lacking: None})
    assert made.stop() == ocf.OCF_SUCCESS
    assert (made.ec2.calls, made.host.steps, "warning" in dict(made.log.lines)) == ([], ["tear_down"], False)


# no error of AWS's is ever "not running", or reason enough to ban the resource


@pytest.mark.parametrize("code", API_ERRORS)
@pytest.mark.parametrize("action", ["describe", "attach", "detach"])
def test_an_api_error_is_a_soft_failure_of_start(bench: Callable[..., Bench], action: str, code: str) -> None:
    made = bench(PEER)
    made.ec2.errors[action] = [code] * 1000
    with pytest.raises(ocf.Failure) as caught:
        made.start()
    assert caught.value.code == ocf.OCF_ERR_GENERIC
    assert code in caught.value.reason
    assert not caught.value.reason.startswith("None")


@pytest.mark.parametrize(
    ("reason", "before"), [("no time to attach", "attach answered Unavailable; "), ("Unavailable", "")]
)
def test_a_failed_start_names_ec2s_last_error_once(bench: Callable[..., Bench], reason: str, before: str) -> None:
    made = bench()
    mover = eni_mover.EniMover(made.call("start"), made.tools)
    mover._last_error = "attach answered Unavailable"
    assert mover._explain(eni_mover.MoveError(reason, "Timeout")) == before + reason


@pytest.mark.parametrize("code", API_ERRORS)
@pytest.mark.parametrize("action", ["describe", "detach"])
def test_an_api_error_never_fails_a_stop(bench: Callable[..., Bench], action: str, code: str) -> None:
    made = bench(ME)
    made.host.link, made.host.configured = ENI, True
    made.ec2.errors[action] = [code] * 1000
    assert made.stop() == ocf.OCF_SUCCESS
    assert made.host.steps == ["tear_down"]


@pytest.mark.parametrize("code", API_ERRORS)
def test_an_api_error_is_nothing_to_monitor(bench: Callable[..., Bench], code: str) -> None:
    made = bench(ME)
    made.host.link, made.host.configured = ENI, True
    made.ec2.errors["describe"] = [code] * 1000
    assert agent.monitor(made.call("monitor")) == ocf.OCF_SUCCESS
    assert made.ec2.calls == []


# validate-all


def test_validate_all_level_0_checks_nothing(bench: Callable[..., Bench]) -> None:
    made = bench()
    assert agent.validate_all(made.call("validate-all")) == ocf.OCF_SUCCESS
    assert made.ec2.calls == []


@pytest.mark.parametrize(("holder", "more"), [(PEER, ["may_detach"]), (None, [])])
def test_validate_all_level_10_asks_for_the_rights(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch, holder: str | None, more: list[str]
) -> None:
    made = bench(holder)
    monkeypatch.setattr(validate, "Dependencies", lambda settings: settings is made.settings and made.tools)
    assert validate.validate(made.call("validate-all")) == ocf.OCF_SUCCESS
    assert made.ec2.calls == ["describe", "may_attach", *more]


@pytest.mark.parametrize(
    ("prepare", "reason"),
    [
        (lambda made: made.host.missing.append("net.ipv4.ip_forward is 0"), "ip_forward is 0"),
        (lambda made: made.ec2.errors.update(may_attach=["UnauthorizedOperation"]), "UnauthorizedOperation"),
        (lambda made: made.ec2.errors.update(may_detach=["UnauthorizedOperation"]), "UnauthorizedOperation"),
        (lambda made: vars(made.settings).update(mac_address="02:00:00:00:00:02"), "parameter mac_address"),
        (lambda made: vars(made.settings).update(private_ip="10.0.1.101"), "parameter private_ip"),
        (lambda made: setattr(made.ec2, "check", True), "source/destination check"),
        (
            lambda made: setattr(netconfig, "missing_for_start", Mock(side_effect=netconfig.HostError("no netlink"))),
            "no netlink",
        ),
    ],
)
def test_validate_all_level_10_reports_the_problem(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch, prepare: Callable[[Bench], None], reason: str
) -> None:
    monkeypatch.setattr(denials, "time", VirtualClock())
    made = bench(PEER)
    prepare(made)
    with pytest.raises(ocf.Failure, match=reason):
        validate.validate(made.call("validate-all"), made.tools)


def test_validate_all_tries_the_new_attachment_if_a_move_has_ended_the_old_one(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch
) -> None:
    made, tried = bench(PEER), []

    def may_detach(attachment_id: str, timeout: float) -> None:
        tried.append(attachment_id)
        made.ec2._hold(ME)
        if attachment_id != f"eni-attach-{ME}":
            raise ApiError("UnauthorizedOperation")

    monkeypatch.setattr(made.ec2, "may_detach", may_detach)
    assert validate.validate(made.call("validate-all"), made.tools) == ocf.OCF_SUCCESS
    assert tried == [f"eni-attach-{PEER}", f"eni-attach-{ME}"]


def test_validate_all_refuses_an_interface_that_would_go_with_its_instance(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.interface = made.ec2.interface._replace(attachment=Attachment("eni-attach-1", PEER, 1, "attached", True))
    with pytest.raises(ocf.Failure, match="would be deleted with the instance"):
        validate.validate(made.call("validate-all"), made.tools)


def test_validate_all_reports_the_source_destination_check_as_a_wrong_setting(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.check = True
    with pytest.raises(ocf.Failure, match="the source/destination check") as failure:
        validate.validate(made.call("validate-all"), made.tools)
    assert failure.value.code == ocf.OCF_ERR_CONFIGURED


def test_the_watcher_dry_runs_the_attach_to_this_node(bench: Callable[..., Bench]) -> None:
    made: Any = bench(PEER)
    assert (eni.dry_run_takeover(made.settings, made.ec2, ME, 5.0), made.ec2.calls) == ([], ["may_attach"])


# EC2 as a witness


@pytest.mark.parametrize(("age", "since"), [(60.0, 940.0), (None, None)])
def test_ec2_provides_the_time_of_the_attachment(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch, age: float | None, since: float | None
) -> None:
    ec2: Any = bench(ME).ec2
    ec2.age = age
    monkeypatch.setattr(eni_witness, "time", VirtualClock())
    assert eni_witness.observe(ec2, ENI, ME).since == since


def test_ec2_is_asked_about_a_holder_that_is_switched_off_too(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch
) -> None:
    """It lists only instances that run unless it is told otherwise, and one that is not listed has an unknown state."""
    made = bench(PEER)
    ec2: Any = made.ec2
    ec2.ask = Mock(return_value=ElementTree.fromstring("<r><instanceState><name>stopped</name></instanceState></r>"))
    connect = Mock(return_value=ec2)
    monkeypatch.setattr(session, "ec2_client", connect)
    monkeypatch.setattr(imds, "find_instance_id", lambda service, timeout: timeout > 0 and ME)
    assert eni_witness.connect(made.settings, ENI)().who == eni_witness.PEER_STOPPED
    asked = {"Action": "DescribeInstanceStatus", "InstanceId.1": PEER, "IncludeAllInstances": "true"}
    ec2.ask.assert_called_once_with(asked, ANY)
    connect.assert_called_once_with("eu-west-1", None, ANY, private_ip="10.0.1.100")
