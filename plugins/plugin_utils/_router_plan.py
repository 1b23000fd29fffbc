# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Derive a node's routing configuration from the settings of the `router` role. No I/O. PRIVATE to the collection.

This implements the filter router_plan. A "service" is the unit of failover: an egress IP with the clients that use it.
With Elastic IP failover, a cluster can have several. Otherwise it has one floating ENI that moves between two nodes.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import IPv4Address, IPv4Network
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import transit
from ansible_collections.evernat.aws.plugins.plugin_utils import _router_nat64 as nat64
from ansible_collections.evernat.aws.plugins.plugin_utils._node_ids import resolve_node_ids
from ansible_collections.evernat.aws.plugins.plugin_utils._router_clients import assign
from ansible_collections.evernat.aws.plugins.plugin_utils._router_digests import digests

Settings = Mapping[str, Any]

# Client packets that reach a standby node go to the active node through a VXLAN tunnel between the nodes' primary
# addresses, because Availability Zones share no subnet. A node's ID is the last byte of its tunnel IP and MAC address.
TUNNEL_IP_PREFIX = "169.254.69."
TUNNEL_IPV6_PREFIX = "fd64:0:0:1::"  # next hops only: no node has such an address
TUNNEL_MAC_FORMAT = "02:45:00:00:00:%02x"
# Two nodes may lose contact while both still reach the others. Corosync's second link therefore takes a detour through
# a third node, which forwards the packets directly.
DETOUR_IP_PREFIX = "169.254.70."


def plan(settings: Settings) -> dict[str, Any]:
    """Return the data for the role's templates. A floating ENI counts as a single service for all clients.

    firewall, services   the firewall backend, and the services that need rules
    assigned             the services without their shared clients (see _router_clients.py); empty with a floating ENI
    shared               the shared clients as `client_cidrs`, and the NAT `address` that they normally use
    translations         each client CIDR with the addresses that conntrack may record for it. The first match applies
    addresses            this node's source NAT addresses
    macs                 the MAC addresses of the interfaces that other network tools must not manage
    hosts                the primary addresses of all nodes
    node_ids, node_id    the ID of each node by its primary address, and this node's ID
    neighbours           the nodes that share services with this one
    sync_ports           the UDP port for conntrack replication, or the range of all nodes' ports
    mark                 the firewall mark and mask of the packets that are forwarded through the ENI
    tunnel               the tunnel's addresses; empty with a floating ENI
    detours              the routes to other nodes through a third one: table, destination and gateway
    routing_rules        the policy routing rules: priority, selector and table
    digests              a hash of each service's settings, which the nodes compare
    nat64                the IPv6 side (see `_nat64`); empty if NAT64 is off
    """
    has_tunnel = bool(settings["services"])
    hosts = settings["hosts"] or sorted([settings["sync_address"], settings["sync_peer"]])
    node_ids = dict(zip(hosts, resolve_node_ids(settings.get("node_ids") or [None] * len(hosts))))
    node_id = node_ids[settings["sync_address"]]
    tunnel = {
        "mac": TUNNEL_MAC_FORMAT % node_id,
        "mac_format": TUNNEL_MAC_FORMAT,
        "net": TUNNEL_IP_PREFIX,
        "detour_net": DETOUR_IP_PREFIX,
    }
    services = settings["services"] or [{"client_cidrs": settings["client_cidrs"], "address": settings["eni_ip"]}]
    clients = settings["client_cidrs"]
    if settings.get("nat64"):
        services, clients = [*map(nat64.with_transit, services)], nat64.without_transit(clients)
    assigned, shared = assign(services, clients) if has_tunnel else ([], [])
    routing = {
        # Only nftables can rewrite addresses statelessly, outside connection tracking.
        "firewall": "nftables" if has_tunnel else settings["firewall"],
        "services": services,
        "assigned": assigned,
        "shared": {"client_cidrs": shared, "address": settings["eni_ip"]},
        "translations": _translations(assigned, shared)
        if has_tunnel
        else _eni_translations({**settings, **services[0]}),
        "addresses": [service["address"] for service in services],
        "mark": _fwmark(settings),
        "macs": [settings["eni_mac"], *([tunnel["mac"]] if has_tunnel else [])],
        "hosts": hosts,
        "node_ids": node_ids,
        "node_id": node_id,
        "neighbours": _neighbours({**settings, "services": assigned}, node_ids),
        "sync_ports": _sync_ports(settings["sync_port"], len(hosts)),
        "tunnel": tunnel if has_tunnel else {},
        "detours": _detours(_detour_table(settings), node_id, [*node_ids.values()]),
    }
    return {
        **routing,
        "routing_rules": _routing_rules(settings, routing),
        "digests": digests(settings),
        "nat64": _nat64(settings, services, node_ids) if settings.get("nat64") else {},
    }


def _nat64(settings: Settings, services: Sequence[Settings], node_ids: Mapping[str, int]) -> dict[str, Any]:
    """Return `assigned`, `shared`, `neighbours` and `translations` as in `plan`, but for the IPv6 clients.

    A floating ENI is an assigned service here. A service's `pool` has the transit addresses of clients without a group.
    """
    clients = settings.get("client_ipv6_cidrs") or []
    listed = [
        {
            "mark": settings["mark"],
            **service,
            "client_cidrs": (service.get("client_ipv6_cidrs") or []) if settings["services"] else clients,
            "pool": nat64.ipv6_range(nat64.pool(service["transit"], 0)),
            "block": nat64.ipv6_range(IPv4Network(service["transit"])),
        }
        for service in services
    ]
    assigned, shared = assign(listed, clients)
    neighbours = _neighbours({**settings, "services": assigned}, node_ids) if settings["services"] else []
    return {
        "assigned": assigned,
        "shared": {"client_cidrs": shared, "address": settings["eni_ip"]},
        "neighbours": [{**each, "gateway": f"{TUNNEL_IPV6_PREFIX}{node_ids[each['address']]}"} for each in neighbours],
        "translations": _translations(assigned, shared, "block"),
        "link_local": nat64.link_local(settings["eni_mac"]),
        "device": transit.DEVICE,
        "transit_ipv4": transit.IPV4,
        "transit_ipv6": transit.IPV6,
    }


def _translations(
    services: Sequence[Settings], shared: Sequence[str], key: str = "public_ip"
) -> list[tuple[str, list[str]]]:
    own = [(cidr, [service[key]]) for service in reversed(services) for cidr in service["client_cidrs"]]
    return own + [(cidr, [service[key] for service in services]) for cidr in shared]


def _eni_translations(settings: Settings) -> list[tuple[str, list[str]]]:
    first, last = (int(IPv4Address(settings.get(name) or settings["eni_ip"])) for name in ("eni_ip", "eni_last_ip"))
    addresses = [str(IPv4Address(number)) for number in range(first, last + 1)]
    return [(cidr, addresses) for cidr in settings["client_cidrs"]]


def _sync_ports(first: int, hosts: int) -> str:
    return f"{first}-{first + hosts - 1}" if hosts > 2 else str(first)


def _detour_table(settings: Settings) -> int:
    """Return the table for this node's own detour packets. Packets that it relays use the main table."""
    return int(settings["table"]) + 3


def _routing_rules(settings: Settings, routing: Settings) -> list[tuple[int, str, int]]:
    """Return the policy routing rules.

    A client packet reaches the last rules, which lead into the tunnel, only if this node is not active for it. On the
    active node, the resource agent inserts a rule before them.
    """
    first, table = settings["rule_priority"], settings["table"]
    rules = [(first, f"from {address}", table) for address in routing["addresses"]]
    rules.append((first + 1, f"fwmark {_fwmark(settings)}", table))
    for neighbour in routing["neighbours"]:
        rules += [(first + 2, f"fwmark {_fwmark(service)}", neighbour["table"]) for service in neighbour["services"]]
    if routing["detours"]:
        rules.append((first, f"from {DETOUR_IP_PREFIX}{routing['node_id']}", _detour_table(settings)))
    return rules


def _fwmark(marked: Settings) -> str:
    """Format the firewall mark with the mask of the bits that the cluster uses."""
    return f"{marked['mark']:#x}/0xff"


def _neighbours(settings: Settings, node_ids: Mapping[str, int]) -> list[dict[str, Any]]:
    """Return the nodes that share services with this one, usually one. Each gets a conntrackd and a routing table."""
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
        "gateway": f"{TUNNEL_IP_PREFIX}{node_ids[address]}",
        "mac": TUNNEL_MAC_FORMAT % node_ids[address],
    }


def _detours(table: int, own: int, node_ids: Sequence[int]) -> list[tuple[int | str, str, str]]:
    routes: list[tuple[int | str, str, str]] = []
    for other in node_ids if len(node_ids) > 2 else ():
        if other != own:
            between = [each for each in node_ids if each not in (own, other)]
            relay = between[(own + other) % len(between)]
            routes.append(("main", f"{DETOUR_IP_PREFIX}{other}", f"{TUNNEL_IP_PREFIX}{other}"))
            routes.append((table, f"{DETOUR_IP_PREFIX}{other}", f"{TUNNEL_IP_PREFIX}{relay}"))
    return routes
