# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Endpoints of connections that must survive every failover: `endpoints.py server|client ADDRESS`.

TCP: a download with a silent client, an echo, and two connections that are idle until the client receives the command
`speak`. The client then sends on the first, and the server on both. UDP: the server sends a counter and advances it
only after a reply. On the command `tell`, the client prints how often each connection has carried data.
"""

from __future__ import annotations

import asyncio
import collections
import json
import sys

ECHO, DOWNLOAD, IDLE, EXCHANGE = 7, 19, 9, 10  # ports
INTERVAL = 0.2


class Exchange(asyncio.DatagramProtocol):
    """The server's: one client, which has to answer each number from the address that it began with."""

    def __init__(self):
        self.number, self.client = 0, None

    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, data, address):
        self.client = self.client or address
        if address == self.client and data == str(self.number).encode():
            self.number += 1

    async def push(self):
        while True:
            if self.client:
                self.transport.sendto(str(self.number).encode(), self.client)
            await asyncio.sleep(INTERVAL)


async def serve(address):
    idle = []

    async def echo(reader, writer):
        while data := await reader.read(1):
            writer.write(data)

    async def push(_reader, writer):
        while True:
            writer.write(bytes(1000))
            await writer.drain()
            await asyncio.sleep(INTERVAL)

    async def wait(reader, writer):
        idle.append(writer)
        while await reader.read(1):
            for each in idle:
                each.write(b"!")

    for port, talk in ((ECHO, echo), (DOWNLOAD, push), (IDLE, wait)):
        await asyncio.start_server(talk, address, port)
    _, exchange = await asyncio.get_running_loop().create_datagram_endpoint(Exchange, (address, EXCHANGE))
    print("ready", flush=True)
    await exchange.push()


class Answers(asyncio.DatagramProtocol):
    """The client's: it says nothing but the first word, unless it is asked."""

    def __init__(self, counts):
        self.counts, self.last = counts, b""

    def connection_made(self, transport):
        self.transport = transport
        transport.sendto(b"0")

    def datagram_received(self, data, _address):
        self.transport.sendto(data)
        self.counts["exchange"] += data != self.last
        self.last = data


async def listen(name, reader, counts):
    while await reader.read(1000):
        counts[name] += 1


async def talk(reader, writer, counts):
    while True:
        writer.write(b"?")
        counts["echo"] += len(await reader.read(1))
        await asyncio.sleep(INTERVAL)


async def ask(address):
    counts = collections.Counter()
    echo, download, first, second = [
        await asyncio.open_connection(address, port) for port in (ECHO, DOWNLOAD, IDLE, IDLE)
    ]
    loop = asyncio.get_running_loop()
    await loop.create_datagram_endpoint(lambda: Answers(counts), remote_addr=(address, EXCHANGE))
    tasks = [asyncio.create_task(talk(*echo, counts))]
    for name, (reader, _) in {"download": download, "first idle": first, "second idle": second}.items():
        tasks.append(asyncio.create_task(listen(name, reader, counts)))
    print("ready", flush=True)
    while order := await loop.run_in_executor(None, sys.stdin.readline):
        if order == "speak\n":
            first[1].write(b"!")
        print(json.dumps(counts), flush=True)


end, server = sys.argv[1:]
asyncio.run(serve(server) if end == "server" else ask(server))
