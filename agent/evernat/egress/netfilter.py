# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Receive packets from NFQUEUE and NFLOG, and send verdicts and conntrack marks. Requires CAP_NET_ADMIN.

Both sources are bound in either mode, so the firewall rules can change the mode without a restart. The constants come
from the Linux headers nfnetlink_queue.h, nfnetlink_log.h and nfnetlink_conntrack.h.
"""

from __future__ import annotations

import socket
import struct
from operator import itemgetter
from typing import TYPE_CHECKING

from _evernat_core.egress import CHANNEL, ROUTING_MASK
from evernat.egress import budget, reassembly
from evernat.egress.packet import TCP
from evernat.kernel import conntrack, netlink
from evernat.kernel.netlink import attribute

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    Reader = Callable[[bytes], tuple[bytes, ...]]

Ticket = tuple[bytes, int]  # a queued packet's ID and its routing mark

QUEUE_PACKET, QUEUE_VERDICT, QUEUE_CONFIG = 0x300, 0x301, 0x302
LOG_PACKET, LOG_CONFIG = 0x400, 0x401
NFQA_PACKET_HDR, NFQA_VERDICT_HDR, NFQA_MARK, NFQA_PAYLOAD = 1, 2, 3, 10
NFQA_CFG_QUEUE_MAXLEN, NFQA_CFG_MASK, NFQA_CFG_FLAGS, NFQA_CFG_F_GSO = 3, 4, 5, 4
NFULA_PAYLOAD, NFULA_PREFIX, NFULA_CFG_NLBUFSIZ, NFULA_CFG_TIMEOUT = 9, 10, 3, 4
CFG_COMMAND, CFG_COPY, BIND, COPY_PACKET = 1, 2, 1, 2  # the same in both subsystems
CTA_MARK, CTA_TUPLE_IP, CTA_TUPLE_PROTO, NESTED = 8, 1, 2, 0x8000
CTA_IP_SRC, CTA_IP_DST, CTA_PROTO_NUM, CTA_PROTO_SRC_PORT, CTA_PROTO_DST_PORT = 1, 2, 1, 2, 3
NF_DROP, NF_ACCEPT = 0, 1
NETLINK_NO_ENOBUFS = 5
HEADER_BYTES = 20  # nlmsghdr and nfgenmsg

COPY_BYTES = reassembly.MAX_BYTES + 120  # with the largest IP and TCP headers
QUEUE_PACKETS = budget.MAX_PACKETS + 4096  # held packets cannot fill the queue
SOCKET_BYTES = 8 << 20
LOG_BATCH_BYTES, LOG_BATCH_CENTISECONDS = 16384, 1
MAX_LAYOUTS = 512
SEND_BATCH = 256  # messages; they must fit the socket's send buffer


def _message(kind: int, body: bytes) -> bytes:
    header = struct.pack("=IHHII", HEADER_BYTES + len(body), kind, netlink.NLM_F_REQUEST, 0, 0)
    return header + struct.pack("!BBH", socket.AF_INET, 0, CHANNEL) + body


def _number(kind: int, value: int) -> bytes:
    return attribute(kind, value.to_bytes(4, "big"))


# The constant parts of a verdict: all before the packet ID, and the header of the mark.
_ACCEPT = _message(QUEUE_VERDICT, attribute(NFQA_VERDICT_HDR, struct.pack("!II", NF_ACCEPT, 0)) + _number(NFQA_MARK, 0))
_BEFORE_ID, _BEFORE_MARK = _ACCEPT[:-12], _ACCEPT[-8:-4]


def _bind(kind: int, settings: bytes) -> socket.socket:
    channel = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, netlink.NETLINK_NETFILTER)
    channel.setsockopt(socket.SOL_SOCKET, conntrack.SO_RCVBUFFORCE, SOCKET_BYTES)
    channel.setsockopt(netlink.SOL_NETLINK, NETLINK_NO_ENOBUFS, 1)
    channel.setblocking(False)
    copy = attribute(CFG_COPY, struct.pack("!IBx", COPY_BYTES, COPY_PACKET))
    channel.send(_message(kind, attribute(CFG_COMMAND, struct.pack("B3x", BIND)) + copy + settings))
    try:
        # The kernel has queued any error by now. Only peek, because after a success this may be the first packet.
        reply = channel.recv(HEADER_BYTES, socket.MSG_PEEK)
    except BlockingIOError:
        return channel
    if conntrack.MESSAGE_HEADER.unpack_from(reply)[1] == netlink.NLMSG_ERROR:
        netlink.raise_if_error(reply[16:])
    return channel


def _receive(channel: socket.socket, wanted: int, datagrams: int) -> Iterator[bytes]:
    """Yield waiting messages. Skip errors, which concern packets or connections that are gone."""
    for _unused in range(datagrams):
        try:
            data = channel.recv(1 << 16)
        except BlockingIOError:
            return
        at = 0
        while at + HEADER_BYTES <= len(data):
            length, kind, _flags = conntrack.MESSAGE_HEADER.unpack_from(data, at)
            if kind == wanted:
                yield data[at : at + length]
            at += (length + 3) & ~3 or HEADER_BYTES


class Fields:
    """A reader of selected attributes. Missing ones are empty.

    Messages of one length nearly always share a layout. Checking a cached layout is faster than walking the attributes.
    """

    def __init__(self, *kinds: int) -> None:
        self._kinds = kinds
        # By message length: a reader of all attribute headers, the expected headers, and a reader of the values.
        self._layouts: dict[int, tuple[Reader, tuple[bytes, ...], Reader]] = {}

    def read(self, message: bytes) -> tuple[bytes, ...]:
        layout = self._layouts.get(len(message))
        if layout is None or layout[0](message) != layout[1]:
            if len(self._layouts) >= MAX_LAYOUTS:
                self._layouts.clear()
            layout = self._layouts[len(message)] = self._learn(message)
        return layout[2](message)

    def _learn(self, message: bytes) -> tuple[Reader, tuple[bytes, ...], Reader]:
        pattern, places, at = f"{HEADER_BYTES}x", {}, HEADER_BYTES
        gap = 0
        for kind, value in netlink.attribute_list(message, HEADER_BYTES):
            pattern += f"{gap}x4s"
            places[kind] = slice(at + 4, at + 4 + len(value))
            gap = (len(value) + 3) & ~3
            at += 4 + gap
        headers = struct.Struct(pattern).unpack_from
        return headers, headers(message), itemgetter(*(places.get(kind, slice(0)) for kind in self._kinds))


class Netfilter:
    """The two sockets. Actions take effect at `flush`. Raises OSError, with EPERM if the channel is in use."""

    def __init__(self) -> None:
        unsegmented = _number(NFQA_CFG_MASK, NFQA_CFG_F_GSO) + _number(NFQA_CFG_FLAGS, NFQA_CFG_F_GSO)
        self.queue = _bind(QUEUE_CONFIG, _number(NFQA_CFG_QUEUE_MAXLEN, QUEUE_PACKETS) + unsegmented)
        batching = _number(NFULA_CFG_NLBUFSIZ, LOG_BATCH_BYTES) + _number(NFULA_CFG_TIMEOUT, LOG_BATCH_CENTISECONDS)
        self.log = _bind(LOG_CONFIG, batching)
        self._outbox: list[bytes] = []
        self._queue_fields = Fields(NFQA_PACKET_HDR, NFQA_MARK, NFQA_PAYLOAD)
        self._log_fields = Fields(NFULA_PREFIX, NFULA_PAYLOAD)

    def queued(self) -> Iterator[tuple[bytes, Ticket]]:
        """Yield a batch of packets that wait for a verdict."""
        for message in _receive(self.queue, QUEUE_PACKET, datagrams=64):
            header, mark, payload = self._queue_fields.read(message)
            yield payload, (header[:4], int.from_bytes(mark, "big") & ROUTING_MASK)

    def logged(self) -> Iterator[tuple[bytes, str]]:
        """Yield a batch of packet copies, each with its rule's log prefix."""
        for message in _receive(self.log, LOG_PACKET, datagrams=2):
            prefix, payload = self._log_fields.read(message)
            yield payload, netlink.text(prefix)

    def release(self, ticket: Ticket, mark: int) -> None:
        """Pass a packet on to the rules, with a verdict in its mark."""
        self._outbox.append(_BEFORE_ID + ticket[0] + _BEFORE_MARK + (mark | ticket[1]).to_bytes(4, "big"))

    def drop(self, ticket: Ticket) -> None:
        verdict = attribute(NFQA_VERDICT_HDR, struct.pack("!I4s", NF_DROP, ticket[0]))
        self._outbox.append(_message(QUEUE_VERDICT, verdict))

    def set_mark(self, key: bytes, mark: int) -> None:
        """Set the conntrack mark of the TCP connection with this flow key."""
        addresses = attribute(CTA_IP_SRC, key[:4]) + attribute(CTA_IP_DST, key[4:8])
        ports = attribute(CTA_PROTO_SRC_PORT, key[8:10]) + attribute(CTA_PROTO_DST_PORT, key[10:])
        protocol = attribute(NESTED | CTA_TUPLE_PROTO, attribute(CTA_PROTO_NUM, bytes([TCP])) + ports)
        original = attribute(NESTED | conntrack.TUPLE, attribute(NESTED | CTA_TUPLE_IP, addresses) + protocol)
        self._outbox.append(_message(conntrack.NEW, original + _number(CTA_MARK, mark)))

    def flush(self) -> None:
        while self._outbox:
            self.queue.send(b"".join(self._outbox[:SEND_BATCH]))
            del self._outbox[:SEND_BATCH]
