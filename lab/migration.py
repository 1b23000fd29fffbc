# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe what clients experience during a migration step, in which their NAT or public address may change.

Each client opens new TCP connections, keeps one TCP connection talking, and sends UDP from a fixed port, as WireGuard
does. A stale conntrack entry would keep that UDP flow dead, because each packet renews the entry.
"""

from __future__ import annotations

import itertools
import socket
import socketserver
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from lab import netns
from lab.vpc.fabric import SERVER_ADDRESSES, Fabric

SERVER = (SERVER_ADDRESSES[0], 7007)
UDP_SOURCE_PORT = 51820
INTERVAL_SECONDS = 0.1
REPLY_SECONDS = 0.5
RECOVERY_SECONDS = 30.0  # a flow is dead if it is silent for this long after the step
MAX_STEP_SECONDS = 3600.0
ALLOWED_DOWNTIME_SECONDS = 5.0  # for each step, in addition to the injected AWS delays


class Attempt(NamedTuple):
    began: float
    address: str  # the client's address as the server reported it; empty without a reply


@dataclass(frozen=True)
class Observation:
    """One client's experience of a step."""

    addresses: list[str]  # the public addresses of new connections, in order of first use
    downtime: float  # total seconds in which new connections failed
    udp_downtime: float
    resets: int  # how often the long TCP connection broke
    dead_flows: list[str]

    def check(self, addresses: Sequence[str], aws_delays: float = 0.0) -> None:
        assert self.addresses == list(addresses), f"expected {addresses}: {self}"
        assert not self.dead_flows, self
        assert max(self.downtime, self.udp_downtime) <= aws_delays + ALLOWED_DOWNTIME_SECONDS, self

    def check_undisturbed(self, address: str) -> None:
        self.check([address])
        assert not self.resets, self


def observe(fabric: Fabric, clients: Sequence[str], step: Callable[[], object]) -> dict[str, Observation]:
    """Run `step` while the named clients send traffic. They must have NAT beforehand."""
    flows = {name: (_NewConnections(), _FixedPortUdp(), _LongConnection()) for name in clients}
    every = [flow for own in flows.values() for flow in own]
    stop = threading.Event()
    with _servers(fabric.internet_netns), ThreadPoolExecutor(len(every)) as pool:
        try:
            running: list[Future[None]] = [
                pool.submit(netns.enter, fabric.namespace(name), partial(flow.run, stop))
                for name, own in flows.items()
                for flow in own
            ]
            timeouts: dict[_Flow, float] = dict.fromkeys(every, RECOVERY_SECONDS)
            silent = _wait_for_replies(timeouts)
            assert not silent, f"no NAT before the step: {[flow.name for flow in silent]}"
            for flow in every:
                del flow.attempts[:-1]
            step()
            # TCP doubles its retransmission timeout, so an open connection can stall for twice as long as an outage.
            for new, _udp, long in flows.values():
                timeouts[long] += downtime(new.attempts)
            silent = _wait_for_replies(timeouts)
        finally:
            stop.set()
    for each in running:
        each.result()
    return {
        name: Observation(
            list(dict.fromkeys(each.address for each in new.attempts if each.address)),
            downtime(new.attempts),
            downtime(udp.attempts),
            long.resets,
            [flow.name for flow in (new, udp, long) if flow in silent],
        )
        for name, (new, udp, long) in flows.items()
    }


def downtime(attempts: Sequence[Attempt]) -> float:
    """Return the total seconds from each failed attempt to the next attempt."""
    return round(sum(then.began - each.began for each, then in itertools.pairwise(attempts) if not each.address), 2)


def _wait_for_replies(timeouts: Mapping[_Flow, float]) -> list[_Flow]:
    """Wait until each flow gets a reply to a new request. Return the flows that exceed their timeout in seconds."""
    began = time.monotonic()
    late: set[_Flow] = set()
    while True:
        silent = {flow for flow in timeouts if not flow.has_reply_since(began)}
        late |= {flow for flow in silent if time.monotonic() > began + timeouts[flow]}
        if silent <= late:
            return [flow for flow in timeouts if flow in late]
        time.sleep(INTERVAL_SECONDS)


class _Flow:
    """A series of requests. `run` must be called in the client's network namespace."""

    name: str

    def __init__(self) -> None:
        self.attempts: list[Attempt] = []
        self._socket: socket.socket | None = None

    def run(self, stop: threading.Event) -> None:
        end = time.monotonic() + MAX_STEP_SECONDS
        while not stop.wait(INTERVAL_SECONDS) and time.monotonic() < end:
            began, reply = time.monotonic(), b""
            with suppress(OSError):
                reply = self._request()
            self.attempts.append(Attempt(began, reply.decode().partition("\n")[0]))
        if self._socket:
            self._socket.close()

    def has_reply_since(self, moment: float) -> bool:
        """Return whether the latest request began after `moment` and got a reply."""
        return any(each.address and each.began > moment for each in self.attempts[-1:])

    def _request(self) -> bytes:
        raise NotImplementedError


class _NewConnections(_Flow):
    name = "new connections"

    def _request(self) -> bytes:
        with socket.create_connection(SERVER, REPLY_SECONDS) as connection:
            return _exchange(connection)


class _FixedPortUdp(_Flow):
    name = "fixed-port UDP"

    def _request(self) -> bytes:
        if not self._socket:
            self._socket = socket.socket(type=socket.SOCK_DGRAM)
            self._socket.settimeout(REPLY_SECONDS)
            self._socket.bind(("", UDP_SOURCE_PORT))
            self._socket.connect(SERVER)
        return _exchange(self._socket)


class _LongConnection(_Flow):
    """A connection that is reopened only after a reset, like that of an application without a timeout."""

    name = "long TCP connection"
    resets = 0

    def _request(self) -> bytes:
        self._socket = self._socket or socket.create_connection(SERVER, REPLY_SECONDS)
        try:
            return _exchange(self._socket)
        except ConnectionError:
            self._socket.close()
            self._socket = None
            self.resets += 1
            raise


def _exchange(connection: socket.socket) -> bytes:
    connection.send(b"?")
    return connection.recv(4096)


class _TcpHandler(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        self.request.settimeout(MAX_STEP_SECONDS)
        with suppress(OSError):
            while self.request.recv(4096):
                self.request.sendall(f"{self.client_address[0]}\n".encode())


class _UdpHandler(socketserver.DatagramRequestHandler):
    def handle(self) -> None:
        self.wfile.write(self.client_address[0].encode())


class _TcpServer(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


@contextmanager
def _servers(namespace: str) -> Iterator[None]:
    """Run TCP and UDP servers that reply with the client's address."""
    with (
        netns.enter(namespace, lambda: _TcpServer(SERVER, _TcpHandler)) as tcp,
        netns.enter(namespace, lambda: socketserver.UDPServer(SERVER, _UdpHandler)) as udp,
    ):
        for server in (tcp, udp):
            threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            tcp.shutdown()
            udp.shutdown()
