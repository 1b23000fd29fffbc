# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat measure` in single-AZ restores the floating ENI however the command ends."""

from __future__ import annotations

import json
import signal
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import ANY, Mock

import pytest

from evernat.aws import session
from evernat.cli.measure import command, eni
from evernat.health import collector, troubles
from evernat.health.catalog import Trouble
from evernat.kernel import netconfig
from tests.support.node.fixtures import but
from tests.support.node.recorded import seen
from tests.support.plugins.ec2_model import ATTACH, DETACH, ENI, Fate, Model
from tests.support.virtual_time import VirtualClock

OWN = "i-a"


class Host:
    """It serves. Its link is here from the attach to the detach. interrupt_at: when Ctrl-C is pressed, in seconds."""

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        self.clock, self.model = VirtualClock(), Model(OWN)
        self.began = self.clock.now()
        self.interrupt_at = float("inf")
        self.steps: list[str] = []
        self.prepared: list[Any] = []
        self.troubles: list[Any] = []
        found, client = seen(), self.model.client(self.clock)
        found.settings = but(found.settings, interface_id=ENI, instance_id="")
        patch.setattr(eni, "find_instance_id", lambda metadata, seconds: metadata.own)
        self.settings, self.connect = found.settings, Mock(return_value=client)
        client.may_detach = self.may_detach = Mock(side_effect=lambda *asked: self.steps.append("may detach"))
        client.may_attach = self.may_attach = Mock(side_effect=lambda *asked: self.steps.append("may attach"))
        patch.setattr(command.os, "geteuid", lambda: 0)
        patch.setattr(collector, "take", lambda is_root: [found] if is_root else [])
        patch.setattr(troubles, "find_all", lambda snapshots: self.troubles)
        patch.setattr(session, "ec2_client", self.connect)
        patch.setattr(eni, "Metadata", lambda: SimpleNamespace(own=OWN, item=lambda name, seconds: "t3.small"))
        patch.setattr(command, "run", self.run)
        patch.setattr(netconfig, "prepare", self.prepared.append)
        patch.setattr(netconfig, "configure", lambda config: self.steps.append("configure"))
        patch.setattr(netconfig, "wait_for_link", self.wait_for_link)
        patch.setattr(time, "monotonic", self.clock.now)
        patch.setattr(time, "sleep", self.sleep)

    def run(self, argv: list[str], seconds: float) -> Any:
        self.steps.append(" ".join(argv[4:]))
        return SimpleNamespace(returncode=0)

    def wait_for_link(self, mac: str, deadline: Any) -> Any:
        return self.model.interface.status == "in-use" or None

    def sleep(self, seconds: float) -> None:
        self.clock.sleep(seconds)
        if self.clock.now() - self.began >= self.interrupt_at:
            self.interrupt_at = float("inf")
            raise KeyboardInterrupt

    def writes(self) -> list[str]:
        return [call.action for call in self.model.writes()]


@pytest.fixture
def here(monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(monkeypatch)


def test_without_interrupt_ec2_is_only_asked(here: Host, capsys: Any) -> None:
    assert command.main([]) == 0
    assert (here.steps, here.writes()) == (["may detach", "may attach"], [])
    here.connect.assert_called_once_with(here.settings.region, None, ANY, private_ip=here.settings.private_ip)
    here.may_detach.assert_called_once_with("eni-attach-1", ANY)
    here.may_attach.assert_called_once_with(ENI, OWN, 1, ANY)
    told = capsys.readouterr().out
    assert "detach and attach the floating ENI.\nWith --interrupt, the clients lose NAT 10 times" in told
    assert told.endswith("Established connections survive.\n")


def test_an_endpoint_and_an_instance_id_that_are_set_are_taken(here: Host) -> None:
    made = eni.Measurement("", but(here.settings, endpoint="https://ec2.example", instance_id="i-set"))
    assert (made.instance_id, here.connect.call_args.args[1]) == ("i-set", "https://ec2.example")


def test_the_resource_is_unmanaged_while_ec2_is_timed(here: Host, tmp_path: Path) -> None:
    assert command.main(["--interrupt", "--runs", "2", "--out", str(tmp_path / "out")]) == 0
    assert here.steps[2:] == ["maintenance-mode --update true", *["configure"] * 3, "maintenance-mode --delete"]
    polite = {"attachment_id": "eni-attach-1", "force": False}
    assert [call.arguments for call in here.model.writes()[:2]] == [polite, {"instance_id": OWN, "device_index": 1}]
    runs = json.loads((tmp_path / "out").read_text())["runs"]
    assert [[run[step] for step in ("call", "detach", "attach")] for run in runs] == [
        pytest.approx([0.1, 2.5, 2.0], abs=0.15)
    ] * 2
    assert all(0 <= run["link"] < 3 for run in runs)


@pytest.mark.parametrize("age", [0.0, 1.0], ids=["EC2 tells at once", "its answers are old"])
@pytest.mark.parametrize("seconds", [0.5, 2.0, 4.0, 6.0], ids=["detach begun", "detaching", "attaching", "pause"])
def test_after_ctrl_c_the_interface_is_back(here: Host, capsys: Any, seconds: float, age: float) -> None:
    """An interface that is being detached still shows its attachment."""
    here.interrupt_at, here.model.fate = seconds, lambda caller, action: Fate(age=age)
    assert command.main(["--interrupt"]) == 1
    assert "everything was restored" in capsys.readouterr().err
    assert here.writes() == [DETACH, ATTACH]
    assert here.steps[-2:] == ["configure", "maintenance-mode --delete"]
    assert here.prepared


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_after_a_signal_the_resource_is_managed_again(here: Host, monkeypatch: pytest.MonkeyPatch, number: int) -> None:
    """Also if it comes while Pacemaker is told, and once more while all is put back."""
    told: list[str] = []

    def tell(*change: str) -> None:
        signal.raise_signal(number)
        told.append(change[0])

    signal.signal(number, lambda *given: pytest.fail("the signal would have ended the command"))
    monkeypatch.setattr(command, "_set_maintenance", tell)
    assert (command.main(["--interrupt"]), told) == (1, ["--delete"])


def test_a_hangup_that_comes_twice_interrupts_once() -> None:
    signal.signal(signal.SIGHUP, command._interrupt)
    with pytest.raises(KeyboardInterrupt):
        signal.raise_signal(signal.SIGHUP)
    assert signal.getsignal(signal.SIGHUP) == signal.SIG_IGN


def test_under_nohup_it_goes_on_after_a_hangup(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    monkeypatch.setattr(command, "_set_maintenance", lambda *change: signal.raise_signal(signal.SIGHUP))
    assert command.main(["--interrupt", "--runs", "1"]) == 0


def test_nothing_is_done_to_a_pair_with_troubles_or_to_anothers_interface(here: Host, capsys: Any) -> None:
    here.troubles = [Trouble("host-lost", "nat-b", "nat-b is lost")]
    assert command.main(["--interrupt"]) == 1
    here.troubles = []
    here.model.set(0.0, attachment=here.model.interface.attachment._replace(instance_id="i-b"))
    assert command.main(["--interrupt"]) == 1
    assert capsys.readouterr().err.splitlines() == [
        "evernat measure: the cluster has problems: nat-b is lost",
        "evernat measure: EC2 does not show the floating ENI on this node",
    ]
    assert here.steps == []


def test_an_interface_that_no_host_has_is_not_measured(here: Host, capsys: Any) -> None:
    here.model.set(0.0, status="available", attachment=None)
    assert (command.main(["--interrupt"]), here.steps) == (1, [])
    assert "EC2 does not show the floating ENI on this node" in capsys.readouterr().err


@pytest.mark.parametrize("action", [DETACH, ATTACH])
def test_the_interface_comes_back_after_a_write_whose_answer_was_lost(here: Host, action: str) -> None:
    """EC2 is still at it when the call has timed out."""
    here.model.attach_delay = here.model.detach_delay = 15.0
    here.model.fate = lambda caller, asked: Fate(lost=asked == action)
    assert (command.main(["--interrupt"]), here.writes()) == (1, [DETACH, ATTACH])
    assert here.steps[-2:] == ["configure", "maintenance-mode --delete"]


def test_an_eni_detached_between_two_runs_is_reattached_at_once(here: Host, capsys: Any) -> None:
    here.model.later(here.began + 6.0, lambda: here.model.set(here.began + 6.0, status="available", attachment=None))
    assert command.main(["--interrupt"]) == 1
    assert "something else has detached the floating ENI" in capsys.readouterr().err
    assert here.writes() == [DETACH, ATTACH, ATTACH]
    assert here.clock.now() - here.began < 10


@pytest.mark.parametrize("out", ["missing/out.json", "."])
def test_no_client_loses_nat_for_a_file_that_has_no_place(here: Host, capsys: Any, tmp_path: Path, out: str) -> None:
    assert (command.main(["--interrupt", "--out", str(tmp_path / out)]), here.steps) == (1, [])
    assert "name a file in an existing directory" in capsys.readouterr().err


def test_with_a_full_disk_the_times_are_on_the_screen(here: Host, capsys: Any) -> None:
    assert command.main(["--interrupt", "--runs", "1", "--out", "/dev/full"]) == 1
    told = capsys.readouterr()
    assert told.out.startswith("t3.small in ")
    assert told.err.endswith("/dev/full could not be written: No space left on device\n")


def test_without_out_the_times_are_on_the_screen_alone(here: Host, capsys: Any) -> None:
    assert command.main(["--interrupt", "--runs", "1"]) == 0
    told = capsys.readouterr()
    assert told.out.startswith("t3.small in ")
    assert told.err.startswith("run 1 of 1: ")


@pytest.mark.parametrize(
    ("owner", "name", "stand_in", "told"),
    [
        (command.os, "geteuid", lambda: 1000, "this needs root"),
        (command, "run", lambda *asked: SimpleNamespace(returncode=1, stderr="no"), "mode could not be changed: no"),
    ],
)
def test_nothing_is_detached_unless_the_resource_is_unmanaged(
    here: Host, capsys: Any, monkeypatch: pytest.MonkeyPatch, owner: Any, name: str, stand_in: Any, told: str
) -> None:
    monkeypatch.setattr(owner, name, stand_in)
    assert (command.main(["--interrupt"]), here.writes()) == (1, [])
    assert told in capsys.readouterr().err


def test_a_link_that_does_not_come_ends_it(here: Host, capsys: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(netconfig, "wait_for_link", lambda mac, deadline: None)
    assert command.main(["--interrupt"]) == 1
    assert "link did not reappear" in capsys.readouterr().err
    assert here.steps[2:] == ["maintenance-mode --update true", "maintenance-mode --delete"]


def test_a_run_whose_link_comes_too_late_has_no_times(here: Host, capsys: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(netconfig, "wait_for_link", Mock(side_effect=[None, "link"]))
    assert command.main(["--interrupt", "--runs", "1"]) == 1
    assert "link did not appear within 120 s" in capsys.readouterr().err


def test_a_link_that_comes_after_ec2s_answer_is_waited_for(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    thread = Mock(side_effect=lambda target, daemon: Mock(join=lambda seconds: target()))
    monkeypatch.setattr(eni, "threading", Mock(Thread=thread))
    assert command.main(["--interrupt", "--runs", "1"]) == 0
    assert thread.call_args.kwargs["daemon"]  # after Ctrl-C it is not


def test_ec2_is_not_asked_without_a_pause(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "sleep", Mock(side_effect=here.sleep))
    assert command.main(["--interrupt", "--runs", "1"]) == 0
    time.sleep.assert_any_call(eni.POLL_INTERVAL)


def test_a_detach_that_does_not_end_is_left_to_pacemaker(here: Host, capsys: Any) -> None:
    here.model.stuck, here.interrupt_at = True, 600.0
    assert command.main(["--interrupt"]) == 1
    assert "still detaching after 120 s" in capsys.readouterr().err
    assert here.steps[-1] == "maintenance-mode --delete"
    assert here.clock.now() - here.began < 300
