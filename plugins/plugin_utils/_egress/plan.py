# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Derive the egress filter's firewall data and its daemon's policy. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from ipaddress import IPv4Network, collapse_addresses
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import egress
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.entries import Name
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.settings import AllowList, Egress

MARKS = {
    "tag_mask": egress.TAG_MASK,
    "revision_mask": egress.REVISION_MASK,
    "pending": egress.PENDING,
    "refused": egress.REFUSED,
    "unnamed": egress.UNNAMED,
    "routing_mask": egress.ROUTING_MASK,
    "verdict_mask": egress.VERDICT_MASK,
    "inspect": egress.INSPECT,
    "allow": egress.ALLOW,
    "refuse": egress.REFUSE,
}


def plan(value: object, services: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """Return the template data for router_egress and the `services` of router_plan. Raises ValueError.

    mode       off, monitor or enforce; with off, the only key
    clients    all client CIDRs of this node
    lists      per allow list: its clients, the ports with names, the names' tags, and the network rules
    marks      the constants of _evernat_core/egress.py and the revision, in hexadecimal
    accepted   the nftables match for connections that may take the fast path
    channel    the NFQUEUE and NFLOG number
    policy     the content of the daemon's policy file
    """
    settings = Egress(value)
    if settings.problems:
        raise ValueError(settings.problems[0])
    if settings.mode == "off":
        return {"mode": "off"}
    lists = [_rules(each) for each in settings.lists]
    # The revision depends on nothing that differs between nodes.
    revision = egress.revision_of(json.dumps(lists)) if settings.mode == "enforce" else egress.MONITOR_REVISION
    # As in the NAT rules, the last service wins if client CIDRs overlap.
    sources = [[cidr, service["address"]] for service in reversed(services) for cidr in service["client_cidrs"]]
    return {
        "mode": settings.mode,
        "clients": _cidrs(IPv4Network(cidr) for cidr, _address in sources),
        "lists": lists,
        "marks": {name: f"{mark:#x}" for name, mark in {**MARKS, "revision": revision}.items()},
        "accepted": f"ct mark & {egress.REVISION_MASK:#x} == {revision:#x}",
        "channel": egress.CHANNEL,
        "policy": {
            "mode": settings.mode,
            "verify": settings.verify,
            "sources": sources,
            "lists": [_policy(each) for each in settings.lists],
        },
    }


def _policy(allowed: AllowList) -> dict[str, Any]:
    """Return a list for the daemon. Each name is a pattern for the web ports, or PATTERN:PORT."""
    names = [pattern if ports == egress.WEB_PORTS else f"{pattern}:{ports[0]}" for pattern, ports in allowed.names]
    return {"group": allowed.group, "clients": _cidrs(allowed.clients), "names": names}


def _rules(allowed: AllowList) -> dict[str, Any]:
    by_service: dict[tuple[int, str], list[IPv4Network]] = {}
    for cidr, protocol, ports in allowed.networks:
        by_service.setdefault((protocol, ports), []).append(cidr)
    return {
        "clients": _cidrs(allowed.clients),
        "ports": sorted({*egress.WEB_PORTS, *(port for name in allowed.names for port in name.ports)}),
        "tags": _tags(allowed.names),
        "networks": [
            {"protocol": protocol, "ports": ports, "cidrs": _cidrs(cidrs)}
            for (protocol, ports), cidrs in sorted(by_service.items())
        ],
    }


def _tags(names: Iterable[Name]) -> list[str]:
    """Return the disjoint tag ranges of the connections that stay open. They include those of unknown name."""
    merged = [[egress.UNKNOWN, egress.UNKNOWN]]
    for low, high in sorted(egress.tag_range(name.pattern) for name in names):
        if low <= merged[-1][1] + egress.TAG_STEP:
            merged[-1][1] = max(merged[-1][1], high)
        else:
            merged.append([low, high])
    return [f"{low:#x}" if low == high else f"{low:#x}-{high:#x}" for low, high in merged]


def _cidrs(networks: Iterable[IPv4Network]) -> list[str]:
    return [str(each) for each in collapse_addresses(networks)]
