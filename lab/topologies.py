# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deploy a cluster of any topology, and fail it over without knowing which one it is."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from lab.lab import Lab, LabError, LabSettings
from lab.pair import Pair
from lab.services import MOVE_LIMIT, Services
from lab.vpc.rules import EVERYWHERE

ELASTIC_IP, ENI, MULTI_AZ = TOPOLOGIES = ("elastic_ip", "eni", "multi_az")


class Cluster(Services):
    """A cluster of two nodes. `active` and `standby` are instance IDs, and refer to the first AZ's clients."""

    def __init__(self, pair: Pair, topology: str) -> None:
        super().__init__(pair)
        self.topology = topology
        self.zone = self.lab.account.zones[0]

    def routes(self) -> dict[str, str]:
        """Return the target of each destination in the clients' route table."""
        table = self.lab.aws.snapshot().route_tables[self.zone.private_route_table_id]
        return {route.cidr: route.target_id for route in table.routes}

    @property
    def active(self) -> str:
        interface = self.lab.aws.snapshot().interfaces[self.routes()[EVERYWHERE]]
        if interface.attachment is None:
            raise LabError(f"the clients' default route points to {interface.id}, which is detached")
        return interface.attachment.instance_id

    @property
    def standby(self) -> str:
        return self.lab.peer(self.active)

    def restore(self) -> None:
        """End all faults, wait until the cluster is healthy, and fail back so that no failback is pending."""
        if self.topology != ENI:
            self.bring_home()
        self.wait_settled()

    def power_cut(self) -> None:
        self.lab.power_cut(self.active)

    def switchover(self) -> None:
        target = self.standby
        service = ["--service=nat-a"] if self.topology == MULTI_AZ else []
        self.pair.run(target, "evernat", "move", self.pair.name(target), *service, timeout=3 * MOVE_LIMIT)


@contextmanager
def deploy(topology: str, settings: LabSettings, **variables: Any) -> Iterator[Cluster]:
    """Run `site` with these variables in a new lab, and remove everything at the end."""
    with Lab(replace(settings, zones=2 if topology == MULTI_AZ else 1)) as lab:
        pair = Pair(lab)
        pair.install()
        pair.set_variables({"provision_failover": ELASTIC_IP, **variables} if topology == ELASTIC_IP else variables)
        pair.playbook("site")
        yield Cluster(pair, topology)
