# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test two AZs with real packets: network partitions, AZ outages and inter-AZ latency."""

from __future__ import annotations

import hashlib
import os
import re
import socket
import statistics
from collections.abc import Iterator
from dataclasses import replace

import pytest

from lab import netns
from lab.vpc import latency, namespaces
from lab.vpc.fabric import SERVER_ADDRESSES, Fabric
from lab.vpc.network import Interface, NatGateway, Subnet
from tests.support.lab.vpc_helpers import (
    CLIENT,
    ELASTIC,
    NETWORK,
    VPC,
    Echo,
    ask,
    assert_prioritized,
    is_silent,
    output,
    serve_once,
    udp,
    with_pair,
)

pytestmark = pytest.mark.root

SERVER = SERVER_ADDRESSES[0]
NAME = f"zonetest{os.getpid()}"
FAR = "10.0.3.10"  # a client in the other zone
HOST_C = Interface(
    "eni-0aaaaaaaaaaaaaaa3", "02:00:0a:00:04:0b", "subnet-public-b", ("10.0.4.11",), (("10.0.4.11", "203.0.113.13"),),
    security_group_ids=("sg-nat",),
)  # fmt: skip
TWO_ZONES = replace(
    NETWORK,
    subnets=(
        *(replace(subnet, zone="a") for subnet in NETWORK.subnets),
        Subnet("subnet-private-b", "10.0.3.0/24", "rtb-private", "b"),
        Subnet("subnet-public-b", "10.0.4.0/24", "rtb-public", "b"),
    ),
    interfaces=(*NETWORK.interfaces, HOST_C),
)


@pytest.fixture
def fabric() -> Iterator[Fabric]:
    """The pair and a client in zone a, a host and a client in zone b; all default routes lead to the pair."""
    with Fabric(NAME) as made:
        with_pair(made)
        made.apply(TWO_ZONES)
        made.add_host("c")
        made.plug(HOST_C, "c", "ens5", configure=True)
        made.add_client("subnet-private-b", FAR, "far")
        nat = f'oifname "ens6" ip saddr 10.0.3.0/24 ip daddr != {VPC} snat to 10.0.1.100'
        namespaces.nft(made.namespace("a"), f"add rule ip nat post {nat}\n")
        with (
            Echo(made.internet_netns, SERVER),
            Echo(made.namespace("client"), CLIENT),
            Echo(made.namespace("c"), "10.0.4.11"),
        ):
            yield made


def test_zones_are_cut_from_each_other(fabric: Fabric) -> None:
    near, far, a, c = (fabric.namespace(key) for key in ("client", "far", "a", "c"))
    assert ask(far, SERVER) == ELASTIC  # by the pair in the other zone
    cut = fabric.cut_zones("a", "b")
    assert is_silent(far, SERVER)
    assert is_silent(a, "10.0.4.11")
    assert is_silent(c, CLIENT)
    assert ask(near, SERVER) == ELASTIC
    assert ask(c, SERVER) == "203.0.113.13"
    fabric.heal(cut)
    assert ask(far, SERVER) == ELASTIC


def test_zones_are_cut_one_way(fabric: Fabric) -> None:
    fabric.cut_zones("b", "a", one_way=True)
    with udp(fabric.namespace("far"), FAR, 4000) as far, udp(fabric.namespace("client"), CLIENT, 4000) as near:
        far.settimeout(0.5)
        near.settimeout(0.2)
        far.sendto(b"lost", (CLIENT, 4000))
        near.sendto(b"kept", (FAR, 4000))
        assert far.recv(10) == b"kept"
        with pytest.raises(TimeoutError):
            near.recv(10)


def test_a_lost_zone_is_silent_and_comes_back(fabric: Fabric) -> None:
    near, far, c = (fabric.namespace(key) for key in ("client", "far", "c"))
    lost = fabric.lose_zone("a")
    assert is_silent(near, SERVER)
    assert is_silent(near, "10.0.1.11")  # also inside
    assert is_silent(far, CLIENT)
    assert ask(c, SERVER) == "203.0.113.13"
    fabric.heal(lost)
    assert ask(near, SERVER) == ELASTIC
    assert ask(far, CLIENT) == FAR


def test_a_nat_gateway_is_lost_with_its_zone(fabric: Fabric) -> None:
    interface = Interface(
        "eni-0aaaaaaaaaaaaaaaf", "02:00:0a:00:04:c8", "subnet-public-b", ("10.0.4.190",),
        (("10.0.4.190", "198.51.100.9"),), source_dest_check=False,
    )  # fmt: skip
    way = replace(TWO_ZONES.route_tables[1].routes[1], interface_id=interface.id)
    tables = (TWO_ZONES.route_tables[0], replace(TWO_ZONES.route_tables[1], routes=(way,)))
    network = replace(TWO_ZONES.with_interface(interface), route_tables=tables)
    fabric.apply(replace(network, nat_gateways=(NatGateway("nat-0aaaaaaaaaaaaaaaf", interface.id),)))
    near = fabric.namespace("client")
    assert ask(near, SERVER) == "198.51.100.9"
    lost = fabric.lose_zone("b")
    assert is_silent(near, SERVER)
    fabric.heal(lost)
    assert ask(near, SERVER) == "198.51.100.9"


def round_trip(namespace: str, address: str) -> float:
    """The median of 15 pings, in seconds."""
    told = output(namespace, "ping", "-c15", "-i0.01", "-W1", address)
    times = [float(found) / 1000 for found in re.findall(r"time=([\d.]+) ms", told)]
    assert len(times) == 15, told
    return statistics.median(times)


def test_the_other_zone_is_farther_away(fabric: Fabric) -> None:
    client = fabric.namespace("client")
    assert round_trip(client, FAR) >= 2 * latency.DEFAULT_SECONDS
    assert round_trip(client, "10.0.1.12") < 2 * latency.DEFAULT_SECONDS
    fabric.power_cut("c")  # its links are made anew, and late again
    fabric.power_on("c")
    assert round_trip(fabric.namespace("c"), CLIENT) >= 2 * latency.DEFAULT_SECONDS


def test_a_settable_latency() -> None:
    with Fabric(f"{NAME}s", zone_latency=0.02) as made:
        made.apply(TWO_ZONES)
        near, far = made.add_client("subnet-private", CLIENT), made.add_client("subnet-private-b", FAR, "far")
        assert 0.04 <= round_trip(near, FAR) < 0.1
        assert 0.04 <= round_trip(far, CLIENT) < 0.1


def test_the_relay_has_a_higher_priority_than_other_sessions(fabric: Fabric) -> None:
    assert_prioritized(fabric.vpc_netns)


def test_big_segments_arrive_whole(fabric: Fabric) -> None:
    content = os.urandom(5_000_000)
    server = serve_once(fabric.namespace("far"), FAR, 8080, lambda peer: peer.sendall(content))
    received = hashlib.sha256()
    with netns.enter(fabric.namespace("client"), socket.socket) as asker:
        asker.settimeout(5)
        asker.connect((FAR, 8080))
        while chunk := asker.recv(65536):
            received.update(chunk)
    server.join()
    assert received.digest() == hashlib.sha256(content).digest()
