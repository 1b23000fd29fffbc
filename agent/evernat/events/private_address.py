# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether an address is private, so that a webhook there may receive a secret over plain HTTP."""

from __future__ import annotations

from ipaddress import IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network

from _evernat_core.api import ApiError
from evernat.aws import imds
from evernat.util.deadline import Deadline

# `is_private` of the module ipaddress differs between Python's versions, omits 100.64.0.0/10 and includes 6to4.
PRIVATE_CIDRS = (
    "10.0.0.0/8",
    "100.64.0.0/10",
    "127.0.0.0/8",
    "169.254.0.0/16",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "::1/128",
    "fc00::/7",
    "fe80::/10",
)
METADATA_SECONDS = 3.0


def is_private(text: str) -> bool:
    """Return whether an IP address is in a private range or in this node's VPC. Raises ApiError if that is unknown."""
    address = ip_address(text)
    if isinstance(address, IPv6Address) and address.ipv4_mapped:
        address = address.ipv4_mapped
    if any(address in ip_network(cidr) for cidr in PRIVATE_CIDRS):
        return True
    try:
        return any(address in block for block in _vpc_blocks(address.version))
    except (ApiError, ValueError) as error:
        raise ApiError("Unavailable", f"cannot check whether {address} is in this VPC: {error}") from error


def _vpc_blocks(version: int) -> list[IPv4Network | IPv6Network]:
    """Read the VPC's current CIDR blocks of an IP version. The metadata service needs no IAM permission."""
    metadata = imds.Metadata()
    deadline = Deadline(METADATA_SECONDS)
    mac = metadata.item("mac", deadline.left())
    try:
        cidrs = metadata.item(f"network/interfaces/macs/{mac}/vpc-ipv{version}-cidr-blocks", deadline.left())
    except imds.NoSuchItem:  # a VPC without IPv6
        return []
    return [ip_network(cidr) for cidr in cidrs.split()]
