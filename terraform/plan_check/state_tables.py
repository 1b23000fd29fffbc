# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the route tables in Terraform's state as EC2 would, for a check with --state-only."""

from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Iterator

from _evernat_core import routes
from plan_check.plan import DESTINATION_KEYS, TABLE_TYPES, TARGET_KEYS, Json, Plan, destination_of
from plan_check.table_index import TableIndex


@functools.cache
def index(plan: Plan) -> TableIndex:
    return TableIndex(current(plan))


@functools.cache
def current(plan: Plan) -> list[Json]:
    """Return each table that the state has, or has a route of.

    All count as in use, because their associations may be in another state.
    """
    found: dict[str, dict[str, Json]] = defaultdict(dict)
    for table in plan.existing(*TABLE_TYPES):
        listed = table.get("route") or table.get("routes") or ()  # the resource, or the data source
        found[table["id"]].update({destination_of(each): in_ec2_format(each) for each in listed})
    for route in plan.existing("aws_route"):
        found[route["route_table_id"]][destination_of(route)] = in_ec2_format(route)
    associations = defaultdict(list)
    for each in plan.existing("aws_route_table_association"):
        associations[each["route_table_id"]].append({"SubnetId": each.get("subnet_id")})
    return [
        {
            "RouteTableId": table_id,
            "VpcId": plan.find(table_id, *TABLE_TYPES).get("vpc_id", ""),
            "Routes": [*by_destination.values(), *_local_routes(plan, table_id)],
            "Associations": associations[table_id] or [{}],
        }
        for table_id, by_destination in sorted(found.items())
    ]


def planned(plan: Plan, table: Json) -> Json:
    """Return a table without the routes that the plan deletes, and with those that it creates or changes."""
    table_id = table["RouteTableId"]
    deleted = plan.deleted_routes()
    found = {routes.destination(each): each for each in table["Routes"]}
    found = {destination: each for destination, each in found.items() if (table_id, destination) not in deleted}
    for change in plan.of_type("aws_route"):
        if change.actions != ["no-op"] and change.after.get("route_table_id") == table_id:
            found[destination_of(change.after)] = in_ec2_format(change.after)
    for change in plan.of_type(*TABLE_TYPES):
        if change.actions == ["update"] and change.before["id"] == table_id:
            added = (each for each in change.after.get("route") or () if each not in (change.before.get("route") or ()))
            found.update({destination_of(each): in_ec2_format(each) for each in added})
    return {**table, "Routes": [each for destination, each in found.items() if destination]}


def in_ec2_format(route: Json) -> Json:
    return {name: route[key] for key, name in {**DESTINATION_KEYS, **TARGET_KEYS}.items() if route.get(key)}


def _local_routes(plan: Plan, table_id: str) -> Iterator[Json]:
    """Yield the routes for the VPC's CIDR blocks, which the provider omits."""
    vpc_id = plan.find(table_id, *TABLE_TYPES).get("vpc_id")
    for each in plan.existing("aws_vpc", "aws_vpc_ipv4_cidr_block_association"):
        if vpc_id and vpc_id in (each.get("id"), each.get("vpc_id")) and each.get("cidr_block"):
            yield {"DestinationCidrBlock": each["cidr_block"], "GatewayId": "local"}
