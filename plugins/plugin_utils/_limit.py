# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find a --limit with which a playbook would skip its work and still succeed. PRIVATE to the collection.

A run needs two kinds of inventory hosts: the one that stands for the cluster, and the nodes. The playbooks add the
nodes to the inventory as they run, and --limit applies to those too.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

Groups = Mapping[str, Sequence[str]]  # the hosts of each group, as in Ansible's variable `groups`


def cluster_hosts(groups: Groups) -> list[str]:
    """Return the inventory hosts that stand for clusters."""
    return list(groups.get("evernat_pairs") or ["localhost"])


def without_cluster(groups: Groups, limit: str, may_skip: bool) -> str:
    """Return an error if the limit selects no cluster, or "".

    may_skip: accept a limit that selects unrelated hosts, because the user's playbook may have plays for them.
    """
    clusters = cluster_hosts(groups)
    if not limit or _selected(groups, limit, clusters):
        return ""
    own = {"localhost", *(host for name, hosts in groups.items() if name.startswith("evernat_") for host in hosts)}
    if may_skip and {*_selected(groups, limit, ["all"])} - own:
        return ""
    if clusters == ["localhost"]:
        advice = "Omit --limit, or add localhost, which stands for the cluster"
    else:
        advice = f"Add the cluster's host from the group evernat_pairs, such as {clusters[0]}"
    return f"--limit {limit} selects no cluster, so nothing was checked or changed. {advice}."


def without_nodes(groups: Groups, limit: str, nodes: Groups, cluster_host: str, cluster: str) -> str:
    """Return an error if the limit selects none of a cluster's nodes, or "". `nodes` has the groups of each node."""
    joined = {name: [*hosts] for name, hosts in groups.items()}
    for node, own_groups in nodes.items():
        for name in ("all", *own_groups):
            joined.setdefault(name, []).append(node)
    if not limit or _selected(joined, limit, [*nodes]):
        return ""
    return (
        f"--limit {limit} leaves out {' and '.join(nodes)}, so this run would reach no node of {cluster}. Add them, as"
        f" in --limit '{cluster_host},{cluster}-*'."
    )


def _selected(groups: Groups, limit: str, patterns: Sequence[str]) -> list[str]:
    """Return the hosts that a play with these patterns would have. Ansible evaluates them in a scratch inventory."""
    inventory = InventoryManager(DataLoader(), parse=False)
    for name, hosts in groups.items():
        inventory.add_group(name)
        for host in hosts:
            inventory.add_host(host, group=name)
    inventory.subset(limit)
    return [host.name for host in inventory.get_hosts([*patterns])]
