# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test forwarding for `evernat trace` by injecting a TCP SYN as if a client had sent it.

Locally generated packets bypass the forwarding rules. The SYN is therefore written to a temporary TUN device and
redirected, so that it appears to arrive on the interface that does NAT. A packet socket on that interface captures
what leaves and what returns. An IPv6 client reaches the same IPv4 server through NAT64.
"""

from __future__ import annotations

import fcntl
import os
import random
import socket
import struct
import time
from ipaddress import ip_address

from _evernat_core import transit
from evernat.kernel import bpf
from evernat.kernel.icmp import checksum
from evernat.kernel.netconfig import find_link, first_address
from evernat.kernel.netlink import Netlink
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

    from evernat.kernel.netlink import Link


# The possible results of a probe.
NOT_FORWARDED = "stayed"  # the SYN did not leave this node
REJECTED = "rejected"  # this node answered the SYN with a reset
UNTRANSLATED = "untranslated"  # the SYN left without SNAT
UNANSWERED = "unanswered"  # the SYN got no reply
REPLY_DROPPED = "reply dropped"  # the reply was not forwarded to the client
PASSED = "passed"  # the round trip succeeded

SEND_OFFSET_SECONDS = 0.0, 1.0, 2.0  # seconds after the start at which the SYN is sent, like TCP retransmissions
TIMEOUT_SECONDS = 3.5  # timeout of the whole probe
TC_SECONDS = 5.0  # timeout for the `tc` command
SOURCE_PORT_RANGE = 32768, 60999  # range of source ports
# A TUN device disappears with its file descriptor, even if the process is killed. A TAP device would not work: udev may
# change its MAC address at any moment, and the kernel then drops frames sent to the old one.
TUN_DEVICE = "/dev/net/tun"
# The name must not start with "e". On Debian, systemd-networkd configures such interfaces, and then removes all
# routing rules that it did not create.
TUN_NAME_TEMPLATE = b"nat-try%d"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
ETH_P_ALL = 3
SYN, RST, ACK = 0x02, 0x04, 0x10


class ProbeUnavailable(Exception):
    """The probe cannot run on this node. This does not imply that client traffic is affected."""


class Segment:
    """A captured TCP segment without data. `leaves` is True if it was outgoing."""

    def __init__(self, source: str, destination: str, flags: int, leaves: bool) -> None:
        self.source = source
        self.destination = destination
        self.flags = flags
        self.leaves = leaves


def classify(seen: Iterable[Segment], client: str) -> str:
    """Return how far the SYN and its reply got, from the captured segments. The server's reset counts as a reply."""
    stage = NOT_FORWARDED
    for each in seen:
        if each.flags & ACK:
            if each.leaves and each.destination == client:
                return REJECTED if each.flags & RST and stage == NOT_FORWARDED else PASSED
            stage = REPLY_DROPPED
        elif each.leaves and stage == NOT_FORWARDED:
            is_private = each.source == client or transit.is_transit(ip_address(each.source).packed)
            stage = UNTRANSLATED if is_private else UNANSWERED
    return stage


def client_address(networks: Iterable[str], private_ip: str) -> str:
    """Return a client address that nothing uses, or "": AWS reserves a subnet's first address for its router.

    networks: the output of `evernat-router clients`. Only those count that are translated to `private_ip`.
    """
    for network, served_by in (line.split() for line in networks if len(line.split()) == 2):
        if served_by == private_ip:
            address, _unused, prefix = network.partition("/")
            return address if prefix in ("", "31", "32") else first_address((address, int(prefix)))
    return ""


def connect(mac: str, client: str, server: tuple[str, int]) -> str:
    """Send a SYN from `client` to the server, then a reset, and return how far it got. Raises ProbeUnavailable."""
    sequence, port = random.getrandbits(32), random.randint(*SOURCE_PORT_RANGE)
    seen: list[Segment] = []
    try:
        with Netlink() as kernel, _watch(sequence) as wire:
            link = find_link(mac, kernel.links())
            if link is None:
                raise ProbeUnavailable(f"no link has the MAC {mac}")
            wire.bind((link.name, ETH_P_ALL))
            file = os.open(TUN_DEVICE, os.O_RDWR | os.O_CLOEXEC)
            try:
                _redirect_to(kernel, link, file)
                began = time.monotonic()
                for at in SEND_OFFSET_SECONDS:
                    os.write(file, packet(client, server, port, sequence, SYN))
                    later = [moment for moment in (*SEND_OFFSET_SECONDS, TIMEOUT_SECONDS) if moment > at]
                    seen += _read(wire, client, began + later[0])
                    if classify(seen, client) in (PASSED, REJECTED):
                        break
                os.write(file, packet(client, server, port, sequence + 1, RST))
            finally:
                os.close(file)
    except OSError as error:
        raise ProbeUnavailable(str(error)) from error
    return classify(seen, client)


def _redirect_to(kernel: Netlink, link: Link, file: int) -> None:
    """Create a TUN device that redirects its packets to the link's ingress. Raises OSError or ProbeUnavailable."""
    made = fcntl.ioctl(file, TUNSETIFF, struct.pack("16sH22x", TUN_NAME_TEMPLATE, IFF_TUN | IFF_NO_PI))
    name = made[:16].rstrip(b"\0").decode()
    kernel.set_link(next(each.index for each in kernel.links() if each.name == name), up=True)
    every = "protocol all prio 1 u32 match u32 0 0"
    commands = f"""qdisc add dev {name} clsact
        filter add dev {name} ingress {every} action mirred ingress redirect dev {link.name}
    """
    done = run(["tc", "-batch", "-"], TC_SECONDS, commands)
    if done.returncode != 0:
        raise ProbeUnavailable(f"tc: {done.stderr.strip()}")


def _watch(sequence: int) -> socket.socket:
    """Return a socket that captures the SYN with this sequence number, which NAT preserves, and its reply.

    A BPF filter discards everything else in the kernel, because the link may carry a million packets per second.
    """
    load, equal, take = bpf.LOAD_WORD, bpf.JUMP_IF_EQUAL, bpf.RETURN
    # The offsets assume IP headers of 20 and 40 bytes.
    program = [
        (load, 0, 0, 24), (equal, 4, 0, sequence),
        (load, 0, 0, 28), (equal, 2, 0, (sequence + 1) % 2**32),
        (load, 0, 0, 48), (equal, 0, 1, (sequence + 1) % 2**32),
        (take, 0, 0, 128), (take, 0, 0, 0),
    ]  # fmt: skip
    wire = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC, 0)  # idle until it is bound
    bpf.attach(wire, program)
    return wire


def _read(wire: socket.socket, client: str, until: float) -> list[Segment]:
    """Capture segments until the monotonic time `until`, or until the reply leaves for the client."""
    found: list[Segment] = []
    while not found or classify(found[-1:], client) not in (PASSED, REJECTED):
        wire.settimeout(max(0.001, until - time.monotonic()))
        try:
            data, where = wire.recvfrom(128)
        except TimeoutError:
            break
        leaves = where[2] == socket.PACKET_OUTGOING
        if len(data) >= 40 and data[0] >> 4 == 4 and data[9] == socket.IPPROTO_TCP:
            found.append(Segment(socket.inet_ntoa(data[12:16]), socket.inet_ntoa(data[16:20]), data[33], leaves))
        elif len(data) >= 60 and data[0] >> 4 == 6 and data[6] == socket.IPPROTO_TCP:
            source, destination = (socket.inet_ntop(socket.AF_INET6, data[at : at + 16]) for at in (8, 24))
            found.append(Segment(source, destination, data[53], leaves))
    return found


def packet(client: str, server: tuple[str, int], port: int, sequence: int, flags: int) -> bytes:
    """Build a packet of the client's IP version with an empty TCP segment."""
    source = ip_address(client)
    ends = source.packed + (transit.PACKED_PREFIX if source.version == 6 else b"") + socket.inet_aton(server[0])
    tcp = struct.pack("!HHIIBBHHH", port, server[1], sequence % 2**32, 0, 5 << 4, flags, 64240, 0, 0)
    total = checksum(ends + struct.pack("!HH", socket.IPPROTO_TCP, len(tcp)) + tcp)
    tcp = tcp[:16] + struct.pack("!H", total) + tcp[18:]
    if source.version == 6:
        return struct.pack("!IHBB", 6 << 28, len(tcp), socket.IPPROTO_TCP, 64) + ends + tcp
    ip = struct.pack("!BBHHHBBH", 0x45, 0, 20 + len(tcp), 0, 0, 64, socket.IPPROTO_TCP, 0) + ends
    return ip[:10] + struct.pack("!H", checksum(ip)) + ip[12:] + tcp
