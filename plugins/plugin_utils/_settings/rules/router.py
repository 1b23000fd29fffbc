# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Rules for the role `router`. `settings` are converted, and lack the prefix. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._egress import settings as egress_settings
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Problem,
    contradictory,
    labelled,
    malformed,
    missing,
    unusable,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import (
    agents,
    conntrack,
    nat64,
    nodes,
    ranges,
    routing,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem, cidr_problem

Settings = Mapping[str, Any]

REQUIRED = ("eni_ip", "eni_mac", "client_cidrs")
COROSYNC_PORTS = (5405, 5406)  # UDP, of its first and second link
TUNNEL_PORT = 4789  # UDP, with Elastic IP failover


def problems(settings: Settings) -> Iterator[Problem]:
    """Check the variables that are defined. This is possible before the nodes exist."""
    yield from _addresses(settings, "eni_ip", "eni_last_ip")
    yield from labelled("router_client_cidrs", map(cidr_problem, settings.get("client_cidrs", [])))
    if any(service.get("mark") == settings["mark"] for service in settings.get("services") or ()):
        yield contradictory(
            ["router_mark"],
            f"router_mark: {settings['mark']} already marks the clients of an egress IP. Choose a number below 70.",
        )
    yield from routing.router_problems(settings, routing.tunnel_nodes({"router": settings}))
    yield from conntrack.problems(settings.get("conntrack") or {}, settings.get("replication", True))
    yield from nat64.problems(settings)
    for text in egress_settings.problems(settings.get("egress")):
        yield malformed(egress_settings.VARIABLE, text)


def node_problems(settings: Settings, facts: Mapping[str, Any]) -> Iterator[Problem]:
    """Check the complete settings of a node. `facts` are its Ansible facts, if gathered."""
    if absent := [name for name in REQUIRED if name not in settings]:
        yield from (missing(f"router_{name}") for name in absent)
        return
    yield from problems(settings)
    if agents.refusal("mac_address", settings["eni_mac"]) or "-" in settings["eni_mac"]:  # `ip` needs colons
        yield malformed("router_eni_mac", f"router_eni_mac: {settings['eni_mac']} is not a MAC address.")
    if not settings["client_cidrs"] and not settings.get("services") and not settings.get("nat64"):
        yield unusable("router_client_cidrs", "router_client_cidrs is empty: no client could use the NAT.")
    if settings["replication"]:
        yield from _addresses(settings, "sync_address", "sync_peer")
        yield from _own_address(settings["sync_address"], facts)
    yield from _hosts(settings)
    yield from _services(settings)


def sync_port_problems(settings: Settings, planned_nodes: int) -> Iterator[Problem]:
    """Check the ports of the replication. With three or more nodes, it needs one for each, and Corosync two.

    planned_nodes: the number of provision_hosts, which counts while router_hosts is empty.
    """
    if not settings["replication"]:
        return
    count = len(settings["hosts"]) or planned_nodes
    first = settings["sync_port"]
    ports = range(first, first + (count if count > 2 else 1))
    taken = [port for port in COROSYNC_PORTS[: len(ports)] if port in ports]
    reasons = []
    if taken:
        reasons.append(f"replication would use Corosync's UDP port {taken[0]}. Choose another port.")
    if settings["services"] and TUNNEL_PORT in ports:
        reasons.append(f"replication would use the tunnel's UDP port {TUNNEL_PORT}. Choose another.")
    if ports[-1] > ranges.MAX_PORT:
        reasons.append(f"{count} nodes need the ports up to {ports[-1]}. Choose a lower port.")
    yield from (unusable("router_sync_port", f"router_sync_port is {first}: {reason}") for reason in reasons)


def _addresses(settings: Settings, *names: str) -> Iterator[Problem]:
    for name in names:
        if name in settings:
            yield from labelled(f"router_{name}", [address_problem(settings[name])])


def _own_address(address: str, facts: Mapping[str, Any]) -> Iterator[Problem]:
    links = [fact for fact in facts.values() if isinstance(fact, Mapping) and "device" in fact]
    if links and address not in [(link.get("ipv4") or {}).get("address") for link in links]:
        yield unusable(
            "router_sync_address", f"router_sync_address: no interface of this node has the address {address}."
        )


def _hosts(settings: Settings) -> Iterator[Problem]:
    hosts = settings.get("hosts", [])
    for name in ("sync_address", "sync_peer") if hosts else ():
        if settings[name] not in hosts:
            yield contradictory(
                ("router_hosts", f"router_{name}"),
                f"router_hosts has {', '.join(hosts)}, and not router_{name} ({settings[name] or 'none'}).",
            )
    yield from nodes.id_problems("router_node_ids", settings.get("node_ids", []), len(hosts))


def _services(settings: Settings) -> Iterator[Problem]:
    addresses = settings.get("hosts") or [settings.get("sync_address"), settings.get("sync_peer")]
    for service in settings.get("services") or ():
        yield from labelled("router_services", (address_problem(service[key]) for key in ("public_ip", "address")))
        if service.get("peer") and service["peer"] not in addresses:
            yield contradictory(
                ("router_services", "router_hosts"),
                f"router_services has the peer {service['peer']}. List each node's address in router_hosts.",
            )
