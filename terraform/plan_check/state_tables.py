# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the route tables in Terraform's state as EC2 would, for a check with --state-only."""

from __future__ import annotations

import functools
from collections import defaultdict

from _evernat_core import dependents, routes
from plan_check.plan import DESTINATION_KEYS, TABLE_TYPES, TARGET_KEYS, Json, Plan, RouteKey, destination_of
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
    local_routes = _local_routes(plan)
    vpc_ids = {table_id: plan.find(table_id, *TABLE_TYPES).get("vpc_id", "") for table_id in found}
    return [
        {
            "RouteTableId": table_id,
            "VpcId": vpc_ids[table_id],
            "Routes": [*by_destination.values(), *local_routes.get(vpc_ids[table_id], ())],
            "Associations": associations[table_id] or [{}],
        }
        for table_id, by_destination in sorted(found.items())
    ]


def routes_to_gateway(plan: Plan, gateway_id: str) -> list[dependents.Route]:
    return _routes_by_target(plan).get(gateway_id, [])


def planned(plan: Plan, table: Json) -> Json:
    """Return a table without the routes that the plan deletes, and with those that it creates or changes."""
    table_id = table["RouteTableId"]
    deleted, written = _route_changes(plan)
    found = {routes.destination(each): each for each in table["Routes"]}
    found = {destination: each for destination, each in found.items() if (table_id, destination) not in deleted}
    found.update({destination_of(each): in_ec2_format(each) for each in written.get(table_id, ())})
    return {**table, "Routes": [each for destination, each in found.items() if destination]}


def in_ec2_format(route: Json) -> Json:
    return {name: route[key] for key, name in {**DESTINATION_KEYS, **TARGET_KEYS}.items() if route.get(key)}


@functools.cache
def _routes_by_target(plan: Plan) -> dict[str, list[dependents.Route]]:
    found = defaultdict(list)
    for route in dependents.all_routes(current(plan)):
        found[route.target].append(route)
    return found


@functools.cache
def _route_changes(plan: Plan) -> tuple[set[RouteKey], dict[str, list[Json]]]:
    """Return the routes that the plan deletes, and by table those that it creates or changes."""
    written = defaultdict(list)
    for change in plan.of_type("aws_route"):
        if change.actions != ["no-op"]:
            written[change.after.get("route_table_id", "")].append(change.after)
    for change in plan.of_type(*TABLE_TYPES):
        if change.actions == ["update"]:
            before = change.before.get("route") or ()
            written[change.before["id"]] += [each for each in change.after.get("route") or () if each not in before]
    return plan.deleted_routes(), written


def _local_routes(plan: Plan) -> dict[str, list[Json]]:
    """Return by VPC the routes for its CIDR blocks, which the provider omits."""
    found: dict[str, list[Json]] = defaultdict(list)
    for each in plan.existing("aws_vpc", "aws_vpc_ipv4_cidr_block_association"):
        if each.get("cidr_block"):
            for vpc_id in filter(None, {each.get("id"), each.get("vpc_id")}):
                found[vpc_id].append({"DestinationCidrBlock": each["cidr_block"], "GatewayId": "local"})
    return found
