# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which daemon restarts are deferred during a package upgrade."""

from __future__ import annotations

import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from evernat.health import saved_config
from evernat.lifecycle import policy_rc
from evernat.lifecycle.policy_rc import ALLOWED, FORBIDDEN
from evernat.pacemaker.names import Service
from evernat.state import restarts
from evernat.watcher import decision, heartbeat


class Machine:
    """processes: by their numbers. want: what dpkg is to do with a package."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, folder: Path) -> None:
        self.serves, self.want = True, "install"
        self.processes = {"71": "corosync", "72": "pacemakerd", "73": "conntrackd"}
        monkeypatch.setattr(restarts, "RESTARTS_FILE", str(folder / "restarts"))
        monkeypatch.setattr(policy_rc, "run", self._run)
        monkeypatch.setattr(restarts, "_name_of", lambda process: self.processes.get(process, ""))
        monkeypatch.setattr(saved_config, "settings_here", lambda: iter([("interface", None)] if self.serves else []))
        monkeypatch.setattr(saved_config, "saved_services", lambda: [Service("nat-a"), Service("nat-b")])
        monkeypatch.setattr(heartbeat, "HEARTBEAT_FILE", str(folder / "{}.watch"))

    def watch(self, code: str, age: float = 0.0) -> None:
        """Write the heartbeat of the second egress IP's watcher."""
        Path(heartbeat.HEARTBEAT_FILE.format("barred-nat-b")).write_text(f"{time.monotonic() - age} 1 1 1 {code}\n")

    def _run(self, argv: list[str], seconds: float) -> Any:
        daemon = restarts.DAEMONS.get(argv[-1])
        numbers = [number for number, name in self.processes.items() if name == daemon]
        said = {
            "dpkg-query --show --showformat=${db:Status-Want} corosync": self.want,
            f"systemctl show --property=MainPID --value {argv[-1]}": "".join(numbers[:1]),
        }
        return subprocess.CompletedProcess(argv, 0, said[" ".join(argv)], "")


@pytest.fixture
def machine(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Machine:
    return Machine(monkeypatch, tmp_path)


@pytest.mark.parametrize("unit", ["corosync.service", "corosync", "pacemaker.service", "conntrackd.service"])
def test_the_host_that_serves_is_not_restarted(machine: Machine, unit: str) -> None:
    assert policy_rc.main([unit, "restart"]) == FORBIDDEN
    assert policy_rc.main([unit, "restart"]) == FORBIDDEN
    assert restarts.waiting() == [f"{unit.partition('.')[0]}.service"]


def test_the_standby_is_restarted(machine: Machine) -> None:
    machine.serves = False
    assert policy_rc.main(["corosync.service", "restart"]) == ALLOWED
    assert restarts.waiting() == []


@pytest.mark.parametrize(
    ("code", "age", "answer"),
    [
        (decision.PEER_DOWN, 0, FORBIDDEN),
        (decision.CLAIMED, 0, FORBIDDEN),
        (decision.ELSEWHERE, 0, ALLOWED),
        (decision.PEER_DOWN, 60, ALLOWED),  # the watcher has died since
    ],
)
def test_a_standby_that_is_about_to_take_over_is_not_restarted(
    machine: Machine, code: str, age: float, answer: int
) -> None:
    machine.serves = False
    machine.watch(code, age)
    assert policy_rc.main(["corosync.service", "restart"]) == answer
    assert restarts.waiting() == (["corosync.service"] if answer == FORBIDDEN else [])


def test_a_removal_ends_the_service_although_the_peer_has_failed(machine: Machine) -> None:
    machine.want = "purge"
    machine.watch(decision.PEER_DOWN)
    assert policy_rc.main(["corosync.service", "stop"]) == ALLOWED


@pytest.mark.parametrize(
    "arguments", [["ssh.service", "restart"], ["corosync.service", "start"], ["corosync.service"], []]
)
def test_all_else_is_allowed(machine: Machine, arguments: list[str]) -> None:
    assert policy_rc.main(arguments) == ALLOWED


@pytest.mark.parametrize(("want", "answer"), [("install", FORBIDDEN), ("deinstall", ALLOWED), ("purge", ALLOWED)])
def test_a_package_that_is_removed_ends_its_service(machine: Machine, want: str, answer: int) -> None:
    machine.want = want
    assert policy_rc.main(["corosync.service", "stop"]) == answer


def test_a_service_that_has_restarted_is_no_longer_deferred(
    machine: Machine, capsys: pytest.CaptureFixture[str]
) -> None:
    policy_rc.main(["corosync.service", "restart"])
    policy_rc.main(["conntrackd.service", "restart"])
    machine.processes = {"90": "corosync", "73": "conntrackd"}
    assert "corosync.service is not restarted now" in capsys.readouterr().err
    assert policy_rc.main(["waiting"]) == 0
    assert capsys.readouterr().out == "conntrackd.service\n"
