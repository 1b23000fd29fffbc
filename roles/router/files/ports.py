# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shorten the conntrack TIME_WAIT timeout while many connections are tracked. Runs as evernat-ports.service.

This keeps the NAT from running out of source ports. A closed TCP connection holds its port until its conntrack entry
expires. Only then does conntrackd delete the copy of that entry on the standby node. After a failover, each remaining
copy would hold its port for two hours.
"""

from __future__ import annotations

import socket
import struct
import time

SWITCHES = "/proc/sys/net/netfilter"  # directory of the conntrack sysctl settings
TIME_WAIT_SYSCTL = "nf_conntrack_tcp_timeout_time_wait"
# The timeout is shortened at this many connections: a quarter of the source ports available for one destination.
HIGH_WATERMARK = 16000
LOW_WATERMARK = 8000  # the timeout is restored below this many; the gap keeps it from flapping
# DEFAULT_SECONDS is the kernel's default. SHORT_SECONDS leaves ports free at 500 new connections per second.
# It must not be much shorter: a server stays in TIME_WAIT for 60 s, so a connection that reuses the port may have to
# resend its SYN.
DEFAULT_SECONDS, SHORT_SECONDS = 120, 55
INTERVAL = 5.0  # seconds between checks of the connection count
CPU_SHARE = 0.01  # fraction of one core that sweep() may use
# The pause after each batch of about 100 entries. It lets conntrackd process the evictions before its buffer overflows.
BATCH_PAUSE_SECONDS = 0.002

NETLINK_NETFILTER = 12
GET_CONNECTIONS = 0x101
REQUEST_DUMP = 0x301
FINAL_MESSAGE_TYPES = (2, 3)  # NLMSG_ERROR, NLMSG_DONE
NETLINK_TIMEOUT = 10.0


def seconds_for(tracked: int, current: int, normal: int) -> int:
    """Return the TIME_WAIT timeout to set, given the connection count and the node's current and normal timeouts."""
    if tracked >= HIGH_WATERMARK:
        return min(SHORT_SECONDS, normal)
    return normal if tracked < LOW_WATERMARK else current


def sweep() -> None:
    """Dump the conntrack table and discard the output, which makes the kernel evict expired entries.

    The kernel's garbage collector runs only once a minute, and the standby is notified only on eviction.
    """
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as kernel:
        kernel.settimeout(NETLINK_TIMEOUT)
        kernel.send(struct.pack("=IHHIIBBH", 20, GET_CONNECTIONS, REQUEST_DUMP, 1, 0, socket.AF_INET, 0, 0))
        buffer = bytearray(1 << 16)
        while True:
            kernel.recv_into(buffer)
            if struct.unpack_from("=H", buffer, 4)[0] in FINAL_MESSAGE_TYPES:
                return
            time.sleep(BATCH_PAUSE_SECONDS)


def main() -> None:
    """Adjust the timeout periodically, and evict expired entries while it is shortened."""
    normal = DEFAULT_SECONDS
    while True:
        before = time.process_time()
        tracked, current = _read("nf_conntrack_count"), _read(TIME_WAIT_SYSCTL)
        if current != SHORT_SECONDS:  # this script did not set the value, so it is the node's normal one
            normal = current
        wanted = seconds_for(tracked, current, normal)
        if wanted != current:
            with open(SWITCHES + "/" + TIME_WAIT_SYSCTL, "w") as sysctl:
                sysctl.write(str(wanted))
        if wanted < normal:
            sweep()
        time.sleep(max(INTERVAL, (time.process_time() - before) / CPU_SHARE))


def _read(name: str) -> int:
    with open(SWITCHES + "/" + name) as sysctl:
        return int(sysctl.read())


if __name__ == "__main__":
    main()
