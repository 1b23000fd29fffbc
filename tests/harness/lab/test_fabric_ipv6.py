# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the fabric's IPv6 with real packets. Two hosts in another AZ answer for the whole NAT64 prefix."""

from __future__ import annotations

import os
import socket
import time
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest

from lab import netns
from lab.hosts.wait import wait_until
from lab.operator import set_resolver, unfurnish
from lab.vpc import dns64, ipv6_link, namespaces
from lab.vpc.fabric import Fabric
from lab.vpc.network import AclRule, Ingress, Network, Route, RouteTable, SecurityGroup, Subnet
from tests.support.lab.vpc_helpers import HOST_A, HOST_B, VPC, output, receives

pytestmark = pytest.mark.root

CLIENT, SERVER, PORT = "2001:db8:1:3::10", "64:ff9b::c000:20a", 7
LATENCY, SECONDS = 0.02, 30.0
A = replace(HOST_A, ipv6_addresses=("2001:db8:1:1::a",))
B = replace(HOST_B, ipv6_addresses=("2001:db8:1:1::b",))
PUBLIC = Subnet("subnet-public", "10.0.1.0/24", "rtb-public", "a", ipv6_cidr="2001:db8:1:1::/64")
PRIVATE = Subnet("subnet-ipv6", "", "rtb-private", "b", ipv6_cidr="2001:db8:1:3::/64", dns64=True)
GROUP = SecurityGroup("sg-nat", (Ingress(cidrs=("2001:db8:1::/56",)), Ingress("icmpv6", 128, -1, ("::/0",))))
IPV4_ONLY = (Ingress(cidrs=("0.0.0.0/0",)),)


def network(target: str = A.id, **changes: Any) -> Network:
    table = RouteTable("rtb-private", (Route(dns64.PREFIX, "interface", target), Route("::/0", "internet")))
    return replace(Network((VPC, "2001:db8:1::/56"), (PUBLIC, PRIVATE), (table,), (GROUP,), (A, B)), **changes)


@pytest.fixture
def fabric() -> Iterator[Fabric]:
    with Fabric(f"ipv6test{os.getpid()}", LATENCY, ipv6=True) as made:
        made.apply(network())
        for key, interface in (("a", A), ("b", B)):
            made.add_host(key)
            made.plug(interface, key, "ens5", configure=True)
        made.add_client(PRIVATE.id, CLIENT)
        yield made


def udp(fabric: Fabric, key: str, address: str, port: int) -> socket.socket:
    if address == SERVER:
        namespaces.ip(fabric.namespace(key), [f"route replace local {dns64.PREFIX} dev lo"])
        namespaces.sysctl(fabric.namespace(key), {"ipv6/ip_nonlocal_bind": 1})
    made = netns.enter(fabric.namespace(key), lambda: socket.socket(socket.AF_INET6, socket.SOCK_DGRAM))
    made.bind((address, port))
    return made


def arrives(fabric: Fabric, source: tuple[str, str], target: tuple[str, str], port: int = PORT) -> bool:
    """Send one datagram. Each end is a namespace's key and an address."""
    with udp(fabric, *source, port) as sender, udp(fabric, *target, port) as receiver:
        sender.sendto(b"?", (target[1], port))
        return receives(receiver)


def assert_arrives(fabric: Fabric, source: tuple[str, str], target: tuple[str, str]) -> None:
    wait_until(f"{source} reaches {target}", lambda: arrives(fabric, source, target), SECONDS, str)


ON_CLIENT, ON_A, ON_B = ("client", CLIENT), ("a", SERVER), ("b", SERVER)


def test_packets_follow_the_route_and_the_faults(fabric: Fabric) -> None:
    assert_arrives(fabric, ON_CLIENT, ON_A)
    assert_arrives(fabric, ON_A, ON_CLIENT)
    fabric.apply(network(B.id))
    assert not arrives(fabric, ON_CLIENT, ON_A)
    assert_arrives(fabric, ON_CLIENT, ON_B)
    fabric.isolate("b", ["clients"])
    assert not arrives(fabric, ON_CLIENT, ON_B)
    fabric.heal()
    fabric.power_cut("b")
    assert not arrives(fabric, ON_CLIENT, ON_B)
    fabric.power_on("b")
    assert_arrives(fabric, ON_CLIENT, ON_B)
    with udp(fabric, *ON_CLIENT, PORT) as sender, udp(fabric, *ON_B, PORT) as receiver:
        receiver.settimeout(SECONDS)
        sent = time.monotonic()
        sender.sendto(b"?", (SERVER, PORT))
        assert receiver.recv(1)
        assert time.monotonic() - sent >= LATENCY


def test_each_obstacle_blocks_both_directions(fabric: Fabric) -> None:
    assert_arrives(fabric, ON_CLIENT, ON_A)
    ipv4_acl = (AclRule(egress=True, allows=True), AclRule(egress=False, allows=True))
    obstacles = (
        {"interfaces": (replace(A, source_dest_check=True), B)},
        {"interfaces": (HOST_A, B)},
        {"security_groups": (SecurityGroup(GROUP.id, IPV4_ONLY, IPV4_ONLY),)},
        {"subnets": (replace(PUBLIC, acl=ipv4_acl), PRIVATE)},
    )
    for port, obstacle in enumerate(obstacles, 1000):
        fabric.apply(network(**obstacle))
        assert not arrives(fabric, ON_CLIENT, ON_A, port), obstacle
        assert not arrives(fabric, ON_A, ON_CLIENT, port), obstacle
    ipv6_acl = tuple(replace(rule, cidr=PRIVATE.ipv6_cidr) for rule in ipv4_acl)
    fabric.apply(network(subnets=(replace(PUBLIC, acl=ipv6_acl), PRIVATE)))
    assert_arrives(fabric, ON_CLIENT, ON_A)
    assert_arrives(fabric, ON_A, ON_CLIENT)


def test_a_tracked_flow_belongs_to_one_attachment(fabric: Fabric) -> None:
    assert_arrives(fabric, ON_CLIENT, ON_A)
    fabric.apply(network(security_groups=(replace(GROUP, egress=IPV4_ONLY),)))
    assert_arrives(fabric, ON_A, ON_CLIENT)
    assert not arrives(fabric, ON_B, ON_CLIENT)
    fabric.unplug(A.id)
    fabric.plug(A, "a", "ens5", configure=True)
    assert not arrives(fabric, ON_A, ON_CLIENT)


def test_advertised_routes_reach_the_subnet_and_the_vpc(fabric: Fabric) -> None:
    space, own = fabric.namespace("a"), ("a", A.ipv6_addresses[0])

    def routes() -> str:
        return output(space, "ip", "-6", "route")

    wait_until("an advertisement", lambda: f"{PUBLIC.ipv6_cidr} dev ens5" in routes(), SECONDS, routes)
    assert f"default via {ipv6_link.ROUTER} dev ens5 proto ra" in routes()
    assert output(space, "ip", "-6", "address", "show", "scope", "global").count("inet6") == 1  # no SLAAC
    namespaces.ip(space, [f"route del ::/0 via {ipv6_link.GATEWAY}", "neighbour flush dev ens5"])
    assert_arrives(fabric, own, ON_CLIENT)
    assert_arrives(fabric, own, ("b", B.ipv6_addresses[0]))


def test_only_subnets_with_dns64_get_synthesized_addresses(fabric: Fabric) -> None:
    space = fabric.namespace("client")
    fabric.names["server.example"] = "192.0.2.10"

    def resolve(name: str) -> list[str]:
        return output(space, "getent", "--service=dns", "hosts", name).split()[:1]

    set_resolver(space, dns64.ADDRESS)
    try:
        assert (resolve("Server.example"), resolve("other.example")) == ([SERVER], [])
        fabric.apply(network(subnets=(PUBLIC, replace(PRIVATE, dns64=False))))
        assert resolve("server.example") == ["192.0.2.10"]
    finally:
        unfurnish(space)
