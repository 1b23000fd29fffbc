# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate the IPv6 CIDR blocks of VPCs and subnets, the default rules that come with them, and DNS64."""

from __future__ import annotations

import itertools
from ipaddress import IPv6Network
from typing import Any

from moto.core.responses import EmptyResult
from moto.ec2.models.network_acls import NetworkAclBackend
from moto.ec2.models.security_groups import SecurityGroupRule
from moto.ec2.models.subnets import Subnet, SubnetBackend
from moto.ec2.models.vpcs import VPC, VPCBackend
from moto.ec2.responses.subnets import Subnets

from lab.aws.errors import refusal
from lab.aws.patching import add, replace
from lab.aws.snapshot import all_groups, subnet_ipv6_cidr, vpc_ipv6_cidrs

SUBNET_PREFIX_LENGTHS = range(44, 65, 4)
DEFAULT_ACL = {(100, "allow", "-1", "0.0.0.0/0"), (32767, "deny", "-1", "0.0.0.0/0")}
ALLOW_RULE, DENY_RULE = 101, 32768
# Subnet attributes that need an IPv6 block, and their names in error messages.
NEED_A_BLOCK = {
    "EnableDns64": "enable-dns64",
    "AssignIpv6AddressOnCreation": "assign-ipv6-address-on-creation",
    "EnableResourceNameDnsAAAARecordOnLaunch": "enable-resource-name-dns-aaaa-record-on-launch",
}


def associate_vpc_block(vpc: Any, *arguments: Any, **more: Any) -> dict[str, Any]:
    """Allocate Amazon-provided blocks in order, from the documentation prefix."""
    association: dict[str, Any] = _associate_vpc_block(vpc, *arguments, **more)
    if "ipv6_pool" in association:
        backend = vpc.ec2_backend
        used = {cidr for other in backend.vpcs.values() for cidr in vpc_ipv6_cidrs(other)}
        blocks = (f"2001:db8:{number:x}::/56" for number in itertools.count(1))
        association["cidr_block"] = next(block for block in blocks if block not in used)
        for group in all_groups(backend):
            if group.vpc_id == vpc.id:
                _add_group_rule(backend, group)
        for acl in backend.network_acls.values():
            if acl.vpc_id == vpc.id:
                _add_acl_rules(backend, acl)
    return association


def disassociate_vpc_block(backend: Any, association_id: str) -> Any:
    for subnet in backend.describe_subnets():
        associations = backend.get_vpc(subnet.vpc_id).get_cidr_block_association_set(ipv6=True)
        if subnet_ipv6_cidr(subnet) and any(each["association_id"] == association_id for each in associations):
            raise refusal("InvalidCidr.InUse", f"The vpc {subnet.vpc_id} currently has a subnet within the CIDR block")
    return _disassociate_vpc_block(backend, association_id)


def _add_group_rule(backend: Any, group: Any) -> None:
    """Allow outbound IPv6, unless the group's outbound rules were modified."""
    if [(rule.ip_protocol, rule.cidr_ipv4) for rule in group.egress_rules] == [("-1", "0.0.0.0/0")]:
        group.egress_rules.append(SecurityGroupRule(backend, "-1", group.id, None, None, {"CidrIpv6": "::/0"}))


def create_acl(backend: Any, *arguments: Any, **more: Any) -> Any:
    acl = _create_acl(backend, *arguments, **more)
    if vpc_ipv6_cidrs(backend.get_vpc(acl.vpc_id)):
        _add_acl_rules(backend, acl)
    return acl


def _add_acl_rules(backend: Any, acl: Any) -> None:
    """Add the final deny rule, and an allow rule in each direction that still has the default rules."""
    for egress in (True, False):
        entries = [entry for entry in acl.network_acl_entries if entry.egress == egress]
        present = {(each.rule_number, each.rule_action, each.protocol, each.cidr_block) for each in entries}
        rules = {ALLOW_RULE: "allow"} if present == DEFAULT_ACL else {}
        if all(entry.rule_number != DENY_RULE for entry in entries):
            rules[DENY_RULE] = "deny"
        for number, action in rules.items():
            backend.create_network_acl_entry(
                acl.id, number, "-1", action, egress, cidr_block=None, icmp_code=None, icmp_type=None,
                port_range_from=None, port_range_to=None, ipv6_cidr_block="::/0",
            )  # fmt: skip


def checked_subnet_block(backend: Any, vpc_id: str, text: str) -> str:
    """Return the canonical form of a block that is inside the VPC's and overlaps no other subnet's."""
    block = IPv6Network(text, strict=False)
    is_inside = any(block.subnet_of(IPv6Network(cidr)) for cidr in vpc_ipv6_cidrs(backend.get_vpc(vpc_id)))
    if not is_inside or block.prefixlen not in SUBNET_PREFIX_LENGTHS:
        raise refusal("InvalidSubnet.Range", f"The IPv6 CIDR '{text}' is invalid.")
    others = filter(None, map(subnet_ipv6_cidr, backend.describe_subnets()))
    if any(block.overlaps(IPv6Network(other)) for other in others):
        raise refusal("InvalidSubnet.Conflict", f"The IPv6 CIDR '{text}' conflicts with another subnet")
    return str(block)


def associate_subnet_block(backend: Any, subnet_id: str, text: str) -> Any:
    subnet = backend.get_subnet(subnet_id)
    if subnet_ipv6_cidr(subnet):
        raise refusal("CidrLimitExceeded", f"Subnet {subnet_id} has reached the limit of associated IPv6 CIDRs")
    return subnet.attach_ipv6_cidr_block_associations(checked_subnet_block(backend, subnet.vpc_id, text))


def disassociate_subnet_block(backend: Any, association_id: str) -> Any:
    subnet = backend.get_subnet_from_ipv6_association(association_id)
    if any(eni.subnet is subnet and eni.ipv6_addresses for eni in backend.enis.values()):
        raise refusal("InvalidCidr.InUse", f"The subnet {subnet.id} has IPv6 addresses in use")
    return _disassociate_subnet_block(backend, association_id)


def respond_modify_subnet(self: Any) -> EmptyResult:
    get = self._get_param
    subnet = self.ec2_backend.get_subnet(get("SubnetId"))
    if sum(get(f"{name}.Value") is not None for name in (*NEED_A_BLOCK, "MapPublicIpOnLaunch")) > 1:
        raise refusal("InvalidParameterCombination", "Only one subnet attribute can be modified at a time")
    for name, shown in NEED_A_BLOCK.items():
        if get(f"{name}.Value") and not subnet_ipv6_cidr(subnet):
            raise refusal(
                "InvalidParameterValue",
                f"Invalid value 'true' for {shown}. Cannot set {shown} to true unless the subnet ({subnet.id}) has an "
                "IPv6 CIDR block associated with it.",
            )
    if (value := get("EnableDns64.Value")) is not None:
        subnet.enable_dns64 = value
    if (value := get("EnableResourceNameDnsAAAARecordOnLaunch.Value")) is not None:
        subnet.private_dns_name_options_on_launch["EnableResourceNameDnsAAAARecord"] = value
    return _respond_modify_subnet(self)


def _associations(subnet: Any) -> list[dict[str, Any]]:
    return list(subnet.ipv6_cidr_block_associations.values())


def _free_ipv4_addresses(subnet: Any) -> int:
    return 0 if subnet.ipv6_native else _free_addresses.fget(subnet)


SUBNET_FILTERS = {
    "enable-dns64": lambda subnet: subnet.enable_dns64,
    "ipv6-native": lambda subnet: subnet.ipv6_native,
    "ipv6-cidr-block-association.association-id": lambda subnet: list(subnet.ipv6_cidr_block_associations),
    "ipv6-cidr-block-association.ipv6-cidr-block": lambda subnet: [
        each["ipv6CidrBlock"] for each in _associations(subnet)
    ],
    "ipv6-cidr-block-association.state": lambda subnet: [
        each["ipv6CidrBlockState"]["State"] for each in _associations(subnet)
    ],
}


def subnet_value(subnet: Any, name: str, method: str | None = None) -> Any:
    return SUBNET_FILTERS[name](subnet) if name in SUBNET_FILTERS else _subnet_value(subnet, name, method)


def apply() -> None:
    """Patch moto."""
    global _associate_vpc_block, _disassociate_vpc_block, _create_acl, _disassociate_subnet_block
    global _respond_modify_subnet, _free_addresses, _subnet_value
    _associate_vpc_block = replace(VPC, "associate_vpc_cidr_block", associate_vpc_block)
    _disassociate_vpc_block = replace(VPCBackend, "disassociate_vpc_cidr_block", disassociate_vpc_block)
    _create_acl = replace(NetworkAclBackend, "create_network_acl", create_acl)
    replace(SubnetBackend, "associate_subnet_cidr_block", associate_subnet_block)
    _disassociate_subnet_block = replace(SubnetBackend, "disassociate_subnet_cidr_block", disassociate_subnet_block)
    _respond_modify_subnet = replace(Subnets, "modify_subnet_attribute", respond_modify_subnet)
    add(Subnet, "enable_dns64", False)
    # moto nests the state twice, and omits disassociated blocks.
    replace(Subnet, "ipv6_cidr_block_association_set", property(_associations))
    _free_addresses = replace(Subnet, "available_ip_address_count", property(_free_ipv4_addresses))
    _subnet_value = replace(Subnet, "get_filter_value", subnet_value)


_associate_vpc_block: Any = None
_disassociate_vpc_block: Any = None
_create_acl: Any = None
_disassociate_subnet_block: Any = None
_respond_modify_subnet: Any = None
_free_addresses: Any = None
_subnet_value: Any = None
