# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of evernat's Pacemaker resources and node attributes.

The `evernat` command and the watcher (the monitoring daemon on each node) both use them.
"""

from __future__ import annotations

# Node attributes, and what their values mean. A "service" is what moves between nodes in a failover.
BARRED = "barred"  # 1: a location constraint keeps the service off this node
REPLICA = "replica"  # 1: the node has a replica of its peer's conntrack table
PATH = "path"  # 1: the node can reach the internet
PATH_FAILED = "path-failed"  # 1: client traffic failed on the node, and has not passed there since
WANTED = "wanted"  # 1: a switchover to this node has been requested
NAT64_DOWN = "nat64-down"  # 1: the node cannot translate IPv6; no constraint uses it
RETRIED = "retried"  # followed by a resource's ID: it was probed again here after a failure (stalls.py)
# About the last switchover to this node; private, so they are not in the CIB.
REFUSAL = "refusal"  # why it failed
REMARK = "remark"  # what it left unchanged or could not verify
OUTAGE = "outage"  # the seconds for which the Elastic IP was on this node without carrying traffic
TEST_SERVER = "test-server"  # the source's choice of a server for testing that the traffic arrives
TAKEN_BACK = "taken-back"  # when AWS will reclaim this Spot Instance (seconds since the epoch)
REVISION = "revision"  # of the node's NAT settings (watcher/revisions.py); private, so it is not in the CIB

# Stored in the cluster's resource defaults, not per node.
HOLDER = "holder"  # the node that most recently became active


class Service:
    """The unit of failover: one shared ("floating") ENI, or an Elastic IP with its routes.

    A service is active on one node at a time.

    name: the name of the node in the clients' Availability Zone; empty for the floating ENI.
    what: how messages refer to the resource that moves, such as "the Elastic IP of nat-a".
    whom: how messages refer to what the active node serves, such as "the clients of nat-a".
    overlaps: whether both nodes forward traffic during a planned switchover.
    agent: the name of the OCF agent.
    resource: the ID of the Pacemaker resource that moves the ENI or Elastic IP.
    watcher: the ID of the Pacemaker resource that runs this service's watcher.
    suffix: appended to the names of the service's node attributes.
    forget: the crm_resource option that clears a failure without restarting the resource.
    """

    def __init__(self, name: str = "") -> None:
        self.name = name
        self.agent, self.suffix, self.forget, self.overlaps = "eni", "", "--cleanup", False
        self.what = self.whom = "the floating ENI"
        if name:  # after a switchover, --cleanup would make Pacemaker restart the resource
            self.agent, self.suffix, self.forget, self.overlaps = "eip", f"-{name}", "--refresh", True
            self.what, self.whom = f"the Elastic IP of {name}", f"the clients of {name}"
        self.resource = self.agent + self.suffix
        self.watcher = f"watch{self.suffix}"


FLOATING_ENI = Service()  # the only service of a cluster with a floating ENI
