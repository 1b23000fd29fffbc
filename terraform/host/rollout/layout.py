# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the order of the nodes and their private addresses stable when zones come and go. Pure.

Terraform lists the nodes by name. Corosync's node IDs, the packet marks and each node's standby follow from the
order, so a running cluster keeps its order and appends new nodes.
"""

from __future__ import annotations

from collections.abc import Sequence

from plugin_utils._pair import parts
from rollout.model import Json, Layout


def arrange(nodes: Sequence[Json], previous: Layout) -> list[Json]:
    """Return the nodes in their previous order, each egress IP at its previous private address.

    `previous` comes from an instance, and is used only to sort Terraform's values.
    """
    known = {str(node.get("name")): node for node in previous}
    order = list(known)
    ordered = sorted(nodes, key=lambda node: order.index(node["name"]) if node["name"] in known else len(order))
    ring = parts.ring_of(ordered)
    return [
        _keep_addresses(node, ring.homes_served_by(node["name"]), known.get(node["name"], {}).get("addresses"))
        for node in ordered
    ]


def _keep_addresses(node: Json, homes: Sequence[str], previous: object) -> Json:
    if "private_ips" not in node or not isinstance(previous, dict):
        return node
    kept = {home: address for address in node["private_ips"] for home in homes if previous.get(home) == address}
    free = [address for address in node["private_ips"] if address not in kept.values()]
    assigned = [kept.get(home) or free.pop(0) for home in homes]
    return {**node, "private_ips": assigned + free}


def describe(nodes: Sequence[Json]) -> Layout:
    """Return what all instances must change together."""
    ring = parts.ring_of(nodes)
    return [
        {
            "name": node["name"],
            "allocation_id": node.get("allocation_id", ""),
            "addresses": dict(zip(ring.homes_served_by(node["name"]), node.get("private_ips", ()))),
        }
        for node in nodes
    ]


def names(layout: Layout) -> list[str]:
    return [str(node.get("name")) for node in layout]


def homes(layout: Layout) -> list[str]:
    """Return the nodes that have an egress IP of their own."""
    return [node["name"] for node in layout if node.get("allocation_id")]


def associations(layout: Layout, host: str) -> set[tuple[str, str]]:
    """Return the allocation ID and the private address of each egress IP that a node can hold."""
    nodes = {node["name"]: node for node in layout}
    return {(nodes[home]["allocation_id"], address) for home, address in nodes[host]["addresses"].items()}


def readdressed(old: Layout, new: Layout) -> list[str]:
    """Return the nodes whose egress IP is exchanged for another one."""
    before, after = ({node["name"]: node["allocation_id"] for node in each} for each in (old, new))
    return [name for name in homes(new) if name in homes(old) and before[name] != after[name]]


def needs_restart(old: Layout, new: Layout) -> bool:
    """Return whether a remaining node gets another node ID or packet mark, which a running cluster cannot change."""
    return any(
        before.index(name) != after.index(name)
        for before, after in ((names(old), names(new)), (homes(old), homes(new)))
        for name in set(before) & set(after)
    )
