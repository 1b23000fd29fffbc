# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a stop succeeds only if the kernel confirms that the service is down."""

from __future__ import annotations

import errno
from typing import Any

import pytest

from evernat.kernel import netconfig
from evernat.kernel.netlink import Address, Link
from evernat.pacemaker import ocf
from evernat.resources import stop
from evernat.state import failed_starts
from evernat.util import lock
from evernat.util.deadline import Deadline
from tests.support.node.fixtures import Recorder, but
from tests.support.virtual_time import VirtualClock


class Kernel:
    """Has the interface in service. ignores: the changes that it takes, and does not make."""

    def __init__(self, settings: Any) -> None:
        self.link = Link(3, "ens6", settings.mac_address, up=True, carrier=True)
        self.held = [Address(2, "10.0.1.4", 24), Address(3, settings.private_ip, 32)]
        self.ignores = ""
        self.reads = 100  # until it refuses them

    def __enter__(self) -> Kernel:
        return self

    def __exit__(self, *exc: object) -> None:
        pass

    def links(self) -> list[Link]:
        self.reads -= 1
        if self.reads < 0:
            raise OSError(errno.ENOMEM, "Cannot allocate memory")
        return [self.link]

    def addresses(self) -> list[Address]:
        return list(self.held)

    def set_link(self, index: int, up: bool) -> None:
        self.link.up = up or self.ignores == "link"

    def delete_address(self, address: Address) -> None:
        if self.ignores != "address":
            self.held.remove(address)


@pytest.fixture
def kernel(settings: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Any) -> Kernel:
    made = Kernel(settings)
    monkeypatch.setattr(netconfig, "Netlink", lambda: made)
    monkeypatch.setattr(failed_starts, "COUNT_FILE", str(tmp_path / "{}.starts"))
    return made


def call(settings: Any, log: Any) -> ocf.Call:
    return ocf.Call("stop", {}, settings, Deadline(5.0), log)


def test_link_and_address_go_between_what_the_service_does(kernel: Kernel, settings: Any, log: Recorder) -> None:
    seen = []

    def note(has_served: bool) -> None:
        seen.append((has_served, kernel.link.up, lock.is_locked(settings.service_id)))

    assert stop.stop(call(settings, log), after=note, before=note) == ocf.OCF_SUCCESS
    assert seen == [(True, True, True), (True, False, True)]
    assert [address.ip for address in kernel.held] == ["10.0.1.4"]
    assert [level for level, _fields in log.lines] == ["notice"]
    assert (log.last()["action"], log.last()["rc"], lock.last_action(settings.service_id)) == ("stop", 0, "stop")


def test_a_start_that_hangs_holds_a_stop_up_for_seconds_only(
    kernel: Kernel, settings: Any, log: Recorder, monkeypatch: pytest.MonkeyPatch
) -> None:
    clock = VirtualClock()
    monkeypatch.setattr(lock, "time", clock)
    stopping = ocf.Call("stop", {}, settings, Deadline(60.0, clock.now), log)  # type: ignore[arg-type]
    with lock.Lock(settings.service_id, Deadline(0.0)):
        assert stop.stop(stopping, lambda has_served: None) == ocf.OCF_SUCCESS
    assert not kernel.link.up
    assert "no lock" in dict(log.lines)["warning"]["reason"]
    assert (log.last()["eni"], log.last()["seconds"]) == (settings.service_id, pytest.approx(5.0, abs=0.1))


def test_after_a_start_that_failed_this_host_has_not_served(kernel: Kernel, settings: Any, log: Recorder) -> None:
    failed_starts.record_start(settings.service_id)
    told: list[bool] = []
    stop.stop(call(settings, log), told.append)
    assert told == [False]


@pytest.mark.parametrize("left", ["link", "address"])
def test_leftover_state_fails_the_stop(kernel: Kernel, settings: Any, log: Recorder, left: str) -> None:
    kernel.ignores = left
    with pytest.raises(ocf.Failure, match="or its link is still up") as caught:
        stop.stop(call(settings, log), after=lambda has_served: pytest.fail("AWS is told nothing"))
    assert caught.value.code == ocf.OCF_ERR_GENERIC


@pytest.mark.parametrize("reads", [0, 1], ids=["before", "afterwards"])
def test_an_unreadable_kernel_fails_the_stop(kernel: Kernel, settings: Any, log: Recorder, reads: int) -> None:
    kernel.reads = reads
    with pytest.raises(ocf.Failure, match="Cannot allocate memory"):
        stop.stop_locally(call(settings, log))


@pytest.mark.parametrize("lacking", ["mac_address", "private_ip"])
def test_one_good_parameter_is_enough(kernel: Kernel, settings: Any, log: Recorder, lacking: str) -> None:
    stop.stop_locally(call(but(settings, **{lacking: None}), log))
    assert [address.ip for address in kernel.held] == ["10.0.1.4"]


def test_without_any_nothing_was_started(kernel: Kernel, settings: Any, log: Recorder) -> None:
    kernel.reads = 0
    stop.stop_locally(call(but(settings, mac_address=None, private_ip=None), log))
    assert kernel.link.up
