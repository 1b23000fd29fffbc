# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The traffic that NAT64 must carry or block. Each case in CASES gets a new Nat64Vpc.

test_nat64_path.py runs them on this machine's kernel. tests/kernel runs `nat64_cases.py FOLDER CASE` on Debian's.
"""

from __future__ import annotations

import contextlib
import http.server
import itertools
import os
import select
import signal
import socket
import socketserver
import struct
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from evernat.kernel import data_path, netconfig, translator
from evernat.kernel.icmp import checksum
from lab.vpc import dns64
from tests.support.netns.data_path import LINK_LOCAL, SECONDS, SERVICE_MARK
from tests.support.netns.nat64_vpc import OWN, SPOKE, STRANGER, Nat64Vpc, ipv6_client
from tests.support.netns.small_vpc import GATEWAY, PUBLIC_IPS, small_vpc, wait_for
from tests.support.netns.traffic_cases import CLIENT, SERVER, TCP, UDP, Flow, established, exchange, has_fast_path

ICMPV6, IPV6_MTU = socket.IPPROTO_ICMPV6, 24
UNREACHABLE, TIME_EXCEEDED, ECHO, ECHO_REPLY = 1, 3, 128, 129
CASES: dict[str, Callable[[Nat64Vpc], None]] = {}


def case(function: Callable[[Nat64Vpc], None]) -> Callable[[Nat64Vpc], None]:
    CASES[function.__name__] = function
    return function


class Flow64(Flow):
    """A flow from an IPv6 client to an IPv4 server."""

    def __init__(self, vpc: Nat64Vpc, protocol: int, zone: str = "a", network: int = OWN, to: int = 0) -> None:
        super().__init__(vpc, protocol, zone=zone, to=to)
        self.client = vpc.open(f"client-{zone}", self.client.type, ipv6_client(zone, network))
        self.target = dns64.synthesize(SERVER), self.target[1]


class Echo(http.server.BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + body)


def wait_for_replica(vpc: Nat64Vpc, node: str, flows: list[Flow]) -> None:
    def has_both_entries() -> bool:
        lines = vpc.replica("a", node).splitlines()
        return all(sum(f"dport={each.target[1]} " in line for line in lines) >= 2 for each in flows)

    wait_for(has_both_entries, f"the replica on {node}")


def icmp_from(listener: socket.socket, kind: int) -> tuple[str, bytes]:
    """Return the sender and the content of the next ICMPv6 message of a type. The kernel verifies its checksum."""
    message, sender = listener.recvfrom(2000)
    return (sender[0], message) if message[0] == kind else icmp_from(listener, kind)


def transfer(sender: socket.socket, receiver: socket.socket, size: int) -> None:
    data = os.urandom(size)
    sender.settimeout(SECONDS)
    threading.Thread(target=sender.sendall, args=[data], daemon=True).start()
    with receiver.makefile("rb") as stream:
        assert stream.read(size) == data


@case
def tcp_udp_and_icmp(vpc: Nat64Vpc) -> None:
    tcp, udp, _dns, _ipv4 = flows = [Flow64(vpc, TCP), Flow64(vpc, UDP), Flow64(vpc, UDP, to=53), Flow(vpc, TCP)]
    assert {flow.source[0] for flow in established(vpc, flows)} == {PUBLIC_IPS["a"]}
    assert vpc.router("a", "counters") == "asked=2 left=2 answered=2\n"
    queries = vpc.shell("a", "grep 'dport=53 ' /proc/net/nf_conntrack").stdout.splitlines()
    assert [int(line.split()[4]) <= 120 for line in queries] == [True, True]

    raw = vpc.open("client-a", socket.SOCK_RAW, ipv6_client(), protocol=ICMPV6)
    raw.sendto(bytes([ECHO]) + bytes(7) + b"ping", (tcp.target[0], 0))
    assert icmp_from(raw, ECHO_REPLY)[1].endswith(b"ping")
    udp.client.sendto(b"?", (dns64.synthesize(GATEWAY), 9))  # a private server
    sender, error = icmp_from(raw, UNREACHABLE)
    quoted = [socket.inet_ntop(socket.AF_INET6, error[at : at + 16]) for at in (16, 32)]
    assert [sender, *quoted] == [dns64.synthesize(GATEWAY), ipv6_client(), dns64.synthesize(GATEWAY)]
    for hops in (2, 3):  # the kernel and TAYGA
        udp.client.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS, hops)
        udp.attempt()
        assert icmp_from(raw, TIME_EXCEEDED)[0] == dns64.synthesize("192.0.0.8")

    at_server = vpc.open("internet", socket.SOCK_RAW, SERVER, protocol=socket.IPPROTO_ICMP)
    udp.client.close()
    udp.server.sendto(b"late", udp.source)
    assert at_server.recv(2000)[20:22] == b"\x03\x03"  # port unreachable


@case
def large_packets(vpc: Nat64Vpc) -> None:
    tcp, udp = exchange([Flow64(vpc, TCP), Flow64(vpc, UDP)])
    udp.exchange(size=1500 - 32)
    udp.client.sendto(bytes(4000), udp.target)
    wait_for(lambda: " mtu 1520 " in vpc.shell("client-a", f"ip route get {udp.target[0]}").stdout, "the MTU")
    udp.exchange(size=20000)
    assert vpc.on("a", translator.packets_received, "eni") > 20000 / 1500
    vpc.limit_mtu(SERVER, 1300)
    transfer(tcp.client, tcp.server, 1 << 20)
    assert tcp.client.getsockopt(socket.IPPROTO_IPV6, IPV6_MTU) == 1320
    transfer(tcp.server, tcp.client, 1 << 20)


@case
def curl_and_ping_by_name(vpc: Nat64Vpc) -> None:
    """An IPv6-only client uploads and downloads over a smaller MTU, while an IPv4 flow takes the fast path."""
    vpc.limit_mtu(SERVER, 1300)
    established(vpc, [Flow(vpc, TCP), Flow64(vpc, UDP)])
    vpc.ip("vpc", f"address add {dns64.ADDRESS} dev lo nodad")
    script = f"""
        ip -4 address flush dev eth0; cd /run; mkdir etc
        echo nameserver {dns64.ADDRESS} >etc/resolv.conf; echo hosts: dns >etc/nsswitch.conf; mount --bind etc /etc
        ping -c 1 -w 20 www.example
        head -c 4M /dev/urandom >sent
        curl -q -sS --noproxy '*' --max-time 50 -H Expect: -T sent -o received http://www.example/
        cmp sent received; ip route get {dns64.synthesize(SERVER)}
    """
    resolver = dns64.Server(vpc.namespace("vpc"), {"www.example": SERVER}, lambda _client: True)
    with contextlib.closing(resolver), vpc.on("internet", socketserver.TCPServer, (SERVER, 80), Echo) as server:
        server.timeout = SECONDS
        threading.Thread(target=server.handle_request, daemon=True).start()
        assert " mtu 1320 " in vpc.shell("client-a", script).stdout


@case
def connections_survive_moves(vpc: Nat64Vpc) -> None:
    vpc.replicate()
    places = [*itertools.product(vpc.zones, (OWN, SPOKE), (TCP, UDP))]
    flows = exchange(Flow64(vpc, protocol, zone, network) for zone, network, protocol in places)
    assert [flow.source[0] for flow in flows] == [PUBLIC_IPS[zone] for zone, *_rest in places]
    wait_for_replica(vpc, "b", flows[:4])
    if len(vpc.nodes) > 2:
        assert ipv6_client() not in vpc.replica("c", "c")
    for is_route_first, target in itertools.product((False, True), "ba"):
        for _step in vpc.switch_over("a", target, is_route_first):
            exchange([*flows, *(Flow64(vpc, TCP, network=network) for network in (OWN, SPOKE))])
    assert [vpc.router(node, "check") for node in "ab"] == ["", ""]


@case
def clients_with_the_same_port_survive_a_failover(vpc: Nat64Vpc) -> None:
    """Some of 60 clients share a transit address. The server sends first, so only the replica can select the client."""
    vpc.replicate()
    addresses = [ipv6_client(host=0x100 + number) for number in range(60)]
    vpc.shell("client-a", "ip -batch - <<END\n" + "".join(f"a add {a} dev eth0 nodad\n" for a in addresses) + "END")
    listener = vpc.open("internet", socket.SOCK_STREAM, SERVER, 7)
    listener.listen()
    ends = []
    for address in addresses:
        client = vpc.open("client-a", socket.SOCK_STREAM, address, 40000)
        client.connect((dns64.synthesize(SERVER), 7))
        ends.append((client, vpc.accept(listener)[0]))
    wait_for(lambda: vpc.replica("a", "b").count("dport=7 ") == 120, "the replica")
    assert 30 < len({word for word in vpc.replica("a", "b").split() if word.startswith("src=0.")}) < 60
    vpc.stop_translator("a")
    vpc.fail_over("a", "b")
    for client, server in ends:
        transfer(server, client, 100)
        transfer(client, server, 100)
    mark = SERVICE_MARK if vpc.nodes["a"]["router_services"] else 0x45
    assert vpc.shell("b", f"conntrack -D -f ipv6 --mark {mark}").stdout.count("\n") == 60


@case
def clients_that_are_routed_to_another_node(vpc: Nat64Vpc) -> None:
    for node in vpc.nodes:
        vpc.route("a", node)
        exchange(Flow64(vpc, protocol, network=network) for protocol in (TCP, UDP) for network in (OWN, SPOKE))


@case
def only_clients_reach_only_servers(vpc: Nat64Vpc) -> None:
    flow, settings = Flow64(vpc, UDP).exchange(), vpc.nodes["a"]
    entries = vpc.shell("a", "cat /proc/net/nf_conntrack").stdout.split()
    transit = next(word[4:] for word in entries if word.startswith("src=0."))
    vpc.ip("vpc", f"address add {LINK_LOCAL} dev lo")
    vpc.ip("vpc", f"route add ::/0 via fe80::a dev subnet table {ord('a')}")
    vpc.ip("a", "address add 2001:db8:1::a dev ens5 nodad", "address add 172.17.0.1 dev lo")
    vpc.ip("a", "route add default via fe80:ec2::1 dev ens5")
    vpc.ip("b", "address add 2001:db8:1::b dev ens5 nodad")
    vpc.ip("a", "route add 2001:db8:1::b dev ens5")
    vpc.ip("client-a", f"address add {transit} dev lo")
    vpc.ip("client-a", f"address add {flow.target[0]} dev lo nodad")
    listeners = [vpc.open(part, socket.SOCK_DGRAM, "::", 7) for part in ("a", "b", "vpc", "internet")]

    def send(source: str, target: str, port: int = 7, source_port: int = 0) -> None:
        with vpc.open("client-a", socket.SOCK_DGRAM, source, source_port) as sender:
            sender.sendto(f"{source} to {target}".encode(), (target, port))

    port = flow.client.getsockname()[1]
    send(flow.target[0], f"fd64::{transit}", port, flow.target[1])
    send(transit, SERVER)
    vpc.ip("client-a", f"address del {flow.target[0]}/128 dev lo", f"address del {transit}/32 dev lo")
    send(CLIENT, transit, port)
    send(ipv6_client(network=STRANGER), flow.target[0])
    own = [settings[name] for name in ("router_eni_ip", "router_sync_address", "router_sync_peer")]
    for target in (LINK_LOCAL, "127.0.0.1", "0.0.0.0", "255.255.255.255", "172.17.0.1", transit, *own):
        send(ipv6_client(), dns64.synthesize(target))
    for target in ("2001:db8:1::a", "2001:db8:1::b", f"fd64:29b::{SERVER}"):
        send(ipv6_client(), target)
    flow.exchange()
    assert [each.recv(100) for each in select.select(listeners, [], [], 0.2)[0]] == []
    send(ipv6_client(), flow.target[0])
    assert listeners[-1].recv(100)


@case
def a_stopped_node_sends_nothing_if_ipv6_routing_is_stale(vpc: Nat64Vpc) -> None:
    flow = Flow64(vpc, UDP).exchange()
    with mock.patch.object(translator, "follow"):
        vpc.on("a", netconfig.tear_down, vpc.config("a", "a"))
    flows = [flow, Flow64(vpc, UDP)]
    for each in flows:
        each.attempt()
    assert select.select([each.server for each in flows], [], [], 0.3)[0] == []


@case
def a_reply_whose_checksum_becomes_zero_arrives(vpc: Nat64Vpc) -> None:
    """One payload in 65,535 has that checksum when it leaves TAYGA. The second size is fragmented."""
    flow = Flow64(vpc, UDP).exchange()
    entry = vpc.shell("a", f"conntrack -L -f ipv6 -p udp --dport {flow.target[1]}").stdout
    reply = dict(word.split("=") for word in entry.split() if "=" in word)  # the entry's second tuple wins
    addresses = b"".join(socket.inet_pton(socket.AF_INET6, reply[key]) for key in ("src", "dst"))
    for size in (2, 3000):
        length = size + 8
        headers = addresses + struct.pack("!5H", length, UDP, int(reply["sport"]), int(reply["dport"]), length)
        payload = checksum(headers).to_bytes(2).ljust(size, b"\0")
        flow.server.sendto(payload, flow.source)
        assert flow.client.recv(size) == payload


@case
def damage_is_found_and_repaired(vpc: Nat64Vpc) -> None:
    flow, command = Flow64(vpc, TCP).exchange(), vpc.file("a", "evernat-nat64")
    for damage in (
        "nft flush chain ip6 evernat forward",
        "nft delete table ip evernat_nat64",
        "ip -6 route del default via fe80:ec2::1 table 100",
        "ip -4 route flush dev evernat64 table 100",
        "ip -6 rule del lookup 100",
        "ip -6 address flush dev eni",
        "ip link set evernat64 down",
        "sysctl -qw net.ipv6.conf.all.forwarding=0",
    ):
        before = vpc.on("a", data_path.fingerprint)
        found = vpc.shell("a", f"{damage}; {command} check", check=False)
        assert (found.returncode, found.stdout[: len(translator.MISSING)]) == (1, translator.MISSING), damage
        assert vpc.on("a", data_path.fingerprint) != before, damage
        vpc.shell("a", f"{command} apply; {command} check")
        flow.exchange()
    assert vpc.router("a", "check") == ""

    vpc.translators["a"].send_signal(signal.SIGSTOP)
    wait_for(lambda: "not processing" in vpc.on("a", translator.probe, 0.1), "a failed probe")
    vpc.stop_translator("a")
    assert vpc.router("a", "check || true") == "missing: NAT64 translator evernat-nat64.service\n"
    vpc.file("", "systemctl.log").unlink()
    vpc.ip("a", "link del evernat64")
    assert "does not exist" in vpc.on("a", translator.probe, 0.1)
    vpc.router("a", "apply")
    assert vpc.file("", "systemctl.log").read_text() == "--no-block restart evernat-nat64.service\n"
    vpc.start_translator("a")
    flow.exchange()


@case
def a_flow_that_began_without_the_rules(vpc: Nat64Vpc) -> None:
    good, stale = Flow64(vpc, UDP).exchange(), Flow64(vpc, UDP)
    vpc.shell("a", "nft flush chain ip6 evernat postrouting")
    stale.attempt()
    wait_for(lambda: f"dport={stale.target[1]} " in vpc.shell("a", "conntrack -L -f ipv6").stdout, "the entry")
    vpc.router("a", "apply")
    vpc.wait_until_idle("a")
    good.reply()
    stale.exchange()


@case
def removal_and_the_route_of_the_primary_link(vpc: Nat64Vpc) -> None:
    ipv4, _ipv6 = exchange([Flow(vpc, TCP), Flow64(vpc, TCP)])
    command = vpc.file("a", "evernat-nat64")
    vpc.stop_translator("a")
    vpc.shell("a", f"{command} remove; {command} remove")
    state = (
        "ip link; ip -6 rule; ip route show table all; ip neighbour show nud permanent; nft list tables; ip6tables -S"
    )
    left = vpc.shell("a", f"{state}; cat /proc/net/nf_conntrack").stdout
    traces = ("nat64", "fd64", "ff9b", "ec2::", "ip6 evernat", "lookup 10", "src=0.", "blackhole default dev lo")
    assert [each for each in traces if each in left] == []
    sysctls = "cd /proc/sys/net/ipv6; cat conf/all/forwarding fwmark_reflect conf/ens5/accept_ra"
    assert vpc.shell("a", sysctls).stdout.split() == ["0", "0", "1"]
    ipv4.exchange()

    router = vpc.open("vpc", socket.SOCK_RAW, "::", protocol=ICMPV6)
    router.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
    advertisement = bytes([134, 0, 0, 0, 64, 0x80, 7, 8]) + bytes(8)
    router.sendto(advertisement, ("ff02::1", 0, 0, vpc.on("vpc", socket.if_nametoindex, "subnet")))
    wait_for(lambda: "dev ens5" in vpc.shell("a", "ip -6 route show default").stdout, "the advertised route")
    vpc.router("a", "apply")
    assert [line.split()[4] for line in vpc.shell("a", "ip -6 route show default").stdout.splitlines()] == ["ens5"]


if __name__ == "__main__":
    with small_vpc("nat64", Path(sys.argv[1]), Nat64Vpc) as built:
        assert has_fast_path(built)
        CASES[sys.argv[2]](built)
