# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names that each client may reach, as written by plugins/plugin_utils/_egress/plan.py. No I/O."""

from __future__ import annotations

import json
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network
from typing import NamedTuple

from _evernat_core.egress import WEB_PORTS

CACHED_CLIENTS = 4096


class ClientPolicy(NamedTuple):
    """What applies to one client.

    group: the group with the most specific network that contains the client, or "".
    source: this node's source NAT address for the client, or "".
    lists: the entries of each list that applies.
    """

    group: str
    source: str
    lists: tuple[frozenset[str], ...]

    def allows(self, name: str, port: int) -> bool:
        """Return whether a list has the name or a wildcard above it. The cost is independent of the lists' size."""
        pattern = rest = name
        while rest:
            for names in self.lists:
                if (pattern in names and port in WEB_PORTS) or f"{pattern}:{port}" in names:
                    return True
            rest = rest.partition(".")[2]
            pattern = f"*.{rest}"
        return False


class Policy:
    """A parsed policy file. Raises ValueError if it is invalid."""

    def __init__(self, text: str) -> None:
        try:
            document = json.loads(text)
            self.mode: str = document["mode"]
            self.verify: str = document["verify"]
            self.accepts_certificates = {"certificate": True, "dns": False}[self.verify]
            self._sources = [(IPv4Network(cidr), str(IPv4Address(source))) for cidr, source in document["sources"]]
            self._lists = [
                (str(each["group"]), [IPv4Network(cidr) for cidr in each["clients"]], frozenset(each["names"]))
                for each in document["lists"]
            ]
        except (KeyError, TypeError) as error:
            raise ValueError(f"missing or invalid field: {error}") from error
        if self.mode not in ("monitor", "enforce"):
            raise ValueError(f"the mode {self.mode!r} is neither monitor nor enforce")
        self.groups = {group: [str(cidr) for cidr in clients] for group, clients, _names in self._lists if group}
        self.size = sum(len(names) for _group, _clients, names in self._lists)
        self.for_client = lru_cache(CACHED_CLIENTS)(self._for_client)

    def _for_client(self, client: bytes) -> ClientPolicy:
        address = IPv4Address(client)
        matches = [
            (cidr.prefixlen, group, names) for group, cidrs, names in self._lists for cidr in cidrs if address in cidr
        ]
        return ClientPolicy(
            max(matches)[1] if matches else "",
            next((source for cidr, source in self._sources if address in cidr), ""),
            tuple(names for _length, _group, names in matches),
        )
