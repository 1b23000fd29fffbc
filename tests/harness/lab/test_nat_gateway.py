# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the emulated NAT gateway with real packets: translation, and the handling of unknown connections."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from dataclasses import replace

import pytest

from lab import netns
from lab.vpc import namespaces
from lab.vpc.fabric import SERVER_ADDRESSES, Fabric
from lab.vpc.network import Interface, NatGateway, Network, Route, RouteTable
from tests.support.lab.vpc_helpers import (
    ELASTIC,
    FLOATING_INTERFACE,
    NETWORK,
    Echo,
    ask,
    is_silent,
    output,
    serve_once,
    with_pair,
)

pytestmark = pytest.mark.root

SERVER = SERVER_ADDRESSES[0]
NAME = f"nattest{os.getpid()}"
PUBLIC = "198.51.100.9"
INTERFACE = Interface(
    "eni-0aaaaaaaaaaaaaaaf", "02:00:0a:00:01:c8", "subnet-public", ("10.0.1.190",), (("10.0.1.190", PUBLIC),),
    source_dest_check=False,
)  # fmt: skip
GATEWAY = NatGateway("nat-0aaaaaaaaaaaaaaaf", INTERFACE.id)


def leading_to(interface_id: str, gateways: tuple[NatGateway, ...] = (GATEWAY,)) -> Network:
    """The network with a gateway, and the clients' default route to an interface."""
    tables = (NETWORK.route_tables[0], RouteTable("rtb-private", (Route("0.0.0.0/0", "interface", interface_id),)))
    return replace(NETWORK.with_interface(INTERFACE), route_tables=tables, nat_gateways=gateways)


@pytest.fixture
def fabric() -> Iterator[Fabric]:
    """A fabric with the pair, the gateway, a client whose route leads to that, and an echo server in the internet."""
    with Fabric(NAME) as made:
        with_pair(made)
        made.apply(leading_to(INTERFACE.id))
        with Echo(made.internet_netns, SERVER):
            yield made


def test_the_internet_sees_its_elastic_ip(fabric: Fabric) -> None:
    client = fabric.namespace("client")
    assert ask(client, SERVER) == PUBLIC
    assert "1 received" in output(client, "ping", "-c1", "-W1", SERVER)
    assert ask(fabric.namespace("a"), SERVER) == "203.0.113.11"


def test_nothing_gets_in_unasked(fabric: Fabric) -> None:
    """Source: VPC user guide, "Ping command fails": neither of its addresses answers."""
    assert is_silent(fabric.internet_netns, PUBLIC, 4000)
    assert is_silent(fabric.namespace("b"), INTERFACE.private_ips[0], 4000)
    assert "0 received" in output(fabric.internet_netns, "ping", "-c1", "-W1", PUBLIC)


def test_a_deleted_one_is_gone(fabric: Fabric) -> None:
    fabric.apply(leading_to(INTERFACE.id, gateways=()))
    assert is_silent(fabric.namespace("client"), SERVER)
    assert not namespaces.names(f"evernat-{NAME}-nat-")
    fabric.apply(leading_to(INTERFACE.id))
    assert ask(fabric.namespace("client"), SERVER) == PUBLIC


def connect(fabric: Fabric) -> socket.socket:
    """A connection of the client's to a server that answers each message with its peer's address."""

    def answer(peer: socket.socket) -> None:
        while peer.recv(10):
            peer.sendall(peer.getpeername()[0].encode())

    serve_once(fabric.internet_netns, SERVER, 8080, answer)
    made = netns.enter(fabric.namespace("client"), socket.socket)
    made.settimeout(2)
    made.connect((SERVER, 8080))
    return made


def test_its_own_connections_go_on(fabric: Fabric) -> None:
    with connect(fabric) as connection:
        for _ in range(2):
            connection.send(b"?")
            assert connection.recv(20).decode() == PUBLIC


def test_a_connection_from_elsewhere_is_reset(fabric: Fabric) -> None:
    """Source: VPC user guide, "Compare NAT gateways and NAT instances": RST to who continues an unknown connection."""
    fabric.apply(leading_to(FLOATING_INTERFACE.id))
    with connect(fabric) as connection:
        connection.send(b"?")
        assert connection.recv(20).decode() == ELASTIC
        fabric.apply(leading_to(INTERFACE.id))
        connection.send(b"?")
        with pytest.raises(ConnectionResetError):
            connection.recv(20)
