# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The immutable data model of the VPC that the fabric implements.

Addresses, CIDR blocks and MACs are strings in EC2's format ("10.0.1.5", "10.0.1.0/24", "02:00:0a:00:01:64").
Routes, rules and `Network.cidrs` mix both IP versions. `Network.only()` separates them.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Literal

RouteKind = Literal["local", "internet", "interface", "blackhole"]


@dataclass(frozen=True)
class Route:
    """One route. `interface_id` is set for the kind "interface" alone."""

    cidr: str
    kind: RouteKind
    interface_id: str | None = None


@dataclass(frozen=True)
class RouteTable:
    id: str
    routes: tuple[Route, ...] = ()


@dataclass(frozen=True)
class AclRule:
    """One rule of a network ACL, which keeps no state. `protocol` and ports: as in `Ingress`. `cidr`: the other end."""

    egress: bool
    allows: bool
    protocol: str = "all"
    from_port: int = -1
    to_port: int = -1
    cidr: str = "0.0.0.0/0"


@dataclass(frozen=True)
class Subnet:
    """`route_table_id` is the table that holds for the subnet: its own, or the VPC's main table. `zone`: its place.

    `acl`: the first rule that matches decides what may cross the subnet's border; none of them: nothing. Without any
    rules, all may. `cidr` is empty in an IPv6-only subnet.
    """

    id: str
    cidr: str
    route_table_id: str
    zone: str = ""
    acl: tuple[AclRule, ...] = ()
    ipv6_cidr: str = ""
    dns64: bool = False


@dataclass(frozen=True)
class Ingress:
    """One rule of a security group: who may open connections, to which ports.

    `protocol` is "tcp", "udp", "icmp", "all", or an IP protocol number. Ports -1 mean all of them; for icmp
    `from_port` is the type and `to_port` the code, as in EC2.
    """

    protocol: str = "all"
    from_port: int = -1
    to_port: int = -1
    cidrs: tuple[str, ...] = ()
    group_ids: tuple[str, ...] = ()


@dataclass(frozen=True)
class SecurityGroup:
    """Stateful, as in EC2 (see rules.py for what is not tracked). `egress` is enforced only for IPv6."""

    id: str
    ingress: tuple[Ingress, ...] = ()
    egress: tuple[Ingress, ...] = (Ingress(cidrs=("::/0",)),)


@dataclass(frozen=True)
class Interface:
    """A network interface. `private_ips[0]` is its primary address; `public_ips` are pairs (private, public).

    `metadata`: whether the instance metadata service answers on this interface's link.
    """

    id: str
    mac: str
    subnet_id: str
    private_ips: tuple[str, ...]
    public_ips: tuple[tuple[str, str], ...] = ()
    source_dest_check: bool = True
    security_group_ids: tuple[str, ...] = ()
    metadata: bool = True
    ipv6_addresses: tuple[str, ...] = ()


@dataclass(frozen=True)
class NatGateway:
    """A managed NAT gateway at work. The fabric is its host; a route to it is one to its interface."""

    id: str
    interface_id: str


@dataclass(frozen=True)
class Network:
    """One VPC with its CIDR blocks and everything in it. `endpoints`: addresses at which a service of AWS's answers."""

    cidrs: tuple[str, ...] = ()
    subnets: tuple[Subnet, ...] = ()
    route_tables: tuple[RouteTable, ...] = ()
    security_groups: tuple[SecurityGroup, ...] = ()
    interfaces: tuple[Interface, ...] = ()
    endpoints: tuple[str, ...] = ()
    nat_gateways: tuple[NatGateway, ...] = ()
    # Public addresses whose interface and private address depend on the flow: one pair for each group of flows, or
    # None to drop that group's packets. This overrides `Interface.public_ips`.
    propagating: tuple[tuple[str, tuple[tuple[str, str] | None, ...]], ...] = ()

    def subnet(self, subnet_id: str) -> Subnet | None:
        return next((subnet for subnet in self.subnets if subnet.id == subnet_id), None)

    def interface(self, interface_id: str | None) -> Interface | None:
        return next((interface for interface in self.interfaces if interface.id == interface_id), None)

    def with_interface(self, interface: Interface) -> Network:
        """The same picture with this interface added, or in the place of the one with its id."""
        others = tuple(other for other in self.interfaces if other.id != interface.id)
        return replace(self, interfaces=(*others, interface))

    def only(self, version: Literal[4, 6]) -> Network:
        """Return the network of one IP version, with its addresses in `Subnet.cidr` and `Interface.private_ips`."""

        def matches(cidr: str) -> bool:
            return (":" in cidr) == (version == 6)

        def rules(mixed: tuple[Ingress, ...]) -> tuple[Ingress, ...]:
            return tuple(replace(rule, cidrs=tuple(filter(matches, rule.cidrs))) for rule in mixed)

        def acl(mixed: tuple[AclRule, ...]) -> tuple[AclRule, ...]:
            deny_all = AclRule(egress=True, allows=False, cidr="::/0" if version == 6 else "0.0.0.0/0")
            return mixed and (tuple(rule for rule in mixed if matches(rule.cidr)) or (deny_all,))

        subnets, interfaces = self.subnets, self.interfaces
        if version == 6:
            subnets = tuple(replace(each, cidr=each.ipv6_cidr) for each in subnets)
            interfaces = tuple(replace(each, private_ips=each.ipv6_addresses, public_ips=()) for each in interfaces)
        return replace(
            self,
            cidrs=tuple(filter(matches, self.cidrs)),
            subnets=tuple(replace(each, acl=acl(each.acl)) for each in subnets if each.cidr),
            route_tables=tuple(
                RouteTable(table.id, tuple(route for route in table.routes if matches(route.cidr)))
                for table in self.route_tables
            ),
            security_groups=tuple(
                SecurityGroup(group.id, rules(group.ingress), rules(group.egress)) for group in self.security_groups
            ),
            interfaces=tuple(each for each in interfaces if each.private_ips),
        )
