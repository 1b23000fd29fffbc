# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sample the addresses of active NAT clients from the conntrack table.

If all client traffic stops later, the monitoring daemon checks whether these clients' security groups block it.
Only the beginning of the table is read, which is a fair sample because the table is unordered.
"""

from __future__ import annotations

import ipaddress
import socket
import struct

from evernat.kernel import conntrack, netlink

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence


MAX_DATAGRAMS = 8  # the most netlink datagrams to read; each holds a few hundred connections


def client_addresses(networks: Sequence[str], limit: int) -> list[str]:
    """Return up to `limit` client addresses within `networks`, or an empty list if the table cannot be read."""
    client_networks = [ipaddress.IPv4Network(network) for network in networks]
    addresses: dict[str, None] = {}
    try:
        with netlink.Netlink(netlink.NETLINK_NETFILTER) as kernel:
            body = struct.pack("=BBH", socket.AF_INET, 0, 0)
            kernel._send(conntrack.GET, body, netlink.NLM_F_REQUEST | netlink.NLM_F_DUMP)
            for _unused in range(MAX_DATAGRAMS):
                datagram = kernel._socket.recv(conntrack.RECV_BYTES)
                for _key, _conntrack_id, client, _server, _counters in conntrack.read(datagram):
                    address = ipaddress.IPv4Address(client)
                    if any(address in network for network in client_networks):
                        addresses[str(address)] = None
                if len(addresses) >= limit or conntrack._is_last_datagram(datagram):
                    break
    except OSError:
        return []
    return [*addresses][:limit]
