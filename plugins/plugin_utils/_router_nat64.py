# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Assign the transit addresses of NAT64 clients. No I/O. PRIVATE to the collection.

A transit address (_evernat_core/transit.py) is part of replicated conntrack entries, so all nodes and releases must
derive the same one. Its 23 variable bits are:

    4    the block of the client's egress IP
    11   the pool of the most specific network that an egress group lists for the client, or 0
    8    the kernel's hash of the client's address, so that few clients share source ports and rate limits
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from ipaddress import IPv4Network, IPv6Address, IPv6Network
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import transit
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import subtract

Settings = Mapping[str, Any]

TRANSIT = IPv4Network(transit.IPV4)
BLOCKS = [*TRANSIT.subnets(4)]
POOLS, POOL_BITS = 1 << 11, 8


def with_transit(service: Settings) -> dict[str, Any]:
    """Return a service with its `transit` block, which is also one of its IPv4 client networks."""
    block = str(block_of(service.get("mark", 0)))
    return {**service, "transit": block, "client_cidrs": [*without_transit(service["client_cidrs"]), block]}


def without_transit(cidrs: Iterable[str]) -> list[str]:
    """Remove the transit addresses from a user's networks, such as 0.0.0.0/0."""
    return [*map(str, subtract([IPv4Network(cidr, strict=False) for cidr in cidrs], [TRANSIT]))]


def pool_numbers(networks: Iterable[IPv6Network]) -> dict[IPv6Network, int]:
    """Return a pool for each network, the most specific first. It is a hash, so that it outlasts list changes."""
    owners: dict[int, IPv6Network] = {}
    for network in sorted({*networks}, key=lambda each: (-each.prefixlen, each)):
        first = int.from_bytes(hashlib.sha256(network.exploded.encode()).digest()[:4], "big")
        candidates = ((first + step) % POOLS for step in range(POOLS))
        owners[next(number for number in candidates if number and number not in owners)] = network
    return {network: number for number, network in owners.items()}


def pool(block: str, number: int) -> IPv4Network:
    return IPv4Network((IPv4Network(block)[number << POOL_BITS], 32 - POOL_BITS))


def ipv6_range(network: IPv4Network) -> str:
    """Return the IPv6 form of a transit network as FIRST-LAST."""
    return "-".join(str(IPv6Address(transit.to_ipv6(network[end].packed))) for end in (0, -1))


def link_local(mac: str) -> str:
    """Return the link-local address that Linux derives from a MAC address (EUI-64)."""
    raw = bytes.fromhex(mac.replace(":", ""))
    return str(IPv6Address(b"\xfe\x80" + bytes(6) + bytes([raw[0] ^ 2]) + raw[1:3] + b"\xff\xfe" + raw[3:]))


def block_of(mark: int) -> IPv4Network:
    return BLOCKS[mark % len(BLOCKS)]
