# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the TCP reachability probe, which must never wait for DNS."""

from __future__ import annotations

import socket
import threading
import time
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.aws import resolver
from evernat.watcher.tcp_probe import REACHABLE_SECONDS, TcpProbe


def way_to(port: int) -> tuple[TcpProbe, list[float]]:
    now = [100.0]
    way = TcpProbe("127.0.0.1", port, lambda: now[0])
    way.refresh()
    until = time.monotonic() + 30
    while not way._addresses and time.monotonic() < until:
        time.sleep(0.01)
    return way, now


def test_the_way_is_open_while_something_listens(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("evernat.watcher.tcp_probe.CONNECT_SECONDS", 60.0)  # a busy machine can pause the test
    with socket.create_server(("127.0.0.1", 0)) as listener:
        way, now = way_to(listener.getsockname()[1])
        assert way.is_reachable()
    assert way.is_reachable()  # what is known holds for a while
    now[0] += REACHABLE_SECONDS - 0.1
    assert way.is_reachable()
    now[0] += 0.2
    assert not way.is_reachable()


def test_a_name_service_that_hangs_does_not_hold_up_the_watcher(monkeypatch: pytest.MonkeyPatch) -> None:
    calls, has_begun = [], threading.Event()

    def hang(*arguments: Any, **more: Any) -> list[Any]:
        calls.append(arguments)
        has_begun.set()
        time.sleep(30)
        return []

    monkeypatch.setattr(socket, "getaddrinfo", hang)
    now = [100.0]
    way = TcpProbe("ec2.example", 443, lambda: now[0])
    began = time.monotonic()
    for _unused in range(20):
        way.refresh()
        assert not way.is_reachable()
        now[0] += 10.0
    assert time.monotonic() - began < 10
    assert has_begun.wait(60)
    assert len(calls) == 1


def test_the_last_good_address_serves_until_the_name_service_answers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("evernat.watcher.tcp_probe.CONNECT_SECONDS", 60.0)
    resolver.cache_address("ec2.example", "127.0.0.1")
    moved = [(socket.AF_INET, (f"127.0.0.{number}", 443)) for number in (2, 3, 4)]
    connect, now = Mock(side_effect=OSError("refused")), [100.0]
    monkeypatch.setattr(socket, "getaddrinfo", Mock(side_effect=[socket.gaierror(), moved]))
    monkeypatch.setattr(socket, "create_connection", connect)
    way = TcpProbe("ec2.example", 443, lambda: now[0])
    for now[0] in (100.0, 101.0, 106.0):
        way.refresh()
        way._thread.join()
        assert not way.is_reachable()
    assert sorted(each.args[0] for each in connect.call_args_list) == [
        (f"127.0.0.{n}", 443) for n in (1, 1, 1, 2, 3, 4)
    ]


@pytest.mark.parametrize(("found", "times"), [(socket.gaierror(), 2), ([(socket.AF_INET, ("127.0.0.1", 443))], 1)])
def test_only_a_name_without_an_address_is_resolved_again_soon(
    monkeypatch: pytest.MonkeyPatch, found: Any, times: int
) -> None:
    resolve, now = Mock(side_effect=[found] * 3), [100.0]
    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    way = TcpProbe("ec2.example", 443, lambda: now[0])
    for now[0] in (100.0, 104.0, 106.0):
        way.refresh()
        way._thread.join()
    assert resolve.call_count == times
