# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the ENA driver's counters of packets that AWS throttled for exceeding the instance's network allowances.

This module uses the same ioctls as `ethtool --statistics`. Network devices ("links") with other drivers have no such
counters. The caller is watcher/checks/throttling.py.
"""

from __future__ import annotations

import array
import contextlib
import fcntl
import socket
import struct

from evernat.kernel import procfs
from evernat.kernel.netlink import Netlink

COUNTER_SUFFIX = "_allowance_exceeded"
ALLOWANCES = ("bw_in", "bw_out", "pps", "conntrack", "linklocal")  # the driver's counter names without the suffix
TOTAL_PACKETS_KEY = "packets"  # an extra counter: all packets that the link received and sent

# From linux/sockios.h and linux/ethtool.h.
SIOCETHTOOL = 0x8946
ETHTOOL_GSTRINGS, ETHTOOL_GSTATS, ETHTOOL_GSSET_INFO = 0x1B, 0x1D, 0x37
ETH_SS_STATS = 1
NAME_SIZE, VALUE_SIZE = 32, 8  # bytes per counter
# Extra room in the ioctl buffers. The kernel writes all counters regardless of the number requested, and their number
# grows if the device gets more queues between two calls.
SPARE_COUNTERS = 4096


def read() -> dict[int, dict[str, int]]:
    """Return the ALLOWANCES and TOTAL_PACKETS_KEY counters of each ENA link, keyed by link index. Raises OSError."""
    by_link = {}
    with Netlink() as kernel:
        links = kernel.links()
    for link in links:
        with contextlib.suppress(OSError, ValueError):  # most links have no counters, and a link may disappear
            counters = _link_counters(link.name)
            if counters:
                counters[TOTAL_PACKETS_KEY] = sum(
                    procfs.link_counter(link.name, f"{side}_packets") for side in ("rx", "tx")
                )
                by_link[link.index] = counters
    return by_link


def _link_counters(name: str) -> dict[str, int]:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC) as kernel:
        request = struct.pack("=IIQI", ETHTOOL_GSSET_INFO, 0, 1 << ETH_SS_STATS, 0)
        _unused, mask, count = struct.unpack_from("=QQI", _ethtool_ioctl(kernel, name, request, 0))
        if not mask:
            return {}
        names = _ethtool_ioctl(
            kernel, name, struct.pack("=III", ETHTOOL_GSTRINGS, ETH_SS_STATS, count), count * NAME_SIZE
        )
        values = _ethtool_ioctl(kernel, name, struct.pack("=II", ETHTOOL_GSTATS, count), count * VALUE_SIZE)
    return parse(names[12:], values[8:], count)


def parse(names: bytes, values: bytes, count: int) -> dict[str, int]:
    """Extract the ALLOWANCES counters from ethtool's parallel arrays of 32-byte names and 8-byte values."""
    counters = {}
    for index in range(count):
        name = names[index * NAME_SIZE : (index + 1) * NAME_SIZE].partition(b"\0")[0].decode(errors="replace")
        if name.endswith(COUNTER_SUFFIX) and name[: -len(COUNTER_SUFFIX)] in ALLOWANCES:
            counters[name[: -len(COUNTER_SUFFIX)]] = int(struct.unpack_from("=Q", values, index * VALUE_SIZE)[0])
    return counters


def _ethtool_ioctl(kernel: socket.socket, link: str, request: bytes, room: int) -> bytes:
    """Run an ethtool ioctl and return the buffer: the updated request, followed by the data. Raises OSError."""
    buffer = array.array("B", request + bytes(room + SPARE_COUNTERS * NAME_SIZE))
    address, _unused = buffer.buffer_info()
    fcntl.ioctl(kernel, SIOCETHTOOL, struct.pack("16sP16x", link.encode(), address))
    return buffer.tobytes()
