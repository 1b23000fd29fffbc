# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which of the nodes' variables provisioning takes, and find variables that have no effect where they are set.

One inventory host stands for the whole cluster: a member of evernat_pairs, or localhost. The role `provision` runs
there, and the other roles on the nodes. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import common
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misnamed import PREFIX
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, unusable
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import DERIVED_VARIABLES

Variables = Mapping[str, Any]
# Returns the converted value of a variable among these variables, or None if it is unset or invalid.
Reader = Callable[[Variables, str], Any]

# The provision role sets these for the nodes, above the precedence of any group.
DERIVED = DERIVED_VARIABLES | {"router_nat64", "router_client_ipv6_cidrs", "cluster_nat64"}
# Users define these for their own templates. They are harmless wherever they are set.
HARMLESS = ("cluster_name", "cluster_region")


class Scope(NamedTuple):
    """A node's variables, and how they relate to those of its cluster's inventory host."""

    name: str
    groups: Sequence[str]
    variables: Variables  # as the current task would have them on the node
    node_only: Collection[str] = ()  # the names set for the node, or for a group that the cluster's host is not in
    cluster_only: Collection[str] = ()  # the opposite
    ours: Collection[str] = ()  # the names set for the cluster's host in evernat_pairs, or for its evernat_ groups
    extra: Collection[str] = ()  # the names passed with -e
    shared: Collection[str] = ()  # the names that the node only inherits from a group that is not ours, such as `all`


def is_taken(name: str, cluster: Variables, node: Scope) -> bool:
    """Return whether provisioning uses the node's value, and not one that the cluster's host has for itself."""
    if name not in node.variables:
        return False
    return name in node.node_only or name not in cluster or bool(cluster[name] == node.variables[name])


def disagreement(name: str, nodes: Sequence[Scope], group: str) -> Problem:
    return unusable(
        name,
        f"{name} differs between {' and '.join(node.name for node in nodes)}, but they share one IAM role. Set it once"
        f" for the group {group}, and remove it from the variables of single nodes.",
    )


def unrenderable(name: str, node: str, error: str) -> Problem:
    return unusable(
        name,
        f"{name} of {node} cannot be read: {error.rstrip('.')}. The IAM role needs it before the nodes exist, so use"
        " only your inventory's variables, cluster_name and cluster_region in it.",
    )


class Inventory(NamedTuple):
    """The variables of a cluster's inventory host and of its nodes."""

    cluster: Variables
    nodes: Sequence[Scope]
    group: str  # the group of only these nodes
    read: Reader
    is_site: bool  # whether the later plays are known to add no variables. A user's own playbook may do so

    def problems(self, names: Collection[str]) -> Iterator[Problem]:
        """Yield a problem for each of the roles' variables `names` that would have no effect where it is set."""
        for name in sorted({*names} - {*HARMLESS, *self._doubtful}):
            if name.startswith(PREFIX):
                messages = self._of_provisioning(name)
            elif name in DERIVED:
                messages = self._of_derived(name)
            else:
                messages = self._of_nodes(name)
            yield from (unusable(name, text) for text in messages)

    def warnings(self) -> Iterator[str]:
        """Yield a warning for each variable that the nodes lack, and that may belong to another tool."""
        for name in sorted(self._doubtful - DERIVED):
            if self._misses_nodes(name):
                yield (
                    f"{name} is set for {self._host}, but not for its nodes, so it has no effect on the NAT. If it is"
                    " your own variable, nothing needs to change."
                )

    @property
    def _doubtful(self) -> set[str]:
        return {name for name in common.NAMES if not any(name in node.ours for node in self.nodes)}

    @property
    def _host(self) -> str:
        return str(self.cluster["inventory_hostname"])

    def _is_cluster_only(self, name: str) -> bool:
        return any(name in node.cluster_only for node in self.nodes)

    def _misses_nodes(self, name: str) -> bool:
        is_set = self._is_cluster_only(name) or (self.is_site and name in self.cluster)
        return is_set and any(name not in node.variables for node in self.nodes)

    def _has_same(self, name: str, node: Scope) -> bool:
        """Return whether the node has the cluster's value. One that can be rendered only on the node may be that."""
        return self.read(node.variables, name) in (None, self.read(self.cluster, name))

    def _of_provisioning(self, name: str) -> Iterator[str]:
        if any(name in node.node_only and not self._has_same(name, node) for node in self.nodes):
            place = "all" if self._host == "localhost" else "evernat_pairs"
            yield f"{name} is set for the nodes of {self._host}, where it has no effect. Move it to the group {place}."

    def _of_derived(self, name: str) -> Iterator[str]:
        if self._is_cluster_only(name):
            yield (
                f"{name} is set for {self._host}, where it has no effect: the nodes get it from the provision_"
                " variables and the AWS resources. Remove it."
            )

    def _of_nodes(self, name: str) -> Iterator[str]:
        advice = f"Move it to the group evernat_hosts, or to {self.group} for only this cluster."
        if self._misses_nodes(name):
            yield f"{name} is set for {self._host}, but not for its nodes, so it would have no effect. {advice}"
        elif self._is_cluster_only(name) and not any(self._has_same(name, node) for node in self.nodes):
            yield f"{name} is set for {self._host}, but its nodes have another value, which they would keep. {advice}"
