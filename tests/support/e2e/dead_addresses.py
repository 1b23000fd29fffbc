# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give AWS's names dead addresses: those of DNS64 without a NAT64 route, and a silent IPv4 one."""

from __future__ import annotations

from lab.lab import Lab, api_names
from lab.vpc import namespaces
from lab.vpc.fabric import API_ADDRESSES

SILENCE = f"""table ip silent {{
  chain input {{ type filter hook input priority filter; ip daddr {API_ADDRESSES[-1]} drop; }}
}}
"""


def add_dead_addresses(lab: Lab) -> None:
    """Set up a dual-stack lab's public subnets as terraform-aws-modules/vpc does, and silence one address of AWS."""
    [gateway] = lab.ec2.describe_internet_gateways()["InternetGateways"]
    for zone in lab.account.zones:
        for attribute in ("EnableDns64", "AssignIpv6AddressOnCreation"):
            lab.ec2.modify_subnet_attribute(SubnetId=zone.public_subnet_id, **{attribute: {"Value": True}})
        table = lab.aws.snapshot().subnets[zone.public_subnet_id].route_table_id
        lab.ec2.create_route(
            RouteTableId=table, DestinationIpv6CidrBlock="::/0", GatewayId=gateway["InternetGatewayId"]
        )
    namespaces.nft(lab.fabric.internet_netns, SILENCE)


def assert_dead_address_is_first(lab: Lab) -> None:
    """Check that each node's C library prefers a DNS64 address for EC2. Otherwise a test would prove nothing."""
    for host in lab.pair_hosts():
        found = host.run(["getent", "ahosts", api_names(lab.aws.settings.region)[0]], check=True).stdout.split()
        assert found[0].startswith("64:ff9b::"), found
        assert set(API_ADDRESSES) < set(found)
