# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The traffic that every data path must carry, as a NAT gateway does. Each case in CASES gets a new small_vpc.

test_traffic_cases.py runs them on this machine's kernel. tests/kernel runs `traffic_cases.py FOLDER CASE` on Debian's.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import socket
import struct
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path

from evernat.kernel import netconfig, netlink
from evernat.resources.eip import mirror
from evernat.state import port_failures
from lab.vpc import icmp
from tests.support.netns.data_path import SERVERS, SERVICE_MARK
from tests.support.netns.small_vpc import PUBLIC_IPS, Vpc, client_address, small_vpc, wait_for

TCP, UDP, GRE, ESP = socket.IPPROTO_TCP, socket.IPPROTO_UDP, socket.IPPROTO_GRE, socket.IPPROTO_ESP
CLIENT, SERVER, NEW_IP = client_address("a"), SERVERS[0], "198.51.100.9"
GRE_HEADER = b"\0\0\x08\0"  # begins every message
ASSURED_SECONDS = 2.2  # UDP can take the fast path after this time
TIME_EXCEEDED = 11
CASES: dict[str, Callable[[Vpc], None]] = {}
_numbers = itertools.count(20000)


def case(function: Callable[[Vpc], None]) -> Callable[[Vpc], None]:
    CASES[function.__name__] = function
    return function


class Flow:
    """A client's socket and its server. `source` is the client's public address and port, after the first `send`."""

    def __init__(self, vpc: Vpc, protocol: int, port: int = 0, zone: str = "a", is_spoke: bool = False, to: int = 0):
        self.protocol, self.target = protocol, (SERVER, to or next(_numbers))
        kind = {TCP: socket.SOCK_STREAM, UDP: socket.SOCK_DGRAM}.get(protocol, socket.SOCK_RAW)
        self.client = vpc.open(f"client-{zone}", kind, client_address(zone, is_spoke), port, protocol)
        self.server = self._listener = vpc.open("internet", kind, *self.target, protocol)
        self.source: tuple[str, int] | None = None
        self._vpc = vpc
        if protocol == TCP:
            self.server.listen()

    def attempt(self) -> None:
        """Send a first packet, which need not arrive."""
        if self.protocol != TCP:
            self.client.sendto(GRE_HEADER * 2, self.target)
            return
        timeout = self.client.gettimeout()
        self.client.setblocking(False)
        self.client.connect_ex(self.target)
        self.client.settimeout(timeout)

    def send(self, size: int = 8) -> None:
        if self.protocol == TCP and self.server is self._listener:
            self.attempt()
            self.server, self.source = self._vpc.accept(self._listener)
        source = self._transfer(self.client, self.target, self.server, size) or self.source
        assert self.source in (None, source), f"the source has changed from {self.source} to {source}"
        self.source = source

    def reply(self, size: int = 8) -> None:
        self._transfer(self.server, self.source, self.client, size)

    def exchange(self, size: int = 8) -> Flow:
        self.send(size)
        self.reply(size)
        return self

    def _transfer(self, sender: socket.socket, to: object, receiver: socket.socket, size: int) -> tuple[str, int]:
        message = GRE_HEADER + os.urandom(size)
        sender.sendto(message, to)
        try:
            data, source = receiver.recvfrom(65535)
        except TimeoutError:
            raise AssertionError(f"protocol {self.protocol}: lost from {sender.getsockname()} to {to}") from None
        assert data.endswith(message), f"protocol {self.protocol}: a duplicate from {source}"
        return source


def exchange(flows: Iterable[Flow]) -> list[Flow]:
    return [flow.exchange() for flow in flows]


def has_fast_path(vpc: Vpc) -> bool:
    return bool(vpc.on("a", netlink.chain_names, "evernat_fast"))


def established(vpc: Vpc, flows: Iterable[Flow]) -> list[Flow]:
    """Exchange packets until the flows take the fast path, if the kernel has one."""
    opened = exchange(flows)
    if has_fast_path(vpc):
        time.sleep(ASSURED_SECONDS)
        exchange(opened * 2)
        assert "[OFFLOAD]" in vpc.shell(vpc.active["a"], "cat /proc/net/nf_conntrack").stdout
    return opened


def wait_for_replica(vpc: Vpc, node: str, flows: Iterable[Flow]) -> None:
    wanted = [f"dport={each.target[1]} " if each.protocol in (TCP, UDP) else f" {each.protocol} " for each in flows]
    wait_for(lambda: all(map(vpc.replica("a", node).__contains__, wanted)), f"{wanted} in the replica on {node}")


def receive_error(listener: socket.socket) -> tuple[int, int, icmp.Packet]:
    """Return an ICMP error's type, code and quoted packet, after verifying its checksums."""
    message = listener.recv(2000)[20:]
    header = message[8:28]
    assert icmp.with_checksum(message[:2] + bytes(2) + message[4:], 2) == message, "wrong ICMP checksum"
    assert icmp.with_checksum(header[:10] + bytes(2) + header[12:], 10) == header, "wrong quoted checksum"
    ends = zip(map(socket.inet_ntoa, (header[12:16], header[16:])), struct.unpack_from("!HH", message, 28))
    return message[0], message[1], icmp.Packet(*ends, header[9])


@case
def source_ports_below_1024(vpc: Vpc) -> None:
    """NTP, IKE, DNS from port 53, and NFS. Then more sockets for one server than there are low ports."""
    exchange([*(Flow(vpc, UDP, port, to=port) for port in (123, 500, 53)), Flow(vpc, TCP, 1023)])
    server = vpc.open("internet", socket.SOCK_DGRAM, SERVERS[1], 123)
    for address, port in itertools.product((CLIENT, client_address("a", is_spoke=True)), range(130, 480)):
        with vpc.open("client-a", socket.SOCK_DGRAM, address, port) as client:
            client.sendto(b"?", server.getsockname())
            server.sendto(*server.recvfrom(1))
            assert client.recv(1) == b"?"


@case
def icmp_errors(vpc: Vpc) -> None:
    """An internet gateway translates the quoted address between the egress IP and the private one."""
    private, (tcp, udp) = vpc.config("a", "a").ip, established(vpc, [Flow(vpc, TCP), Flow(vpc, UDP)])
    at_client = vpc.open("client-a", socket.SOCK_RAW, CLIENT, protocol=socket.IPPROTO_ICMP)
    errors = (
        (icmp.UNREACHABLE, icmp.FRAGMENTATION_NEEDED),
        (icmp.UNREACHABLE, icmp.PORT_UNREACHABLE),
        (TIME_EXCEEDED, 0),
    )
    for flow, (kind, code) in itertools.product((tcp, udp), errors):
        about = icmp.Packet((private, flow.source[1]), flow.target, flow.protocol)
        message = bytes([kind, code, 0, 0]) + icmp.unreachable(code, about, 1400)[4:]
        icmp.send(vpc.namespace("internet"), flow.source[0], icmp.with_checksum(message, 2))
        assert receive_error(at_client) == (
            kind,
            code,
            icmp.Packet(flow.client.getsockname(), flow.target, flow.protocol),
        )
    assert "mtu 1400" in vpc.shell("client-a", f"ip route get {SERVER}").stdout

    at_server = vpc.open("internet", socket.SOCK_RAW, SERVER, protocol=socket.IPPROTO_ICMP)
    udp.client.close()
    udp.server.sendto(b"late", udp.source)
    about = icmp.Packet(udp.target, (private, udp.source[1]), UDP)
    assert receive_error(at_server) == (icmp.UNREACHABLE, icmp.PORT_UNREACHABLE, about)


@case
def ping_and_fragments(vpc: Vpc) -> None:
    client = vpc.open("client-a", socket.SOCK_RAW, CLIENT, protocol=socket.IPPROTO_ICMP)
    payload = socket.inet_aton(PUBLIC_IPS["a"]) * 8  # must not be taken for a quoted header
    client.sendto(icmp.with_checksum(b"\x08" + bytes(7) + payload, 2), (SERVER, 0))
    assert client.recv(100)[28:] == payload
    established(vpc, [Flow(vpc, UDP)])[0].exchange(size=20000)


@case
def hairpinning(vpc: Vpc) -> None:
    """Two clients reach each other at their public endpoints, and see those as the source (RFC 4787, REQ-9)."""
    first, *others = exchange(Flow(vpc, UDP, next(_numbers), zone) for zone in ("a", *vpc.zones))
    for other in others:
        first.client.sendto(b"opens the NAT", other.source)
    for pause in (0.1, ASSURED_SECONDS * has_fast_path(vpc), 0, 0):
        time.sleep(pause)
        for sender, receiver in (pair for other in others for pair in ((other, first), (first, other))):
            sender.client.sendto(b"!", receiver.source)
            assert receiver.client.recvfrom(20) == (b"!", sender.source)


@case
def a_spoke_network_in_every_az(vpc: Vpc) -> None:
    """Each AZ uses its own egress IP, and its connections survive moves in both directions."""
    vpc.replicate()
    places = [*itertools.product(vpc.zones, (TCP, UDP))]
    flows = established(vpc, (Flow(vpc, protocol, zone=zone, is_spoke=True) for zone, protocol in places))
    assert [flow.source[0] for flow in flows] == [PUBLIC_IPS[zone] for zone, _protocol in places]
    assert vpc.router("a", "counters") == "asked=1 left=1 answered=1\n"
    wait_for_replica(vpc, "b", flows[:2])
    for is_route_first, target in itertools.product((False, True), "ba"):
        for _step in vpc.switch_over("a", target, is_route_first):
            exchange([*flows, *(Flow(vpc, TCP, zone=zone, is_spoke=True) for zone in vpc.zones)])
    vpc.fail_over("a", "b")
    exchange([*flows, Flow(vpc, TCP, is_spoke=True)])


@case
def clients_that_are_routed_to_another_node(vpc: Vpc) -> None:
    for node in vpc.nodes:
        vpc.route("a", node)
        exchange(Flow(vpc, protocol, is_spoke=is_spoke) for protocol in (TCP, UDP) for is_spoke in (False, True))
        assert vpc.router(node, "check") == ""


@case
def servers_send_first_after_a_switchover(vpc: Vpc) -> None:
    vpc.replicate()
    flows = established(vpc, [Flow(vpc, TCP, 700), Flow(vpc, UDP, 500), Flow(vpc, GRE), Flow(vpc, ESP)])
    wait_for_replica(vpc, "b", flows)
    for _step in vpc.switch_over("a", "b"):
        opened = Flow(vpc, TCP, 800).exchange()
        if all(vpc.on(node, mirror.is_enabled, SERVICE_MARK) for node in "ab"):
            assert opened.source[1] == 0xFC00 + 800, "both nodes must choose the same port"
    for flow in flows * 3:
        flow.reply()
    exchange(flows)


@case
def port_exhaustion(vpc: Vpc) -> None:
    """The kernel's counter reaches the alert's threshold. The port range is reduced to ten ports."""
    vpc.edit("a", "1024-65535", "1024-1033")
    server = vpc.open("internet", socket.SOCK_DGRAM, SERVER, 7)
    for port in range(2000, 2010 + port_failures.MIN_FAILURES):
        vpc.open("client-a", socket.SOCK_DGRAM, CLIENT, port).sendto(b"?", server.getsockname())
    wait_for(lambda: port_failures.is_exhausted([(0.0, 0)], vpc.dropped("a")[port_failures.COUNTER], 1.0), "the alert")
    Flow(vpc, UDP).exchange()


@case
def flows_that_begin_while_the_rules_are_flushed(vpc: Vpc) -> None:
    """Another table keeps connection tracking on, as a host firewall does."""
    earlier = established(vpc, [Flow(vpc, TCP), Flow(vpc, UDP)])
    vpc.shell(
        "a", "nft 'flush ruleset; table ip own { chain input { type filter hook input priority 0; ct state new; }; }'"
    )
    flows = [Flow(vpc, TCP), Flow(vpc, UDP, 51820), Flow(vpc, GRE), Flow(vpc, ESP), Flow(vpc, UDP, is_spoke=True)]
    for flow in flows:
        flow.attempt()
    flows[3].server.sendto(bytes(8), (PUBLIC_IPS["a"], 0))
    wait_for(lambda: f"dport={flows[-1].target[1]} " in vpc.shell("a", "conntrack -L").stdout, "untranslated entries")
    vpc.router("a", "apply")
    vpc.wait_until_idle("a")
    exchange([*flows, *earlier])


@case
def a_new_egress_ip(vpc: Vpc) -> None:
    """Connections break once, when AWS swaps the address. The nodes' rules may change at any other time."""
    vpc.replicate()
    broken, *flows = established(vpc, [Flow(vpc, TCP), Flow(vpc, UDP, 51820), Flow(vpc, GRE), Flow(vpc, ESP)])
    spoke = Flow(vpc, UDP, 4500, is_spoke=True).exchange()
    vpc.public_ips["a"] = NEW_IP
    vpc.associate()
    broken.client.send(b"?")
    with contextlib.suppress(ConnectionResetError):
        raise AssertionError(f"got {broken.client.recv(1)!r} instead of a reset")
    for flow in (*flows, spoke):
        flow.source = (NEW_IP, flow.source[1])
    flows = established(vpc, [*flows, spoke, Flow(vpc, TCP)])
    wait_for_replica(vpc, "b", flows)

    def verify(node: str) -> None:
        spoke.source = None  # its address selects no egress IP, so it may continue with another
        exchange(flows)
        config = vpc.config("a", node)
        assert netconfig.faults(vpc.on(node, netconfig.read_view, config), config) == []
        assert vpc.on(node, netconfig.missing_for_start, config) == []

    vpc.edit("a", PUBLIC_IPS["a"], NEW_IP)
    verify("a")
    wait_for_replica(vpc, "b", flows)
    vpc.fail_over("a", "b")  # to a node with the former rules
    verify("b")
    vpc.edit("b", PUBLIC_IPS["a"], NEW_IP)
    verify("b")


if __name__ == "__main__":
    with small_vpc("traffic", Path(sys.argv[1])) as built:
        assert has_fast_path(built)
        CASES[sys.argv[2]](built)
