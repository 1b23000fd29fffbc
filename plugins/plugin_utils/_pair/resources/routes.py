# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The clients' default routes: how they come to the pair, and back. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import tags_of
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import EVERYWHERE, default_route
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.account import Account
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import TeardownScope, ec2
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import default_route_problem

Raw = Mapping[str, Any]
# What a route may lead to, by the names that reading and replacing share. Of an instance EC2 names the interface too.
TARGETS = (
    "NetworkInterfaceId", "NatGatewayId", "TransitGatewayId", "GatewayId", "VpcPeeringConnectionId", "LocalGatewayId",
    "CarrierGatewayId", "CoreNetworkArn",
)  # fmt: skip


def set_default_route(text: str, table: str, **target: str) -> Plan:
    """Have a table's default route lead to this target, whatever it has."""
    route = {"RouteTableId": table, "DestinationCidrBlock": EVERYWHERE, **target}
    answer = yield Step(text, "ec2", "create_route", route, tolerates=["RouteAlreadyExists"])
    if answer.get("code"):
        yield Step(text, "ec2", "replace_route", route)


def problems(account: Account) -> Iterator[str]:
    """Whether the clients' default routes may be set."""
    pair = account.pair
    if pair.wanted["replace_default_routes"] or pair.owner:
        return
    others = [{"id": each["NetworkInterfaceId"], "tags": tags_of(each)} for each in pair.found["all_interfaces"]]
    for table in pair.network["route_tables"]:
        if table["id"] in pair.route_table_ids and table["id"] not in pair.routed_table_ids:
            problem = default_route_problem(table, next(iter(pair.interface_ids), ""), others)
            if problem:
                yield f"{problem} Set provision_replace_default_routes=true to replace it."


# --- to remove them


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    """A host that was left alone for a moment may have taken back clients whose routes had led elsewhere already."""
    own = before.interface_ids()
    elsewhere = {table: route for table, route in _defaults(before) if route.get("NetworkInterfaceId") not in own}
    for table in tables_routed_to(found, own):
        wanted = {"RouteTableId": table, "DestinationCidrBlock": EVERYWHERE}
        target = next((key for key in TARGETS if elsewhere.get(table, {}).get(key)), None)
        if target:
            yield ec2("replace_route", **wanted, **{target: elsewhere[table][target]})
        else:
            yield ec2("delete_route", **wanted)


def tables_routed_to(found: TeardownScope, interface_ids: set[str]) -> list[str]:
    """The tables whose default route leads to one of these interfaces."""
    return [table for table, route in _defaults(found) if route.get("NetworkInterfaceId") in interface_ids]


def _defaults(found: TeardownScope) -> Iterator[tuple[str, Raw]]:
    for table in found.all_tables:
        route = default_route(table["Routes"])
        if route:
            yield table["RouteTableId"], route
