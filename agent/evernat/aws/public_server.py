# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find a public AWS server with which a node can test its internet access, without depending on a third party."""

from __future__ import annotations

from typing import NamedTuple

from evernat.aws import resolver
from evernat.aws.endpoint import FALLBACK_URL, address_of, is_vpc_address


class Server(NamedTuple):
    """A server's URL, and the address at which it has responded."""

    url: str
    address: str

    @property
    def port(self) -> int:
        return address_of(self.url)[1]

    @property
    def is_public(self) -> bool:
        """Whether the response came from the internet, as opposed to a VPC endpoint."""
        return not is_vpc_address(self.address)


def find(ec2_url: str, source: str, timeout: float) -> Server | None:
    """Return the EC2 endpoint or else the fallback server, if it is public and responds to the address `source`."""
    servers = (connect(url, source, timeout) for url in (ec2_url, FALLBACK_URL))
    return next((server for server in servers if server and server.is_public), None)


def connect(url: str, source: str, timeout: float) -> Server | None:
    """Open and close a TCP connection. Return None on failure."""
    try:
        with resolver.connect(*address_of(url), timeout, source) as connection:
            return Server(url, str(connection.getpeername()[0]))
    except (OSError, UnicodeError):
        return None
