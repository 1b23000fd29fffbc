# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a host address is reachable only through its own link, because security groups apply per ENI.

The client-facing ENI has an open security group, and a client or any sender to its MAC address can target any IP.
`ens5` is the primary interface, `eni` the client-facing one, and `vpn` a user's tunnel on the host.
"""

from __future__ import annotations

import os
import socket
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.support.netns.data_path import ENI_ADDRESS, ENI_MAC, KINDS, SERVICE_ADDRESS, DataPath, run, write

OWN, OWN_MAC, PEER, NEIGHBOUR = "10.0.1.11", "06:00:00:00:00:aa", "10.0.1.12", "10.0.1.50"
CONTAINERS, VPN, BY_VPN = "172.17.0.1", "192.0.2.1", "192.0.2.2"
TUNNEL = "169.254.69.1"
SSH, COROSYNC, REPLICATION = 22, 5405, 3780


@pytest.fixture(scope="module")
def commands(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    return write(tmp_path_factory.mktemp("files"), {kind: KINDS[kind] for kind in ("iptables", "nftables", "services")})


@pytest.fixture(scope="module", params=["iptables", "nftables", "services"])
def command(request: pytest.FixtureRequest, commands: dict[str, Path]) -> Path:
    return commands[request.param]


@pytest.fixture(scope="module")
def namespaces() -> Iterator[DataPath]:
    made = DataPath(f"own-{os.getpid()}")
    host, other, vpn = (made.namespace(part) for part in ("host", "other", "vpn"))
    try:
        for part in ("host", "other", "vpn"):
            run("ip", "netns", "add", made.namespace(part))
            made.ip(part, "link set lo up")
        made.ip("other", "link add subnet type bridge", "link set subnet up")
        for link, mac in (("ens5", OWN_MAC), ("eni", ENI_MAC)):
            made.ip("host", f"link add {link} address {mac} type veth peer name {link} netns {other}")
            made.ip("other", f"link set {link} master subnet up")
            made.ip("host", f"link set {link} up")
        made.ip("host", f"link add vpn type veth peer name vpn netns {vpn}", "link set vpn up")
        made.ip("vpn", f"address add {BY_VPN}/24 dev vpn", "link set vpn up", f"route add default via {VPN}")
        made.ip("host", f"address add {OWN}/24 dev ens5", f"address add {VPN}/24 dev vpn")
        made.ip("host", "link add docker0 type bridge", "link set docker0 up")
        made.ip("host", f"address add {CONTAINERS}/16 dev docker0")
        made.ip("host", *(f"address add {address}/32 dev eni" for address in (ENI_ADDRESS, SERVICE_ADDRESS)))
        made.ip("host", "route add default via 10.0.1.1 dev ens5")
        made.ip("host", "route add 10.0.1.1 dev eni table 100", "route add default via 10.0.1.1 dev eni table 100")
        made.ip("other", *(f"address add {address}/24 dev subnet" for address in (NEIGHBOUR, PEER)))
        # The VPC answers ARP: each address has its own interface's MAC.
        macs = {OWN: OWN_MAC, ENI_ADDRESS: ENI_MAC, SERVICE_ADDRESS: ENI_MAC}
        made.ip("other", *(f"neighbour add {ip} lladdr {mac} dev subnet nud permanent" for ip, mac in macs.items()))
        yield made
    finally:
        made.close()
        for name in (host, other, vpn):
            run("ip", "netns", "delete", name, check=False)


@pytest.fixture
def host(namespaces: DataPath, command: Path) -> Iterator[DataPath]:
    """With its rules just loaded, and an sshd that listens on all addresses."""
    namespaces.shell("host", "nft flush ruleset; conntrack --flush")
    namespaces.load(command)
    namespaces.tcp("host", "0.0.0.0", SSH).listen()
    yield namespaces
    namespaces.close()


@pytest.fixture
def by_the_interface(host: DataPath) -> Iterator[Callable[[str], None]]:
    """Has the neighbour send what is for an address to the clients' interface."""
    led = []

    def lead(address: str) -> None:
        host.ip("other", f"route add {address}/32 via {ENI_ADDRESS} dev subnet")
        led.append(address)

    yield lead
    host.ip("other", *(f"route del {address}/32" for address in led))


def reaches(host: DataPath, part: str, source: str, address: str) -> bool:
    client = host.tcp(part, source)
    client.settimeout(0.4)
    return client.connect_ex((address, SSH)) == 0


def test_by_its_own_link_an_address_is_reached(host: DataPath) -> None:
    assert reaches(host, "other", NEIGHBOUR, OWN)


@pytest.mark.parametrize("address", [OWN, CONTAINERS, VPN])
def test_by_the_clients_interface_no_other_address_is_reached(
    host: DataPath, by_the_interface: Callable[[str], None], address: str
) -> None:
    by_the_interface(address)
    assert not reaches(host, "other", NEIGHBOUR, address)


@pytest.mark.parametrize("address", [OWN, VPN])
def test_by_a_vpn_on_the_host_its_addresses_are_reached(host: DataPath, address: str) -> None:
    """Operators come by such a way, and `site` must not lock them out."""
    assert reaches(host, "vpn", BY_VPN, address)


@pytest.mark.parametrize("command", ["services"], indirect=True)
def test_the_nodes_tunnel_addresses_are_reachable_only_through_the_tunnel(
    host: DataPath, by_the_interface: Callable[[str], None]
) -> None:
    """Clients have a default route to the interface, so they need no trick to ask for them."""
    assert TUNNEL in host.shell("host", "ip address show dev evernat").stdout
    by_the_interface(TUNNEL)
    assert not reaches(host, "other", NEIGHBOUR, TUNNEL)
    assert not reaches(host, "vpn", BY_VPN, TUNNEL)


@pytest.mark.parametrize("port", [COROSYNC, REPLICATION])
def test_the_other_hosts_packets_come_by_the_own_link_alone(
    host: DataPath, by_the_interface: Callable[[str], None], port: int
) -> None:
    here, peer = host.udp("host", OWN, port), host.udp("other", PEER)
    here.settimeout(0.4)
    peer.sendto(b"own", (OWN, port))
    assert here.recv(10) == b"own"
    by_the_interface(OWN)
    host.udp("other", PEER).sendto(b"forged", (OWN, port))
    with pytest.raises(TimeoutError):
        here.recv(10)


def test_an_open_session_survives_that_the_rules_come(host: DataPath, command: Path) -> None:
    """`site` loads them while operators, and itself, are on the host by ssh. An earlier release had none of these."""
    host.shell("host", "nft flush ruleset")
    server = host.tcp("host", "0.0.0.0", SSH + 1)
    server.listen()
    sessions = []
    for part, source in (("other", NEIGHBOUR), ("vpn", BY_VPN)):
        client = host.tcp(part, source)
        client.connect((OWN, SSH + 1))
        sessions.append((client, server.accept()[0]))
    host.load(command)
    for client, accepted in sessions:
        say(client, accepted)
        say(accepted, client)
        accepted.close()


def say(one: socket.socket, other: socket.socket) -> None:
    one.sendall(b"?")
    other.settimeout(1.0)
    assert other.recv(1) == b"?"
