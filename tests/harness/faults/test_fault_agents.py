# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a fault hits an agent action at the intended point and no earlier. A real process simulates the action."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from lab.aws.calls import Call
from lab.aws.hooks import Hooks
from lab.hosts.wait import wait_until
from lab.lab import LabError
from tests.faults.injectors import REGISTRY
from tests.faults.injectors.agents import actions
from tests.faults.scene import Scene
from tests.support.fault_histories import A, B

ENI = "eni-1"
LIBRARY = "/usr/lib/ocf/lib/evernat-0123456789ab"
PATIENCE = 60.0  # seconds for a signal to take effect
READ = "DescribeNetworkInterfaces"


class PretendedLab:
    """The interface is attached to A at first; each host runs what `commands` has."""

    def __init__(self) -> None:
        self.taps: list[Hooks] = []
        self.commands: dict[str, dict[int, list[str]]] = {A: {}, B: {}}
        self.hosts = {host: SimpleNamespace(resource_actions=self.commands[host].copy) for host in (A, B)}
        self.attachment: str | None = A
        self.ec2 = SimpleNamespace()

    def interface(self) -> SimpleNamespace:
        return SimpleNamespace(id=ENI, attachment=self.attachment)

    def run(self, host: str, task: str, pid: int) -> None:
        self.commands[host][pid] = ["/usr/bin/python3", "-I", "-S", LIBRARY, "eni", task]

    def answer(self, host: str, action: str = READ) -> None:
        """EC2 has carried out a call."""
        for tap in self.taps:
            tap.call_ended(Call(0.0, 0.0, "", host, "ec2", action, {}, "ok", 0.0))


@pytest.fixture
def lab() -> PretendedLab:
    return PretendedLab()


@pytest.fixture
def scene(lab: PretendedLab) -> Scene:
    pair: Any = SimpleNamespace(lab=lab)
    return Scene(pair, A, B)


@pytest.fixture
def agent() -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(["sleep", "600"]) as process:
        yield process
        process.kill()


def state(process: subprocess.Popen[bytes]) -> str:
    return Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()[0]


def test_an_action_is_distinguished_from_its_parent_and_from_other_actions() -> None:
    commands = {
        1: ["/sbin/init"],
        2: ["/bin/sh", "/usr/lib/ocf/resource.d/evernat/eni", "start"],
        3: ["/usr/bin/python3", "-I", "-S", LIBRARY, "eni", "start"],
        4: ["/usr/bin/python3", "-I", "-S", LIBRARY, "watch", "start"],
        5: ["/usr/bin/python3", "-I", "-S", LIBRARY, "eni", "monitor"],
    }
    assert actions(commands, "start") == [3]
    assert actions(commands, "monitor") == [5]
    assert actions(commands, "stop") == []


def test_a_start_is_halted_at_the_response_that_shows_the_eni_as_free(
    scene: Scene, lab: PretendedLab, agent: subprocess.Popen[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    timer = Mock()
    monkeypatch.setattr("threading.Timer", timer)
    lab.run(B, "start", agent.pid)
    with REGISTRY["agent_halted"].on(scene, "standby", {"task": "start", "seconds": 0.3}):
        lab.answer(B)
        lab.attachment = None
        lab.answer(A)
        lab.answer(B, "DetachNetworkInterface")
        assert state(agent) != "T"
        lab.answer(B)
        wait_until("it stands still", lambda: state(agent) == "T", PATIENCE, lambda: state(agent))
        seconds, resume, arguments = timer.call_args.args
        resume(*arguments)
    assert (seconds, [call[0] for call in timer.return_value.method_calls]) == (0.3, ["start", "join"])
    wait_until("it goes on", lambda: state(agent) != "T", PATIENCE, lambda: state(agent))
    assert lab.taps == []


def test_a_start_is_overtaken(scene: Scene, lab: PretendedLab, agent: subprocess.Popen[bytes]) -> None:
    """When it goes on, somebody has attached the interface to the other host."""
    lab.run(B, "start", agent.pid)
    lab.attachment = None

    def attach(**request: Any) -> None:
        assert (request["InstanceId"], request["NetworkInterfaceId"]) == (A, ENI)
        wait_until("it stands still", lambda: state(agent) == "T", PATIENCE, lambda: state(agent))
        lab.attachment = A

    lab.ec2 = SimpleNamespace(attach_network_interface=attach)
    with REGISTRY["agent_overtaken"].on(scene, "standby", {}):
        lab.answer(B)
    wait_until("it goes on", lambda: state(agent) != "T", PATIENCE, lambda: state(agent))
    assert lab.attachment == A


def test_the_reason_why_a_start_could_not_be_overtaken_is_reported(
    scene: Scene, lab: PretendedLab, agent: subprocess.Popen[bytes]
) -> None:
    lab.run(B, "start", agent.pid)
    lab.attachment = None

    def refuse(**request: Any) -> None:
        raise ValueError("it is in use")

    def play() -> None:
        with REGISTRY["agent_overtaken"].on(scene, "standby", {}):
            lab.answer(B)

    lab.ec2 = SimpleNamespace(attach_network_interface=refuse)
    with pytest.raises(LabError, match="could not be struck: it is in use"):
        play()
    wait_until("it goes on", lambda: state(agent) != "T", PATIENCE, lambda: state(agent))


def test_a_stop_is_killed_as_its_own_attachment_ends(
    scene: Scene, lab: PretendedLab, agent: subprocess.Popen[bytes]
) -> None:
    lab.run(A, "stop", agent.pid)
    with REGISTRY["agent_killed"].on(scene, "holder", {"task": "stop"}):
        lab.answer(B, "DetachNetworkInterface")
        lab.answer(A)
        assert agent.poll() is None
        lab.answer(A, "DetachNetworkInterface")
        assert agent.wait(PATIENCE) == -9


def test_only_the_first_action_is_struck(scene: Scene, lab: PretendedLab, agent: subprocess.Popen[bytes]) -> None:
    lab.attachment = None
    with subprocess.Popen(["sleep", "60"]) as second, REGISTRY["agent_killed"].on(scene, "standby", {"task": "start"}):
        lab.run(B, "start", agent.pid)
        lab.answer(B)
        lab.commands[B].clear()
        lab.run(B, "start", second.pid)
        lab.answer(B)
        assert second.poll() is None
        second.kill()
    assert agent.wait(PATIENCE) == -9


def test_a_monitor_is_killed_when_it_is_seen(scene: Scene, lab: PretendedLab, agent: subprocess.Popen[bytes]) -> None:
    lab.run(A, "monitor", agent.pid)
    with REGISTRY["agent_killed"].on(scene, "holder", {"task": "monitor"}):
        assert agent.wait(PATIENCE) == -9


@pytest.mark.parametrize("name", ["agent_halted", "agent_killed"])
def test_a_case_in_which_nothing_was_struck_is_not_played(
    scene: Scene, lab: PretendedLab, agent: subprocess.Popen[bytes], name: str
) -> None:
    """Neither an action that did not come to its moment, nor one that had ended by then."""
    agent.kill()
    agent.wait(PATIENCE)
    lab.run(B, "start", agent.pid)
    options = {"task": "start", "seconds": 1.0} if name == "agent_halted" else {"task": "start"}

    def play() -> None:
        with REGISTRY[name].on(scene, "standby", options):
            lab.answer(B)
            lab.attachment = None
            lab.answer(B)

    with pytest.raises(LabError, match="the start of the agent on i-b could not be struck: none came to its moment"):
        play()
    assert lab.taps == []
