# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VPC router's services on each IPv6 link: router advertisements, neighbor discovery (RFC 4861) and DHCPv6.

As on AWS, an advertisement has a default route of 1,800 s and an on-link prefix without SLAAC, and the address comes
from DHCPv6 (amazonlinux/amazon-ec2-net-utils#94). The router is also at fe80:ec2::1 (aws/amazon-vpc-cni-k8s#2700).
Unconfirmed: the interval, and that an ENI without an IPv6 address gets no advertisements.

The kernel answers solicitations for the router's link-local addresses. This module answers for the subnet's addresses,
because the kernel discards its proxy entries whenever a link loses its carrier.
"""

from __future__ import annotations

import contextlib
import ctypes
import socket
import struct
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from ipaddress import IPv6Address, IPv6Network

from lab import netns
from lab.vpc import dhcp6, rules
from lab.vpc.network import Network

GATEWAY = "fe80:ec2::1"
ROUTER_MAC, ROUTER = "02:00:00:00:0e:c2", IPv6Address("fe80::ff:fe00:ec2")  # the MAC address and its EUI-64 form
ALL_NODES = IPv6Address("ff02::1")
ADVERTISEMENT_INTERVAL, POLL_SECONDS = 10.0, 0.2
ROUTER_SECONDS, FOREVER, HOP_LIMIT = 1800, 0xFFFFFFFF, 255
ROUTER_SOLICITATION, ROUTER_ADVERTISEMENT, NEIGHBOR_SOLICITATION, NEIGHBOR_ADVERTISEMENT = 133, 134, 135, 136
SOURCE_MAC, TARGET_MAC, PREFIX_INFORMATION = 1, 2, 3
MANAGED, ON_LINK, ROUTER_SOLICITED_OVERRIDE = 0x80, 0x80, 0xE0
HEADER = struct.Struct("!IHBB16s16s")  # version, length, next header, hop limit, source, destination
UDP = struct.Struct("!HHHH")
ETH_P_IPV6, SO_ATTACH_FILTER = 0x86DD, 26
# Classic BPF that keeps client traffic away from this process: (opcode, skip if true, skip if false, operand).
LOAD_BYTE, EQUALS, RETURN = 0x30, 0x15, 0x06
MULTICAST_OR_ICMP = (
    (LOAD_BYTE, 0, 0, 24),
    (EQUALS, 2, 0, 0xFF),
    (LOAD_BYTE, 0, 0, 6),
    (EQUALS, 0, 1, socket.IPPROTO_ICMPV6),
    (RETURN, 0, 0, 2048),
    (RETURN, 0, 0, 0),
)


@dataclass(frozen=True)
class Link:
    """An ENI with an IPv6 address. `neighbors` has the other addresses of its subnet, including the router's."""

    mac: str
    address: str
    subnet: IPv6Network
    neighbors: frozenset[str]


def links(network: Network) -> dict[str, Link]:
    """Return the links of `Network.only(6)` by the name of the router's device."""
    found = {}
    for subnet in network.subnets:
        block, members = IPv6Network(subnet.cidr), [each for each in network.interfaces if each.subnet_id == subnet.id]
        addresses = frozenset([str(block[1]), *(address for each in members for address in each.private_ips)])
        for each in members:
            neighbors = addresses - set(each.private_ips)
            found[rules.device_name(each.id)] = Link(each.mac, each.private_ips[0], block, neighbors)
    return found


def advertisement(link: Link) -> bytes:
    head = struct.pack("!B3xBBH8x", ROUTER_ADVERTISEMENT, HOP_LIMIT, MANAGED, ROUTER_SECONDS)
    prefix = struct.pack("!BBBBII4x", PREFIX_INFORMATION, 4, link.subnet.prefixlen, ON_LINK, FOREVER, FOREVER)
    message = head + _mac_option(SOURCE_MAC) + prefix + link.subnet.network_address.packed
    return _packet(ALL_NODES.packed, socket.IPPROTO_ICMPV6, message)


def answer(packet: bytes, link: Link) -> bytes | None:
    """Return the router's reply to a packet from the link, if one is due."""
    body = packet[HEADER.size :]
    if len(body) < UDP.size:
        return None
    _, _, protocol, _, source, _ = HEADER.unpack_from(packet)
    if protocol == socket.IPPROTO_UDP and UDP.unpack_from(body)[1] == dhcp6.SERVER_PORT:
        if reply := dhcp6.answer(body[UDP.size :], link.address):
            head = UDP.pack(dhcp6.SERVER_PORT, dhcp6.CLIENT_PORT, UDP.size + len(reply), 0)
            return _packet(source, protocol, head + reply)
    elif (protocol, body[0]) == (socket.IPPROTO_ICMPV6, ROUTER_SOLICITATION):
        return advertisement(link)
    elif (protocol, body[0]) == (socket.IPPROTO_ICMPV6, NEIGHBOR_SOLICITATION):
        target = body[8:24]
        if any(source) and any(IPv6Address(each).packed == target for each in link.neighbors):
            head = struct.pack("!B3xB3x", NEIGHBOR_ADVERTISEMENT, ROUTER_SOLICITED_OVERRIDE)
            return _packet(source, protocol, head + target + _mac_option(TARGET_MAC))
    return None


def _mac_option(kind: int) -> bytes:
    return bytes([kind, 1]) + _packed(ROUTER_MAC)


def _packed(mac: str) -> bytes:
    return bytes.fromhex(mac.replace(":", ""))


def _packet(destination: bytes, protocol: int, body: bytes) -> bytes:
    """Add the IPv6 header, and fill in the body's checksum."""
    summed = ROUTER.packed + destination + struct.pack("!II", len(body), protocol) + body + bytes(len(body) % 2)
    checksum = struct.pack("!H", 0xFFFF - int.from_bytes(summed, "big") % 0xFFFF)
    at = 6 if protocol == socket.IPPROTO_UDP else 2
    header = HEADER.pack(6 << 28, len(body), protocol, HOP_LIMIT, ROUTER.packed, destination)
    return header + body[:at] + checksum + body[at + 2 :]


class Server:
    """A thread that serves the current links in the router's namespace until `close`."""

    def __init__(self, namespace: str, current: Callable[[], Mapping[str, Link]]) -> None:
        self._current = current
        self._socket = netns.enter(namespace, _open)
        self._closing = threading.Event()
        self._thread = threading.Thread(target=self._serve, name=f"ipv6-{namespace}", daemon=True)
        self._thread.start()

    def close(self) -> None:
        self._closing.set()
        self._thread.join()
        self._socket.close()

    def _serve(self) -> None:
        due = 0.0
        while not self._closing.is_set():
            if time.monotonic() >= due:
                due = time.monotonic() + ADVERTISEMENT_INTERVAL
                for device, each in self._current().items():
                    self._send(advertisement(each), device, each)
            with contextlib.suppress(TimeoutError):
                packet, (device, *_) = self._socket.recvfrom(2048)
                if (link := self._current().get(device)) and (reply := answer(packet, link)):
                    self._send(reply, device, link)

    def _send(self, packet: bytes, device: str, link: Link) -> None:
        with contextlib.suppress(OSError):  # the ENI is detached, or its link is down
            self._socket.sendto(packet, (device, ETH_P_IPV6, 0, 0, _packed(link.mac)))


def _open() -> socket.socket:
    opened = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_IPV6))
    program = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *line) for line in MULTICAST_OR_ICMP))
    reference = struct.pack("HP", len(MULTICAST_OR_ICMP), ctypes.addressof(program))
    opened.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, reference)
    opened.settimeout(POLL_SECONDS)
    return opened
