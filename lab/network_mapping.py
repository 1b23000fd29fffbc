# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert a snapshot of the emulated account (lab.aws) to the fabric's network model (lab.vpc). No I/O."""

from __future__ import annotations

from collections.abc import Mapping

from lab.aws.snapshot import AclEntryRecord, IngressRecord, InterfaceRecord, RouteRecord, Snapshot, SubnetRecord
from lab.vpc.network import AclRule, Ingress, Interface, NatGateway, Network, Route, RouteTable, SecurityGroup, Subnet

PROTOCOLS = {"-1": "all", "1": "icmp", "6": "tcp", "17": "udp", "58": "icmpv6"}
GATEWAY_WORKS = ("available", "deleting")  # the states of a NAT gateway that forwards


def network_of(snapshot: Snapshot, vpc_id: str) -> Network:
    """The picture of one VPC."""
    nat_gateways = {
        gateway.id: NatGateway(gateway.id, gateway.interface_id)
        for gateway in snapshot.nat_gateways.values()
        if gateway.vpc_id == vpc_id and gateway.state in GATEWAY_WORKS
    }
    return Network(
        cidrs=(snapshot.vpcs[vpc_id].cidr, *snapshot.vpcs[vpc_id].ipv6_cidrs),
        subnets=tuple(subnet_of(subnet) for subnet in snapshot.subnets.values() if subnet.vpc_id == vpc_id),
        route_tables=tuple(
            RouteTable(table.id, tuple(route_of(route, nat_gateways) for route in table.routes))
            for table in snapshot.route_tables.values()
            if table.vpc_id == vpc_id
        ),
        security_groups=tuple(
            SecurityGroup(group.id, tuple(map(ingress_of, group.ingress)), tuple(map(ingress_of, group.egress)))
            for group in snapshot.security_groups.values()
            if group.vpc_id == vpc_id
        ),
        interfaces=tuple(
            interface_of(interface) for interface in snapshot.interfaces.values() if interface.vpc_id == vpc_id
        ),
        nat_gateways=tuple(nat_gateways.values()),
        propagating=tuple(snapshot.propagating.items()),
    )


def subnet_of(record: SubnetRecord) -> Subnet:
    acl = tuple(map(acl_rule_of, record.acl))
    return Subnet(record.id, record.cidr, record.route_table_id, record.zone, acl, record.ipv6_cidr, record.dns64)


def interface_of(record: InterfaceRecord) -> Interface:
    return Interface(
        id=record.id,
        mac=record.mac,
        subnet_id=record.subnet_id,
        private_ips=record.private_ips,
        public_ips=tuple(sorted(record.public_ips.items())),
        source_dest_check=record.source_dest_check,
        security_group_ids=record.security_group_ids,
        ipv6_addresses=record.ipv6_addresses,
    )


def route_of(record: RouteRecord, nat_gateways: Mapping[str, NatGateway]) -> Route:
    """A gateway is the internet gateway, or a NAT gateway, whose interface the route leads to.

    What leads nowhere is a blackhole.
    """
    if record.state == "blackhole":
        return Route(record.cidr, "blackhole")
    if record.target_kind == "interface":
        return Route(record.cidr, "interface", record.target_id)
    if record.target_kind == "gateway":
        return Route(record.cidr, "internet")
    if record.target_kind == "nat-gateway" and record.target_id in nat_gateways:
        return Route(record.cidr, "interface", nat_gateways[record.target_id].interface_id)
    return Route(record.cidr, "local" if record.target_kind == "local" else "blackhole")


def ingress_of(record: IngressRecord) -> Ingress:
    return Ingress(
        protocol=PROTOCOLS.get(record.protocol, record.protocol),
        from_port=-1 if record.from_port is None else record.from_port,
        to_port=-1 if record.to_port is None else record.to_port,
        cidrs=record.cidrs,
        group_ids=record.group_ids,
    )


def acl_rule_of(record: AclEntryRecord) -> AclRule:
    return AclRule(
        egress=record.egress,
        allows=record.action == "allow",
        protocol=PROTOCOLS.get(record.protocol, record.protocol),
        from_port=-1 if record.from_port is None else record.from_port,
        to_port=-1 if record.to_port is None else record.to_port,
        cidr=record.cidr,
    )
