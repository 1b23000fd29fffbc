# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults caused by clients. Raise LabError if an injection has no effect or has a forbidden consequence."""

from __future__ import annotations

import json
import re
import select
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager

from lab import faults, netns
from lab.hosts.wait import wait_until
from lab.lab import LabError
from lab.vpc import namespaces, segment
from lab.vpc.fabric import METADATA_ADDRESS, SERVER_ADDRESSES
from plugins.module_utils._traffic.protocol import ECHO_PORT, HTTP_PORT
from tests.faults.injectors.network import REPLICATION_PORT
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

SERVER = SERVER_ADDRESSES[1]  # not the target of the case's UDP probes
ETH_P_IP = 0x0800

PCSD_PORT = 2224
DOORS = (
    (socket.SOCK_DGRAM, faults.RING_PORT),
    (socket.SOCK_DGRAM, REPLICATION_PORT),
    (socket.SOCK_STREAM, PCSD_PORT),
)
REQUESTS = 5  # for the host's credentials
COUNT_SECONDS = 10.0
SILENCE_SECONDS = 0.5

FIRST_PORT = 40000
FLOWS_FOR_A_PORT = 3
ANSWER_SECONDS = 2.0

MOST_ENTRIES = 300_000
FULL = 0.97
FILL_SECONDS = 240.0
FORGET_SECONDS = 240.0
ROUND = 4096  # datagrams between two checks of the conntrack table
KEPT_SECONDS = 900  # so that no entry expires while the table is filled
PORTS = range(1024, 65536)


@injector
def hostile_client(scene: Scene, instance: str) -> Iterator[None]:
    """Send client packets to Corosync, conntrackd and pcsd, and to the metadata service through the node.

    The packets must reach the active node, none may pass its firewall, and none may be answered.
    """
    lab = scene.lab
    client, records = lab.fabric.namespace(scene.zone.client), lab.aws.snapshot().instances
    addresses = [scene.address(instance), *(str(records[each].private_ip) for each in scene.both)]
    with _counting(scene, instance) as count, netns.enter(client, _packet_socket) as ear:
        for address in addresses:
            for kind, port in DOORS:
                _knock(client, kind, address, port)
        _ask_metadata(scene)
        wait_until(
            f"{len(DOORS)} packets to the NAT address and {REQUESTS} to the metadata service have reached the node",
            lambda: count("arrived") >= len(DOORS) + REQUESTS,
            COUNT_SECONDS,
            lambda: f"{count('arrived')} packets",
            interval=0.2,
        )
        answers = _heard(ear, {*addresses, METADATA_ADDRESS})
        if passed := count("passed"):
            raise LabError(f"{passed} forbidden packets of a client passed the firewall of {instance}")
    if answers:
        raise LabError(f"a client that may not got {len(answers)} answers, from {', '.join(sorted(set(answers)))}")
    yield


@contextmanager
def _counting(scene: Scene, instance: str) -> Iterator[Callable[[str], int]]:
    """Count the client's packets to non-public addresses, before ("arrived") and after ("passed") the firewall."""
    # With Elastic IP failover, a packet to the NAT address is rewritten to the Elastic IP, and leaves like any other.
    public = [*SERVER_ADDRESSES, *scene.interface(instance).public_ips.values()]
    match = f"ip saddr {scene.zone.client_address} ip daddr != {{ {', '.join(public)} }}"
    hooks = (("prerouting", -400, "arrived"), ("input", 400, "passed"), ("forward", 400, "passed"))
    chains = "".join(
        f"chain {hook} {{ type filter hook {hook} priority {priority}; {match} counter name {name}; }}\n"
        for hook, priority, name in hooks
    )

    def count(name: str) -> int:
        listing = scene.pair.run(instance, "nft", "--json", "list counter ip hostile", name)
        return int(json.loads(listing)["nftables"][-1]["counter"]["packets"])

    scene.pair.run(instance, "nft", f"table ip hostile {{\ncounter arrived {{ }}\ncounter passed {{ }}\n{chains}}}")
    try:
        yield count
    finally:
        scene.pair.run(instance, "nft", "delete table ip hostile")


def _packet_socket() -> socket.socket:
    return socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_IP))


def _knock(client: str, kind: socket.SocketKind, address: str, port: int) -> None:
    with netns.enter(client, lambda: socket.socket(socket.AF_INET, kind)) as door:
        door.setblocking(False)
        door.connect_ex((address, port))
        if kind == socket.SOCK_DGRAM:
            door.send(b"?")


def _ask_metadata(scene: Scene) -> None:
    lab, interface = scene.lab, scene.interface(scene.holder)
    for number in range(REQUESTS):
        packet = segment.syn((scene.zone.client_address, FIRST_PORT + number), (METADATA_ADDRESS, HTTP_PORT))
        segment.send(lab.fabric.vpc_netns, interface.id, interface.mac, packet)


def _heard(ear: socket.socket, sources: set[str]) -> list[str]:
    """Return the sources, among these, of the packets that have arrived or arrive shortly."""
    heard, until = [], time.monotonic() + SILENCE_SECONDS
    while (left := until - time.monotonic()) > 0:
        if select.select([ear], [], [], left)[0]:
            heard.append(socket.inet_ntoa(ear.recv(65535)[12:16]))
    return [source for source in heard if source in sources]


@injector
def ports_exhausted(scene: Scene, instance: str, *, ports: int = 100) -> Iterator[None]:
    """Narrow the SNAT port range for one server port, and open more flows than fit.

    The kernel normally has 64,512 ports, and behaves the same when those are exhausted.
    """
    source = f"{scene.snat_address}:{FIRST_PORT}-{FIRST_PORT + ports - 1}"
    rule = f"ip daddr {SERVER} udp dport {ECHO_PORT} snat to {source} fully-random"
    chain = f"chain narrow {{ type nat hook postrouting priority srcnat - 1; {rule}; }}"
    scene.pair.run(instance, "nft", f"table ip ports_exhausted {{ {chain}; }}")
    try:
        with ExitStack() as flows:
            made = [
                flows.enter_context(netns.enter(scene.lab.fabric.namespace(scene.zone.client), _datagram_socket))
                for _ in range(ports * FLOWS_FOR_A_PORT)
            ]
            before, answered = _without_port(scene, instance), _answered(made)
            counted = _without_port(scene, instance) - before
            if not 0 < answered <= ports:
                raise LabError(f"{answered} of {len(made)} flows were answered, with {ports} ports for them")
            if counted < len(made) - answered:
                raise LabError(f"{counted} flows were counted as having no port, of {len(made) - answered}")
            yield
    finally:
        scene.pair.run(instance, "nft", "delete table ip ports_exhausted")
        # The flows would hold all these ports for 350 s, and a repeated fault would find none free.
        flows_to_server = ["--proto", "udp", "--orig-dst", SERVER, "--dport", str(ECHO_PORT)]
        scene.pair.run(instance, "conntrack", "--delete", *flows_to_server, check=False)


def _without_port(scene: Scene, instance: str) -> int:
    """Return the number of flows that the node dropped for lack of a port."""
    told = scene.pair.run(instance, "conntrack", "--stats")
    return sum(map(int, re.findall(r"\binsert_failed=(\d+)", told)))


def _datagram_socket() -> socket.socket:
    return socket.socket(socket.AF_INET, socket.SOCK_DGRAM)


def _answered(flows: list[socket.socket]) -> int:
    """Return the number of flows that get a reply."""
    for flow in flows:
        flow.connect((SERVER, ECHO_PORT))
        flow.send(b"?")
    waiting, until = set(flows), time.monotonic() + ANSWER_SECONDS
    while waiting and (left := until - time.monotonic()) > 0:
        waiting -= set(select.select(list(waiting), [], [], left)[0])
    return len(flows) - len(waiting)


@injector
def table_full(scene: Scene, instance: str) -> Iterator[None]:
    """Fill the node's conntrack table with unanswered UDP flows, and delete them at the end.

    The table's size applies to all namespaces of the machine, so it is not changed. Above 95%, the kernel evicts such
    flows.
    """
    space = scene.lab.fabric.namespace(instance)
    most, timeout = _tracking(space, "max"), _tracking(space, "udp_timeout")
    if most > MOST_ENTRIES:
        raise LabError(f"nf_conntrack_max of this machine is {most}: at most {MOST_ENTRIES} can be filled in time")
    namespaces.sysctl(space, {"netfilter/nf_conntrack_udp_timeout": KEPT_SECONDS})
    try:
        _fill(scene.lab.fabric.namespace(scene.zone.client), space, round(most * FULL))
        yield
    finally:
        namespaces.sysctl(space, {"netfilter/nf_conntrack_udp_timeout": timeout})
        forget = f"conntrack --delete --proto udp --orig-dst {SERVER} >/dev/null 2>&1"  # it prints each deleted entry
        scene.pair.run(instance, "sh", "-c", forget, timeout=FORGET_SECONDS)


def _fill(client: str, space: str, wanted: int) -> None:
    """Open UDP flows until the namespace's conntrack table has this many entries."""
    began = time.monotonic()
    with ExitStack() as flows:
        while True:
            sender = flows.enter_context(netns.enter(client, _datagram_socket))
            for first in range(PORTS.start, PORTS.stop, ROUND):
                for port in range(first, min(first + ROUND, PORTS.stop)):
                    sender.sendto(b"", (SERVER, port))
                count = _tracking(space, "count")
                if count >= wanted:
                    return
                if time.monotonic() - began > FILL_SECONDS:
                    raise LabError(f"the table has {count} entries after {FILL_SECONDS:g} s, not {wanted}")


def _tracking(space: str, name: str) -> int:
    """Read a conntrack sysctl value in a namespace."""

    def read() -> int:
        with open(f"/proc/sys/net/netfilter/nf_conntrack_{name}") as file:
            return int(file.read())

    return netns.enter(space, read)
