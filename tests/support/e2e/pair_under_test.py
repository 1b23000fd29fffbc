# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A deployed cluster, with the helpers that only the end-to-end tests need."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager

from lab.account import FLOATING_ADDRESS
from lab.lab import Lab, LabSettings
from lab.pair import Pair
from lab.vpc.traffic import Traffic


class PairUnderTest(Pair):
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
        if settings.zones == 1:
            pair.set_variables({"provision_eni_ip": FLOATING_ADDRESS})  # tests use it in rules and packets
        pair.playbook("site", *arguments)
        yield pair


def lent(pair: PairUnderTest) -> Iterator[PairUnderTest]:
    """Yield the healthy cluster to a test, and end the test's faults afterwards."""
    pair.wait_sound()
    pair.wait_replicated()
    yield pair
    pair.restore()
