# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send test traffic through a NAT to server.py and log the results as JSON lines (see record.py).

Runs a UDP probe every 10 ms, a new TCP connection every 100 ms, long TCP flows (echo and download), and a verified bulk
download. Exits when standard input is closed, or after --seconds.

PRIVATE to the collection.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import itertools
import json
import os
import socket
import struct
import time
from pathlib import Path
from typing import cast

from .protocol import (
    BULK_PORT,
    CLOSED_PORT,
    DOWNLOAD_PORT,
    ECHO_PORT,
    HTTP_PORT,
    content,
    recovery_timeout,
    wait_for_end_of_input,
)

REPLY_TIMEOUT_SECONDS = 2.0
CONNECT_TIMEOUT_SECONDS = 1.0
ECHO_SECONDS = 0.1  # time between two messages of an echo flow
FLOW_GAP_SECONDS = 0.25  # a flow that receives no data for this long logs a gap
LOG_SECONDS, LOG_BULK_SECONDS = 1.0, 0.1  # time between a flow's "alive" log lines: normal flows, bulk download
STALL_SECONDS = 0.05  # if this program itself runs late by more than this, it logs a stall
DRAIN_SECONDS = 0.5  # wait for late replies at exit
NETWORK_ERRORS = (OSError, asyncio.TimeoutError)  # before Python 3.11, asyncio's timeout is not an OSError


class Log:
    """The JSON log file. Each line is written in one piece, because tests append lines of their own."""

    def __init__(self, path: Path) -> None:
        self._file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        self._lines: list[str] = []

    def add(self, kind: str, moment: float | None = None, **values: object) -> None:
        self._lines.append(json.dumps({"t": moment or time.monotonic(), "kind": kind, **values}))

    def flush(self) -> None:
        if self._lines:
            os.write(self._file, ("\n".join(self._lines) + "\n").encode())
            self._lines.clear()


class Probes(asyncio.DatagramProtocol):
    """Numbered UDP packets on one socket, so they are one flow to a NAT."""

    def __init__(self, log: Log) -> None:
        self._log = log
        self._pending: dict[int, float] = {}
        self._number = 0
        self._answered_at = self._restored_at = time.monotonic()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.DatagramTransport, transport)

    def send(self) -> None:
        self._number += 1
        self._pending[self._number] = time.monotonic()
        self._transport.sendto(struct.pack("!Q", self._number))

    def datagram_received(self, data: bytes, _peer: tuple[str, int]) -> None:
        now = time.monotonic()
        if now - self._answered_at >= FLOW_GAP_SECONDS:
            self._restored_at = now
        self._answered_at = now
        (number,) = struct.unpack("!Q", data[:8])
        sent = self._pending.pop(number, None)
        if sent is not None:  # else it was already logged as lost
            self._log.add("udp", now, n=number, sent=sent, seen=data[8:].decode())

    def error_received(self, exc: Exception) -> None:
        """Ignore the error: the probe will be logged as lost."""

    def expire(self, older_than: float) -> None:
        """Log pending probes sent before this time as lost."""
        for number, sent in list(self._pending.items()):
            if sent > older_than:
                break
            del self._pending[number]
            self._log.add("lost", n=number, sent=sent)

    def could_have_resumed(self, silent_since: float) -> bool:
        """Return whether the path has worked for long enough that a TCP flow has retransmitted since an outage."""
        outage = max(0.0, self._restored_at - silent_since)
        return self._answered_at - self._restored_at >= recovery_timeout(outage)

    @property
    def pending(self) -> int:
        return len(self._pending)


class Flow(asyncio.Protocol):
    """A long TCP connection that logs its gaps and its end."""

    log_seconds = LOG_SECONDS

    def __init__(self, name: str, log: Log) -> None:
        self._name, self._log = name, log
        self._last = self._logged = time.monotonic()
        self._number = 0
        self._open = False
        self._renewed = 0

    def log(self, event: str, moment: float | None = None, **values: object) -> None:
        self._log.add("flow", moment, flow=self._name, event=event, **values)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self._open = True
        self._last = time.monotonic()
        self.log("open")

    def send(self) -> None:
        if self._open:
            self._number += 1
            self._transport.write(struct.pack("!Q", self._number))

    def data_received(self, _data: bytes) -> None:
        now = time.monotonic()
        if now - self._last >= FLOW_GAP_SECONDS:
            self.log("gap", now, **{"from": self._last}, last=now)
        self._last = now
        if now - self._logged >= self.log_seconds:
            self.report()

    def report(self) -> None:
        self._logged = time.monotonic()
        self.log("alive", last=self._last)

    def connection_lost(self, exc: Exception | None) -> None:
        if self._open:
            self._open = False
            self.log("closed", last=self._last, error=_describe(exc))

    def end(self) -> None:
        """Close the flow without logging it as closed."""
        if self._open:
            self.report()
            self._open = False
            self._transport.abort()

    def is_over(self, silence: float, probes: Probes) -> bool:
        """Return whether the flow is closed, or idle for `silence` seconds although it could have resumed."""
        is_idle = time.monotonic() - self._last > silence
        return not self._open or (is_idle and probes.could_have_resumed(self._last))

    def renew(self) -> None:
        """Close the flow and start again under a new name."""
        if self._open:
            self._open = False
            self.log("closed", last=self._last, error="no data")
            self._transport.abort()
        self._renewed += 1
        self._name = f"{self._name.partition('/')[0]}/{self._renewed + 1}"
        self.log("opening")


class BulkFlow(Flow):
    """A bulk download, checked byte by byte. Wrong bytes end it."""

    log_seconds = LOG_BULK_SECONDS

    def __init__(self, name: str, log: Log) -> None:
        super().__init__(name, log)
        self._received = 0

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._received = 0
        super().connection_made(transport)

    def data_received(self, data: bytes) -> None:
        if data != content(self._received, len(data)):
            self.connection_lost(ValueError(f"wrong data from byte {self._received} on"))
            self._transport.abort()
            return
        self._received += len(data)
        super().data_received(data)

    def report(self) -> None:
        self._logged = time.monotonic()
        self.log("alive", last=self._last, bytes=self._received)


class Client:
    def __init__(self, options: argparse.Namespace) -> None:
        self._options = options
        self._log = Log(options.record)
        self._probes = Probes(self._log)
        self._echoes = [Flow(f"echo-{number + 1}", self._log) for number in range(options.echo_flows)]
        self._downloads = [Flow(f"download-{number + 1}", self._log) for number in range(options.download_flows)]
        self._bulk = [BulkFlow("bulk", self._log)] if options.bulk else []

    async def run(self) -> None:
        loop = asyncio.get_running_loop()
        target, other = self._options.servers[0], self._options.servers[-1]
        await loop.create_datagram_endpoint(lambda: self._probes, remote_addr=(target, ECHO_PORT))
        self._log.add("start")
        for flow in self._flows():
            flow.log("opening")
        tasks = [
            asyncio.create_task(self._tick()),
            asyncio.create_task(self._connect_loop()),
            *(asyncio.create_task(self._open(flow, target, ECHO_PORT)) for flow in self._echoes),
            *(asyncio.create_task(self._open(flow, other, DOWNLOAD_PORT)) for flow in self._downloads),
            *(asyncio.create_task(self._open(flow, other, BULK_PORT)) for flow in self._bulk),
            *([asyncio.create_task(self._probe_icmp(target))] if self._options.icmp else []),
        ]
        ended = asyncio.create_task(wait_for_end_of_input(self._options.seconds))
        done, _pending = await asyncio.wait([ended, *tasks[:2]], return_when=asyncio.FIRST_COMPLETED)
        for task in tasks:
            task.cancel()
        for task in done:
            task.result()  # raise a task's error
        await self._drain()

    def _flows(self) -> list[Flow]:
        return [*self._echoes, *self._downloads, *self._bulk]

    async def _tick(self) -> None:
        """Every 10 ms, send a probe and the echo messages that are due, expire probes and flush."""
        interval = self._options.udp_interval
        due = time.monotonic()
        turns = itertools.cycle(_turns(self._echoes, max(1, round(ECHO_SECONDS / interval))))
        while True:
            now = time.monotonic()
            if now - due > STALL_SECONDS:
                self._log.add("stall", now, seconds=now - due)
                due = now
            self._probes.send()
            for flow in next(turns):
                flow.send()
            self._probes.expire(now - REPLY_TIMEOUT_SECONDS)
            self._log.flush()
            due += interval
            await asyncio.sleep(max(0.0, due - time.monotonic()))

    async def _connect_loop(self) -> None:
        running: set[asyncio.Task[None]] = set()
        number = 0
        while True:
            server = self._options.servers[number % len(self._options.servers)]
            task = asyncio.create_task(self._connect_once(server))
            running.add(task)
            task.add_done_callback(running.discard)
            number += 1
            await asyncio.sleep(self._options.tcp_interval)

    async def _connect_once(self, server: str) -> None:
        start = time.monotonic()
        with socket.socket(_family(server)) as connection:
            connection.setblocking(False)
            try:
                seen = await asyncio.wait_for(_fetch(connection, server), CONNECT_TIMEOUT_SECONDS)
            except NETWORK_ERRORS as error:
                self._log.add("tcp", start=start, ok=False, server=server, error=_describe(error))
                return
        self._log.add("tcp", start=start, ok=bool(seen), server=server, seen=seen)

    async def _open(self, flow: Flow, server: str, port: int) -> None:
        """Connect a long flow. With --renew, reconnect when it ends."""
        await _connect(flow, server, port)
        silence = self._options.renew
        while silence:
            while not flow.is_over(silence, self._probes):
                await asyncio.sleep(LOG_SECONDS)
            flow.renew()
            await _connect(flow, server, port)

    async def _probe_icmp(self, server: str) -> None:
        """Log whether an ICMP error arrives. The kernel accepts it only if the NAT translated it."""
        loop = asyncio.get_running_loop()
        came = False
        while not came:
            with socket.socket(_family(server), socket.SOCK_DGRAM) as probe:
                probe.setblocking(False)
                probe.connect((server, CLOSED_PORT))
                try:
                    probe.send(b"?")
                    await asyncio.wait_for(loop.sock_recv(probe, 1), CONNECT_TIMEOUT_SECONDS)
                except ConnectionRefusedError:
                    came = True
                except NETWORK_ERRORS:
                    await asyncio.sleep(CONNECT_TIMEOUT_SECONDS)
            self._log.add("icmp", came=came)

    async def _drain(self) -> None:
        """Wait for the last replies, expire the rest, and close."""
        deadline = time.monotonic() + DRAIN_SECONDS
        while self._probes.pending and time.monotonic() < deadline:
            await asyncio.sleep(0.01)
        self._probes.expire(time.monotonic())
        for flow in self._flows():
            flow.end()
        self._log.add("end", cpu=time.process_time())
        self._log.flush()


async def _connect(flow: Flow, server: str, port: int) -> None:
    """Retry until connected. Measurement starts when the flow is open."""
    loop = asyncio.get_running_loop()
    while True:
        with contextlib.suppress(*NETWORK_ERRORS):
            await asyncio.wait_for(loop.create_connection(lambda: flow, server, port), CONNECT_TIMEOUT_SECONDS)
            return
        await asyncio.sleep(0.05)


async def _fetch(connection: socket.socket, server: str) -> str:
    """Return the source address that the server reports."""
    loop = asyncio.get_running_loop()
    await loop.sock_connect(connection, (server, HTTP_PORT))
    await loop.sock_sendall(connection, b"GET / HTTP/1.0\r\n\r\n")
    answer = b""
    while chunk := await loop.sock_recv(connection, 4096):
        answer += chunk
    return answer.partition(b"\r\n\r\n")[2].decode().strip()


def _family(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def _turns(flows: list[Flow], count: int) -> list[list[Flow]]:
    """Split the flows into `count` groups that send in turn."""
    return [flows[turn::count] for turn in range(count)]


def _describe(error: BaseException | None) -> str:
    if error is None:
        return "closed by the peer"
    return f"{type(error).__name__}: {error}".rstrip(": ")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("record", type=Path, help="file that the lines are appended to")
    parser.add_argument("servers", nargs="+", help="addresses of the servers; the first gets the UDP probes")
    parser.add_argument("--udp-interval", type=float, default=0.01)
    parser.add_argument("--tcp-interval", type=float, default=0.1)
    parser.add_argument("--echo-flows", type=int, default=10)
    parser.add_argument("--download-flows", type=int, default=10)
    parser.add_argument("--bulk", action=argparse.BooleanOptionalAction, default=True)
    parser.add_argument("--icmp", action="store_true", help="see whether ICMP errors come back")
    parser.add_argument("--renew", type=float, default=0.0, help="reopen flows that are idle for this many seconds")
    parser.add_argument("--seconds", type=float, default=900.0, help="exit after this time")
    asyncio.run(Client(parser.parse_args()).run())


if __name__ == "__main__":
    main()
