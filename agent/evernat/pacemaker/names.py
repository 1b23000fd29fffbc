# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of evernat's Pacemaker resources and node attributes, shared by the watcher and the `evernat` command."""

from __future__ import annotations

# Node attributes. A "service" is the unit of failover; see the class below.
BARRED = "barred"  # 1: a location constraint keeps the service off this node
REPLICA = "replica"  # 1: the node has a replica of its peer's conntrack table
PATH = "path"  # 1: the node can reach the internet
WANTED = "wanted"  # 1: a switchover to this node has been requested
TAKEN_BACK = "taken-back"  # when AWS will reclaim this Spot Instance (seconds since the epoch)
HOLDER = "holder"  # a resource default, not a node attribute: the node that last became active


class Service:
    """The unit of failover, active on one node at a time: the floating ENI, or an Elastic IP with its client routes.

    name: the node in the clients' Availability Zone; empty for the floating ENI.
    what, whom: phrases for messages, naming what moves and what the active node serves.
    overlaps: both nodes forward traffic during a switchover.
    agent: the name of the OCF agent.
    resource, watcher: the resource IDs in the CIB.
    suffix: appended to the names of the service's node attributes.
    forget: the crm_resource option that clears a failure without restarting the resource.
    """

    def __init__(self, name: str = "") -> None:
        self.name = name
        self.agent, self.suffix, self.forget, self.overlaps = "eni", "", "--cleanup", False
        self.what = self.whom = "the interface"
        if name:  # after a switchover, --cleanup would make Pacemaker restart the resource
            self.agent, self.suffix, self.forget, self.overlaps = "eip", f"-{name}", "--refresh", True
            self.what, self.whom = f"the Elastic IP of {name}", f"the clients of {name}"
        self.resource = self.agent + self.suffix
        self.watcher = f"watch{self.suffix}"


FLOATING_ENI = Service()  # the only service of a single-AZ cluster
