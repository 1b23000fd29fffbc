# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""top_churn.py CONNECTIONS ADDRESSES: open and close connections while `evernat top --json` runs, then press Ctrl-C.

Run it in a new network namespace. The last line of the output has the command's CPU seconds and peak MiB.
"""

from __future__ import annotations

import os
import signal
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path

FIRST_CLIENT, FIRST_SERVER = 0x7F100000, 0x7F800000  # 127.16.0.0 and 127.128.0.0
PORT, IP_PKTINFO = 9, 8
BATCH = 15_000  # connections that are open at a time
WAIT_SECONDS = 120
SETUP = """
ip link set lo up
nft 'add table ip t; add chain ip t out { type filter hook output priority 0; }; add rule ip t out ct state new accept'
sysctl -qw net.netfilter.nf_conntrack_acct=1 net.netfilter.nf_conntrack_events=1
"""
# The whole command, except that the client network does not come from a cluster.
TOP = f"""
import signal, sys, time
sys.path[:0] = [sys.argv[1] + "/agent", sys.argv[1] + "/plugins/module_utils"]
from evernat.cli import top
signal.signal(signal.SIGINT, signal.default_int_handler)
top.networks_of = lambda _served: [({FIRST_CLIENT}, {FIRST_SERVER - 1}, "")]
top.saved_config.settings_here = list
code = top.main(["--json", "--seconds", "86400"])
print(time.process_time(), int(open("/proc/self/status").read().partition("VmHWM:")[2].split()[0]) / 1024)
sys.exit(code)
"""


def wait_until_idle(top: subprocess.Popen[bytes]) -> None:
    """Wait until the command has subscribed to the events, has read them all, and sleeps."""
    deadline = time.monotonic() + WAIT_SECONDS
    while top.poll() is None and time.monotonic() < deadline:
        sockets = [line.split() for line in Path("/proc/net/netlink").read_text().splitlines()[1:]]
        queued = [int(fields[4]) for fields in sockets if int(fields[3], 16)]
        if queued == [0] and Path(f"/proc/{top.pid}/stat").read_text().rpartition(") ")[2].startswith("S"):
            return
        time.sleep(0.005)
    sys.exit(f"evernat top has ended, or has not read its events within {WAIT_SECONDS} s")


def churn(top: subprocess.Popen[bytes], connections: int, addresses: int) -> None:
    """Send one datagram for each connection. Those with the same addresses differ in their source port."""
    for first in range(0, connections, BATCH):
        clients = [socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _each in range(BATCH // addresses + 1)]
        for number in range(first, min(first + BATCH, connections)):
            source = struct.pack(">4xI4x", FIRST_CLIENT + number % addresses)
            server = socket.inet_ntoa(struct.pack(">I", FIRST_SERVER + number % addresses))
            client = clients[(number - first) // addresses]
            client.sendmsg([b"x"], [(socket.IPPROTO_IP, IP_PKTINFO, source)], 0, (server, PORT))
        for client in clients:
            client.close()
        wait_until_idle(top)
        subprocess.run(["conntrack", "--flush"], capture_output=True, check=True, timeout=WAIT_SECONDS)


def main() -> int:
    if Path("/proc/self/ns/net").samefile(f"/proc/{os.getppid()}/ns/net"):
        sys.exit("This program flushes the conntrack table. Run it with `unshare --net`.")
    subprocess.run(["sh", "-ec", SETUP], check=True, timeout=WAIT_SECONDS)
    top = subprocess.Popen([sys.executable, "-I", "-S", "-c", TOP, Path(__file__).parents[3]])
    try:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
            server.bind(("", PORT))  # a closed port would send ICMP errors
            wait_until_idle(top)
            churn(top, int(sys.argv[1]), int(sys.argv[2]))
        wait_until_idle(top)
        top.send_signal(signal.SIGINT)
        return top.wait(WAIT_SECONDS)
    finally:
        top.kill()


if __name__ == "__main__":
    sys.exit(main())
