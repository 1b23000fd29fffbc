# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The IPv6 side of the VPC router. A fabric without IPv6 does not create it."""

from __future__ import annotations

from collections.abc import Mapping
from ipaddress import IPv6Address, IPv6Network

from lab.vpc import dns64, ipv6_link, ipv6_rules, namespaces, rules
from lab.vpc.network import Interface, Network

ENABLED = {"ipv6/conf/all/disable_ipv6": 0}  # also sets the default, and every existing device
_SYSCTLS = {"ipv6/conf/default/accept_dad": 0, "ipv6/conf/all/forwarding": 1, **ENABLED}


class Ipv6Router:
    """Routes, filters, link services and DNS64 in the router's namespace. `names` is the resolver's data."""

    def __init__(self, namespace: str, names: dns64.Names) -> None:
        self._namespace = namespace
        self._network = Network()
        self._links: Mapping[str, ipv6_link.Link] = {}
        self._routing: rules.Routing = {}
        self._ruleset = ""
        namespaces.sysctl(namespace, _SYSCTLS)
        namespaces.ip(namespace, [f"address add {dns64.ADDRESS} dev lo nodad", *rules.FIXED_RULES], "-6")
        self._link_server = ipv6_link.Server(namespace, lambda: self._links)
        self._resolver = dns64.Server(namespace, names, self._has_dns64)

    def close(self) -> None:
        self._link_server.close()
        self._resolver.close()

    def apply(self, network: Network, live: frozenset[str]) -> None:
        """Update what has changed. `live` has the IDs of the ENIs whose link is up."""
        self._network = network.only(6)
        self._links = ipv6_link.links(self._network)
        ruleset, routing = ipv6_rules.ruleset(self._network), ipv6_rules.routing(self._network, live)
        if ruleset != self._ruleset:
            namespaces.nft(self._namespace, ruleset)
            self._ruleset = ruleset
        namespaces.ip(self._namespace, rules.routing_batch(self._routing, routing), "-6")
        self._routing = routing

    def _has_dns64(self, client: str) -> bool:
        return any(each.dns64 and IPv6Address(client) in IPv6Network(each.cidr) for each in self._network.subnets)


def device_lines(interface: Interface) -> list[str]:
    """Return the ip(8) commands for an ENI's new router device. The ENI may get its IPv6 address later."""
    device = rules.device_name(interface.id)
    return [
        f"link set {device} address {ipv6_link.ROUTER_MAC}",
        f"address add {ipv6_link.GATEWAY}/64 dev {device} nodad",
        f"neighbour replace {ipv6_rules.NEXT_HOP} lladdr {interface.mac} dev {device} nud permanent",
    ]


def static_lines(interface: Interface, link: str) -> list[str]:
    """Return the ip(8) commands that configure a link in a namespace without a DHCPv6 client."""
    return [
        f"link set {link} addrgenmode none",
        f"link set {link} up",
        # Neighbor discovery needs a link-local address, and a generated one is unusable for up to two seconds.
        f"address add {ipv6_rules.NEXT_HOP}/64 dev {link} nodad",
        f"address add {interface.ipv6_addresses[0]} dev {link} nodad",
        f"route add ::/0 via {ipv6_link.GATEWAY} dev {link} metric 100",
    ]
