# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the router role's rules for an egress IP without clients, and a change of clients under traffic."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.netns.data_path import CLIENTS, SERVERS, SERVICE, SERVICE_ADDRESS, DataPath, data_path, write

pytestmark = pytest.mark.slow

OTHER = {"public_ip": "198.51.100.2", "address": "10.0.1.102", "mark": 71, "client_cidrs": []}
KINDS = {
    "none": {"router_services": [{**SERVICE, "client_cidrs": []}, OTHER], "router_client_cidrs": []},
    "unassigned": {
        "router_services": [{**SERVICE, "client_cidrs": []}, OTHER],
        "router_egress": {"mode": "enforce", "allow": [SERVERS[1]]},
    },
    "one": {"router_services": [SERVICE, OTHER]},
    "both": {"router_services": [SERVICE, {**OTHER, "client_cidrs": ["10.0.4.0/24"]}]},
}


@pytest.fixture(scope="module")
def commands(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    return write(tmp_path_factory.mktemp("files"), KINDS)


@pytest.fixture
def host() -> Iterator[DataPath]:
    with data_path(f"empty-{os.getpid()}") as made:
        yield made


def test_without_clients_the_rules_load_and_forward_nothing(host: DataPath, commands: dict[str, Path]) -> None:
    command = commands["none"]
    assert host.shell("host", f"{command} apply; {command} check; {command} clients").stdout == ""
    host.tcp("internet", SERVERS[0], 80).listen()
    with pytest.raises(TimeoutError):
        host.tcp("client", CLIENTS[0]).connect((SERVERS[0], 80))


def test_a_connection_survives_when_another_egress_ip_gains_and_loses_its_clients(
    host: DataPath, commands: dict[str, Path]
) -> None:
    host.load(commands["none"])
    host.load(commands["one"])
    server, client = host.tcp("internet", SERVERS[0], 80), host.tcp("client", CLIENTS[0])
    server.listen()
    client.connect((SERVERS[0], 80))
    accepted, (source, _port) = server.accept()
    assert source == SERVICE_ADDRESS
    with accepted:
        accepted.settimeout(1.0)
        for kind in ("both", "one"):
            host.load(commands[kind])
            client.sendall(b"?")
            accepted.sendall(b"!")
            assert (accepted.recv(1), client.recv(1)) == (b"?", b"!")


def test_the_egress_filter_covers_the_clients_of_other_zones(host: DataPath, commands: dict[str, Path]) -> None:
    host.load(commands["unassigned"])
    host.tcp("internet", "0.0.0.0", 22).listen()
    host.tcp("client", CLIENTS[0]).connect((SERVERS[1], 22))
    with pytest.raises(ConnectionRefusedError):
        host.tcp("client", CLIENTS[0]).connect((SERVERS[0], 22))
