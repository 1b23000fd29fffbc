# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Validate the numbers of routing tables and rules, and those derived from them. No I/O. PRIVATE to the collection.

_router_plan.py derives the numbers, and terraform/routing.tf has the same checks. `nodes` is the number of nodes that
the tunnel of Elastic IP failover connects: 0 with a floating ENI, or while the topology is unknown.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, contradictory, unusable

Settings = Mapping[str, Any]

DEFAULT = 100  # of both tables and both priorities
RESERVED_TABLES = (253, 254, 255)
MAIN_RULE_PRIORITY = 32766


def tunnel_nodes(roles: Mapping[str, Settings]) -> int:
    """Return `nodes` from the settings by role. Before the instances exist, only those of `provision` have it."""
    router, provision = roles.get("router", {}), roles.get("provision", {})
    if router.get("services"):
        return len(router.get("hosts") or ()) or 2
    hosts = provision.get("hosts") or ()
    if any(host.get("route_table_ids") for host in hosts):
        return len(hosts)
    return 2 if provision.get("failover") == "elastic_ip" else 0


def router_problems(router: Settings, nodes: int) -> Iterator[Problem]:
    """Check that the role's tables are free, and that its rules precede the main table's."""
    table, priority = router.get("table", DEFAULT), router.get("rule_priority", DEFAULT)
    last_table = table + (3 if nodes > 2 else 1 if nodes else 0)
    if table in RESERVED_TABLES or not 0 < table < 2**32:
        yield unusable(
            "router_table", f"router_table is {table}: it must be above 0, and Linux uses 253 to 255 itself."
        )
    elif last_table in RESERVED_TABLES:
        yield unusable(
            "router_table",
            f"router_table is {table}: this cluster needs the tables {table} to {last_table}, and Linux uses 253 to 255"
            " itself. Choose another number.",
        )
    highest = MAIN_RULE_PRIORITY - (3 if nodes else 2)
    if not 0 <= priority <= highest:
        yield unusable(
            "router_rule_priority",
            f"router_rule_priority is {priority}: it must be from 0 to {highest}, so that all NAT rules precede the"
            " rule of the main table.",
        )


def mismatches(router: Settings, cluster: Settings, nodes: int) -> Iterator[Problem]:
    """Check that the resource agent's table and rule fit those of the role `router`."""
    table, cluster_table = router.get("table", DEFAULT), cluster.get("route_table", DEFAULT)
    if table != cluster_table:
        yield contradictory(
            ("router_table", "cluster_route_table"),
            f"router_table is {table}, and cluster_route_table is {cluster_table}: both are the number of the"
            " interface's routing table. Set them to the same number.",
        )
    priority, cluster_priority = router.get("rule_priority", DEFAULT), cluster.get("rule_priority", DEFAULT)
    if nodes and cluster_priority >= priority + 2:
        yield contradictory(
            ("router_rule_priority", "cluster_rule_priority"),
            f"router_rule_priority is {priority}, and cluster_rule_priority is {cluster_priority}: the rule that sends"
            " client packets to the peer would precede the rule for NAT. Set them to the same number.",
        )
