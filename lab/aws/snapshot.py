# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An immutable snapshot of the account's resources, for code that implements or inspects them."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

Associations = Mapping[str, tuple[str, str]]  # Elastic IP: the interface and private address that it is mapped to


@dataclass(frozen=True)
class VpcRecord:
    id: str
    cidr: str
    ipv6_cidrs: tuple[str, ...] = ()


@dataclass(frozen=True)
class AclEntryRecord:
    egress: bool
    action: str  # allow | deny
    protocol: str  # a number; -1: all
    cidr: str
    from_port: int | None
    to_port: int | None


@dataclass(frozen=True)
class SubnetRecord:
    id: str
    vpc_id: str
    cidr: str  # empty in an IPv6-only subnet
    zone: str
    route_table_id: str  # its own, or the VPC's main one
    map_public: bool
    acl: tuple[AclEntryRecord, ...] = ()  # of its network ACL, in their order
    ipv6_cidr: str = ""
    dns64: bool = False


@dataclass(frozen=True)
class RouteRecord:
    cidr: str
    target_kind: str  # local | interface | gateway | nat-gateway | none
    target_id: str
    state: str  # active | blackhole


@dataclass(frozen=True)
class RouteTableRecord:
    id: str
    vpc_id: str
    main: bool
    routes: tuple[RouteRecord, ...]


@dataclass(frozen=True)
class AttachmentRecord:
    id: str
    instance_id: str  # empty where AWS's own appliance has the interface
    device_index: int
    status: str  # attaching | attached | detaching
    delete_on_termination: bool


@dataclass(frozen=True)
class InterfaceRecord:
    id: str
    mac: str
    private_ips: tuple[str, ...]  # the primary one first
    subnet_id: str
    vpc_id: str
    zone: str
    public_ips: dict[str, str]  # private address: public or elastic one
    source_dest_check: bool
    security_group_ids: tuple[str, ...]
    attachment: AttachmentRecord | None
    tags: dict[str, str] = field(default_factory=dict)
    ipv6_addresses: tuple[str, ...] = ()


@dataclass(frozen=True)
class IngressRecord:
    protocol: str  # tcp | udp | icmp | -1 (all)
    from_port: int | None
    to_port: int | None
    cidrs: tuple[str, ...]
    group_ids: tuple[str, ...]


@dataclass(frozen=True)
class SecurityGroupRecord:
    id: str
    vpc_id: str
    ingress: tuple[IngressRecord, ...]
    egress: tuple[IngressRecord, ...] = ()


@dataclass(frozen=True)
class InternetGatewayRecord:
    id: str
    vpc_id: str | None


@dataclass(frozen=True)
class NatGatewayRecord:
    id: str
    vpc_id: str
    state: str  # pending | available | deleting | deleted | failed
    interface_id: str  # empty if it failed


@dataclass(frozen=True)
class InstanceRecord:
    id: str
    state: str
    image_id: str
    instance_type: str
    zone: str
    key_name: str | None
    public_key: str | None  # OpenSSH's one line
    user_data: bytes
    tags: dict[str, str]
    private_ip: str | None
    public_ip: str | None
    interfaces: dict[int, InterfaceRecord]  # by device index; only those whose attachment is complete


@dataclass(frozen=True)
class GroupRecord:
    """An Auto Scaling group."""

    name: str
    desired: int
    instances: dict[str, str]  # by id: Pending | Pending:Wait | Pending:Proceed | InService | Standby | Terminating

    def is_whole(self) -> bool:
        """Whether it has the instances that it should have, and is changing none."""
        states = [state for state in self.instances.values() if state != "Standby"]
        return states == ["InService"] * self.desired


@dataclass(frozen=True)
class StackRecord:
    """A CloudFormation stack with a wait condition."""

    id: str
    status: str
    reason: str | None  # why the wait condition failed
    signal_url: str
    signals: dict[str, str]  # by UniqueId: SUCCESS | FAILURE


@dataclass(frozen=True)
class Snapshot:
    vpcs: dict[str, VpcRecord] = field(default_factory=dict)
    subnets: dict[str, SubnetRecord] = field(default_factory=dict)
    route_tables: dict[str, RouteTableRecord] = field(default_factory=dict)
    interfaces: dict[str, InterfaceRecord] = field(default_factory=dict)
    security_groups: dict[str, SecurityGroupRecord] = field(default_factory=dict)
    internet_gateways: dict[str, InternetGatewayRecord] = field(default_factory=dict)
    instances: dict[str, InstanceRecord] = field(default_factory=dict)
    nat_gateways: dict[str, NatGatewayRecord] = field(default_factory=dict)
    associations: Associations = field(default_factory=dict)
    # Only as packets see the account: each Elastic IP that is propagating, with its ENI and private address for each
    # group of flows. None: the group's packets are lost.
    propagating: Mapping[str, tuple[tuple[str, str] | None, ...]] = field(default_factory=dict)


def take(backend: Any) -> Snapshot:
    """The picture of one region's EC2 backend of moto. The caller holds the lock."""
    return Snapshot(
        vpcs={vpc.id: VpcRecord(vpc.id, vpc.cidr_block, vpc_ipv6_cidrs(vpc)) for vpc in backend.vpcs.values()},
        subnets={subnet.id: _subnet(backend, subnet) for subnet in backend.describe_subnets()},
        route_tables={table.id: _route_table(table) for table in backend.route_tables.values()},
        interfaces={eni.id: interface_record(eni) for eni in backend.enis.values()},
        security_groups={group.id: _security_group(group) for group in all_groups(backend)},
        internet_gateways={
            gateway.id: InternetGatewayRecord(gateway.id, gateway.vpc.id if gateway.vpc else None)
            for gateway in backend.internet_gateways.values()
        },
        instances={instance.id: instance_record(instance) for instance in all_instances(backend)},
        nat_gateways={
            gateway.id: NatGatewayRecord(
                gateway.id, gateway.vpc_id, gateway.state, gateway.interface.id if gateway.interface else ""
            )
            for gateway in backend.nat_gateways.values()
        },
        associations={eip.public_ip: (eip.eni.id, eip.private_ip) for eip in backend.addresses if eip.eni},
    )


def all_groups(backend: Any) -> Iterable[Any]:
    return [group for groups in backend.groups.values() for group in groups.values()]


def all_instances(backend: Any) -> Iterable[Any]:
    return [instance for reservation in backend.reservations.values() for instance in reservation.instances]


def vpc_ipv6_cidrs(vpc: Any) -> tuple[str, ...]:
    associations = vpc.get_cidr_block_association_set(ipv6=True)
    return tuple(each["cidr_block"] for each in associations if each["cidr_block_state"]["state"] == "associated")


def subnet_ipv6_cidr(subnet: Any) -> str:
    """Return the subnet's IPv6 block, or an empty string."""
    blocks = subnet.ipv6_cidr_block_associations.values()
    return next((each["ipv6CidrBlock"] for each in blocks if each["ipv6CidrBlockState"]["State"] == "associated"), "")


def route_cidr(route: Any) -> str:
    """Return a route's IPv4 or IPv6 destination, or an empty string for a prefix list."""
    return route.destination_cidr_block or route.destination_ipv6_cidr_block or ""


def interface_record(eni: Any) -> InterfaceRecord:
    attachment = None
    if eni.attachment_id:
        attachment = AttachmentRecord(
            eni.attachment_id, eni.instance.id or "", eni.device_index, eni.attachment_status,
            bool(eni.delete_on_termination),
        )  # fmt: skip
    return InterfaceRecord(
        id=eni.id,
        mac=eni.mac_address,
        private_ips=tuple(
            address["PrivateIpAddress"]
            for address in sorted(eni.private_ip_addresses, key=lambda item: not item.get("Primary"))
        ),
        subnet_id=eni.subnet.id,
        vpc_id=eni.subnet.vpc_id,
        zone=eni.subnet.availability_zone,
        public_ips=eni.public_ips_by_private_ip,
        source_dest_check=bool(eni.source_dest_check),
        security_group_ids=tuple(group.id for group in eni.group_set),
        attachment=attachment,
        tags=dict(eni.ec2_backend.tags.get(eni.id, {})),
        ipv6_addresses=tuple(eni.ipv6_addresses),
    )


def instance_record(instance: Any) -> InstanceRecord:
    key = instance.ec2_backend.key_pairs.get(instance.key_name)
    interfaces = {
        index: interface_record(eni)
        for index, eni in sorted(instance.nics.items())
        if eni.attachment_status == "attached"
    }
    return InstanceRecord(
        id=instance.id,
        state=instance.state,
        image_id=instance.image_id,
        instance_type=instance.instance_type,
        zone=instance.availability_zone,
        key_name=instance.key_name,
        public_key=key.material_public.decode().strip() if key else None,
        user_data=_user_data(instance.user_data),
        tags=dict(instance.ec2_backend.tags.get(instance.id, {})),
        private_ip=instance.private_ip,
        public_ip=instance.public_ip,
        interfaces=interfaces,
    )


def _user_data(value: Any) -> bytes:
    """moto keeps user data as the base64 text that came in."""
    return base64.b64decode(str(value)) if value else b""


def _subnet(backend: Any, subnet: Any) -> SubnetRecord:
    own = main = ""
    for table in backend.route_tables.values():
        if subnet.id in table._associations.values():
            own = table.id
        if table.vpc_id == subnet.vpc_id and table.main_association_id:
            main = table.id
    return SubnetRecord(
        subnet.id, subnet.vpc_id, subnet.cidr_block or "", subnet.availability_zone, own or main,
        bool(subnet.map_public_ip_on_launch), _acl(backend, subnet.id), subnet_ipv6_cidr(subnet), subnet.enable_dns64,
    )  # fmt: skip


def _acl(backend: Any, subnet_id: str) -> tuple[AclEntryRecord, ...]:
    return tuple(
        AclEntryRecord(
            bool(entry.egress), entry.rule_action, str(entry.protocol or "-1"),
            entry.cidr_block or entry.ipv6_cidr_block, _port(entry.port_range_from), _port(entry.port_range_to),
        )
        for acl in backend.network_acls.values()
        if any(association.subnet_id == subnet_id for association in acl.associations)
        for entry in sorted(acl.network_acl_entries, key=lambda entry: int(entry.rule_number))
        if entry.cidr_block or entry.ipv6_cidr_block
    )  # fmt: skip


def _port(value: Any) -> int | None:
    return None if value is None else int(value)


def _route_table(table: Any) -> RouteTableRecord:
    return RouteTableRecord(
        table.id, table.vpc_id, table.main_association_id is not None,
        tuple(_route(route) for route in table.routes if route_cidr(route)),
    )  # fmt: skip


def _route(route: Any) -> RouteRecord:
    if route.local:
        kind, target = "local", "local"
    elif route.interface:
        kind, target = "interface", route.interface.id
    elif route.gateway:
        kind, target = "gateway", route.gateway.id
    elif route.nat_gateway:
        kind, target = "nat-gateway", route.nat_gateway.id
    elif route.egress_only_igw:  # the lab's internet has no IPv6
        kind, target = "none", route.egress_only_igw.id
    else:
        kind, target = "none", ""
    return RouteRecord(route_cidr(route), kind, target, route.state)


def _security_group(group: Any) -> SecurityGroupRecord:
    return SecurityGroupRecord(group.id, group.vpc_id or "", _rules(group.ingress_rules), _rules(group.egress_rules))


def _rules(listed: Iterable[Any]) -> tuple[IngressRecord, ...]:
    rules: dict[tuple[str, int | None, int | None], tuple[list[str], list[str]]] = {}
    for rule in listed:
        cidrs, groups = rules.setdefault((rule.ip_protocol, rule.from_port, rule.to_port), ([], []))
        if cidr := rule.cidr_ipv4 or rule.cidr_ipv6:
            cidrs.append(cidr)
        if rule.source_group:
            groups.append(rule.source_group["GroupId"])
    return tuple(
        IngressRecord(protocol, first, last, tuple(sorted(cidrs)), tuple(sorted(groups)))
        for (protocol, first, last), (cidrs, groups) in rules.items()
    )
