# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which packets the VPC fabric forwards and drops, with real packets and plain namespaces as hosts."""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import socket
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from lab import netns
from lab.child import Child
from lab.hosts.wait import wait_until
from lab.vpc import conntrack, icmp, namespaces, rules
from lab.vpc.fabric import METADATA_ADDRESS, OPERATOR_ADDRESS, SERVER_ADDRESSES, Fabric, FabricError
from lab.vpc.network import AclRule, Ingress, Network, Route, RouteTable, SecurityGroup
from tests.support.lab.vpc_helpers import (
    CLIENT,
    ELASTIC,
    FLOATING,
    FLOATING_INTERFACE,
    HOST_A,
    HOST_B,
    NAT_GROUP,
    NETWORK,
    SILENCE_SECONDS,
    Echo,
    ask,
    become_nat,
    checksums_in_software,
    connects,
    is_closed,
    is_silent,
    output,
    receives,
    serve_once,
    udp,
    with_pair,
)

pytestmark = pytest.mark.root

SERVER = SERVER_ADDRESSES[0]
NAME = f"fabrictest{os.getpid()}"


@pytest.fixture
def fabric() -> Iterator[Fabric]:
    """A fabric with the pair, the client, and an echo server in the internet."""
    with Fabric(NAME) as made:
        with_pair(made)
        with Echo(made.internet_netns, SERVER):
            yield made


# --- the way of a client's packet -------------------------------------------------------------------------------------


def test_the_internet_sees_the_elastic_ip(fabric: Fabric) -> None:
    # No rule lets UDP in from the internet: the answer gets in since tracking sees private addresses both ways.
    assert ask(fabric.namespace("client"), SERVER) == ELASTIC


def test_a_host_is_seen_with_its_own_public_address(fabric: Fabric) -> None:
    assert ask(fabric.namespace("a"), SERVER) == "203.0.113.11"
    assert ask(fabric.namespace("b"), SERVER) == "203.0.113.12"


def test_a_public_address_of_the_vpc_is_reached_through_the_internet(fabric: Fabric) -> None:
    from_nat = Ingress("udp", 7, 7, (f"{ELASTIC}/32",))
    fabric.apply(replace(NETWORK, security_groups=(SecurityGroup(NAT_GROUP.id, (*NAT_GROUP.ingress, from_nat)),)))
    with Echo(fabric.namespace("b"), HOST_B.private_ips[0]):
        assert ask(fabric.namespace("client"), HOST_B.public_ips[0][1]) == ELASTIC


@pytest.mark.parametrize(
    "change",
    [
        pytest.param({"source_dest_check": True}, id="source/dest check on"),
        pytest.param({"public_ips": ()}, id="no elastic IP"),
        pytest.param({"security_group_ids": ()}, id="no security group"),
    ],
)
def test_a_flaw_of_the_floating_interface_stops_the_client(fabric: Fabric, change: dict[str, object]) -> None:
    fabric.apply(NETWORK.with_interface(replace(FLOATING_INTERFACE, **change)))  # type: ignore[arg-type]
    assert is_silent(fabric.namespace("client"), SERVER)
    fabric.apply(NETWORK)
    assert ask(fabric.namespace("client"), SERVER) == ELASTIC


def test_no_private_address_gets_out(fabric: Fabric) -> None:
    fabric.apply(NETWORK.with_interface(replace(HOST_A, public_ips=())))
    with Echo(fabric.internet_netns, SERVER_ADDRESSES[1]) as echo:
        assert is_silent(fabric.namespace("a"), SERVER_ADDRESSES[1])
        assert ask(fabric.namespace("b"), SERVER_ADDRESSES[1]) == "203.0.113.12"
    assert echo.peers == ["203.0.113.12"]


@pytest.mark.parametrize(
    ("acl", "works"),
    [
        ((AclRule(True, True), AclRule(False, True)), True),
        ((AclRule(True, True),), False),
        ((AclRule(True, True), AclRule(False, False, "udp", 1024, 65535), AclRule(False, True)), False),
        ((AclRule(True, True), AclRule(False, True, "udp", 7, 7), AclRule(False, True, "udp", 1024, 65535)), True),
        ((AclRule(True, False, cidr="192.0.2.0/24"), AclRule(True, True), AclRule(False, True)), False),
    ],
)
def test_a_network_acl_keeps_no_state(fabric: Fabric, acl: tuple[AclRule, ...], works: bool) -> None:
    """The answers need a rule of their own. Within the subnet it says nothing."""
    public = replace(NETWORK.subnets[0], acl=acl)
    fabric.apply(replace(NETWORK, subnets=(public, *NETWORK.subnets[1:])))
    client = fabric.namespace("client")
    assert ask(client, SERVER) == ELASTIC if works else is_silent(client, SERVER)
    with Echo(fabric.namespace("b"), HOST_B.private_ips[0]):
        assert ask(fabric.namespace("a"), HOST_B.private_ips[0]) == HOST_A.private_ips[0]


@pytest.mark.parametrize(
    "route",
    [
        pytest.param((), id="no route"),
        pytest.param((Route("0.0.0.0/0", "blackhole"),), id="blackhole"),
        pytest.param((Route("0.0.0.0/0", "internet"),), id="gateway without a public address"),
    ],
)
def test_without_a_route_to_the_interface_nothing_goes_out(fabric: Fabric, route: tuple[Route, ...]) -> None:
    fabric.apply(replace(NETWORK, route_tables=(NETWORK.route_tables[0], RouteTable("rtb-private", route))))
    assert is_silent(fabric.namespace("client"), SERVER)


def test_traffic_that_a_host_forwards_without_nat_does_not_reach_the_internet(fabric: Fabric) -> None:
    host = fabric.namespace("a")
    namespaces.nft(host, "flush ruleset\n")
    assert is_silent(fabric.namespace("client"), SERVER)


def test_the_gateway_refuses_an_address_on_the_wrong_interface(fabric: Fabric) -> None:
    host = fabric.namespace("a")
    namespaces.ip(host, ["rule del pref 11"])  # so the floating address leaves by the primary link
    assert is_silent(host, SERVER, source=FLOATING)


@pytest.mark.parametrize("checked", [True, False])
def test_the_check_is_for_sources_and_for_destinations(fabric: Fabric, checked: bool) -> None:
    network = NETWORK.with_interface(replace(HOST_B, source_dest_check=checked))
    fabric.apply(network)
    a, b, foreign = fabric.namespace("a"), fabric.namespace("b"), "10.0.1.77"
    namespaces.ip(b, [f"address add {foreign}/32 dev lo"])
    with udp(a, "10.0.1.11", 4000) as at_a, udp(b, foreign) as from_b:
        from_b.sendto(b"source", ("10.0.1.11", 4000))
        assert receives(at_a) is not checked
    # A route that leads to b's interface brings it packets for an address of somebody else.
    to_b = RouteTable("rtb-private", (Route("0.0.0.0/0", "interface", HOST_B.id),))
    fabric.apply(replace(network, route_tables=(NETWORK.route_tables[0], to_b)))
    namespaces.ip(b, ["address add 192.0.2.77/32 dev lo"])
    with udp(b, "192.0.2.77", 4000) as at_b, udp(fabric.namespace("client")) as from_client:
        from_client.sendto(b"destination", ("192.0.2.77", 4000))
        assert receives(at_b) is not checked


def test_nothing_gets_in_unasked(fabric: Fabric) -> None:
    with Echo(fabric.namespace("a"), FLOATING, 4000):
        assert ask(fabric.namespace("b"), FLOATING, 4000) == "10.0.1.12"
        assert is_silent(fabric.internet_netns, ELASTIC, 4000)
        assert is_silent(fabric.internet_netns, FLOATING, 4000)
    assert is_closed(fabric.internet_netns, "203.0.113.11", 22)
    assert connects(fabric.operator_netns, "203.0.113.11", 22)


def test_the_host_sees_the_operators_own_address(fabric: Fabric) -> None:
    opened = (Ingress("udp", 4000, 4001, ("0.0.0.0/0",)),)
    fabric.apply(replace(NETWORK, security_groups=(SecurityGroup("sg-nat", opened),)))
    with Echo(fabric.namespace("a"), "10.0.1.11", 4001) as echo, Echo(fabric.namespace("a"), "10.0.1.11", 4002):
        assert ask(fabric.operator_netns, "203.0.113.11", 4001) == OPERATOR_ADDRESS
        assert is_silent(fabric.operator_netns, "203.0.113.11", 4002)
        assert is_silent(fabric.internet_netns, "10.0.1.11", 4001)  # a private address leads nowhere from there
    assert echo.peers == [OPERATOR_ADDRESS]


def test_a_group_lets_in_its_members(fabric: Fabric) -> None:
    members = SecurityGroup("sg-nat", (Ingress("udp", 7, 7, group_ids=("sg-nat",)),))
    fabric.apply(replace(NETWORK, security_groups=(members,)))
    with Echo(fabric.namespace("a"), "10.0.1.11"):
        assert ask(fabric.namespace("b"), "10.0.1.11") == "10.0.1.12"
        assert is_silent(fabric.namespace("client"), "10.0.1.11")


def test_interfaces_of_one_subnet_are_apart(fabric: Fabric) -> None:
    fabric.apply(replace(NETWORK, security_groups=(SecurityGroup("sg-nat"),)))
    assert is_closed(fabric.namespace("a"), "10.0.1.12", 22)
    fabric.apply(replace(NETWORK, security_groups=(NAT_GROUP,)))
    assert connects(fabric.namespace("a"), "10.0.1.12", 22)


def test_free_addresses_are_silent(fabric: Fabric) -> None:
    host = fabric.namespace("a")
    for address in ("10.0.1.77", "10.0.2.77", "10.0.9.9", "10.0.1.1"):
        assert is_silent(host, address)
    assert "10.0.1.77 dev ens5 INCOMPLETE" in output(host, "ip", "neighbour")


def test_the_router_never_complains(fabric: Fabric) -> None:
    assert is_silent(fabric.namespace("a"), "10.0.1.12", ttl=1)
    assert is_silent(fabric.namespace("a"), SERVER, ttl=1)
    # It takes the router 3 s to find out that nobody in the internet has this address.
    assert is_silent(fabric.namespace("a"), "192.0.2.77", seconds=3.5)


def test_the_address_of_a_detached_interface_is_known_but_silent(fabric: Fabric) -> None:
    fabric.unplug(FLOATING_INTERFACE.id)
    host = fabric.namespace("b")
    assert is_silent(host, FLOATING)
    assert f"{FLOATING} dev ens5 lladdr" in output(host, "ip", "neighbour")


def test_a_second_private_address_has_its_own_elastic_ip(fabric: Fabric) -> None:
    both = replace(
        FLOATING_INTERFACE,
        private_ips=(FLOATING, "10.0.1.101"),
        public_ips=((FLOATING, ELASTIC), ("10.0.1.101", "198.51.100.8")),
    )
    fabric.apply(NETWORK.with_interface(both))
    host = fabric.namespace("a")
    namespaces.ip(host, ["address add 10.0.1.101/32 dev ens6", "rule add from 10.0.1.101 lookup 7 pref 12"])
    assert ask(host, SERVER, source="10.0.1.101") == "198.51.100.8"
    assert ask(fabric.namespace("client"), SERVER) == ELASTIC


def test_rewritten_packets_have_right_checksums(fabric: Fabric) -> None:
    for namespace, link in ((fabric.namespace("client"), "ens5"), (fabric.internet_netns, "eth0")):
        checksums_in_software(namespace, link)
    assert ask(fabric.namespace("client"), SERVER) == ELASTIC
    assert _download(fabric, 20_000)
    assert "1 received" in output(fabric.namespace("client"), "ping", "-c1", "-W1", SERVER)
    for namespace in (fabric.namespace("client"), fabric.internet_netns):
        assert not [line for line in output(namespace, "nstat", "-az").splitlines() if _is_checksum_error(line)]


def test_big_segments_arrive_whole(fabric: Fabric) -> None:
    assert _download(fabric, 5_000_000)


def _download(fabric: Fabric, size: int) -> bool:
    """Whether the client gets what a server in the internet sends."""
    content = os.urandom(size)
    server = serve_once(fabric.internet_netns, SERVER, 8080, lambda peer: peer.sendall(content))
    with netns.enter(fabric.namespace("client"), socket.socket) as asker:
        asker.settimeout(5)
        asker.connect((SERVER, 8080))
        received = hashlib.sha256()
        while chunk := asker.recv(65536):
            received.update(chunk)
    server.join()
    return received.digest() == hashlib.sha256(content).digest()


def _is_checksum_error(line: str) -> bool:
    name, _, rest = line.partition(" ")
    return "Csum" in name and name.endswith(("Errors", "Error")) and rest.split()[0] != "0"


@pytest.mark.parametrize("change", [{"public_ips": (("10.0.1.12", "203.0.113.13"),)}, {"source_dest_check": True}])
def test_a_change_of_an_interface_costs_others_no_packet(fabric: Fabric, change: dict[str, Any]) -> None:
    flood = ["ping", "-q", "-f", "-i", "0.0005", "-w", "8", SERVER]
    enter = ["ip", "netns", "exec", fabric.namespace("client")]
    with subprocess.Popen([*enter, *flood], stdout=subprocess.PIPE, text=True) as ping:
        while ping.poll() is None:
            for other in (HOST_B, replace(HOST_B, **change)):
                fabric.apply(replace(NETWORK, interfaces=(HOST_A, other, FLOATING_INTERFACE)))
        assert ping.stdout
        told = ping.stdout.read()
    sent, received = re.findall(r"(\d+) (?:packets transmitted|received)", told)
    assert int(sent) > 1000
    assert received == sent, told


# --- what security groups remember ------------------------------------------------------------------------------------

OPEN_TO_UDP = Ingress("udp", 0, 65535, ("0.0.0.0/0",))
UNTRACKED_GROUP = replace(NAT_GROUP, ingress=(*NAT_GROUP.ingress, OPEN_TO_UDP))


def with_group(group: SecurityGroup) -> Network:
    return replace(NETWORK, security_groups=(group,))


def move_to_b(fabric: Fabric) -> None:
    fabric.unplug(FLOATING_INTERFACE.id)
    fabric.plug(FLOATING_INTERFACE, "b", "ens6")
    become_nat(fabric.namespace("b"))


@contextlib.contextmanager
def a_flow_in_its_middle(fabric: Fabric) -> Iterator[tuple[socket.socket, socket.socket]]:
    """A UDP flow that the floating interface's host began: its end on host b, after a move, and the server's end."""
    with udp(fabric.internet_netns, SERVER_ADDRESSES[1], 4000) as server:
        with udp(fabric.namespace("a"), FLOATING, 4001) as before:
            before.sendto(b"begin", (SERVER_ADDRESSES[1], 4000))
            assert receives(server)
            server.sendto(b"answer", (ELASTIC, 4001))
            assert receives(before)
        move_to_b(fabric)
        with udp(fabric.namespace("b"), FLOATING, 4001) as after:
            yield after, server


def gets_through(sender: socket.socket, address: tuple[str, int], receiver: socket.socket) -> bool:
    """Whether something does. On a busy machine, the first packets to a new link may be lost."""
    return any(sender.sendto(b"pushed", address) and receives(receiver) for _unused in range(10))


def test_a_tracked_flow_is_forgotten_with_the_attachment(fabric: Fabric) -> None:
    with a_flow_in_its_middle(fabric) as (host, server):
        server.sendto(b"pushed", (ELASTIC, 4001))
        assert not receives(host)
        host.sendto(b"begin anew", (SERVER_ADDRESSES[1], 4000))
        assert receives(server)
        server.sendto(b"answer", (ELASTIC, 4001))
        assert receives(host)


def test_an_untracked_flow_goes_on_after_a_move(fabric: Fabric) -> None:
    fabric.apply(with_group(UNTRACKED_GROUP))
    with a_flow_in_its_middle(fabric) as (host, server):
        assert gets_through(server, (ELASTIC, 4001), host)


def test_the_other_interfaces_flows_are_remembered(fabric: Fabric) -> None:
    with udp(fabric.namespace("b"), "10.0.1.12", 4001) as host, udp(fabric.internet_netns, SERVER, 4000) as server:
        host.sendto(b"begin", (SERVER, 4000))
        assert receives(server)
        move_to_b(fabric)
        assert gets_through(server, ("203.0.113.12", 4001), host)


@pytest.mark.parametrize("group", [NAT_GROUP, UNTRACKED_GROUP], ids=["tracked", "untracked"])
def test_only_a_tracked_flow_outlives_its_rule(fabric: Fabric, group: SecurityGroup) -> None:
    """AWS cuts an untracked flow at once when its rule goes; a tracked one lives until it ends."""
    fabric.apply(with_group(replace(group, ingress=(*group.ingress, Ingress("udp", 4001, 4001, ("0.0.0.0/0",))))))
    with udp(fabric.namespace("a"), FLOATING, 4001) as host, udp(fabric.internet_netns, SERVER, 4000) as server:
        server.sendto(b"begin", (ELASTIC, 4001))
        assert receives(host)
        host.sendto(b"answer", (SERVER, 4000))
        assert receives(server)
        fabric.apply(with_group(SecurityGroup("sg-nat")))
        server.sendto(b"go on", (ELASTIC, 4001))
        assert receives(host) is (group is NAT_GROUP)


def test_untracked_flows_are_in_no_conntrack_table(fabric: Fabric) -> None:
    fabric.apply(with_group(UNTRACKED_GROUP))
    assert ask(fabric.namespace("client"), SERVER) == ELASTIC
    assert conntrack.count(fabric.vpc_netns, FLOATING) == 0
    # ICMP is tracked whatever the rules say.
    assert "1 received" in output(fabric.namespace("client"), "ping", "-c1", "-W1", SERVER)
    assert conntrack.count(fabric.vpc_netns, FLOATING) == 1


def test_a_tracked_interface_gets_answers_from_an_untracked_one(fabric: Fabric) -> None:
    fabric.apply(with_group(SecurityGroup("sg-nat")))  # the client's own group is open
    with Echo(fabric.namespace("client"), CLIENT):
        assert ask(fabric.namespace("a"), CLIENT) == "10.0.1.11"


@pytest.mark.parametrize(
    ("ingress", "arrives"),
    [
        pytest.param((), True, id="tracked"),
        pytest.param((OPEN_TO_UDP,), False, id="untracked"),
        pytest.param((OPEN_TO_UDP, Ingress("icmp", 3, -1, ("0.0.0.0/0",))), True, id="untracked, with a rule"),
    ],
)
def test_an_icmp_error_is_related_to_tracked_flows_only(
    fabric: Fabric, ingress: tuple[Ingress, ...], arrives: bool
) -> None:
    """So path MTU discovery needs a rule of its own where flows are untracked."""
    fabric.apply(with_group(SecurityGroup("sg-nat", ingress)))
    flow = icmp.Packet((FLOATING, 4001), (SERVER, 4000), socket.IPPROTO_UDP)
    with udp(fabric.namespace("a"), FLOATING, 4001) as host:
        host.connect((SERVER, 4000))
        host.settimeout(SILENCE_SECONDS)
        with udp(fabric.internet_netns, SERVER, 4000) as server:
            host.send(b"begin")
            assert receives(server)
        icmp.send(fabric.internet_netns, ELASTIC, icmp.unreachable(icmp.PORT_UNREACHABLE, flow))
        with pytest.raises(ConnectionRefusedError if arrives else TimeoutError):
            host.recv(100)


def test_an_icmp_error_of_the_internet_reaches_its_socket(fabric: Fabric) -> None:
    fabric.apply(with_group(SecurityGroup("sg-nat", ())))
    with udp(fabric.namespace("a"), FLOATING, 4002) as host:
        host.connect((SERVER, 4003))
        host.settimeout(30)
        host.send(b"nobody listens")
        with pytest.raises(ConnectionRefusedError):
            host.recv(100)


def test_an_icmp_error_of_an_instance_reaches_the_socket_in_the_internet(fabric: Fabric) -> None:
    fabric.apply(with_group(SecurityGroup("sg-nat", (Ingress("udp", 4003, 4003, ("0.0.0.0/0",)),))))
    with udp(fabric.internet_netns, SERVER, 4002) as server:
        server.connect((ELASTIC, 4003))
        server.settimeout(30)
        server.send(b"nobody listens")
        with pytest.raises(ConnectionRefusedError):
            server.recv(100)


# --- instance metadata ------------------------------------------------------------------------------------------------


def test_metadata_is_for_hosts_and_knows_them_by_their_address(fabric: Fabric) -> None:
    peers: list[str] = []

    def answer(peer: socket.socket) -> None:
        peer.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 1)
        peers.append(peer.getpeername()[0])
        peer.sendall(b"hello")

    for key in ("a", "b"):
        server = serve_once(fabric.vpc_netns, METADATA_ADDRESS, 80, answer)
        with netns.enter(fabric.namespace(key), socket.socket) as asker:
            asker.settimeout(2)
            asker.connect((METADATA_ADDRESS, 80))
            assert asker.recv(10) == b"hello"
        server.join()
    assert peers == ["10.0.1.11", "10.0.1.12"]
    assert is_closed(fabric.namespace("client"), METADATA_ADDRESS, 80)
    assert is_closed(fabric.namespace("a"), METADATA_ADDRESS, 443)
    assert is_closed(fabric.internet_netns, METADATA_ADDRESS, 80)


def test_link_local_addresses_lead_nowhere(fabric: Fabric) -> None:
    open_to_all = SecurityGroup("sg-nat", (Ingress("all", cidrs=("0.0.0.0/0",)),))
    fabric.apply(replace(NETWORK, security_groups=(open_to_all,)))
    namespaces.ip(fabric.namespace("b"), ["address add 169.254.7.7/32 dev ens5"])
    assert is_silent(fabric.namespace("a"), "169.254.7.7")
    with Echo(fabric.namespace("b"), "10.0.1.12") as echo:
        assert ask(fabric.namespace("a"), "10.0.1.12") == "10.0.1.11"
        namespaces.ip(fabric.namespace("a"), ["address add 169.254.7.8/32 dev ens5"])
        assert is_silent(fabric.namespace("a"), "10.0.1.12", source="169.254.7.8")
    assert echo.peers == ["10.0.1.11"]


def test_a_missing_resolver_returns_an_error(fabric: Fabric) -> None:
    with pytest.raises(ConnectionRefusedError):  # at once, instead of seconds of silence at each look-up
        ask(fabric.namespace("a"), rules.RESOLVER_ADDRESS, 53)


# --- attachments ------------------------------------------------------------------------------------------------------


def test_a_detached_interface_is_a_blackhole_and_a_moved_one_works(fabric: Fabric) -> None:
    client, floating = fabric.namespace("client"), FLOATING_INTERFACE
    fabric.unplug(floating.id)
    assert fabric.holder(floating.id) is None
    assert is_silent(client, SERVER)
    assert "ens6" not in output(fabric.namespace("a"), "ip", "link")
    fabric.plug(floating, "b", "ens6")
    assert floating.mac in output(fabric.namespace("b"), "ip", "link", "show", "ens6")
    assert "state DOWN" in output(fabric.namespace("b"), "ip", "link", "show", "ens6")
    assert FLOATING not in output(fabric.namespace("b"), "ip", "address")
    become_nat(fabric.namespace("b"))
    assert ask(client, SERVER) == ELASTIC
    assert fabric.holder(floating.id) == "b"


def test_a_primary_link_is_configured_as_by_dhcp(fabric: Fabric) -> None:
    host = fabric.namespace("a")
    assert "inet 10.0.1.11/24" in output(host, "ip", "address", "show", "ens5")
    assert HOST_A.mac in output(host, "ip", "link", "show", "ens5")
    default = output(host, "ip", "route", "show", "default")
    assert default.startswith("default via 10.0.1.1 dev ens5 proto dhcp src 10.0.1.11 metric 100")


def test_an_interface_has_one_place(fabric: Fabric) -> None:
    fabric.plug(FLOATING_INTERFACE, "a", "ens6")  # it is there already
    with pytest.raises(FabricError, match="is plugged in as ens6 of a already"):
        fabric.plug(FLOATING_INTERFACE, "b", "ens6")
    with pytest.raises(FabricError, match="no host or client 'c'"):
        fabric.plug(FLOATING_INTERFACE, "c", "ens6")


def test_a_failed_plug_leaves_nothing(fabric: Fabric) -> None:
    fabric.unplug(FLOATING_INTERFACE.id)
    with pytest.raises(namespaces.NamespaceError, match="File exists"):
        fabric.plug(FLOATING_INTERFACE, "b", "ens5")  # the name is taken
    fabric.plug(FLOATING_INTERFACE, "b", "ens6")
    become_nat(fabric.namespace("b"))
    assert ask(fabric.namespace("client"), SERVER) == ELASTIC


def test_a_link_without_carrier_comes_up_after_the_next_plug(fabric: Fabric) -> None:
    client, host = fabric.namespace("client"), fabric.namespace("a")
    for carrierless in (True, False):
        (fabric.carrierless.add if carrierless else fabric.carrierless.discard)(FLOATING_INTERFACE.id)
        fabric.unplug(FLOATING_INTERFACE.id)
        fabric.plug(FLOATING_INTERFACE, "a", "ens6")
        namespaces.ip(host, ["link set ens6 up"])
        assert ("LOWER_UP" in output(host, "ip", "link", "show", "ens6")) is not carrierless
        assert not carrierless or is_silent(client, SERVER)
    become_nat(host)
    assert ask(client, SERVER) == ELASTIC


def test_power_cut_takes_every_link_until_power_on(fabric: Fabric) -> None:
    fabric.power_cut("a")
    assert is_silent(fabric.namespace("client"), SERVER)
    assert is_closed(fabric.namespace("b"), "10.0.1.11", 22)
    links = output(fabric.namespace("a"), "ip", "-br", "link", "show", "type", "veth").splitlines()
    assert len(links) == 2
    assert not any("LOWER_UP" in line for line in links)

    fabric.unplug(FLOATING_INTERFACE.id)
    fabric.plug(FLOATING_INTERFACE, "a", "ens6")
    assert "ens6" not in output(fabric.namespace("a"), "ip", "link")

    fabric.power_on("a")
    host = fabric.namespace("a")
    assert output(host, "nft", "list", "ruleset") == ""  # a boot has a fresh kernel
    assert connects(fabric.namespace("b"), "10.0.1.11", 22)
    become_nat(host)
    assert ask(fabric.namespace("client"), SERVER) == ELASTIC


def test_a_removed_host_leaves_nothing_behind(fabric: Fabric) -> None:
    space = fabric.namespace("a")
    fabric.remove_host("a")
    fabric.remove_host("a")
    assert not namespaces.path(space).exists()
    assert fabric.holder(HOST_A.id) is None
    assert is_closed(fabric.namespace("b"), "10.0.1.11", 22)


def test_changes_are_fast(fabric: Fabric) -> None:
    times: dict[str, list[float]] = {}

    def timed(name: str, work: object, *arguments: object) -> None:
        start = time.monotonic()
        work(*arguments)  # type: ignore[operator]
        times.setdefault(name, []).append(time.monotonic() - start)

    checked = NETWORK.with_interface(replace(FLOATING_INTERFACE, source_dest_check=True))
    for _ in range(5):
        timed("unplug", fabric.unplug, FLOATING_INTERFACE.id)
        timed("plug", fabric.plug, FLOATING_INTERFACE, "b", "ens6")
        timed("apply", fabric.apply, checked)
        timed("apply", fabric.apply, NETWORK)
        timed("power cut", fabric.power_cut, "b")
        fabric.power_on("b")
    medians = {name: statistics.median(values) for name, values in times.items()}
    # Measured on 2 idle cores: 20, 6, 15 and 4 ms. The limit leaves room for a busy machine.
    assert max(medians.values()) < 0.5, medians


# --- faults -----------------------------------------------------------------------------------------------------------


def test_the_ring_is_cut_and_healed(fabric: Fabric) -> None:
    a, b = fabric.namespace("a"), fabric.namespace("b")
    with Echo(a, "10.0.1.11", 5405), Echo(b, "10.0.1.12", 5405), Echo(b, "10.0.1.12", 7):
        fabric.cut("a", "b", udp_ports=[5405])
        assert is_silent(a, "10.0.1.12", 5405)
        assert is_silent(b, "10.0.1.11", 5405)
        assert ask(a, "10.0.1.12", 7) == "10.0.1.11"
        assert ask(fabric.namespace("client"), SERVER) == ELASTIC
        everything = fabric.cut("a", "b")
        assert is_silent(a, "10.0.1.12", 7)
        fabric.heal(everything)
        assert ask(a, "10.0.1.12", 7) == "10.0.1.11"
        assert is_silent(a, "10.0.1.12", 5405)
        fabric.heal()
        assert ask(a, "10.0.1.12", 5405) == "10.0.1.11"


def test_the_ring_is_cut_one_way(fabric: Fabric) -> None:
    a, b = udp(fabric.namespace("a"), "10.0.1.11", 5405), udp(fabric.namespace("b"), "10.0.1.12", 5405)
    with a, b:
        fabric.cut("a", "b", udp_ports=[5405], one_way=True)
        a.sendto(b"lost", ("10.0.1.12", 5405))
        b.sendto(b"kept", ("10.0.1.11", 5405))
        assert receives(a)
        assert not receives(b)


def test_some_packets_are_lost(fabric: Fabric) -> None:
    fabric.cut("a", "b", one_way=True, percent=30)
    with udp(fabric.namespace("a")) as a, udp(fabric.namespace("b"), "10.0.1.12", 5405) as b:
        received = 0
        b.settimeout(0.005)
        for _ in range(500):  # one by one, for the receiver's buffer is small
            a.sendto(b"x", ("10.0.1.12", 5405))
            with contextlib.suppress(TimeoutError):
                received += len(b.recv(10))
    assert 275 <= received <= 425  # 350 expected, 10 is one standard deviation


def test_a_host_is_isolated_from_what_is_named(fabric: Fabric) -> None:
    a, b = fabric.namespace("a"), fabric.namespace("b")
    with Echo(b, "10.0.1.12"), Echo(fabric.internet_netns, "192.0.2.100"), Echo(fabric.namespace("client"), CLIENT):

        def reached(namespace: str) -> set[str]:
            """What a host reaches: an internet server, the endpoint, the metadata service, the peer, the client."""
            targets = {"internet": SERVER, "api": "192.0.2.100", "ring": "10.0.1.12", "clients": CLIENT}
            found = {name for name, address in targets.items() if not is_silent(namespace, address)}
            return found | (set() if is_closed(namespace, METADATA_ADDRESS, 80) else {"imds"})

        everything = {"internet", "api", "ring", "clients", "imds"}
        assert reached(a) == everything
        for partner in sorted(everything):
            fault = fabric.isolate("a", from_={partner})
            assert reached(a) == everything - {partner}
            fabric.heal(fault)
        fabric.isolate("a")
        assert reached(a) == set()
        assert is_silent(fabric.namespace("client"), SERVER)
        # The floating interface leaves the isolated host, and the isolation stays behind.
        fabric.unplug(FLOATING_INTERFACE.id)
        fabric.plug(FLOATING_INTERFACE, "b", "ens6")
        become_nat(b)
        assert ask(fabric.namespace("client"), SERVER) == ELASTIC


def test_the_floating_interface_alone_loses_the_internet(fabric: Fabric) -> None:
    """It goes where the interface's host is told to be, and stays with that host."""
    a, b, client = fabric.namespace("a"), fabric.namespace("b"), fabric.namespace("client")
    fabric.isolate("a", from_={"internet"}, links="secondary")
    assert is_silent(client, SERVER)
    assert ask(a, SERVER) == "203.0.113.11"  # by its primary link
    fabric.unplug(FLOATING_INTERFACE.id)
    fabric.plug(FLOATING_INTERFACE, "b", "ens6")
    become_nat(b)
    assert ask(client, SERVER) == ELASTIC
    primary = fabric.isolate("b", from_={"internet"}, links="primary")
    assert is_silent(b, SERVER)
    assert ask(client, SERVER) == ELASTIC
    fabric.heal(primary)
    assert ask(b, SERVER) == "203.0.113.12"


def test_unknown_partners_are_refused(fabric: Fabric) -> None:
    with pytest.raises(FabricError, match=r"unknown partners \['moon'\]"):
        fabric.isolate("a", from_=["moon"])


# --- nothing left -----------------------------------------------------------------------------------------------------


def test_down_removes_what_a_killed_process_left(request: pytest.FixtureRequest) -> None:
    name = f"{NAME}k"
    script = (
        "import subprocess, sys, time\n"
        "from tests.support.lab.vpc_helpers import *\n"
        f"fabric = Fabric({name!r})\n"
        "fabric.up()\n"
        "with_pair(fabric)\n"
        "sleeper = subprocess.Popen(['ip', 'netns', 'exec', fabric.namespace('a'), 'sleep', '600'])\n"
        "print(sleeper.pid, flush=True)\n"
        "time.sleep(600)\n"
    )
    environment = {"PYTHONPATH": os.pathsep.join(path for path in sys.path if path)}
    request.addfinalizer(Fabric(name).down)
    with Child([sys.executable, "-c", script], environment) as maker:
        sleeper = int(maker.line(60))
        maker.kill()
    assert len(namespaces.names(f"evernat-{name}-")) == 6
    down = f"from lab.vpc.fabric import Fabric; Fabric({name!r}).down()"
    subprocess.run([sys.executable, "-c", down], check=True, env={**os.environ, **environment}, timeout=20)
    assert namespaces.names(f"evernat-{name}-") == []
    left = Path(f"/proc/{sleeper}/ns/net")  # the dead sleeper waits for this machine's init to reap it
    wait_until("the sleeper is gone", lambda: not left.exists(), 5, lambda: str(left))
    Fabric(name).down()


def test_up_starts_from_a_clean_state() -> None:
    with Fabric(f"{NAME}u") as made:
        with_pair(made)
        made.up()
        assert namespaces.names(f"evernat-{NAME}u-") == [made.internet_netns, made.operator_netns, made.vpc_netns]
        with_pair(made)
        with Echo(made.internet_netns, SERVER):
            assert ask(made.namespace("client"), SERVER) == ELASTIC
    assert namespaces.names(f"evernat-{NAME}u-") == []


@pytest.mark.parametrize("name", ["", "two-words", "Upper", "x" * 25])
def test_a_name_that_could_be_mistaken_is_refused(name: str) -> None:
    with pytest.raises(FabricError, match="a fabric's name is"):
        Fabric(name)


def test_a_client_needs_its_subnet(fabric: Fabric) -> None:
    with pytest.raises(FabricError, match="no subnet subnet-moon"):
        fabric.add_client("subnet-moon", "10.0.9.9", name="other")
    with pytest.raises(FabricError, match="no host or client 'other'"):
        fabric.namespace("other")
