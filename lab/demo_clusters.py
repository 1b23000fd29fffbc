# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The demo's adapter for each single-AZ failover method."""

from __future__ import annotations

from abc import ABC, abstractmethod

from lab.aws.snapshot import InterfaceRecord
from lab.lab import LabError
from lab.pair import Pair
from lab.services import Services
from lab.takeover import phases_after, service_timeline, starts_in
from plugins.module_utils._traffic.timeline import Phase


class Cluster(ABC):
    """A single-AZ cluster in the lab."""

    topology: str  # the value of --topology
    failover: str  # the value of provision_failover
    title: str
    delay_names: tuple[str, ...]  # the fields of Delays that affect a failover

    def __init__(self, pair: Pair) -> None:
        self.pair = pair
        self.lab = pair.lab
        self.delays: dict[str, float] = {name: getattr(self.lab.settings.delays, name) for name in self.delay_names}

    def active(self) -> str:
        """Return the instance that the clients are routed to. Raise LabError if there is none."""
        interface = self._routed_interface()
        if interface.attachment is None:
            raise LabError(f"the clients are routed to {interface.id}, which is not attached")
        return interface.attachment.instance_id

    def elastic_ip(self) -> str:
        (address,) = self._routed_interface().public_ips.values()
        return address

    def _routed_interface(self) -> InterfaceRecord:
        snapshot = self.lab.aws.snapshot()
        routes = snapshot.route_tables[self.lab.account.private_route_table_id].routes
        return snapshot.interfaces[next(route.target_id for route in routes if route.cidr == "0.0.0.0/0")]

    @property
    @abstractmethod
    def injected_ms(self) -> int:
        """The part of a failover that the lab's delays account for."""

    @abstractmethod
    def moves_since(self, mark: int) -> int:
        """Return the number of failovers since a mark in the EC2 call log."""

    @abstractmethod
    def start_in(self, journal: list[str], fault: float, first_answer: float) -> tuple[list[Phase], bool]:
        """Return a failover's phases (none if it is not logged yet), and whether it forced a detach."""

    @abstractmethod
    def restore(self) -> None:
        """Boot the lost node, and wait until it can take over."""


class ElasticIp(Cluster):
    topology = failover = "elastic_ip"
    title = "single-AZ, Elastic IP failover"
    delay_names = ("api", "association", "route")

    @property
    def injected_ms(self) -> int:
        return self.lab.settings.delays.elastic_ip_injected_ms

    def moves_since(self, mark: int) -> int:
        """Count the calls that end an association. An active node also calls AssociateAddress to confirm its own."""
        return sum(
            call.action == "DisassociateAddress" or call.params.get("AllowReassociation") == "true"
            for call in self.lab.aws.calls.since(mark)
            if call.mutates
        )

    def start_in(self, journal: list[str], fault: float, first_answer: float) -> tuple[list[Phase], bool]:
        return service_timeline(journal, fault, first_answer), False

    def restore(self) -> None:
        Services(self.pair).wait_settled()


class FloatingEni(Cluster):
    topology, failover = "eni", "floating_eni"
    title = "single-AZ, floating ENI"
    delay_names = ("api", "detach", "attach", "link")

    @property
    def injected_ms(self) -> int:
        return self.lab.settings.delays.injected_ms

    def moves_since(self, mark: int) -> int:
        return len(self.lab.moves_since(mark))

    def start_in(self, journal: list[str], fault: float, first_answer: float) -> tuple[list[Phase], bool]:
        start = next((start for start in starts_in(journal) if start.began > fault), None)
        return (phases_after(fault, start, first_answer), start.forced) if start else ([], False)

    def restore(self) -> None:
        self.pair.restore()


TOPOLOGIES: dict[str, type[Cluster]] = {ElasticIp.topology: ElasticIp, FloatingEni.topology: FloatingEni}
