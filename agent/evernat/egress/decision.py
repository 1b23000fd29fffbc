# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The outcome for one connection. The reasons appear in logs and metrics."""

from __future__ import annotations

import socket
from typing import NamedTuple

from evernat.egress.packet import ICMP, TCP, UDP

DNS = "dns"  # the name is listed and resolves to the address
CERTIFICATE = "certificate"  # the name is listed, and the address has a valid certificate for it
NETWORK = "network"  # a network entry matches
NAME = "name"  # the name is listed with verify=none
ADDRESS = "address"  # a name that is listed with this protocol and port resolves to the address
PREEXISTING = "preexisting"  # the connection is older than the filter, so its name is unknown
ALLOWING = (DNS, CERTIFICATE, NETWORK, NAME, ADDRESS, PREEXISTING)

NOT_LISTED = "not_listed"
NO_NAME = "no_name"
FOREIGN_ADDRESS = "foreign_address"  # the name is listed, but the address does not belong to it
UNVERIFIED = "unverified"  # the name is listed, but DNS or the server did not respond
PORT = "port"  # no entry matches the address, and names are not read on this port
REVOKED = "revoked"  # the connection was open, and the lists no longer allow it
REASONS = (*ALLOWING, NOT_LISTED, NO_NAME, FOREIGN_ADDRESS, UNVERIFIED, PORT, REVOKED)

PROTOCOL_NAMES = {ICMP: "icmp", TCP: "tcp", UDP: "udp"}


class Decision(NamedTuple):
    """A connection and the reason for its verdict. The addresses are packed, and `name` may be empty.

    ipv6_client: the real address of a NAT64 client, if known. `client` is then its transit address.
    """

    client: bytes
    server: bytes
    protocol: int
    port: int
    name: str
    reason: str
    ipv6_client: bytes = b""

    @property
    def client_text(self) -> str:
        return (
            socket.inet_ntop(socket.AF_INET6, self.ipv6_client) if self.ipv6_client else socket.inet_ntoa(self.client)
        )


def verdict(reason: str) -> str:
    return "allowed" if reason in ALLOWING else "refused"
