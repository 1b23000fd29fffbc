# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The NAT64 data path, which the role `router` installs: TAYGA, its tun device, and IPv6 rules and routes."""

from __future__ import annotations

import contextlib
import os
import socket
import struct
import time

from evernat.kernel import netlink, procfs
from evernat.util import process
from evernat.util.deadline import Deadline

COMMAND = "/usr/local/sbin/evernat-nat64"
RULES_FILE = "/etc/evernat/nat64.rules"  # exists only while NAT64 is on
UNIT = "evernat-nat64.service"
DEVICE = "evernat64"  # as in _evernat_core.transit, which the monitor action does not load
GUARD_TABLE = "evernat_nat64"  # the IPv4 table that protects the transit addresses
MISSING = "missing: NAT64 "  # begins each line about NAT64 in the output of `evernat-router check`
FOLLOW_SECONDS = 5.0
PROBE_INTERVAL = 0.005
ETH_P_IP = 0x0800
NETWORK_DIR = "/proc/thread-self/net"
SYSCTLS = ("/proc/sys/net/ipv6/conf/all/forwarding", "/proc/sys/net/ipv6/fwmark_reflect")


def is_enabled() -> bool:
    return os.path.exists(RULES_FILE)


def follow() -> None:
    """Adapt IPv6 routing to a change of the NAT ENI. A failure must not affect IPv4, and is left to the watcher."""
    if is_enabled():
        process.run([COMMAND, "follow"], FOLLOW_SECONDS)


def probe(seconds: float) -> str:
    """Return why the translator does not work, or "" if it reads a packet within `seconds`.

    The probe is an invalid packet, which bypasses the firewall and which TAYGA discards. Any other packet counts too,
    so an overloaded translator passes.
    """
    deadline = Deadline(seconds)
    try:
        with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as sender:
            sender.setblocking(False)
            before = _packets_read()
            with contextlib.suppress(OSError):  # the device is down, or its queue is full
                sender.sendto(bytes(20), (DEVICE, ETH_P_IP))
        while _packets_read() == before:
            if deadline.left() <= 0:
                return f"{UNIT} is not processing packets"
            time.sleep(PROBE_INTERVAL)
    except OSError as error:
        return f"{UNIT} could not be probed: {error}"
    return ""


def _packets_read() -> int:
    """Return the device's transmit counter, which a tun device increments when its program reads a packet."""
    for line in procfs.read(f"{NETWORK_DIR}/dev").splitlines():
        name, _colon, counters = line.partition(":")
        if name.strip() == DEVICE:
            return int(counters.split()[9])
    raise FileNotFoundError(f"the device {DEVICE} does not exist")


def packets_received(link: str) -> int:
    """Return the number of IPv6 packets that a link has received, or 0 without NAT64."""
    if is_enabled():
        with contextlib.suppress(OSError):
            return int(procfs.read(f"{NETWORK_DIR}/dev_snmp6/{link}").partition("Ip6InReceives")[2].split()[0])
    return 0


def fingerprint(kernel: netlink.Netlink) -> list[str]:
    """Return the NAT64 part of data_path.fingerprint(): routes, routing rules and sysctl values."""
    if not is_enabled():
        return []
    try:
        rules = kernel._dump(netlink.RTM_GETRULE, struct.pack("=B11x", socket.AF_INET6))
        ipv4_routes = kernel._dump(netlink.RTM_GETROUTE, struct.pack("=B11x", socket.AF_INET))
        routes = map(str.split, procfs.read(f"{NETWORK_DIR}/ipv6_route").splitlines())
        return [
            *(rule.hex() for rule in rules),
            f"IPv4 routes {len(ipv4_routes)}",
            *(" ".join([*words[:6], words[-1]]) for words in routes),  # without the usage counters
            *map(procfs.read, SYSCTLS),
        ]
    except OSError as error:  # a kernel without IPv6 must not prevent the check of IPv4
        return [str(error)]
