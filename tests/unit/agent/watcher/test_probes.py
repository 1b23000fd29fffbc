# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the watcher's probes of the service address and of the other nodes."""

from __future__ import annotations

import time
from types import SimpleNamespace
from typing import Any, ClassVar
from unittest.mock import Mock

import pytest

from evernat.kernel import icmp, netconfig
from evernat.watcher import probes as watcher_probes
from evernat.watcher.agent import AGENT
from evernat.watcher.modes import eni
from evernat.watcher.probes import Probes, pause


class FakeEcho:
    """In the place of icmp.Echo: which targets answer, and to which nothing can be sent."""

    answering: ClassVar[set[str]] = set()
    unreachable: ClassVar[set[str]] = set()
    made: ClassVar[list[str]] = []

    def __init__(self, source: Any, target: str) -> None:
        self.target, self.is_sent = target, False
        self.made.append(target)

    def send(self) -> None:
        if self.target in self.unreachable:
            raise OSError(113, "No route to host")
        self.is_sent = True

    def answered(self, seconds: float) -> bool:
        assert 0 <= seconds <= 1
        return self.drain()

    def drain(self) -> bool:
        """An answer is read once."""
        is_sent, self.is_sent = self.is_sent, False
        return is_sent and self.target in self.answering

    def close(self) -> None:
        pass


@pytest.fixture
def probes(monkeypatch: pytest.MonkeyPatch) -> Probes:
    primary = type("Primary", (), {"ip": "10.0.1.12", "link": "ens5"})()
    monkeypatch.setattr(netconfig, "read_primary", {"02:00:00:00:00:01": primary}.get)
    monkeypatch.setattr(icmp, "Echo", FakeEcho)
    monkeypatch.setattr(FakeEcho, "answering", set())
    monkeypatch.setattr(FakeEcho, "unreachable", set())
    monkeypatch.setattr(FakeEcho, "made", [])
    settings: Any = SimpleNamespace(
        peer_ip=None, mac_address="02:00:00:00:00:01", private_ip="10.0.1.100", ip_elsewhere="10.0.1.100"
    )
    return Probes(settings, ["10.0.1.11", "10.0.1.12"])


def test_a_host_does_not_probe_itself(probes: Probes) -> None:
    probes.ask(time.monotonic())
    probes.ask(time.monotonic())
    assert FakeEcho.made == ["10.0.1.100", "10.0.1.11"]


@pytest.mark.parametrize(
    ("answering", "unreachable", "seen"),
    [
        ({"10.0.1.100", "10.0.1.11"}, set(), (True, True)),
        ({"10.0.1.11"}, set(), (False, True)),
        (set(), set(), (False, False)),
        ({"10.0.1.100"}, {"10.0.1.11"}, (True, False)),  # a host that is unreachable must not hide the ENI's answer
        (set(), {"10.0.1.100", "10.0.1.11"}, (False, False)),
    ],
)
def test_the_results_of_the_probes(
    probes: Probes, answering: set[str], unreachable: set[str], seen: tuple[bool, bool]
) -> None:
    FakeEcho.answering, FakeEcho.unreachable = answering, unreachable
    assert probes.ask(time.monotonic()) == seen


def test_after_an_error_the_primary_link_is_looked_up_again(probes: Probes) -> None:
    FakeEcho.unreachable = {"10.0.1.100"}
    probes.ask(time.monotonic())
    FakeEcho.answering, FakeEcho.unreachable = {"10.0.1.100"}, set()
    assert probes.ask(time.monotonic()) == (True, False)
    assert FakeEcho.made == ["10.0.1.100", "10.0.1.11"] * 2


def test_one_of_several_other_hosts_is_enough(probes: Probes) -> None:
    probes._hosts, FakeEcho.answering = ["10.0.1.11", "10.0.1.13"], {"10.0.1.13"}
    assert probes.ask(time.monotonic()) == (False, True)


def test_a_node_without_a_primary_link_gets_no_replies(probes: Probes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(netconfig, "read_primary", lambda mac: None)
    assert probes.ask(time.monotonic()) == (False, False)


def test_after_an_error_the_kernel_is_asked_by_a_new_socket(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watcher_probes, "Netlink", Mock())
    monkeypatch.setattr(eni, "is_here", Mock(side_effect=[False, OSError(), True]))
    probes = Probes(Mock(peer_ip=None))
    assert [probes.is_here() for _unused in range(3)] == [False, None, True]
    assert watcher_probes.Netlink.call_count == 2


@pytest.mark.parametrize(("more", "probed"), [({}, "10.0.1.100"), ({"OCF_RESKEY_peer_ip": "10.0.3.100"}, "10.0.3.100")])
def test_a_service_in_another_zone_answers_on_another_address(
    environ: dict[str, str], more: dict[str, str], probed: str
) -> None:
    given = {**environ, "OCF_RESKEY_elastic_ip": "eipalloc-0123456789abcdef0", **more}
    assert AGENT.settings_of(given).ip_elsewhere == probed


def test_a_round_takes_its_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watcher_probes, "time", Mock(monotonic=lambda: 100.0))
    pause(99.0)
    pause(100.5)
    watcher_probes.time.sleep.assert_called_once_with(0.5)


def test_the_primary_link_is_looked_up_now_and_then_and_the_old_sockets_are_closed(
    probes: Probes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watcher_probes, "time", Mock(monotonic=lambda: now))
    monkeypatch.setattr(FakeEcho, "close", Mock())
    for now in (100.0, 104.0, 106.0):
        probes.ask(now)
    assert (len(FakeEcho.made), FakeEcho.close.call_count) == (4, 2)
    monkeypatch.setattr(netconfig, "read_primary", lambda mac: None)
    now = 112.0
    assert probes.ask(now) == (False, False), "it has lost its address"


def test_an_answer_that_comes_after_the_wait_counts(probes: Probes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(FakeEcho, "answered", lambda self, seconds: False)
    FakeEcho.answering = {"10.0.1.100"}
    assert probes.ask(time.monotonic()) == (True, False)
