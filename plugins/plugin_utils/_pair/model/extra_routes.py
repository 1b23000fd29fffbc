# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Routes beside the clients' default ones, to the gateway that the pair replaces. No I/O. PRIVATE to the collection.

tables: those of a VPC, as EC2 tells of them.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import routes

Raw = Mapping[str, Any]
NAT64 = "64:ff9b::/96"
WITHOUT_NAT64 = (
    f" {NAT64} is for NAT64, which the pair does not have: switch DNS64 off in the clients' subnets, or they lose the"
    " servers that have IPv4 only."
)


def old_nat_warnings(tables: Collection[Raw], client_table_ids: Collection[str], own: Collection[str]) -> list[str]:
    """A sentence for each NAT gateway or instance that the pair replaces, and that other routes lead to.

    own: the pair's interfaces.
    """
    taken = {
        (table["RouteTableId"], routes.target(route))
        for table in tables
        if table["RouteTableId"] in client_table_ids and (route := routes.default_route(table["Routes"]))
    }
    found = []
    for gateway in sorted({leads for _table, leads in taken if leads.startswith(routes.OTHER_NATS)} - {*own}):
        others = [
            (table, destination)
            for table, destination, leads in _all(tables)
            if leads == gateway and ((table, leads) not in taken or destination != routes.EVERYWHERE)
        ]
        if others:
            found.append(
                f"Keep {gateway}, or change these routes before you delete it: the pair takes only the clients'"
                f" 0.0.0.0/0, and it also has {_named(others)}.{_about(others)}"
            )
    return found


def blackhole_warnings(tables: Collection[Raw], client_table_ids: Collection[str]) -> list[str]:
    """A sentence if clients have routes to something that is gone. Their default routes are judged elsewhere."""
    gone = [
        (table["RouteTableId"], _destination(route))
        for table in tables
        if table["RouteTableId"] in client_table_ids
        for route in table["Routes"]
        if route.get("State") == "blackhole" and _destination(route) != routes.EVERYWHERE
    ]
    if not gone:
        return []
    return [f"The clients' packets to {_named(gone)} are lost, because the route's target is gone.{_about(gone)}"]


def _all(tables: Iterable[Raw]) -> Iterator[tuple[str, str, str]]:
    for table in tables:
        for route in table["Routes"]:
            yield table["RouteTableId"], _destination(route), routes.target(route)


def _destination(route: Raw) -> str:
    return next((str(value) for key, value in route.items() if key.startswith("Destination") and value), "")


def _named(routes: Iterable[tuple[str, str]]) -> str:
    return " and ".join(f"{destination} ({table})" for table, destination in routes)


def _about(routes: Iterable[tuple[str, str]]) -> str:
    return WITHOUT_NAT64 if NAT64 in [destination for _table, destination in routes] else ""
