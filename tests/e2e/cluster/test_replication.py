# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test conntrack replication: the replica has no stale entries, and one variable disables it."""

from __future__ import annotations

import time

from lab.account import CLIENT_ADDRESS, PRIVATE_CIDR
from lab.cluster import wait_for
from lab.topologies import ENI
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

pytestmark = BOTH

LIMIT = 60.0  # seconds; generous: figures are the benchmark's business
LONG = 22  # the client's 20 TCP connections, its download, its UDP exchange


def wait_for_replica(pair: PairUnderTest, instance_id: str, least: int) -> None:
    wait_for(
        f"the replica on {instance_id} has {least} connections",
        lambda: pair.replica(instance_id) >= least,
        LIMIT,
        lambda: f"{pair.replica(instance_id)}",
    )


def of_the_clients(pair: PairUnderTest, instance_id: str) -> list[str]:
    """The clients' established TCP connections in a host's kernel."""
    listed = pair.run(instance_id, "conntrack", "-L", "-p", "tcp", "--state", "ESTABLISHED", "--src", PRIVATE_CIDR)
    return listed.splitlines()


def test_an_old_holder_forgets_what_is_the_new_ones(pair: PairUnderTest) -> None:
    """A connection that ends while the other host serves must not come back with the next move."""
    before = pair.holder
    with pair.traffic() as traffic:
        now = time.monotonic()
        traffic.wait_until_flowing(now + LIMIT, since=now, probes=50)
        assert len(of_the_clients(pair, before)) >= 20
        asked = pair.switch_over(pair.lab.peer(before))
        traffic.wait_until_flowing(time.monotonic() + LIMIT, since=asked)
        wait_for(
            f"{before} has none of the clients' connections",
            lambda: of_the_clients(pair, before) == [],
            LIMIT,
            lambda: str(of_the_clients(pair, before)),
        )
        wait_for_replica(pair, before, LONG)
        traffic.stop()


def test_a_holder_that_boots_and_serves_again_leaves_no_dead_connections_to_the_other(pair: PairUnderTest) -> None:
    """They would be in the way of new ones with the same port, when the other host takes over."""
    holder, standby = pair.holder, pair.standby
    pair.lab.fabric.isolate(standby, ["api"])  # so that it does not take the interface
    with pair.traffic() as traffic:
        now = time.monotonic()
        traffic.wait_until_flowing(now + LIMIT, since=now, probes=50)
        wait_for_replica(pair, standby, LONG)
        assert f"src={CLIENT_ADDRESS} " in pair.run(standby, "conntrackd", "-e")
        pair.lab.power_cut(holder)
        traffic.stop()
    pair.lab.power_on(holder)

    def is_forgotten() -> bool:
        if pair.topology == ENI:
            return pair.replica(standby) == 0
        # The peer's own multicast flows on the tunnel are replicated too.
        return f"src={CLIENT_ADDRESS} " not in pair.run(standby, "conntrackd", "-e")

    wait_for(
        f"the replica on {standby} has forgotten them",
        is_forgotten,
        LIMIT,
        lambda: f"held by {pair.holder}; replica: {pair.run(standby, 'conntrackd', '-e')}",
    )
    assert pair.holder == holder
