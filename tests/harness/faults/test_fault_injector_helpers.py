# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test injector logic that needs no host: daemon growth checks, documented commands, and reverting changes."""

from __future__ import annotations

import os
from types import SimpleNamespace
from typing import Any

import pytest

from lab import ROOT
from tests.faults.injectors import REGISTRY, daemons, fits, operator, playbooks
from tests.faults.injectors.daemons import Usage, growth
from tests.faults.scene import Scene
from tests.support.fault_histories import A, B

MIB = 1 << 20


class PretendedPair:
    """Writes down the commands that it was to run; answers each with its last word."""

    def __init__(self) -> None:
        self.commands: list[str] = []
        self.lab = SimpleNamespace(interface=lambda: SimpleNamespace(mac="02:00:00:00:00:01"))

    def run(self, instance: str, *argv: str, timeout: float = 60, check: bool = True) -> str:
        self.commands.append(f"{instance}: {' '.join(argv)}")
        if argv[:2] == ("ip", "-oneline"):
            return "2: ens5@if3: <UP> link/ether 02:00:00:00:00:09\n3: ens6@if4: <UP> link/ether 02:00:00:00:00:01\n"
        return f"{argv[-1]}\n"


@pytest.fixture
def pair() -> PretendedPair:
    return PretendedPair()


@pytest.fixture
def scene(pair: PretendedPair) -> Scene:
    acting: Any = pair
    return Scene(acting, A, B)


# --- the daemons' memory and files ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("after", "words"),
    [
        (Usage(7, 22 * MIB, 18), []),
        (Usage(7, 22 * MIB + 1, 10), ["it has 23068673 bytes of memory, and had 20971520"]),
        (Usage(7, 10 * MIB, 19), ["it has 19 open files, and had 10"]),
        (Usage(8, 20 * MIB, 10), ["it is process 8, and was 7"]),
    ],
)
def test_a_daemon_that_grows_is_reported(after: Usage, words: list[str]) -> None:
    assert list(growth(Usage(7, 20 * MIB, 10), after)) == words


def test_a_processs_resources_are_read_from_the_kernel() -> None:
    own = daemons.usage(os.getpid())
    assert own.memory > MIB
    assert own.files > 2


# --- what is told to users ------------------------------------------------------------------------------------------


def test_the_override_is_the_documented_one() -> None:
    assert f"\n$ sudo {operator.OVERRIDE}\n" in (ROOT / "docs" / "reference" / "problems.md").read_text()


def test_a_newer_library_differs_in_its_version_alone() -> None:
    library = (ROOT / playbooks.LIBRARY).read_text()
    version = playbooks.version_of(library)
    newer = playbooks.newer(library, 7)
    assert playbooks.version_of(newer) == f"{version}+7"
    assert playbooks.version_of(playbooks.newer(newer, 8)) == f"{version}+8"
    assert newer.replace(f"{version}+7", version) == library


# --- put back -------------------------------------------------------------------------------------------------------


def test_a_parameter_is_put_back(scene: Scene, pair: PretendedPair) -> None:
    options = {"resource": "nat", "name": "holddown", "value": "12"}
    with REGISTRY["parameter"].on(scene, None, options):
        assert pair.commands[-1].endswith("--set-parameter holddown --parameter-value 12")
    # What it was before is what the query printed.
    assert pair.commands[-1].endswith("--set-parameter holddown --parameter-value holddown")


def test_a_host_gets_its_own_key_back_also_if_the_case_breaks_off(scene: Scene, pair: PretendedPair) -> None:
    def break_off() -> None:
        with REGISTRY["wrong_key"].on(scene, "standby", {}):
            assert not any(operator.OWN_KEY in command for command in pair.commands)
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        break_off()
    assert any(operator.OWN_KEY in command for command in pair.commands)
    restarted = [command.partition("systemctl ")[2] for command in pair.commands if "systemctl" in command]
    assert restarted == ["stop pacemaker", "restart corosync", "start pacemaker"] * 2


def test_networkd_is_configured_for_the_floating_link_and_restarted(scene: Scene, pair: PretendedPair) -> None:
    with REGISTRY["networkd"].on(scene, "holder", {}):
        pass
    assert pair.commands[-2:] == [f"{A}: networkctl reconfigure ens6", f"{A}: systemctl restart systemd-networkd"]


@pytest.mark.parametrize(
    ("name", "option", "good", "bad"),
    [
        ("agent_halted", "task", ["start", "stop"], ["monitor", 1]),
        ("agent_killed", "task", ["start", "stop", "monitor"], ["reload", None]),
        ("agent_halted", "seconds", [1, 0.5], ["1", True]),
        ("state_disk", "trouble", ["full", "read-only", "frozen"], ["slow", True]),
        ("parameter", "resource", ["nat", "watch"], ["fence", None]),
        ("parameter", "value", ["12"], [12]),
    ],
)
def test_options_have_types(name: str, option: str, good: list[Any], bad: list[Any]) -> None:
    hint = REGISTRY[name].options[option]
    assert [fits(value, hint) for value in (*good, *bad)] == [True] * len(good) + [False] * len(bad)
