# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the moved blocks that keep a plan from destroying routes, Elastic IPs and NAT gateways."""

from __future__ import annotations

from collections.abc import Iterator

from plan_check import state_tables
from plan_check.clusters import is_of_cluster, released_addresses
from plan_check.plan import Change, Plan, route_key


def blocks(plan: Plan) -> list[str]:
    return [f"moved {{\n  from = {old.address}\n  to   = {new.address}\n}}" for old, new in _moves(plan)]


def _moves(plan: Plan) -> Iterator[tuple[Change, Change]]:
    """Yield each resource that would be destroyed, with the new resource that stands for it."""
    new_routes = {route_key(each.after): each for each in plan.added("aws_route")}
    for key, old in plan.lost_routes():
        if old.type == "aws_route" and key in new_routes:
            yield old, new_routes[key]

    # Next to a gateway's address, the cluster's own is a temporary one.
    released = [each for each in released_addresses(plan) if each.actions == ["delete"]]
    kept = [each for each in released if not is_of_cluster(plan, each)] or released
    yield from zip(kept, (each for each in plan.added("aws_eip") if not is_of_cluster(plan, each)))

    used = [each for each in plan.deleted("aws_nat_gateway") if state_tables.routes_to_gateway(plan, each.before["id"])]
    by_subnet = {each.before["subnet_id"]: each for each in used if each.actions == ["delete"]}
    for gateway in plan.added("aws_nat_gateway"):
        if gateway.after.get("subnet_id") in by_subnet:
            yield by_subnet.pop(gateway.after["subnet_id"]), gateway
