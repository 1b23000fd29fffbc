# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test servers for client.py, which measures NAT downtime.

UDP 7    echo, plus the client's address and port
TCP 7    echo
TCP 19   pushes a few bytes 10 times a second
TCP 20   an endless bulk download at a set rate
TCP 80   HTTP: returns the client's address and port, and closes

Prints `ready`, and runs until standard input is closed, or for --seconds. PRIVATE to the collection.
"""

from __future__ import annotations

import argparse
import asyncio
import socket
import struct
import sys
from typing import ClassVar, cast

from .protocol import BULK_PORT, DOWNLOAD_PORT, ECHO_PORT, HTTP_PORT, content, wait_for_end_of_input

PUSH_INTERVAL_SECONDS = 0.1
BULK_INTERVAL_SECONDS = 0.02
BULK_RATE = 20.0  # Mbit/s; low, as the NAT nodes may share this CPU
RUN_SECONDS = 4 * 3600.0
MAX_BUFFER_BYTES = 65536  # unsent data per client
# The default holds about 250 probes. If this process stalls, the overflow would count as downtime of the NAT.
UDP_BUFFER_BYTES = 4 << 20
SO_RCVBUFFORCE = 33  # like SO_RCVBUF, but root may exceed net.core.rmem_max
MAX_PROBE_BYTES = 65535
# Five seconds of the probes of eight clients, which wait only two for a reply. A flood must leave time for TCP.
MAX_BATCH_PROBES = 4096


class UdpEcho(asyncio.DatagramProtocol):
    """Answers all waiting probes at once. asyncio reads one in each turn of its loop, and falls behind under load."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.DatagramTransport, transport)
        self._receiver: socket.socket = transport.get_extra_info("socket").dup()
        try:
            self._receiver.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, UDP_BUFFER_BYTES)
        except PermissionError:
            self._receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, UDP_BUFFER_BYTES)

    def connection_lost(self, exc: Exception | None) -> None:
        self._receiver.close()

    def datagram_received(self, data: bytes, addr: tuple[str, int]) -> None:
        self._answer(data, addr)
        for _unused in range(MAX_BATCH_PROBES):
            try:
                probe, peer = self._receiver.recvfrom(MAX_PROBE_BYTES)
            except BlockingIOError:
                return
            self._answer(probe, peer)

    def _answer(self, probe: bytes, peer: tuple[str, int]) -> None:
        """Send the reply. The transport queues it if the socket is full, and drops it after any other error."""
        self._transport.sendto(probe + f"{peer[0]}:{peer[1]}".encode(), peer)


class Stream(asyncio.Protocol):
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)


class TcpEcho(Stream):
    def data_received(self, data: bytes) -> None:
        self.transport.write(data)


class Http(Stream):
    def data_received(self, data: bytes) -> None:
        peer, port = self.transport.get_extra_info("peername")
        body = f"{peer}:{port}\n"
        head = f"HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\nContent-Length: {len(body)}\r\n\r\n"
        self.transport.write(f"{head}{body}".encode())
        self.transport.close()


class Download(Stream):
    """One peer's slow download; `peers` holds all of them."""

    peers: ClassVar[set[Download]] = set()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)
        self.peers.add(self)

    def connection_lost(self, exc: Exception | None) -> None:
        self.peers.discard(self)

    @classmethod
    async def push(cls) -> None:
        number = 0
        while True:
            for peer in cls.peers:
                if peer.transport.get_write_buffer_size() < MAX_BUFFER_BYTES:
                    peer.transport.write(struct.pack("!Q", number))
            number += 1
            await asyncio.sleep(PUSH_INTERVAL_SECONDS)


class Bulk(Stream):
    """One peer's bulk download. A slow peer does not catch up later."""

    peers: ClassVar[set[Bulk]] = set()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)
        self._sent = 0
        self.peers.add(self)

    def connection_lost(self, exc: Exception | None) -> None:
        self.peers.discard(self)

    def send(self, length: int) -> None:
        if self.transport.get_write_buffer_size() < MAX_BUFFER_BYTES:
            self.transport.write(content(self._sent, length))
            self._sent += length

    @classmethod
    async def push(cls, rate: float) -> None:
        """Send to each peer at `rate` Mbit/s."""
        length = round(rate * 1e6 / 8 * BULK_INTERVAL_SECONDS)
        while True:
            for peer in cls.peers:
                peer.send(length)
            await asyncio.sleep(BULK_INTERVAL_SECONDS)


async def serve(addresses: list[str], bulk_rate: float, seconds: float = RUN_SECONDS) -> None:
    loop = asyncio.get_running_loop()
    for address in addresses:
        # One socket per address: a reply must come from the address that was queried.
        await loop.create_datagram_endpoint(UdpEcho, local_addr=(address, ECHO_PORT))
        for protocol, port in (
            (TcpEcho, ECHO_PORT),
            (Download, DOWNLOAD_PORT),
            (Bulk, BULK_PORT),
            (Http, HTTP_PORT),
        ):
            await loop.create_server(protocol, address, port)
    pushing = [asyncio.create_task(Download.push()), asyncio.create_task(Bulk.push(bulk_rate))]
    sys.stdout.write("ready\n")
    sys.stdout.flush()
    await wait_for_end_of_input(seconds)
    for task in pushing:
        task.cancel()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("addresses", nargs="+")
    parser.add_argument("--bulk-rate", type=float, default=BULK_RATE, help="Mbit/s; default: %(default)s")
    parser.add_argument("--seconds", type=float, default=RUN_SECONDS, help="exit after this time")
    options = parser.parse_args()
    asyncio.run(serve(options.addresses, options.bulk_rate, options.seconds))
