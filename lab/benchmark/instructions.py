# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the kernel cost of packets and connections. Runs in the QEMU VM, whose clock counts instructions.

The argument is an `Order` as JSON, and the output is a JSON list of `Sample`. Each data path has its own client, VPC,
host and server namespaces. As in a VPC, forwarded traffic enters and leaves the host on one link. The same topology
with a direct link in place of the host gives the baseline to subtract.

There is a single CPU. The kernel delivers a packet during the sender's system call, so no process waits for one.
"""

from __future__ import annotations

import glob
import importlib
import json
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TypedDict

from lab import netns

CLIENT, SERVER, GATEWAY = "10.0.2.5", "192.0.2.10", "10.0.1.1"
WIRE = "wire"
PACKET_PORT, CONNECTION_PORT = 4000, 80
PACKETS, CONNECTIONS = 1000, 100  # in a sample
FIRST = 20  # packets or connections that are not measured
UNTIL_KNOWN = 3.0  # seconds: then the kernel takes a UDP exchange for a connection that lasts
COMMAND_SECONDS = 60.0
ANSWER_LIMIT = struct.pack("ll", 10, 0)  # seconds, which the kernel watches: Python's own limit costs a call each time
AGENTS = "/usr/lib/ocf/lib/evernat-*"
NETLINK_NETFILTER, CONNECTION_EVENTS, SO_RCVBUFFORCE, EVENT_ROOM = 12, 0b111, 33, 1 << 26

Clock = Callable[[], int]


class DataPath(TypedDict):
    """`setup`: a shell script for the host's namespace, where the link `eni` is still down.

    `leaves_as`: the source address of what has passed the host. `link`: what the agents are to give the link: an
    address, and for a service its mark and its Elastic IP. Empty: `setup` configures the link.
    """

    setup: str
    leaves_as: str
    link: Sequence[int | str]
    replicated: bool


class Order(TypedDict):
    paths: Mapping[str, DataPath]
    mac: str
    rounds: int


class Sample(TypedDict):
    """Instructions for each packet or connection. `load`: `out`, `in` or `connection`."""

    round: int
    path: str
    load: str
    instructions: float


def main(order: Order) -> list[Sample]:
    sys.path[:0] = glob.glob(AGENTS)[:1]
    ways = [Way(WIRE, None, order["mac"]), *(Way(name, path, order["mac"]) for name, path in order["paths"].items())]
    for way in ways:
        way.make_known()
    return [sample for number in range(order["rounds"]) for way in ways for sample in way.samples(number)]


class Way:
    """From a client to a server, by a host with this data path."""

    def __init__(self, name: str, path: DataPath | None, mac: str) -> None:
        self._name = name
        self._mac = mac
        self._leaves_as = path["leaves_as"] if path else CLIENT
        self._connect(at_host="host" if path else "vpc")
        if path:
            self._set_up(path)
        self._client = netns.enter(self.inside("client"), lambda: _datagrams(CLIENT))
        self._server = netns.enter(self.inside("server"), lambda: _datagrams(SERVER))
        self._listener = netns.enter(self.inside("server"), lambda: socket.create_server((SERVER, CONNECTION_PORT)))
        self._events = netns.enter(self.inside("host"), _listen) if path and path["replicated"] else None

    def make_known(self) -> None:
        """Raises RuntimeError if packets don't leave the host as they should."""
        self._client.sendto(b"?", (SERVER, PACKET_PORT))
        source = self._server.recvfrom(1)[1]
        if source != (self._leaves_as, PACKET_PORT):
            raise RuntimeError(f"{self._name}: packets leave as {source}")
        self.send_both(FIRST)
        time.sleep(UNTIL_KNOWN)
        self._talk(FIRST)

    def samples(self, number: int) -> list[Sample]:
        """One of each load, in a round with this number."""
        self.send_both(FIRST)  # whoever was silent for half a minute has left the fast path
        out, back = self.send_both(PACKETS)
        spent = {"out": out, "in": back, "connection": self._talk(CONNECTIONS)}
        return [Sample(round=number, path=self._name, load=load, instructions=value) for load, value in spent.items()]

    def inside(self, place: str) -> str:
        return f"{self._name}-{place}"

    def _connect(self, at_host: str) -> None:
        """`at_host`: where the link ends that leads to the host."""
        client, vpc, host, server = (self.inside(place) for place in ("client", "vpc", "host", "server"))
        _ip(
            *(f"netns add {each}" for each in (client, vpc, host, server)),
            f"link add clients netns {vpc} type veth peer name eth0 netns {client}",
            f"link add servers netns {vpc} type veth peer name eth0 netns {server}",
            f"link add host netns {vpc} type veth peer name eni address {self._mac} netns {self.inside(at_host)}",
        )
        for end, address, router in ((client, CLIENT, "10.0.2.1"), (server, SERVER, "192.0.2.1")):
            _ip(f"address add {address}/24 dev eth0", "link set eth0 up", f"route add default via {router}", inside=end)
        _ip(
            "address add 10.0.2.1/24 dev clients",
            "address add 192.0.2.1/24 dev servers",
            f"address add {GATEWAY}/24 dev host",
            *(f"link set {link} up" for link in ("clients", "servers", "host")),
            # Without an address the kernel would drop what comes from a client there.
            *(["address add 10.0.1.98/32 dev eni", "link set eni up"] if at_host == "vpc" else []),
            "rule add iif clients lookup 7",
            "rule add iif servers lookup 7",
            f"neighbour add 10.0.1.99 lladdr {self._mac} dev host nud permanent",
            "route add default via 10.0.1.99 dev host table 7",
            inside=vpc,
        )
        netns.enter(vpc, lambda: Path("/proc/sys/net/ipv4/ip_forward").write_text("1"))

    def _set_up(self, path: DataPath) -> None:
        host = self.inside("host")
        _run("ip", "netns", "exec", host, "sh", "-euc", path["setup"])
        if path["link"]:
            address, *service = path["link"]
            agents = importlib.import_module("evernat.kernel.netconfig")
            link = (self._mac, address, ("10.0.1.0", 24), GATEWAY, 100, 100)
            config = (
                agents.PermanentLinkConfig(*link, mark=service[0], nat_ip=service[1])
                if service
                else agents.LinkConfig(*link)
            )
            netns.enter(host, lambda: agents.configure(config))

    def send_both(self, count: int, clock: Clock = time.monotonic_ns) -> tuple[float, float]:
        """Smallest packets to the server, then as many to the client."""
        return (
            _send(count, self._client, self._server, (SERVER, PACKET_PORT), clock),
            _send(count, self._server, self._client, (self._leaves_as, PACKET_PORT), clock),
        )

    def _talk(self, count: int) -> float:
        """Short connections: a question, an answer, and the end. Returns the instructions for each."""
        spent = netns.enter(self.inside("client"), lambda: _connect_often(count, self._listener))
        if self._events:
            _forget(self._events)
        return spent


def _datagrams(address: str) -> socket.socket:
    made = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, ANSWER_LIMIT)
    made.bind((address, PACKET_PORT))
    return made


def _send(count: int, sender: socket.socket, receiver: socket.socket, to: tuple[str, int], clock: Clock) -> float:
    """Return the clock's nanoseconds per packet, including both sockets."""
    began = clock()
    for _number in range(count):
        sender.sendto(b"?", to)
        receiver.recv(1)
    return (clock() - began) / count


def _connect_often(count: int, listener: socket.socket) -> float:
    began = time.monotonic_ns()
    for _number in range(count):
        with socket.socket() as client:
            client.connect((SERVER, CONNECTION_PORT))
            with listener.accept()[0] as server:
                client.send(b"?" * 100)
                server.recv(100)
                server.send(b"!" * 100)
                client.recv(100)
    return (time.monotonic_ns() - began) / count


def _listen() -> socket.socket:
    """Hears of connections as conntrackd does: so the kernel has the work of telling."""
    events = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
    events.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, EVENT_ROOM)
    events.bind((0, CONNECTION_EVENTS))
    return events


def _forget(events: socket.socket) -> None:
    try:
        while events.recv(1 << 16, socket.MSG_DONTWAIT):
            pass
    except BlockingIOError:
        pass


def _ip(*lines: str, inside: str = "") -> None:
    _run("ip", *(["-n", inside] if inside else []), "-batch", "-", text="\n".join(lines))


def _run(*argv: str, text: str = "") -> str:
    done = subprocess.run(argv, input=text, capture_output=True, text=True, timeout=COMMAND_SECONDS, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(argv)} ended with {done.returncode}: {done.stderr}")
    return done.stdout


if __name__ == "__main__":
    print(json.dumps(main(json.loads(sys.argv[1]))))
