# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Rules for cluster_nodes. `settings` are those of the role `cluster`. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._node_ids import NODE_IDS
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Problem,
    contradictory,
    labelled,
    malformed,
    unusable,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import agents
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem, cidr_problem

Settings = Mapping[str, Any]

VARIABLE = "cluster_nodes"


def problems(settings: Settings, host: str, own_addresses: Sequence[str]) -> Iterator[Problem]:
    """Check the nodes as the node `host` has them. `own_addresses` are those of its interfaces, if known."""
    nodes = settings["nodes"]
    names = [node["name"] for node in nodes]
    if len(nodes) < 2 or host not in names or (len(nodes) > 2 and not settings["services"]):
        yield contradictory(
            (VARIABLE, "cluster_services"),
            f"cluster_nodes must name exactly two nodes (more only with cluster_services), and one of them must be"
            f" {host}. It names {', '.join(names)}.",
        )
        return
    node_ids = [node["node_id"] for node in nodes if node.get("node_id") is not None]
    yield from id_problems(VARIABLE, node_ids, len(nodes))
    yield from labelled(VARIABLE, map(address_problem, _addresses(nodes)))
    yield from _subnet(settings["subnet_cidr"], settings["eni_ip"])
    if settings["fencing"] != "none":
        yield from _fencing(settings["fencing"], nodes)
    yield from _second_link(nodes, host, own_addresses)


def id_problems(variable: str, node_ids: Sequence[int], count: int) -> Iterator[Problem]:
    if node_ids and not len(node_ids) == len({*node_ids} & {*NODE_IDS}) == count:
        yield malformed(
            variable,
            f"{variable} has the node IDs {node_ids} for {count} nodes. Give each node a different ID from"
            f" {NODE_IDS[0]} to {NODE_IDS[-1]}, or set none.",
        )


def _second_addresses(nodes: Sequence[Settings]) -> dict[str, str]:
    return {node["name"]: node["second_address"] for node in nodes if node.get("second_address")}


def _addresses(nodes: Sequence[Settings]) -> list[str]:
    return [*(node["address"] for node in nodes), *_second_addresses(nodes).values()]


def _subnet(subnet: str, eni_ip: str) -> Iterator[Problem]:
    if reason := cidr_problem(subnet):
        yield from labelled("cluster_subnet_cidr", [reason])
    elif reason := address_problem(eni_ip, subnet):
        yield contradictory(
            ("cluster_eni_ip", "cluster_subnet_cidr"), f"cluster_eni_ip: {reason} It must be in cluster_subnet_cidr."
        )


def _fencing(fencing: str, nodes: Sequence[Settings]) -> Iterator[Problem]:
    ids = [node.get("instance_id") or "" for node in nodes]
    if len(nodes) > 2:
        yield contradictory(
            ["cluster_fencing"],
            f"cluster_fencing is {fencing}, and there are {len(nodes)} nodes: only two can fence each"
            " other. Set it to none. EC2 decides which node holds an Elastic IP.",
        )
    elif len({each for each in ids if not agents.refusal("instance_id", each)}) != 2:
        yield contradictory(
            ("cluster_fencing", VARIABLE),
            f"cluster_fencing is {fencing}, so both of cluster_nodes need an instance_id (i-...) of their"
            f" own, and they have {' and '.join(each or 'none' for each in ids)}. The role provision sets it.",
        )


def _second_link(nodes: Sequence[Settings], host: str, own_addresses: Sequence[str]) -> Iterator[Problem]:
    secondary = _second_addresses(nodes)
    addresses = _addresses(nodes)
    if 0 < len(secondary) < len(nodes) or len(set(addresses)) != len(addresses):
        given = "; ".join(
            f"{node['name']}: {node['address']} and {secondary.get(node['name'], 'none')}" for node in nodes
        )
        yield contradictory(
            [VARIABLE],
            "cluster_nodes: for a second link, all nodes need a second_address, and all addresses must be different."
            f" Found {given}.",
        )
    # Corosync would not start with a link that has no interface.
    if secondary and own_addresses and secondary.get(host, "") not in own_addresses:
        yield unusable(
            VARIABLE,
            f"cluster_nodes: {host} has no interface with the second_address {secondary.get(host, '')}, only"
            f" {', '.join(own_addresses)}. Attach and configure it first.",
        )
