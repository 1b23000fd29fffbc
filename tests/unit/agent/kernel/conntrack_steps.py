# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track connections of both address families on loopback, and print what the library reads, as JSON.

test_netconfig_real_kernel.py runs this in a new network namespace. The argument is the library's directory.
"""

from __future__ import annotations

import json
import socket
import subprocess
import sys
from ipaddress import ip_address

SETUP = """
ip link set lo up
ip address add fd00::1/128 dev lo nodad
nft 'add table inet t; add chain inet t c { type nat hook postrouting priority 100; }'
nft 'add rule inet t c ct state new udp dport 9 snat ip6 to [fd00::1]:5000'
"""


def main() -> None:
    sys.path.insert(0, sys.argv[1])
    from evernat.kernel import conntrack

    subprocess.run(["sh", "-ec", SETUP], check=True)
    conntrack.SO_RCVBUFFORCE = socket.SO_RCVBUF  # a user namespace may not exceed the limit
    with conntrack.Events(conntrack.UPDATE_EVENT_GROUP) as events:
        for family, address in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")):
            with socket.socket(family, socket.SOCK_DGRAM) as sender:
                sender.bind((address, 4000))
                sender.sendto(b"x", (address, 9))
        table = b"".join(conntrack.dump(socket.AF_UNSPEC))
        conntrack.announce(each[0] for each in conntrack.read(table, socket.AF_UNSPEC))
        events.receive()
    with socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) as sender:
        sender.sendto(bytes([128, 0, 0, 0, 0, 77, 0, 1]), ("::1", 0))
    ((original, reply),) = conntrack.flows(table, socket.AF_INET6)
    echo = conntrack.Flow(socket.IPPROTO_ICMPV6, original.source, original.source, 77, 77)
    result = {
        "events": [
            [each[2:4] for each in conntrack.read(b"".join(events.pieces), family)]
            for family in (socket.AF_INET, socket.AF_INET6)
        ],
        "flows": [original, reply],
        "lookups": [conntrack.lookup(each) for each in (original, reply, reply._replace(source_port=10))],
        "echo": conntrack.lookup(echo, is_reply=True),
    }
    print(json.dumps(result, default=lambda packed: str(ip_address(packed))))


if __name__ == "__main__":
    main()
