# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the resources of a hand-built NAT cluster, and add what docs/own-instances.md asks for.

They are those of the article "Eliminating your NAT instance as a single point of failure in EC2 VPC" (2013): a role
with three permissions, two instances and an ENI. The security groups have the ports of docs/security.md from the start.
"""

from __future__ import annotations

from typing import Any

from lab.account import FLOATING_ADDRESS, PRIVATE_CIDR
from lab.lab import Lab
from tests.support.e2e import existing_objects
from tests.support.e2e.existing_objects import SURROUNDINGS, Existing, allow, forward, right

PERMISSIONS = ("ec2:AttachNetworkInterface", "ec2:DetachNetworkInterface", "ec2:DescribeNetworkInterfaces")


def make(lab: Lab) -> Existing:
    """Create the article's resources, and an Elastic IP for the ENI. The ENI keeps its source/destination check."""
    ec2, account = lab.ec2, lab.account
    existing_objects.make_role(lab)
    allow(lab, right("*", *PERMISSIONS))
    hosts_group, nat_group = existing_objects.make_groups(ec2, account.vpc_id, [PRIVATE_CIDR])
    subnets = dict.fromkeys(("nat-a", "nat-b"), account.public_subnet_id)
    hosts = existing_objects.make_hosts(lab, subnets, hosts_group, AssociatePublicIpAddress=True)
    forward(ec2, [host["NetworkInterfaces"][0] for host in hosts.values()])
    interface, elastic_ip = make_interface(lab, FLOATING_ADDRESS, nat_group)
    return Existing(hosts, interface, elastic_ip, account.private_route_table_id)


def make_interface(lab: Lab, address: str, group: str) -> tuple[Any, Any]:
    """Create an unattached ENI with an Elastic IP, and return both."""
    wanted = {"SubnetId": lab.account.public_subnet_id, "PrivateIpAddress": address, "Groups": [group]}
    interface = lab.ec2.create_network_interface(**wanted)["NetworkInterface"]
    elastic_ip = lab.ec2.allocate_address(Domain="vpc")
    lab.ec2.associate_address(
        AllocationId=elastic_ip["AllocationId"], NetworkInterfaceId=interface["NetworkInterfaceId"]
    )
    return interface, elastic_ip


def complete(lab: Lab, existing: Existing) -> None:
    """Grant the read permissions, turn the ENI's source/destination check off, and route the clients to the ENI."""
    allow(lab, right("*", *PERMISSIONS, "ec2:DescribeInstanceStatus", *SURROUNDINGS))
    forward(lab.ec2, [existing.interface])
    lab.ec2.create_route(
        RouteTableId=existing.route_table_id,
        DestinationCidrBlock="0.0.0.0/0",
        NetworkInterfaceId=existing.interface["NetworkInterfaceId"],
    )
