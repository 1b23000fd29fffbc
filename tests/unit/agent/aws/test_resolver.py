# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the fallback to a cached address when DNS fails or hangs."""

from __future__ import annotations

import os
import socket
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.aws import resolver
from evernat.state import directory
from evernat.watcher.tcp_probe import TcpProbe

NAME = "ec2.eu-west-1.amazonaws.com"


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


def test_without_one_the_name_services_error_is_told(monkeypatch: pytest.MonkeyPatch, port: int) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", away)
    with pytest.raises(OSError, match="Temporary failure in name resolution"):
        resolver.connect(NAME, port, 60.0)


def test_what_is_no_name_is_told_as_that(monkeypatch: pytest.MonkeyPatch) -> None:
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


@pytest.mark.parametrize(("patience", "tried"), [(0.0, ["127.0.0.2", "127.0.0.1"]), (60.0, ["127.0.0.1"])])
def test_a_server_that_has_moved_is_found_by_its_name(
    monkeypatch: pytest.MonkeyPatch, patience: float, tried: list[str]
) -> None:
    """A slow name service is waited for once the last good address has failed. Each try has the time that is left."""
    failed, seconds = threading.Event(), {}

    def resolve(*arguments: Any, **more: Any) -> Any:
        assert threading.current_thread().daemon  # one that hangs keeps no program from ending
        failed.wait(0 if patience else 60)
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", 443))]

    def create(server: tuple[str, int], timeout: float) -> str:
        seconds[server[0]] = timeout
        if server[0] == "127.0.0.2":
            failed.set()
            raise ConnectionRefusedError
        return "connected"

    monkeypatch.setattr(resolver, "DNS_WAIT_SECONDS", patience)
    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    monkeypatch.setattr(socket, "create_connection", create)
    resolver.cache_address(NAME, "127.0.0.2")
    assert resolver.connect(NAME, 443, 600.0) == "connected"
    assert list(seconds) == tried
    assert all(1 < each <= 600 for each in seconds.values())


def test_without_a_last_good_address_the_name_service_has_all_the_time(monkeypatch: pytest.MonkeyPatch) -> None:
    question = Mock(found=["127.0.0.1"])
    monkeypatch.setattr(resolver, "_Lookup", Mock(return_value=question))
    monkeypatch.setattr(socket, "create_connection", Mock())
    resolver.connect(NAME, 443, 60.0)
    question.join.assert_called_once_with(60.0)


def test_after_the_last_good_address_the_name_service_has_what_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    question = Mock(found=[], error=None)
    monkeypatch.setattr(resolver, "_Lookup", Mock(return_value=question))
    monkeypatch.setattr(resolver, "time", Mock(**{"monotonic.side_effect": [100.0, 101.0, 120.0]}))
    monkeypatch.setattr(socket, "create_connection", Mock(side_effect=ConnectionRefusedError))
    monkeypatch.setattr(resolver, "DNS_WAIT_SECONDS", 60.0)
    resolver.cache_address(NAME, "127.0.0.2")
    with pytest.raises(socket.timeout):
        resolver.connect(NAME, 443, 60.0)
    question.join.assert_called_with(40.0)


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
    assert resolver.cached_address(NAME) == "127.0.0.2"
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
    assert resolver.cached_address(NAME) == "127.0.0.1"


@pytest.mark.parametrize("text", ["", "ec2.example", "127.0.0.1 127.0.0.2", "\u0661.0.0.1", "::1", "x" * 5000])
def test_a_file_with_something_else_is_none(tmp_path: Path, text: str) -> None:
    (tmp_path / f"address-of-{NAME}").write_text(text, encoding="utf-8")
    assert resolver.cached_address(NAME) == ""


def test_where_nothing_can_be_written_nothing_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(directory, "PATH", "/proc/none")
    resolver.cache_address(NAME, "127.0.0.1")
    assert resolver.cached_address(NAME) == ""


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
