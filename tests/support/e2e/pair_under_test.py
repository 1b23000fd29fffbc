# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A deployed cluster, with the helpers that only the end-to-end tests need."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager

from lab.aws.calls import Call, tags_addresses
from lab.aws.snapshot import InterfaceRecord
from lab.lab import Lab, LabSettings
from lab.pair import Pair
from lab.services import MOVE_LIMIT
from lab.topologies import ENI
from lab.vpc.traffic import Traffic


class PairUnderTest(Pair):
    """A cluster with a floating ENI. elastic_ip_pair.py has the same interface for Elastic IP failover."""

    topology = ENI
    resource, watcher = "eni", "watch"  # the IDs of the Pacemaker resources
    what = "the floating ENI"  # how messages refer to the resource
    failover_calls = "attach and detach the ENI"  # and to what a failover does
    labels = 'pair="nat"'  # of its metrics

    def elastic_ip(self) -> str:
        return self.lab.elastic_ip()

    def nat_interface(self) -> InterfaceRecord:
        """Return the ENI that carries the clients' traffic."""
        return self.lab.interface()

    def nat_address(self) -> str:
        """Return the private IP that the Elastic IP is associated with."""
        return self.nat_interface().private_ips[0]

    def switch_over(self, to: str) -> float:
        """Make this instance the active node, as an operator does. Return the monotonic time of the request."""
        return self.lab.switch_over(to, time.monotonic() + MOVE_LIMIT)

    def writes_since(self, mark: int) -> list[Call]:
        """Return the writes to AWS, except the lease that a node stores on its Elastic IP while its peer is silent."""
        calls = self.lab.aws.calls.mutating(mark)
        return [call for call in calls if call.host == "operator" or not tags_addresses(call.action, call.params)]

    def prepare(self) -> None:
        """Wait for the state in which a test starts."""
        self.wait_sound()
        self.wait_replicated()

    @contextmanager
    def traffic(self) -> Iterator[Traffic]:
        """Start the client's traffic and wait until it flows. Its `stop()` returns the record."""
        with Traffic(self.lab.fabric, self.lab.state / f"traffic-{time.monotonic_ns()}.jsonl") as traffic:
            traffic.start(time.monotonic() + 20)
            now = time.monotonic()
            traffic.wait_until_flowing(now + 20, since=now, probes=50)
            traffic.wait_until_open(now + 20)
            yield traffic


@contextmanager
def build(settings: LabSettings, *arguments: str) -> Iterator[PairUnderTest]:
    """Deploy a cluster in a new lab with the installed collection, and remove everything at the end.

    `arguments` are passed to ansible-playbook, for example `-e` and a variable.
    """
    with Lab(settings) as lab:
        pair = PairUnderTest(lab)
        pair.install()
        pair.playbook("site", *arguments)
        yield pair


def lent(pair: PairUnderTest) -> Iterator[PairUnderTest]:
    """Yield the healthy cluster to a test, and end the test's faults afterwards."""
    pair.prepare()
    yield pair
    pair.restore()
