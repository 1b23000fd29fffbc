# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Search route tables by ID, so that a plan with many servers does not read all routes for each."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable

from _evernat_core import dependents, routes
from plan_check.plan import Json

TARGET_NAMES = ("NatGatewayId", "NetworkInterfaceId", "InstanceId")


class VpcTables:
    """All route tables of a NAT's VPCs, in EC2's format."""

    def __init__(self, tables: list[Json]) -> None:
        self.all = tables
        self.cidrs = dependents.vpc_cidrs(tables)
        self._by_id: dict[str, list[Json]] = defaultdict(list)  # a table's own ID, and those of its subnets
        self._main = []
        for table in tables:
            self._by_id[table["RouteTableId"]].append(table)
            for each in table.get("Associations") or ():
                self._by_id[each.get("SubnetId")].append(table)
                if each.get("Main"):
                    self._main.append(table)

    def of_nat(self, subnet_id: str, table_id: str) -> Json:
        """Return the table of a subnet or of a regional gateway, or an empty dictionary if it is unknown."""
        candidates = self._by_id.get(subnet_id or table_id) or self._main
        return dependents.table_of_gateway({"SubnetId": subnet_id, "RouteTableId": table_id}, candidates)


class TableIndex:
    """Route tables in EC2's format, of any VPCs."""

    def __init__(self, tables: Iterable[Json]) -> None:
        self.by_vpc: dict[str, list[Json]] = defaultdict(list)
        self._vpcs: dict[str, set[str]] = defaultdict(set)
        self._routes: dict[str, list[dependents.Route]] = defaultdict(list)
        for table in tables:
            self._add(table)

    def of_vpcs(self, vpc_ids: Iterable[str]) -> VpcTables:
        return VpcTables([table for each in sorted(vpc_ids) for table in self.by_vpc[each]])

    def routes_to(self, target_ids: Iterable[str]) -> list[dependents.Route]:
        """Return every route to these NAT gateways, ENIs or instances."""
        return sorted({route for each in target_ids for route in self._routes.get(each, ())})

    def target_ids(self) -> set[str]:
        """Return all NAT gateways, ENIs and instances to which a route leads."""
        return {*self._routes}

    def vpcs_with(self, ids: Iterable[str]) -> set[str]:
        """Return the VPCs that have one of these tables, subnets or targets."""
        return {vpc_id for each in ids for vpc_id in self._vpcs.get(each, ())}

    def _add(self, table: Json) -> None:
        table_id = table["RouteTableId"]
        vpc_id = table.get("VpcId", "")
        self.by_vpc[vpc_id].append(table)
        for each in (table_id, *(each.get("SubnetId") for each in table.get("Associations", ()))):
            self._vpcs[each].add(vpc_id)
        for route in table["Routes"]:
            for target_id in filter(None, map(route.get, TARGET_NAMES)):
                self._vpcs[target_id].add(vpc_id)
                self._routes[target_id].append(
                    dependents.Route(table_id, routes.destination(route), routes.target(route))
                )
