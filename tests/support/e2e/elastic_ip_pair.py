# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A single-AZ cluster with Elastic IP failover, with the interface that the tests use for a floating ENI."""

from __future__ import annotations

import itertools
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cached_property

from lab.aws.snapshot import InterfaceRecord
from lab.cluster import ClusterState, wait_for
from lab.lab import Lab, LabError, LabSettings
from lab.services import Services
from lab.topologies import ELASTIC_IP
from tests.faults.services.stage import DELAYS
from tests.support.e2e.pair_under_test import PairUnderTest

HOME = "nat-a"  # the preferred node, after which the egress IP is named


class ElasticIpPair(PairUnderTest):
    topology = ELASTIC_IP
    resource, watcher = f"eip-{HOME}", f"watch-{HOME}"
    suffix = f"-{HOME}"
    what = f"the Elastic IP of {HOME}"
    labels = f'pair="nat",home="{HOME}"'
    failover_calls = "move the Elastic IP and its routes"
    forget = "--refresh"  # --cleanup would restart a resource that has just migrated

    @cached_property
    def _elastic_ip(self) -> str:
        snapshot = self.lab.aws.snapshot()
        interfaces = {address: snapshot.interfaces[each] for address, (each, _) in snapshot.associations.items()}
        (address,) = [address for address, interface in interfaces.items() if interface.attachment.device_index > 0]
        return address  # the other Elastic IPs are on the nodes' primary ENIs

    def elastic_ip(self) -> str:
        return self._elastic_ip

    def nat_interface(self) -> InterfaceRecord:
        snapshot = self.lab.aws.snapshot()
        if self._elastic_ip not in snapshot.associations:
            raise LabError(f"{self._elastic_ip} is not associated")
        return snapshot.interfaces[snapshot.associations[self._elastic_ip][0]]

    def nat_address(self) -> str:
        return self.lab.aws.snapshot().associations[self._elastic_ip][1]

    @property
    def holder(self) -> str:
        if holder := self._holder():
            return holder
        raise LabError(f"{self._elastic_ip} is not associated with an instance")

    def switch_over(self, to: str) -> float:
        asked = time.monotonic()
        Services(self).move(HOME, self.name(to))
        return asked

    @contextmanager
    def moves(self) -> Iterator[list[str]]:
        """Collect the instances that the Elastic IP moved to while the block ran, from the emulator's call log."""
        mark, before = self.lab.aws.calls.mark(), self.nat_interface().id
        moved: list[str] = []
        yield moved
        targets = [
            call.params["NetworkInterfaceId"]
            for call in self.lab.aws.calls.mutating(mark)
            if call.action == "AssociateAddress" and call.host != "operator"
        ]
        interfaces = self.lab.aws.snapshot().interfaces
        _, *changes = (target for target, _ in itertools.groupby([before, *targets]))
        moved.extend(interfaces[target].attachment.instance_id for target in changes)

    def prepare(self) -> None:
        """Also switch over to the preferred node, so that no failback falls into the test."""
        super().prepare()
        if self.name(self.holder) != HOME:
            Services(self).bring_home()
            super().prepare()

    def wait_serving(self, instance_id: str, timeout: float) -> None:
        def is_active() -> bool:
            return self._holder() == instance_id and self.state(instance_id).eip_on == (self.name(instance_id),)

        wait_for(f"{instance_id} is active", is_active, timeout, self._told)

    def _holder(self) -> str | None:
        snapshot = self.lab.aws.snapshot()
        interface_id, _ = snapshot.associations.get(self._elastic_ip, ("", ""))
        attachment = snapshot.interfaces[interface_id].attachment if interface_id else None
        return attachment and attachment.instance_id

    def _is_sound(self, states: list[ClusterState]) -> bool:
        holder, nodes = self._holder(), self.lab.pair()
        if holder not in nodes or any(self.lab.instance_state(each) != "running" for each in nodes):
            return False
        return all(state.is_sound() and state.eip_on == (self.name(holder),) for state in states)

    def _told(self) -> str:
        return f"the Elastic IP is on {self._holder()}; {Services(self).told()}"


@contextmanager
def build(name: str) -> Iterator[ElasticIpPair]:
    """Deploy a cluster in a new lab, and remove everything at the end."""
    with Lab(LabSettings(name=name, delays=DELAYS)) as lab:
        pair = ElasticIpPair(lab)
        pair.install()
        pair.set_variables({"provision_failover": ELASTIC_IP})
        pair.playbook("site")
        pair.elastic_ip()  # read it before a test changes the account
        yield pair
