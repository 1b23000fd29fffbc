# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Distinguish a node from an instance that was restored from its backup, which has its disk, name and IAM role."""

from __future__ import annotations

from rollout.cloud import Cloud
from rollout.model import Config, Report
from rollout.node import Node


def is_node(host: str, saved: Report, desired: Config, node: Node, cloud: Cloud) -> bool:
    """Return whether this instance is the node `host`. `saved` is the report on its disk. May raise OSError.

    A replacement has the node's primary ENI, so it never depends on Auto Scaling, whose reads lag and can fail. The
    group decides only for an instance with a new ENI, which the configuration does not name yet.
    """
    if saved.instance_id == node.instance.id:
        return True
    addresses = {each["name"]: each["address"] for each in desired.variables["cluster_nodes"]}
    if host not in addresses:  # Terraform launches an added node before it writes the configuration
        return not saved.instance_id
    if node.location() == (desired.vpc_id, addresses[host]):
        return True
    group, _lifecycle = cloud.membership()
    return group == desired.groups[host]
