# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the NAT nodes' order, IDs and private addresses stable when Terraform adds or removes an AZ. No I/O.

- The order determines which node is the standby for which. Terraform sorts the nodes by name, but a running cluster
  keeps its order and appends new nodes.
- A node's ID determines its VXLAN tunnel address and its firewall mark, which cannot change while traffic flows.
- A node has one private address for each egress IP (Elastic IP) that it can hold. An egress IP is identified by its
  "home", the name of the node that normally holds it.
"""

from __future__ import annotations

from collections.abc import Sequence

from plugin_utils._node_ids import NODE_IDS
from plugin_utils._provision.model import host_vars
from rollout.model import Json, Layout


def arrange(nodes: Sequence[Json], previous: Layout) -> list[Json]:
    """Return Terraform's nodes with the order, IDs and private addresses that they had in `previous`.

    `previous` is untrusted, because an instance wrote it. It is used only to sort and number Terraform's values.
    """
    previous_by_name = {str(node.get("name")): node for node in previous}
    order = list(previous_by_name)
    ordered = sorted(
        nodes, key=lambda node: order.index(node["name"]) if node["name"] in previous_by_name else len(order)
    )
    ordered = _keep_ids(ordered, previous)
    ring = host_vars.ring_of(ordered)
    return [
        _keep_addresses(
            node, ring.homes_served_by(node["name"]), previous_by_name.get(node["name"], {}).get("addresses")
        )
        for node in ordered
    ]


def _keep_ids(nodes: Sequence[Json], previous: Layout) -> list[Json]:
    """Add the node IDs. A new node avoids the ID of one that is being removed, which Pacemaker still has cached."""
    owners = {
        node_id: name for name, previous_id in _ids(previous).items() for node_id in NODE_IDS if node_id == previous_id
    }
    present = {node["name"] for node in nodes}
    kept = {name: node_id for node_id, name in owners.items() if name in present}
    free = sorted({*NODE_IDS} - {*kept.values()}, key=lambda node_id: (node_id in owners, node_id))
    return [{**node, "node_id": kept.get(node["name"]) or free.pop(0)} for node in nodes]


def _ids(layout: Layout) -> dict[str, object]:
    return {str(node.get("name")): node.get("node_id") for node in layout}


def _keep_addresses(node: Json, homes: Sequence[str], previous: object) -> Json:
    """Order the node's private IPs so that each egress IP in `homes` keeps its previous one."""
    if "private_ips" not in node or not isinstance(previous, dict):
        return node
    kept = {home: address for address in node["private_ips"] for home in homes if previous.get(home) == address}
    free = [address for address in node["private_ips"] if address not in kept.values()]
    assigned = [kept.get(home) or free.pop(0) for home in homes]
    return {**node, "private_ips": assigned + free}


def describe(nodes: Sequence[Json]) -> Layout:
    """Return the layout of these nodes: the properties that all instances must change together."""
    ring = host_vars.ring_of(nodes)
    return [
        {
            "name": node["name"],
            "node_id": node.get("node_id", position),  # the first version of the module numbered by position
            "allocation_id": node.get("allocation_id", ""),
            "addresses": dict(zip(ring.homes_served_by(node["name"]), node.get("private_ips", ()))),
        }
        for position, node in enumerate(nodes, 1)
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
    """Return whether a remaining node gets another ID, which a running cluster cannot change.

    IDs are recorded once all instances have joined. So this happens only if the zones change again before that.
    """
    before, after = _ids(old), _ids(new)
    return any(before[name] != after[name] for name in before.keys() & after.keys())
