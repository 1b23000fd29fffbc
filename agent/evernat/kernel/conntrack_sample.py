# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Some clients that have connections here. The beginning of the table is enough: it is in no order."""

from __future__ import annotations

import ipaddress
import socket
import struct

from evernat.kernel import conntrack, netlink

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence


PIECES = 8  # of the table, with some hundred connections each


def client_addresses(networks: Sequence[str], most: int) -> list[str]:
    """Addresses of these networks; none if the kernel doesn't tell."""
    wanted = [ipaddress.IPv4Network(network) for network in networks]
    found: dict[str, None] = {}
    try:
        with netlink.Netlink(netlink.NETLINK_NETFILTER) as kernel:
            body = struct.pack("=BBH", socket.AF_INET, 0, 0)
            kernel._send(conntrack.GET, body, netlink.NLM_F_REQUEST | netlink.NLM_F_DUMP)
            for _unused in range(PIECES):
                piece = kernel._socket.recv(conntrack.PIECE)
                for _key, _number, client, _server, _carried in conntrack.read(piece):
                    address = ipaddress.IPv4Address(client)
                    if any(address in network for network in wanted):
                        found[str(address)] = None
                if len(found) >= most or conntrack._ends(piece):
                    break
    except OSError:
        return []
    return [*found][:most]
