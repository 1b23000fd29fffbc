# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The destinations that each client may reach, as written by plugins/plugin_utils/_egress/plan.py. No I/O."""

from __future__ import annotations

import json
from functools import cached_property, lru_cache
from ipaddress import IPv4Address, IPv4Network, ip_address, ip_network
from typing import TYPE_CHECKING, Any, NamedTuple

from _evernat_core import transit
from _evernat_core.egress import Service
from evernat.egress.decision import PROTOCOL_NAMES
from evernat.egress.name_index import NameIndex

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

CACHED_CLIENTS, CACHED_PORTS = 4096, 1024
_PROTOCOL_NUMBERS = {"": 0, **{name: number for number, name in PROTOCOL_NAMES.items()}}
_service = lru_cache(256)(Service.parse)  # thousands of entries share a few services


def parse_name(entry: str) -> tuple[str, Service]:
    """Return the pattern and the service of a canonical name entry. Raises ValueError."""
    pattern = entry.partition(" ")[0].partition(":")[0]
    return pattern, _service(entry[len(pattern) :])


def parse_network(entry: str) -> tuple[IPv4Network, int, range]:
    """Return the network, the protocol (0 for any) and the ports of a canonical entry. Raises ValueError."""
    cidr, _space, service = entry.partition(" ")
    word, _slash, rest = service.partition("/")
    if word not in _PROTOCOL_NUMBERS:
        return IPv4Network(cidr), int(rest), range(1 << 16)
    low, _dash, high = (rest or "0-65535").partition("-")
    return IPv4Network(cidr), _PROTOCOL_NUMBERS[word], range(int(low), int(high or low) + 1)


class AllowList:
    """The entries for one group, or for all clients. `names` and `networks` have them as text.

    configured_clients: the client networks as in router_egress.
    clients: the networks that match a packet, with the transit addresses of NAT64, or a recorded IPv6 client.
    """

    def __init__(self, document: Mapping[str, Any]) -> None:
        self.group = str(document["group"])
        self.configured_clients: list[str] = document.get("configured_clients", document["clients"])
        ipv6 = [cidr for cidr in self.configured_clients if ":" in cidr] if self.group else ["::/0"]
        self.clients = [ip_network(cidr) for cidr in (*document["clients"], *ipv6)]
        self.names: list[str] = document["names"]
        self.networks: list[str] = document.get("networks", [])
        self.resolved: list[tuple[str, Service]] = []  # the names that are allowed by address
        self._exact: dict[str, Service] = {}  # the first entry of each exact name, which needs less memory here
        others = []
        for pattern, service in map(parse_name, self.names):
            if service.protocol:
                self.resolved.append((pattern, service))
            elif "*" in pattern or pattern in self._exact:
                others.append((pattern, service))
            else:
                self._exact[pattern] = service
        self._others = NameIndex(others)

    def matching(self, name: str, port: int) -> Iterator[tuple[str, Service]]:
        """Yield the entries for a name that a client sends, the most specific first."""
        if (service := self._exact.get(name)) and service.has(port):
            yield name, service
        yield from self._others.matching(name, port)

    def deciding(self, name: str, port: int) -> Iterator[Service]:
        """Yield at most two services of `matching`, which include the first with verify=none, or else the last."""
        if (service := self._exact.get(name)) and service.has(port):
            yield service
        if service := self._others.deciding(name, port):
            yield service

    def network_entry(self, address: IPv4Address, protocol: int, port: int) -> str:
        """Return a network entry that allows the destination, or ""."""
        for entry, (cidr, wanted, ports) in self._parsed_networks.items():
            if port in ports and wanted in (0, protocol) and address in cidr:
                return entry
        return ""

    @cached_property
    def _parsed_networks(self) -> dict[str, tuple[IPv4Network, int, range]]:
        return {entry: parse_network(entry) for entry in self.networks}


class ClientPolicy(NamedTuple):
    """What applies to one client.

    group: the group with the most specific network that contains the client, or "".
    source: this node's usual source NAT address for the client, or "".
    """

    group: str
    source: str
    lists: tuple[AllowList, ...]

    def allows(self, name: str, port: int) -> Service | None:
        """Return the service of an entry that matches. One with verify=none takes precedence."""
        found = None
        for each in self.lists:
            for found in each.deciding(name, port):
                if not found.is_verified:
                    return found
        return found


class Policy:
    """A parsed policy file. Raises ValueError if it is invalid.

    id, revision: those of the rules that belong to it; 0 in a file of an earlier release.
    marked_sources: the source NAT address for each routing mark.
    resolved: all names that are allowed by address.
    """

    def __init__(self, text: str) -> None:
        try:
            document = json.loads(text)
            self.mode: str = document["mode"]
            self.verify: str = document["verify"]
            self.id, self.revision = int(document.get("id", 0)), int(document.get("revision", 0))
            self.accepts_certificates = {"certificate": True, "dns": False}[self.verify]
            self._sources = [(IPv4Network(cidr), str(IPv4Address(source))) for cidr, source in document["sources"]]
            self.marked_sources = {mark: str(IPv4Address(each)) for mark, each in document.get("marked_sources", ())}
            self.lists = [AllowList(each) for each in document["lists"]]
        except (KeyError, TypeError, AttributeError) as error:
            raise ValueError(f"missing or invalid field: {error}") from error
        if self.mode not in ("monitor", "enforce"):
            raise ValueError(f"the mode {self.mode!r} is neither monitor nor enforce")
        self.enforces = self.mode == "enforce"
        self.groups = {each.group: each.configured_clients for each in self.lists if each.group}
        self.has_nat64 = any(transit.is_transit(cidr.network_address.packed) for cidr, _source in self._sources)
        self.size = sum(len(each.names) for each in self.lists)
        self.resolved = {name for each in self.lists for name, _service in each.resolved}
        self.for_client = lru_cache(CACHED_CLIENTS)(self._for_client)
        self.resolved_for = lru_cache(CACHED_PORTS)(self._resolved_for)

    def _resolved_for(self, client: bytes, protocol: int, port: int) -> tuple[str, ...]:
        """Return the names whose addresses the client may reach on this port."""
        word = PROTOCOL_NAMES.get(protocol)
        entries = (entry for each in self.for_client(client).lists for entry in each.resolved)
        return tuple({name: 0 for name, service in entries if service.protocol == word and service.has(port)})

    def _for_client(self, client: bytes) -> ClientPolicy:
        address = ip_address(client)
        matches = {
            (cidr.prefixlen, each.group): each for each in self.lists for cidr in each.clients if address in cidr
        }
        return ClientPolicy(
            max(matches)[1] if matches else "",
            next((source for cidr, source in self._sources if address in cidr), ""),
            tuple(matches.values()),
        )
