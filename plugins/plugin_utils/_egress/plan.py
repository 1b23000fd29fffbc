# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Derive the egress filter's firewall data and its daemon's policy. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from ipaddress import IPv4Network, IPv6Network, collapse_addresses
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import egress
from ansible_collections.evernat.aws.plugins.plugin_utils import _router_nat64 as nat64
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.entries import Name
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.settings import AllowList, Egress

MARKS = {
    "tag_mask": egress.TAG_MASK,
    "revision_mask": egress.REVISION_MASK,
    "pending": egress.PENDING,
    "refused": egress.REFUSED,
    "unnamed": egress.UNNAMED,
    "watched": egress.WATCHED,
    "unread": egress.UNREAD,
    "resolving": egress.RESOLVING,
    "routing_mask": egress.ROUTING_MASK,
    "verdict_mask": egress.VERDICT_MASK,
    "inspect": egress.INSPECT,
    "allow": egress.ALLOW,
    "refuse": egress.REFUSE,
    "reset": egress.RESET,
}
QUESTIONS = {"data": egress.DATA, "greeting": egress.GREETING, "opening": egress.OPENING, "review": egress.REVIEW}


def plan(value: object, services: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """Return the template data for router_egress and the `services` of router_plan. Raises ValueError.

    mode       off, monitor or enforce; with off, the only key
    clients    all client CIDRs of this node
    lists      per allow list: its clients, the ports on which names are read, those names' tags, the services that
               are allowed by the addresses of names (`resolved`), and the network rules
    pools      for each NAT64 transit block, the groups' IPv6 networks with their transit addresses. The first match
               applies
    services   the routing marks of the egress IPs
    questions  the packet marks that ask the daemon for a verdict under this policy
    marks      the constants of _evernat_core/egress.py and the revision, in hexadecimal
    accepted   the nftables match for connections that may take the fast path
    channel    the NFQUEUE and NFLOG number
    policy     the content of the daemon's policy file, and `policy_text` the file
    """
    settings = Egress(value)
    if settings.problems:
        raise ValueError(settings.problems[0])
    if settings.mode == "off":
        return {"mode": "off"}
    lists = [_rules(each) for each in settings.lists]
    entries = [_policy(each) for each in settings.lists]
    # The revision depends on nothing that differs between nodes.
    revision = egress.revision_of(json.dumps([lists, entries]), settings.mode == "enforce")
    blocks = [service["transit"] for service in services if "transit" in service]
    pools = nat64.pool_numbers(cidr for each in settings.lists for cidr in _ipv6(each))
    for allowed, rules, entry in zip(settings.lists[1:], lists[1:], entries[1:]):
        clients = _ipv4_clients(allowed, blocks, pools)
        if clients != entry["clients"]:
            entry.update(clients=clients, configured_clients=entry["clients"])
            rules["clients"] = _cidrs(map(IPv4Network, clients))
    # As in the NAT rules, the last service wins if client CIDRs overlap.
    sources = [[cidr, service["address"]] for service in reversed(services) for cidr in service["client_cidrs"]]
    marked = [[int(service["mark"]), service["address"]] for service in services if "mark" in service]
    policy: dict[str, Any] = {
        "mode": settings.mode,
        "verify": settings.verify,
        "revision": revision,
        "sources": sources,
        "marked_sources": marked,
        "lists": entries,
    }
    policy["id"] = egress.policy_id(json.dumps(policy))
    return {
        "mode": settings.mode,
        "services": [mark for mark, _address in marked],
        "questions": {name: f"{egress.INSPECT | bits | policy['id']:#x}" for name, bits in QUESTIONS.items()},
        "clients": _cidrs(IPv4Network(cidr) for cidr, _address in sources),
        "lists": [each for each in lists if each["clients"]],
        "pools": {
            block: [[str(cidr), nat64.ipv6_range(nat64.pool(block, number))] for cidr, number in pools.items()]
            for block in blocks
        },
        "marks": {name: f"{mark:#x}" for name, mark in {**MARKS, "revision": revision}.items()},
        "accepted": f"ct mark & {egress.REVISION_MASK:#x} == {revision:#x}",
        "channel": egress.CHANNEL,
        "policy": policy,
        "policy_text": json.dumps(policy, indent=1),
    }


def _ipv4(allowed: AllowList) -> list[str]:
    return _cidrs(each for each in allowed.clients if isinstance(each, IPv4Network))


def _ipv6(allowed: AllowList) -> list[IPv6Network]:
    """Return a list's IPv6 clients. They are not merged, because adding a network would change its neighbor's pool."""
    return sorted({each for each in allowed.clients if isinstance(each, IPv6Network)})


def _ipv4_clients(group: AllowList, blocks: Sequence[str], pools: Mapping[IPv6Network, int]) -> list[str]:
    """Return a group's clients as the filter sees them, with transit addresses in place of the IPv6 networks.

    The daemon logs the group with the longest prefix, so the pool of a network that this group lists is split in two.
    """
    own = _ipv6(group)
    return (nat64.without_transit(_ipv4(group)) if blocks else _ipv4(group)) + [
        str(part)
        for network, number in pools.items()
        if network in own or any(each.prefixlen < network.prefixlen and network.subnet_of(each) for each in own)
        for block in blocks
        for part in nat64.pool(block, number).subnets(1 if network in own else 0)
    ]


def _policy(allowed: AllowList) -> dict[str, Any]:
    """Return a list for the daemon, with its entries in canonical form."""
    return {
        "group": allowed.group,
        "clients": [*_ipv4(allowed), *map(str, _ipv6(allowed))],
        "names": [str(each) for each in allowed.names],
        "networks": [str(each) for each in allowed.networks],
    }


def _rules(allowed: AllowList) -> dict[str, Any]:
    by_service: dict[tuple[int, str], list[IPv4Network]] = {}
    for cidr, protocol, ports in allowed.networks:
        by_service.setdefault((protocol, ports), []).append(cidr)
    named = [name for name in allowed.names if not name.service.protocol]
    ranges = {(port, port) for port in egress.WEB_PORTS} | {service.ports for _name, service in named if service.ports}
    resolved: dict[egress.Service, set[str]] = {}
    for pattern, service in allowed.names:
        if service.protocol:
            resolved.setdefault(service, set()).add(f"{egress.tag_of(pattern):#x}")
    return {
        "clients": [*_ipv4(allowed), *map(str, _ipv6(allowed))],
        "ports": [egress.port_text(each) for each in _merged(ranges, 1)],
        "tags": _tags(named),
        "resolved": [
            {"protocol": service.protocol, "ports": egress.port_text(service.ports), "tags": sorted(tags)}
            for service, tags in sorted(resolved.items())
        ],
        "networks": [
            {"protocol": protocol, "ports": ports, "cidrs": _cidrs(cidrs)}
            for (protocol, ports), cidrs in sorted(by_service.items())
        ],
    }


def _tags(names: Iterable[Name]) -> list[str]:
    """Return the disjoint tag ranges of the connections that stay open. They include those of unknown name."""
    ranges = [(egress.UNKNOWN, egress.UNKNOWN), *(egress.tag_range(name.pattern) for name in names)]
    return [f"{low:#x}" if low == high else f"{low:#x}-{high:#x}" for low, high in _merged(ranges, egress.TAG_STEP)]


def _merged(ranges: Iterable[tuple[int, ...]], step: int) -> list[tuple[int, int]]:
    """Join the ranges that overlap or touch."""
    merged: list[tuple[int, int]] = []
    for low, high in sorted(ranges):
        if merged and low <= merged[-1][1] + step:
            merged[-1] = merged[-1][0], max(merged[-1][1], high)
        else:
            merged.append((low, high))
    return merged


def _cidrs(networks: Iterable[IPv4Network]) -> list[str]:
    return [str(each) for each in collapse_addresses(networks)]
