# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a Terraform plan of any size that moves all clients from NAT gateways to a cluster. Unit tests use it too."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]
VPC_CIDR, REMOTE_CIDR = "10.0.0.0/8", "172.16.0.0/16"
COMMON = {"region": "eu-west-1", "tags": {"Name": "example", "Team": "platform", "Environment": "production"}}


def plan(resources: int, gateways: int, vpcs: int = 1, is_deleting: bool = False) -> Json:
    """Return a plan that passes, or with `is_deleting` one that also deletes the gateways, and needs --outage.

    Of the resources, 3% are route tables, 9% routes, 6% subnets, 6% associations, 3% ENIs and 3% Elastic IPs.
    """
    changes = [*_cluster()]
    changes += [_change(f"aws_vpc.this[{vpc}]", {"id": f"vpc-{vpc}", "cidr_block": VPC_CIDR}) for vpc in range(vpcs)]
    for number in range(gateways):
        gateway = {"id": f"nat-{number}", "subnet_id": f"subnet-{number}a", "allocation_id": f"eipalloc-{number}"}
        changes.append(_change(f"aws_nat_gateway.this[{number}]", gateway, "delete" if is_deleting else "no-op"))
    for number in range(resources * 3 // 100):
        changes += _network(number, number % gateways, f"vpc-{number % gateways % vpcs}")
    for number in range(resources - len(changes)):
        changes.append(_change(f"aws_ssm_parameter.other[{number}]", {"id": f"/other/{number}", "value": "x" * 200}))
    state = [{**each, "change": None, "values": each["change"]["before"]} for each in changes]
    values = {"root_module": {"resources": state}}
    return {"planned_values": values, "prior_state": {"values": values}, "resource_changes": changes}


def _cluster() -> Iterator[Json]:
    rule = {"protocol": "-1", "cidr_blocks": [VPC_CIDR, REMOTE_CIDR]}
    yield _change("module.nat.aws_s3_bucket.pair", {"id": "bucket"})
    yield _change("module.nat.aws_cloudformation_stack.instances_ready", {"id": "stack"})
    yield _change("module.nat.aws_security_group.nat", {"id": "sg-1", "ingress": [rule]})
    yield _change("module.nat.aws_network_interface.nat", {"id": "eni-nat", "subnet_id": "subnet-0a"})


def _network(number: int, gateway: int, vpc_id: str) -> Iterator[Json]:
    """Yield a route table with its routes and subnets, and a server's ENI with its address."""
    table = {"route_table_id": f"rtb-{number}"}
    yield _change(f"aws_route_table.this[{number}]", {"id": f"rtb-{number}", "vpc_id": vpc_id})
    default = {**table, "destination_cidr_block": "0.0.0.0/0", "nat_gateway_id": f"nat-{gateway}"}
    new_target = {"nat_gateway_id": None, "network_interface_id": "eni-nat"}
    yield _change(f"module.nat.aws_route.this[{number}]", default, "update", new_target)
    remote = {**table, "destination_cidr_block": REMOTE_CIDR, "transit_gateway_id": "tgw-1"}
    yield _change(f"aws_route.remote[{number}]", remote)
    peer = {**table, "destination_cidr_block": "192.168.0.0/16", "vpc_peering_connection_id": "pcx-1"}
    yield _change(f"aws_route.peer[{number}]", peer)
    for zone in "ab":
        subnet_id = f"subnet-{number}{zone}"
        yield _change(f"aws_subnet.{zone}[{number}]", {"id": subnet_id, "vpc_id": vpc_id})
        yield _change(f"aws_route_table_association.{zone}[{number}]", {**table, "subnet_id": subnet_id})
    yield _change(f"aws_network_interface.server[{number}]", {"id": f"eni-{number}", "subnet_id": f"subnet-{number}b"})
    address = {"id": f"eipalloc-{number}", "public_ip": f"198.18.{number // 256}.{number % 256}"}
    yield _change(f"aws_eip.this[{number}]", address)


def _change(address: str, values: Json, action: str = "no-op", updates: Json | None = None) -> Json:
    *module, kind, name = address.partition("[")[0].split(".")
    before = {**COMMON, "arn": f"arn:aws:ec2:eu-west-1:123456789012:{address}", **values}
    after = None if action == "delete" else {**before, **(updates or {})}
    names = {"address": address, "module_address": ".".join(module), "mode": "managed", "type": kind, "name": name}
    return {**names, "change": {"actions": [action], "before": before, "after": after}}
