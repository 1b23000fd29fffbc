# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track the floating ENI's link state, address and forwarding flag from a host's netlink events.

Netlink reports every change in order, so none is missed between samples. Events have no timestamp: a change happened
after the socket was last empty (`after`) and before the event was read (`t`).
"""

from __future__ import annotations

import contextlib
import errno
import os
import select
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType

from lab.lab import LabError
from lab.netns import FOLDER, enter
from lab.vpc.latency import SO_RCVBUFFORCE

ERROR, DONE = 2, 3
NEWLINK, DELLINK, GETLINK, NEWADDR, DELADDR, GETADDR = 16, 17, 18, 20, 21, 22
NEWNETCONF, GETNETCONF = 80, 82
LINK_GROUP, ADDRESS_GROUP, NETCONF_GROUP = 1, 5, 24
IFLA_ADDRESS, IFA_LOCAL, NETCONFA_IFINDEX, NETCONFA_FORWARDING = 1, 2, 1, 2
IFF_UP = 1
SOL_NETLINK, ADD_MEMBERSHIP = 270, 1
REQUEST_DUMP = 0x0301
RECEIVE_BUFFER = 4 << 20
LARGEST = 1 << 20  # bytes of one read
LOOK = 0.02  # the poll interval without events, in seconds
END_SECONDS = 5.0


@dataclass(frozen=True)
class DataPath:
    """The three things that a host needs to forward for the floating address."""

    link: bool = False
    address: bool = False
    forwarding: bool = False

    @property
    def is_live(self) -> bool:
        return self.link and self.address and self.forwarding


@dataclass
class Kernel:
    """The state of a network namespace, built from netlink messages. `mac` and `address` identify the ENI. No I/O."""

    mac: str
    address: str
    macs: dict[int, str] = field(default_factory=dict)
    up: dict[int, bool] = field(default_factory=dict)
    addresses: set[tuple[int, str]] = field(default_factory=set)
    forwarding: dict[int, bool] = field(default_factory=dict)

    def take(self, packet: bytes) -> Iterator[DataPath]:
        """Process the data of one read, and yield the state after each message."""
        while len(packet) >= 16:
            length, kind = struct.unpack_from("=IH", packet)
            if length < 16:
                return
            self._message(kind, packet[16:length])
            yield self.state()
            packet = packet[(length + 3) & ~3 :]

    def state(self) -> DataPath:
        index = next((index for index, mac in self.macs.items() if mac == self.mac), None)
        if index is None:
            return DataPath()
        return DataPath(
            self.up.get(index, False), (index, self.address) in self.addresses, self.forwarding.get(index, False)
        )

    def _message(self, kind: int, body: bytes) -> None:
        if kind in (NEWLINK, DELLINK) and len(body) >= 16:
            index, flags = struct.unpack_from("=iI", body, 4)
            self._link(kind, index, flags, body)
        elif kind in (NEWADDR, DELADDR) and len(body) >= 8 and body[0] == socket.AF_INET:
            (index,) = struct.unpack_from("=I", body, 4)
            local = _attributes(body[8:]).get(IFA_LOCAL, b"")
            known = (index, socket.inet_ntoa(local)) if len(local) == 4 else None
            if known:
                (self.addresses.add if kind == NEWADDR else self.addresses.discard)(known)
        elif kind == NEWNETCONF and body[:1] == bytes([socket.AF_INET]):
            found = _attributes(body[4:])
            if NETCONFA_IFINDEX in found and NETCONFA_FORWARDING in found:
                (index,) = struct.unpack("=i", found[NETCONFA_IFINDEX])
                self.forwarding[index] = found[NETCONFA_FORWARDING] != bytes(4)

    def _link(self, kind: int, index: int, flags: int, body: bytes) -> None:
        if body[0] != socket.AF_UNSPEC:
            return  # a bridge's message about its port does not change the link
        if kind == DELLINK:
            self.macs.pop(index, None)
            self.up.pop(index, None)
            self.forwarding.pop(index, None)
            self.addresses = {known for known in self.addresses if known[0] != index}
            return
        mac = _attributes(body[16:]).get(IFLA_ADDRESS)
        if mac is not None:
            self.macs[index] = mac.hex(":")
        self.up[index] = bool(flags & IFF_UP)


def _attributes(data: bytes) -> dict[int, bytes]:
    found = {}
    while len(data) >= 4:
        length, kind = struct.unpack_from("=HH", data)
        if length < 4:
            break
        found[kind & 0x3FFF] = data[4:length]
        data = data[(length + 3) & ~3 :]
    return found


Tell = Callable[[str, DataPath, float, float], None]  # host, state, time of this read, time of the previous poll
TellBlind = Callable[[str, float], None]  # host, when it was noticed


class Watch:
    """A thread that monitors the hosts' kernels. `spaces` maps each host to its network namespace.

    The thread calls `tell` once for each host, and then at each change. It follows a namespace that power_on()
    recreates. It calls `blind` if netlink messages were lost.
    """

    def __init__(self, spaces: dict[str, str], mac: str, address: str, tell: Tell, blind: TellBlind) -> None:
        self._spaces = spaces
        self._mac, self._address = mac, address
        self._tell, self._blind = tell, blind
        self._sockets: dict[str, tuple[int, socket.socket, Kernel]] = {}  # by host: the namespace's inode first
        self._last: dict[str, DataPath] = {}
        self._empty: dict[str, float] = {}  # by host: when nothing was left to read
        self._stop = threading.Event()
        self._ready = threading.Event()
        self._failure: BaseException | None = None
        self._thread = threading.Thread(target=self._run, name="kernels", daemon=True)

    def __enter__(self) -> Watch:
        self._thread.start()
        if not self._ready.wait(END_SECONDS) or self._failure:
            raise LabError(f"the hosts' kernels cannot be followed: {self._failure or 'no answer'}")
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._stop.set()
        self._thread.join(END_SECONDS)
        for _, sock, _ in self._sockets.values():
            sock.close()
        if self._failure and error is None:
            raise LabError(f"the hosts' kernels were followed no longer: {self._failure!r}")

    def _run(self) -> None:
        try:
            while not self._stop.is_set():
                for host, space in self._spaces.items():
                    self._follow(host, space)
                if len(self._sockets) == len(self._spaces):
                    self._ready.set()
                self._look()
        except BaseException as error:  # raised by __exit__
            self._failure = error
            self._ready.set()

    def _follow(self, host: str, space: str) -> None:
        """Open the host's namespace, if it is a new one."""
        known = self._sockets.get(host)
        try:
            inode = Path(FOLDER, space).stat().st_ino
            if known is not None and known[0] == inode:
                return
            sock = enter(space, _open)
        except OSError:  # it is being recreated
            return
        if known is not None:
            known[1].close()
            self._note(host, DataPath())
        self._empty.setdefault(host, time.monotonic())
        kernel = Kernel(self._mac, self._address)
        for number, request in enumerate((GETLINK, GETADDR, GETNETCONF), 1):
            _dump(sock, request, number, kernel)
        sock.setblocking(False)
        self._sockets[host] = (inode, sock, kernel)
        self._note(host, kernel.state())

    def _look(self) -> None:
        """Wait for events, and read them all."""
        hosts = {sock.fileno(): host for host, (_, sock, _) in self._sockets.items()}
        before = time.monotonic()
        readable, _, _ = select.select(list(hosts), [], [], LOOK)
        for number, host in hosts.items():
            if number in readable:
                self._read(host)
            else:
                self._empty[host] = before

    def _read(self, host: str) -> None:
        _, sock, kernel = self._sockets[host]
        while True:
            before = time.monotonic()
            try:
                packet = sock.recv(LARGEST)
            except BlockingIOError:
                self._empty[host] = before
                return
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise
                self._blind(host, time.monotonic())
                sock.close()
                del self._sockets[host]  # the next poll reopens it
                return
            for state in kernel.take(packet):
                self._note(host, state)

    def _note(self, host: str, state: DataPath) -> None:
        if self._last.get(host) != state:
            self._last[host] = state
            self._tell(host, state, time.monotonic(), self._empty[host])


def _open() -> socket.socket:
    sock = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE)
    with contextlib.suppress(PermissionError):
        sock.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, RECEIVE_BUFFER)
    sock.bind((0, 0))
    for group in (LINK_GROUP, ADDRESS_GROUP, NETCONF_GROUP):
        sock.setsockopt(SOL_NETLINK, ADD_MEMBERSHIP, group)
    sock.settimeout(END_SECONDS)
    return sock


def _dump(sock: socket.socket, request: int, number: int, kernel: Kernel) -> None:
    """Request the full state, and also process changes that arrive meanwhile."""
    body = struct.pack("=BBHiII", 0, 0, 0, 0, 0, 0)
    sock.send(struct.pack("=IHHII", 16 + len(body), request, REQUEST_DUMP, number, 0) + body)
    deadline = time.monotonic() + END_SECONDS
    while time.monotonic() < deadline:
        packet = sock.recv(LARGEST)
        done = _ends(packet, number)
        for _ in kernel.take(packet):
            pass
        if done:
            return
    raise TimeoutError(f"the dump {request} did not end within {END_SECONDS:g} s")


def _ends(packet: bytes, number: int) -> bool:
    """Return whether this data ends the dump with that sequence number. Raise OSError if the dump failed."""
    while len(packet) >= 16:
        length, kind, _, sequence = struct.unpack_from("=IHHI", packet)
        if length < 16:
            return False
        if kind == ERROR and sequence == number:
            (code,) = struct.unpack_from("=i", packet, 16)
            raise OSError(-code, f"the kernel refused the dump {number}: {os.strerror(-code)}")
        if kind == DONE and sequence == number:
            return True
        packet = packet[(length + 3) & ~3 :]
    return False
