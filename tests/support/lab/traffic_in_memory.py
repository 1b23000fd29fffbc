# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An event loop with an in-memory network and virtual time, for testing the traffic client and servers."""

from __future__ import annotations

import asyncio
import math
import selectors
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

SEEN = ("198.51.100.7", 4000)
WAY = 0.001  # one-way latency in seconds


class End:
    """One end of a TCP connection. It buffers data during an outage."""

    other: End

    def __init__(self, network: Network, protocol: Any) -> None:
        self.network, self.protocol, self.opened = network, protocol, network.now
        self.unsent, self.is_open = b"", True

    def write(self, data: bytes) -> None:
        assert self.is_open
        self.unsent += data
        self._send()
        if self.unsent and self.network.now < self.network.dark[1]:
            self.network.call_at(self.network.dark[1] + WAY, self._send)

    def _send(self) -> None:
        if self.unsent and self.network.passes(self.opened):
            self.network.call_later(WAY, self.other.receive, self.unsent)
            self.unsent = b""

    def receive(self, data: bytes) -> None:
        if self.is_open:
            self.protocol.data_received(data)

    def close(self) -> None:
        self.network.call_later(2 * WAY, self.other.lose)
        self.is_open = False
        self.network.call_soon(self.protocol.connection_lost, None)

    abort = close

    def lose(self) -> None:
        self.is_open = False
        self.protocol.connection_lost(None)

    def get_write_buffer_size(self) -> int:
        return len(self.unsent)

    def get_extra_info(self, name: str) -> Any:
        return {"peername": SEEN}[name]


class Network(asyncio.SelectorEventLoop):
    """A network that is down during `dark` (start, end). With `forgets`, earlier TCP connections do not recover."""

    def __init__(self, dark: tuple[float, float] = (math.inf, math.inf), forgets: bool = False) -> None:
        self.now, self.dark, self.forgets = 100.0, dark, forgets
        self.servers: dict[Any, Any] = {}
        self.ends: list[End] = []  # the client's
        self.errors: list[Any] = []
        selector: Any = selectors.SelectSelector()
        selector.select = self._skip
        super().__init__(selector)
        self.set_exception_handler(lambda _loop, error: self.errors.append(error))

    def _skip(self, seconds: float) -> list[Any]:
        self.now += seconds
        return []

    def time(self) -> float:
        return self.now

    def passes(self, opened: float = math.inf) -> bool:
        return self.now < self.dark[0] or (self.now >= self.dark[1] and not (self.forgets and opened < self.dark[0]))

    async def create_server(self, protocol: Any, address: str, port: int) -> None:
        self.servers["tcp", address, port] = protocol

    async def create_datagram_endpoint(self, protocol: Any, local_addr: Any = None, remote_addr: Any = None) -> None:
        made = self.servers[("udp", *(local_addr or SEEN))] = protocol()

        def sendto(data: bytes, to: Any = remote_addr) -> None:
            if self.passes():
                self.call_later(WAY, self.servers[("udp", *to)].datagram_received, data, local_addr or SEEN)

        socket = Mock()
        socket.dup().recvfrom.side_effect = BlockingIOError  # each datagram is delivered at once, so none waits
        made.connection_made(SimpleNamespace(sendto=sendto, get_extra_info={"socket": socket}.get))

    async def create_connection(self, protocol: Any, address: str, port: int) -> End:
        await asyncio.sleep(2 * WAY if self.passes() else 3600)
        near, far = End(self, protocol()), End(self, self.servers["tcp", address, port]())
        near.other, far.other = far, near
        for end in (near, far):
            end.protocol.connection_made(end)
        self.ends.append(near)
        return near

    async def sock_connect(self, socket: Any, address: tuple[str, int]) -> None:
        socket.reader = reader = asyncio.StreamReader()
        socket.end = await self.create_connection(
            lambda: SimpleNamespace(
                connection_made=lambda end: None,
                data_received=reader.feed_data,
                connection_lost=lambda error: reader.feed_eof(),
            ),
            *address,
        )

    async def sock_sendall(self, socket: Any, data: bytes) -> None:
        socket.end.write(data)

    async def sock_recv(self, socket: Any, length: int) -> bytes:
        if socket.reader:
            return await socket.reader.read(length)
        await asyncio.sleep(2 * WAY if self.passes() and ("udp", *socket.peer) not in self.servers else 3600)
        raise ConnectionRefusedError


class Socket:
    """A replacement for the client's sockets that delegates to the simulated network."""

    def __init__(self, *kind: Any) -> None:
        self.reader = None

    def __enter__(self) -> Socket:
        return self

    def __exit__(self, *error: Any) -> None:
        pass

    def connect(self, peer: tuple[str, int]) -> None:
        self.peer = peer

    send = setblocking = __exit__
