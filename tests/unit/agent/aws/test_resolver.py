# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test connections to servers with dead addresses, and the fallback to cached addresses when DNS fails or hangs."""

from __future__ import annotations

import os
import socket
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.aws import resolver
from evernat.aws.http_client import HttpClient
from evernat.state import directory
from evernat.watcher.tcp_probe import TcpProbe

NAME = "ec2.eu-west-1.amazonaws.com"
GOOD, SYNTHESIZED, DEAD = "192.0.2.9", "64:ff9b::c000:209", [f"192.0.2.{number}" for number in range(1, 5)]


@pytest.fixture
def port() -> Iterator[int]:
    """Of a server on 127.0.0.1 that takes connections."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield listener.getsockname()[1]


def away(*arguments: Any, **more: Any) -> Any:
    raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution")


def silent(*arguments: Any, **more: Any) -> Any:
    time.sleep(30)
    return []


REAL = socket.getaddrinfo


def for_the_name(resolve: Any) -> Any:
    """create_connection asks for an address itself, and gets its answer."""
    return lambda name, *more, **named: (resolve if name == NAME else REAL)(name, *more, **named)


@pytest.mark.parametrize("resolve", [away, silent])
def test_the_last_good_address_is_taken(monkeypatch: pytest.MonkeyPatch, port: int, resolve: Any) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", for_the_name(resolve))
    resolver.cache_address(NAME, "127.0.0.1")
    began = time.monotonic()
    with resolver.connect(NAME, port, 10.0) as connection:
        assert connection.getpeername() == ("127.0.0.1", port)
    assert time.monotonic() - began < 5


def test_without_a_cached_address_the_dns_error_is_reported(monkeypatch: pytest.MonkeyPatch, port: int) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", away)
    with pytest.raises(OSError, match="Temporary failure in name resolution"):
        resolver.connect(NAME, port, 60.0)


def test_an_invalid_name_is_reported_as_such(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", Mock(side_effect=UnicodeError("label empty or too long")))
    with pytest.raises(UnicodeError):
        resolver.connect("ec2..test", 443, 60.0)
    socket.getaddrinfo.assert_called_once_with("ec2..test", 443, type=socket.SOCK_STREAM)  # each address once


def test_a_name_that_is_resolved_counts_more(monkeypatch: pytest.MonkeyPatch, port: int) -> None:
    found = [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", port))]
    monkeypatch.setattr(socket, "getaddrinfo", for_the_name(lambda *arguments, **more: found))
    monkeypatch.setattr(resolver, "DNS_WAIT_SECONDS", 60.0)
    resolver.cache_address(NAME, "127.0.0.2")
    with resolver.connect(NAME, port, 60.0) as connection:
        assert connection.getpeername()[0] == "127.0.0.1"


class Network:
    """DNS and TCP in memory. Connections to the addresses that are neither `working` nor `refusing` hang."""

    def __init__(self) -> None:
        self.addresses: list[str] = []
        self.working, self.refusing = {GOOD}, set()
        self.tried: list[str] = []
        self.ended = threading.Event()

    def resolve(self, *arguments: Any, **more: Any) -> Any:
        return [(0, 0, 0, "", (each, 443)) for each in self.addresses] or away()

    def connect(self, server: tuple[str, int], timeout: float, source: Any = None) -> Mock:
        self.tried.append(server[0])
        if server[0] in self.working:
            return Mock(address=server[0], source=source)
        if server[0] in self.refusing:
            raise ConnectionRefusedError
        self.ended.wait(timeout)
        self.working = set()  # the time is up
        raise TimeoutError


@pytest.fixture
def network(monkeypatch: pytest.MonkeyPatch) -> Iterator[Network]:
    made = Network()
    monkeypatch.setattr(socket, "getaddrinfo", made.resolve)
    monkeypatch.setattr(socket, "create_connection", made.connect)
    yield made
    made.ended.set()


def test_ipv4_comes_before_dns64(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(resolver, "STAGGER_SECONDS", 60.0)
    network.addresses = [SYNTHESIZED, GOOD]
    assert resolver.connect(NAME, 443, 20.0).address == GOOD
    assert network.tried == [GOOD]


@pytest.mark.parametrize("working", [GOOD, "2001:db8::1"])
def test_silent_addresses_block_no_other(network: Network, working: str) -> None:
    network.addresses, network.working = [*DEAD[:2], working], {working}
    assert resolver.connect(NAME, 443, 20.0).address == working


def test_a_short_timeout_is_shared_by_all_addresses(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(resolver, "STAGGER_SECONDS", 60.0)
    network.addresses = [DEAD[0], GOOD]
    assert resolver.connect(NAME, 443, 4.0).address == GOOD


def test_a_source_address_excludes_ipv6(network: Network) -> None:
    network.addresses, network.working = [SYNTHESIZED, GOOD], {SYNTHESIZED, GOOD}
    assert resolver.connect(NAME, 443, 20.0, "10.0.1.5").source == ("10.0.1.5", 0)
    network.working, network.refusing = {SYNTHESIZED}, {GOOD}
    with pytest.raises(ConnectionRefusedError):
        resolver.connect(NAME, 443, 20.0, "10.0.1.5")


def test_a_silent_fallback_does_not_delay_a_refusal(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(resolver, "FALLBACK_SECONDS", 0.05)
    network.addresses, network.refusing = [SYNTHESIZED, DEAD[0]], {DEAD[0]}
    began = time.monotonic()
    with pytest.raises(ConnectionRefusedError):
        resolver.connect(NAME, 443, 60.0)
    assert time.monotonic() - began < 30


def test_a_silent_cached_address_does_not_block_slow_dns(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    def slow(*arguments: Any, **more: Any) -> Any:
        assert threading.current_thread().daemon  # a lookup that hangs must not keep the process alive
        while not network.tried and not network.ended.wait(0.01):
            pass
        return network.resolve()

    network.addresses = [GOOD]
    monkeypatch.setattr(socket, "getaddrinfo", slow)
    resolver.cache_address(NAME, DEAD[0])
    assert resolver.connect(NAME, 443, 20.0).address == GOOD


def test_the_cache_holds_the_other_addresses_too(network: Network) -> None:
    network.addresses = [SYNTHESIZED, DEAD[0], GOOD, *DEAD[1:]]
    resolver.resolve(NAME, 443)
    resolver.cache_address(NAME, DEAD[0])
    assert resolver.cached_addresses(NAME) == [DEAD[0], GOOD, *DEAD[1:3]]
    network.addresses = []
    assert resolver.connect(NAME, 443, 20.0).address == GOOD
    with pytest.raises(ApiError, match="name resolution"):  # without TLS, a stale address could be anyone's
        HttpClient(f"http://{NAME}", "the test").request("GET", "/", {}, b"", 20.0)


def test_the_cache_replaces_a_dead_dns_answer(network: Network) -> None:
    resolver.cache_address(NAME, GOOD)
    network.addresses = DEAD[:1]
    assert resolver.connect(NAME, 443, 20.0).address == GOOD


@pytest.mark.parametrize("seconds", [0, 60])
def test_a_failing_or_hanging_handshake_blocks_no_other_address(network: Network, seconds: int) -> None:
    def handshake(plain: Any) -> Any:
        if plain.address != GOOD:
            network.ended.wait(seconds)
            raise ConnectionResetError
        return plain

    network.addresses, network.working = [DEAD[0], GOOD], {DEAD[0], GOOD}
    assert resolver.connect(NAME, 443, 20.0, handshake=handshake).address == GOOD


def test_a_late_connection_is_closed(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    closed = threading.Event()

    def connect(server: tuple[str, int], *more: Any) -> Mock:
        network.ended.wait(0 if server[0] == GOOD else 60)
        return Mock(close=closed.set)

    network.addresses = [DEAD[0], GOOD]
    monkeypatch.setattr(socket, "create_connection", connect)
    resolver.connect(NAME, 443, 20.0)
    assert not closed.is_set()
    network.ended.set()
    assert closed.wait(60)


def test_the_probe_tries_every_address(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("evernat.watcher.tcp_probe.CONNECT_SECONDS", 20.0)
    network.addresses = [SYNTHESIZED, *DEAD, GOOD]
    probe = TcpProbe(NAME, 443)
    probe._resolve()
    assert probe.is_reachable()


@pytest.mark.parametrize("reply", [b"", b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n"])
def test_a_repeated_request_avoids_an_address_that_only_connects(monkeypatch: pytest.MonkeyPatch, reply: bytes) -> None:
    """The first request may still be waiting, as with hedging."""
    monkeypatch.setattr(resolver, "OVERDUE_SECONDS", 0.0)
    with socket.create_server(("127.0.0.2", 0)) as broken, ThreadPoolExecutor() as pool:
        port = broken.getsockname()[1]
        found = [(0, 0, 0, "", ("127.0.0.2", port))]
        monkeypatch.setattr(socket, "getaddrinfo", for_the_name(lambda *arguments, **more: found))
        monkeypatch.setattr(resolver, "STAGGER_SECONDS", 60.0)
        first = pool.submit(HttpClient(f"http://{NAME}:{port}", "the test").request, "GET", "/", {}, b"", 60.0)
        broken.settimeout(60)
        with broken.accept()[0] as accepted, socket.create_server(("127.0.0.3", port)):
            assert accepted.recv(1000)
            if reply:
                accepted.sendall(reply)
                assert first.result().status == 502
            found.append((0, 0, 0, "", ("127.0.0.3", port)))
            with resolver.connect(NAME, port, 60.0) as connection:
                assert connection.getpeername()[0] == "127.0.0.3"


def test_a_name_without_an_answer_is_a_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", Mock(return_value=[]))
    monkeypatch.setattr(socket, "create_connection", Mock())
    with pytest.raises(socket.timeout, match="could not be resolved in time"):
        resolver.connect(NAME, 443, 60.0)


def test_it_is_written_only_when_it_changes(tmp_path: Path) -> None:
    resolver.cache_address(NAME, "127.0.0.1")
    (file,) = tmp_path.glob("address-of-*")
    first = file.stat().st_ino
    resolver.cache_address(NAME, "127.0.0.1")
    assert file.stat().st_ino == first
    resolver.cache_address(NAME, "127.0.0.2")
    assert resolver.cached_addresses(NAME)[0] == "127.0.0.2"
    assert file.stat().st_ino != first


def test_the_folder_is_open_to_all_whatever_the_umask(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """The moves are in it, which everybody may read."""
    monkeypatch.setattr(directory, "PATH", str(tmp_path / "evernat"))
    before = os.umask(0o077)
    try:
        resolver.cache_address(NAME, "127.0.0.1")
    finally:
        os.umask(before)
    assert (tmp_path / "evernat").stat().st_mode & 0o777 == 0o755
    assert resolver.cached_addresses(NAME)[0] == "127.0.0.1"


@pytest.mark.parametrize("text", ["", "ec2.example", "127.0.0.1 127.0.0.2", "\u0661.0.0.1", "::1", "x" * 5000])
def test_a_file_with_something_else_is_none(tmp_path: Path, text: str) -> None:
    (tmp_path / f"address-of-{NAME}").write_text(text, encoding="utf-8")
    assert resolver.cached_addresses(NAME) == []


def test_where_nothing_can_be_written_nothing_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(directory, "PATH", "/proc/none")
    resolver.cache_address(NAME, "127.0.0.1")
    assert resolver.cached_addresses(NAME) == []


def test_the_watcher_knows_the_way_after_a_boot_too(monkeypatch: pytest.MonkeyPatch, port: int) -> None:
    """A standby without a way to EC2 is barred from the interface."""
    monkeypatch.setattr(socket, "getaddrinfo", for_the_name(away))
    assert not TcpProbe(NAME, port).is_reachable()
    resolver.cache_address(NAME, "127.0.0.1")
    way = TcpProbe(NAME, port)
    way.refresh()
    assert way.is_reachable()


def test_a_servers_next_address_is_tried_if_one_refuses(monkeypatch: pytest.MonkeyPatch, port: int) -> None:
    found = [(socket.AF_INET, socket.SOCK_STREAM, 6, "", (each, port)) for each in ("127.0.0.2", "127.0.0.1")]
    monkeypatch.setattr(socket, "getaddrinfo", for_the_name(lambda *arguments, **more: found))
    with resolver.connect(NAME, port, 60.0) as connection:
        assert connection.getpeername()[0] == "127.0.0.1"
