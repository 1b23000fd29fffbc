# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that NAT64 connections survive a switchover and a power failure in every topology."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

import pytest

from lab.benchmark.nat64_failover import LOAD
from lab.lab import QUICK_DELAYS, LabSettings
from lab.topologies import ELASTIC_IP, ENI, MULTI_AZ, Cluster, deploy
from lab.vpc import dns64
from lab.vpc.rules import EVERYWHERE
from lab.vpc.traffic import TrafficSettings
from tests.support.e2e.names import lab_name

# The routes move later than the Elastic IP, so the clients' packets also take the tunnel.
DELAYS = replace(QUICK_DELAYS, association=1.0, route=2.0)
# Only the NAT64 client that moves has 100 connections. With 100 for each client, a lab that shares two cores starves
# the servers, and all clients see an outage even without a fault.
HEAVY, LIGHT = replace(LOAD, bulk_rate=2.0), TrafficSettings(bulk_rate=2.0)
FLOWS = {HEAVY: 101, LIGHT: 22}  # the TCP connections and the UDP exchange


@pytest.fixture(scope="module", params=[ELASTIC_IP, ENI, MULTI_AZ])
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    settings = LabSettings(lab_name("move64"), delays=DELAYS, ipv6=True)
    with deploy(request.param, settings, provision_nat64=True) as deployed:
        yield deployed


@pytest.mark.parametrize("fault", ["power_cut", "switchover"])
def test_100_connections_survive(cluster: Cluster, fault: str) -> None:
    """The switchover comes second, so it involves a node that has booted with NAT64."""
    cluster.restore()
    standby, (ipv4, ipv6) = cluster.standby, cluster.zone.clients
    others = [zone.ipv6.client for zone in cluster.lab.account.zones[1:]]
    loads = {ipv6: HEAVY} | dict.fromkeys([ipv4, *others], LIGHT)
    seen = cluster.observe(getattr(cluster, fault), loads)
    print(cluster.topology, fault, seen)
    assert cluster.active == standby
    assert cluster.routes()[dns64.PREFIX] == cluster.routes()[EVERYWHERE]
    for client, load in loads.items():
        assert seen[client].flows_survived == FLOWS[load]
        assert seen[client].has_all_connections()
    assert seen[ipv6].addresses == seen[ipv4].addresses
    for client in others:
        assert seen[client].is_unharmed()
        assert seen[client].addresses != seen[ipv6].addresses


def test_sshd_does_not_answer_over_ipv6(cluster: Cluster) -> None:
    """The rule is a boot hook of the user data, so it also covers the time before the first deployment ends."""
    for instance in cluster.lab.pair():
        assert "ipproto tcp sport 22 prohibit" in cluster.pair.run(instance, "ip", "-6", "rule").replace("ssh", "22")


def test_teardown_removes_the_nat64_routes(cluster: Cluster) -> None:
    cluster.pair.playbook("teardown", "-e", "teardown_wait=0")
    tables = cluster.lab.aws.snapshot().route_tables.values()
    assert dns64.PREFIX not in {route.cidr for table in tables for route in table.routes}
