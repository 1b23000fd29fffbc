# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a host routes the clients' packets, by the settings of the role router. No I/O. PRIVATE to the collection.

The role's templates print it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

Settings = Mapping[str, Any]

# To the other hosts, for packets of clients that they serve: VXLAN between the primary addresses, because two
# availability zones have no subnet in common. A node's ID is the last byte of its IP and MAC address in the tunnel.
TUNNEL_NET = "169.254.69."
TUNNEL_MAC = "02:45:00:00:00:%02x"
# Two of several hosts may lose each other while both reach the others. What Corosync sends by its second link takes the
# way over one of these, which hands it on directly.
DETOUR_NET = "169.254.70."


def plan(settings: Settings) -> dict[str, Any]:
    """An interface that the hosts share is a service, too: its only one, for all clients.

    firewall, services   which rules there are, and for whom
    addresses            this host's, with which clients' packets leave
    macs                 of the links that are no business of other tools
    hosts                the primary addresses of all nodes
    node_ids, node_id    the ID of each node by its primary address, and this node's ID
    neighbours           the hosts that share services with this one
    sync_ports           the UDP port for replication, or the range of all nodes' ports
    mark                 of the packets that are forwarded through the interface, with its bits
    tunnel               empty if the hosts share an interface
    detours              routes to other hosts by way of third ones: table, destination and gateway
    routing_rules        priority, what selects the packets, and their table
    """
    has_tunnel = bool(settings["services"])
    hosts = settings["hosts"] or sorted([settings["sync_address"], settings["sync_peer"]])
    node_ids = dict(zip(hosts, settings.get("node_ids") or range(1, len(hosts) + 1)))
    node_id = node_ids[settings["sync_address"]]
    tunnel = {"mac": TUNNEL_MAC % node_id, "mac_format": TUNNEL_MAC, "net": TUNNEL_NET, "detour_net": DETOUR_NET}
    services = settings["services"] or [{"client_cidrs": settings["client_cidrs"], "address": settings["eni_ip"]}]
    found = {
        # Only nftables can exchange addresses below the tracking of connections.
        "firewall": "nftables" if has_tunnel else settings["firewall"],
        "services": services,
        "addresses": [service["address"] for service in services],
        "mark": _selected(settings),
        "macs": [settings["eni_mac"], *([tunnel["mac"]] if has_tunnel else [])],
        "hosts": hosts,
        "node_ids": node_ids,
        "node_id": node_id,
        "neighbours": _neighbours(settings, node_ids),
        "sync_ports": _sync_ports(settings["sync_port"], len(hosts)),
        "tunnel": tunnel if has_tunnel else {},
        "detours": _detours(_detour_table(settings), node_id, [*node_ids.values()]),
    }
    return {**found, "routing_rules": _routing_rules(settings, found)}


def _sync_ports(first: int, hosts: int) -> str:
    return f"{first}-{first + hosts - 1}" if hosts > 2 else str(first)


def _detour_table(settings: Settings) -> int:
    """For what this host itself sends. The main table is for what it hands on."""
    return int(settings["table"]) + 3


def _routing_rules(settings: Settings, found: Settings) -> list[tuple[int, str, int]]:
    """A packet of a client comes to the last ones where this host does not serve it.

    While it does, the cluster puts a rule before them.
    """
    first, table = settings["rule_priority"], settings["table"]
    rules = [(first, f"from {address}", table) for address in found["addresses"]]
    rules.append((first + 1, f"fwmark {_selected(settings)}", table))
    for neighbour in found["neighbours"]:
        rules += [(first + 2, f"fwmark {_selected(service)}", neighbour["table"]) for service in neighbour["services"]]
    if found["detours"]:
        rules.append((first, f"from {DETOUR_NET}{found['node_id']}", _detour_table(settings)))
    return rules


def _selected(marked: Settings) -> str:
    """Its mark, in the bits that are the pair's."""
    return f"{marked['mark']:#x}/0xff"


def _neighbours(settings: Settings, node_ids: Mapping[str, int]) -> list[dict[str, Any]]:
    """As a rule one. Each has a conntrackd and a routing table of its own here."""
    by_link: dict[int, list[Settings]] = {}
    for service in settings["services"]:
        by_link.setdefault(service.get("link", 1), []).append(service)
    return [_neighbour(link, by_link[link], settings, node_ids) for link in sorted(by_link)] or [
        _neighbour(1, [], settings, node_ids)
    ]


def _neighbour(
    link: int, services: Sequence[Settings], settings: Settings, node_ids: Mapping[str, int]
) -> dict[str, Any]:
    first = services[0] if services else {}
    address = first.get("peer") or settings["sync_peer"]
    own = {cidr for service in services for cidr in service["client_cidrs"]}
    return {
        "address": address,
        "services": services,
        "strangers": [cidr for each in settings["services"] for cidr in each["client_cidrs"] if cidr not in own],
        "daemon": "conntrackd" if link == 1 else f"conntrackd-{link}",
        "port": settings["sync_port"] + first.get("port_offset", 0),
        "table": settings["table"] + link,
        "gateway": f"{TUNNEL_NET}{node_ids[address]}",
    }


def _detours(table: int, own: int, node_ids: Sequence[int]) -> list[tuple[int | str, str, str]]:
    routes: list[tuple[int | str, str, str]] = []
    for other in node_ids if len(node_ids) > 2 else ():
        if other != own:
            between = [each for each in node_ids if each not in (own, other)]
            by = between[(own + other) % len(between)]
            routes.append(("main", f"{DETOUR_NET}{other}", f"{TUNNEL_NET}{other}"))
            routes.append((table, f"{DETOUR_NET}{other}", f"{TUNNEL_NET}{by}"))
    return routes
