# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that an address belongs to a name, by DNS or by the server's certificate. These calls block."""

from __future__ import annotations

import socket
import ssl
from ipaddress import IPv4Address, IPv4Network
from typing import NamedTuple

from evernat.egress.decision import CERTIFICATE, DNS, FOREIGN_ADDRESS, UNVERIFIED

TIMEOUT_SECONDS = 3.0  # for the TCP handshake, and again for the whole TLS handshake
# A client chooses the address, so the daemon must not connect to the node itself or to the instance metadata service.
FORBIDDEN = tuple(map(IPv4Network, ("0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3")))


class Claim(NamedTuple):
    """A client's claim that `name` is at the packed address `server`.

    tls_port: where to request a certificate, or 0 if only DNS counts.
    source: the local address to connect from. Servers may accept only the Elastic IP, and a node may have no other.
    """

    name: str
    server: bytes
    tls_port: int
    source: str


def trust_store() -> ssl.SSLContext:
    """Return a context that verifies names against the system's CAs."""
    # From Python 3.13 on, create_default_context() rejects some chains that browsers and curl accept.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_default_certs()
    return context


def check(context: ssl.SSLContext, claim: Claim) -> str:
    """Return DNS or CERTIFICATE if the claim holds, otherwise FOREIGN_ADDRESS or UNVERIFIED."""
    address = IPv4Address(claim.server)
    if any(address in network for network in FORBIDDEN):
        return FOREIGN_ADDRESS
    reason = _by_dns(claim.name, str(address))
    return reason if reason == DNS or not claim.tls_port else _by_certificate(context, claim, str(address))


def _by_dns(name: str, address: str) -> str:
    try:
        # The trailing dot disables the search domains. The resolver's own timeouts bound the call.
        answers = socket.getaddrinfo(f"{name}.".encode(), None, socket.AF_INET, socket.SOCK_STREAM)
    except OSError as error:
        return FOREIGN_ADDRESS if error.errno in (socket.EAI_NONAME, socket.EAI_NODATA) else UNVERIFIED
    return DNS if any(answer[4][0] == address for answer in answers) else FOREIGN_ADDRESS


def _by_certificate(context: ssl.SSLContext, claim: Claim, address: str) -> str:
    try:
        with socket.create_connection((address, claim.tls_port), TIMEOUT_SECONDS, (claim.source, 0)) as connection:
            context.wrap_socket(connection, server_hostname=claim.name).close()
    except (ssl.SSLError, ConnectionRefusedError, ValueError):
        return FOREIGN_ADDRESS
    except OSError:
        return UNVERIFIED
    return CERTIFICATE
