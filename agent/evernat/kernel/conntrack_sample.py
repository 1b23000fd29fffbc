# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sample the addresses of active clients from the conntrack table, for the watcher's drift check.

The table is unordered, so reading its beginning is enough.
"""

from __future__ import annotations

import ipaddress
import socket
import struct

from evernat.kernel import conntrack, netlink

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence


MAX_DATAGRAMS = 8  # each holds a few hundred connections


def client_addresses(networks: Sequence[str], limit: int) -> list[str]:
    """Return up to `limit` client addresses within `networks`, or an empty list if the table cannot be read."""
    wanted = [ipaddress.IPv4Network(network) for network in networks]
    found: dict[str, None] = {}
    try:
        with netlink.Netlink(netlink.NETLINK_NETFILTER) as kernel:
            body = struct.pack("=BBH", socket.AF_INET, 0, 0)
            kernel._send(conntrack.GET, body, netlink.NLM_F_REQUEST | netlink.NLM_F_DUMP)
            for _unused in range(MAX_DATAGRAMS):
                piece = kernel._socket.recv(conntrack.RECV_BYTES)
                for _key, _number, client, _server, _counters in conntrack.read(piece):
                    address = ipaddress.IPv4Address(client)
                    if any(address in network for network in wanted):
                        found[str(address)] = None
                if len(found) >= limit or conntrack._ends(piece):
                    break
    except OSError:
        return []
    return [*found][:limit]
