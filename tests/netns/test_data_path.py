# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how all three variants of the router role's rules handle packets."""

from __future__ import annotations

import os
import re
import select
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.netns.data_path import (
    CLIENTS,
    ELASTIC_IP,
    ENI_ADDRESS,
    KINDS,
    LINK_LOCAL,
    SERVERS,
    SERVICE_ADDRESS,
    DataPath,
    data_path,
    write,
)


@pytest.fixture(scope="module")
def commands(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    return write(tmp_path_factory.mktemp("files"), KINDS)


@pytest.fixture(scope="module", params=KINDS)
def command(request: pytest.FixtureRequest, commands: dict[str, Path]) -> Path:
    return commands[request.param]


@pytest.fixture(scope="module")
def namespaces() -> Iterator[DataPath]:
    with data_path(f"path-{os.getpid()}") as made:
        yield made


@pytest.fixture
def host(namespaces: DataPath, command: Path) -> Iterator[DataPath]:
    """With its rules just loaded, no connection of an earlier test, and a server at port 80."""
    namespaces.shell("host", "nft flush ruleset; conntrack --flush")
    namespaces.load(command)
    namespaces.tcp("internet", SERVERS[0], 80).listen()
    yield namespaces
    namespaces.close()


def counters(host: DataPath, command: Path) -> tuple[int, ...]:
    """Asked, left, answered."""
    said = host.shell("host", f"{command} counters").stdout
    found = re.fullmatch(r"asked=(\d+) left=(\d+) answered=(\d+)\n", said)
    assert found, said
    return tuple(map(int, found.groups()))


def connect(host: DataPath, port: int) -> int:
    """How many of five connections were made; each has sent its SYN once or more."""
    waiting = [host.tcp("client", CLIENTS[0]) for _ in range(5)]
    for client in waiting:
        client.setblocking(False)
        client.connect_ex((SERVERS[0], port))
    made = 0
    while ready := select.select([], waiting, [], 0.3)[1]:
        made += sum(client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0 for client in ready)
        waiting = [client for client in waiting if client not in ready]
    return made


def drop(hook: str, priority: int, what: str = "tcp dport 80") -> str:
    """Somebody else's table."""
    chain = f"type filter hook {hook} priority {priority}; policy accept;"
    return (
        f"nft 'add table inet other; add chain inet other {hook} {{ {chain} }}; add rule inet other {hook} {what} drop'"
    )


def test_the_command_finds_what_it_has_loaded(host: DataPath, command: Path) -> None:
    connect(host, 80)
    done = host.shell("host", f"{command} check", check=False)
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_its_routing_matches_the_kernels_own(host: DataPath, command: Path) -> None:
    """systemd-networkd removes all others' rules and routes whenever it configures a link."""
    rules = host.shell("host", "ip -details rule show priority 100").stdout.splitlines()
    routes = host.shell("host", "ip -details route show table 100 type blackhole").stdout.splitlines()
    assert rules
    assert routes
    assert [line for line in [*rules, *routes] if " proto kernel" not in line] == []


def test_counts_what_passes(host: DataPath, command: Path) -> None:
    assert counters(host, command) == (0, 0, 0)
    assert connect(host, 80) == 5
    assert counters(host, command) == (5, 5, 5)


def test_the_counters_show_a_client_that_connects_to_dead_servers(host: DataPath, command: Path) -> None:
    host.shell("internet", drop("input", 0))
    try:
        assert connect(host, 80) == 0
    finally:
        host.shell("internet", "nft flush ruleset")
    asked, left, answered = counters(host, command)
    assert asked == left >= 5
    assert answered == 0


@pytest.mark.parametrize(
    ("rule", "left"),
    [
        (drop("prerouting", -290), False),
        (drop("prerouting", 0), False),
        (drop("forward", -10), False),
        (drop("forward", 10), False),
        (drop("forward", 0, "tcp sport 80"), True),
        (drop("postrouting", 400), True),
    ],
)
def test_the_counters_show_packets_dropped_on_the_node(host: DataPath, command: Path, rule: str, left: bool) -> None:
    host.shell("host", rule)
    assert connect(host, 80) == 0
    asked, went_on, answered = counters(host, command)
    assert asked >= 5
    assert (went_on >= 5) == left
    assert answered == 0


def test_a_route_that_leads_nowhere_shows(host: DataPath, command: Path) -> None:
    host.ip("host", f"route add blackhole {SERVERS[0]} table 100")
    try:
        assert connect(host, 80) == 0
    finally:
        host.ip("host", f"route del blackhole {SERVERS[0]} table 100")
    asked, left, answered = counters(host, command)
    assert asked >= 5
    assert (left, answered) == (0, 0)


def test_traffic_that_is_not_for_the_internet_is_not_counted(host: DataPath, command: Path) -> None:
    for address in ("10.0.2.1", ENI_ADDRESS, LINK_LOCAL):
        client = host.tcp("client", CLIENTS[0])
        client.settimeout(0.1)
        assert client.connect_ex((address, 80)) != 0
    assert counters(host, command) == (0, 0, 0)


def test_without_rules_there_are_no_counters(host: DataPath, command: Path) -> None:
    done = host.shell("host", f"nft flush ruleset; {command} counters", check=False)
    assert (done.returncode, done.stdout) == (1, "")
    assert "evernat-router apply" in done.stderr


def seen_sources(host: DataPath, client: socket.socket, port: int) -> list[tuple[str, int]]:
    """The address and port that each server sees of one socket's datagrams."""
    sources = []
    for address in SERVERS:
        server = host.udp("internet", address, port)
        client.sendto(b"?", (address, port))
        _, seen = server.recvfrom(1)
        server.sendto(b"!", seen)
        assert client.recv(1) == b"!"
        sources.append(seen)
    return sources


def test_a_udp_socket_has_one_address_and_port_for_all_servers(host: DataPath) -> None:
    for _ in range(20):
        client = host.udp("client", CLIENTS[0])
        first, second = seen_sources(host, client, 3478)
        assert first == second
        assert first[1] == client.getsockname()[1]


def test_two_clients_with_one_port_have_one_for_all_servers_each(host: DataPath) -> None:
    """As programs with a port of their own do, WireGuard for one."""
    clients = [host.udp("client", address, 41641) for address in CLIENTS]
    first, second = (set(seen_sources(host, client, 3478)) for client in clients)
    assert len(first) == len(second) == 1
    assert first != second


@pytest.mark.parametrize("other_port", [False, True], ids=["this release", "an earlier one"])
def test_a_udp_socket_keeps_its_port_on_the_other_host(host: DataPath, other_port: bool) -> None:
    """As conntrackd copies a connection to the kernel: it names a port only if that is not the client's own."""
    client = host.udp("client", CLIENTS[0])
    own = client.getsockname()[1]
    port = own ^ 1 if other_port else own
    address = seen_sources(host, host.udp("client", CLIENTS[0]), 3478)[0][0]
    nat = {SERVICE_ADDRESS: ELASTIC_IP}.get(address, address) + (f":{port}" if other_port else "")
    flow = f"--proto udp --src {CLIENTS[0]} --dst {SERVERS[0]} --sport {own} --dport 3478 --src-nat {nat}"
    host.shell("host", f"conntrack --create {flow} --timeout 120 --status SEEN_REPLY,ASSURED")
    assert seen_sources(host, client, 3478) == [(address, port)] * 2


def test_a_direct_way_is_found(host: DataPath) -> None:
    """The client learns from one server which port it has, and a peer sends there."""
    client = host.udp("client", CLIENTS[0])
    helper, peer = host.udp("internet", SERVERS[0], 3478), host.udp("internet", SERVERS[1], 41641)
    client.sendto(b"?", (SERVERS[0], 3478))
    _, seen = helper.recvfrom(1)
    peer.sendto(b"early", seen)  # nobody has asked for it
    client.sendto(b"!", (SERVERS[1], 41641))
    peer.recv(1)
    peer.sendto(b"direct", seen)
    assert client.recv(10) == b"direct"


def test_queries_of_names_keep_random_ports(host: DataPath) -> None:
    client = host.udp("client", CLIENTS[0])
    first, second = seen_sources(host, client, 53)
    assert client.getsockname()[1] not in (first[1], second[1])  # one time in 32,000 by chance
    assert first[1] != second[1]
