# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Point a route at this instance if it has the route's Elastic IP, and the route leads to a peer.

That happens if a failover comes between Terraform's plan and the moment at which the cluster knows the table.
"""

from __future__ import annotations

import time

from evernat.pacemaker import maintenance
from evernat.pacemaker.names import Service
from rollout import clients
from rollout.cloud import Cloud
from rollout.model import Json, Target

GRACE_SECONDS = 10.0  # a route may lag behind its Elastic IP for this long during a failover


class RouteRepair:
    def __init__(self, cloud: Cloud, host: str) -> None:
        self._cloud, self._host = cloud, host
        self._misrouted_since: dict[clients.Route, float] = {}

    @property
    def is_pending(self) -> bool:
        return bool(self._misrouted_since)

    def run(self, target: Target, vpc: clients.Vpc, status: Json) -> None:
        """Replace routes that are wrong after the grace period, except in maintenance mode. Raises ServiceError."""
        nodes = target.config.variables["cluster_nodes"]
        interface_id = next((node.get("interface_id", "") for node in nodes if node["name"] == self._host), "")
        active = {each["name"] for each in status.get("services") or () if each["holder"] == self._host}
        suspects = {
            node["allocation_id"]: misrouted
            for node in nodes
            if interface_id and node["name"] in active and "allocation_id" in node
            if (misrouted := clients.misrouted(node, interface_id, target.variables, vpc))
            and not maintenance.is_on(Service(node["name"]).resource)
        }
        addresses = self._cloud.addresses_on(interface_id) if suspects else []
        routes, now = (
            [route for each in addresses for route in suspects.get(each["AllocationId"], ())],
            time.monotonic(),
        )
        self._misrouted_since = {route: self._misrouted_since.get(route, now) for route in routes}
        for route in [route for route, since in self._misrouted_since.items() if now - since > GRACE_SECONDS]:
            print(f"Pointing {route} at this instance, which has its Elastic IP.")
            self._cloud.replace_route(route, interface_id)
