# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What AWS has held back because the instance type allows no more: counters of its network driver, ENA.

They are what `ethtool --statistics` shows, asked for as it does. Links of other drivers have none.
"""

from __future__ import annotations

import array
import contextlib
import fcntl
import socket
import struct

from evernat.kernel import procfs
from evernat.kernel.netlink import Netlink

ENDING = "_allowance_exceeded"
REASONS = ("bw_in", "bw_out", "pps", "conntrack", "linklocal")
PACKETS = "packets"  # that the link has received and sent, beside them

SIOCETHTOOL = 0x8946
ETHTOOL_GSTRINGS, ETHTOOL_GSTATS, ETHTOOL_GSSET_INFO = 0x1B, 0x1D, 0x37
ETH_SS_STATS = 1
NAME_SIZE, VALUE_SIZE = 32, 8
# The kernel writes as many as there are by then, not as many as were asked for: queues may have come meanwhile.
SPARE = 4096


def read() -> dict[int, dict[str, int]]:
    """REASONS and PACKETS of each link that has such counters, by its index. Raises OSError."""
    found = {}
    with Netlink() as kernel:
        links = kernel.links()
    for link in links:
        with contextlib.suppress(OSError, ValueError):  # most have none, and one may just be going
            counters = _of_link(link.name)
            if counters:
                counters[PACKETS] = sum(procfs.link_counter(link.name, f"{way}_packets") for way in ("rx", "tx"))
                found[link.index] = counters
    return found


def _of_link(name: str) -> dict[str, int]:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC) as kernel:
        asked = struct.pack("=IIQI", ETHTOOL_GSSET_INFO, 0, 1 << ETH_SS_STATS, 0)
        _unused, mask, count = struct.unpack_from("=QQI", _ask(kernel, name, asked, 0))
        if not mask:
            return {}
        names = _ask(kernel, name, struct.pack("=III", ETHTOOL_GSTRINGS, ETH_SS_STATS, count), count * NAME_SIZE)
        values = _ask(kernel, name, struct.pack("=II", ETHTOOL_GSTATS, count), count * VALUE_SIZE)
    return parse(names[12:], values[8:], count)


def parse(names: bytes, values: bytes, count: int) -> dict[str, int]:
    """REASONS among a link's counters: names of 32 bytes, and as many numbers in the same order."""
    found = {}
    for place in range(count):
        name = names[place * NAME_SIZE : (place + 1) * NAME_SIZE].partition(b"\0")[0].decode(errors="replace")
        if name.endswith(ENDING) and name[: -len(ENDING)] in REASONS:
            found[name[: -len(ENDING)]] = int(struct.unpack_from("=Q", values, place * VALUE_SIZE)[0])
    return found


def _ask(kernel: socket.socket, link: str, request: bytes, room: int) -> bytes:
    """The request with what the kernel has written into it, and behind it. Raises OSError."""
    buffer = array.array("B", request + bytes(room + SPARE * NAME_SIZE))
    address, _unused = buffer.buffer_info()
    fcntl.ioctl(kernel, SIOCETHTOOL, struct.pack("16sP16x", link.encode(), address))
    return buffer.tobytes()
