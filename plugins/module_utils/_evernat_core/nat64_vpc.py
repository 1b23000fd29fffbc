# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the NAT64 routes and IPv6 client subnets of a VPC, for the `provision` role and Terraform's rollout.

Input is in boto3's format. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from ipaddress import IPv4Network, IPv6Network, collapse_addresses

from .routes import NAT64_PREFIX, AwsObject, table_of


def ipv6_cidrs(resources: Iterable[AwsObject]) -> list[str]:
    """Return the IPv6 CIDR blocks of VPCs or subnets. EC2 also lists blocks that were disassociated."""
    blocks = [
        each["Ipv6CidrBlock"]
        for resource in resources
        for each in resource.get("Ipv6CidrBlockAssociationSet") or ()
        if each["Ipv6CidrBlockState"]["State"] == "associated"
    ]
    return sorted(blocks, key=IPv6Network)


def prefix_routes(tables: Iterable[AwsObject]) -> dict[str, AwsObject]:
    """Return the routes for the NAT64 prefix, by route table ID."""
    return {
        table["RouteTableId"]: route
        for table in tables
        for route in table.get("Routes") or ()
        if route.get("DestinationIpv6CidrBlock") == NAT64_PREFIX
    }


def without_prefix_routes(tables: Sequence[AwsObject]) -> list[AwsObject]:
    """Return the route tables without their NAT64 routes."""
    found = prefix_routes(tables).values()
    return [{**table, "Routes": [each for each in table.get("Routes") or () if each not in found]} for table in tables]


def client_subnets(
    subnets: Iterable[AwsObject], tables: Sequence[AwsObject], table_ids: Collection[str], ipv4_clients: Iterable[str]
) -> list[AwsObject]:
    """Return the subnets with IPv6 that use these route tables and may use NAT64.

    A dual-stack subnet must be an IPv4 client as a whole, or NAT64 would bypass the list of clients.
    """
    admitted = [*collapse_addresses(map(IPv4Network, ipv4_clients))]
    return [
        subnet
        for subnet in subnets
        if ipv6_cidrs([subnet]) and table_of(subnet["SubnetId"], tables).get("RouteTableId") in table_ids
        if not subnet.get("CidrBlock") or any(map(IPv4Network(subnet["CidrBlock"]).subnet_of, admitted))
    ]
