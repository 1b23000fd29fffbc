# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the test client of each egress IP at its address. No I/O. PRIVATE to the collection.

`evernat trace` simulates the first address of the first network that the router lists for an egress IP. A user's allow
list names that address, so a change of the client networks must not move it. Each node therefore records the networks
that it has listed first, and keeps to the oldest one that is still among the clients. That also restores the address
when a mistaken change is undone.

A `Record` has those networks of both IP versions, the oldest first, by the mark of the egress IP. The key of a floating
ENI is "eni". `settings` are the variables of the role `router`.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import ip_network
from typing import Any, NamedTuple

Settings = Mapping[str, Any]
Record = Mapping[str, Sequence[str]]

FLOATING_ENI = "eni"
CLIENT_KEYS = {"ipv4": "client_cidrs", "ipv6": "client_ipv6_cidrs"}


class Service(NamedTuple):
    """An egress IP, or the floating ENI, with its client networks of one IP version."""

    key: str
    address: str  # of the node, for source NAT
    networks: Sequence[str]


def parse(output: str, services: Sequence[Settings]) -> dict[str, list[str]]:
    """Return a node's record from its file, followed by the output of `evernat-router clients` and `ipv6-clients`.

    Without the file, as after an upgrade, the record has the networks that the node lists first now.
    """
    keys = {service["address"]: str(service["mark"]) for service in services}
    record: dict[str, list[str]] = {}
    first: dict[tuple[str, bool], str] = {}
    for line in output.splitlines():
        network, _space, address = line.strip().partition(" ")
        if line.startswith("{"):
            with contextlib.suppress(ValueError):
                record = _valid(json.loads(line))
        elif _is_network(network) and (address in keys or not services):
            first.setdefault((keys.get(address, FLOATING_ENI), ":" in network), network)
    for (key, _is_ipv6), network in first.items():
        record[key] = list(dict.fromkeys([*record.get(key, ()), network]))
    return record


def plan(settings: Settings, records: Sequence[Any]) -> dict[str, Any]:
    """Return the node's new `record`, and the lines of its client listings as `ipv4` and `ipv6`.

    records: the node's own, and then those of its peers, from which a new instance learns the addresses.
    """
    known = [_valid(each) for each in records]
    record: dict[str, list[str]] = {}
    lines: dict[str, list[str]] = {}
    for version, name in CLIENT_KEYS.items():
        services = [*_services(settings, name)]
        lines[version] = []
        for service in services:
            earlier = _recorded_networks(service, [record, *known])
            kept = [network for network in earlier if _belongs_to(network, service, services)]
            listed = list(dict.fromkeys([*kept[:1], *service.networks]))
            lines[version] += [f"{network} {service.address}" for network in listed]
            record[service.key] = list(dict.fromkeys([*earlier, *listed[:1]]))
    return {"record": record, **lines}


def _recorded_networks(service: Service, records: Sequence[Record]) -> Sequence[str]:
    """Return the service's networks from the first record that has any."""
    for record in records:
        if record.get(service.key):
            return record[service.key]
    return []


def _services(settings: Settings, name: str) -> Iterator[Service]:
    if not settings["services"]:
        yield Service(FLOATING_ENI, settings["eni_ip"], settings.get(name) or [])
    for service in settings["services"]:
        yield Service(str(service["mark"]), service["address"], service.get(name) or [])


def _belongs_to(network: str, service: Service, services: Sequence[Service]) -> bool:
    """Return whether the service serves the network, and no other one lists it more specifically."""
    own = _longest_prefix(network, service)
    return own >= 0 and all(_longest_prefix(network, other) <= own for other in services)


def _longest_prefix(network: str, service: Service) -> int:
    """Return the prefix length of the service's smallest network that contains this one, or -1."""
    inner: Any = ip_network(network, strict=False)
    outer = (ip_network(each, strict=False) for each in service.networks)
    return max(
        (each.prefixlen for each in outer if each.version == inner.version and inner.subnet_of(each)), default=-1
    )


def _valid(record: Any) -> dict[str, list[str]]:
    """Return only the networks of a record. A node has supplied it, and it ends up in another node's script."""
    entries = record.items() if isinstance(record, Mapping) else ()
    lists = {str(key): value for key, value in entries if isinstance(value, Sequence) and not isinstance(value, str)}
    return {key: [str(each) for each in value if _is_network(each)] for key, value in lists.items() if key.isalnum()}


def _is_network(text: Any) -> bool:
    if not isinstance(text, str) or "%" in text:  # an IPv6 zone may be any text
        return False
    try:
        ip_network(text, strict=False)
    except ValueError:
        return False
    return True
