# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate the IPv6 addresses of ENIs: allocation, validation, and the limit of each instance type."""

from __future__ import annotations

import itertools
from ipaddress import IPv6Address, IPv6Network
from typing import Any

from moto.core.responses import ActionResult
from moto.ec2.models.instance_types import INSTANCE_TYPES
from moto.ec2.responses.elastic_network_interfaces import ElasticNetworkInterfaces

from lab.aws.errors import refusal
from lab.aws.patching import replace
from lab.aws.snapshot import subnet_ipv6_cidr

RESERVED = 4  # addresses at the start of a subnet; the last one is reserved too
FIRST_ALLOCATED = 0x1A2B_3C4D_5E6F_7000  # EC2 fills the whole interface identifier


def check(subnet: Any, listed: list[str], count: int) -> None:
    """Refuse a request for the listed addresses, or for `count` free ones, that the subnet cannot satisfy."""
    if listed and count:
        raise refusal("InvalidParameterCombination", "Either IPv6 addresses or their number can be specified.")
    if (listed or count) and not subnet_ipv6_cidr(subnet):
        raise refusal("InvalidParameterValue", "Subnet does not contain any IPv6 CIDR block ranges")
    for address in map(_parse, listed):
        block = IPv6Network(subnet_ipv6_cidr(subnet))
        if address not in block:
            raise refusal("InvalidParameterValue", f"Address {address} does not fall within the subnet's address range")
        if not block[RESERVED] <= address < block[-1]:
            raise refusal("InvalidParameterValue", f"Address {address} is in subnet's reserved address range")
        if str(address) in _in_use(subnet):
            raise refusal("InvalidIPAddress.InUse", "The specified address is already in use.")


def check_limit(count: int, instance_type: str) -> None:
    if count > INSTANCE_TYPES[instance_type]["NetworkInfo"].get("Ipv6AddressesPerInterface", 0):
        raise refusal("PrivateIpAddressLimitExceeded", "Number of IPv6 addresses will exceed limit.")


def allocate(subnet: Any, listed: list[str], count: int) -> list[str]:
    """Return the listed addresses in canonical form, or `count` addresses that were never allocated before."""
    check(subnet, listed, count)
    if not count:
        return [str(_parse(text)) for text in listed]
    block, used = IPv6Network(subnet_ipv6_cidr(subnet)), _in_use(subnet)
    offsets = vars(subnet).setdefault("ipv6_offsets", itertools.count(FIRST_ALLOCATED))
    candidates = (str(block[offset]) for offset in offsets)
    return list(itertools.islice((each for each in candidates if each not in used), count))


def requested(specification: dict[str, Any]) -> tuple[list[str], int]:
    """Return the addresses and the count in an interface specification of RunInstances."""
    listed = [each["Ipv6Address"] for each in specification.get("Ipv6Addresses") or []]
    return listed, int(specification.get("Ipv6AddressCount") or 0)


def _parse(text: str) -> IPv6Address:
    try:
        return IPv6Address(text)
    except ValueError:
        raise refusal("InvalidParameterValue", f"Value ({text}) for parameter ipv6Address is invalid.") from None


def _in_use(subnet: Any) -> set[str]:
    return {address for eni in subnet.ec2_backend.enis.values() for address in eni.ipv6_addresses}


def respond_assign(self: Any) -> ActionResult:
    """AssignIpv6Addresses. The response lists only the new addresses."""
    eni = self.ec2_backend.get_network_interface(self._get_param("NetworkInterfaceId"))
    listed, count = self._get_param("Ipv6Addresses", []), self._get_int_param("Ipv6AddressCount", 0)
    if not listed and not count:
        raise refusal("MissingParameter", "Either IPv6 addresses or their number must be specified")
    new = allocate(eni.subnet, listed, count)
    if eni.instance is not None and not eni.requester_managed:
        check_limit(len(eni.ipv6_addresses) + len(new), eni.instance.instance_type)
    eni.ipv6_addresses += new
    return ActionResult({"NetworkInterfaceId": eni.id, "AssignedIpv6Addresses": new})


def respond_unassign(self: Any) -> ActionResult:
    eni = self.ec2_backend.get_network_interface(self._get_param("NetworkInterfaceId"))
    listed = [str(_parse(text)) for text in self._get_param("Ipv6Addresses", [])]
    if not listed:
        raise refusal("MissingParameter", "The request must contain the parameter ipv6Addresses")
    if not set(listed) <= set(eni.ipv6_addresses):
        raise refusal("InvalidParameterValue", f"Some of the addresses are not assigned to interface {eni.id}")
    eni.ipv6_addresses = [address for address in eni.ipv6_addresses if address not in listed]
    return ActionResult({"NetworkInterfaceId": eni.id, "UnassignedIpv6Addresses": listed})


def apply() -> None:
    """Patch moto."""
    replace(ElasticNetworkInterfaces, "assign_ipv6_addresses", respond_assign)
    replace(ElasticNetworkInterfaces, "unassign_ipv6_addresses", respond_unassign)
